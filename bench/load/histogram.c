/* Latencies in constant memory. Each microsecond below 128 has a bucket; above that, each power of two has 64. */
#include "load.h"

#include <stdio.h>

enum { BUCKETS_PER_DOUBLING = 64, EXACT_BUCKETS = 2 * BUCKETS_PER_DOUBLING };

static int bucket_of(long microseconds) {
    int halvings = 0;
    while (microseconds >= EXACT_BUCKETS) {
        microseconds /= 2;
        halvings++;
    }
    int bucket = halvings * BUCKETS_PER_DOUBLING + microseconds;
    return bucket < BUCKET_COUNT ? bucket : BUCKET_COUNT - 1;
}

static long lower_bound_of(int bucket) {
    if (bucket < EXACT_BUCKETS)
        return bucket;
    int halvings = bucket / BUCKETS_PER_DOUBLING - 1;
    long halved = bucket - halvings * BUCKETS_PER_DOUBLING;
    return halved << halvings;
}

void record_latency(Histogram *histogram, double seconds) {
    long microseconds = seconds * 1e6;
    histogram->buckets[bucket_of(microseconds < 1 ? 1 : microseconds)]++;
    histogram->total++;
    if (microseconds > histogram->longest)
        histogram->longest = microseconds;
}

static double percentile_microseconds(const Histogram *histogram, double fraction) {
    long rank = histogram->total * fraction;
    long seen = 0;
    for (int bucket = 0; bucket < BUCKET_COUNT; bucket++) {
        seen += histogram->buckets[bucket];
        if (seen > rank)
            return lower_bound_of(bucket);
    }
    return 0;
}

void print_latencies(const char *name, const Histogram *histogram) {
    printf(" %s_p50_us=%.0f", name, percentile_microseconds(histogram, 0.5));
    printf(" %s_p99_us=%.0f", name, percentile_microseconds(histogram, 0.99));
    printf(" %s_p999_us=%.0f", name, percentile_microseconds(histogram, 0.999));
    printf(" %s_max_us=%ld", name, histogram->longest);
}
