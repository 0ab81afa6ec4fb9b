/* Replication. The followers are other stubs, and the leader is their client. It sends no commits. */
#include "stub.h"

#include <sys/epoll.h>

enum { MAX_FOLLOWERS = 2, SESSION_TIMEOUT_MILLISECONDS = 30000, NO_TIMEOUT = -1 };

typedef struct {
    Connection connection;
    long acknowledged;
} Follower;

static Follower followers[MAX_FOLLOWERS];
static int follower_count;
static int poller;
static long proposed;
static long committed;

void add_follower(const char *address) {
    if (follower_count == MAX_FOLLOWERS)
        fail("the stub takes at most %d followers", MAX_FOLLOWERS);
    if (follower_count == 0)
        poller = create_poller();
    Follower *follower = &followers[follower_count++];
    struct sockaddr_in server = parse_address(address);
    request_session(&follower->connection, &server, SESSION_TIMEOUT_MILLISECONDS);
    await_session(&follower->connection);
    poll_for(poller, EPOLL_CTL_ADD, follower->connection.socket, EPOLLIN, follower);
}

void propose(const uint8_t *request) {
    size_t size = INT_SIZE + length_of(request);
    for (int i = 0; i < follower_count; i++) {
        memcpy(extend(&followers[i].connection.output, size), request - INT_SIZE, size);
        flush_or_fail(&followers[i].connection);
    }
    proposed++;
}

static void count_acknowledgements(Follower *follower) {
    receive_or_fail(&follower->connection);
    while (next_frame(&follower->connection) != NULL)
        follower->acknowledged++;
    if (follower->acknowledged > committed)
        committed = follower->acknowledged;
}

void await_quorum(void) {
    while (follower_count > 0 && committed < proposed) {
        struct epoll_event events[MAX_FOLLOWERS];
        int count = await_events(poller, events, MAX_FOLLOWERS, NO_TIMEOUT);
        for (int i = 0; i < count; i++)
            count_acknowledgements(events[i].data.ptr);
    }
}
