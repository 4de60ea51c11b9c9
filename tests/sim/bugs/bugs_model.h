/// What a sound application would have written into the committed log.
///
/// The model handles an event only when the log has its output. Until then a skip or a switch may still
/// reach back to that event. Each output holds the state, which depends on all versions, skips and timers.
/// threads: one.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/digest.h"
#include "tests/sim/bugs/bugs.h"
#include "tests/sim/bugs/bugs_counts.h"
#include "tests/sim/history/history_oracle.h"

namespace fulmar::sim {

/// The application's rules. Each input and each timer makes a new link, and writes it.
struct Chain {
    struct Output {
        std::uint64_t link = 0;   ///< It is 0 in an output that only a bug writes.
        std::uint64_t noise = 0;  ///< Only a bug sets it.
    };

    [[nodiscard]] static std::uint64_t next(
        std::uint64_t link, std::uint64_t event, std::uint32_t version, bool is_skipped) {
        return base::digest(is_skipped ? ~event : event, base::digest(version, link)) | 1;
    }
    /// Some inputs set a timer. Its number is its deadline.
    [[nodiscard]] static std::optional<std::int64_t> deadline(std::uint64_t weight, std::int64_t time_ns) {
        return weight % 7 == 0 ? std::optional(time_ns + milliseconds(30).ns) : std::nullopt;
    }
};

class ChainModel final : public HistoryOracle::Model {
  public:
    ChainModel(Verdict& verdict, const Bugs& bugs, BugCounts& counts)
        : verdict_(verdict), bugs_(bugs), counts_(counts) {}

    void on_rewind() override { log_ = {}; }
    void on_message(const Sequenced& message) override;
    void on_index(std::uint64_t index, std::int64_t time_ns) override;
    void on_change(const sequencer::RuleChange& change) override;

    [[nodiscard]] std::uint32_t active() const { return version_at(UINT64_MAX); }
    [[nodiscard]] std::uint64_t link() const { return log_.link; }
    /// Returns the first index whose output the log lacks, or 0.
    [[nodiscard]] std::uint64_t owed();

  private:
    struct Event {
        std::uint64_t index = 0;
        std::int64_t time_ns = 0;
        std::optional<std::uint64_t> weight{};  ///< of an input
        bool is_skipped = false;
        std::set<std::int64_t> skipped_timers{};
    };
    struct Log {
        std::deque<Event> events;  ///< one for each index that is not handled to its end
        std::set<std::int64_t> timers;
        std::vector<std::pair<std::uint64_t, std::uint32_t>> switches;  ///< the version after an index
        std::uint64_t link = 0;
        std::uint64_t last_cause = 0;
    };

    [[nodiscard]] std::uint32_t version_at(std::uint64_t index) const;
    [[nodiscard]] bool is_timer_next() const;
    void handle_next();
    void judge_output(const Sequenced& message);
    void on_skip(const sequencer::RuleChange& change);
    void on_switch(const sequencer::RuleChange& change);

    Verdict& verdict_;
    const Bugs& bugs_;
    BugCounts& counts_;
    Log log_;
};

}  // namespace fulmar::sim
