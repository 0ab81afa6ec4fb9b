/* zkpair: gives servers the same short bursts of requests in random order, on sessions that stay open.
 * Build it with all C files of bench/common. For TLS, add -DWITH_TLS -lssl -lcrypto. */
#define _GNU_SOURCE
#include "common/protocol.h"
#include "common/system.h"
#include "common/tls.h"

#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>

static const char usage[] =
    "usage: zkpair [options] get|set|create|lock|insert SERVER...\n"
    "A server is PID@ADDRESS:PORT. For an ensemble, join its members with commas; the sessions go to them in turn.\n"
    "Prints a line of key=value pairs for each server, with the medians of its bursts, and of their ratios to the\n"
    "first server's burst in the same round. The servers must be empty. Exits with 2 if a request fails.\n"
    "\n"
    "  -c SESSIONS   (500)\n"
    "  -w REQUESTS   the outstanding requests of a session (1)\n"
    "  -n STEPS      in a burst, each session sends this many times the requests of -w (3)\n"
    "  -r ROUNDS     the measured bursts for each server (100)\n"
    "  -T            uses TLS 1.3 without a client certificate, and trusts any server\n"
    "  -C FILE       the same with the key and the client certificate in this PEM file\n"
    "  -L            stops the server while a step is sent, so that its batches do not depend on the machine's speed\n"
    "  -x COMMAND    runs this before the first round and after the last\n";

enum { KEY_COUNT = 1000, DATA_SIZE = 100, PATH_SIZE = 64, WARM_UP_BURSTS = 2, SESSIONS_AT_A_TIME = 25 };
enum { SESSION_TIMEOUT_MS = 600000, PATIENCE_MS = 30000, EVENTS_AT_A_TIME = 256, MAX_MEMBERS = 9 };
enum { LOCK_CREATE, LOCK_LIST, LOCK_DELETE, LOCK_STAGES };

typedef enum { GETS, SETS, CREATES, LOCKS, INSERTS } Load;

typedef struct {
    Connection connection;
    int number;
    long sent;
    long answered;
    long limit; /* the value of sent at the end of the current burst */
    char lock[PATH_SIZE];
} Session;

typedef struct {
    int member_count;
    int pids[MAX_MEMBERS];
    struct sockaddr_in addresses[MAX_MEMBERS];
    int poller;
    Session *sessions;
    double *cpu_seconds; /* of each round */
    double *seconds;
} Server;

static struct {
    Load load;
    int session_count;
    int window;
    int steps;
    int rounds;
    bool is_in_lockstep;
    const char *command;
} options = {.session_count = 500, .window = 1, .steps = 3, .rounds = 100};

/* ---- Requests ---- */

/* The result is valid until the next call. */
static const char *path_of(int key, const char *suffix) {
    static char path[PATH_SIZE];
    snprintf(path, sizeof path, "/pair/key-%010d%s", key, suffix);
    return path;
}

static void add_lock_request(Session *session) {
    switch (session->sent % LOCK_STAGES) {
    case LOCK_CREATE:
        add_create(&session->connection, path_of(session->number, "/lock-"), DATA_SIZE, EPHEMERAL_SEQUENTIAL);
        break;
    case LOCK_LIST:
        add_read(&session->connection, GET_CHILDREN2, path_of(session->number, ""), false);
        break;
    case LOCK_DELETE:
        add_delete(&session->connection, session->lock);
        break;
    }
}

/* The two multis of zkload's insert, in turn. */
static void add_insert_request(Session *session) {
    static const char *const names[] = {"/log-entry", "/block", "/part", NULL};
    Connection *connection = &session->connection;
    begin_multi(connection);
    if (session->sent % 2 == 0) {
        multi_check(connection, "/pair");
        multi_set_data(connection, path_of(session->number, ""), DATA_SIZE);
        for (int i = 0; names[i] != NULL; i++)
            multi_create(connection, path_of(session->number, names[i]), DATA_SIZE);
    } else {
        for (int i = 0; names[i] != NULL; i++)
            multi_delete(connection, path_of(session->number, names[i]));
    }
    end_multi(connection);
}

static void add_request(Session *session) {
    char child[24];
    switch (options.load) {
    case GETS:
        add_read(&session->connection, GET_DATA, path_of(rand() % KEY_COUNT, ""), false);
        break;
    case SETS:
        add_set_data(&session->connection, path_of(rand() % KEY_COUNT, ""), DATA_SIZE);
        break;
    case CREATES:
        snprintf(child, sizeof child, "/%010ld", session->sent);
        add_create(&session->connection, path_of(session->number, child), DATA_SIZE, PERSISTENT);
        break;
    case LOCKS:
        add_lock_request(session);
        break;
    case INSERTS:
        add_insert_request(session);
        break;
    }
}

