/// One member's part in the consensus, without I/O: it is told what arrived, what became durable and what
/// time it is, and says what to send, to keep and to do.
///
/// The log is a stream of bytes that the leader publishes and everybody records; bytes never pass through
/// here. Positions do, and each is the end of a whole message. What the log itself says about the consensus,
/// where terms begin and who the members are, is read out of it by who records it and told with LogUpdate, so
/// that a log can be judged by its own bytes after any crash.
///
/// Beside the log a member keeps State, which is small and changes with elections alone.
///
/// One turn of the owner:
///   step(message), on_log(...), on_state_durable(...), tick(now) ... as it comes;
///   then ready(), and
///     keep `state` (if there is one), in the background;
///     do `order` (if there is one);
///     send each message once the state it waits for is durable.
/// Orders come one at a time: the next is not given before the answer to the one before.
///
/// - kStop: append nothing more, whether following or leading. Answer on_stopped with the end of what was
///   appended, once that is durable. While owes_tail(), that end includes all that was published.
/// - kTruncate: cut the log to `position`, durably. Answer on_truncated.
/// - kLead: append the new-leadership-term event of `term` at `position`, then what clients send. No answer:
///   its bytes come with on_log.
/// - kFollow: append what the leader of `term` has from `position` on: the past from its files, then live.
/// - kInstall: the leader's log begins at `position`, behind the end of ours. Install a snapshot, then start
///   again with the log that belongs to it. Where the leader learns more of its own log before that is done,
///   kTruncate or kFollow comes instead.
///
/// threads: one owner.  errors: a message that cannot be is ignored; what the owner must not do is asserted.
/// source: Ongaro, "Consensus: Bridging Theory and Practice": 3 (Raft), 4 (membership), 6.4 (reads), 9.6
/// (pre-vote), 3.10 (transfer); over bytes as in Aeron Cluster.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "base/prng.h"
#include "fulmar/result.h"
#include "fulmar/time.h"
#include "raft/membership.h"
#include "raft/message.h"
#include "raft/term_table.h"
#include "raft/types.h"

namespace fulmar::raft {

/// What a member has promised. It is durable before anybody hears of it.
struct State {
    Term term = 0;
    MemberId voted_for = kNobody;

    bool operator==(const State&) const = default;
};

/// What was found on disk when the member started.
struct LogFacts {
    TermTable terms;
    /// By position, the first at or before the beginning of the log; at least one.
    std::vector<MembershipEntry> memberships;
    std::int64_t end = 0;     ///< of what is durable
    std::int64_t commit = 0;  ///< known to be, from a snapshot
};

struct Options {
    MemberId id = 0;
    DiskId disk;
    Durability durability = Durability::kQuorum;
    /// A follower that hears nothing for this long asks for an election. It waits up to half of it more: by
    /// its place among the followers at first, and by a draw in further attempts. A leader that hears of no
    /// quorum for this long is none.
    Duration election_timeout = milliseconds(100);
    Duration heartbeat_interval = milliseconds(20);
    /// Slow disks make an election last longer than its timeout, by up to this.
    Duration patience_max = seconds(300);
};

/// What was appended since the last one.
struct LogUpdate {
    std::int64_t end = 0;      ///< of a leader: of what it published; of a follower: of what it received
    std::int64_t durable = 0;  ///< survives a power cut; at most `end`
    std::span<const TermEntry> terms{};
    std::span<const MembershipEntry> memberships{};
};

struct Order {
    enum class Kind : std::uint8_t { kStop, kTruncate, kLead, kFollow, kInstall };
    Kind kind = Kind::kStop;
    Term term = 0;
    MemberId leader = kNobody;
    std::int64_t position = 0;
};

/// A read may be answered by a service that has applied the log up to `position`; −1: this member cannot say.
struct ReadAnswer {
    std::uint64_t id = 0;
    std::int64_t position = -1;
};

struct Ready {
    struct Keep {
        std::uint64_t number = 0;
        State state;
    };
    std::optional<Keep> state;
    std::optional<Order> order;
    std::vector<Message> messages;
    std::vector<ReadAnswer> reads;
};

class Node {
  public:
    Node(const Options& options, const State& state, LogFacts log, std::uint64_t seed, Instant now);

