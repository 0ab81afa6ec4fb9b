/* The loads of applications: each session has one request outstanding, as a blocking client has.
 * A round is one pass through the requests of a load. */
#include "load.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>

enum { SESSION_TIMEOUT_MILLISECONDS = 600000 }; /* A session sends no pings while the others connect. */
enum { SESSIONS_AT_A_TIME = 32 };               /* They share disk syncs, and fit into Apache's backlog of 50. */
enum { OVERTIME_SECONDS = 20 };
enum { EVENTS_AT_A_TIME = 256, POLL_MILLISECONDS = 100, MAX_SAMPLES = 1 << 24 };
enum { CREATE_LOCK, LIST_CONTENDERS, DELETE_LOCK, LOCK_STEPS };
enum { INSERT_ZNODES, REMOVE_ZNODES, INSERT_STEPS };

typedef struct {
    Connection connection;
    int step; /* within the round */
    double round_began;
    char home[PATH_SIZE / 2]; /* a znode that only this session uses */
    char lock[PATH_SIZE];
} Session;

static Session *sessions;
static char root[32];
static char members[64];
static double *round_seconds;
static long rounds;
static long errors;
static long frames_due; /* in the current round of a herd */

/* ---- Paths. Each is valid until the next call of the same function. ---- */

static const char *key_path(int key) {
    static char path[PATH_SIZE];
    snprintf(path, sizeof path, "%s/key-%010d", root, key);
    return path;
}

static const char *member_path(int member) {
    static char path[PATH_SIZE];
    snprintf(path, sizeof path, "%s/instance-10.20.30.40:8080-%010d", members, member);
    return path;
}

static const char *path_in_home(const Session *session, const char *name) {
    static char path[PATH_SIZE];
    snprintf(path, sizeof path, "%s/%s", session->home, name);
    return path;
}

static void record_round(const Session *session) {
    if (rounds < MAX_SAMPLES)
        round_seconds[rounds] = now() - session->round_began;
    rounds++;
}

/* ---- Loads in which each session has its own rounds ---- */

static void remember_lock(Session *session, const uint8_t *create_reply) {
    session->lock[0] = '\0';
    if (error_of(create_reply) != 0)
        return;
    const uint8_t *path = create_reply + REPLY_HEADER_SIZE;
    snprintf(session->lock, sizeof session->lock, "%.*s", read_int(path), path + INT_SIZE);
}

static void add_lock_request(Session *session) {
    Connection *connection = &session->connection;
    if (session->step == CREATE_LOCK)
        add_create(connection, path_in_home(session, "lock-"), options.data_size, EPHEMERAL_SEQUENTIAL);
    else if (session->step == LIST_CONTENDERS)
        add_read(connection, GET_CHILDREN2, session->home, false);
    else
        add_delete(connection, session->lock);
}

static void add_insert_request(Session *session) {
    static const char *const names[] = {"log-entry", "block", "part", NULL};
    Connection *connection = &session->connection;
    begin_multi(connection);
    if (session->step == INSERT_ZNODES) {
        multi_check(connection, root);
        multi_set_data(connection, session->home, options.data_size);
        for (int i = 0; names[i] != NULL; i++)
            multi_create(connection, path_in_home(session, names[i]), options.data_size);
    } else {
        for (int i = 0; names[i] != NULL; i++)
            multi_delete(connection, path_in_home(session, names[i]));
    }
    end_multi(connection);
}

static void send_step(Session *session) {
    Connection *connection = &session->connection;
    if (session->step == 0)
        session->round_began = now();

    if (options.load == GET)
        add_read(connection, GET_DATA, key_path(rand() % options.key_count), false);
    else if (options.load == SET)
        add_set_data(connection, key_path(rand() % options.key_count), options.data_size);
    else if (options.load == LIST)
        add_read(connection, GET_CHILDREN2, members, false);
    else if (options.load == LOCK)
        add_lock_request(session);
    else
        add_insert_request(session);
    flush_or_fail(connection);
}

static int steps_per_round(void) {
    if (options.load == LOCK)
        return LOCK_STEPS;
    return options.load == INSERT ? INSERT_STEPS : 1;
}

static void on_step_reply(Session *session, const uint8_t *reply) {
    if (options.load == LOCK && session->step == CREATE_LOCK)
        remember_lock(session, reply);
    session->step++;
    if (session->step == steps_per_round()) {
        record_round(session);
        session->step = 0;
    }
    send_step(session);
}

/* ---- The herd: the first session changes the members, and the others watch them ---- */

static void watch_members(Session *session) {
    add_read(&session->connection, GET_CHILDREN2, members, true);
    flush_or_fail(&session->connection);
}

static void begin_herd_round(void) {
    Session *writer = &sessions[0];
    const char *extra_member = member_path(options.member_count);
    if (rounds % 2 == 0)
        add_create(&writer->connection, extra_member, options.data_size, EPHEMERAL);
    else
        add_delete(&writer->connection, extra_member);
    frames_due = options.session_count;
    writer->round_began = now();
    flush_or_fail(&writer->connection);
}

