/// Tells the committed log to the applications of one process, and keeps what they write until the log has
/// it.
///
/// Its owner reads the log, gives every message to apply(), and after each poll looks at the replicas: what
/// is in their outboxes is to be sent, their deadlines go into Reports, and one that may not write any more
/// says why. Equal logs give equal applications and equal outboxes, whenever and wherever they are read.
///
///     ApplicationHost host;
///     Replica& engine = host.add("engine", 1, application);
///     reader.poll(now, [&](auto message, std::int64_t position) { return keep(host.apply(message,
///     position)); }); if (reader.is_live()) { host.on_live(); } send(engine.outbox());
///
/// threads: one owner. Nothing is allocated per message once it has run for a while.
/// errors: apply() says what cannot be in a log; nothing may follow it. What goes wrong with one application
/// is its replica's, and the others go on.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "fulmar/application.h"
#include "fulmar/result.h"
#include "sequencer/application/replica.h"
#include "sequencer/order/order_state.h"

namespace fulmar::sequencer {

class ApplicationHost {
  public:
    struct Options {
        /// Replicas compare their states behind each index that this divides: a power of two, the same for
        /// all.
        std::uint64_t compare_interval = std::uint64_t{1} << 20;
    };

    ApplicationHost() : ApplicationHost(Options{}) {}
    explicit ApplicationHost(const Options& options);

    /// Before the first message. group: the name under which its replicas write. The application outlives
    /// this; the replica is there as long as this is.
    Replica& add(std::string_view group, std::uint32_t version, Application& application);

    /// The next message of the log, and the position behind it. A cluster's own messages have no index, and
    /// nobody is told of them.
    [[nodiscard]] Status apply(std::span<const std::byte> message, std::int64_t position);
    /// All that was in the log when this began to read it has been applied. Told once.
    void on_live();

    [[nodiscard]] const OrderState& order() const { return order_; }
    /// The last that was applied.
    [[nodiscard]] std::uint64_t index() const { return order_.index(); }
    /// Of the log, behind the last message that was applied.
    [[nodiscard]] std::int64_t position() const { return position_; }
    [[nodiscard]] bool is_live() const { return is_live_; }
    /// All replicas may write. Snapshots are taken of nothing else, as they would keep what is wrong.
    [[nodiscard]] bool may_snapshot() const {
        return std::ranges::all_of(replicas_, [](const auto& each) { return each->may_write(); });
    }
    /// In the order in which they were added.
    [[nodiscard]] std::span<const std::unique_ptr<Replica>> replicas() const { return replicas_; }

  private:
    friend class HostSnapshot;
    friend class HostLoad;

    template <class M>
    [[nodiscard]] Status apply_as(std::span<const std::byte> message);
    [[nodiscard]] Status on(const sbe::Decoder<Batch>& batch, std::span<const std::byte> messages);
    [[nodiscard]] Status on(const sbe::Decoder<Opened>& event, std::span<const std::byte>);
    [[nodiscard]] Status on(const sbe::Decoder<Gone>& event, std::span<const std::byte>);
    [[nodiscard]] Status on(const sbe::Decoder<Refused>& event, std::span<const std::byte>);
    [[nodiscard]] Status on(const sbe::Decoder<Tick>& event, std::span<const std::byte>);
    [[nodiscard]] Status on(const sbe::Decoder<StateHash>& event, std::span<const std::byte>);
    [[nodiscard]] Status on(const sbe::Decoder<Diverged>& event, std::span<const std::byte>);
    [[nodiscard]] Status on(const sbe::Decoder<Snapshot>& event, std::span<const std::byte>);
    [[nodiscard]] Status on(const sbe::Decoder<Instruction>& event, std::span<const std::byte>);

    /// Calls each(replica) for all behind their timers.
    template <class Each>
    void tell(Each&& each);
    /// The messages that an event names are not in the order.
    template <class M>
    void tell_refused(const sbe::Decoder<M>& event, const std::string& why);
    void tell_source(const SourceState& source, SourceEvent event);
    void note_state(std::uint64_t index) {
        if ((index & compare_mask_) == 0) [[unlikely]] {
            for (const auto& replica : replicas_) {
                replica->note_state(index);
            }
        }
    }

    const std::uint64_t compare_mask_;
    OrderState order_;
    std::int64_t position_ = 0;
    bool is_live_ = false;
    std::vector<std::unique_ptr<Replica>> replicas_;
};

}  // namespace fulmar::sequencer
