/* Sends replies with TLS. Each reply ends a record, as with the real servers, and several records share one send. */
#include "../common/tls.h"
#include "stub.h"

#ifdef WITH_TLS

#include <sys/socket.h>

enum { SEND_SIZE = 64 << 10 };

/* All clients share this buffer, so that it stays in the processor's cache. */
static Buffer records;

/* If the connection is broken, the records join the backlog, whose flush then reports it. */
static void send_records(Client *client) {
    Buffer *backlog = &client->backlog.output;
    ssize_t sent = 0;
    if (backlog->length == 0 && records.length > 0)
        sent = send(client->connection.socket, records.bytes, records.length, MSG_NOSIGNAL);
    size_t unsent = sent < 0 ? records.length : records.length - sent;
    if (unsent > 0)
        memcpy(extend(backlog, unsent), records.bytes + records.length - unsent, unsent);
    records.length = 0;
}

static void add_records(Client *client, const uint8_t *bytes, size_t length) {
    for (size_t done = 0; done < length;) {
        done += encrypt_record(&client->connection, bytes + done, length - done, &records);
        if (records.length >= SEND_SIZE)
            send_records(client);
    }
}

Transfer flush_with_tls(Client *client) {
    Buffer *output = &client->connection.output;
    for (size_t start = 0, end; start < output->length; start = end) {
        end = start + INT_SIZE + read_int(output->bytes + start);
        if (client->list_length > 0 && client->list_offset < end) {
            add_records(client, output->bytes + start, client->list_offset - start);
            add_records(client, member_list.bytes, client->list_length);
            start = client->list_offset;
            end -= client->list_length;
            client->list_length = 0;
        }
        add_records(client, output->bytes + start, end - start);
    }
    output->length = 0;
    send_records(client);
    return flush(&client->backlog);
}

#endif
