/* Canned replies, about as long as a real server's. The only state is the number of children of ".../members":
 * creates and deletes there change the length of one encoded list, and fire its watches. */
#define _GNU_SOURCE
#include "stub.h"

enum { MAX_MEMBERS = 100000, SESSION_TIMEOUT_MILLISECONDS = 30000, SESSION_ID_SIZE = 8 };

/* The lengths that the loads of zkload cause. */
enum { MEMBER_NAME_SIZE = 36, LOCK_NAME_SIZE = 15, CREATED_PATH_SIZE = 42 };
enum { WATCH_EVENT_SIZE = 32, MULTI_RESULT_SIZE = 150 };

static const char members_name[] = "/members";

Buffer member_list;
static int member_count;
static int read_size;
static long last_session;

void prepare_replies(int data_size) {
    read_size = data_size;
    for (int i = 0; i < MAX_MEMBERS; i++)
        put_filler(&member_list, MEMBER_NAME_SIZE);
}

/* Writes the frame's length and the header. The caller adds the body to the returned buffer. */
static Buffer *begin_reply(Client *client, int32_t xid, size_t body_size) {
    Buffer *output = &client->connection.output;
    put_int(output, REPLY_HEADER_SIZE + body_size);
    put_int(output, xid);
    put_zeros(output, REPLY_HEADER_SIZE - INT_SIZE); /* zxid and error */
    queue_for_sending(client);
    return output;
}

static void reply_with_zeros(Client *client, int32_t xid, size_t body_size) {
    put_zeros(begin_reply(client, xid, body_size), body_size);
}

static void open_session(Client *client) {
    Buffer *output = &client->connection.output;
    client->session = ++last_session;
    begin_frame(&client->connection);
    put_int(output, 0); /* protocol version */
    put_int(output, SESSION_TIMEOUT_MILLISECONDS);
    put_zeros(output, SESSION_ID_SIZE);
    put_filler(output, PASSWORD_SIZE);
    put_bool(output, false); /* read-only */
    end_frame(&client->connection);
    queue_for_sending(client);
}

/* ---- The members ---- */

typedef enum { ELSEWHERE, MEMBERS_PARENT, MEMBER } Place;

static Place place_of(const uint8_t *request) {
    size_t path_length = read_int(request + REQUEST_HEADER_SIZE);
    const uint8_t *path = request + REQUEST_HEADER_SIZE + INT_SIZE;
    const uint8_t *name = memmem(path, path_length, members_name, strlen(members_name));
    if (name == NULL)
        return ELSEWHERE;
    return name + strlen(members_name) == path + path_length ? MEMBERS_PARENT : MEMBER;
}

static void list_members(Client *client, const uint8_t *request) {
    if (client->list_length > 0)
        fail("a session may have only one list of the members outstanding");
    bool sets_watch = request[length_of(request) - 1];
    if (sets_watch)
        client->watches_members = true;

    client->list_length = member_count * (INT_SIZE + MEMBER_NAME_SIZE);
    Buffer *output = begin_reply(client, xid_of(request), INT_SIZE + client->list_length + STAT_SIZE);
    put_int(output, member_count);
    client->list_offset = output->length;
    put_zeros(output, STAT_SIZE);
}

static void change_members(const Change *change) {
    if (change->effect == CLEAR_MEMBERS)
        member_count = 0;
    else if (change->effect == ADD_MEMBER)
        member_count++;
    else if (member_count > 0)
        member_count--;
    if (member_count > MAX_MEMBERS)
        fail("a load may create at most %d members", MAX_MEMBERS);

    for (int socket = 0; socket <= highest_socket; socket++) {
        if (clients[socket].watches_members) {
            clients[socket].watches_members = false;
            reply_with_zeros(&clients[socket], WATCH_EVENT_XID, WATCH_EVENT_SIZE);
        }
    }
}

/* ---- Requests ---- */

static void log_change(Client *client, const uint8_t *request) {
    Change change = {client, client->session, xid_of(request), operation_of(request), SAME_MEMBERS};
    if (change.operation == CREATE || change.operation == DELETE) {
        Place place = place_of(request);
        if (place == MEMBERS_PARENT)
            change.effect = CLEAR_MEMBERS; /* Each run of zkload creates a new parent. */
        else if (place == MEMBER)
            change.effect = change.operation == CREATE ? ADD_MEMBER : REMOVE_MEMBER;
    }
    append_to_log(change, request);
}

static void reply_with_data(Client *client, int32_t xid) {
    Buffer *output = begin_reply(client, xid, INT_SIZE + read_size + STAT_SIZE);
    put_filler(output, read_size);
    put_zeros(output, STAT_SIZE);
}

static void reply_with_one_lock(Client *client, int32_t xid) {
    Buffer *output = begin_reply(client, xid, 2 * INT_SIZE + LOCK_NAME_SIZE + STAT_SIZE);
    put_int(output, 1);
    put_filler(output, LOCK_NAME_SIZE);
    put_zeros(output, STAT_SIZE);
}

void answer_request(Client *client, const uint8_t *request) {
    if (client->session == 0) {
        open_session(client);
        return;
    }

    switch (operation_of(request)) {
    case GET_DATA:
        reply_with_data(client, xid_of(request));
        break;
    case EXISTS:
        reply_with_zeros(client, xid_of(request), STAT_SIZE);
        break;
    case GET_CHILDREN2:
        if (place_of(request) == MEMBERS_PARENT)
            list_members(client, request);
        else
            reply_with_one_lock(client, xid_of(request));
        break;
    case CREATE:
    case DELETE:
    case SET_DATA:
    case MULTI:
        log_change(client, request);
        break;
    default:
        reply_with_zeros(client, xid_of(request), 0);
    }
}

void answer_change(const Change *change) {
    if (change->effect != SAME_MEMBERS)
        change_members(change);

    Client *client = change->client;
    if (client->session != change->session)
        return;
    if (change->operation == CREATE)
        put_filler(begin_reply(client, change->xid, INT_SIZE + CREATED_PATH_SIZE), CREATED_PATH_SIZE);
    else if (change->operation == SET_DATA)
        reply_with_zeros(client, change->xid, STAT_SIZE);
    else if (change->operation == MULTI)
        reply_with_zeros(client, change->xid, MULTI_RESULT_SIZE);
    else
        reply_with_zeros(client, change->xid, 0);
}
