/* As much of the ZooKeeper client protocol as the load generators and the stub need.
 * A frame is a length and that many bytes. A pointer to a frame points behind the length. */
#pragma once
#include <arpa/inet.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

enum Operation {
    CREATE = 1,
    DELETE = 2,
    EXISTS = 3,
    GET_DATA = 4,
    SET_DATA = 5,
    SYNC = 9,
    PING = 11,
    GET_CHILDREN2 = 12,
    CHECK = 13,
    MULTI = 14,
    END_OF_MULTI = -1,
    CLOSE_SESSION = -11,
};

enum CreateMode { PERSISTENT = 0, EPHEMERAL = 1, EPHEMERAL_SEQUENTIAL = 3 };
enum { WATCH_EVENT_XID = -1, PING_XID = -2 };
enum { NO_NODE = -101, NODE_EXISTS = -110, SESSION_EXPIRED = -112 };
enum { INT_SIZE = 4, PASSWORD_SIZE = 16, STAT_SIZE = 68 };

/* A request begins with its xid and operation; a reply with its xid, zxid and error. */
enum { REQUEST_HEADER_SIZE = 8, REPLY_HEADER_SIZE = 16 };

/* ---- Buffers. These functions are inline, because they run several times for each request. ---- */

typedef struct {
    uint8_t *bytes;
    size_t length;
    size_t capacity;
} Buffer;

void grow(Buffer *buffer, size_t least_capacity);

/* Adds bytes to the end and returns their address, which is valid until the buffer grows again. */
static inline uint8_t *extend(Buffer *buffer, size_t count) {
    if (buffer->length + count > buffer->capacity)
        grow(buffer, buffer->length + count);
    uint8_t *added = buffer->bytes + buffer->length;
    buffer->length += count;
    return added;
}

static inline int32_t read_int(const uint8_t *bytes) {
    uint32_t big_endian;
    memcpy(&big_endian, bytes, INT_SIZE);
    return ntohl(big_endian);
}

static inline void write_int(uint8_t *bytes, int32_t value) {
    uint32_t big_endian = htonl(value);
    memcpy(bytes, &big_endian, INT_SIZE);
}

static inline void put_int(Buffer *buffer, int32_t value) {
    write_int(extend(buffer, INT_SIZE), value);
}

static inline void put_bool(Buffer *buffer, bool value) {
    *extend(buffer, 1) = value;
}

static inline void put_zeros(Buffer *buffer, size_t count) {
    memset(extend(buffer, count), 0, count);
}

static inline void put_bytes(Buffer *buffer, const void *bytes, size_t count) {
    memcpy(extend(buffer, count), bytes, count);
}

static inline void put_string(Buffer *buffer, const char *text) {
    size_t length = strlen(text);
    put_int(buffer, length);
    put_bytes(buffer, text, length);
}

/* Puts a string or data field whose content does not matter. */
static inline void put_filler(Buffer *buffer, size_t size) {
    put_int(buffer, size);
    memset(extend(buffer, size), 'x', size);
}

static inline size_t length_of(const uint8_t *frame) {
    return (uint32_t)read_int(frame - INT_SIZE);
}

static inline int32_t xid_of(const uint8_t *frame) {
    return read_int(frame);
}

static inline int32_t operation_of(const uint8_t *request) {
    return read_int(request + INT_SIZE);
}

static inline int32_t error_of(const uint8_t *reply) {
    return read_int(reply + REPLY_HEADER_SIZE - INT_SIZE);
}

/* ---- Connections, on either side ---- */

typedef struct {
    int socket;
    Buffer input;
    size_t consumed; /* bytes of the input that next_frame has returned */
    Buffer output;
    size_t sent;        /* bytes of the output that the socket has taken */
    size_t frame_start; /* where the frame that is being written begins in the output */
    int32_t xid;        /* of the client's last request */
    struct ssl_st *tls; /* NULL on a plain connection */
} Connection;

typedef enum { TRANSFERRED, WOULD_BLOCK, CLOSED } Transfer;

void disable_send_delay(int socket);

/* Reads from the socket once. This invalidates the frames that next_frame has returned. */
Transfer receive(Connection *connection);

/* Returns the next complete frame of the input, or NULL. */
const uint8_t *next_frame(Connection *connection);

/* Sends the output. TRANSFERRED means all of it. */
Transfer flush(Connection *connection);

void begin_frame(Connection *connection);
void end_frame(Connection *connection);

void close_connection(Connection *connection);

/* ---- The client's side ---- */

/* Parses "127.0.0.1:2181". */
struct sockaddr_in parse_address(const char *text);

/* The two halves of the handshake, on a blocking socket. Many sessions can wait between them at the same time. */
bool try_request_session(Connection *connection, const struct sockaddr_in *server, int timeout_milliseconds);
bool try_await_session(Connection *connection);

/* Returns NULL if the server closes the connection first. The socket must be blocking. */
const uint8_t *try_await_frame(Connection *connection);

/* These exit if they fail. The socket must be blocking. */
void request_session(Connection *connection, const struct sockaddr_in *server, int timeout_milliseconds);
void await_session(Connection *connection);
void receive_or_fail(Connection *connection);
void flush_or_fail(Connection *connection);
const uint8_t *await_frame(Connection *connection);

/* Each adds one request to the output. Changes accept any version, and new znodes are open to everyone. */
void add_read(Connection *connection, enum Operation operation, const char *path, bool watch);
void add_create(Connection *connection, const char *path, int data_size, enum CreateMode mode);
void add_set_data(Connection *connection, const char *path, int data_size);
void add_delete(Connection *connection, const char *path);
void add_sync(Connection *connection, const char *path);
void add_ping(Connection *connection);
void add_close_session(Connection *connection);

/* A multi is begin_multi, its operations, and end_multi. */
void begin_multi(Connection *connection);
void multi_check(Connection *connection, const char *path);
void multi_create(Connection *connection, const char *path, int data_size);
void multi_set_data(Connection *connection, const char *path, int data_size);
void multi_delete(Connection *connection, const char *path);
void end_multi(Connection *connection);
