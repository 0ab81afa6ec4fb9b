/* The log. A second thread writes and syncs one group of changes, while the main thread gathers the next group. */
#define _GNU_SOURCE
#include "stub.h"

#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

enum { LOG_SIZE = 256 << 20, BLOCK_SIZE = 4096, STAGING_SIZE = 16 << 20 };

/* The room for what a real server logs beside the request: length, checksum, session, zxid and time. */
enum { RECORD_OVERHEAD = 32 };

typedef struct {
    Buffer changes; /* an array of Change */
    Buffer records;
} Group;

static Group gathering;
static Group syncing; /* Belongs to the log's thread from begin_sync until finish_sync. Empty at other times. */
static sem_t group_ready;
static int sync_event;
static int log_file;
static off_t log_offset;
static bool is_direct;
static uint8_t *staging; /* aligned, as O_DIRECT requires */

static void write_and_sync(const uint8_t *bytes, size_t length) {
    if (log_offset + length > LOG_SIZE)
        log_offset = 0;
    if (pwrite(log_file, bytes, length, log_offset) != (ssize_t)length)
        fail_with_errno("cannot write the log");
    if (fdatasync(log_file) != 0)
        fail_with_errno("cannot sync the log");
    log_offset += length;
}

static void write_whole_blocks(const Buffer *records) {
    if (records->length > STAGING_SIZE)
        fail("a group of changes has more than %d bytes; run the stub without -d", STAGING_SIZE);
    size_t blocks = (records->length + BLOCK_SIZE - 1) / BLOCK_SIZE;
    memcpy(staging, records->bytes, records->length);
    write_and_sync(staging, blocks * BLOCK_SIZE);
}

static void write_group(void) {
    if (is_direct)
        write_whole_blocks(&syncing.records);
    else
        write_and_sync(syncing.records.bytes, syncing.records.length);
}

static void *write_groups(void *unused) {
    (void)unused;
    while (sem_wait(&group_ready) == 0) {
        write_group();
        if (eventfd_write(sync_event, 1) != 0)
            fail_with_errno("cannot signal the end of a sync");
    }
    fail_with_errno("cannot wait for changes");
}

/* Writes every block once, so that the measured syncs change no metadata of the file. */
static void preallocate(void) {
    staging = aligned_alloc(BLOCK_SIZE, STAGING_SIZE);
    if (staging == NULL)
        fail("out of memory");
    memset(staging, 0, STAGING_SIZE);
    while (log_offset < LOG_SIZE)
        write_and_sync(staging, STAGING_SIZE);
}

int open_log(const char *path, bool direct) {
    is_direct = direct;
    int flags = O_WRONLY | O_CREAT | O_TRUNC;
    log_file = open(path, direct ? flags | O_DIRECT : flags, 0644);
    if (log_file < 0)
        fail_with_errno("cannot open %s", path);
    preallocate();

    sync_event = eventfd(0, 0);
    if (sync_event < 0 || sem_init(&group_ready, 0, 0) != 0)
        fail_with_errno("cannot create the log's signals");
    pthread_t writer;
    int error = pthread_create(&writer, NULL, write_groups, NULL);
    if (error != 0)
        fail("cannot start the log's thread: %s", strerror(error));
    return sync_event;
}

void append_to_log(Change change, const uint8_t *request) {
    memcpy(extend(&gathering.changes, sizeof change), &change, sizeof change);
    memcpy(extend(&gathering.records, length_of(request) + RECORD_OVERHEAD), request, length_of(request));
}

static void answer_group(void) {
    const Change *changes = (const Change *)syncing.changes.bytes;
    size_t count = syncing.changes.length / sizeof *changes;
    for (size_t i = 0; i < count; i++)
        answer_change(&changes[i]);
    syncing.changes.length = 0;
    syncing.records.length = 0;
}

void begin_sync(void) {
    if (syncing.changes.length > 0 || gathering.changes.length == 0)
        return;
    Group empty = syncing;
    syncing = gathering;
    gathering = empty;
    if (sem_post(&group_ready) != 0)
        fail_with_errno("cannot wake the log's thread");
}

void finish_sync(void) {
    eventfd_t ignored;
    if (eventfd_read(sync_event, &ignored) != 0)
        fail_with_errno("cannot read the end of a sync");
    answer_group();
}