static void fill_window(Session *session) {
    for (; session->sent < session->limit && session->sent < session->answered + options.window; session->sent++)
        add_request(session);
    flush_or_fail(&session->connection);
}

static void check_reply(const uint8_t *reply) {
    if (error_of(reply) != 0)
        fail("a request failed with the error %d", error_of(reply));
}

static void take_reply(Session *session, const uint8_t *reply) {
    check_reply(reply);
    if (options.load == INSERTS && read_int(reply + REPLY_HEADER_SIZE) < 0)
        fail("a multi failed"); /* Its header has no error, but its results have no type. */
    if (options.load == LOCKS && session->answered % LOCK_STAGES == LOCK_CREATE) {
        const uint8_t *path = reply + REPLY_HEADER_SIZE;
        snprintf(session->lock, sizeof session->lock, "%.*s", read_int(path), path + INT_SIZE);
    }
    session->answered++;
}

/* ---- Bursts ---- */

static long requests_of_burst(void) {
    return (long)options.session_count * options.steps * options.window;
}

static void fill_windows(Server *server) {
    for (int i = 0; i < options.session_count; i++)
        fill_window(&server->sessions[i]);
}

static void send_signal(const Server *server, int signal) {
    if (kill(server->pids[0], signal) != 0)
        fail_with_errno("cannot send a signal to the process %d", server->pids[0]);
}

static void await_threads(const Server *server, char state) {
    double deadline = now() + PATIENCE_MS / 1000;
    do {
        if (now() > deadline)
            fail("the threads of the process %d did not all reach the state %c", server->pids[0], state);
        usleep(500);
    } while (!are_all_threads_in_state(server->pids[0], state));
}

static void run_step(Server *server) {
    if (options.session_count == 1) {
        fill_windows(server); /* One send needs no stop, which would add an interrupted system call to each request. */
    } else {
        send_signal(server, SIGSTOP);
        await_threads(server, THREAD_STOPPED);
        fill_windows(server);
        send_signal(server, SIGCONT);
    }
    for (int i = options.session_count - 1; i >= 0; i--) {
        Session *session = &server->sessions[i];
        while (session->answered < session->sent)
            take_reply(session, await_frame(&session->connection));
    }
    await_threads(server, THREAD_SLEEPING);
}

static void run_freely(Server *server) {
    fill_windows(server);
    for (long left = requests_of_burst(); left > 0;) {
        struct epoll_event events[EVENTS_AT_A_TIME];
        int count = await_events(server->poller, events, EVENTS_AT_A_TIME, PATIENCE_MS);
        if (count == 0)
            fail("the process %d does not answer", server->pids[0]);
        for (int i = 0; i < count; i++) {
            Session *session = events[i].data.ptr;
            receive_or_fail(&session->connection);
            for (const uint8_t *reply; (reply = next_frame(&session->connection)) != NULL; left--)
                take_reply(session, reply);
            fill_window(session);
        }
    }
}

static void run_burst(Server *server) {
    for (int i = 0; i < options.session_count; i++)
        server->sessions[i].limit += options.steps * options.window;
    if (options.is_in_lockstep) {
        for (int step = 0; step < options.steps; step++)
            run_step(server);
    } else {
        run_freely(server);
    }
}

static double cpu_seconds_of_members(const Server *server) {
    double sum = 0;
    for (int i = 0; i < server->member_count; i++)
        sum += cpu_seconds_of(server->pids[i]);
    return sum;
}

static void run_round(Server *servers, int count, int round) {
    Server *waiting[count];
    for (int i = 0; i < count; i++)
        waiting[i] = &servers[i];
    while (count > 0) {
        int chosen = rand() % count;
        Server *server = waiting[chosen];
        waiting[chosen] = waiting[--count];

        double cpu_before = cpu_seconds_of_members(server);
        double began = now();
        run_burst(server);
        server->seconds[round] = now() - began;
        usleep(200); /* The CPU clock of a thread that is still running is up to a tick behind. */
        server->cpu_seconds[round] = cpu_seconds_of_members(server) - cpu_before;
    }
}

/* ---- Preparation and results ---- */

static void open_sessions(Server *server) {
    int requested = 0;
    for (int i = 0; i < options.session_count; i++) {
        for (; requested < options.session_count && requested < i + SESSIONS_AT_A_TIME; requested++) {
            const struct sockaddr_in *address = &server->addresses[requested % server->member_count];
            request_session(&server->sessions[requested].connection, address, SESSION_TIMEOUT_MS);
        }
        Session *session = &server->sessions[i];
        session->number = i;
        await_session(&session->connection);
        poll_for(server->poller, EPOLL_CTL_ADD, session->connection.socket, EPOLLIN, session);
    }
}

