/* zkscale: measures starts, watches and idle sessions, on any server that speaks the ZooKeeper client protocol.
 * Build: cc -O2 -o zkscale with this file and all C files of bench/common. */
#define _GNU_SOURCE
#include "common/protocol.h"
#include "common/system.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

static const char usage[] =
    "usage: zkscale COMMAND ADDRESS:PORT [-P PID] [-T SESSION_TIMEOUT_MS] [options]\n"
    "Prints one line of key=value pairs. CPU time and memory are those of the process PID.\n"
    "  ready -p PATH -b NANOSECONDS        the time until PATH exists, since NANOSECONDS of the wall clock\n"
    "  leak -c SESSIONS -n PATHS           every session watches missing paths of its own, until it is killed\n"
    "  idle -c SESSIONS -t SECONDS         sessions that only ping, every third of their timeout\n";

enum { PATH_SIZE = 160, EVENTS_AT_A_TIME = 256 };

static struct sockaddr_in server;
static int server_pid;
static int session_count = 100;
static int session_timeout = 30000;
static long count = 10000;
static long seconds = 10;
static long started_at_nanoseconds;
static const char *given_path = "/";

static long errors;

/* ---- Sessions and requests ---- */

/* Opens 100 sessions at a time, because each needs a transaction. */
static Connection *open_sessions(int number) {
    enum { AT_A_TIME = 100 };
    Connection *sessions = allocate(number, sizeof *sessions);
    for (int from = 0; from < number; from += AT_A_TIME) {
        int to = from + AT_A_TIME < number ? from + AT_A_TIME : number;
        for (int i = from; i < to; i++)
            request_session(&sessions[i], &server, session_timeout);
        for (int i = from; i < to; i++)
            await_session(&sessions[i]);
    }
    return sessions;
}

static int poll_sessions(Connection *sessions, int number) {
    int poller = create_poller();
    for (int i = 0; i < number; i++)
        poll_for(poller, EPOLL_CTL_ADD, sessions[i].socket, EPOLLIN, &sessions[i]);
    return poller;
}

/* Reads once, and returns the number of replies. Counts errors separately. */
static int receive_replies(Connection *session) {
    receive_or_fail(session);
    int replies = 0;
    const uint8_t *frame;
    while ((frame = next_frame(session)) != NULL) {
        replies++;
        if (error_of(frame) != 0 && error_of(frame) != NO_NODE)
            errors++;
    }
    return replies;
}

static void await_replies(Connection *session, long number) {
    while (number > 0)
        number -= receive_replies(session);
}

static void ping(Connection *session) {
    add_ping(session);
    flush_or_fail(session);
}

/* Reads that set a watch, from several sessions at the same time. */
typedef struct {
    Connection *sessions;
    int session_count;
    const char *root;
    long each; /* requests of a session */
} Batch;

static void add_request(const Batch *batch, int session, long index) {
    char path[PATH_SIZE];
    snprintf(path, sizeof path, "%s/n%07ld", batch->root, session * batch->each + index);
    add_read(&batch->sessions[session], EXISTS, path, true);
}

static void run_batch(Batch batch) {
    enum { TOTAL_WINDOW = 200, LEAST_WINDOW = 20 };
    int window = TOTAL_WINDOW / batch.session_count;
    if (window < LEAST_WINDOW)
        window = LEAST_WINDOW;

    for (long from = 0; from < batch.each; from += window) {
        long to = from + window < batch.each ? from + window : batch.each;
        for (int session = 0; session < batch.session_count; session++) {
            for (long index = from; index < to; index++)
                add_request(&batch, session, index);
            flush_or_fail(&batch.sessions[session]);
        }
        for (int session = 0; session < batch.session_count; session++)
            await_replies(&batch.sessions[session], to - from);
    }
    if (errors > 0)
        fail("the server answered %ld requests with errors", errors);
}

/* ---- ready ---- */

static bool finds_given_path(Connection *session) {
    if (!try_request_session(session, &server, session_timeout))
        return false;
    struct timeval timeout = {.tv_sec = 1};
    if (setsockopt(session->socket, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout) != 0)
        fail_with_errno("cannot set SO_RCVTIMEO");
    if (!try_await_session(session))
        return false;

    add_read(session, EXISTS, given_path, false);
    flush_or_fail(session);
    while (receive(session) == TRANSFERRED) {
        const uint8_t *reply = next_frame(session);
        if (reply != NULL)
            return error_of(reply) == 0;
    }
    return false;
}

static void measure_start(void) {
    enum { TIMEOUT_SECONDS = 600, RETRY_MICROSECONDS = 2000 };
    double deadline = now() + TIMEOUT_SECONDS;
    for (;;) {
        Connection session = {0};
        bool is_ready = finds_given_path(&session);
        close_connection(&session);
        if (is_ready)
            break;
        if (now() >= deadline)
            fail("timed out after %d s waiting for %s", TIMEOUT_SECONDS, given_path);
        usleep(RETRY_MICROSECONDS);
    }

    struct timespec wall;
    clock_gettime(CLOCK_REALTIME, &wall);
    long nanoseconds = wall.tv_sec * 1000000000L + wall.tv_nsec - started_at_nanoseconds;
    printf("op=ready ms=%.0f rss_kb=%ld\n", nanoseconds / 1e6, resident_kilobytes_of(server_pid));
}

