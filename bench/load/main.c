/* zkload: a load generator for any server that speaks the ZooKeeper client protocol. It has one thread.
 * Build: cc -O2 -o zkload with all C files of bench/load and bench/common.
 * For TLS, add -DWITH_TLS -lssl -lcrypto. */
#define _GNU_SOURCE
#include "../common/tls.h"
#include "load.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static const char usage[] =
    "usage: zkload -h ADDRESS:PORT[,...] [-o LOAD] [options]\n"
    "Prints one line of key=value pairs. Exits with 1 if requests failed, and with 2 if the load could not run.\n"
    "\n"
    "  -P PID[,...]  the servers' processes, for their CPU time and memory\n"
    "  -c SESSIONS   (50)\n"
    "  -t SECONDS    (5)\n"
    "  -s BYTES      the data of a znode (1024)\n"
    "  -k KEYS       the znodes to read and change, or the parents to fill (1000)\n"
    "  -T            uses TLS 1.3 without a client certificate, and trusts any server\n"
    "  -C FILE       the same with the key and the client certificate in this PEM file\n"
    "\n"
    "Pipelined loads:\n"
    "  mix           reads and changes random znodes (the default)\n"
    "  create        creates znodes in one parent\n"
    "  fill          creates znodes in many parents\n"
    "  -w REQUESTS   the outstanding requests of a session (1)\n"
    "  -r PERCENT    the reads in a mix (100)\n"
    "  -n REQUESTS   stops after so many; -t 0 then removes the time limit\n"
    "  -g ZNODES     how many znodes fill creates before it moves to the next parent (1000)\n"
    "  -p PATH       the root of the znodes (/load)\n"
    "\n"
    "A load at a fixed rate:\n"
    "  paced         reads and changes the znodes of a fill with the same -k, -g and -p; half of the sessions write.\n"
    "                Prints 'ready', and runs until a line arrives on standard input, which must be a pipe or terminal.\n"
    "  -R REQUESTS   per second (2000)\n"
    "\n"
    "Loads of applications, in which a session waits for each reply:\n"
    "  get           reads a random znode\n"
    "  set           changes a random znode\n"
    "  list          lists a parent, as a client of service discovery does\n"
    "  lock          takes and releases the session's own lock, as Curator does: create, list, delete\n"
    "  insert        commits a multi of five operations and removes its znodes, as a replicated table does\n"
    "  herd          adds or removes a child of a parent that the sessions watch, until all have listed it again\n"
    "  -m MEMBERS    the children of that parent (1000)\n";

enum { MAX_DATA_BYTES = 16 << 20, LONGEST_ROOT = 63 };

static const char *const load_names[] = {
    [MIX] = "mix",   [CREATES] = "create", [FILL] = "fill",     [GET] = "get",   [SET] = "set",
    [LIST] = "list", [LOCK] = "lock",      [INSERT] = "insert", [HERD] = "herd", [PACED] = "paced",
};

Options options = {
    .load_name = "mix",
    .session_count = 50,
    .seconds = 5,
    .data_size = 1024,
    .key_count = 1000,
    .window = 1,
    .read_percent = 100,
    .group_size = 1000,
    .root = "/load",
    .rate = 2000,
    .member_count = 1000,
};

static _Noreturn void fail_with_usage(void) {
    fputs(usage, stderr);
    exit(2);
}

static Load parse_load(const char *name) {
    for (Load load = MIX; load <= HERD; load++) {
        if (strcmp(name, load_names[load]) == 0)
            return load;
    }
    fail("no such load: %s", name);
}

static void parse_servers(char *list) {
    while (list != NULL) {
        if (options.server_count == MAX_SERVERS)
            fail("-h takes at most %d servers", MAX_SERVERS);
        options.servers[options.server_count++] = parse_address(strsep(&list, ","));
    }
}

static void parse_pids(char *list) {
    while (list != NULL) {
        if (options.pid_count == MAX_SERVERS)
            fail("-P takes at most %d processes", MAX_SERVERS);
        options.pids[options.pid_count++] = parse_integer(strsep(&list, ","), 1, INT_MAX);
    }
}

static void parse_option(int letter, char *value) {
    switch (letter) {
    case 'h':
        parse_servers(value);
        break;
    case 'o':
        options.load_name = value;
        break;
    case 'P':
        parse_pids(value);
        break;
    case 'c':
        options.session_count = parse_integer(value, 1, INT_MAX);
        break;
    case 't':
        options.seconds = parse_seconds(value);
        break;
    case 's':
        options.data_size = parse_integer(value, 0, MAX_DATA_BYTES);
        break;
    case 'k':
        options.key_count = parse_integer(value, 1, INT_MAX);
        break;
    case 'T':
        enable_tls();
        break;
    case 'C':
        enable_tls_with_certificate(value);
        break;
    case 'w':
        options.window = parse_integer(value, 1, MAX_OUTSTANDING);
        break;
    case 'r':
        options.read_percent = parse_integer(value, 0, 100);
        break;
    case 'n':
        options.request_limit = parse_integer(value, 0, LONG_MAX);
        break;
    case 'g':
        options.group_size = parse_integer(value, 1, LONG_MAX);
        break;
    case 'p':
        options.root = value;
        break;
    case 'R':
        options.rate = parse_integer(value, 1, INT_MAX);
        break;
    case 'm':
        options.member_count = parse_integer(value, 0, INT_MAX);
        break;
    default:
        fail_with_usage();
    }
}

int main(int argument_count, char **arguments) {
    int letter;
    while ((letter = getopt(argument_count, arguments, "h:o:P:c:t:s:k:C:Tw:r:n:g:p:R:m:")) != -1)
        parse_option(letter, optarg);
    if (optind < argument_count || options.server_count == 0)
        fail_with_usage();
    if (strlen(options.root) > LONGEST_ROOT)
        fail("-p takes at most %d characters", LONGEST_ROOT);

    options.load = parse_load(options.load_name);
    switch (options.load) {
    case MIX:
    case CREATES:
    case FILL:
        return run_pipelined_load();
    case PACED:
        return run_paced_load();
    default:
        return run_application_load();
    }
}
