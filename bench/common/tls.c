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

/* On a server, OpenSSL writes to here. NULL in a client. */
static BIO *encrypted;

static _Noreturn void fail_with_tls_error(const char *message) {
    ERR_print_errors_fp(stderr);
    fail("%s", message);
}

void enable_tls(void) {
    context = SSL_CTX_new(TLS_method());
    received = BIO_new(BIO_s_mem());
    if (context == NULL || received == NULL)
        fail_with_tls_error("cannot set up TLS");
    SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION);
    SSL_CTX_set_ciphersuites(context, "TLS_AES_128_GCM_SHA256"); /* so that all servers do the same work */
    /* Java's clients prefer X25519, too. With a system's default of P-384, handshakes take most of the time. */
    if (SSL_CTX_set1_groups_list(context, "X25519") != 1)
        fail_with_tls_error("OpenSSL has no X25519");
    SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    signal(SIGPIPE, SIG_IGN); /* OpenSSL sends without MSG_NOSIGNAL. */
}

void enable_tls_with_certificate(const char *path) {
    enable_tls();
    if (SSL_CTX_use_certificate_chain_file(context, path) != 1)
        fail_with_tls_error("cannot read the certificate");
    if (SSL_CTX_use_PrivateKey_file(context, path, SSL_FILETYPE_PEM) != 1)
        fail_with_tls_error("cannot read the key");
}

void enable_server_tls(const char *path) {
    enable_tls_with_certificate(path);
    encrypted = BIO_new(BIO_s_mem());
    if (encrypted == NULL)
        fail_with_tls_error("cannot set up TLS");
}

SSL *create_tls(int socket) {
    if (context == NULL)
        return NULL;
    SSL *tls = SSL_new(context);
    if (tls == NULL || SSL_set_fd(tls, socket) != 1)
        fail_with_tls_error("cannot set up TLS");
    return tls;
}

void begin_tls(Connection *connection) {
    connection->tls = create_tls(connection->socket);
    if (connection->tls == NULL)
        return;
    int result = encrypted != NULL ? SSL_accept(connection->tls) : SSL_connect(connection->tls);
    if (result != 1)
        fail_with_tls_error("the TLS handshake failed");
    BIO_up_ref(received);
    SSL_set0_rbio(connection->tls, received);
    if (encrypted != NULL) {
        BIO_up_ref(encrypted);
        SSL_set0_wbio(connection->tls, encrypted);
    }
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

size_t encrypt_record(Connection *connection, const uint8_t *bytes, size_t length, Buffer *records) {
    int taken = SSL_write(connection->tls, bytes, length); /* A partial write ends after one record. */
    int size = BIO_pending(encrypted);
    if (taken <= 0 || BIO_read(encrypted, extend(records, size), size) != size)
        fail_with_tls_error("cannot encrypt");
    return taken;
}

#else

void enable_tls(void) {
    fail("TLS needs a program that is compiled with -DWITH_TLS");
}

void enable_tls_with_certificate(const char *path) {
    (void)path;
    enable_tls();
}

void enable_server_tls(const char *path) {
    enable_tls_with_certificate(path);
}

void begin_tls(Connection *connection) {
    (void)connection;
}

void end_tls(Connection *connection) {
    (void)connection;
}

#endif
