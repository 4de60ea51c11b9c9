/* Fulmar for C99, and for languages that call C. Link with `pkg-config --libs fulmar-c`.
 *
 * Errors.  A function returns a status. After any status but FULMAR_OK, fulmar_last_error() describes it.
 * Options. They are `name=value` strings in an array that ends with NULL. The array may be NULL. An unknown
 *          name is an error. A time has a unit, as in `500ms`.
 * Buffers. The library copies its inputs before the call returns. Its outputs are valid until the callback
 *          returns, or until the next poll or call of the same object.
 * Handles. A handle that is NULL, closed, or inherited by fork() gives an error, and closing it does
 *          nothing. Handles may be closed in any order. A process can have 4,096 open handles.
 * Threads. A client with its objects, or a replica, serves one thread at a time. A second thread gets
 *          FULMAR_BUSY. Any thread may call the wake, stop and close functions. A close waits until a
 *          running poll has returned. It ends a wait on the same handle with FULMAR_CLOSED, and a blocking
 *          open or call on the same client with FULMAR_INTERRUPTED.
 * Structs. They begin with their size, and grow only at the end. In a struct that you pass in, set `size` to
 *          its sizeof, and the fields that you do not use to zero.
 * Signals. Only fulmar_follow() installs handlers. */
#ifndef FULMAR_C_H
#define FULMAR_C_H

/* NOLINTBEGIN(modernize-*, readability-identifier-naming, cppcoreguidelines-macro-usage): this is C. */
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* ---- errors */

/* What a function returns. Later versions may add values, so treat an unknown one like FULMAR_FAILED. */
typedef enum fulmar_status {
    FULMAR_OK = 0,             /* The call has succeeded. */
    FULMAR_FAILED = 1,         /* No other status fits. */
    FULMAR_BACK_PRESSURED = 2, /* The message was not taken. Poll or wait, and try again. */
    FULMAR_NOT_CONNECTED = 3,  /* The message was not taken, because the stream has no subscriber. */
    FULMAR_TOO_LONG = 4,       /* The message was not taken, and never will be. */
    FULMAR_INVALID = 5,        /* An argument or an option is wrong. */
    FULMAR_CLOSED = 6,         /* The handle is closed or inherited, or was used after its callback. */
    FULMAR_BUSY = 7,           /* Another call is using the handle. */
    FULMAR_ENDED = 8,          /* The object has ended for good, or cannot open. See `reason`. */
    FULMAR_INTERRUPTED = 9,    /* Another thread or a signal handler has ended a wait. */
    FULMAR_NO_MEMORY = 10      /* Memory could not be allocated. */
} fulmar_status;

/* Describes a status other than FULMAR_OK. */
typedef struct fulmar_error {
    size_t size;             /* of this struct */
    const char* text;        /* one line: what, why, and how to fix it */
    const char* reason_name; /* such as "FENCED"; "NONE" unless the status was FULMAR_ENDED */
    uint32_t reason;         /* the number of that EndReason (fulmar/end_reason.h) */
} fulmar_error;

/* The calling thread's last error. It is never NULL, and is valid until that thread's next error. */
const fulmar_error* fulmar_last_error(void);
/* The library's release, such as "0.2.0". */
const char* fulmar_version(void);

/* ---- messages */

/* What a fulmar_message is. Later versions may add kinds, but return them only if the program sets a new
 * option. */