    void tick(Instant now);
    /// Returns when time alone next changes something. An owner that sleeps calls tick() by then.
    [[nodiscard]] Instant next_due() const;
    void step(const Message& message, Instant now);
    void on_state_durable(std::uint64_t number);
    void on_log(const LogUpdate& update);
    void on_stopped(std::int64_t end);
    void on_truncated();
    /// Whether this voter follows a leader whose heartbeat is overdue, and the election timeout has not
    /// passed.
    [[nodiscard]] bool is_leader_late() const {
        return role_ != Role::kLeader && role_ != Role::kLearner && hears_a_leader(now_) &&
               now_ >= leader_late_at();
    }
    /// The network reports that the leader cannot be reached. If the leader is late as well, this member
    /// campaigns and votes without waiting for the election timeout. A false report costs at most an
    /// election.
    void on_leader_unreachable();
    /// Returns whether this member leads, or has heard from its leader within the election timeout.
    [[nodiscard]] bool hears_leader() const { return hears_a_leader(now_); }
    /// While this is set, the member waits longer than any other before it asks for votes. It still
    /// campaigns, because it may be the only one that can win.
    void campaign_last(bool is_last) {
        campaigns_last_ = is_last;
        take_place();
    }
    /// While this is set, the member asks for no votes. It still votes and follows, and a leader goes on.
    void stand_aside(bool stands_aside) { stands_aside_ = stands_aside; }
    /// `from`, as the leader of `term`, wants `successor` to campaign first when it falls silent. This only
    /// moves a timer.
    void on_successor(MemberId from, Term term, MemberId successor);
    /// Returns the term that this member will probably lead soon, or 0. It asks for votes in that term, or is
    /// first in line after a leader that has missed two heartbeats.
    [[nodiscard]] Term term_in_sight() const;
    /// Of a log that was read from a snapshot on: the terms that begin before that, from `begin` on.
    void on_older_terms(std::int64_t begin, const std::vector<TermEntry>& older) {
        terms_.extend(begin, older);
        lacks_terms_ = false;
    }
    /// A follower's log ends before the terms here begin: older ones would tell what it has in common with
    /// ours.
    [[nodiscard]] bool lacks_terms() const { return lacks_terms_; }

    /// From now on this member, when it leads, lets followers commit by themselves where that is safe. Every
    /// member must know Heartbeat::pledged.
    void allow_follower_commit() { may_pledge_ = true; }
    /// Whether the leader has said that its two followers commit by themselves, and there is no learner.
    [[nodiscard]] bool do_followers_commit() const {
        return leads_ ? all_commit_by_ == membership_position()
                      : leader_pledged_ > 0 && membership().members.size() == 3 && membership().voters() == 3;
    }
    /// Returns whether followers may have committed all that this member has published as a leader, and its
    /// log has not stopped since.
    [[nodiscard]] bool owes_tail() const { return owes_tail_; }
    /// Moves commit() as far as the inputs so far allow, and returns it. ready() does that too, but an owner
    /// may have something more urgent to do with the position than to send messages.
    std::int64_t settle_commit();

    /// Moves into `out` what is to be done; true if there is something. Otherwise `out` is not to be read.
    bool ready(Ready& out) { return has_news_ && (has_news_ = collect(out)); }

    /// Whether a leader may append this membership now. It holds once on_log tells of it.
    /// errors: one line saying why not.
    [[nodiscard]] Status may_propose(const Membership& next) const;
    /// Hands over to `to`: no command should be appended until role() or transfer_target() changes.
    /// errors: one line saying why not.
    [[nodiscard]] Status transfer(MemberId to);
    [[nodiscard]] MemberId transfer_target() const { return transfer_to_; }
    /// A leader that cannot go on as one: the members elect anew, and may elect it again.
    void step_down();
    /// Asks up to where a service must have applied the log to answer a read that came before this call.
    /// `published` is the end of the last message that a leader has sent, if on_log has yet to tell of it.
    void read(std::uint64_t id, std::int64_t published = 0);

