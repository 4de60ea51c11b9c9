/// Receives a gateway's inbox, in order and without gaps (lib/decisions/0137). It takes the place of a
/// FeedReader.
///
/// The leader pushes what it applies after the gateway has asked. If something earlier is missing, this class
/// fetches that from any member, and keeps the pushed events meanwhile.
/// threads: single-threaded. It allocates only to fetch, and when it holds more bytes than ever before.
/// errors: error() lasts until seek(). The writer ends if the leader's log is of another history.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "sequencer/client/question.h"
#include "sequencer/client/source_writer.h"
#include "sequencer/client/trace.h"
#include "sequencer/order/batch.h"
#include "sequencer/order/inbox_selection.h"

namespace fulmar::sequencer {

class InboxReader {
  public:
    /// The writer is open, and outlives the reader like the visitor. Reading begins after `index`.
    InboxReader(
        SourceWriter& writer, cluster_client::Visitor& visitor, bool wants_published, std::uint64_t index);
    ~InboxReader() { writer_.on_delivery(nullptr); }
    InboxReader(const InboxReader&) = delete;
    InboxReader& operator=(const InboxReader&) = delete;

    /// Calls take(std::span<const std::byte> event) for up to `events_max` events. If that returns false or
    /// throws, the event comes again. Poll the writer before. Returns the work done.
    template <class Take>
    int poll(Instant now, Take&& take, int events_max);
    /// Continues after another index.
    void seek(std::uint64_t index);
    /// Tells the leader how the writer's next batches are to come back. poll() passes them on whole in any
    /// case.
    void want(Receipts receipts);

    /// Whether pushed events wait for poll(). The writer should then leave further ones in its stream, which
    /// makes the leader hold this gateway's messages.
    [[nodiscard]] bool is_full() const { return pushed_.has_event() && !has_gap(); }
    /// Whether a leader has answered.
    [[nodiscard]] bool has_begun() const { return has_begun_; }
    [[nodiscard]] bool is_live() const { return is_attached_ && !has_gap(); }
    /// Everything up to this index was taken.
    [[nodiscard]] std::uint64_t index() const { return index_; }
    /// The leader pushes what follows this index.
    [[nodiscard]] std::uint64_t previous() const { return previous_; }
    /// How far a leader had applied the log when it sent the last event, or 0 while there is a gap.
    [[nodiscard]] std::int64_t live_position() const { return has_gap() ? 0 : seen_.position; }
    [[nodiscard]] const std::optional<Ending>& error() const { return error_; }

  private:
    [[nodiscard]] bool has_gap() const { return index_ < previous_; }
    [[nodiscard]] bool is_asked_leader() const {
        return writer_.is_open() && writer_.session_id() == session_ && writer_.leader_term() == term_;
    }
    void on_delivery(const sbe::Decoder<Delivery>& delivery, std::span<const std::byte> bytes);
    /// Ignores all deliveries until the leader has started again.
    void detach();
    /// Asks the leader for the inbox, if that is due.
    void watch(Instant now);
    /// Returns false if the stream has no room for the request.
    bool ask();
    /// Returns the event, with the outbox's messages if it is a receipt. If those are gone, it returns
    /// nothing, and the rest of the inbox is fetched.
    [[nodiscard]] std::span<const std::byte> complete(std::span<const std::byte> event);
    /// Returns the work done.
    int fetch(Instant now);
    void on_chunk(const cluster_client::VisitResult& result);
    void forget_fetched();

    SourceWriter& writer_;
    const InboxSelection selection_;
    const std::size_t held_max_;
    std::uint64_t index_;
    std::optional<Ending> error_;

    // What the leader pushes. It is complete from previous_ on.
    InboxQueue pushed_;
    std::vector<std::byte> completed_;  ///< A handler that sends may move the outbox's own bytes.
    Receipts receipts_ = Receipts::kAtOnce;
    Receipts asked_receipts_ = Receipts::kAtOnce;
    std::uint64_t previous_ = 0;
    Trace seen_;     ///< how far the leaders had applied the log
    Trace started_;  ///< the same when previous_ was told
    std::int64_t session_ = -1;
    std::int64_t term_ = -1;
    std::uint32_t request_ = 0;
    std::uint64_t next_delivery_ = 0;
    bool is_attached_ = false;
    bool has_begun_ = false;
    bool has_heard_ = false;  ///< since the last watch()
    Instant watch_at_{};
    int silent_watches_ = 0;
    int probes_left_ = 0;  ///< After a pause, so many watches ask the leader for a sign of life.

    // What fills the gap. It begins after index_.
    Question question_;
    InboxQueue fetched_;
    std::uint64_t fetched_until_ = 0;
};

template <class Take>
int InboxReader::poll(Instant now, Take&& take, int events_max) {
    if (now >= watch_at_ || !is_asked_leader()) [[unlikely]] {
        watch(now);
    }
    int work = fetch(now);
    while (work < events_max) {
        InboxQueue& queue = has_gap() ? fetched_ : pushed_;
        if (!queue.has_event()) {
            break;
        }
        if (const std::uint64_t last = last_index_of(queue.event()); last > index_) {
            const bool may_be_receipt = &queue == &pushed_ && queue.event().size() == kBatchHeader;
            const auto event = may_be_receipt ? complete(queue.event()) : queue.event();
            if (event.empty() || !take(event)) {
                break;
            }
            index_ = last;
        }
        queue.drop_event();
        ++work;
        if (&queue == &fetched_ && !has_gap()) [[unlikely]] {
            forget_fetched();
        }
    }
    return work;
}

}  // namespace fulmar::sequencer