typedef enum fulmar_kind {
    FULMAR_MESSAGE = 0, /* an ordinary message, which is not the outcome of a send or a request */
    /* `data` is the answer. Each message that a gateway or a cluster session has accepted ends with exactly
     * one of this kind and the next three. */
    FULMAR_ANSWERED = 1,
    FULMAR_SEQUENCED = 2, /* The message of fulmar_gateway_send() is in the order, at `index`. */
    /* The message has no effect and never will, so it is safe to repeat. `data` says why. */
    FULMAR_REFUSED = 3,
    /* No answer has come, and `data` says why. If `cause` is 0, the message may still take effect.
     * Otherwise it is in the order, at the index `cause`. Repeating it may apply it twice. */
    FULMAR_TIMED_OUT = 4,
    /* A message in the order that was written under this gateway's name: by an earlier gateway, or by a
     * send that has already timed out. Only a gateway with the option `receives`, `bookmark` or `from`
     * gets this kind. */
    FULMAR_OWN = 5,
    FULMAR_NOTICE = 6, /* `data` is a line to log, about a trouble from which the object tries to recover. */
    /* Messages are or may be missing. `data` is a line to log, `cause` is a fulmar_gap_cause, and `number`
     * is the gap's length in bytes, or 0 if that is not known.
     * A subscription returns this kind, the next two, and notices only if its client has the option
     * `events`. `source` is the publisher's session id, and `index` a position in its stream. */
    FULMAR_GAP = 7,
    FULMAR_PUBLISHER_CAME = 8, /* A publisher has joined the stream. */
    FULMAR_PUBLISHER_WENT = 9  /* A publisher has left the stream. */
} fulmar_kind;

/* Why messages are missing. Later versions may add causes. */
typedef enum fulmar_gap_cause {
    FULMAR_GAP_PURGED = 1,       /* Retention has deleted the messages. */
    FULMAR_GAP_NOT_RECORDED = 2, /* The archive was away, or could not record. */
    FULMAR_GAP_BROKEN_OFF = 3,   /* The stream has stopped before its end. */
    FULMAR_GAP_DAMAGED = 4,      /* The archive's disk no longer has what was recorded. */
    FULMAR_GAP_OVERRUN = 5,      /* A raw subscription has dropped `number` datagrams. */
    FULMAR_GAP_OUTAGE = 6,       /* The archive was away, and cannot tell whether anybody has published. */
    FULMAR_GAP_MISSED = 7        /* A raw subscription's port may have lost up to `number` datagrams. */
} fulmar_gap_cause;

/* A gateway's place in the order. It may be copied. */
typedef struct fulmar_bookmark {
    uint64_t opaque[5]; /* only for the library */
} fulmar_bookmark;

/* A message, an outcome or an event. `kind` says which. */
typedef struct fulmar_message {
    size_t size;         /* of this struct */
    const uint8_t* data; /* never NULL, and not null-terminated */
    size_t length;       /* of `data`, in bytes */
    uint64_t index;      /* 1, 2, 3 ... in a sequencer's order; for a stream or a cluster, the position */
    int64_t time_ns;     /* the order's time, since 1970; 0 if the message is not from a sequencer */
    uint64_t cause;      /* the index of the message that this one answers, or 0 */
    uint64_t sequence;   /* the writer's sequence number for this message */
    uint64_t number;     /* in an outcome, the `number` of its send or request; else 0 */
    /* For a gateway, the place after this message; otherwise NULL. Store it with the message's effects. */
    const fulmar_bookmark* bookmark;
    int32_t source; /* the writer's id; for a stream, the session id */
    uint16_t to;    /* the recipient's id, or 0 for everybody */
    uint8_t kind;   /* a fulmar_kind */
    /* For a stream, what its publisher has offered with it. A raw channel's has the sender's address. */
    int64_t reserved_value;
} fulmar_message;

/* The messages that a poll returns. A batch is often empty. */
typedef struct fulmar_batch {
    size_t size;                           /* of this struct */
    size_t count;                          /* of the messages */
    const fulmar_message* const* messages; /* in the order of their arrival */
} fulmar_batch;

/* A timeout that never ends. Other negative timeouts are invalid. */
#define FULMAR_FOREVER INT64_C(-1)

/* ---- a client: the connection to a media driver, and the idle strategy of one polling loop */

/* A handle from fulmar_client_open(). */
typedef struct fulmar_client fulmar_client;