    [[nodiscard]] const DiskId& disk() const { return options_.disk; }
    [[nodiscard]] Role role() const { return role_; }
    [[nodiscard]] Term term() const { return state_.term; }
    [[nodiscard]] MemberId leader() const { return leader_; }
    /// Of a candidate, and of a leader from its election: who is for it.
    [[nodiscard]] const std::vector<MemberId>& votes() const { return votes_; }
    /// Applying is allowed up to here. Never falls.
    [[nodiscard]] std::int64_t commit() const { return commit_; }
    /// Returns the commit position that a follower has heard from its leader. Its own log may end before it.
    [[nodiscard]] std::int64_t leader_commit() const { return leader_commit_; }
    [[nodiscard]] std::int64_t log_end() const { return log_end_; }
    [[nodiscard]] std::int64_t durable() const { return durable_; }
    [[nodiscard]] const State& state() const { return state_; }
    /// Returns how long the last State has taken to become durable, or the present one if that is longer.
    [[nodiscard]] Duration store_time() const {
        return is_storing() ? std::max(store_time_, now_ - storing_since_) : store_time_;
    }
    /// Returns how long this member waits for the others' disks. It is the election timeout if its own is
    /// quick.
    [[nodiscard]] Duration disks_patience() const;
    [[nodiscard]] const TermTable& terms() const { return terms_; }
    /// The last of the log.
    [[nodiscard]] const Membership& membership() const { return memberships_.back().membership; }
    [[nodiscard]] std::int64_t membership_position() const { return memberships_.back().position; }
    /// Returns all that the log has named since this member's start, the oldest first.
    [[nodiscard]] std::span<const MembershipEntry> memberships() const { return memberships_; }
    /// Its leader had acknowledgements of this disk up to here, for committed bytes that it does not hold: it
    /// was put back to an older state, or its syncs do nothing. The member neither votes nor campaigns until
    /// it has them again. 0: nothing is missing.
    [[nodiscard]] std::int64_t missing_until() const { return missing_until_; }
    /// What a leader has from a member, on the disk by which it counts; −1: nothing yet.
    [[nodiscard]] std::int64_t acknowledged_by(MemberId id) const;

  private:
    /// What a leader knows of a member.
    struct Progress {
        std::int64_t position = -1;
        std::int64_t early = -1;  ///< acknowledged before the leader had recorded as much itself
        std::int64_t kept = 0;    ///< of earlier acknowledgements, what is committed
        std::uint64_t round = 0;
        Instant heard{};
        Instant told{};  ///< when it last got a heartbeat as a learner that lags
        DiskId disk;
    };
    struct Read {
        std::uint64_t id = 0;
        std::uint64_t round = 0;
        std::int64_t position = -1;  ///< until the term's first commit
    };
    enum class Log : std::uint8_t {
        kStill,       ///< nobody appends
        kAppending,   ///< ordered to lead or to follow
        kStopping,    ///< ordered to stop
        kTruncating,  ///< ordered to cut
    };
    /// How far a follower is in finding out what its log has in common with the leader's.
    enum class Match : std::uint8_t { kAsking, kFound, kForeign, kInstalling };

    // node.cc
    [[nodiscard]] bool collect(Ready& out);
    [[nodiscard]] bool counts() const { return membership().is_voter(options_.id, options_.disk); }
    [[nodiscard]] bool is_voter(const Message& message) const {
        return membership().is_voter(message.from, message.disk);
    }
    /// By the last membership or by one since the last that is committed: who is being removed may be the
    /// only one with a log long enough, and leads until it is.
    [[nodiscard]] bool may_campaign() const;
    [[nodiscard]] Role resting_role() const { return may_campaign() ? Role::kFollower : Role::kLearner; }
    [[nodiscard]] bool is_storing() const { return state_durable_ < state_number_; }
    void change_state(Term term, MemberId voted_for);
    void become_follower(Term term, MemberId leader, Instant now);
    /// After a change of membership.
    void take_role();
    void withdraw();
    void cut_tables(std::int64_t end);
    void stop_log();
    template <class Body>
    void send(MemberId to, Body body, Term term);
    template <class Body>
    void send(MemberId to, Body body) {
        send(to, std::move(body), state_.term);
    }
    void give(Order order);

    // election.cc
    [[nodiscard]] Instant leader_late_at() const {
        return leader_heard_ + options_.heartbeat_interval * 7 / 6;
    }
    [[nodiscard]] Instant leader_silent_at() const { return leader_heard_ + options_.heartbeat_interval * 2; }
    void take_place();
    /// When the leader was heard.
    void await_leader(Instant now) { election_due_ = now + silence_timeout_; }
    void restart_election_timer(Instant now);
    [[nodiscard]] Duration election_patience() const;
    void await_votes(Instant now);
    void forget_failed_elections(Instant now);
    void ask_for_votes(bool pre, bool transfer, Instant now);
    void count_vote(MemberId id, Instant now);
    void on(const VoteRequest& request, const Message& message, Instant now);
    void on(const VoteReply& reply, const Message& message, Instant now);
    void on(const TimeoutNow& request, const Message& message, Instant now);
    [[nodiscard]] bool is_log_enough(const VoteRequest& request) const;
    [[nodiscard]] bool yields_to(const VoteRequest& request, MemberId candidate) const;
    [[nodiscard]] bool hears_a_leader(Instant now) const;

