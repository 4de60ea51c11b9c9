/// Applies the committed log to the applications of one process, and keeps their output until it is in the
/// log.
///
/// The host does no I/O. Its owner reads the log and passes every message to apply(). After each poll the
/// owner checks each replica for pending outputs, for its next timer, and for an error that has stopped it.
/// The same log always gives the same application states and the same outputs.
///
///     ApplicationHost host;
///     Replica& engine = host.add("engine", 1, application);
///     reader.poll(now, [&](auto message, auto position) { return keep(host.apply(message, position)); });
///     if (reader.is_live()) {
///         host.on_live();
///     }
///     send(engine.outbox());
/// threads: one owner. Nothing is allocated per message after a warm-up.
/// errors: apply() fails for a message that a correct log cannot contain, and must not be called after that.
/// A failure of one application ends only its replica, and the others continue.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/turn_timer.h"
#include "fulmar/application.h"
#include "fulmar/result.h"
#include "sequencer/application/replica.h"
#include "sequencer/order/order_state.h"
#include "sequencer/order/place.h"

namespace fulmar::sequencer {

class ApplicationHost {
  public:
    struct Options {
        /// Replicas compare their states after each index that is a multiple of this, unless the application
        /// has a hash_interval(). It is a power of two, and the same for all replicas.
        std::uint64_t compare_interval = std::uint64_t{1} << 20;
    };

    ApplicationHost() : ApplicationHost(Options{}) {}
    explicit ApplicationHost(const Options& options);

    /// Call it before the first message. `group` is the name under which the application's replicas write.
    /// The application must outlive the host. The replica lives as long as the host.
    Replica& add(std::string_view group, std::uint32_t version, Application& application);

    /// The application has no snapshot, and receives only the events after `first`. `order` is the order's
    /// state at `position`, which must not lie after `first`.
    ///
    /// Before the first message, call this or begin_loaded() either for every replica or for none. The host
    /// begins at the earliest of their positions, and each replica waits until the host reaches its own.
    void begin_empty(Replica& replica, const Place& first, OrderState order, std::int64_t position);
    /// The application has loaded a snapshot with this `order`, and receives only the events after it.
    void begin_loaded(Replica& replica, OrderState order, std::int64_t position);
    /// Offers a log position to begin at, with the order's state there. The host takes the earliest one.
    void offer_start(OrderState order, std::int64_t position);

    /// Applies the next message of the log. `position` is where that message ends. The cluster's own messages
    /// have no index, and applications do not see them.
    [[nodiscard]] Status apply(std::span<const std::byte> message, std::int64_t position);
    /// Call it when the host has applied everything that was in the log when it began to read. The
    /// applications get on_live() once, at the first call at which all run and none is taking over.
    void on_live();
    /// Starts the waiting replicas whose first index has come, and applies the version switches that are due
    /// without a log entry (foresight.h). apply() does that too, and has the same errors.
    [[gnu::cold]] [[nodiscard]] Status wake();

    /// The host counts each message in this timer. When that wants a look, the host calls `look` with the
    /// message's index, which may lie inside a batch.
    [[nodiscard]] base::TurnTimer& turn() { return turn_; }
    void on_look(std::function<void(std::uint64_t index)> look) { look_ = std::move(look); }

    [[nodiscard]] const OrderState& order() const { return order_; }
    /// The last index that was applied.
    [[nodiscard]] std::uint64_t index() const { return order_.index(); }
    /// The log position after the last message that was applied.
    [[nodiscard]] std::int64_t position() const { return position_; }
    [[nodiscard]] bool is_live() const { return is_live_; }
    /// Whether apply() has failed because a replica's starting point belongs to another history of the log.
    [[nodiscard]] bool has_missed_beginning() const { return has_missed_beginning_; }
    /// False while the replica waits, because its state is newer than the host's index.
    [[nodiscard]] bool is_running(const Replica& replica) const {
        return std::ranges::find(running_, &replica) != running_.end();
    }
    /// False if the replica has ended, has diverged, waits, or numbers its outputs differently from the log.
    [[nodiscard]] bool may_snapshot(const Replica& replica) const;
    /// Whether every replica may take a snapshot.
    [[nodiscard]] bool may_snapshot() const {
        return std::ranges::all_of(replicas_, [this](const auto& each) { return may_snapshot(*each); });
    }
    /// The replicas, in the order in which they were added.
    [[nodiscard]] std::span<const std::unique_ptr<Replica>> replicas() const { return replicas_; }

