/// One member of a cluster: the consensus bound to its log, to the others' and to clients.
///
/// The leader publishes the log; everybody, itself included, records what the stream brings and acknowledges
/// it; what a quorum has is applied to the replicated state, and the leader's copy answers.
///
/// threads: one, which polls; services run on it too.  errors: error(), which stays: the member cannot go on.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/turn_timer.h"
#include "cluster/state_machine.h"
#include "cluster_log/log_opening.h"
#include "cluster_log/log_reader.h"
#include "cluster_log/log_store.h"
#include "cluster_member/chore_schedule.h"
#include "cluster_member/client_service.h"
#include "cluster_member/consensus_links.h"
#include "cluster_member/external_service.h"
#include "cluster_member/health/cause_watch.h"
#include "cluster_member/health/commit_watch.h"
#include "cluster_member/health/driver_watch.h"
#include "cluster_member/health/health_watch.h"
#include "cluster_member/health/member_comparison.h"
#include "cluster_member/health/view_exchange.h"
#include "cluster_member/health/zone_watch.h"
#include "cluster_member/layer.h"
#include "cluster_member/leader_transfer.h"
#include "cluster_member/log_appender.h"
#include "cluster_member/log_streams.h"
#include "cluster_member/member_counters.h"
#include "cluster_member/member_opening.h"
#include "cluster_member/membership/denial_notices.h"
#include "cluster_member/membership/former_members.h"
#include "cluster_member/membership/mark_keeper.h"
#include "cluster_member/membership/membership_parts.h"
#include "cluster_member/operator_desk.h"
#include "cluster_member/options.h"
#include "cluster_member/requests/request_router.h"
#include "cluster_member/slice_schedule.h"
#include "cluster_member/snapshot_keeper.h"
#include "cluster_member/succession.h"
#include "cluster_member/vote_keeper.h"
#include "port/clock.h"
#include "raft/node.h"

namespace fulmar::cluster {

class Member final : private ConsensusHandler, private StateOutput, private OperatorHandler {
  public:
    /// What it stands on; all outlive it.
    struct Ports {
        Client* client = nullptr;  ///< polled by the member
        port::Clock* clock = nullptr;
        archive::StorageHub* storage = nullptr;  ///< polled by it, too
        /// Has a driver on the member's thread send what was offered. It is empty if there is no such driver.
        std::function<void()> flush{};
        /// Another client of the same driver, for the log and the consensus. A driver executes each client's
        /// commands in order, so those streams then wait for no visitor's. Null: `client` is used.
        Client* log_client = nullptr;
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

    /// has_driver_worked: a driver in this thread has just done work. Periodic work then prefers a later
    /// poll.
    int poll(Instant now, bool has_driver_worked = false);
    /// For an owner that sleeps. The last poll before a sleep must follow look_at_everything() or
    /// prepare_sleep(), and find no work. The member then needs no poll before next_due(), unless its client
    /// or its storage has news.
    void look_at_everything() {
        chores_.hurry(now_);
        may_sleep_ = true;
    }
    [[nodiscard]] Instant next_due() const;
    /// The messages that have ended the sleep go before the chores.
    void on_woken(Instant now) { chores_.on_woken(now); }
    /// Does what look_at_everything() does, unless the chores may rest. next_due() must not have come.
    void prepare_sleep() {
        may_sleep_ = true;
        if (!chores_.may_rest() || is_slicing_ || !is_steady()) {
            look_at_everything();
        }
    }
    /// Ends in order: the leadership goes to another member, if one can have it, and the log to the disk. Go
    /// on polling until is_closed.
    void close() { transfer_.begin_leaving(now_); }
    [[nodiscard]] bool is_closed() const { return log_->is_closed(); }
    /// The log's files include a write-ahead ring that is in use.
    [[nodiscard]] bool has_ring() const { return log_->has_ring(); }
    /// Listens on all its addresses.
    [[nodiscard]] bool is_ready() const;
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }
    /// Returns where the driver listens for clients, as `address:port` each.
    [[nodiscard]] std::vector<std::string> ingress_addresses() { return clients_.ingress().addresses(); }
    /// The owner watches the interfaces of those addresses. See MemberHealth::lacks_ingress.
    void set_ingress_lost(bool is_lost) { health_.facts().lacks_ingress = is_lost; }

