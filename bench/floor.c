/* floor: the least that a server can do for the loads of zkwork. It has the sockets and the log, but no tree, sessions or checks.
 *
 *   floor PORT LOGFILE
 *
 * A read gets a canned reply. A change is answered after a second thread has written and synced it, together with all that arrived
 * during the sync before. Creates and deletes below ".../members" change the length of one encoded list, and fire its watches.
 * It trusts its clients, and listens only on loopback. Build: gcc -O2 -o floor floor.c -lpthread
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

enum { CREATE = 1, DELETE = 2, GET_DATA = 4, SET_DATA = 5, GET_CHILDREN2 = 12, MULTI = 14, WATCH_EVENT = -1 };
enum { DATA = 100, STAT = 68, NAME = 36, MOST_CHILDREN = 100000, MOST_SOCKETS = 65536, BLOCK = 4096, LOG_SIZE = 256 << 20 };

typedef struct { uint8_t *bytes; size_t length, capacity; } Buffer;

/* The bytes to send are those of "sending", with the shared list put in at list_at. */
typedef struct { Buffer own; size_t list_at, list_length; } Replies;

typedef struct {
    int socket, has_session, watches, is_touched, is_waiting;
    Buffer received;
    Replies next, sending;
    size_t sent;
    struct iovec parts[3];
    struct msghdr message;
} Connection;

typedef struct { int socket, xid, operation, members; } Change;
typedef struct { Buffer changes, records; } Group;

static Connection connections[MOST_SOCKETS], *touched[MOST_SOCKETS];
static Group groups[2], *gathering = groups, *syncing;
static uint8_t *list;
static int listener, log_file, synced, poller, touched_count, highest_socket, members;
static sem_t group_ready;

static void fail(const char *what) { perror(what); exit(2); }
static int32_t int_at(const uint8_t *bytes) { uint32_t big; memcpy(&big, bytes, 4); return ntohl(big); }
static void put_int(uint8_t *bytes, int32_t value) { uint32_t big = htonl(value); memcpy(bytes, &big, 4); }

static uint8_t *append(Buffer *buffer, size_t count) {
    if (buffer->length + count > buffer->capacity) buffer->bytes = realloc(buffer->bytes, buffer->capacity = 2 * (buffer->length + count));
    return buffer->bytes + (buffer->length += count) - count;
}

/* Replies. */
static uint8_t *reply(Connection *connection, int xid, size_t body, size_t shared) {
    uint8_t *frame = memset(append(&connection->next.own, 20 + body), 0, 20 + body);
    put_int(frame, 16 + body + shared);
    put_int(frame + 4, xid);
    if (!connection->is_touched) connection->is_touched = 1, touched[touched_count++] = connection;
    return frame + 20;
}

/* A session of zkwork has one request outstanding, so one list for each batch of replies is enough. */
static void reply_with_members(Connection *connection, int xid) {
    connection->next.list_length = members * (4 + NAME);
    put_int(reply(connection, xid, 4 + STAT, connection->next.list_length), members);
    connection->next.list_at = connection->next.own.length - STAT;
}

static void reply_to_change(Change *change) {
    Connection *connection = &connections[change->socket];
    members += change->members;
    for (int i = 0; change->members && i <= highest_socket; i++)
        if (connections[i].watches) connections[i].watches = 0, reply(&connections[i], WATCH_EVENT, 12 + 20, 0);
    if (!connection->has_session) return;
    if (change->operation == CREATE) put_int(memset(reply(connection, change->xid, 4 + 42, 0), 'x', 4 + 42), 42);
    else reply(connection, change->xid, change->operation == SET_DATA ? STAT : change->operation == MULTI ? 150 : 0, 0);
}

