/* Does what reader.py does. */
#include <fulmar/c.h>
#include <stdio.h>
#include <stdlib.h>

static void check(fulmar_status status) {
    if (status != FULMAR_OK) {
        fprintf(stderr, "%s\n", fulmar_last_error()->text);
        _Exit(1);
    }
}

static void print(fulmar_subscription* topic, const fulmar_message* message, size_t count) {
    if (message->kind == FULMAR_GAP) {
        printf("gap %s\n", message->cause == FULMAR_GAP_PURGED ? "PURGED" : "OTHER");
    } else if (message->kind == FULMAR_MESSAGE) {
        const char* cursor = NULL;
        check(fulmar_topic_reader_cursor(topic, count, &cursor));
        printf("%.24s %s\n", (const char*)message->data, cursor);
    }
    fflush(stdout);
}

int main(int argc, char** argv) {
    char from[4096];
    snprintf(from, sizeof from, "from=%s", argc > 1 ? argv[1] : "beginning");
    const char* client_options[] = {"events=true", NULL};
    const char* topic_options[] = {"topic=t", from, NULL};
    fulmar_client* client = NULL;
    fulmar_subscription* topic = NULL;
    check(fulmar_client_open(client_options, &client));
    check(fulmar_topic_reader_open(client, topic_options, &topic));
    for (;; check(fulmar_client_wait(client, FULMAR_FOREVER))) {
        const fulmar_batch* batch = NULL;
        check(fulmar_subscription_poll(topic, &batch));
        for (size_t i = 0; i < batch->count; ++i) {
            print(topic, batch->messages[i], i + 1);
        }
    }
}
