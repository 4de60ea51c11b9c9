/// Stores a series of checkpoints. Each one records a place in the log, and the state of every source there.
///
/// A source's state is stored only at the checkpoints where it has changed, so an idle source costs nothing.
/// threads: single-threaded.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "sequencer/order/order_state.h"
#include "sequencer/order/place.h"

namespace fulmar::sequencer {

struct Checkpoint {
    Place place;
    std::int64_t term = 0;    ///< the term of the message before the place
    std::size_t sources = 0;  ///< the number of sources that had been opened by then
};

class CheckpointRun {
  public:
    /// spacing: the distance in bytes between checkpoints while few sources write.
    /// has_details: false if the run starts without a table of sources. It then keeps only places.
    CheckpointRun(std::int64_t spacing, bool has_details) : spacing_(spacing), has_details_(has_details) {}

    /// Appends a checkpoint. `order` is the state of the order at `position`.
    void add(const OrderState& order, std::int64_t position, std::int64_t term);
    /// The next checkpoint belongs before the first event that begins at or after this position.
    [[nodiscard]] std::int64_t due_at() const { return due_at_; }
    /// Removes the checkpoints before `position`, except for the last one of the run.
    void trim(std::int64_t position);

    [[nodiscard]] const std::deque<Checkpoint>& checkpoints() const { return checkpoints_; }
    [[nodiscard]] bool has_details() const { return has_details_; }
    /// Returns a source as it was at one of the checkpoints. `now` is the same source at any later time.
    [[nodiscard]] SourceState source_at(const Checkpoint& checkpoint, const SourceState& now) const;
    /// Returns the whole order at one of the checkpoints. `now` is the order at any later time.
    [[nodiscard]] OrderState order_at(const Checkpoint& checkpoint, const OrderState& now) const;
    /// The total number of rows, over all sources.
    [[nodiscard]] std::size_t rows() const;

  private:
    /// The fields of a source that change only when a writer opens or ends.
    struct Epoch {
        std::uint32_t number = 0;
        std::uint64_t previous = 0;
        std::uint64_t previous_index = 0;
        bool is_gone = false;
        bool is_halted = false;
        std::vector<Writer> writers;
        std::vector<std::uint64_t> fenced;

        [[nodiscard]] bool describes(const SourceState& source) const;
    };
    /// A source's state from `position` on.
    struct Row {
        std::int64_t position = 0;
        std::uint64_t sequence = 0;
        std::uint64_t index = 0;
        std::shared_ptr<const Epoch> epoch;
    };

    /// Appends a row if the source has changed since its last one. Returns whether it has.
    static bool add_row(std::vector<Row>& rows, const SourceState& source, std::int64_t position);

    std::int64_t spacing_;
    bool has_details_;
    std::int64_t due_at_ = 0;
    std::deque<Checkpoint> checkpoints_;
    std::vector<std::vector<Row>> rows_;  ///< by source, and then by position
};

}  // namespace fulmar::sequencer