/* Opens a client. It does not wait for the driver or the cluster, but opening an object on it does. Options:
 *
 *   cluster           the cluster file; default: FULMAR_CLUSTER, or that of `fulmar dev` in this folder
 *   members           in place of a cluster file: 0=host:port,1=host:port,...
 *   credentials-file  the login for the members
 *   channel           where members reach this program; default: the address that reaches them
 *   dir               the driver's directory; default: the cluster file's, FULMAR_DIR or AERON_DIR
 *   connect-timeout   how long an object waits to open; default: 10s
 *   name              what `fulmar stat` calls this client
 *   events            true: subscriptions also return gaps, notices, and publishers that come or go;
 *                     otherwise gaps and notices go to standard error
 *
 * If no option names a directory and no driver runs in the default one, the process starts a driver of its
 * own, on kernel sockets. All clients of the process share that driver, and closing the last one ends it. */
fulmar_status fulmar_client_open(const char* const* options, fulmar_client** client);
/* The client's objects stay open, but can no longer be waited for with this client. */
void fulmar_client_close(fulmar_client* client);
/* Closes a client or one of its objects, as its own close function does. If accepted messages may be lost,
 * that function prints a line on standard error. This one returns FULMAR_FAILED with the line instead. */
fulmar_status fulmar_close(void* handle);
/* Call this after each round in which the loop has polled all of the client's objects. It returns at once
 * if the round had work. Otherwise it may sleep until there is work, for up to the timeout, and never for
 * more than 100 ms. After fulmar_client_wake() it returns FULMAR_INTERRUPTED. */
fulmar_status fulmar_client_wait(fulmar_client* client, int64_t timeout_ns);
/* Interrupts the client's current or next wait, including one inside an open or a call. A signal handler
 * may call this. */
void fulmar_client_wake(fulmar_client* client);
/* Gives a descriptor for a program's own event loop, which is readable when the loop should poll again.
 * The loop must neither read nor close it. The descriptor stays the same until the client is closed. */
fulmar_status fulmar_client_descriptor(fulmar_client* client, int* descriptor);
/* Replaces fulmar_client_wait() in a program's own event loop. If *may_block is 1, the loop may block
 * until the descriptor is readable, and needs no timeout. If it is 0, or after a send, the loop must poll
 * again without blocking. */
fulmar_status fulmar_client_may_block(fulmar_client* client, int* may_block);

/* ---- a gateway: it writes each message into a sequencer's order once */

/* A handle from fulmar_gateway_open(). */
typedef struct fulmar_gateway fulmar_gateway;

/* The result of fulmar_gateway_get_state(). */
typedef struct fulmar_gateway_state {
    size_t size;            /* of this struct */
    size_t max_length;      /* of a message, in bytes */
    uint64_t open_messages; /* messages that were accepted, and have no outcome yet */
    uint64_t index;         /* Polls have returned all messages up to this index. */
    /* Earlier gateways of this name have no message after this index, and never will. So a replay has
     * returned all their messages once `index` has reached it. It is 0 for a new name. */
    uint64_t previous;
    /* If the gateway was opened with a bookmark: the last index of the bookmarked run that the cluster
     * still has. That is the bookmark's index, unless is_history_changed says that the cluster was
     * recovered or restored since. */
    uint64_t survived;
    fulmar_bookmark bookmark;   /* the place after `index` */
    uint16_t id;                /* under which the gateway writes */
    uint8_t is_history_changed; /* see `survived` */
    const char* name;           /* With shares-name, this is the name that the gateway has now. */
} fulmar_gateway_state;

