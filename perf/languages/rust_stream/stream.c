/* One thread offers bursts of messages of 64 B to a stream in shared memory, reads them, and checks their
 * numbers. Each line of its input is the count of one run, for which it prints the messages a second. */
#include <fulmar/c.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { BURST = 256 };

static void check(fulmar_status status) {
    if (status != FULMAR_OK) {
        fprintf(stderr, "%s\n", fulmar_last_error()->text);
        exit(1);
    }
}

static double now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return (double)time.tv_sec + (double)time.tv_nsec / 1e9;
}

int main(void) {
    const char* channel = "aeron:ipc?term-length=16m";
    fulmar_client* client;
    fulmar_subscription* subscription;
    fulmar_publication* publication;
    check(fulmar_client_open(NULL, &client));
    check(fulmar_subscription_open(client, channel, 1, &subscription));
    check(fulmar_publication_open(client, channel, 1, &publication));
    uint8_t data[64] = {0};
    for (uint64_t count; scanf("%" SCNu64, &count) == 1;) {
        const double begin = now();
        for (uint64_t sent = 0, received = 0; received < count;) {
            for (int i = 0; i < BURST && sent < count; ++i, ++sent) {
                memcpy(data, &sent, sizeof sent);
                const fulmar_status status = fulmar_publication_offer(publication, data, sizeof data, NULL);
                if (status == FULMAR_BACK_PRESSURED || status == FULMAR_NOT_CONNECTED) {
                    break;
                }
                check(status);
            }
            const fulmar_batch* batch;
            check(fulmar_subscription_poll(subscription, &batch));
            for (size_t i = 0; i < batch->count; ++i, ++received) {
                if (memcmp(batch->messages[i]->data, &received, sizeof received) != 0) {
                    abort();
                }
            }
            check(fulmar_client_wait(client, FULMAR_FOREVER));
        }
        printf("%f\n", (double)count / (now() - begin));
        fflush(stdout);
    }
    fulmar_publication_close(publication);
    fulmar_subscription_close(subscription);
    fulmar_client_close(client);
    return 0;
}
