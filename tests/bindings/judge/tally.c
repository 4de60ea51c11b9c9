/* tally.cc in C. Its first lines say what it does. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "fulmar/c.h"

enum { kDigest, kMessages, kTimers, kSources, kRefusals, kSkips, kSwitches, kHidden, kGateways, kCells = 32 };
enum { kRequestMax = 64, kBatchMax = 1024, kOptionMax = 512 };

#define TRY(call)                             \
    do {                                      \
        const fulmar_status status_ = (call); \
        if (status_ != FULMAR_OK) {           \
            return status_;                   \
        }                                     \
    } while (0)

typedef struct tally {
    uint32_t active;
    int is_live;
    uint64_t cells[kCells];
    uint64_t running;
    uint64_t saved;
} tally;

static int is_set(const char* name, const char* value) {
    const char* found = getenv(name); /* NOLINT(concurrency-mt-unsafe): nothing sets variables */
    return found != NULL && strcmp(found, value) == 0;
}

static uint32_t own_version(void) {
    return is_set("VERSION", "3") ? 3 : 2;
}

static uint64_t hash_of(uint64_t first, const uint64_t* more, size_t count) {
    uint64_t hash = fulmar_hash_number(FULMAR_HASH_SEED, first);
    for (size_t i = 0; i < count; ++i) {
        hash = fulmar_hash_number(hash, more[i]);
    }
    return hash;
}

static void set(tally* self, uint64_t cell, uint64_t value) {
    self->running += hash_of(cell, &value, 1) - hash_of(cell, &self->cells[cell], 1);
    self->cells[cell] = value;
}

/* Without `data`, it folds only the numbers. */
static void fold(tally* self, const uint64_t* numbers, size_t count, const void* data, size_t length) {
    const uint64_t hash = hash_of(self->cells[kDigest], numbers, count);
    set(self, kDigest, data == NULL ? hash : fulmar_hash_bytes(hash, data, length));
}

static fulmar_status note(tally* self, uint64_t calls, const fulmar_message* message, fulmar_turn* turn) {
    int64_t time_ns = 0;
    size_t max_length = 0;
    uint32_t version = 0;
    TRY(fulmar_turn_get(turn, &time_ns, &max_length, &version));
    set(self, calls, self->cells[calls] + 1);
    fold(self, (uint64_t[]){(uint64_t)time_ns, max_length, version}, 3, NULL, 0);
    if (message != NULL) {
        const uint64_t fields[] = {message->index, (uint64_t)message->time_ns, (uint64_t)message->source,
            message->to, message->sequence, message->cause};
        fold(self, fields, 6, message->data, message->length);
    }
    return FULMAR_OK;
}

static fulmar_status answer(tally* self, const fulmar_message* message, fulmar_turn* turn) {
    const uint64_t cell = kGateways + (uint64_t)message->source;
    const size_t length = message->length + (1 + kHidden) * sizeof(uint64_t);
    uint8_t text[kRequestMax + (1 + kHidden) * sizeof(uint64_t)];
    if (cell >= kCells || length > sizeof text) {
        return fulmar_fail("too many sources, or too long a request");
    }
    set(self, cell, self->cells[cell] + 1);
    memcpy(text, message->data, message->length);
    memcpy(text + message->length, &self->cells[cell], sizeof(uint64_t));
    memcpy(text + message->length + sizeof(uint64_t), self->cells, kHidden * sizeof(uint64_t));
    if (text[0] == 'x' && is_set("FAULT", "answers")) {
        text[length - 1] = '!';
    }
    return fulmar_turn_reply(turn, text, length);
}

static fulmar_status misbehave(tally* self) {
    if (is_set("FAULT", "throws")) {
        return fulmar_fail("planted in C");
    }
    if (is_set("FAULT", "crashes")) {
        abort();
    }
    if (is_set("FAULT", "drifts")) {
        set(self, kHidden, 1);
    }
    return is_set("FAULT", "exhausts") ? FULMAR_NO_MEMORY : FULMAR_OK;
}

