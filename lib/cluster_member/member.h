/// One member of a cluster: the consensus bound to its log, to the others' and to clients.
///
/// The leader publishes the log; everybody, itself included, records what the stream brings and acknowledges
/// it; what a quorum has is applied to the replicated state, and the leader's copy answers.
///
/// threads: one, which polls; services run on it too.  errors: error(), which stays: the member cannot go on.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster/state_machine.h"
#include "cluster_log/log_opening.h"
#include "cluster_log/log_reader.h"
#include "cluster_log/log_store.h"
#include "cluster_member/catchup_server.h"
#include "cluster_member/client_connects.h"
#include "cluster_member/client_sessions.h"
#include "cluster_member/consensus_links.h"
#include "cluster_member/former_members.h"
#include "cluster_member/health_counters.h"
#include "cluster_member/health_watch.h"
#include "cluster_member/ingress.h"
#include "cluster_member/log_appender.h"
#include "cluster_member/log_follower.h"
#include "cluster_member/log_publisher.h"
#include "cluster_member/member_comparison.h"
#include "cluster_member/member_counters.h"
#include "cluster_member/member_opening.h"
#include "cluster_member/membership_steps.h"
#include "cluster_member/operator_desk.h"
#include "cluster_member/options.h"
#include "cluster_member/snapshot_keeper.h"
#include "port/clock.h"
#include "raft/node.h"
#include "sequencer/leader/feed_publisher.h"
#include "sequencer/leader/feed_replays.h"
#include "sequencer/leader/leader.h"
#include "sequencer/leader/monitor.h"

namespace fulmar::cluster {

class Member final : private ConsensusHandler, private StateOutput, private OperatorHandler {
  public:
    /// What it stands on; all outlive it.
    struct Ports {
        Client* client = nullptr;  ///< polled by the member
        port::Clock* clock = nullptr;
        archive::StorageHub* storage = nullptr;  ///< polled by it, too
    };
    struct Init {
        MemberOptions options;
        std::vector<std::unique_ptr<ClusterService>> services;
        /// From the system's randomness, new at each start.
        Secret draw{};
    };

    /// `opening` is done and has no error.
    Member(Init init, const Ports& ports, MemberOpening& opening);
    ~Member();
    Member(const Member&) = delete;
    Member& operator=(const Member&) = delete;

    int poll(Instant now);
    /// Ends in order: the leadership goes to another member, if one can have it, and the log to the disk. Go
    /// on polling until is_closed.
    void close();
    [[nodiscard]] bool is_closed() const { return log_->is_closed(); }
    /// Listens on all its addresses.
    [[nodiscard]] bool is_ready() const;
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }

    [[nodiscard]] const raft::Node& consensus() const { return node_; }
    [[nodiscard]] const StateMachine& state() const { return state_; }
    [[nodiscard]] const MemberHealth& health() const { return health_.health(); }
    /// Returns this member's own wall clock.  units: ns since 1970
    [[nodiscard]] std::int64_t clock_ns() const { return health_.clock_ns(now_); }
    /// Its services or its state differ from a quorum's, so it serves no clients.
    [[nodiscard]] bool is_apart() const { return comparison_.is_apart(); }
    /// Clients are served here.
    [[nodiscard]] bool is_serving() const { return leadership_.is_ours; }
    [[nodiscard]] const ClientSessions& sessions() const { return sessions_; }
    [[nodiscard]] const LogFollower& follower() const { return follower_; }
    /// It has installed another member's snapshot: from now on it does nothing. A new one, made of the
    /// directory, goes on; this one ends together with its Storage.
    [[nodiscard]] bool is_to_reopen() const { return snapshots_.is_installed(); }
    [[nodiscard]] const SnapshotKeeper& snapshots() const { return snapshots_; }
    /// As a leader: takes a member in again that has another disk.  errors: one line saying why not.
    [[nodiscard]] Status replace(raft::MemberId member) { return on_verb(OperatorVerb::kReplace, member); }
    /// An operator wants it to end, in order.
    [[nodiscard]] bool is_shutdown_asked() const { return is_shutdown_asked_; }

  private:
    // member.cc: one turn
    // Each returns how much it did.
    int move_messages();
    int do_chores();
    void watch_health();
    [[nodiscard]] sequencer::LogExtent log_extent() const;
    [[nodiscard]] bool are_chores_due();
    int take_log(bool polls_files);
    int run_consensus();
    void act(raft::Ready& ready);
    void send_waiting();
    [[nodiscard]] std::int64_t feed_limit() const;
    int publish_feed();
    int apply();
    void leave();
    void check_errors();
    void fail(const Error& error);