/* Opens a gateway, and waits until the cluster has accepted it. The gateway then survives changes of leader,
 * restarts of its driver, and pauses of any length. A newer gateway of the same name ends it. Options:
 *
 *   name         required
 *   application  who gets the messages, or * for everybody; default: the cluster's only application
 *   shares-name  true: take the first free name of NAME-0, NAME-1 ..., and end no other gateway; this
 *                excludes the next three options, since the gateway may lose its name during a pause
 *   receives     true: poll also returns each FULMAR_MESSAGE to this gateway or to everybody
 *   bookmark     the text of an earlier run's bookmark; receive all messages after that place
 *   from         receive the messages from this index on
 *   reads        what the members send: `inbox` is only what is this gateway's own, `inbox-and-published`
 *                adds what applications publish, and `feed` is the whole order; default: feed with receives,
 *                bookmark or from, and otherwise inbox; with only a bookmark, a gateway that cannot get the
 *                feed takes inbox-and-published, and says so in a FULMAR_NOTICE
 *   linger       how long its close waits without progress; default: 5s */
fulmar_status fulmar_gateway_open(
    fulmar_client* client, const char* const* options, fulmar_gateway** gateway);
/* Waits until the open messages are in the order, regardless of their timeouts, and closes the gateway. It
 * reports those that may be lost, unless a poll has returned their outcome. See fulmar_close(). */
void fulmar_gateway_close(fulmar_gateway* gateway);
/* Queues a request, which the next poll sends. The application's first reply is its answer. `number`,
 * which may be NULL, gets 1, 2, 3 ... A gateway that writes to everybody must use fulmar_gateway_send()
 * instead. Returns FULMAR_BACK_PRESSURED while 524,288 messages or 64 MiB are in flight. */
fulmar_status fulmar_gateway_request(
    fulmar_gateway* gateway, const void* data, size_t length, int64_t timeout_ns, uint64_t* number);
/* Like fulmar_gateway_request(), but the message is complete once it is in the order. Replies to it arrive
 * as ordinary messages. */
fulmar_status fulmar_gateway_send(
    fulmar_gateway* gateway, const void* data, size_t length, int64_t timeout_ns, uint64_t* number);
/* Sends a request, and waits for its outcome. The kind of *end says whether it was answered. All other
 * messages are kept for the next poll, and so is the outcome if the wait is interrupted. */
fulmar_status fulmar_gateway_call(
    fulmar_gateway* gateway, const void* data, size_t length, int64_t timeout_ns, const fulmar_message** end);
/* Sends and receives, and never waits. It returns FULMAR_ENDED only after it has returned the outcomes of
 * all open messages. */
fulmar_status fulmar_gateway_poll(fulmar_gateway* gateway, const fulmar_batch** batch);
/* Gives the gateway's state, even after the gateway has ended. The result is valid until the next call of
 * this function. */
fulmar_status fulmar_gateway_get_state(fulmar_gateway* gateway, const fulmar_gateway_state** state);

/* The room that fulmar_bookmark_text() needs. */
#define FULMAR_BOOKMARK_TEXT_SIZE 96
/* Writes a bookmark as null-terminated text, in the form that the option `bookmark` takes. */
fulmar_status fulmar_bookmark_text(const fulmar_bookmark* bookmark, char text[FULMAR_BOOKMARK_TEXT_SIZE]);

/* ---- an application: a deterministic state machine on the order. fulmar/application.h has the rules. */

/* A callback's means to send messages and set timers. It is valid only during that callback, and on its
 * thread. */
typedef struct fulmar_turn fulmar_turn;
/* Takes a snapshot's records. It is valid only during the callback that receives it, and on its thread. */
typedef struct fulmar_writer fulmar_writer;

/* What has happened to a gateway or an application that writes into the order. */
typedef enum fulmar_source_event {
    FULMAR_SOURCE_OPENED = 0, /* It has opened for the first time. */
    FULMAR_SOURCE_AGAIN = 1,  /* It has reopened. */
    FULMAR_SOURCE_GONE = 2    /* Its connection has ended, or an operator has halted it. */
} fulmar_source_event;

