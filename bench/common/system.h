/* What the benchmark programs need of the system: errors, memory, arguments, the clock, epoll, and a server's usage. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Print the message and exit with status 2. fail_with_errno adds the system's reason. */
_Noreturn void fail(const char *format, ...) __attribute__((format(printf, 1, 2)));
_Noreturn void fail_with_errno(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Returns zeroed memory. */
void *allocate(size_t count, size_t size);

long parse_integer(const char *text, long least, long most);
double parse_seconds(const char *text);

/* Seconds of the monotonic clock. */
double now(void);

void sort_ascending(double *values, size_t count);

/* Both return 0 for a process that has ended, so that a load still reports its result after a server has died. */
double cpu_seconds_of(int pid);
long resident_kilobytes_of(int pid);

enum { THREAD_SLEEPING = 'S', THREAD_STOPPED = 'T' };

/* Exits if the process has ended. */
bool are_all_threads_in_state(int pid, char state);

struct epoll_event;

int create_poller(void);

/* The operation is EPOLL_CTL_ADD or EPOLL_CTL_MOD. The owner comes back in each event's data.ptr. */
void poll_for(int poller, int operation, int descriptor, uint32_t events, void *owner);

/* Returns the number of events. */
int await_events(int poller, struct epoll_event *events, int capacity, int timeout_milliseconds);
