/// Sends each gateway that asks for it only its inbox (order/inbox_selection.h), on its session's egress
/// (lib/decisions/0137).
///
/// Every member notes the last index that was addressed to each gateway. A new leader tells a gateway that
/// index, so the gateway knows whether it has missed anything. It then fetches the gap from any member
/// (places/inbox_chunks.h). The router can therefore drop what a gateway does not take, and never delays the
/// order.
/// threads: the member's thread. It allocates only when a gateway's backlog is longer than it lately was.
/// bounds: a gateway's backlog has InboxQueue::backlog_max() plus the longest event. All backlogs together have
/// kBacklogsMax, plus kBacklogAssured for each gateway.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "cluster_member/client_sessions.h"
#include "cluster_member/layer.h"
#include "sequencer/order/inbox_schema.h"
#include "sequencer/order/inbox_selection.h"
#include "sequencer/places/places.h"

namespace fulmar::sequencer {

class InboxRouter {
  public:
    /// All three outlive it.
    InboxRouter(const cluster::LayerPorts& member, const OrderState& applied, Places& places)
        : member_(member), applied_(applied), places_(places) {}

    // ---- what every member applies

    /// Call this after the batch was applied.
    void on_batch(const sbe::Decoder<Batch>& batch, std::span<const std::byte> entry);
    /// Call this after an entry was applied that is neither a Batch nor an Opened.
    void on_entry(std::span<const std::byte> entry);
    /// Call this before the event is applied.
    void before_opened(const sbe::Decoder<Opened>& event, std::span<const std::byte> entry);
    /// The order was loaded from a snapshot, so anything before may have been addressed to anybody.
    void on_snapshot() { unknown_until_ = applied_.index(); }
    /// A recovery or a restore has cut the log, which ends every gateway.
    void on_cut();

    // ---- the leader

    /// Handles a WantInbox. Returns false if it is refused.
    [[nodiscard]] bool on_request(std::span<const std::byte> message, Instant now);
    /// Whether this BatchRequest must wait, because much waits for its gateway.
    [[nodiscard]] bool holds(std::span<const std::byte> batch) const {
        return backlogs_ > kHoldAbove && is_backlogged(batch);
    }
    /// Sends what is due. Returns the number of deliveries.
    int poll(Instant now) { return gateways_ == 0 ? 0 : serve(now); }
    [[nodiscard]] Instant next_due(Instant now) const;
    /// The gateways that get their inbox from this member.
    [[nodiscard]] std::size_t gateways() const { return gateways_; }
    [[nodiscard]] std::uint64_t backlogs_dropped() const { return backlogs_dropped_; }

  private:
    static constexpr std::size_t kHoldAbove = std::size_t{256} * 1024;
    static constexpr std::size_t kBacklogsMax = std::size_t{256} << 20;
    static constexpr std::size_t kBacklogAssured = std::size_t{64} * 1024;

    /// A gateway that gets its inbox from this leader.
    struct Receiver {
        InboxSelection selection;
        cluster::SessionId session = 0;
        std::uint32_t request = 0;
        /// False until Delivery 0 was sent, and again after a drop. Nothing is kept meanwhile.
        bool is_started = false;
        bool is_due = false;       ///< It is listed in due_.
        std::uint64_t number = 0;  ///< of the next Delivery
        std::uint64_t previous = 0;
        InboxQueue backlog{};
        Instant
            moved_at{};  ///< when its stream last took bytes; never() until a new backlog is first offered
        Instant tick_at{};
        std::uint64_t ticked = 0;  ///< the index of its last Tick
        std::uint64_t ticked_number = 0;
    };
    struct Slot {
        std::uint64_t last = 0;  ///< the last index that was addressed to this source
        std::unique_ptr<Receiver> receiver;
    };

    /// Returns null for an id that the order does not have.
    [[nodiscard]] Slot* slot(SourceId id) {
        return id < slots_.size() || add_slots(id) ? &slots_[id] : nullptr;
    }
    [[nodiscard]] bool add_slots(SourceId id);
    /// Puts a whole event, which ends at `index`, into one inbox.
    void address(SourceId to, std::uint64_t index, std::span<const std::byte> event);
    void publish(std::span<const std::byte> batch, const MessageRun& run);
    void keep(Receiver& receiver, std::span<const std::byte> head, std::span<const std::byte> rest = {});
    void drop_backlog(Receiver& receiver);
    /// Sends what the stream takes now, and forgets the receiver.
    void dismiss(SourceId gateway);
    void forget(SourceId gateway);
    [[nodiscard]] bool is_backlogged(std::span<const std::byte> batch) const;

    [[nodiscard]] int serve(Instant now);
    /// Starts the receivers that need it, sends ticks, and forgets those whose sessions have ended. Each call
    /// looks at only some receivers.
    void sweep();
    void tick(Receiver& receiver);
    void start(Receiver& receiver, cluster::Egress& egress);
    /// Returns the number of deliveries.
    int send_backlog(Receiver& receiver);
    [[nodiscard]] bool send(Receiver& receiver, cluster::Egress& egress, std::span<const std::byte> bytes);
    void deny(cluster::SessionId session, std::uint64_t open_id);

    const cluster::LayerPorts& member_;
    const OrderState& applied_;
    Places& places_;
    const std::size_t backlog_max_ = InboxQueue::backlog_max(member_.options.log_term_length);
    std::vector<Slot> slots_;  ///< by source; that of kEverybody is for published messages
    std::uint64_t unknown_until_ = 0;

    std::size_t gateways_ = 0;           ///< the number of receivers
    std::vector<SourceId> subscribers_;  ///< the receivers that want published messages
    std::vector<SourceId> due_;          ///< the receivers that may have a backlog
    std::size_t backlogs_ = 0;           ///< the bytes of all backlogs
    raft::Term term_ = 0;                ///< in which the receivers have asked
    std::uint64_t term_index_ = 0;       ///< Later indexes are of that term.
    std::uint64_t backlogs_dropped_ = 0;
    std::size_t swept_ = 0;
    Instant sweep_at_{};
    Instant now_{};
};

}  // namespace fulmar::sequencer
