/* floor: the least that a server must do for the loads of zkload. It has sockets and a log, but no znodes or checks.
 * A read gets a canned reply. A change gets one after a second thread has synced it to the log.
 * The floor trusts its clients, and listens only on loopback.
 * Build: cc -O2 -pthread -o floor with all C files of bench/floor and bench/common. */
#include "floor.h"

#include <stdio.h>
#include <unistd.h>

static const char usage[] =
    "usage: floor [-s BYTES] [-d] PORT LOGFILE\n"
    "  -s BYTES  the data in the reply to a read (1024)\n"
    "  -d        writes the log in whole blocks, past the page cache (O_DIRECT)\n";

enum { MAX_DATA_BYTES = 16 << 20 };

int main(int argument_count, char **arguments) {
    int data_size = 1024;
    bool direct = false;
    bool has_unknown_option = false;
    int letter;
    while ((letter = getopt(argument_count, arguments, "s:d")) != -1) {
        if (letter == 's')
            data_size = parse_integer(optarg, 0, MAX_DATA_BYTES);
        else if (letter == 'd')
            direct = true;
        else
            has_unknown_option = true;
    }
    if (has_unknown_option || argument_count - optind != 2) {
        fputs(usage, stderr);
        return 2;
    }

    int port = parse_integer(arguments[optind], 1, UINT16_MAX);
    prepare_replies(data_size);
    int sync_event = open_log(arguments[optind + 1], direct);
    serve(port, sync_event);
}