static void create_keys(Connection *connection) {
    add_create(connection, "/pair", 0, PERSISTENT);
    for (int key = 0; key < KEY_COUNT; key++)
        add_create(connection, path_of(key, ""), DATA_SIZE, PERSISTENT);
    flush_or_fail(connection);
    for (int i = 0; i < 1 + KEY_COUNT; i++)
        check_reply(await_frame(connection));
}

static _Noreturn void fail_with_usage(void) {
    fputs(usage, stderr);
    exit(2);
}

static void parse_members(Server *server, char *list) {
    while (list != NULL) {
        char *member = strsep(&list, ",");
        int pid = parse_integer(strsep(&member, "@"), 2, INT_MAX);
        if (member == NULL || server->member_count == MAX_MEMBERS)
            fail_with_usage();
        server->pids[server->member_count] = pid;
        server->addresses[server->member_count++] = parse_address(member);
    }
    if (options.is_in_lockstep && server->member_count > 1)
        fail("-L cannot stop an ensemble");
}

/* The other members may not have the keys yet. The first sessions are on one member each. */
static void sync_members(Server *server) {
    for (int i = 1; i < server->member_count && i < options.session_count; i++) {
        Connection *connection = &server->sessions[i].connection;
        add_sync(connection, "/pair");
        flush_or_fail(connection);
        check_reply(await_frame(connection));
    }
}

static void prepare_server(Server *server, char *argument) {
    parse_members(server, argument);
    server->poller = create_poller();
    server->sessions = allocate(options.session_count, sizeof(Session));
    server->cpu_seconds = allocate(options.rounds, sizeof(double));
    server->seconds = allocate(options.rounds, sizeof(double));
    open_sessions(server);
    create_keys(&server->sessions[0].connection);
    sync_members(server);
    for (int i = 0; i < WARM_UP_BURSTS; i++)
        run_burst(server);
}

/* With divisors, this is the median of the ratios in each round. */
static double median_of(const double *values, const double *divisors) {
    double sorted[options.rounds];
    for (int i = 0; i < options.rounds; i++)
        sorted[i] = divisors == NULL ? values[i] : values[i] / divisors[i];
    sort_ascending(sorted, options.rounds);
    return sorted[options.rounds / 2];
}

static void print_result(const Server *server, const Server *first) {
    long requests = requests_of_burst();
    printf("requests=%ld per_s=%.0f rate_ratio=%.3f cpu_us=%.2f cpu_ratio=%.3f\n", requests * options.rounds,
           requests / median_of(server->seconds, NULL), median_of(first->seconds, server->seconds),
           median_of(server->cpu_seconds, NULL) * 1e6 / requests, median_of(server->cpu_seconds, first->cpu_seconds));
}

static void run_command(void) {
    if (options.command != NULL && system(options.command) != 0)
        fail("this command failed: %s", options.command);
}

static Load parse_load(const char *name) {
    static const char *const names[] = {
        [GETS] = "get", [SETS] = "set", [CREATES] = "create", [LOCKS] = "lock", [INSERTS] = "insert",
    };
    for (Load load = GETS; load <= INSERTS; load++) {
        if (strcmp(name, names[load]) == 0)
            return load;
    }
    fail("no such load: %s", name);
}

static void parse_option(int letter, const char *value) {
    switch (letter) {
    case 'c':
        options.session_count = parse_integer(value, 1, KEY_COUNT);
        break;
    case 'w':
        options.window = parse_integer(value, 1, 1000);
        break;
    case 'n':
        options.steps = parse_integer(value, 1, 100000);
        break;
    case 'r':
        options.rounds = parse_integer(value, 1, 100000);
        break;
    case 'T':
        enable_tls();
        break;
    case 'C':
        enable_tls_with_certificate(value);
        break;
    case 'L':
        options.is_in_lockstep = true;
        break;
    case 'x':
        options.command = value;
        break;
    default:
        fail_with_usage();
    }
}

int main(int argument_count, char **arguments) {
    int letter;
    while ((letter = getopt(argument_count, arguments, "c:w:n:r:C:TLx:")) != -1)
        parse_option(letter, optarg);
    int count = argument_count - optind - 1;
    if (count < 1)
        fail_with_usage();
    options.load = parse_load(arguments[optind]);
    if (options.load == LOCKS && options.window > 1)
        fail("the requests of a lock cannot be pipelined");

    Server *servers = allocate(count, sizeof(Server));
    for (int i = 0; i < count; i++)
        prepare_server(&servers[i], arguments[optind + 1 + i]);
    run_command();
    for (int round = 0; round < options.rounds; round++)
        run_round(servers, count, round);
    run_command();
    for (int i = 0; i < count; i++)
        print_result(&servers[i], &servers[0]);
    return 0;
}
