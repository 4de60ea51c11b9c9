/// A leader's own copy of the order, ahead of the applied one by what it has appended: it judges each batch
/// once, and stamps what goes into the log.
///
/// It is made when the first event of the leader's term is applied, since nothing of an earlier term can
/// follow that, and thrown away with the leadership.
/// threads: one owner. Nothing is allocated for a batch.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "sequencer/order/group_copies.h"
#include "sequencer/order/order_state.h"

namespace fulmar::sequencer {

/// Index and time of what is appended next.
struct Stamp {
    std::uint64_t index = 0;
    std::int64_t time_ns = 0;
};

class LeaderOrder {
  public:
    enum class Verdict : std::uint8_t {
        kTake,    ///< append it, but for its first `known` messages
        kKnown,   ///< all of it is in the log
        kAhead,   ///< something before it is missing: the writer has to go back
        kWait,    ///< another writer of its name is about to come: ask again when that one is there
        kClosed,  ///< of an older epoch, or of no source
    };
    struct Judged {
        Verdict verdict = Verdict::kClosed;
        std::uint16_t known = 0;
    };

    explicit LeaderOrder(const OrderState& applied);

    [[nodiscard]] Judged judge(
        SourceId source, std::uint32_t epoch, std::uint64_t sequence, std::uint16_t count) const;
    /// The number from which on messages of a source are taken.
    [[nodiscard]] std::uint64_t next(SourceId source) const { return cursor(source).next; }

    /// For what is appended at this time of the clock.
    [[nodiscard]] Stamp stamp(std::int64_t clock_ns) const {
        return {index_ + 1, clock_ns > time_ns_ ? clock_ns : time_ns_ + 1};
    }
    /// It was, with `count` indexes.
    void on_appended(const Stamp& stamp, std::uint16_t count) {
        index_ = stamp.index + count - 1;
        time_ns_ = stamp.time_ns + count - 1;
    }
    /// And uses up these numbers of a source.
    void on_taken(SourceId source, std::uint16_t count) { cursors_[source].next += count; }
    /// What is known of the messages that a group has in the log.
    [[nodiscard]] GroupCopies& copies(SourceId group) {
        if (group >= copies_.size()) [[unlikely]] {
            copies_.resize(cursors_.size());
        }
        if (!copies_[group].has_begun()) [[unlikely]] {
            copies_[group].begin(next(group) - 1);
        }
        return copies_[group];
    }
    /// An opening was appended. It may fence the source's writer, of whom nothing may follow it in the log.
    void on_opening(std::string_view name, const SourceState* source);
    /// An opening was applied.
    void on_opened(const SourceState& source);
    /// It was appended that a source's writers are gone.
    void on_gone(SourceId source) { cursors_[source].epoch = 0; }
    /// Its writers' messages are taken, or will be again.
    [[nodiscard]] bool is_open(SourceId source) const { return cursor(source).epoch != 0; }
    [[nodiscard]] bool is_opening(std::string_view name) const { return openings_.contains(name); }
    [[nodiscard]] bool is_opening(SourceId source) const { return cursor(source).openings > 0; }

    [[nodiscard]] std::uint64_t index() const { return index_; }
    [[nodiscard]] std::int64_t time_ns() const { return time_ns_; }

  private:
    struct Cursor {
        std::uint32_t epoch = 0;     ///< 0: nobody may write
        std::uint32_t openings = 0;  ///< appended, and not applied yet
        std::uint64_t next = 1;
    };
    [[nodiscard]] Cursor cursor(SourceId source) const {
        return source < cursors_.size() ? cursors_[source] : Cursor{};
    }

    std::uint64_t index_;
    std::int64_t time_ns_;
    std::vector<Cursor> cursors_;                                 // by source
    std::vector<GroupCopies> copies_;                             // the same
    std::map<std::string, std::uint32_t, std::less<>> openings_;  // by name, which may have no source yet
};

}  // namespace fulmar::sequencer
