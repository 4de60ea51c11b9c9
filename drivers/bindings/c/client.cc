#include "drivers/bindings/c/client.h"

#include <cerrno>
#include <utility>

#include "cluster_client/endpoints.h"
#include "drivers/bindings/c/options.h"
#include "drivers/sequencer_runtime/connection_flags.h"

namespace fulmar::c {

Loop::Loop(const char* const* options) {
    constexpr std::size_t kNameMax = 100;
    const Options given(options,
        {"cluster", "members", "credentials-file", "channel", "dir", "connect-timeout", "name", "events"});
    wants_events_ = given.is_true("events");
    drivers::ConnectionFlags flags{given.text("cluster"), given.text("members"), given.text("dir"),
        given.text("channel"), given.text("credentials-file")};
    if (flags.cluster && flags.members) {
        raise(FULMAR_INVALID, "the options cluster and members both name the members: give one");
    }
    if (flags.members) {
        (void)value_or_raise(cluster_client::parse_endpoints(*flags.members), FULMAR_INVALID);
    }
    flags.file = value_or_raise(
        drivers::find_cluster_file({flags.cluster, flags.members.has_value(), flags.dir.has_value()}),
        FULMAR_INVALID);
    ClientOptions& driver = client_.options();
    (void)value_or_raise(flags.apply(driver, sequencer_), FULMAR_INVALID);
    sequencer_.connect_timeout = given.time("connect-timeout").value_or(sequencer_.connect_timeout);
    driver.name = given.text("name").value_or(program_invocation_short_name).substr(0, kNameMax);
    client_.sealing() = flags.sealing();
    own_driver_ = value_or_raise(OwnDriver::unless_found(driver.dir, client_.sealing()), FULMAR_FAILED);
}

const SequencerOptions& Loop::sequencer() const {
    if (sequencer_.members.empty()) {
        raise(FULMAR_INVALID,
            "nothing names the cluster: set FULMAR_CLUSTER to a cluster file, give the option cluster or members, or "
            "run this in the folder of `fulmar dev` and name no driver's directory");
    }
    return sequencer_;
}

Instant Loop::next_due() {
    Instant due = Instant::never();
    if (!has_work_) {
        const Instant begin = now();
        for (const LoopObject* each : objects_) {
            due = earlier(due, each->next_due(begin));
        }
    }
    return due;
}

void Loop::wait(const Pin& caller, Instant deadline) {
    // relaxed: a flag alone. The waker orders it before the end of a sleep.
    if (!is_woken_.load(std::memory_order_relaxed) && !caller.is_closing()) {
        const Instant due = earlier(deadline, next_due());
        client_.waiter().idle(std::exchange(has_work_, false) ? 1 : 0, due);
    }
    if (caller.is_closing()) {
        raise(FULMAR_CLOSED, "another thread has closed it during the wait");
    }
    if (is_woken_.load(std::memory_order_relaxed) && is_woken_.exchange(false, std::memory_order_relaxed)) {
        raise(FULMAR_INTERRUPTED, "the wait was interrupted");
    }
}

void Loop::pause(const Pin& caller, Instant deadline) {
    wait(caller, deadline);
    if (turnstile_->has_queue()) {
        raise(FULMAR_INTERRUPTED,
            "the wait was interrupted, because another thread closes this client or one of its objects");
    }
}

bool Loop::may_block() {
    const Instant due = next_due();
    return client_.waiter().may_block(std::exchange(has_work_, false) ? 1 : 0, due);
}

std::string Loop::await_driver(const Pin& caller, Instant deadline, bool for_members) {
    const SequencerOptions without_route{.channel = {}};
    for (;;) {
        auto channel = client_.connect_for(for_members ? sequencer() : without_route);
        if (channel) {
            return *std::move(channel);
        }
        if (!drivers::is_worth_waiting(channel.error())) {
            raise(FULMAR_ENDED, channel.error().message, EndReason::kOther);
        }
        if (now() >= deadline) {
            raise(FULMAR_ENDED, channel.error().message, EndReason::kTimedOut);
        }
        for (const Instant look = earlier(deadline, now() + kDriverLook); now() < look;) {
            pause(caller, look);
        }
    }
}

void Loop::wake() {
    is_woken_.store(true, std::memory_order_relaxed);  // relaxed: see wait()
    rouse();
}

LoopObject::LoopObject(Kind kind, std::shared_ptr<Loop> loop)
    : Object(kind, loop->turnstile()), loop_(std::move(loop)) {
    loop_->objects_.push_back(this);
}

LoopObject::~LoopObject() {
    std::erase(loop_->objects_, this);
}

}  // namespace fulmar::c

using namespace fulmar::c;

fulmar_status fulmar_client_open(const char* const* options, fulmar_client** client) {
    return guarded([&] {
        auto& handle = result(client);
        open_handle(std::make_unique<ClientObject>(options), handle);
    });
}

void fulmar_client_close(fulmar_client* client) {
    close_handle(client, Kind::kClient);
}

fulmar_status fulmar_client_wait(fulmar_client* client, int64_t timeout_ns) {
    return guarded([&] {
        const Use<ClientObject> use(client);
        use->loop()->wait(use.pin(), deadline_of(timeout_ns, *use->loop()));
    });
}

void fulmar_client_wake(fulmar_client* client) {
    if (const Pin pin(client, Kind::kClient); pin.object() != nullptr) {
        static_cast<ClientObject*>(pin.object())->loop()->wake();
    }
}

fulmar_status fulmar_client_descriptor(fulmar_client* client, int* descriptor) {
    return guarded([&] {
        int& found = result(descriptor) = -1;
        found = Use<ClientObject>(client)->loop()->client().waiter().descriptor();
        return found >= 0 ? FULMAR_OK
                          : refuse(FULMAR_FAILED, "the process has no descriptor left: raise `ulimit -n`");
    });
}

fulmar_status fulmar_client_may_block(fulmar_client* client, int* may_block) {
    return guarded([&] {
        int& answer = result(may_block);
        answer = Use<ClientObject>(client)->loop()->may_block() ? 1 : 0;
    });
}
