/// Sends each gateway that asks for it only its inbox (order/inbox_selection.h), on its session's egress
/// (lib/decisions/0137).
///
/// Every member notes the last index that was addressed to each gateway, and keeps recent events
/// (recent_inboxes.h). A new leader goes on where the gateway has stopped, or else tells it that index. The
/// gateway then fetches the gap from any member (places/inbox_chunks.h). The router can therefore drop what a
/// gateway does not take, and never delays the order. One turn sends a fixed number of frames, and short
/// backlogs come first.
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
#include "sequencer/leader/inbox_backlog.h"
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
    /// Call this afterwards. Nothing is kept for a gateway that reads the feed.
    void on_opened(const SourceState& source, bool reads_inbox);
    /// The order was loaded from a snapshot, so anything before may have been addressed to anybody.
    void on_snapshot() {
        unknown_until_ = applied_.index();
        has_inboxes_ = true;
    }
    /// A recovery or a restore has cut the log, which ends every gateway.
    void on_cut();

    // ---- the leader

    /// Handles a WantInbox. Returns false if it is refused.
    [[nodiscard]] bool on_request(std::span<const std::byte> message, Instant now);
    /// Whether this BatchRequest must wait, because much waits for its gateway.
    [[nodiscard]] bool holds(std::span<const std::byte> batch) const {
        return !long_.empty() && is_backlogged(batch);
    }
    [[nodiscard]] bool has_receipts(SourceId gateway) const {
        const Receiver* receiver = gateway < slots_.size() ? slots_[gateway].receiver.get() : nullptr;
        return receiver != nullptr && receiver->receipts != Receipts::kNone;
    }
    /// Sends what is due. Returns the number of frames.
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
        bool is_due = false;  ///< It is listed in short_ or in long_.
        bool was_started = false;
        Receipts receipts = Receipts::kNone;
        bool is_waiting = false;                ///< It is listed in waiting_.
        Instant wait_until = Instant::never();  ///< The turn after its first unsent receipt sets this.
        std::uint64_t number = 0;               ///< of the next Delivery
        std::uint64_t previous = 0;
        InboxBacklog backlog{};
        Instant full_since = Instant::never();  ///< Its stream has taken nothing since then.
        bool is_full = false;                   ///< Its stream has ended its last turn.
        Instant tick_at{};
        std::uint64_t ticked = 0;  ///< the index of its last Tick
        std::uint64_t ticked_number = 0;
    };
    struct Slot {
        RecentInboxes::Link last;    ///< the last message or refusal that was addressed to this source
        std::uint64_t ended_at = 0;  ///< the last index that has ended a gateway of this name
        bool reads_inbox = true;
        std::unique_ptr<Receiver> receiver;
    };

    /// Returns null for an id that the order does not have.
    [[nodiscard]] Slot* slot(SourceId id) {
        return id < slots_.size() || add_slots(id) ? &slots_[id] : nullptr;
    }
    [[nodiscard]] bool add_slots(SourceId id);
    /// Puts an event, which ends at `index`, into one inbox.
    void address(
        Slot& to, std::uint64_t index, std::span<const std::byte> head, std::span<const std::byte> rest = {});
    void publish(std::uint64_t index, std::span<const std::byte> batch, const MessageRun& run);
    void keep(Receiver& receiver, std::span<const std::byte> head, std::span<const std::byte> rest = {});
    void keep_receipt(Receiver& receiver, std::span<const std::byte> header);
    /// Returns false if the receiver takes nothing now.
    [[nodiscard]] bool add(
        Receiver& receiver, std::span<const std::byte> head, std::span<const std::byte> rest);
    void end_waits();
    static void make_due(Receiver& receiver, std::vector<SourceId>& list);
    void drop_backlog(Receiver& receiver);
    /// Adds the event that ends the gateway, sends what the stream takes now, and forgets the receiver.
    void dismiss(SourceId gateway, std::uint64_t index, std::span<const std::byte> event);
    void forget(SourceId gateway);
    [[nodiscard]] bool is_backlogged(std::span<const std::byte> batch) const;

    [[nodiscard]] int serve(Instant now);
    /// Starts the receivers that need it, sends ticks, and forgets those whose sessions have ended. Each call
    /// looks at only some receivers.
    void sweep();
    void tick(Receiver& receiver);
    /// Returns the last index that may belong to this inbox.
    [[nodiscard]] std::uint64_t last_for(const InboxSelection& selection) const;
    /// after: the index after which the gateway would like to begin.
    void start(Receiver& receiver, cluster::Egress& egress, std::uint64_t after = UINT64_MAX);
    /// Fills the backlog with what follows that index. Returns false unless all of that is in memory.
    [[nodiscard]] bool recall(Receiver& receiver, std::uint64_t after);
    /// Gives the first receivers of a list a turn. Those with a rest go to the end of long_. Both return the
    /// frames sent.
    int serve(std::vector<SourceId>& list, int frames_max);
    int send_backlog(Receiver& receiver, int frames_max);
    [[nodiscard]] bool send(Receiver& receiver, cluster::Egress& egress, std::span<const std::byte> bytes);
    void deny(cluster::SessionId session, std::uint64_t open_id);

    const cluster::LayerPorts& member_;
    const OrderState& applied_;
    Places& places_;
    const std::size_t backlog_max_ = InboxQueue::backlog_max(member_.options.log_term_length);
    std::vector<Slot> slots_;  ///< by source; that of kEverybody is for published messages
    std::uint64_t unknown_until_ = 0;
    RecentInboxes recent_{member_.options.log_term_length};
    bool has_inboxes_ = false;    ///< Some gateway may read one.
    bool has_published_ = false;  ///< since the last turn

    std::size_t gateways_ = 0;           ///< the number of receivers
    std::vector<SourceId> subscribers_;  ///< the receivers that want published messages
    std::vector<SourceId> short_;        ///< the receivers with a new backlog of their own
    std::vector<SourceId> long_;         ///< the other receivers that may have a backlog
    std::vector<SourceId> waiting_;  ///< the receivers whose receipts wait for an answer, the oldest first
    std::size_t backlogs_ = 0;       ///< the bytes that all backlogs have copied
    raft::Term term_ = 0;            ///< in which the receivers have asked
    std::uint64_t term_index_ = 0;   ///< Later indexes are of that term.
    std::uint64_t backlogs_dropped_ = 0;
    std::size_t swept_ = 0;
    Instant sweep_at_{};
    Instant now_{};
};

}  // namespace fulmar::sequencer