/* Requests. */
static void on_frame(Connection *connection, const uint8_t *frame, int length) {
    int xid = int_at(frame), operation = int_at(frame + 4);
    const uint8_t *path = frame + 12;
    if (!connection->has_session) {
        connection->has_session = 1;
        put_int(reply(connection, 0, 21, 0) - 12, 30000);
    } else if (operation == GET_DATA) {
        put_int(reply(connection, xid, 4 + DATA + STAT, 0), DATA);
    } else if (operation == GET_CHILDREN2 && memmem(path, int_at(frame + 8), "/members", 8)) {
        connection->watches |= frame[length - 1];
        reply_with_members(connection, xid);
    } else if (operation == GET_CHILDREN2) {
        reply(connection, xid, 4 + 4 + 15 + STAT, 0);
    } else if (operation == CREATE || operation == DELETE || operation == SET_DATA || operation == MULTI) {
        int path_length = operation == CREATE || operation == DELETE ? int_at(frame + 8) : 0;
        int step = !memmem(path, path_length, "/members/", 9) ? 0 : operation == CREATE ? 1 : -1;
        if (path_length > 8 && !memcmp(path + path_length - 8, "/members", 8)) step = -members; /* a new run begins */
        *(Change *)append(&gathering->changes, sizeof(Change)) = (Change){connection->socket, xid, operation, step};
        memcpy(append(&gathering->records, length + 50), frame, length);
    } else {
        reply(connection, xid, 0, 0);
    }
}

static void on_bytes(Connection *connection, const uint8_t *bytes, size_t count) {
    Buffer *rest = &connection->received;
    if (rest->length > 0) memcpy(append(rest, count), bytes, count), bytes = rest->bytes, count = rest->length;
    for (size_t length; count >= 4 && count - 4 >= (length = int_at(bytes)); bytes += 4 + length, count -= 4 + length)
        on_frame(connection, bytes + 4, length);
    rest->length = 0;
    if (count > 0) memmove(append(rest, count), bytes, count);
}

static Connection *on_accepted(int socket) {
    Connection *connection = &connections[socket];
    free(connection->received.bytes), free(connection->next.own.bytes), free(connection->sending.own.bytes);
    *connection = (Connection){.socket = socket, .is_touched = connection->is_touched};
    setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    if (socket > highest_socket) highest_socket = socket;
    return connection;
}

static void on_closed(Connection *connection) {
    connection->has_session = connection->watches = 0;
    close(connection->socket);
}

/* The log: whole blocks, past the system's cache, over blocks that were written before. */
static void *write_log(void *unused) {
    uint8_t *blocks = memset(aligned_alloc(BLOCK, 16 << 20), 0, 16 << 20);
    for (off_t at = 0; at < LOG_SIZE; at += 16 << 20)
        if (pwrite(log_file, blocks, 16 << 20, at) < 0 || fdatasync(log_file)) fail("log");
    for (off_t at = 0; sem_wait(&group_ready) == 0;) {
        size_t length = (syncing->records.length + BLOCK - 1) & -BLOCK;
        memcpy(blocks, syncing->records.bytes, syncing->records.length);
        if (at + length > LOG_SIZE) at = 0;
        if (pwrite(log_file, blocks, length, at) < 0 || fdatasync(log_file)) fail("log");
        at += length;
        eventfd_write(synced, 1);
    }
    return unused;
}

static void begin_sync(void) {
    if (syncing || gathering->changes.length == 0) return;
    syncing = gathering;
    gathering = gathering == groups ? groups + 1 : groups;
    sem_post(&group_ready);
}

static void on_synced(void) {
    for (size_t at = 0; at < syncing->changes.length; at += sizeof(Change)) reply_to_change((Change *)(syncing->changes.bytes + at));
    syncing->changes.length = syncing->records.length = 0;
    syncing = NULL;
}

/* Describes the bytes that are left to send; false if there are none. */
static int prepare_send(Connection *connection) {
    Replies *replies = &connection->sending;
    if (connection->sent == replies->own.length + replies->list_length) {
        Buffer empty = {replies->own.bytes, 0, replies->own.capacity};
        *replies = connection->next;
        connection->next = (Replies){empty};
        connection->sent = 0;
    }
    struct iovec all[] = {{replies->own.bytes, replies->list_at}, {list, replies->list_length},
                          {replies->own.bytes + replies->list_at, replies->own.length - replies->list_at}};
    size_t skip = connection->sent, count = 0;
    for (int i = 0; i < 3; i++) {
        if (skip >= all[i].iov_len) skip -= all[i].iov_len;
        else connection->parts[count++] = (struct iovec){(uint8_t *)all[i].iov_base + skip, all[i].iov_len - skip}, skip = 0;
    }
    connection->message = (struct msghdr){.msg_iov = connection->parts, .msg_iovlen = count};
    return count > 0;
}

