/// The leader's view of the order: the applied state plus everything that the leader has appended since. It
/// checks each batch's epoch and numbers, and assigns index and time to each event.
///
/// The leader creates this view when the first event of its term is applied, because by then all events of
/// earlier terms have been applied. The view is discarded when the leadership ends.
/// threads: single-threaded. Nothing is allocated for a batch.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sequencer/order/group_copies.h"
#include "sequencer/order/order_state.h"

namespace fulmar::sequencer {

/// The index and time of the next event.
struct Stamp {
    std::uint64_t index = 0;
    std::int64_t time_ns = 0;
};

class LeaderOrder {
  public:
    enum class Verdict : std::uint8_t {
        kTake,    ///< Append the batch without its first `known` messages.
        kKnown,   ///< The log already has the whole batch.
        kAhead,   ///< An earlier message is missing, so the writer must resend.
        kWait,    ///< An opening of this source is not applied yet. Ask again once it is.
        kClosed,  ///< The source is unknown or gone, or the epoch is not its current one.
    };
    struct Judged {
        Verdict verdict = Verdict::kClosed;
        std::uint16_t known = 0;
    };

    explicit LeaderOrder(const OrderState& applied);

    [[nodiscard]] Judged judge(
        SourceId source, std::uint32_t epoch, std::uint64_t sequence, std::uint16_t count) const;
    /// The number of the next message that the source must send.
    [[nodiscard]] std::uint64_t next(SourceId source) const { return cursor(source).next; }

    /// The stamp for an event that is appended when the clock shows `clock_ns`.
    [[nodiscard]] Stamp stamp(std::int64_t clock_ns) const {
        return {index_ + 1, clock_ns > time_ns_ ? clock_ns : time_ns_ + 1};
    }
    /// The event was appended, and has used `count` indexes.
    void on_appended(const Stamp& stamp, std::uint16_t count) {
        index_ = stamp.index + count - 1;
        time_ns_ = stamp.time_ns + count - 1;
    }
    /// The appended event has also used the source's next `count` sequence numbers.
    void on_taken(SourceId source, std::uint16_t count) { cursors_[source].next += count; }
    /// The checksums of the messages that a group has in the log.
    [[nodiscard]] GroupCopies& copies(SourceId group) {
        if (group >= copies_.size()) [[unlikely]] {
            copies_.resize(cursors_.size());
        }
        if (!copies_[group].has_begun()) [[unlikely]] {
            copies_[group].begin(next(group) - 1);
        }
        return copies_[group];
    }
    /// An opening was appended. The source's batches wait until it is applied, because it may fence their
    /// writer.
    /// source: the source with that name, or null if there is none yet.
    void on_opening(std::string_view name, const SourceState* source, std::uint64_t open_id = 0);
    /// An opening was applied.
    void on_opened(const SourceState& source);
    /// A Gone event was appended.
    void on_gone(SourceId source);
    /// Whether the source accepts messages, now or as soon as its pending openings are applied.
    [[nodiscard]] bool is_open(SourceId source) const { return cursor(source).epoch != 0; }
    [[nodiscard]] bool is_opening(std::string_view name) const { return openings_.contains(name); }
    /// Returns the open id of the name's last opening that is appended but not applied.
    [[nodiscard]] std::optional<std::uint64_t> opener_of(std::string_view name) const {
        const auto found = openings_.find(name);
        return found != openings_.end() ? std::optional(found->second.open_id) : std::nullopt;
    }
    /// How many names have an opening that is appended but not applied.
    [[nodiscard]] std::size_t names_opening() const { return openings_.size(); }
    [[nodiscard]] bool is_opening(SourceId source) const { return cursor(source).openings > 0; }

    [[nodiscard]] std::uint64_t index() const { return index_; }
    [[nodiscard]] std::int64_t time_ns() const { return time_ns_; }

  private:
    struct Cursor {
        std::uint32_t epoch = 0;     ///< 0 if nobody may write
        std::uint32_t openings = 0;  ///< the number of openings that are appended but not applied yet
        std::uint64_t next = 1;
    };
    struct Pending {
        std::uint32_t count = 0;
        std::uint64_t open_id = 0;
    };
    [[nodiscard]] Cursor cursor(SourceId source) const {
        return source < cursors_.size() ? cursors_[source] : Cursor{};
    }

    std::uint64_t index_;
    std::int64_t time_ns_;
    std::vector<Cursor> cursors_;      // by source
    std::vector<GroupCopies> copies_;  // by source
    /// Counts the pending openings by name, because a new name has no source yet.
    std::map<std::string, Pending, std::less<>> openings_;
};

}  // namespace fulmar::sequencer