    [[nodiscard]] const raft::Node& consensus() const { return node_; }
    [[nodiscard]] const StateMachine& state() const { return state_; }
    [[nodiscard]] const MemberHealth& health() const { return health_.health(); }
    /// Returns the cause that this member's verdict names.
    [[nodiscard]] const std::optional<health::Cause>& cause() const { return cause_.cause(); }
    /// Returns this member's own wall clock.  units: ns since 1970
    [[nodiscard]] std::int64_t clock_ns() const { return health_.clock_ns(now_); }
    /// Its services, its state or its protection differ from a quorum's, so it serves no clients.
    [[nodiscard]] bool is_apart() const { return comparison_.is_apart(); }
    [[nodiscard]] bool lacks_logins() const override { return comparison_.lacks_logins(); }
    /// Whether a reader of its feed must show a pass.
    [[nodiscard]] bool is_feed_closed() const {
        return lacks_logins() || (options_.authenticator != nullptr && !membership_.levels.has_old_readers());
    }
    /// Clients are served here.
    [[nodiscard]] bool is_serving() const { return clients_.leadership().is_ours; }
    [[nodiscard]] const ClientSessions& sessions() const { return clients_.sessions(); }
    [[nodiscard]] const LogFollower& follower() const { return streams_.follower(); }
    /// Returns the follower that the leader has named to campaign first, as far as this member knows.
    [[nodiscard]] raft::MemberId successor() const { return succession_.successor(); }
    /// Returns what stands on this cluster (MemberOptions::layer), or null.
    [[nodiscard]] const Layer* layer() const { return layer_.get(); }
    /// It has installed another member's snapshot: from now on it does nothing. A new one, made of the
    /// directory, goes on; this one ends together with its Storage.
    [[nodiscard]] bool is_to_reopen() const { return snapshots_.is_installed(); }
    [[nodiscard]] const SnapshotKeeper& snapshots() const { return snapshots_; }
    /// Takes the keys, the clients' roles, `remote_commands` and the layer's writers from `fresh`.
    void reload(const MemberOptions& fresh);
    /// The authenticator has lost a login or a secret. Visitors log in again, and the sessions of principals
    /// that it no longer knows end.
    void check_logins();
    /// As a leader: takes a member in again that has another disk.  errors: one line saying why not.
    [[nodiscard]] Status replace(raft::MemberId member) { return on_verb(OperatorVerb::kReplace, member); }
    /// As a leader: raises the cluster's level.  errors: one line saying why not.
    [[nodiscard]] Status upgrade() { return on_verb(OperatorVerb::kUpgrade, raft::kNobody); }
    /// As a leader: takes any command of an operator.
    [[nodiscard]] OperatorHandler& operators() { return *this; }
    /// An operator wants it to end, in order.
    [[nodiscard]] bool is_shutdown_asked() const { return is_shutdown_asked_; }

  private:
    [[nodiscard]] LayerPorts layer_ports(const Secret& draw);

    // member.cc: one turn. A function that returns an int returns the work that it did.
    int move_messages();
    int move_messages_with_chores();
    int begin_chores(Duration cycle, bool is_busy);
    int do_chores();
    int do_chores_after_messages();
    int attend_external();
    void watch_members();
    void watch_other_clusters();
    int take_log(bool polls_files);
    int serve_readers();
    int run_consensus();
    [[nodiscard]] std::int64_t apply_limit() const;
    int apply(std::int64_t limit);
    void after_applying();
    int serve_clients();
    int work_or_fail(const Result<int>& done);
    void on_visit(Visit& visit);
    void check_errors();
    void fail(const Error& error);

    // member_slices.cc
    void take_slice();
    bool watch_health();
    void gather_health();
    bool step_towards_cause();
    bool answer_question();
    [[nodiscard]] bool prepare_answer(bool is_status) override;

    // member_rest.cc
    [[nodiscard]] bool is_steady() const;

    // member_leading.cc
    void obey(const raft::Order& order);
    void begin_term();
    void update_leadership();
    void read_tail_ahead();
    int poll_leadership();
    void renew_stream();
    [[nodiscard]] CommitWatch::Work leaders_work();
    void watch_outcome();

