// Sends reads through the C client, a number at a time, and measures the CPU time of this process:
//   zkclient HOST:PORT PATH OUTSTANDING SECONDS
// Counts after a second of warm-up. Prints "ops=N seconds=S cpu=S". With -DTHREADED it uses the library that has its
// own threads (zookeeper_mt), otherwise the one that the program drives (zookeeper_st), which needs less CPU time.
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <time.h>
#include <zookeeper/zookeeper.h>

#define UNUSED __attribute__((unused))

static zhandle_t *client;
static const char *path;
static volatile int ends;
static volatile long done;
static volatile int outstanding;
static pthread_mutex_t gate = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static volatile int connected;

static void fail(const char *what, int error) {
  fprintf(stderr, "zkclient: %s: %s\n", what, zerror(error));
  exit(1);
}

static void on_event(UNUSED zhandle_t *handle, int type, int state, UNUSED const char *at, UNUSED void *context) {
  if (type != ZOO_SESSION_EVENT || state != ZOO_CONNECTED_STATE) return;
  pthread_mutex_lock(&gate);
  connected = 1;
  pthread_cond_signal(&changed);
  pthread_mutex_unlock(&gate);
}

// Called on one thread only.
static void on_data(int error, UNUSED const char *value, UNUSED int length, UNUSED const struct Stat *stat,
                    UNUSED const void *context) {
  if (error != ZOK) fail("a read", error);
  done++;
  if (!ends) {
    int sent = zoo_aget(client, path, 0, on_data, 0);
    if (sent != ZOK) fail("a request", sent);
    return;
  }

  pthread_mutex_lock(&gate);
  outstanding--;
  pthread_cond_signal(&changed);
  pthread_mutex_unlock(&gate);
}

static double seconds_of(struct timeval time) { return time.tv_sec + time.tv_usec / 1e6; }

static double cpu(void) {
  struct rusage usage;
  getrusage(RUSAGE_SELF, &usage);
  return seconds_of(usage.ru_utime) + seconds_of(usage.ru_stime);
}

static double now(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec + time.tv_nsec / 1e9;
}

#ifdef THREADED
static void pause_for(double seconds) {
  struct timespec time = { (time_t)seconds, (long)((seconds - (time_t)seconds) * 1e9) };
  nanosleep(&time, 0);
}

static void run_for(double seconds) { pause_for(seconds); }

static void await(volatile int *what, int value) {
  pthread_mutex_lock(&gate);
  while (*what != value) pthread_cond_wait(&changed, &gate);
  pthread_mutex_unlock(&gate);
}
#else
static void turn(void) {
  int fd = -1, interest = 0;
  struct timeval patience;
  zookeeper_interest(client, &fd, &interest, &patience);
  struct pollfd waits = { .fd = fd };
  if (interest & ZOOKEEPER_READ)
    waits.events |= POLLIN;
  if (interest & ZOOKEEPER_WRITE)
    waits.events |= POLLOUT;
  poll(&waits, 1, patience.tv_sec * 1000 + patience.tv_usec / 1000);
  int events = 0;
  if (waits.revents & POLLIN)
    events |= ZOOKEEPER_READ;
  if (waits.revents & (POLLOUT | POLLHUP))
    events |= ZOOKEEPER_WRITE;
  zookeeper_process(client, events);
}

static void run_for(double seconds) {
  for (double end = now() + seconds; now() < end;) turn();
}

static void await(volatile int *what, int value) {
  while (*what != value) turn();
}
#endif

int main(int argc, char **argv) {
  if (argc != 5) {
    fprintf(stderr, "zkclient HOST:PORT PATH OUTSTANDING SECONDS\n");
    return 2;
  }

  path = argv[2];
  outstanding = atoi(argv[3]);
  zoo_set_debug_level(ZOO_LOG_LEVEL_ERROR);
  client = zookeeper_init(argv[1], on_event, 30000, 0, 0, 0);
  // By default, the library resolves the server's name again for each request, which would dominate its CPU time.
  zoo_set_servers_resolution_delay(client, -1);
  await(&connected, 1);
  for (int i = outstanding; i > 0; i--) {
    int sent = zoo_aget(client, path, 0, on_data, 0);
    if (sent != ZOK) fail("a request", sent);
  }

  run_for(1);
  long before = done;
  double used = cpu(), began = now();
  run_for(atof(argv[4]));
  printf("ops=%ld seconds=%.3f cpu=%.3f\n", done - before, now() - began, cpu() - used);
  ends = 1;
  await(&outstanding, 0);
  return zookeeper_close(client) != ZOK;
}