static void on_herd_frame(Session *session, const uint8_t *frame) {
    if (xid_of(frame) == WATCH_EVENT_XID) {
        watch_members(session);
        return;
    }
    frames_due--;
    if (frames_due == 0) {
        record_round(&sessions[0]);
        begin_herd_round();
    }
}

/* ---- The run ---- */

static void open_sessions(int poller) {
    sessions = allocate(options.session_count, sizeof *sessions);
    int opened = 0;
    for (int i = 0; i < options.session_count; i++) {
        Session *session = &sessions[i];
        snprintf(session->home, sizeof session->home, "%s/own-%010d", root, i);
        request_session(&session->connection, server_of_session(i), SESSION_TIMEOUT_MILLISECONDS);
        poll_for(poller, EPOLL_CTL_ADD, session->connection.socket, EPOLLIN, session);
        if (i - opened == SESSIONS_AT_A_TIME)
            await_session(&sessions[opened++].connection);
    }
    while (opened < options.session_count)
        await_session(&sessions[opened++].connection);
}

static void prepare_znodes(Connection *connection) {
    prepare_znode(connection, root, options.data_size);
    prepare_znode(connection, members, options.data_size);
    for (int i = 0; i < options.key_count; i++)
        prepare_znode(connection, key_path(i), options.data_size);
    for (int i = 0; i < options.member_count; i++)
        prepare_znode(connection, member_path(i), options.data_size);
    for (int i = 0; i < options.session_count; i++)
        prepare_znode(connection, sessions[i].home, options.data_size);
    await_prepared_znodes(connection);
}

/* A follower may not have the new znodes yet. The first sessions are on one server each. */
static void sync_servers(void) {
    for (int i = 0; i < options.server_count && i < options.session_count; i++) {
        add_sync(&sessions[i].connection, root);
        flush_or_fail(&sessions[i].connection);
        await_frame(&sessions[i].connection);
    }
}

/* Otherwise the server would log lost connections and expire their sessions while another run is measured. */
static void close_sessions(void) {
    for (int i = 0; i < options.session_count; i++) {
        add_close_session(&sessions[i].connection);
        flush_or_fail(&sessions[i].connection);
    }
    for (int i = 0; i < options.session_count; i++) {
        Connection *connection = &sessions[i].connection;
        const uint8_t *frame = try_await_frame(connection);
        while (frame != NULL && xid_of(frame) != connection->xid)
            frame = try_await_frame(connection);
        close_connection(connection);
    }
}

static void prepare_herd(void) {
    for (int i = 1; i < options.session_count; i++) {
        watch_members(&sessions[i]);
        await_frame(&sessions[i].connection);
    }
}

static void on_readable(Session *session) {
    receive_or_fail(&session->connection);
    const uint8_t *frame;
    while ((frame = next_frame(&session->connection)) != NULL) {
        if (error_of(frame) != 0)
            errors++;
        if (options.load == HERD)
            on_herd_frame(session, frame);
        else
            on_step_reply(session, frame);
    }
}

/* A herd has few rounds in a second, so a part of a round would distort its rate. A result needs one round. */
static bool is_over(double seconds) {
    if (seconds < options.seconds)
        return false;
    if (seconds > options.seconds + OVERTIME_SECONDS)
        return true;
    if (options.load == HERD && frames_due < options.session_count)
        return false;
    return rounds > 0;
}

static void generate_load(int poller, double began) {
    if (options.load == HERD) {
        begin_herd_round();
    } else {
        for (int i = 0; i < options.session_count; i++)
            send_step(&sessions[i]);
    }

    while (!is_over(now() - began)) {
        struct epoll_event events[EVENTS_AT_A_TIME];
        int count = await_events(poller, events, EVENTS_AT_A_TIME, POLL_MILLISECONDS);
        for (int i = 0; i < count; i++)
            on_readable(events[i].data.ptr);
    }
}

static void print_result(double seconds, double cpu_seconds) {
    long samples = rounds < MAX_SAMPLES ? rounds : MAX_SAMPLES;
    sort_ascending(round_seconds, samples);
    printf("load=%s sessions=%d", options.load_name, options.session_count);
    printf(" rounds_per_s=%.2f errors=%ld", rounds / seconds, errors);
    printf(" p50_us=%.0f p99_us=%.0f", round_seconds[samples / 2] * 1e6, round_seconds[samples * 99 / 100] * 1e6);
    printf(" server_cpu_us_per_round=%.2f\n", rounds > 0 ? cpu_seconds * 1e6 / rounds : 0);
}

int run_application_load(void) {
    snprintf(root, sizeof root, "/work-%d", getpid());
    snprintf(members, sizeof members, "%s/members", root);
    round_seconds = allocate(MAX_SAMPLES, sizeof *round_seconds);
    int poller = create_poller();
    open_sessions(poller);
    prepare_znodes(&sessions[0].connection);
    sync_servers();
    if (options.load == HERD)
        prepare_herd();

    double cpu_before = server_cpu_seconds();
    double began = now();
    generate_load(poller, began);
    double seconds = now() - began;
    print_result(seconds, server_cpu_seconds() - cpu_before);
    close_sessions();
    return errors > 0 || rounds == 0;
}