/* An application's callbacks. Only on_message, take_snapshot and load_snapshot are required.
 *
 * A callback returns FULMAR_OK, or the status of fulmar_fail() or of another function that has failed. A
 * failure acts like an exception in C++: the replica ends, and an operator can skip the event. If a
 * snapshot or a hash fails, only that snapshot or comparison is abandoned.
 *
 * FULMAR_NO_MEMORY and FULMAR_INTERRUPTED end the replica or the bench, whichever callback returns them.
 * Call fulmar_fail() first to record where that happened. A replica that has run out of memory twice in
 * one event parks before that event. An interruption does not allow an operator to skip the event. */
typedef struct fulmar_application {
    size_t size; /* of this struct */
    /* Receives messages to everybody and to this application. */
    fulmar_status (*on_message)(void* self, const fulmar_message* message, fulmar_turn* turn);
    /* Writes about bytes_wanted of the state. *is_complete is 1; set it to 0 to be called again for more. */
    fulmar_status (*take_snapshot)(void* self, fulmar_writer* writer, size_t bytes_wanted, int* is_complete);
    /* Receives a snapshot's records, one in each call. `version` is that of their writer. */
    fulmar_status (*load_snapshot)(void* self, const uint8_t* record, size_t length, uint32_t version);
    /* Gives a hash of the whole state, computed afresh. It checks each snapshot, and replicas compare it. It
     * may be NULL only in a replica that takes no snapshots. The records of take_snapshot are hashed then. */
    fulmar_status (*state_hash)(void* self, uint64_t* hash);
    /* Frees the instance. */
    void (*destroy)(void* self);

    /* Called when the order's time reaches a timer's deadline. */
    fulmar_status (*on_timer)(void* self, uint64_t timer, fulmar_turn* turn);
    /* Called when a source opens, reopens or is gone. `name` is not null-terminated. */
    fulmar_status (*on_source)(void* self, uint16_t source, const char* name, size_t name_length,
        fulmar_source_event event, fulmar_turn* turn);
    /* The log has refused a message of this application. The data says why. */
    fulmar_status (*on_refused)(void* self, const fulmar_message* message, fulmar_turn* turn);
    /* Takes the place of on_message for a message that an operator has skipped. */
    fulmar_status (*on_skipped)(void* self, const fulmar_message* message, fulmar_turn* turn);
    /* Called once the replica has caught up. The state must not depend on `index`. */
    fulmar_status (*on_live)(void* self, uint64_t index);
    /* Tells a build that has an oldest_version which version to act as from now on. */
    fulmar_status (*on_version)(void* self, uint32_t version);
    /* Like take_snapshot, but writes records that the given older version can load. */
    fulmar_status (*take_older_snapshot)(
        void* self, uint32_t version, fulmar_writer* writer, size_t bytes_wanted, int* is_complete);
    /* Gives a hash of the whole state that is updated with each change, which makes comparisons cheap. */
    fulmar_status (*running_hash)(void* self, uint64_t* hash);
    uint64_t hash_interval;  /* 0: the default */
    uint64_t oldest_version; /* 0: the build acts only as its own version */
} fulmar_application;

/* Names an application, and creates its instances. */
typedef struct fulmar_factory {
    size_t size;      /* of this struct */
    const char* name; /* under which the application's replicas write */
    uint32_t version; /* of this build */
    /* Creates an instance with an empty state. The library copies *table at once. */
    fulmar_status (*create)(void* context, void** self, const fulmar_application** table);
    void* context; /* is passed to `create` */
    /* Identifies this build, as --build does. A program in an interpreter must set it, since the default
     * is derived only from machine code. */
    const char* build;
    /* The check of a snapshot runs this process's executable again, by default with the same argv and
     * environment. check_command replaces that argv. check_environment has `NAME=value` for variables that
     * should differ. */
    const char* const* check_command;
    const char* const* check_environment; /* see `check_command` */
} fulmar_factory;

