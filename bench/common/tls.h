/* TLS 1.3 for clients and for the stub. Only a program that is compiled with WITH_TLS has it, and needs OpenSSL. */
#pragma once
#include "protocol.h"

#include <sys/types.h>

/* All later connections use TLS. They have no certificate, and do not verify the server. */
void enable_tls(void);

/* The same with a certificate, for a client or a server. The PEM file has the key and the certificate. */
void enable_tls_with_certificate(const char *path);
void enable_server_tls(const char *path);

/* For a caller that drives OpenSSL itself, on a socket that does not block. Returns NULL unless TLS is enabled. */
struct ssl_st *create_tls(int socket);

/* Both do nothing unless TLS is enabled. begin_tls needs a blocking socket, and exits if the handshake fails. */
void begin_tls(Connection *connection);
void end_tls(Connection *connection);

/* Like recv and send. The capacity must exceed 16 KB. A part of a record gives EAGAIN, even on a blocking socket. */
ssize_t receive_with_tls(Connection *connection, uint8_t *bytes, size_t capacity);
ssize_t send_with_tls(Connection *connection, const uint8_t *bytes, size_t length);

/* A server sends for itself: this appends one record to the buffer, and returns how many of the bytes it holds. */
size_t encrypt_record(Connection *connection, const uint8_t *bytes, size_t length, Buffer *records);
