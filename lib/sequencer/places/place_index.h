/// A member's sparse in-memory index of its log. It finds the checkpoint before a given message index, time
/// or position. It also records where leadership terms and gateways' epochs end, for checking readers'
/// histories and bookmarks.
///
/// The index is built in parts, called stretches. The newest stretch begins where the member started, and
/// grows as entries are applied. Each older stretch begins at a snapshot or at the log's beginning, and a
/// background scan fills it in (index_rebuild.h).
/// threads: single-threaded.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "sequencer/order/place_schema.h"
#include "sequencer/places/checkpoint_run.h"

namespace fulmar::sequencer {

class PlaceIndex {
  public:
    struct Stretch {
        CheckpointRun run;
        std::int64_t scanned_until = 0;  ///< The run has every checkpoint before this position.
    };
    /// The key is the position at which a stretch began. A purge does not change the key.
    using Stretches = std::map<std::int64_t, Stretch>;

    /// A checkpoint and its run. The pointers are valid until the next change of the index.
    struct Hit {
        std::int64_t stretch = 0;
        const CheckpointRun* run = nullptr;
        const Checkpoint* checkpoint = nullptr;
        /// If set, the log up to this position is not scanned yet, and may yield a closer checkpoint.
        std::optional<std::int64_t> unscanned_until{};
    };
    /// The terms that the message before a position may have.
    struct TermRange {
        std::int64_t lowest = 0;
        std::int64_t highest = INT64_MAX;
    };

    /// Where a leadership term ends in the log.
    struct TermEnd {
        std::int64_t position = 0;  ///< after the term's events, and at or before those of later terms
        std::uint64_t index = 0;    ///< the last index before `position`
    };

    /// `spacing` is the distance between checkpoints, as for CheckpointRun.
    explicit PlaceIndex(std::int64_t spacing) : spacing_(spacing) {}

    [[nodiscard]] std::int64_t spacing() const { return spacing_; }
    [[nodiscard]] const Stretches& stretches() const { return stretches_; }
    /// Returns the stretch that began at `begin`, or null if there is none or it has been purged.
    [[nodiscard]] Stretch* stretch(std::int64_t begin);
    /// The position at which the live run began. It is empty before the first call of mark().
    [[nodiscard]] std::optional<std::int64_t> live_from() const { return live_from_; }

    /// Adds a checkpoint to the live run if one is due, and returns the position at which the next one is
    /// due. Call this also before the first event of each term.
    std::int64_t mark(const OrderState& order, std::int64_t position, std::int64_t term);
    /// Begins a stretch with the order's state from a snapshot, unless such a stretch already begins at
    /// `position`.
    void add_anchor(const OrderState& order, std::int64_t position, std::int64_t term);
    /// Begins a stretch that has no table of sources, and no checkpoint yet.
    void add_bare(std::int64_t position);
    /// Returns the position up to which a stretch is still to be scanned, or nothing.
    [[nodiscard]] std::optional<std::int64_t> unscanned_until(std::int64_t stretch) const;
    /// Forgets everything before `position`, where the log now begins.
    void trim(std::int64_t position);

    /// Returns the last checkpoint before `value`, which is interpreted as `by` says.
    [[nodiscard]] std::optional<Hit> find(LocateBy by, std::int64_t value, bool needs_details) const;

    void note_term(std::int64_t term, std::int64_t base) { terms_[base] = term; }
    /// Returns the range of terms that the message before `position` may have. It is exact only for scanned
    /// log before the live run.
    [[nodiscard]] TermRange terms_before(std::int64_t position) const;
    void note_term_end(std::int64_t term, const TermEnd& end) { term_ends_[term] = end; }
    /// Returns nothing if the term has not ended, if the log never had it, or if the index does not cover its
    /// end.
    [[nodiscard]] std::optional<TermEnd> term_end(std::int64_t term) const;
    /// The term of the last call of mark().
    [[nodiscard]] std::int64_t live_term() const { return live_term_; }

    /// Records the end of a gateway's epoch. `event` begins at `position`, and must not be applied to `order`
    /// yet.
    void note_opening(const OrderState& order, const sbe::Decoder<Opened>& event, std::int64_t position);
    /// Returns the last sequence number of a gateway's epoch that has ended, if the index covers that end.
    [[nodiscard]] std::optional<std::uint64_t> last_sequence(SourceId gateway, std::uint32_t epoch) const;
    /// Returns the position of the opening that has begun a gateway's epoch, if the index covers it.
    [[nodiscard]] std::optional<std::int64_t> epoch_begin(SourceId gateway, std::uint32_t epoch) const;

  private:
    struct EpochEnd {
        std::int64_t position = 0;
        std::uint64_t sequence = 0;
    };

    [[nodiscard]] const Checkpoint* find_in(const CheckpointRun& run, LocateBy by, std::int64_t value) const;

    const std::int64_t spacing_;
    std::int64_t log_begin_ = 0;
    std::optional<std::int64_t> live_from_;
    std::int64_t live_term_ = 0;
    Stretches stretches_;
    std::map<std::int64_t, std::int64_t> terms_;  ///< maps a term's first position to the term
    std::map<std::int64_t, TermEnd> term_ends_;   ///< by term
    std::map<std::pair<SourceId, std::uint32_t>, EpochEnd> epoch_ends_;
};

}  // namespace fulmar::sequencer
