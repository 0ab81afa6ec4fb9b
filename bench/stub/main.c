/* stub: the least that a server must do for the loads of zkload. It has sockets and a log, but no znodes or checks.
 * A read gets a canned reply. A change gets one after it has been synced to the log.
 * The stub trusts its clients, and listens only on loopback.
 * Build: cc -O2 -pthread -o stub with all C files of bench/stub and bench/common.
 * For TLS, add -DWITH_TLS -lssl -lcrypto. */
#include "../common/tls.h"
#include "stub.h"

#include <stdio.h>
#include <unistd.h>

static const char usage[] =
    "usage: stub [options] PORT LOGFILE\n"
    "  -s BYTES         the data in the reply to a read (1024)\n"
    "  -d               writes the log in whole blocks, past the page cache (O_DIRECT)\n"
    "  -T FILE          uses TLS 1.3 for clients, with the key and certificate of this PEM file\n";

enum { MAX_DATA_BYTES = 16 << 20 };

int main(int argument_count, char **arguments) {
    int data_size = 1024;
    bool direct = false;
    const char *certificate = NULL;
    bool has_unknown_option = false;
    int letter;
    while ((letter = getopt(argument_count, arguments, "s:dT:")) != -1) {
        if (letter == 's') {
            data_size = parse_integer(optarg, 0, MAX_DATA_BYTES);
        } else if (letter == 'd') {
            direct = true;
        } else if (letter == 'T') {
            certificate = optarg;
        } else {
            has_unknown_option = true;
        }
    }
    if (has_unknown_option || argument_count - optind != 2) {
        fputs(usage, stderr);
        return 2;
    }

    int port = parse_integer(arguments[optind], 1, UINT16_MAX);
    if (certificate != NULL)
        enable_server_tls(certificate);
    prepare_replies(data_size);
    int sync_event = open_log(arguments[optind + 1], direct);
    serve(port, sync_event);
}
