#include "tls.h"
#include "system.h"

#ifdef WITH_TLS

#include <errno.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <signal.h>
#include <sys/socket.h>

static SSL_CTX *context;

/* OpenSSL reads from here. On the socket, it would make two calls for each record, and block all sessions while it
 * waits for the rest of one. Connections can share this buffer, because each leaves it empty. */
static BIO *received;

static _Noreturn void fail_with_tls_error(const char *message) {
    ERR_print_errors_fp(stderr);
    fail("%s", message);
}

void enable_tls(void) {
    context = SSL_CTX_new(TLS_client_method());
    received = BIO_new(BIO_s_mem());
    if (context == NULL || received == NULL)
        fail_with_tls_error("cannot set up TLS");
    SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION);
    SSL_CTX_set_ciphersuites(context, "TLS_AES_128_GCM_SHA256"); /* so that all servers do the same work */
    SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    signal(SIGPIPE, SIG_IGN); /* OpenSSL sends without MSG_NOSIGNAL. */
}

void begin_tls(Connection *connection) {
    if (context == NULL)
        return;
    connection->tls = SSL_new(context);
    if (connection->tls == NULL || SSL_set_fd(connection->tls, connection->socket) != 1)
        fail_with_tls_error("cannot set up TLS");
    if (SSL_connect(connection->tls) != 1)
        fail_with_tls_error("the TLS handshake failed");
    BIO_up_ref(received);
    SSL_set0_rbio(connection->tls, received);
}

void end_tls(Connection *connection) {
    SSL_free(connection->tls);
}

static void set_errno_after(Connection *connection, int result) {
    int error = SSL_get_error(connection->tls, result);
    errno = error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE ? EAGAIN : EPROTO;
}

ssize_t receive_with_tls(Connection *connection, uint8_t *bytes, size_t capacity) {
    /* Leaves room for a record that began earlier: epoll would not report bytes that stay in OpenSSL. */
    ssize_t count = recv(connection->socket, bytes, capacity - SSL3_RT_MAX_PLAIN_LENGTH, 0);
    if (count <= 0)
        return count;
    if (BIO_write(received, bytes, count) != count)
        fail("out of memory");

    ssize_t length = 0;
    while (BIO_pending(received) > 0) {
        int result = SSL_read(connection->tls, bytes + length, capacity - length);
        if (result <= 0) {
            set_errno_after(connection, result);
            if (errno != EAGAIN)
                BIO_reset(received);
            break;
        }
        length += result;
    }
    return length > 0 ? length : -1;
}

ssize_t send_with_tls(Connection *connection, const uint8_t *bytes, size_t length) {
    int result = SSL_write(connection->tls, bytes, length);
    if (result > 0)
        return result;
    set_errno_after(connection, result);
    return -1;
}

#else

void enable_tls(void) {
    fail("TLS needs a program that is compiled with -DWITH_TLS");
}

void begin_tls(Connection *connection) {
    (void)connection;
}

void end_tls(Connection *connection) {
    (void)connection;
}

#endif