/* Records why a callback fails, as in `return fulmar_fail("why");`. The text's first line appears in the
 * cluster's status. Further lines, such as a stack trace, go only to standard error, or into a bench's
 * outcome. */
fulmar_status fulmar_fail(const char* text);

/* Sends to the writer of the event. A message that is too long is accepted here, and comes back to
 * on_refused. */
fulmar_status fulmar_turn_reply(fulmar_turn* turn, const void* data, size_t length);
/* Sends to one source. */
fulmar_status fulmar_turn_send(fulmar_turn* turn, uint16_t to, const void* data, size_t length);
/* Sends to everybody. */
fulmar_status fulmar_turn_publish(fulmar_turn* turn, const void* data, size_t length);
/* Calls on_timer when the order's time reaches at_ns. Scheduling a timer again moves its deadline. */
fulmar_status fulmar_turn_schedule(fulmar_turn* turn, uint64_t timer, int64_t at_ns);
/* Cancels a timer, if it is scheduled. */
fulmar_status fulmar_turn_cancel(fulmar_turn* turn, uint64_t timer);
/* Gives the event's time, the longest allowed message, and the version whose rules apply. Each pointer may
 * be NULL. */
fulmar_status fulmar_turn_get(fulmar_turn* turn, int64_t* time_ns, size_t* max_length, uint32_t* version);

/* The longest record of a snapshot, in bytes. */
#define FULMAR_RECORD_MAX ((1 << 20) - 64)
/* A record has 1 to FULMAR_RECORD_MAX bytes. Any other length fails the snapshot. */
fulmar_status fulmar_writer_write(fulmar_writer* writer, const void* record, size_t length);

/* The start of an entry's hash, as in RunningHash (fulmar/running_hash.h). Add each field with
 * fulmar_hash_number() or fulmar_hash_bytes(). The hash of a state is the sum of its entries' hashes. */
#define FULMAR_HASH_SEED UINT64_C(0x6a09e667f3bcc908)
/* Adds a number to an entry's hash, and returns the result. */
uint64_t fulmar_hash_number(uint64_t hash, uint64_t number);
/* Adds bytes to an entry's hash, and returns the result. A NULL `data` counts as no bytes. */
uint64_t fulmar_hash_bytes(uint64_t hash, const void* data, size_t length);

/* ---- a replica: one running copy of an application */

/* A handle from fulmar_replica_open(). */
typedef struct fulmar_replica fulmar_replica;

/* The main() of a replica; --help lists its flags. It ends after SIGINT or SIGTERM, and returns the exit
 * status, as follow_checked() of fulmar/sequencer.h does. It finds its driver as a client does. */
int fulmar_follow(const fulmar_factory* factory, int argc, const char* const* argv);

/* Opens a replica for a program that handles its own signals and runs its own loop, in place of
 * fulmar_follow(). argv[0] is the program's name.
 *
 *     while (fulmar_replica_poll(replica, &status) == FULMAR_OK) {
 *         fulmar_replica_wait(replica, FULMAR_FOREVER);
 *     }
 */
fulmar_status fulmar_replica_open(
    const fulmar_factory* factory, int argc, const char* const* argv, fulmar_replica** replica);
/* Runs the replica: all callbacks but destroy are called from here, and the replica's messages are printed
 * from here. The first poll creates the application and reads the flags. That poll also runs a whole
 * --replay, or checks a snapshot and exits the process. When the replica has ended, the poll prints the
 * cause, sets *exit_status, and returns FULMAR_ENDED. */
fulmar_status fulmar_replica_poll(fulmar_replica* replica, int* exit_status);
/* Idles as --idle says if the last poll had no work, for up to the timeout and never for more than 100 ms. */
fulmar_status fulmar_replica_wait(fulmar_replica* replica, int64_t timeout_ns);
/* Interrupts a wait or a replay, and makes the next poll leave the cluster. A signal handler may call
 * this. */
