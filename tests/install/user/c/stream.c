/* Sends itself a message. No driver runs, so the library starts its own. */
#include <fulmar/c.h>
#include <stdio.h>
#include <stdlib.h>

static void check(fulmar_status status) {
    if (status != FULMAR_OK) {
        fprintf(stderr, "%s\n", fulmar_last_error()->text);
        exit(1); /* NOLINT(concurrency-mt-unsafe): the library ends its threads at the exit. */
    }
}

int main(void) {
    const char* channel = "aeron:udp?endpoint=127.0.0.1:20121|term-length=64k";
    fulmar_client* client = NULL;
    fulmar_subscription* in = NULL;
    fulmar_publication* out = NULL;
    check(fulmar_client_open(NULL, &client));
    check(fulmar_subscription_open(client, channel, 1001, &in));
    check(fulmar_publication_open(client, channel, 1001, &out));
    while (fulmar_publication_offer(out, "hello", 5, NULL) != FULMAR_OK) {
        check(fulmar_client_wait(client, FULMAR_FOREVER));
    }
    const fulmar_batch* batch = NULL;
    do {
        check(fulmar_client_wait(client, FULMAR_FOREVER));
        check(fulmar_subscription_poll(in, &batch));
    } while (batch->count == 0);
    printf("%.*s\n", (int)batch->messages[0]->length, (const char*)batch->messages[0]->data);
    fulmar_publication_close(out);
    fulmar_subscription_close(in);
    fulmar_client_close(client);
    return 0;
}
