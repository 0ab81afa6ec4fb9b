/* The servers under load: which one a session uses, what they consume, and the znodes that they need first. */
#include "load.h"

#include <stdio.h>

enum { CREATES_AT_A_TIME = 200 };

static int outstanding_creates;

const struct sockaddr_in *server_of_session(int number) {
    return &options.servers[number % options.server_count];
}

double server_cpu_seconds(void) {
    double sum = 0;
    for (int i = 0; i < options.pid_count; i++)
        sum += cpu_seconds_of(options.pids[i]);
    return sum;
}

long server_resident_kilobytes(void) {
    long sum = 0;
    for (int i = 0; i < options.pid_count; i++)
        sum += resident_kilobytes_of(options.pids[i]);
    return sum;
}

void format_filled_path(char *path, long number) {
    long parent = number / options.group_size % options.key_count;
    snprintf(path, PATH_SIZE, "%s/d%04ld/n%08ld", options.root, parent, number);
}

void prepare_znode(Connection *connection, const char *path, int data_size) {
    add_create(connection, path, data_size, PERSISTENT);
    outstanding_creates++;
    if (outstanding_creates == CREATES_AT_A_TIME)
        await_prepared_znodes(connection);
}

void await_prepared_znodes(Connection *connection) {
    flush_or_fail(connection);
    for (; outstanding_creates > 0; outstanding_creates--)
        await_frame(connection);
}