void fulmar_replica_stop(fulmar_replica* replica);
/* Closes the replica. Inside one of the replica's own callbacks, this only stops it. */
void fulmar_replica_close(fulmar_replica* replica);
/* A replica checks each snapshot by running its program again. Returns 1 in that second process, whose
 * main() must skip anything that only one process may do, such as binding a port. */
int fulmar_is_snapshot_check(void);

/* ---- the bench: replicas in memory, which lag, crash and restart, and must all compute the same */

/* An input of the bench, or a message of fulmar_publication_offer_many(). */
typedef struct fulmar_bytes {
    const void* data; /* the content */
    size_t length;    /* in bytes */
} fulmar_bytes;

/* What fulmar_bench_run() tests. */
typedef struct fulmar_bench {
    size_t size;                   /* of this struct */
    const fulmar_factory* factory; /* the application */
    const fulmar_bytes* inputs;    /* the messages that a gateway writes into the order */
    size_t input_count;            /* of `inputs` */
    uint64_t seed;                 /* decides when replicas lag and crash */
    /* A second build with a higher version. The run switches to it, and back unless stays_upgraded is set. */
    const fulmar_factory* upgrade;
    uint32_t stays_upgraded; /* see `upgrade` */
    uint32_t replicas;       /* 0: three; at most 64 */
    /* Called for each message of the order. The `cause` of an input is 0. */
    fulmar_status (*watch)(void* context, const fulmar_message* message);
    void* context; /* is passed to `watch` */
} fulmar_bench;

/* The result of fulmar_bench_run(). */
typedef struct fulmar_bench_outcome {
    size_t size;            /* of this struct */
    const char* difference; /* NULL if the replicas agree; else several lines on where and how they differ */
    /* A digest of the order. The same run in another process must give the same digests. */
    uint64_t order_digest;
    uint64_t state_digest; /* of all state hashes and snapshots */
    uint64_t outputs;      /* the messages that the application wrote into the order */
    uint64_t crashes;      /* the simulated crashes of replicas */
    uint64_t snapshots;    /* the snapshots that replicas have taken */
    uint64_t switches;     /* the switches between versions */
} fulmar_bench_outcome;

/* Runs the bench. After the inputs, time advances to the next four deadlines of timers. A difference or a
 * failed callback is reported in the outcome, not in the status. The outcome is valid until this thread's
 * next run. */
fulmar_status fulmar_bench_run(const fulmar_bench* bench, const fulmar_bench_outcome** outcome);

/* ---- a session with a cluster that runs a service. Poll it at least once a second. */

/* A handle from fulmar_cluster_open(). */
typedef struct fulmar_cluster fulmar_cluster;

/* Opens a session, and waits until the cluster has accepted it. Options:
 *
 *   term-length  of the session's streams, such as 8m; a message is at most an eighth of it; default: 1m
 *   linger       how long its close waits without progress; default: 5s */
fulmar_status fulmar_cluster_open(
    fulmar_client* client, const char* const* options, fulmar_cluster** cluster);
/* Waits for the open commands, ends the session, and reports those that are left. See fulmar_close(). */
void fulmar_cluster_close(fulmar_cluster* cluster);
/* Queues a command, which the service applies exactly once. Its outcome is the reply, or the session's
 * end. */
fulmar_status fulmar_cluster_send(fulmar_cluster* cluster, const void* data, size_t length, uint64_t* number);
/* Queues a query, which changes no state. Queries and commands never get the same `number`. */
fulmar_status fulmar_cluster_read(fulmar_cluster* cluster, const void* data, size_t length, uint64_t* number);
/* Sends and receives, as fulmar_gateway_poll() does. */
fulmar_status fulmar_cluster_poll(fulmar_cluster* cluster, const fulmar_batch** batch);

/* ---- streams, such as the channel "aeron:udp?endpoint=localhost:20121" with the stream id 1001 */

