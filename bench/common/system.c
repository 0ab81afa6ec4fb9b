#define _GNU_SOURCE
#include "system.h"

#include <errno.h>
#include <glob.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <time.h>

void fail(const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    fprintf(stderr, "%s: ", program_invocation_short_name);
    vfprintf(stderr, format, arguments);
    fprintf(stderr, "\n");
    va_end(arguments);
    exit(2);
}

void fail_with_errno(const char *format, ...) {
    int reason = errno;
    char message[512];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(message, sizeof message, format, arguments);
    va_end(arguments);
    fail("%s: %s", message, strerror(reason));
}

void *allocate(size_t count, size_t size) {
    void *memory = calloc(count, size);
    if (memory == NULL)
        fail("out of memory");
    return memory;
}

long parse_integer(const char *text, long least, long most) {
    char *end;
    long value = strtol(text, &end, 10);
    bool is_number = end != text && *end == '\0';
    bool is_in_range = value >= least && value <= most;
    if (!is_number || !is_in_range)
        fail("'%s' is not an integer from %ld to %ld", text, least, most);
    return value;
}

double parse_seconds(const char *text) {
    char *end;
    double value = strtod(text, &end);
    bool is_number = end != text && *end == '\0';
    if (!is_number || value < 0)
        fail("'%s' is not a number of seconds", text);
    return value;
}

static double seconds_of(clockid_t clock) {
    struct timespec time;
    if (clock_gettime(clock, &time) != 0)
        return 0;
    return time.tv_sec + time.tv_nsec * 1e-9;
}

double now(void) {
    return seconds_of(CLOCK_MONOTONIC);
}

static int compare_doubles(const void *left, const void *right) {
    double first = *(const double *)left;
    double second = *(const double *)right;
    return (first > second) - (first < second);
}

void sort_ascending(double *values, size_t count) {
    qsort(values, count, sizeof *values, compare_doubles);
}

double cpu_seconds_of(int pid) {
    clockid_t clock;
    if (pid == 0 || clock_getcpuclockid(pid, &clock) != 0) /* The pid 0 would mean this process. */
        return 0;
    return seconds_of(clock);
}

long resident_kilobytes_of(int pid) {
    char path[64];
    snprintf(path, sizeof path, "/proc/%d/status", pid);
    FILE *file = fopen(path, "r");
    if (file == NULL)
        return 0;

    long kilobytes = 0;
    char line[256];
    while (fgets(line, sizeof line, file) != NULL)
        sscanf(line, "VmRSS: %ld", &kilobytes);
    fclose(file);
    return kilobytes;
}

static bool is_thread_in_state(const char *status_path, char wanted) {
    FILE *file = fopen(status_path, "r");
    if (file == NULL)
        return false;
    char state = 0;
    char line[256];
    while (state == 0 && fgets(line, sizeof line, file) != NULL)
        sscanf(line, "State: %c", &state);
    fclose(file);
    return state == wanted;
}

bool are_all_threads_in_state(int pid, char state) {
    char pattern[64];
    snprintf(pattern, sizeof pattern, "/proc/%d/task/*/status", pid);
    glob_t threads;
    if (glob(pattern, 0, NULL, &threads) != 0)
        fail("the process %d has ended", pid);
    bool are_all = true;
    for (size_t i = 0; are_all && i < threads.gl_pathc; i++)
        are_all = is_thread_in_state(threads.gl_pathv[i], state);
    globfree(&threads);
    return are_all;
}

int create_poller(void) {
    int poller = epoll_create1(0);
    if (poller < 0)
        fail_with_errno("cannot create an epoll instance");
    return poller;
}

void poll_for(int poller, int operation, int descriptor, uint32_t events, void *owner) {
    struct epoll_event event = {.events = events, .data.ptr = owner};
    if (epoll_ctl(poller, operation, descriptor, &event) != 0)
        fail_with_errno("cannot poll a descriptor");
}

int await_events(int poller, struct epoll_event *events, int capacity, int timeout_milliseconds) {
    int count = epoll_wait(poller, events, capacity, timeout_milliseconds);
    if (count >= 0)
        return count;
    if (errno != EINTR)
        fail_with_errno("cannot wait for events");
    return 0;
}