static fulmar_status on_message(void* instance, const fulmar_message* message, fulmar_turn* turn) {
    tally* self = instance;
    const uint8_t letter = message->data[0];
    int64_t now = 0;
    size_t max_length = 0;
    if (letter == 'x') {
        TRY(misbehave(self));
    }
    TRY(note(self, kMessages, message, turn));
    TRY(answer(self, message, turn));
    TRY(fulmar_turn_get(turn, &now, &max_length, NULL));
    if (letter == 't') {
        TRY(fulmar_turn_schedule(turn, (UINT64_C(1) << 63) + message->index, now + 1000000));
        TRY(fulmar_turn_schedule(turn, 1, now + 1));
        TRY(fulmar_turn_schedule(turn, 1, now + 2));
        return fulmar_turn_cancel(turn, 1);
    }
    if (letter == 's') {
        TRY(fulmar_turn_send(turn, (uint16_t)message->source, &self->cells[kDigest], sizeof(uint64_t)));
        return fulmar_turn_publish(turn, "", 0);
    }
    if (letter == 'l') {
        void* zeros = calloc(max_length + 1, 1);
        const fulmar_status sent = fulmar_turn_send(turn, (uint16_t)message->source, zeros, max_length + 1);
        free(zeros);
        return sent;
    }
    if (letter == 'p' && self->is_live) {
        printf("passed %" PRIu64 "\n", message->index);
    }
    return FULMAR_OK;
}

static fulmar_status on_refused(void* self, const fulmar_message* message, fulmar_turn* turn) {
    return note(self, kRefusals, message, turn);
}

static fulmar_status on_skipped(void* self, const fulmar_message* message, fulmar_turn* turn) {
    TRY(note(self, kSkips, message, turn));
    return answer(self, message, turn);
}

static fulmar_status on_timer(void* instance, uint64_t timer, fulmar_turn* turn) {
    tally* self = instance;
    TRY(note(self, kTimers, NULL, turn));
    fold(self, &timer, 1, NULL, 0);
    return fulmar_turn_publish(turn, &self->cells[kDigest], sizeof(uint64_t));
}

static fulmar_status on_source(void* self, uint16_t source, const char* name, size_t name_length,
    fulmar_source_event event, fulmar_turn* turn) {
    TRY(note(self, kSources, NULL, turn));
    fold(self, (uint64_t[]){source, (uint64_t)event}, 2, name, name_length);
    return FULMAR_OK;
}

static fulmar_status on_live(void* self, uint64_t index) {
    ((tally*)self)->is_live = 1;
    printf("on_live %" PRIu64 "\n", index);
    return FULMAR_OK;
}

static fulmar_status on_version(void* instance, uint32_t version) {
    tally* self = instance;
    if (self->active != 0) {
        set(self, kSwitches, self->cells[kSwitches] + 1);
        fold(self, (uint64_t[]){self->active, version}, 2, NULL, 0);
    }
    self->active = version;
    return FULMAR_OK;
}

static fulmar_status take_older_snapshot(
    void* instance, uint32_t version, fulmar_writer* writer, size_t bytes_wanted, int* is_complete) {
    tally* self = instance;
    uint64_t words[2];
    (void)bytes_wanted;
    words[version == 3] = self->saved;
    words[version != 3] = self->saved == kDigest && is_set("FAULT", "forgets") ? 0 : self->cells[self->saved];
    self->saved = (self->saved + 1) % kCells;
    *is_complete = self->saved == 0;
    return fulmar_writer_write(writer, words, sizeof words);
}

static fulmar_status take_snapshot(void* self, fulmar_writer* writer, size_t bytes_wanted, int* is_complete) {
    return take_older_snapshot(self, own_version(), writer, bytes_wanted, is_complete);
}

static fulmar_status load_snapshot(void* self, const uint8_t* record, size_t length, uint32_t version) {
    uint64_t words[2] = {kCells, kCells};
    if (length == sizeof words) {
        memcpy(words, record, sizeof words);
    }
    if (words[version == 3] >= kCells) {
        return fulmar_fail("the record is no cell");
    }
    set(self, words[version == 3], words[version != 3]);
    return FULMAR_OK;
}

static fulmar_status state_hash(void* instance, uint64_t* hash) {
    const tally* self = instance;
    *hash = fulmar_hash_bytes(FULMAR_HASH_SEED, self->cells, sizeof self->cells);
    return FULMAR_OK;
}

static fulmar_status running_hash(void* self, uint64_t* hash) {
    *hash = ((const tally*)self)->running;
    return FULMAR_OK;
}

static fulmar_status create(void* context, void** instance, const fulmar_application** table) {
    tally* self = calloc(1, sizeof *self);
    if (self == NULL) {
        return FULMAR_NO_MEMORY;
    }
    for (uint64_t cell = 0; cell < kCells; ++cell) {
        self->running += hash_of(cell, &self->cells[cell], 1);
    }
    *instance = self;
    *table = context;
    return FULMAR_OK;
}