/* A handle for writing a stream or a topic. */
typedef struct fulmar_publication fulmar_publication;
/* A handle for reading a stream or a topic. */
typedef struct fulmar_subscription fulmar_subscription;

/* Opens a stream for writing. */
fulmar_status fulmar_publication_open(
    fulmar_client* client, const char* channel, int32_t stream_id, fulmar_publication** publication);
/* Closes a stream's or a topic's writer. The latter first waits until all is durable, and gives up after 5 s
 * without progress. See fulmar_close(). */
void fulmar_publication_close(fulmar_publication* publication);
/* Offers a message. `position`, which may be NULL, gets the stream's position after the message. After
 * FULMAR_BACK_PRESSURED, fulmar_client_wait() returns when the stream has room again. */
fulmar_status fulmar_publication_offer(
    fulmar_publication* publication, const void* data, size_t length, uint64_t* position);
/* The same with a reserved value. A raw publication without an endpoint sends to the address in it, which is
 * (IPv4 address in host byte order) << 16 | port. A topic's writer takes only 0. */
fulmar_status fulmar_publication_offer_reserved(fulmar_publication* publication, const void* data,
    size_t length, int64_t reserved_value, uint64_t* position);
/* Offers messages in order until one is refused, and returns that one's status. It costs less than a loop of
 * offers. With each status, *taken is the number of messages that were written. */
fulmar_status fulmar_publication_offer_many(
    fulmar_publication* publication, const fulmar_bytes* messages, size_t count, size_t* taken);

/* Opens a stream for reading. */
fulmar_status fulmar_subscription_open(
    fulmar_client* client, const char* channel, int32_t stream_id, fulmar_subscription** subscription);
/* Closes a stream's or a topic's reader. */
void fulmar_subscription_close(fulmar_subscription* subscription);
/* Returns whole messages, however they were fragmented. */
fulmar_status fulmar_subscription_poll(fulmar_subscription* subscription, const fulmar_batch** batch);

/* ---- topics: streams that an archive records under a name. Both opens wait for the archive. Options:
 *
 *   topic             required
 *   archive           a remote archive's control channel; default: the archive on the client's driver
 *   credentials-file  the login for the archive
 *   from              of a reader: beginning, now, a time such as 2026-01-31T12:34:56Z, or a cursor;
 *                     default: beginning
 *   live              of a reader, true: join the publishers' own stream after catching up
 *   end-at-loss       of a reader, true: a certain loss ends it, as it does without the client's `events` */

/* Opens a topic for writing. An offer gives FULMAR_NOT_CONNECTED while the topic is not recorded. */
fulmar_status fulmar_topic_writer_open(
    fulmar_client* client, const char* const* options, fulmar_publication** publication);
/* Returns FULMAR_OK when all that was offered to a topic is durable, and FULMAR_BACK_PRESSURED until then.
 * FULMAR_FAILED says once that some messages were not recorded. In each case `position`, which may be NULL,
 * gets the position up to which nothing is in doubt. */
fulmar_status fulmar_topic_writer_flush(fulmar_publication* publication, uint64_t* position);

/* Opens a topic for reading with fulmar_subscription_poll(). */
fulmar_status fulmar_topic_reader_open(
    fulmar_client* client, const char* const* options, fulmar_subscription** subscription);
/* Gives the place after the first `count` entries of the last batch, for the option `from`. Store it with
 * their effects. The text is valid until the next call of this function. */
fulmar_status fulmar_topic_reader_cursor(
    fulmar_subscription* subscription, size_t count, const char** cursor);

/* ---- typed messages */

/* Reads an SBE schema's XML with its includes, and gives the resolved layout of its messages as JSON. The
 * text is valid until this thread's next call of this function. */
fulmar_status fulmar_schema_layout(const char* path, const char** json);

#ifdef __cplusplus
}
#endif
/* NOLINTEND(modernize-*, readability-identifier-naming, cppcoreguidelines-macro-usage) */

#endif
