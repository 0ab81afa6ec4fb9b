/* zkfleet: thousands of mostly idle clients that reconnect when their server goes away. It has one thread.
 * Build it with all C files of bench/fleet and bench/common, and -DWITH_TLS -lssl -lcrypto. */
#define _GNU_SOURCE
#include "../common/tls.h"
#include "fleet.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>

static const char usage[] =
    "usage: zkfleet ADDRESS:PORT,ADDRESS:PORT,ADDRESS:PORT SOURCE_ADDRESS CLIENTS TIMEOUT_SECONDS [PEM_FILE]\n"
    "With the file of a key and its certificate, the clients use TLS 1.3, and trust any server.\n"
    "Reads these commands from standard input, and answers each with a line of key=value pairs:\n"
    "\n"
    "  open    each client opens a session, creates an ephemeral znode, and watches those of ten others\n"
    "  settle  waits until each client is connected or has lost its session, for a minute at most\n"
    "  check   each client changes its znode, and waits for its ten events, for a minute at most\n";

enum { TASKS_AT_A_TIME = 100, EVENTS_AT_A_TIME = 64, SWEEP_MILLISECONDS = 20 };
enum { OPENING_SECONDS = 600, PATIENCE_SECONDS = 60, ALL_WATCHES = (1 << WATCH_COUNT) - 1 };

Fleet fleet;
static Client *clients;

static bool is_expired(const Client *client) {
    return client->state == EXPIRED;
}

static bool is_unfinished(const Client *client) {
    if (is_expired(client))
        return false;
    bool lacks_events = fleet.task == CHANGE_ZNODE && client->notified != ALL_WATCHES;
    return client->state != CONNECTED || client->completed != fleet.task || lacks_events;
}

static int count_if(bool (*condition)(const Client *)) {
    int count = 0;
    for (int i = 0; i < fleet.client_count; i++)
        count += condition(&clients[i]);
    return count;
}

/* Only the tasks are paced. Reconnects are not, because real clients know nothing of each other. */
static void advance_tasks(void) {
    for (int i = 0, active = 0; i < fleet.client_count && active < TASKS_AT_A_TIME; i++) {
        Client *client = &clients[i];
        if (is_expired(client) || client->completed == fleet.task)
            continue;
        active++;
        if (client->attempts == 0)
            begin_connecting(client);
        else if (client->state == CONNECTED && client->replies_due == 0)
            begin_task(client);
    }
}

static void serve_briefly(void) {
    for (double end = now() + SWEEP_MILLISECONDS / 1000.0; now() < end;) {
        struct epoll_event events[EVENTS_AT_A_TIME];
        int count = await_events(fleet.poller, events, EVENTS_AT_A_TIME, SWEEP_MILLISECONDS);
        for (int i = 0; i < count; i++)
            on_socket_event(events[i].data.ptr);
    }
    double time = now();
    for (int i = 0; i < fleet.client_count; i++)
        check_timers(&clients[i], time);
    advance_tasks();
}

static bool try_finish(Task task, int seconds) {
    fleet.task = task;
    for (double deadline = now() + seconds; now() < deadline;) {
        serve_briefly();
        if (count_if(is_unfinished) == 0)
            return true;
    }
    return false;
}

static void run_command(const char *command) {
    if (strcmp(command, "open\n") == 0) {
        if (!try_finish(CREATE_ZNODE, OPENING_SECONDS) || !try_finish(WATCH_NEIGHBOURS, OPENING_SECONDS))
            fail("%d clients could not begin", count_if(is_unfinished));
    } else if (strcmp(command, "settle\n") == 0) {
        try_finish(fleet.task, PATIENCE_SECONDS);
    } else if (strcmp(command, "check\n") == 0) {
        try_finish(CHANGE_ZNODE, PATIENCE_SECONDS);
    } else {
        fail("no such command: %s", command);
    }
    printf("unfinished=%d expired=%d reconnects=%d longest_outage_ms=%.0f\n", count_if(is_unfinished),
           count_if(is_expired), fleet.reconnects, fleet.longest_outage * 1000);
    fleet.reconnects = 0;
    fleet.longest_outage = 0;
}

static _Noreturn void fail_with_usage(void) {
    fputs(usage, stderr);
    exit(2);
}

static void parse_arguments(int count, char **arguments) {
    if (count != 5 && count != 6)
        fail_with_usage();
    char *servers = arguments[1];
    for (int i = 0; i < SERVER_COUNT; i++) {
        if (servers == NULL)
            fail_with_usage();
        fleet.servers[i] = parse_address(strsep(&servers, ","));
    }
    fleet.source.sin_family = AF_INET;
    if (servers != NULL || inet_pton(AF_INET, arguments[2], &fleet.source.sin_addr) != 1)
        fail_with_usage();
    fleet.client_count = parse_integer(arguments[3], WATCH_COUNT + 1, 100000);
    fleet.timeout = parse_integer(arguments[4], 1, 600);
    if (count == 6)
        enable_tls_with_certificate(arguments[5]);
}

int main(int argument_count, char **arguments) {
    parse_arguments(argument_count, arguments);
    setvbuf(stdin, NULL, _IONBF, 0); /* Otherwise poll would miss a command that waits in the buffer. */
    setvbuf(stdout, NULL, _IOLBF, 0);
    srand48(getpid());
    fleet.poller = create_poller();
    clients = allocate(fleet.client_count, sizeof(Client));
    for (int i = 0; i < fleet.client_count; i++) {
        clients[i].number = i;
        shuffle_servers(&clients[i]);
    }

    char command[32];
    while (fgets(command, sizeof command, stdin) != NULL) {
        run_command(command);
        struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
        while (poll(&input, 1, 0) == 0)
            serve_briefly();
    }
    return 0;
}
