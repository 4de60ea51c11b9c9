/// Follows the committed log on the members' disks, across recoveries and restores, and judges by it.
///
/// - A required application can be rebuilt from any quorum: every quorum has its newest snapshot, and every
///   voter has the log after it. Each kept snapshot holds the true state.
/// - Nothing is released or purged that a claim covers.
/// - Every state that a replica loads or reaches is that of the present history.
/// - A restore equals the original up to its index.
/// - A place that a member finds is a place of the log, and lies before what was asked for.
/// - Each input is handled by the version that was active at its index.
/// - "Live" and "the end" include all that was committed when the reader began.
///
/// threads: one.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "fulmar/sequencer.h"
#include "sequencer/order/rebuild.h"
#include "sequencer/state/member_order.h"
#include "tests/sim/cluster_host.h"
#include "tests/sim/history/history_world.h"
#include "tests/sim/history_disk.h"
#include "tests/sim/inbox_ledger.h"
#include "tests/sim/request_ledger.h"
#include "tests/sim/sequencer/sequencer_versions.h"
#include "tests/sim/verdict.h"

namespace fulmar::sim {

/// The state of a simulated application. It is a sum, so that the oracle can compute it for any range of
/// inputs.
struct Tally {
    static constexpr std::uint64_t kMark = 0x7a11'7a11'5eed'c0de;

    struct Answer {
        std::uint32_t sum = 0;
        std::uint16_t version = 0;
        std::uint16_t is_of_skip = 0;
    };

    std::uint64_t mark = kMark;  ///< The oracle finds the state in a snapshot's file by this.
    std::uint64_t first = 0;     ///< the index of the first input, or 0
    std::uint64_t last = 0;
    std::uint64_t sum = 0;

    [[nodiscard]] static std::uint64_t weight(const Sequenced& input);
};

class HistoryOracle {
  public:
    /// The application that answers.
    static constexpr std::string_view kRequired = "engine";

    using Hosts = std::vector<std::unique_ptr<ClusterHost>>;
    struct Told {
        std::string who;
        std::string application;
        Tally state;
        std::uint32_t version = 0;  ///< as which it has handled its last input; 0 is not judged
    };
    /// What was committed at some time.
    struct Moment {
        int cuts = 0;  ///< recoveries and restores until then
        std::int64_t position = 0;
        std::uint64_t index = 0;
    };

    /// Judges the outputs and the rules of an application that does more than answer each input once.
    class Model {
      public:
        virtual ~Model() = default;
        /// The log is told again from its beginning.
        virtual void on_rewind() = 0;
        virtual void on_message(const Sequenced& message) = 0;
        /// This index is no message.
        virtual void on_index(std::uint64_t index, std::int64_t time_ns) = 0;
        virtual void on_change(const sequencer::RuleChange& change) = 0;
    };

    HistoryOracle(Verdict& verdict, const Hosts& hosts, std::int64_t log_max, HistoryWorldResult& result)
        : verdict_(verdict), hosts_(hosts), log_max_(log_max), result_(result) {}

    /// The model takes the place of versions().
    void judge_outputs_by(Model& model) { model_ = &model; }
    /// Reads what has been committed since, and judges what has waited for it.
    void follow();
    void check_disks();
    /// Fails unless the member's disk has the committed log in [begin, end).
    void check_bytes(ClusterHost& host, std::int64_t begin, std::int64_t end, const std::string& when);
    struct Copy {
        std::int64_t end = -1;  ///< of the committed log that the directory has
        std::int64_t usable_end =
            -1;  ///< the last position at which it has a start for the required application
    };
    [[nodiscard]] Copy copy_in(MemberDirectory directory, std::int64_t limit = INT64_MAX) const;
    /// Returns the last term of the committed log before this position.
    [[nodiscard]] raft::Term term_at(std::int64_t position) const;

    /// The disk of this member is lost, or it is promoted with a new one.
    void set_replacing(raft::MemberId member, bool is_replacing);
    [[nodiscard]] const std::set<raft::MemberId>& replacing() const { return replacing_; }
    /// A host is a member from its first promotion until its removal.
    void set_member(raft::MemberId host, bool is_member);
    [[nodiscard]] bool is_member(raft::MemberId host) const { return !outside_.contains(host); }

    /// The members are down. The next history shares the log up to `position`, and may share more.
    void on_recovered(ClusterHost& survivor, std::int64_t position);
    /// Precedes on_recovered() if the other members are kept or given up, and not replaced. `survivor` is the
    /// only member then, and its log ends at `position`.
    void on_taken_over(raft::MemberId survivor, std::int64_t position);
    /// The members' disks hold a restore to `index`, which has copied the log in [begin, cut).
    void on_restored(std::uint64_t index, std::int64_t begin, std::int64_t cut);

    /// Whether a reader that began before the last cut has taken this message from the log that was cut off.
    /// It may still have such messages in its buffers.
    [[nodiscard]] bool is_cut_off(const Sequenced& message, const Moment& began) const {
        return is_cut_off(message.index, Tally::weight(message), began);
    }
    [[nodiscard]] bool is_cut_off(std::uint64_t index, std::uint64_t weight, const Moment& began) const {
        const auto found = cut_off_.find(index);
        return began.cuts < cuts_ && found != cut_off_.end() && found->second == weight;
    }
    void on_state(Told told) { told_.push_back(std::move(told)); }
    void on_live(const std::string& who, Moment started, std::uint64_t index);
    void on_end(Moment asked, std::int64_t position);
    void on_found(std::uint64_t wanted, const sequencer::Place& place);
    void on_gone(std::uint64_t wanted);
    /// `opened` is the first bookmark of the new run.
    void on_survived(const Bookmark& bookmark, const Gateway::Survived& survived, const Bookmark& opened);
    /// Whether a gateway has opened after a cut, with the members' answers from before it.
    [[nodiscard]] bool has_cut_opening() const { return has_cut_opening_; }