static fulmar_status print(const fulmar_message* message, const char* kind, const char* request) {
    char bookmark[FULMAR_BOOKMARK_TEXT_SIZE];
    TRY(fulmar_bookmark_text(message->bookmark, bookmark));
    printf("%s%s %" PRIu64 " %s ", kind, request, message->index, bookmark);
    for (size_t i = 0; i < message->length; ++i) {
        printf("%02x", message->data[i]);
    }
    printf("\n");
    return FULMAR_OK;
}

static fulmar_status request_all(fulmar_client* client, fulmar_gateway* gateway, char* line) {
    const char* requests[kBatchMax];
    size_t open = 0;
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread splits texts */
    for (const char* word = strtok(line, " \n"); word != NULL; word = strtok(NULL, " \n"), ++open) {
        uint64_t number = 0;
        TRY(fulmar_gateway_request(gateway, word, strlen(word), FULMAR_FOREVER, &number));
        requests[number % kBatchMax] = word;
    }
    for (int is_first = 1; open > 0; is_first = 0) {
        const fulmar_batch* batch = NULL;
        TRY(fulmar_gateway_poll(gateway, &batch));
        if (is_first) {
            printf("sent\n");
        }
        for (size_t i = 0; i < batch->count; ++i) {
            const fulmar_message* message = batch->messages[i];
            if (message->kind == FULMAR_ANSWERED) {
                TRY(print(message, "answers:", requests[message->number % kBatchMax]));
                --open;
            } else if (message->kind == FULMAR_MESSAGE || message->kind == FULMAR_OWN) {
                TRY(print(message, message->kind == FULMAR_MESSAGE ? "message" : "earlier", ""));
            } else if (message->kind != FULMAR_NOTICE) {
                fprintf(stderr, "%.*s\n", (int)message->length, (const char*)message->data);
                return fulmar_fail("a request has got no answer");
            }
        }
        TRY(fulmar_client_wait(client, FULMAR_FOREVER));
    }
    return FULMAR_OK;
}

static fulmar_status run_gateway(char** words) {
    static char line[kBatchMax * kRequestMax];
    char name[kOptionMax];
    char members[kOptionMax];
    char dir[kOptionMax];
    char place[kOptionMax] = "receives=true";
    fulmar_client* client = NULL;
    fulmar_gateway* gateway = NULL;
    const fulmar_gateway_state* state = NULL;
    snprintf(name, sizeof name, "name=%s", words[0]);
    snprintf(members, sizeof members, "members=%s", words[1]);
    snprintf(dir, sizeof dir, "dir=%s", words[2]);
    if (words[3] != NULL) {
        snprintf(place, sizeof place, "bookmark=%s", words[3]);
    }
    TRY(fulmar_client_open((const char*[]){members, dir, NULL}, &client));
    TRY(fulmar_gateway_open(client, (const char*[]){name, "application=tally", place, NULL}, &gateway));
    TRY(fulmar_gateway_get_state(gateway, &state));
    printf("open %" PRIu64 "\n", state->previous);
    while (fgets(line, sizeof line, stdin) != NULL) {
        TRY(request_all(client, gateway, line));
    }
    fulmar_gateway_close(gateway);
    fulmar_client_close(client);
    return FULMAR_OK;
}

int main(int argc, char** argv) {
    const int is_hashed = !is_set("UNHASHED", "1");
    fulmar_application table = {.size = sizeof table,
        .on_message = on_message,
        .take_snapshot = take_snapshot,
        .load_snapshot = load_snapshot,
        .state_hash = is_hashed ? state_hash : NULL,
        .destroy = free,
        .on_timer = on_timer,
        .on_source = on_source,
        .on_refused = on_refused,
        .on_skipped = on_skipped,
        .on_live = on_live,
        .on_version = on_version,
        .take_older_snapshot = take_older_snapshot,
        .running_hash = is_hashed ? running_hash : NULL,
        .hash_interval = 1024,
        .oldest_version = own_version() == 2 ? 1 : 0};
    const fulmar_factory factory = {.size = sizeof factory,
        .name = "tally",
        .version = own_version(),
        .create = create,
        .context = &table};
    setvbuf(stdout, NULL, _IOLBF, 0);
    if (argc <= 4 || strcmp(argv[1], "gateway") != 0) {
        return fulmar_follow(&factory, argc, (const char* const*)argv);
    }
    if (run_gateway(argv + 2) != FULMAR_OK) {
        fprintf(stderr, "%s\n", fulmar_last_error()->text);
        return 1;
    }
    return 0;
}
