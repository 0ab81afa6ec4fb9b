/* For LD_PRELOAD: stops a server's clocks and timeouts once the file QUOLL_STILL exists and a client connects, so that
 * no timer adds to the counts of count.sh.
 * Build: cc -O2 -shared -fPIC -o stillclock.so stillclock.c */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { CLOCK_COUNT = CLOCK_BOOTTIME + 1, NANOSECONDS_PER_SECOND = 1000000000 };

/* The runtime sometimes spins until its clock has moved. */
enum { NANOSECONDS_PER_READING = 20 };

static struct timespec stopped_at[CLOCK_COUNT];
static _Atomic bool is_stopped;
static _Atomic long nanoseconds_since_stop;

int accept4(int listener, void *address, void *length, int flags) {
    const char *mark = getenv("QUOLL_STILL");
    if (!is_stopped && mark != NULL && access(mark, F_OK) == 0) {
        for (int clock = 0; clock < CLOCK_COUNT; clock++)
            syscall(SYS_clock_gettime, clock, &stopped_at[clock]);
        is_stopped = true;
    }
    return syscall(SYS_accept4, listener, address, length, flags);
}

int clock_gettime(clockid_t clock, struct timespec *time) {
    if (!is_stopped || clock < 0 || clock >= CLOCK_COUNT)
        return syscall(SYS_clock_gettime, clock, time);
    long nanoseconds = stopped_at[clock].tv_nsec + (nanoseconds_since_stop += NANOSECONDS_PER_READING);
    time->tv_sec = stopped_at[clock].tv_sec + nanoseconds / NANOSECONDS_PER_SECOND;
    time->tv_nsec = nanoseconds % NANOSECONDS_PER_SECOND;
    return 0;
}

int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *deadline) {
    if (is_stopped)
        return pthread_cond_wait(condition, mutex);
    typeof(&pthread_cond_timedwait) original = dlsym(RTLD_NEXT, "pthread_cond_timedwait");
    return original(condition, mutex, deadline);
}

int epoll_wait(int poller, struct epoll_event *events, int capacity, int timeout) {
    return epoll_pwait(poller, events, capacity, is_stopped && timeout > 0 ? -1 : timeout, NULL);
}

/* This is a system call only under Valgrind. */
int sched_getcpu(void) {
    return 0;
}
