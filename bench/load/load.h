/* What the parts of zkload share. main.c has the usage. */
#pragma once
#include "../common/protocol.h"
#include "../common/system.h"

enum { MAX_SERVERS = 64, MAX_OUTSTANDING = 4096, PATH_SIZE = 160 };

typedef enum { MIX, CREATES, FILL, PACED, GET, SET, LIST, LOCK, INSERT, HERD } Load;

typedef struct {
    Load load;
    const char *load_name;
    struct sockaddr_in servers[MAX_SERVERS];
    int server_count;
    int pids[MAX_SERVERS];
    int pid_count;
    int session_count;
    double seconds;
    int data_size;
    int key_count;

    /* For the pipelined loads. */
    int window;
    int read_percent;
    long request_limit; /* 0 if only the time limits the load */
    long group_size;
    const char *root;

    /* For the paced load: requests per second. */
    int rate;

    /* For the loads of applications. */
    int member_count;
} Options;

extern Options options;

/* Each runs the load, prints its line, and returns the exit status. */
int run_pipelined_load(void);
int run_paced_load(void);
int run_application_load(void);

/* ---- servers.c ---- */

/* Sessions are spread evenly over the servers. */
const struct sockaddr_in *server_of_session(int number);

/* Sums over the processes that -P names. */
double server_cpu_seconds(void);
long server_resident_kilobytes(void);

/* Writes the path of a znode that the load "fill" creates. */
void format_filled_path(char *path, long number);

/* Create the znodes that a load needs, many at a time, on one connection. Both ignore errors: a znode may exist from an
 * earlier run, and a missing znode causes errors that the load counts. */
void prepare_znode(Connection *connection, const char *path, int data_size);
void await_prepared_znodes(Connection *connection);

/* ---- histogram.c ---- */

enum { BUCKET_COUNT = 2048 };

typedef struct {
    long total;
    long longest; /* microseconds */
    long buckets[BUCKET_COUNT];
} Histogram;

void record_latency(Histogram *histogram, double seconds);

/* Prints percentiles as key=value pairs. They are 0 for an empty histogram. */
void print_latencies(const char *name, const Histogram *histogram);