    // member_orders.cc: what the consensus wants of the log
    void obey(const raft::Order& order);
    void answer_order();
    void begin_to_lead();
    void stop_leading();

    // member_clients.cc
    void update_leadership();
    int serve_clients();
    int attend_clients();
    void renew_stream();
    void fire_timers();
    void ask_reads();
    void answer_reads();
    [[nodiscard]] ReplyCode answer_query(std::span<const std::byte> question);
    void hand_over();
    void on_opened(const SessionTable::Session& session) override;
    void on_closed(SessionId session, CloseReason why) override;
    void on_reply(SessionId session, std::uint64_t sequence, ReplyCode code, std::int64_t position,
        std::span<const std::byte> bytes) override;
    void on_message(SessionId session, std::span<const std::byte> bytes) override;
    void on_source(SessionId session, std::uint64_t open_id, const sequencer::SourceState* source,
        std::int64_t position) override {
        sequencer_.on_source(session, open_id, source, position);
    }

    // member_snapshots.cc
    int poll_snapshots();
    void ask_for_snapshot();
    void on_action(ClusterAction action, std::int64_t position) override;
    void on_catchup(raft::MemberId from, const sbe::Decoder<CatchupRefusal>& refusal) override;
    void on_catchup(raft::MemberId from, const sbe::Decoder<SnapshotHeld>& held) override;
    void on_catchup(raft::MemberId from, const sbe::Decoder<SnapshotRequest>& request) override;

    // member_operators.cc
    void on_status(sbe::Encoder<StatusAnswer>& answer) override;
    [[nodiscard]] Status on_sequencer(
        sbe::Encoder<SequencerAnswer>& answer, std::int32_t first, std::size_t room) override;
    [[nodiscard]] Status on_verb(OperatorVerb verb, std::int32_t member) override;
    [[nodiscard]] std::string why_not_serving() const;

    void on_session(raft::MemberId member) override {
        former_.on_session(member);
        comparison_.on_session(member);
    }
    void on_consensus(const raft::Message& message) override;
    [[nodiscard]] bool on_comparison(const Direction& way, std::span<const std::byte> message) override {
        return former_.on_message(way, message) || comparison_.on_message(way, message) ||
               health_.on_message(way, message) || desk_.on_message(way, message);
    }
    void on_catchup(raft::MemberId from, const sbe::Decoder<CatchupRequest>& request) override;
    void on_catchup(raft::MemberId from, const sbe::Decoder<CatchupStop>& stop) override;

    const MemberOptions options_;
    Client& client_;
    archive::StorageHub& storage_;
    Instant now_;
    Instant chores_at_;
    int turns_until_chores_ = 0;
    bool is_chore_turn_ = true;

    std::unique_ptr<VoteFile> vote_file_;
    std::unique_ptr<LogStore> log_;
    raft::Node node_;
    raft::Ready ready_;
    std::vector<raft::Message> waiting_;  // for the state to be durable
    std::uint64_t state_durable_ = 0;
    raft::Order order_;  // the last one
    bool is_order_open_ = false;

    ConsensusLinks links_;
    FormerMembers former_;
    MemberComparison comparison_;
    LogPublisher publisher_;
    LogFollower follower_;
    CatchupServer catchup_;
    std::shared_ptr<archive::LivePosition> written_ = std::make_shared<archive::LivePosition>();
    Image* source_ = nullptr;  // of this turn

    StateMachine state_;
    LogReader reader_;
    // Of a sequencer: for those who follow the log.
    std::optional<sequencer::FeedPublisher> feed_;
    std::optional<sequencer::FeedReplays> feed_replays_;
    SnapshotKeeper snapshots_;
    bool is_state_held_ = false;  // by a snapshot; valid while messages are applied
    HealthWatch health_;

    LogAppender appender_;
    ClientConnects connects_;
    ClientSessions sessions_;
    sequencer::Leader sequencer_;
    Ingress ingress_;
    Leadership leadership_;
    bool has_begun_term_ = false;  // its first event is in the log
    std::optional<std::int64_t> due_timer_;
    std::uint64_t reads_asked_ = 0;
    std::vector<std::byte> answer_;
    raft::MemberId successor_ = raft::kNobody;  // the last that was asked to lead instead

    MembershipSteps membership_;
    OperatorDesk desk_;
    MemberCounters counters_;
    HealthCounters health_counters_;
    sequencer::Monitor sequencer_monitor_{options_, client_, state_.order(), sequencer_};
    bool is_shutdown_asked_ = false;
    std::optional<Instant> leave_by_;  // when closing: whoever leads then
    bool has_left_ = false;            // and only its log is to be closed yet

    std::optional<Error> error_;
};

}  // namespace fulmar::cluster