  private:
    /// A replica that waits until the host reaches an index.
    struct Deferred {
        Replica* replica = nullptr;
        std::uint64_t index = 0;
        std::int64_t time_ns = 0;  ///< of that index; it differs in another history
        bool is_empty = false;     ///< it has loaded no snapshot
    };

    void defer(const Deferred& deferred);
    [[gnu::cold, gnu::noinline]] void on_unindexed(std::span<const std::byte> entry);

    template <class M>
    [[nodiscard]] Status apply_as(std::span<const std::byte> message);
    /// It is flattened, so that its cost does not depend on what else is compiled with it.
    [[gnu::flatten]] [[nodiscard]] Status on(
        const sbe::Decoder<Batch>& batch, std::span<const std::byte> messages);
    [[nodiscard]] Status on(const sbe::Decoder<Opened>& event, std::span<const std::byte>);
    [[nodiscard]] Status on(const sbe::Decoder<Gone>& event, std::span<const std::byte>);
    [[nodiscard]] Status on(const sbe::Decoder<Refused>& event, std::span<const std::byte>);
    [[nodiscard]] Status on(const sbe::Decoder<Tick>& event, std::span<const std::byte>);
    /// It gets the whole entry, which may be a RunningStateHash.
    [[nodiscard]] Status on(const sbe::Decoder<StateHash>& event, std::span<const std::byte> entry);
    [[nodiscard]] Status on(const sbe::Decoder<Diverged>& event, std::span<const std::byte>);
    [[nodiscard]] Status on(const sbe::Decoder<Snapshot>& event, std::span<const std::byte>);
    [[nodiscard]] Status on(const sbe::Decoder<Instruction>& event, std::span<const std::byte>);

    /// Fires each replica's due timers, and then calls each(replica).
    template <class Each>
    void notify(Each&& each);
    /// Tells the replicas that the messages which `event` names were refused.
    template <class M>
    [[gnu::noinline]] void notify_refused(const sbe::Decoder<M>& event, const std::string& why);
    void notify_source(const SourceState& source, SourceEvent event);
    /// Tells the replicas that the last entry was the first in a period (TimedStates).
    [[gnu::cold, gnu::noinline]] void begin_period();
    [[gnu::cold, gnu::noinline]] void look(std::uint64_t index) { look_ ? look_(index) : turn_.look({}); }
    void finish(std::uint64_t index) {
        if (turn_.count()) [[unlikely]] {
            look(index);
        }
        if ((index & compare_mask_) == 0) [[unlikely]] {
            for (Replica* replica : running_) {
                replica->states().record_state(index);
            }
        }
    }

    const std::uint64_t usual_interval_;
    std::uint64_t compare_mask_;  // the shortest hash interval of all replicas, minus 1
    std::int64_t period_end_ns_ = 0;
    OrderState order_;
    std::int64_t position_ = 0;
    bool is_live_ = false;
    bool must_wake_ = false;  // A replica waits, or has a switch ahead that no entry marks.
    bool has_start_ = false;
    bool has_missed_beginning_ = false;
    std::vector<std::unique_ptr<Replica>> replicas_;
    std::vector<Replica*> running_;  // all but the deferred ones, in the same order
    std::vector<Deferred> deferred_;
    base::TurnTimer turn_;
    std::function<void(std::uint64_t)> look_;
};

}  // namespace fulmar::sequencer
