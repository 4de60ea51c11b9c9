/// Hears what every reader of a simulated sequencer is told, and says whether it can be right.
///
/// Observers are told the log itself. The oracle judges each entry when the first of them has it, by a model
/// of its own: indexes and times that go up, the term of the leader who wrote it, each writer's numbers
/// without hole or repetition, nothing from writers of older epochs. Whoever is told the same place again has
/// to be told the same, and so have gateways and applications. threads: one.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "fulmar/application.h"
#include "fulmar/sbe/decoder.h"
#include "sequencer/leader/control/operator_types.h"
#include "sequencer/order/schema.h"
#include "tests/sim/inbox_ledger.h"
#include "tests/sim/request_ledger.h"
#include "tests/sim/sequencer/sequencer_versions.h"
#include "tests/sim/sequencer/sequencer_votes.h"
#include "tests/sim/verdict.h"

namespace fulmar::sim {

class SequencerOracle {
  public:
    /// No entry of the log may name this replica. Without an opening it can write nothing.
    static constexpr std::string_view kCanary = "canary";

    struct Options {
        /// From this index on some replicas answer one byte more than others. 0: they are all alike.
        std::uint64_t differs_from = 0;
        bool holds_even = false;
        /// Returns the true time, if the members' clocks show it.  units: ns since 1970
        std::function<std::int64_t()> true_time_ns;
        /// The operator switches versions. Each output then begins with its version, and with 1 if it is of a
        /// skip.
        bool switches = false;
        std::uint64_t poison_from = 0;  ///< Replicas throw at the first input from this index on. 0: never.
        /// So many of four replicas have a running hash. If any has one, all compare their states often.
        std::uint64_t running_hashes = 0;
    };
    /// What an operator wants of the application, of one replica or of any.
    struct Command {
        sequencer::ControlCommand given;
        std::int64_t committed = 0;  ///< when it was given
    };

    /// committed: all that any member ever called committed.
    SequencerOracle(Verdict& verdict, const Options& options, std::function<std::int64_t()> committed)
        : verdict_(verdict),
          options_(options),
          committed_(std::move(committed)),
          votes_(options.holds_even) {}

    struct Counts {
        std::uint64_t opened = 0;
        std::uint64_t gone = 0;
        std::uint64_t refused = 0;
        std::uint64_t ticks = 0;
        std::uint64_t hashes = 0;
        std::uint64_t inputs = 0;
        std::uint64_t answers = 0;
        std::uint64_t published = 0;
        std::uint64_t diverged = 0;
        std::uint64_t read_ahead = 0;  ///< polls after which a replica was beyond the commit position
        std::uint64_t true_times = 0;  ///< timestamps that were compared with the true time
        std::uint64_t promoted = 0;    ///< operators' commands that were done
        std::uint64_t snapshots = 0;   ///< the same
    };

    // ---- what readers are told; `who`: for people

    /// An observer's next message of the log, and the position behind it. entry: how many it was told before.
    void on_log(
        const std::string& who, std::size_t entry, std::span<const std::byte> message, std::int64_t position);
    void on_message(const std::string& who, const Sequenced& message);
    /// An application's state behind an index.
    void on_state(const std::string& who, std::uint64_t index, std::uint64_t state);

    /// A replica takes a snapshot of the log up to this position.
    void on_snapshot(const std::string& who, std::int64_t position);
    void on_read_ahead() { ++counts_.read_ahead; }

    // ---- what operators do

    /// The leader says that it is done.
    void on_done(const Command& command);

    // ---- what writers do

    void on_sent(
        SourceId source, std::uint32_t epoch, std::uint64_t number, std::span<const std::byte> bytes);
    /// A gateway reads a message of its own in the order.
    void on_confirmed(const Sequenced& message, std::uint32_t epoch);
    /// It keeps its messages up to this number no more, since the log has them.
    void on_forgotten(const std::string& who, SourceId source, std::uint32_t epoch, std::uint64_t number);

    /// For who looks at a failed run.
    void note(const std::string& what) const {
        if (verdict_.verbose()) {
            verdict_.note(what);
        }
    }
    /// Of all that the log has, the first index that nobody has answered; 0: there is none.
    [[nodiscard]] std::uint64_t unanswered() const;
    /// All that was written is in the log, and answered.
    void check_end();

    [[nodiscard]] RequestLedger& requests() { return requests_; }
    [[nodiscard]] InboxLedger& inboxes() { return inboxes_; }
    [[nodiscard]] const Counts& counts() const { return counts_; }
    [[nodiscard]] const SequencerVotes& votes() const { return votes_; }
    [[nodiscard]] SequencerVersions& versions() { return versions_; }
    /// The application waits for an operator.
    [[nodiscard]] bool is_held() const { return votes_.held_at() != 0; }
    [[nodiscard]] std::int64_t committed() const { return committed_(); }
    [[nodiscard]] const Options& options() const { return options_; }
    [[nodiscard]] std::uint64_t index() const { return index_; }
    /// Entries that are known, and the position behind one of them.
    [[nodiscard]] std::size_t entries() const { return log_.size(); }
    [[nodiscard]] std::int64_t position_behind(std::size_t entry) const { return log_[entry].position; }
    /// In the order, for good.
    [[nodiscard]] std::uint64_t sequence(SourceId source, std::uint32_t epoch) const;

