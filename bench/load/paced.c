/* The paced load is an open loop: it sends requests at a fixed rate, whether or not replies arrive. Each latency counts
 * from the moment at which the request was due, so a pause of the server shows in all the requests that it delays. */
#define _GNU_SOURCE
#include "load.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <unistd.h>

enum { SESSION_TIMEOUT_MILLISECONDS = 30000, OVERTIME_SECONDS = 20, EVENTS_AT_A_TIME = 64 };

/* The sessions take turns. Those with odd numbers only write, so that no read waits behind a write. */
static Connection *sessions;
static int poller;
static Histogram reads;
static Histogram writes;
static double began;
static double stopped; /* 0 until standard input becomes readable */
static long issued;
static long errors;

static double due_time(long request) {
    return began + (double)request / options.rate;
}

static void issue_request(void) {
    int number = issued++ % options.session_count;
    char path[PATH_SIZE];
    format_filled_path(path, random() % (options.key_count * options.group_size));
    if (number % 2 == 1)
        add_set_data(&sessions[number], path, options.data_size);
    else
        add_read(&sessions[number], GET_DATA, path, false);
    flush_or_fail(&sessions[number]);
}

static void count_replies(Connection *session) {
    int number = session - sessions;
    receive_or_fail(session);
    const uint8_t *reply;
    while ((reply = next_frame(session)) != NULL) {
        long request = (xid_of(reply) - 1L) * options.session_count + number;
        record_latency(number % 2 == 1 ? &writes : &reads, now() - due_time(request));
        if (error_of(reply) != 0)
            errors++;
    }
}

/* epoll_wait would round the timeout to whole milliseconds. */
static void handle_events(double timeout_seconds) {
    long nanoseconds = timeout_seconds > 0 ? timeout_seconds * 1e9 : 0;
    struct timespec timeout = {nanoseconds / 1000000000, nanoseconds % 1000000000};
    struct epoll_event events[EVENTS_AT_A_TIME];
    int count = epoll_pwait2(poller, events, EVENTS_AT_A_TIME, &timeout, NULL);
    if (count < 0)
        fail_with_errno("cannot wait for events");
    for (int i = 0; i < count; i++) {
        if (events[i].data.ptr == stdin)
            stopped = now();
        else
            count_replies(events[i].data.ptr);
    }
}

static void open_sessions(void) {
    sessions = allocate(options.session_count, sizeof *sessions);
    for (int i = 0; i < options.session_count; i++) {
        request_session(&sessions[i], server_of_session(i), SESSION_TIMEOUT_MILLISECONDS);
        await_session(&sessions[i]);
        poll_for(poller, EPOLL_CTL_ADD, sessions[i].socket, EPOLLIN, &sessions[i]);
    }
}

static void generate_load(void) {
    began = now();
    while (stopped == 0) {
        while (due_time(issued) <= now())
            issue_request();
        handle_events(due_time(issued) - now());
    }
    while (reads.total + writes.total < issued) {
        if (now() > stopped + OVERTIME_SECONDS)
            fail("the server did not answer within %d s", OVERTIME_SECONDS);
        handle_events(1);
    }
}

int run_paced_load(void) {
    if (prctl(PR_SET_TIMERSLACK, 1) != 0) /* The default would add 50 µs to each latency. */
        fail_with_errno("cannot set the timer slack");
    poller = create_poller();
    poll_for(poller, EPOLL_CTL_ADD, STDIN_FILENO, EPOLLIN | EPOLLONESHOT, stdin);
    open_sessions();
    puts("ready");
    fflush(stdout);
    generate_load();

    printf("op=paced seconds=%.2f ops=%ld errors=%ld", stopped - began, issued, errors);
    print_latencies("read", &reads);
    print_latencies("write", &writes);
    printf(" rss_kb=%ld\n", server_resident_kilobytes());
    for (int i = 0; i < options.session_count; i++) {
        add_close_session(&sessions[i]);
        flush_or_fail(&sessions[i]);
        try_await_frame(&sessions[i]);
    }
    return errors > 0;
}
