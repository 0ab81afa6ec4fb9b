/* Preloaded into a server, this library stalls its disk: a sync waits while the file exists that QUOLL_STALL names.
 * It appends a byte to that file, so that the benchmark can count the stalls that took effect. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

int fdatasync(int fd)
{
    const char *path = getenv("QUOLL_STALL");
    int mark = open(path, O_WRONLY | O_APPEND);
    if (mark >= 0) {
        if (write(mark, ".", 1) != 1)
            abort();
        close(mark);
        while (access(path, F_OK) == 0)
            usleep(10000);
    }
    return (int)syscall(SYS_fdatasync, fd);
}

/* .NET looks its imports up in the C library itself, which bypasses preloaded libraries. Needs glibc 2.34. */
void *dlsym(void *restrict handle, const char *restrict name)
{
    void *(*real)(void *, const char *) = dlvsym(RTLD_NEXT, "dlsym", "GLIBC_2.34");
    return strcmp(name, "fdatasync") == 0 ? (void *)fdatasync : real(handle, name);
}
