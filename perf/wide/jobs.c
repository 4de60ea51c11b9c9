/* The jobs of jobs.cc in C. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "fulmar/c.h"

enum { kMessagesMax = 256, kOptionMax = 512 };
static fulmar_client* client;
static fulmar_publication* publication;
static fulmar_subscription* subscription;
static fulmar_gateway* gateway;
static uint64_t bytes;

/* Returns whether the call has to be repeated. */
static int must_repeat(fulmar_status status) {
    if (status == FULMAR_BACK_PRESSURED || status == FULMAR_NOT_CONNECTED) {
        return fulmar_client_wait(client, FULMAR_FOREVER) == FULMAR_OK;
    }
    if (status != FULMAR_OK) {
        fprintf(stderr, "%s\n", fulmar_last_error()->text);
        _Exit(1);
    }
    return 0;
}

static void require(fulmar_status status) {
    (void)must_repeat(status == FULMAR_OK ? status : FULMAR_FAILED);
}

static void await(size_t count) {
    while (count > 0) {
        const fulmar_batch* batch = NULL;
        require(gateway != NULL ? fulmar_gateway_poll(gateway, &batch)
                                : fulmar_subscription_poll(subscription, &batch));
        for (size_t i = 0; i < batch->count && count > 0; ++i) {
            count -= batch->messages[i]->kind != FULMAR_NOTICE;
            bytes += batch->messages[i]->kind <= FULMAR_ANSWERED ? batch->messages[i]->length : 0;
        }
        if (count > 0) {
            require(fulmar_client_wait(client, FULMAR_FOREVER));
        }
    }
}

static void flush(void) {
    while (must_repeat(fulmar_topic_writer_flush(publication, NULL))) {
    }
}

static void step(const fulmar_bytes* messages, size_t count) {
    for (size_t at = 0, taken = 1; at < count; at += taken) {
        const fulmar_bytes* next = &messages[at];
        if (gateway != NULL) {
            require(fulmar_gateway_request(gateway, next->data, next->length, INT64_C(60000000000), NULL));
        } else if (count > 1) {
            (void)must_repeat(fulmar_publication_offer_many(publication, next, count - at, &taken));
        } else {
            taken = !must_repeat(fulmar_publication_offer(publication, next->data, next->length, NULL));
        }
    }
    if (gateway != NULL || subscription != NULL) {
        await(count);
        return;
    }
    for (size_t i = 0; i < count; ++i) {
        bytes += messages[i].length;
    }
    if (count == 1) {
        flush();
    }
}

int main(int argc, char** argv) {
    const char* job = argv[1];
    const int is_request = strcmp(job, "request") == 0;
    const size_t count = (size_t)argc - 4;
    const size_t at_once = strcmp(argv[3], "bulk") == 0 ? count : 1;
    static fulmar_bytes messages[kMessagesMax];
    for (size_t i = 0; i < count; ++i) {
        const size_t length = strtoul(argv[4 + i], NULL, 10);
        messages[i] = (fulmar_bytes){memset(malloc(length), 'x', length), length};
    }
    char option[kOptionMax];
    const char* options[] = {option, NULL};
    snprintf(option, sizeof option, "%s=%s", is_request ? "members" : "topic", argv[2]);
    require(fulmar_client_open(is_request ? options : NULL, &client));
    if (is_request) {
        require(fulmar_gateway_open(client, (const char*[]){"name=c", "application=echo", NULL}, &gateway));
    } else if (strcmp(job, "stream") == 0) {
        require(fulmar_subscription_open(client, argv[2], getpid(), &subscription));
        require(fulmar_publication_open(client, argv[2], getpid(), &publication));
    } else if (strcmp(job, "write") == 0) {
        require(fulmar_topic_writer_open(client, options, &publication));
    }
    for (char line[32]; fgets(line, sizeof line, stdin) != NULL; bytes = 0) {
        const size_t total = strtoul(line, NULL, 10) * count;
        if (strcmp(job, "read") == 0) {
            require(fulmar_topic_reader_open(client, options, &subscription));
            await(total);
            fulmar_subscription_close(subscription);
        } else {
            for (size_t at = 0; at < total; at += at_once) {
                step(&messages[at % count], at_once);
            }
        }
        if (strcmp(job, "write") == 0) {
            flush();
        }
        printf("%" PRIu64 "\n", bytes);
        fflush(stdout);
    }
    return 0;
}
