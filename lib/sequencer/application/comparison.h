/// Compares the outputs of a build under test with the outputs that the log holds for its application, and
/// collects the differences (lib/decisions/0067).
///
/// Outputs are matched by their cause, which is the index of the event that they answer. The build's outputs
/// and the logged ones both arrive sorted by cause, and the build's arrive first. So all outputs of one cause
/// can be compared once the log shows an output of a later cause.
/// threads: one owner. After a warm-up it allocates only for the differences that it keeps.
/// bounds: kWaitingMax and kWaitingBytesMax, for inputs and for outputs. The oldest ones are dropped.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "fulmar/rehearsal.h"
#include "sequencer/order/outbox.h"

namespace fulmar::sequencer {

class Comparison {
  public:
    static constexpr std::uint64_t kWaitingMax = std::uint64_t{1} << 21;
    static constexpr std::size_t kWaitingBytesMax = std::size_t{128} << 20;

    /// The build adds its outputs to `own`, and the comparison releases them. No index after `to` is
    /// compared.
    Comparison(Outbox& own, std::uint64_t to) : own_(own), to_(to) {}
    /// Excludes the indexes before this one from the comparison.
    void begin_at(std::uint64_t index) { from_ = std::max(from_, index); }
    /// The sequence number of the build's first output that the log has neither matched nor passed.
    [[nodiscard]] std::uint64_t first_unmatched() const {
        return own_.first() + std::min(seen_, own_count());
    }

    /// Keeps a message that the build receives, so that a difference can show the input that caused it.
    void on_input(const Sequenced& message);
    /// Takes the application's next output from the log.
    void on_logged(const Outbox::Message& logged);
    /// The log has a refusal at `index` in place of an output. Returns the build's output that would be
    /// refused too, if there is one.
    [[nodiscard]] std::optional<Outbox::Message> on_refused(std::uint64_t index, std::size_t max_length);
    void on_state(std::uint64_t index, std::uint64_t own_hash, std::uint64_t logged_hash);
    /// Counts a check of the build's own snapshot. `failure` is empty if the check has passed.
    void on_snapshot(std::uint64_t index, const std::string& failure);

    [[nodiscard]] const Findings& findings() const { return findings_; }
    /// Whether the log has shown all outputs of the causes up to `to`.
    [[nodiscard]] bool is_finished() const { return cause_ > to_; }
    /// How many of the build's outputs were not compared, because they were dropped or are still waiting.
    [[nodiscard]] std::uint64_t cut_off() const {
        return dropped_ + own_.size() - std::min(seen_, own_count());
    }

  private:
    [[nodiscard]] bool is_compared(std::uint64_t index) const { return index >= from_ && index <= to_; }
    /// How many outputs the build has for the current cause.
    [[nodiscard]] std::uint64_t own_count() const;
    void advance_to(std::uint64_t cause);
    /// Completes the current cause. An output of the build that the log lacks is a difference.
    void settle();
    [[gnu::cold]] void note_difference(std::uint64_t equal);
    /// Counts a difference, and returns whether the findings have room for its details.
    bool count(Findings::Difference difference);

    Outbox& own_;
    Outbox inputs_;  // `to` is the writer, and `cause` is the index
    std::uint64_t from_ = 0;
    const std::uint64_t to_;
    Findings findings_;
    std::uint64_t dropped_ = 0;
    std::uint64_t refused_ = 0;  // the sequence number of the build's last output that was refused

    std::uint64_t cause_ = 0;  // the cause that is being compared
    std::uint64_t seen_ = 0;   // how many of its outputs the log has shown
    bool differs_ = false;
    std::optional<std::size_t> kept_;  // the place of its difference in findings_.first
};

}  // namespace fulmar::sequencer
