/* Forces an expiry as test suites do: resumes a session with a second handle, and closes that handle.
   usage: expire FIRST_SERVERS SECOND_SERVERS. Each handle tries its servers in the given order.
   Prints "ok expired" when the first handle has seen the expiry, and exits with 1 at the first error. */
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <zookeeper/zookeeper.h>

#define TIMEOUT_MS 30000
#define PATIENCE_S 30

struct states {
    sem_t connected;
    sem_t expired;
};

static void check(int condition, const char *failure)
{
    if (condition)
        return;

    fprintf(stderr, "failed: %s\n", failure);
    exit(1);
}

static void on_session(zhandle_t *zk, int type, int state, const char *path, void *context)
{
    struct states *states = context;
    if (state == ZOO_CONNECTED_STATE)
        sem_post(&states->connected);
    else if (state == ZOO_EXPIRED_SESSION_STATE)
        sem_post(&states->expired);
}

static void await(sem_t *state, const char *failure)
{
    struct timespec deadline = { .tv_sec = time(NULL) + PATIENCE_S };
    check(sem_timedwait(state, &deadline) == 0, failure);
}

static zhandle_t *connect_to(const char *servers, const clientid_t *session, struct states *states)
{
    sem_init(&states->connected, 0, 0);
    sem_init(&states->expired, 0, 0);
    zhandle_t *zk = zookeeper_init(servers, on_session, TIMEOUT_MS, session, states, 0);
    check(zk != NULL, "no handle");
    await(&states->connected, "not connected");
    return zk;
}

int main(int count, char **arguments)
{
    static struct states of_first, of_second;
    check(count == 3, "two lists of servers are needed");
    zoo_set_debug_level(ZOO_LOG_LEVEL_ERROR);
    zoo_deterministic_conn_order(1);

    zhandle_t *first = connect_to(arguments[1], NULL, &of_first);
    zhandle_t *second = connect_to(arguments[2], zoo_client_id(first), &of_second);
    zookeeper_close(second);

    await(&of_first.expired, "the first handle still has its session");
    zookeeper_close(first);
    printf("ok expired\n");
    return 0;
}