/* Sockets. */
static void watch(int operation, int socket, uint32_t events) {
    epoll_ctl(poller, operation, socket, &(struct epoll_event){events | EPOLLET, {.fd = socket}});
}

static ssize_t send_some(Connection *connection) {
    struct iovec *first = connection->parts;
    if (connection->message.msg_iovlen == 1) return send(connection->socket, first->iov_base, first->iov_len, 0);
    return sendmsg(connection->socket, &connection->message, 0);
}

static void send_by_epoll(Connection *connection) {
    ssize_t count = 0;
    while (prepare_send(connection) && (count = send_some(connection)) > 0) connection->sent += count;
    if (connection->is_waiting != (count < 0))
        watch(EPOLL_CTL_MOD, connection->socket, (connection->is_waiting = count < 0) ? EPOLLIN | EPOLLOUT : EPOLLIN);
}

static void receive_by_epoll(Connection *connection) {
    static uint8_t bytes[1 << 18];
    ssize_t count;
    do {
        if ((count = recv(connection->socket, bytes, sizeof bytes, 0)) > 0) on_bytes(connection, bytes, count);
    } while (count == sizeof bytes);
    if (count == 0) on_closed(connection);
}

static void send_all(void) {
    begin_sync();
    for (int i = 0; i < touched_count; i++) {
        touched[i]->is_touched = 0;
        if (touched[i]->has_session) send_by_epoll(touched[i]);
    }
    touched_count = 0;
}

static void serve_by_epoll(void) {
    poller = epoll_create1(0);
    watch(EPOLL_CTL_ADD, listener, EPOLLIN);
    watch(EPOLL_CTL_ADD, synced, EPOLLIN);
    for (struct epoll_event events[64];; send_all()) {
        for (int i = 0, ready = epoll_wait(poller, events, 64, -1); i < ready; i++) {
            int socket = events[i].data.fd;
            if (socket == listener) {
                while ((socket = accept4(listener, NULL, NULL, SOCK_NONBLOCK)) >= 0) watch(EPOLL_CTL_ADD, on_accepted(socket)->socket, EPOLLIN);
            } else if (socket == synced) {
                if (eventfd_read(synced, &(eventfd_t){0}) == 0) on_synced();
            } else if (events[i].events & (EPOLLHUP | EPOLLERR)) {
                on_closed(&connections[socket]);
            } else {
                if (events[i].events & EPOLLOUT) send_by_epoll(&connections[socket]);
                if (events[i].events & EPOLLIN) receive_by_epoll(&connections[socket]);
            }
        }
    }
}

int main(int count, char **arguments) {
    if (count != 3) return fprintf(stderr, "floor PORT LOGFILE\n"), 2;
    signal(SIGPIPE, SIG_IGN);

    list = malloc(MOST_CHILDREN * (4 + NAME));
    for (int i = 0; i < MOST_CHILDREN; i++) put_int(memset(list + i * (4 + NAME), 'x', 4 + NAME), NAME);

    struct sockaddr_in address = {AF_INET, htons(atoi(arguments[1])), {htonl(INADDR_LOOPBACK)}};
    listener = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    if (bind(listener, (struct sockaddr *)&address, sizeof address) || listen(listener, 1024)) fail("listen");
    if ((log_file = open(arguments[2], O_WRONLY | O_CREAT | O_TRUNC | O_DIRECT, 0644)) < 0) fail("open");
    synced = eventfd(0, EFD_NONBLOCK);
    sem_init(&group_ready, 0, 0);
    pthread_create(&(pthread_t){0}, NULL, write_log, NULL);
    serve_by_epoll();
}