    // leader.cc
    void become_leader(Instant now);
    void drive_leader();
    void send_heartbeats();
    [[nodiscard]] bool takes_heartbeat(Progress& learner);
    void tell_commit();
    void check_quorum(Instant now);
    void advance_commit();
    [[nodiscard]] std::int64_t acknowledged();
    [[nodiscard]] bool is_round_confirmed(std::uint64_t round) const;
    void advance_transfer();
    void answer_reads();
    void resign();
    [[nodiscard]] Progress* progress_of(const Message& message, Instant now);
    void on(const Ack& ack, const Message& message, Instant now);
    void on(const MatchRequest& request, const Message& message, Instant now);

    // follower.cc
    void drive_follower();
    void follow_commit();
    void draw_question(Term log_term);
    [[nodiscard]] std::int64_t own_position() const;
    void acknowledge();
    void on(const Heartbeat& heartbeat, const Message& message, Instant now);
    void on(const MatchReply& reply, const Message& message, Instant now);

    // follower_commit.cc
    [[nodiscard]] bool is_one_of_three() const;
    [[nodiscard]] std::int64_t pledgeable() const;
    /// Returns Heartbeat::pledged for heartbeats that leave now, and remembers the promise.
    [[nodiscard]] std::int64_t pledge();
    [[nodiscard]] bool is_notice_due() const;
    [[nodiscard]] std::int64_t committed_at_most(std::int64_t published) const;
    void commit_with_leader();

    const Options options_;
    base::Prng prng_;
    Instant now_;
    Instant ticked_;
    bool has_news_ = true;  // an input came since ready() last found nothing to do

    State state_;
    std::uint64_t state_number_ = 0;  // of state_
    std::uint64_t state_given_ = 0;   // to the owner
    std::uint64_t state_durable_ = 0;
    Instant storing_since_;
    Duration store_time_{};
    int unsettled_terms_ = 0;  // So many have begun since a leader has last held its own.
    Instant term_since_;

    TermTable terms_;
    std::vector<MembershipEntry> memberships_;
    std::int64_t log_end_;
    std::int64_t durable_;
    std::int64_t commit_;
    std::int64_t missing_until_ = 0;
    Log log_ = Log::kStill;

    Role role_ = Role::kFollower;
    MemberId leader_ = kNobody;
    Instant leader_heard_{};
    Instant election_due_{};
    bool is_leader_gone_ = false;  // it is late and unreachable
    bool campaigns_last_ = false;
    bool stands_aside_ = false;
    MemberId successor_ = kNobody;  // as the leader has named it
    std::int64_t place_ = 0;        // so many followers campaign before this one
    Duration silence_timeout_{};    // with the leader's silence, at that place

    // A candidate's.
    std::vector<MemberId> votes_;
    std::uint64_t own_vote_number_ = 0;  // the state that has it

    // A leader's.
    bool leads_ = false;  // the log is appended to
    bool lacks_terms_ = false;
    std::int64_t base_ = 0;  // of its term, once it leads
    std::map<MemberId, Progress> progress_;
    std::vector<std::int64_t> positions_;  // room for acknowledged()
    std::uint64_t round_ = 0;
    Instant heartbeat_due_{};
    std::int64_t commit_told_ = 0;
    std::int64_t old_commit_ = 0;  // of one or two election timeouts ago
    std::int64_t next_old_commit_ = 0;
    Instant old_commit_until_{};
    bool may_pledge_ = false;
    bool owes_tail_ = false;
    std::optional<Message> unjudged_;  // a VoteRequest that waits until the tail is recorded
    std::int64_t pledged_ = 0;         // the most in this term
    std::int64_t all_commit_by_ =
        -1;  // the position of a membership whose followers all commit by themselves
    std::vector<Read> reads_;
    MemberId transfer_to_ = kNobody;
    bool is_transfer_told_ = false;
    Instant transfer_until_{};

    // A follower's.
    Match match_ = Match::kAsking;
    std::int64_t match_end_ = 0;
    MatchRequest asked_;
    std::int64_t told_position_ = -1;
    std::uint64_t heartbeat_round_ = 0;
    std::int64_t leader_commit_ = 0;
    std::int64_t leader_pledged_ = 0;
    DiskId leader_disk_;

    std::optional<Order> order_;
    std::vector<Message> messages_;
    std::vector<ReadAnswer> read_answers_;
};

template <class Body>
void Node::send(MemberId to, Body body, Term term) {
    messages_.push_back({.from = options_.id,
        .to = to,
        .disk = options_.disk,
        .term = term,
        .after = {state_number_},
        .body = std::move(body)});
}

}  // namespace fulmar::raft
