/* echo.cc in C. Its first lines say what it does. */
#define _POSIX_C_SOURCE 200809L /* NOLINT(*-reserved-identifier, cert-dcl*): it asks for clock_gettime() */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "fulmar/c.h"

enum { kGapsMax = 1 << 22, kOptionMax = 512 };
static const uint8_t request[64];

static fulmar_status on_message(void* self, const fulmar_message* message, fulmar_turn* turn) {
    (void)self;
    return fulmar_turn_reply(turn, message->data, message->length);
}

static fulmar_status take_snapshot(void* self, fulmar_writer* writer, size_t bytes_wanted, int* is_complete) {
    (void)self, (void)bytes_wanted;
    *is_complete = 1;
    return fulmar_writer_write(writer, request, sizeof request);
}

static fulmar_status load_snapshot(void* self, const uint8_t* record, size_t length, uint32_t version) {
    (void)self, (void)record, (void)length, (void)version;
    return FULMAR_OK;
}

static fulmar_status state_hash(void* self, uint64_t* hash) {
    (void)self;
    *hash = 0;
    return FULMAR_OK;
}

static fulmar_status create(void* context, void** self, const fulmar_application** table) {
    static const fulmar_application echo = {.size = sizeof echo,
        .on_message = on_message,
        .take_snapshot = take_snapshot,
        .load_snapshot = load_snapshot,
        .state_hash = state_hash};
    *self = context;
    *table = &echo;
    return FULMAR_OK;
}

static void require(fulmar_status status) {
    if (status != FULMAR_OK) {
        fprintf(stderr, "%s\n", fulmar_last_error()->text);
        _Exit(1);
    }
}

static int64_t now_ns(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000000000 + now.tv_nsec;
}

static uint64_t await_answers(fulmar_client* client, fulmar_gateway* gateway) {
    uint64_t answers = 0;
    while (answers == 0) {
        const fulmar_batch* batch = NULL;
        require(fulmar_gateway_poll(gateway, &batch));
        for (size_t i = 0; i < batch->count; ++i) {
            const fulmar_message* message = batch->messages[i];
            if (message->kind == FULMAR_ANSWERED && message->length == sizeof request) {
                ++answers;
            } else if (message->kind != FULMAR_NOTICE) {
                require(fulmar_fail("a request has got no answer, or a wrong one"));
            }
        }
        require(fulmar_client_wait(client, FULMAR_FOREVER));
    }
    return answers;
}

static void load(fulmar_client* client, fulmar_gateway* gateway, uint64_t window, int64_t length_ms) {
    static int64_t gaps[kGapsMax];
    size_t polls = 0;
    uint64_t answered = 0;
    int64_t last = now_ns();
    const int64_t end = last + length_ms * 1000000;
    for (uint64_t sent = 0; (last < end || answered < sent) && polls < kGapsMax; ++polls) {
        for (; last < end && sent - answered < window; ++sent) {
            require(fulmar_gateway_request(gateway, request, sizeof request, INT64_C(60000000000), NULL));
        }
        answered += await_answers(client, gateway);
        gaps[polls] = now_ns() - last;
        last += gaps[polls];
    }
    printf("%" PRIu64, answered);
    for (size_t i = 0; i < polls; ++i) {
        printf(" %" PRId64, gaps[i]);
    }
    printf("\n");
}

static int run_gateway(const char* addresses, const char* folder) {
    char members[kOptionMax];
    char dir[kOptionMax];
    fulmar_client* client = NULL;
    fulmar_gateway* gateway = NULL;
    snprintf(members, sizeof members, "members=%s", addresses);
    snprintf(dir, sizeof dir, "dir=%s", folder);
    require(fulmar_client_open((const char*[]){members, dir, NULL}, &client));
    require(fulmar_gateway_open(client, (const char*[]){"name=load", "application=echo", NULL}, &gateway));
    setvbuf(stdout, NULL, _IOLBF, 0);
    printf("open\n");
    for (char line[64]; fgets(line, sizeof line, stdin) != NULL;) {
        char* rest = NULL;
        const uint64_t window = strtoull(line, &rest, 10);
        load(client, gateway, window, strtoll(rest, NULL, 10));
    }
    fulmar_gateway_close(gateway);
    fulmar_client_close(client);
    return 0;
}

int main(int argc, char** argv) {
    const fulmar_factory factory = {.size = sizeof factory, .name = "echo", .version = 1, .create = create};
    if (argc == 4 && strcmp(argv[1], "gateway") == 0) {
        return run_gateway(argv[2], argv[3]);
    }
    return fulmar_follow(&factory, argc, (const char* const*)argv);
}
