/// Compares the outputs of a build with those in the log, by cause (lib/decisions/0067).
///
/// Both come in the order of their causes, and the build's come first. So the log has all outputs of a cause
/// once it shows one of a later cause.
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
    /// No index before this one is compared.
    void begin_at(std::uint64_t index) { from_ = std::max(from_, index); }
    /// The number of the build's first output that the log has neither matched nor passed.
    [[nodiscard]] std::uint64_t first_unmatched() const {
        return own_.first() + std::min(seen_, own_count());
    }

    /// The build receives this message.
    void on_input(const Sequenced& message);
    void on_logged(const Outbox::Message& logged);
    /// The log has a refusal at `index` in place of an output. Returns the build's output that would be
    /// refused too, if there is one.
    [[nodiscard]] std::optional<Outbox::Message> on_refused(std::uint64_t index, std::size_t max_length);
    void on_state(std::uint64_t index, std::uint64_t own_hash, std::uint64_t logged_hash);
    /// `failure` is empty if the build's own snapshot has passed its check.
    void on_snapshot(std::uint64_t index, const std::string& failure);

    [[nodiscard]] const Findings& findings() const { return findings_; }
    /// Whether the log has shown all outputs of the causes up to `to`.
    [[nodiscard]] bool is_finished() const { return cause_ > to_; }
    /// The number of the build's outputs that the log has not reached.
    [[nodiscard]] std::uint64_t cut_off() const {
        return dropped_ + own_.size() - std::min(seen_, own_count());
    }

  private:
    [[nodiscard]] bool is_compared(std::uint64_t index) const { return index >= from_ && index <= to_; }
    /// The number of the build's outputs for the present cause.
    [[nodiscard]] std::uint64_t own_count() const;
    void advance_to(std::uint64_t cause);
    /// The log has no more outputs for the present cause.
    void settle();
    [[gnu::cold]] void note_difference(std::uint64_t equal);
    /// Counts a difference, and returns whether it is kept.
    bool count(Findings::Difference difference);

    Outbox& own_;
    Outbox inputs_;  // `to` is the writer, and `cause` is the index
    std::uint64_t from_ = 0;
    const std::uint64_t to_;
    Findings findings_;
    std::uint64_t dropped_ = 0;
    std::uint64_t refused_ = 0;  // the number of the build's last output that was refused

    std::uint64_t cause_ = 0;  // the present one
    std::uint64_t seen_ = 0;   // its outputs in the log so far
    bool differs_ = false;
    std::optional<std::size_t> kept_;  // its place in findings_.first
};

}  // namespace fulmar::sequencer
