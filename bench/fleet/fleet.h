/* What the parts of zkfleet share. main.c has the usage. */
#pragma once
#include "../common/protocol.h"
#include "../common/system.h"

enum { SERVER_COUNT = 3, WATCH_COUNT = 10, ID_SIZE = 8, INPUT_SIZE = 1024 };

typedef enum { DISCONNECTED, CONNECTING, AWAITING_SESSION, CONNECTED, EXPIRED } State;

/* The tasks of each client, in their order. */
typedef enum { NO_TASK, CREATE_ZNODE, WATCH_NEIGHBOURS, CHANGE_ZNODE } Task;

typedef struct {
    int number;
    State state;
    int socket;
    struct ssl_st *tls; /* NULL on a plain connection */
    uint8_t input[INPUT_SIZE];
    size_t input_length;

    int servers[SERVER_COUNT]; /* in the order in which this client tries them */
    int attempts;
    int failures; /* since it was last connected */
    double deadline; /* the end of the pause, of the attempt to connect, or of the wait for the server's next bytes */
    double next_ping;
    double disconnected_at; /* 0 unless it has lost a connection, and has no new one yet */

    uint8_t session[ID_SIZE];
    uint8_t password[PASSWORD_SIZE];
    uint8_t last_zxid[ID_SIZE];

    Task completed;
    int replies_due; /* for the current task */
    unsigned notified; /* a bit for each watch that has fired */
} Client;

typedef struct {
    struct sockaddr_in servers[SERVER_COUNT];
    struct sockaddr_in source;
    int client_count;
    double timeout; /* of the sessions, in seconds */
    int poller;
    Task task;

    /* Since the last report. */
    int reconnects;
    double longest_outage;
} Fleet;

extern Fleet fleet;

/* ---- connections.c ---- */

void shuffle_servers(Client *client);
void begin_connecting(Client *client);
void on_socket_event(Client *client);
void check_timers(Client *client, double time);

/* Sends the requests that were added to the shared buffer. */
void send_requests(Client *client);

/* All clients encode their requests here, so that an idle one needs no buffer. */
extern Connection requests;

/* ---- requests.c ---- */

void add_session_request(const Client *client);
void add_restored_watches(const Client *client);
void begin_task(Client *client);
void on_reply(Client *client, const uint8_t *reply);