/* ---- leak ---- */

static void leak_watches(void) {
    Batch reads = {.session_count = session_count, .root = "/results/of/requests", .each = count};
    reads.sessions = open_sessions(session_count);
    run_batch(reads);
    printf("op=leak watches=%ld\n", session_count * count);
    fflush(stdout);
    pause();
}

/* ---- idle ---- */

/* Waits a millisecond at most, and returns the number of replies. Bypasses the input buffers to save their memory. */
static long discard_ping_replies(int poller) {
    struct epoll_event events[EVENTS_AT_A_TIME];
    int ready = await_events(poller, events, EVENTS_AT_A_TIME, 1);
    long replies = 0;
    for (int i = 0; i < ready; i++) {
        const Connection *session = events[i].data.ptr;
        uint8_t discarded[4096];
        ssize_t size = recv(session->socket, discarded, sizeof discarded, 0);
        if (size <= 0)
            fail("the server closed a connection");
        replies += size / (INT_SIZE + REPLY_HEADER_SIZE);
    }
    return replies;
}

static void measure_idle_sessions(void) {
    long resident_before = resident_kilobytes_of(server_pid);
    double began = now();
    Connection *sessions = open_sessions(session_count);
    double opening_took = now() - began;
    int poller = poll_sessions(sessions, session_count);

    double interval = session_timeout / 3000.0;
    long total = (seconds + interval) * session_count / interval;
    long pings = 0;
    long replies = 0;
    long pings_before = 0;
    double cpu_before = 0;
    double measured_since = 0;
    began = now();
    while (pings < total) {
        long due = (now() - began) * session_count / interval;
        for (; pings < total && pings <= due; pings++)
            ping(&sessions[pings % session_count]);
        if (measured_since == 0 && now() - began >= interval) { /* Each session has pinged once. */
            measured_since = now();
            cpu_before = cpu_seconds_of(server_pid);
            pings_before = pings;
        }
        replies += discard_ping_replies(poller);
    }

    double cpu = cpu_seconds_of(server_pid) - cpu_before;
    double took = now() - measured_since;
    long resident = resident_kilobytes_of(server_pid);
    long measured = pings - pings_before;
    if (replies < total - session_count)
        fail("the server answered only %ld of %ld pings", replies, total);
    printf("op=idle sessions=%d opened_s=%.2f pings_per_s=%.0f", session_count, opening_took, measured / took);
    printf(" core_percent=%.2f cpu_us_per_ping=%.1f", cpu * 100 / took, cpu * 1e6 / measured);
    printf(" kb_each=%.2f rss_kb=%ld\n", (double)(resident - resident_before) / session_count, resident);
}

/* ---- The command line ---- */

static _Noreturn void fail_with_usage(void) {
    fputs(usage, stderr);
    exit(2);
}

static void parse_option(int letter, const char *value) {
    if (letter == 'b')
        started_at_nanoseconds = parse_integer(value, 0, LONG_MAX);
    else if (letter == 'c')
        session_count = parse_integer(value, 1, INT_MAX - 1);
    else if (letter == 'n')
        count = parse_integer(value, 1, INT_MAX);
    else if (letter == 'p')
        given_path = value;
    else if (letter == 't')
        seconds = parse_integer(value, 1, INT_MAX);
    else if (letter == 'P')
        server_pid = parse_integer(value, 1, INT_MAX);
    else if (letter == 'T')
        session_timeout = parse_integer(value, 1, INT_MAX);
    else
        fail_with_usage();
}

static void raise_file_limit(void) {
    struct rlimit files;
    if (getrlimit(RLIMIT_NOFILE, &files) != 0)
        fail_with_errno("cannot read the limit of open files");
    files.rlim_cur = files.rlim_max;
    if (setrlimit(RLIMIT_NOFILE, &files) != 0)
        fail_with_errno("cannot raise the limit of open files");
}

int main(int argument_count, char **arguments) {
    if (argument_count < 3)
        fail_with_usage();
    const char *command = arguments[1];
    server = parse_address(arguments[2]);
    optind = 3;
    int letter;
    while ((letter = getopt(argument_count, arguments, "b:c:n:p:t:P:T:")) != -1)
        parse_option(letter, optarg);
    raise_file_limit();

    if (strcmp(command, "ready") == 0)
        measure_start();
    else if (strcmp(command, "leak") == 0)
        leak_watches();
    else if (strcmp(command, "idle") == 0)
        measure_idle_sessions();
    else
        fail_with_usage();
    return 0;
}