  private:
    struct Entry {
        std::int64_t position = 0;  // behind it
        std::uint64_t digest = 0;
        std::uint64_t index = 0;  // the last one before it
    };
    struct Source {
        std::string name;
        sequencer::SourceKind kind = sequencer::SourceKind::kGateway;
        std::uint32_t epoch = 0;
        std::uint64_t sequence = 0;
        std::uint64_t open_id = 0;       // of a gateway's last writer
        std::set<std::uint64_t> fenced;  // of those whose place another one took
        bool is_gone = false;
    };
    /// A writer's number, by source and epoch.
    using Tenure = std::pair<SourceId, std::uint32_t>;
    struct Forgotten {
        std::int64_t committed = 0;
        Tenure tenure;
        std::uint64_t number = 0;
        std::string who;
    };

    void judge(std::span<const std::byte> message);
    template <class M>
    void judge_event(std::span<const std::byte> message);
    void judge(const sbe::Decoder<sequencer::Batch>& batch, std::span<const std::byte> messages);
    void judge(const sbe::Decoder<sequencer::Opened>& event, std::span<const std::byte>);
    void judge(const sbe::Decoder<sequencer::Gone>& event, std::span<const std::byte>);
    void judge(const sbe::Decoder<sequencer::Refused>& event, std::span<const std::byte>);
    void judge(const sbe::Decoder<sequencer::Tick>& event, std::span<const std::byte>);
    void judge(const sbe::Decoder<sequencer::StateHash>& event, std::span<const std::byte>);
    void judge(const sbe::Decoder<sequencer::Diverged>& event, std::span<const std::byte>);
    void judge(const sbe::Decoder<sequencer::Snapshot>& event, std::span<const std::byte>);
    void judge(const sbe::Decoder<sequencer::Instruction>& event, std::span<const std::byte>);
    /// An application's answer: all behind the first difference are of the replicas that wrote that one.
    void judge_answer(const Sequenced& message);
    /// Whether the log has a snapshot, of either level, that is no older than the command.
    [[nodiscard]] bool has_snapshot_for(const Command& command);
    void judge_done(const Command& command);
    void judge_message(const Sequenced& message, const Source& source, std::uint32_t epoch);
    /// Numbers of a source that the log uses up here.
    [[nodiscard]] bool take(
        SourceId source, std::uint32_t epoch, std::uint64_t sequence, std::uint64_t count);
    void judge_forgotten(std::int64_t until);
    void judge_commands(std::int64_t until);
    /// Says that the log is wrong at its newest entry.
    void fail(const std::string& what);

    Verdict& verdict_;
    const Options options_;
    const std::function<std::int64_t()> committed_;
    RequestLedger requests_{verdict_};
    InboxLedger inboxes_{verdict_, committed_};
    SequencerVotes votes_;
    SequencerVersions versions_;
    std::size_t answer_length_ = 0;                  // behind the first difference; 0: there is none
    std::set<std::string> opened_;                   // the application's replicas that have written
    std::map<std::string, std::int64_t> snapshots_;  // of these, the newest one's position
    std::optional<std::uint64_t> kept_index_;        // of the newest snapshot that the members keep
    /// What is done, with what was committed when the operator heard so.
    std::deque<std::pair<std::int64_t, Command>> done_;
    std::vector<Entry> log_;
    std::int64_t term_ = 0;
    std::uint64_t index_ = 0;
    std::int64_t time_ns_ = 0;
    std::vector<Source> sources_;          // by id, from 1 on
    std::vector<std::uint64_t> messages_;  // digests by index, 0: nobody was told it
    std::map<std::uint64_t, std::pair<std::uint64_t, std::string>> states_;  // by index
    /// The keys are the index, the version and the kind. A version may go on for a while after its hand-over.
    std::map<std::tuple<SourceId, std::uint64_t, std::uint32_t, bool>, std::uint64_t> hashes_;
    std::map<Tenure, std::vector<std::uint64_t>> sent_;    // digests of bytes
    std::map<Tenure, std::vector<std::int64_t>> sent_ns_;  // the true times of those
    std::map<Tenure, std::uint64_t> sequenced_;
    std::map<std::uint64_t, bool> inputs_;  // by index: is it answered
    std::deque<Forgotten> forgotten_;
    Counts counts_;
};

}  // namespace fulmar::sim
