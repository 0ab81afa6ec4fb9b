/* What the parts of the stub share. main.c has the usage. */
#pragma once
#include "../common/protocol.h"
#include "../common/system.h"

enum { MAX_SOCKETS = 65536 };

typedef struct {
    Connection connection;
    long session; /* 0 before the handshake, and after the connection has closed */
    bool watches_members;
    bool is_queued;   /* for the next send_replies */
    bool awaits_room; /* The socket's send buffer is full. */

    /* The member list is sent without a copy: so many of its bytes belong at this offset of the output. */
    size_t list_length;
    size_t list_offset;

    /* A plain view of the same socket, with the TLS records that it has not taken yet. */
    Connection backlog;
} Client;

/* A request that waits for the log. */
typedef struct {
    Client *client;
    long session; /* Another session may have the client's place when the sync ends. */
    int32_t xid;
    enum Operation operation;
    enum { SAME_MEMBERS, ADD_MEMBER, REMOVE_MEMBER, CLEAR_MEMBERS } effect;
} Change;

/* ---- sockets.c ---- */

/* Indexed by socket. */
extern Client clients[MAX_SOCKETS];
extern int highest_socket;

_Noreturn void serve(int port, int sync_event);

/* The main thread sends the client's output when it has handled the current event. */
void queue_for_sending(Client *client);

/* ---- records.c ---- */

/* Like flush, but encrypts the output and the member list. */
Transfer flush_with_tls(Client *client);

/* ---- requests.c ---- */

/* The encoded names of as many members as a list can have. */
extern Buffer member_list;

void prepare_replies(int data_size);
void answer_request(Client *client, const uint8_t *request);
void answer_change(const Change *change);

/* ---- log.c ---- */

/* Returns an eventfd that becomes readable when a sync has ended. The caller then calls finish_sync. */
int open_log(const char *path, bool direct);

void append_to_log(Change change, const uint8_t *request);

/* Starts to write and sync the appended changes, unless a sync is running. */
void begin_sync(void);

/* Answers the changes that the sync has made durable. */
void finish_sync(void);