    void on_opened(const SessionTable::Session& session) override { clients_.on_opened(session, now_); }
    void on_closed(const SessionTable::Opening& session, CloseReason why) override {
        clients_.on_closed(session, why);
    }
    void on_reply(SessionId session, std::uint64_t sequence, ReplyCode code, std::int64_t position,
        std::span<const std::byte> bytes) override {
        clients_.on_reply(session, sequence, code, position, bytes);
    }
    void on_message(SessionId session, std::span<const std::byte> bytes) override {
        clients_.on_message(session, bytes);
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
    [[nodiscard]] Status on_verb(OperatorVerb verb, std::int32_t member) override;
    [[nodiscard]] Status on_add(
        std::int32_t member, std::string_view address, std::string_view ingress) override;
    Status on_retire_backup(std::string_view name) override;
    [[nodiscard]] std::string link_names() const;
    void tell_history(sbe::Encoder<StatusAnswer>& answer) const;
    [[nodiscard]] std::string why_not_serving() const;

    // member_view.cc
    void find_cause();
    [[nodiscard]] health::Troubles own_troubles() const;
    void add_followers_troubles(health::Troubles& troubles) const;
    [[nodiscard]] std::string certificate_name(raft::MemberId member) const;
    void on_members(sbe::Encoder<MembersAnswer>& answer) override;

    // member_zones.cc
    void watch_standby();
    void pause_catchup_without_room();
    [[nodiscard]] bool has_lost_standby() const;
    void watch_zones();
    [[nodiscard]] ZoneWatch::View view_of_zones() const;
    void on_zones(sbe::Encoder<ZonesAnswer>& answer) override;

    void on_session(raft::MemberId member) override {
        former_.on_session(member);
        membership_.histories.on_session(member);
        comparison_.on_session(member);
    }
    /// Returns whether what another member says counts.
    [[nodiscard]] bool hears(raft::MemberId member) const {
        return former_.hears(member) && membership_.histories.hears(member);
    }
    void on_consensus(const raft::Message& message) override;
    [[nodiscard]] bool on_unsealed(std::span<const std::byte> datagram) override {
        return membership_.founding.on_call(datagram, now_);
    }
    [[nodiscard]] bool on_comparison(const Direction& way, std::span<const std::byte> message) override;
    void on_catchup(raft::MemberId from, const sbe::Decoder<CatchupRequest>& request) override {
        streams_.on_catchup(from, request, clients_.leadership().term);
    }
    void on_catchup(raft::MemberId from, const sbe::Decoder<CatchupStop>& stop) override {
        streams_.catchup().stop(from, stop.get<"sessionId">());
    }

    MemberOptions options_;  // Only the address book and reload() change them.
    Client& client_;
    Client& log_client_;
    archive::StorageHub& storage_;
    const std::function<void()> flush_;
    Instant now_;
    ChoreSchedule chores_;
    SliceSchedule slices_;
    bool is_slicing_ = false;        // Otherwise the chores do all periodic work that is due.
    bool has_layer_waited_ = false;  // The last chores left the layer's out.
    bool may_sleep_ = false;         // after the next poll
    base::TurnTimer turn_;

    // The consensus and its log
    std::unique_ptr<LogStore> log_;
    raft::Node node_;
    raft::Ready ready_;
    ConsensusLinks links_;
    VoteKeeper votes_;
    FormerMembers former_;
    MemberComparison comparison_;
    LogStreams streams_;

    // The replicated state
    StateMachine state_;
    LogReader reader_;
    SnapshotKeeper snapshots_;
    bool is_out_of_room_ = false;  // It leads, and holds requests back, since no snapshot frees the log.
    bool is_state_held_ = false;   // by a snapshot; valid while messages are applied

    enum class HealthStep : std::uint8_t { kLook, kPublish, kCause };
    HealthStep health_step_ = HealthStep::kLook;
    HealthWatch health_;
    DriverWatch driver_watch_{client_.counters(), options_.ingress_stream_id};
    ViewExchange views_{options_, node_, links_};
    CauseWatch cause_{options_, client_};
    CommitWatch commits_;
    ZoneWatch zones_;
    Instant judge_zones_at_{};
    LogAppender appender_;
    MembershipParts membership_;
    MarkKeeper marks_;
    DenialNotices denials_{client_};

    // Serving
    bool has_begun_term_ = false;  // its first event is in the log
    ClientService clients_;
    RequestRouter requests_;
    LeaderTransfer transfer_;
    Succession succession_;
    std::unique_ptr<Layer> layer_;
    ExternalService* external_ = nullptr;  // state_ owns it
    int votes_asked_ = 0;                  // by others, since this member has last heard a leader

    // Operators
    OperatorDesk desk_;
    bool has_question_ = false;  // It waits for a slice.
    bool may_answer_ = false;    // in this slice
    Instant cause_fresh_until_{};
    MemberCounters counters_;
    bool is_shutdown_asked_ = false;

    std::optional<Error> error_;
};

}  // namespace fulmar::cluster