    [[nodiscard]] const sequencer::Claims& claims() const { return log_.state->claims(); }
    /// Returns the required application's source, or null.
    [[nodiscard]] const sequencer::SourceState* engine() const { return log_.state->order().find(kRequired); }
    [[nodiscard]] std::uint64_t index() const { return log_.state->order().index(); }
    /// Whether a restore has gone back to before the bookmark's history began.
    [[nodiscard]] bool is_undone(const Bookmark& bookmark) const;
    [[nodiscard]] Moment now() const { return {cuts_, end(), index()}; }
    [[nodiscard]] RequestLedger& requests() { return requests_; }
    [[nodiscard]] InboxLedger& inboxes() { return inboxes_; }
    [[nodiscard]] SequencerVersions& versions() { return log_.versions; }
    [[nodiscard]] std::int64_t end() const {
        return log_.entries.empty() ? 0 : log_.entries.back().message.end;
    }
    [[nodiscard]] const std::vector<cluster::Branch>& branches() const { return log_.branches; }
    [[nodiscard]] std::uint64_t last_input() const {
        return log_.sums.empty() ? 0 : log_.sums.rbegin()->first;
    }
    /// Returns the first input without an answer, or 0.
    [[nodiscard]] std::uint64_t unanswered() const { return log_.open.empty() ? 0 : *log_.open.begin(); }
    [[nodiscard]] std::uint64_t digest() const { return log_.digest; }

  private:
    struct Entry {
        MemberDirectory::Message message;
        std::uint64_t index = 0;  ///< the last one up to its end
    };
    /// All that follows from the entries.
    struct Log {
        std::vector<Entry> entries;
        std::unique_ptr<sequencer::MemberOrder> state = std::make_unique<sequencer::MemberOrder>();
        std::vector<cluster::Branch> branches;
        std::vector<std::uint64_t> branch_indexes;       ///< the last index before each branch
        std::map<std::uint64_t, std::uint64_t> sums;     ///< by the index of an input: the weights up to it
        std::map<std::uint64_t, std::uint64_t> weights;  ///< of all messages, by index
        std::set<std::uint64_t> open;                    ///< inputs without an answer
        std::set<std::string> seen_snapshots;
        /// Those of the required application, by the position from which the log lists them.
        std::map<std::int64_t, std::vector<sequencer::RebuildStart>> starts;
        std::vector<std::int64_t> backup_positions;
        SequencerVersions versions;
        std::uint64_t digest = 0;
    };
    struct Restored {
        std::uint64_t index = 0;
        std::map<std::uint64_t, std::uint64_t> weights;  ///< of the original, up to the index
    };

    /// Returns the highest position that any member has called committed, in any history.
    [[nodiscard]] std::int64_t committed() const;
    void add(MemberDirectory::Message message);
    void add_message(const Sequenced& message);
    void add_change(const sequencer::RuleChange& change);
    void add_branch(const cluster::Branch& branch);
    void rewind(std::int64_t position);
    void check_release(std::int64_t released_before);
    void check_new_snapshots();
    /// Returns the content if a disk has it. It fails if some quorum lacks it.
    std::optional<std::vector<std::byte>> check_holders(const sequencer::KeptSnapshot& snapshot);
    [[nodiscard]] std::int64_t released() const;
    /// Returns the first position from which the member can rebuild its state, or INT64_MAX.
    [[nodiscard]] static std::int64_t first_start_of(ClusterHost& host, std::int64_t durable);
    void check_log_of(ClusterHost& host);
    /// Returns what is wrong with a state that has handled all inputs up to `index`, or nothing.
    [[nodiscard]] std::string fault_of(
        std::string_view application, const Tally& state, std::uint64_t index) const;
    [[nodiscard]] std::uint64_t sum_up_to(std::uint64_t index) const;
    void judge_found(std::uint64_t wanted, const sequencer::Place& place);
    void count(HistoryCount what) {
        if (!is_rewinding_) {
            result_.count(what);
        }
    }

    Verdict& verdict_;
    const Hosts& hosts_;
    const std::int64_t log_max_;
    HistoryWorldResult& result_;
    Model* model_ = nullptr;
    RequestLedger requests_{verdict_};
    InboxLedger inboxes_{verdict_, [this] { return committed(); }};
    Log log_;
    bool is_rewinding_ = false;
    bool is_branching_ = false;         // from a recovery or a restore until its history has begun
    std::optional<Restored> restored_;  // until its history has begun
    std::set<raft::MemberId> replacing_;
    std::set<raft::MemberId> outside_;
    std::int64_t taken_over_at_ = -1;
    std::set<std::string> lost_with_disks_;  // snapshots that had not reached the survivor of a recovery
    /// A survivor that was catching up has begun where the log was released by an entry that it never got.
    std::int64_t released_beyond_cut_ = 0;
    int cuts_ = 0;
    std::map<std::uint64_t, std::uint64_t> cut_off_;  // the weights of the messages that the last cut took
    std::deque<Told> told_;
    std::deque<std::pair<std::uint64_t, sequencer::Place>> found_;
    bool has_cut_opening_ = false;
};

}  // namespace fulmar::sim
