/* The pipelined loads: each session keeps a window of requests outstanding, and refills it as replies arrive. */
#include "load.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <unistd.h>

enum { SESSION_TIMEOUT_MILLISECONDS = 30000, FOLLOWER_DELAY_MICROSECONDS = 500000 };
enum { EVENTS_AT_A_TIME = 1024, POLL_MILLISECONDS = 100 };

/* A lost connection ends the load, and stands out in the result as this many errors. */
enum { ERRORS_OF_A_LOST_CONNECTION = 1000000 };

typedef struct {
    Connection connection;
    int outstanding;
    bool awaits_room; /* The socket's send buffer is full. */

    /* Indexed by xid, because the stub answers a read before an earlier write. */
    double issued_at[MAX_OUTSTANDING];
    bool is_write[MAX_OUTSTANDING];
} Session;

static Session *sessions;
static int poller;
static int run_id; /* Makes the names of created znodes differ between runs. */
static Histogram reads;
static Histogram writes;
static long issued;
static long errors;

/* ---- Requests ---- */

/* Xorshift with a fixed seed: every run sends the same requests. */
static uint64_t next_random(void) {
    static uint64_t state = 88172645463325252;
    state ^= state << 13;
    state ^= state >> 7;
    state ^= state << 17;
    return state;
}

static void format_key_path(char *path, long key) {
    snprintf(path, PATH_SIZE, "%s/k%07ld", options.root, key);
}

/* Returns whether the request is a write. */
static bool add_mixed_request(Connection *connection) {
    bool is_write = (int)(next_random() % 100) >= options.read_percent;
    char path[PATH_SIZE];
    format_key_path(path, next_random() % options.key_count);
    if (is_write)
        add_set_data(connection, path, options.data_size);
    else
        add_read(connection, GET_DATA, path, false);
    return is_write;
}

static void add_next_create(Connection *connection) {
    char path[PATH_SIZE];
    if (options.load == FILL)
        format_filled_path(path, issued);
    else
        snprintf(path, sizeof path, "%s/r%d-%09ld", options.root, run_id, issued);
    add_create(connection, path, options.data_size, PERSISTENT);
}

static void issue_request(Session *session) {
    bool is_write = true;
    if (options.load == MIX)
        is_write = add_mixed_request(&session->connection);
    else
        add_next_create(&session->connection);

    int slot = session->connection.xid % MAX_OUTSTANDING;
    session->issued_at[slot] = now();
    session->is_write[slot] = is_write;
    session->outstanding++;
    issued++;
}

static bool has_requests_left(void) {
    return options.request_limit == 0 || issued < options.request_limit;
}

/* Returns false if the connection is lost. */
static bool fill_window(Session *session) {
    while (session->outstanding < options.window && has_requests_left())
        issue_request(session);

    Transfer result = flush(&session->connection);
    bool awaits_room = result == WOULD_BLOCK;
    if (awaits_room != session->awaits_room) {
        session->awaits_room = awaits_room;
        uint32_t events = awaits_room ? EPOLLIN | EPOLLOUT : EPOLLIN;
        poll_for(poller, EPOLL_CTL_MOD, session->connection.socket, events, session);
    }
    return result != CLOSED;
}

/* Returns false if the connection is lost. */
static bool count_replies(Session *session) {
    if (receive(&session->connection) == CLOSED)
        return false;

    const uint8_t *reply;
    while ((reply = next_frame(&session->connection)) != NULL) {
        if (xid_of(reply) < 0)
            continue;
        int slot = xid_of(reply) % MAX_OUTSTANDING;
        record_latency(session->is_write[slot] ? &writes : &reads, now() - session->issued_at[slot]);
        if (error_of(reply) != 0)
            errors++;
        session->outstanding--;
    }
    return true;
}

/* ---- The run ---- */

static void open_sessions(void) {
    sessions = allocate(options.session_count, sizeof *sessions);
    for (int i = 0; i < options.session_count; i++)
        request_session(&sessions[i].connection, server_of_session(i), SESSION_TIMEOUT_MILLISECONDS);
    for (int i = 0; i < options.session_count; i++)
        await_session(&sessions[i].connection);
}

static void prepare_znodes(Connection *connection) {
    char path[PATH_SIZE];
    prepare_znode(connection, options.root, 0);
    for (int key = 0; key < options.key_count; key++) {
        if (options.load == MIX) {
            format_key_path(path, key);
            prepare_znode(connection, path, options.data_size);
        } else if (options.load == FILL) {
            snprintf(path, sizeof path, "%s/d%04d", options.root, key);
            prepare_znode(connection, path, 0);
        }
    }
    await_prepared_znodes(connection);
    if (options.server_count > 1)
        usleep(FOLLOWER_DELAY_MICROSECONDS);
}

static void poll_sessions(void) {
    poller = create_poller();
    for (int i = 0; i < options.session_count; i++) {
        int socket = sessions[i].connection.socket;
        if (fcntl(socket, F_SETFL, O_NONBLOCK) != 0)
            fail_with_errno("cannot make a socket non-blocking");
        poll_for(poller, EPOLL_CTL_ADD, socket, EPOLLIN, &sessions[i]);
    }
}

static bool is_finished(double elapsed) {
    if (options.request_limit == 0)
        return elapsed >= options.seconds;
    bool is_overdue = options.seconds > 0 && elapsed > options.seconds;
    return is_overdue || reads.total + writes.total >= options.request_limit;
}

/* Returns false if a connection is lost. */
static bool generate_load(double began) {
    for (int i = 0; i < options.session_count; i++) {
        if (!fill_window(&sessions[i]))
            return false;
    }

    double elapsed;
    do {
        struct epoll_event events[EVENTS_AT_A_TIME];
        int count = await_events(poller, events, EVENTS_AT_A_TIME, POLL_MILLISECONDS);
        elapsed = now() - began;
        for (int i = 0; i < count; i++) {
            Session *session = events[i].data.ptr;
            bool has_input = events[i].events != EPOLLOUT;
            if (has_input && !count_replies(session))
                return false;
            if (!is_finished(elapsed) && !fill_window(session))
                return false;
        }
    } while (!is_finished(elapsed));
    return true;
}

static void print_result(double seconds, double cpu_seconds) {
    long operations = reads.total + writes.total;
    printf("op=%s sessions=%d window=%d", options.load_name, options.session_count, options.window);
    printf(" read%%=%d size=%d", options.read_percent, options.data_size);
    printf(" seconds=%.2f ops=%ld ops_per_s=%.0f errors=%ld", seconds, operations, operations / seconds, errors);
    print_latencies("read", &reads);
    print_latencies("write", &writes);
    printf(" server_cpu_s=%.2f", cpu_seconds);
    printf(" server_cpu_us_per_op=%.2f", operations > 0 ? cpu_seconds * 1e6 / operations : 0);
    printf(" rss_kb=%ld\n", server_resident_kilobytes());
}

int run_pipelined_load(void) {
    run_id = getpid();
    open_sessions();
    prepare_znodes(&sessions[0].connection);
    poll_sessions();

    double cpu_before = server_cpu_seconds();
    double began = now();
    if (!generate_load(began)) {
        fprintf(stderr, "zkload: the server closed a connection under load\n");
        errors += ERRORS_OF_A_LOST_CONNECTION;
    }
    double seconds = now() - began;
    print_result(seconds, server_cpu_seconds() - cpu_before);
    return errors > 0;
}
