#include "tests/sim/pauses/pauses_world.h"

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "base/units.h"
#include "sequencer/client/gateway/gateway_core.h"
#include "sequencer/client/replica/follower_core.h"
#include "sequencer/leader/options.h"
#include "sequencer/order/feed.h"
#include "tests/sim/cluster_host.h"
#include "tests/sim/sim_process.h"
#include "tests/sim/snapshot_shelf.h"
#include "tests/sim/world.h"

namespace fulmar::sim {
namespace pauses {

/// In the order of kPausesCountNames.
enum Tally : std::uint8_t {
    kAnswered,
    kLeaderStall,
    kFollowerStall,
    kReplicaStall,
    kGatewayStall,
    kLeftBehind,
    kReplaced,
    kSlowed
};

constexpr std::int32_t kTermLength = 256 * 1024;
constexpr std::size_t kRequestLength = 1200;
constexpr Duration kSlack = milliseconds(20);
constexpr Duration kRejoinMax = milliseconds(100);
constexpr Scheduler::Pace kPace{microseconds(20), microseconds(500)};

class Acknowledger final : public Application {
  public:
    void on_message(const Sequenced& /*message*/, Turn& turn) override { turn.reply("done"); }
    [[nodiscard]] bool take_snapshot(SnapshotWriter& /*writer*/, std::size_t /*bytes_wanted*/) override {
        return true;
    }
    [[nodiscard]] Status load_snapshot(
        std::span<const std::byte> /*record*/, std::uint32_t /*version*/) override {
        return Done{};
    }
    [[nodiscard]] std::uint64_t state_hash() const override { return 0; }
};

struct ReplicaLife final : SimProcess::Life {
    ReplicaLife(Client& client, FollowerOptions options)
        : core(client, std::move(options), std::make_unique<SnapshotShelf>(files)) {
        core.add("engine", 1, application);
    }
    int poll(Instant now) override { return core.poll(now); }
    [[nodiscard]] std::string end() const override { return core.error() ? core.error()->message : ""; }

    SnapshotShelf::Files files;
    Acknowledger application;
    Follower::Core core;
};

/// Keeps more requests open than the log's window holds.
struct GatewayLife final : SimProcess::Life {
    GatewayLife(Client& client, GatewayOptions options, std::uint64_t open_at_most)
        : core(client, std::move(options)), open_max(open_at_most) {}
    int poll(Instant now) override {
        if (!is_open) {
            is_open = core.begin(now);
            return 0;
        }
        for (; sent - answered < open_max && core.send(request); ++sent) {
        }
        return core.poll(now, [&](const Sequenced& message) {
            if (message.from != core.writer().opening()->id) {
                longest_pause = answered++ == 0 ? Duration{} : std::max(longest_pause, now - answered_at);
                answered_at = now;
            }
        });
    }
    [[nodiscard]] std::string end() const override { return core.error() ? core.error()->message : ""; }

    Gateway::Core core;
    const std::uint64_t open_max;
    const std::vector<std::byte> request = std::vector<std::byte>(kRequestLength);
    bool is_open = false;
    std::uint64_t sent = 0;
    std::uint64_t answered = 0;
    Instant answered_at;
    Duration longest_pause{};
};

class Run {
  public:
    Run(std::uint64_t seed, bool verbose)
        : draws_(seed, 57),
          replaces_(seed % 4 == 0),
          members_(replaces_ || draws_.chance(0.6) ? 3 : 2),
          sync_(microseconds(replaces_ ? 6'000 : draws_.between(1'500, 3'000))),
          verdict_(time_, verbose),
          net_({.hosts = members_ + 1}, seed, time_, trace_, transport_counts_),
          scheduler_(seed, time_, net_) {
        add_machines();
        add_members();
    }
    ~Run() {
        gateway_.reset();
        replica_.reset();
        hosts_.clear();
    }
    Run(const Run&) = delete;
    Run& operator=(const Run&) = delete;

    RunResult run() {
        if (start_load()) {
            replaces_ ? replace_member() : stall_parties();
            result_.counts.values[kAnswered] = load().answered;
        }
        result_.hash = trace_.hash();
        result_.steps = scheduler_.steps();
        result_.failure = verdict_.what();
        return result_;
    }

  private:
    static constexpr int kPort = 9001;

    [[nodiscard]] static std::string address(int machine, int port) {
        return port::to_string(SimNet::address_of(machine)) + ":" + std::to_string(port);
    }
    [[nodiscard]] ClusterHost& host(int id) const { return *hosts_[static_cast<std::size_t>(id)]; }
    [[nodiscard]] const raft::Node& consensus(int id) const { return host(id).member()->consensus(); }
    [[nodiscard]] GatewayLife& load() const { return static_cast<GatewayLife&>(*gateway_->life()); }
    [[nodiscard]] std::uint64_t times_left(int id) const {
        return host(id).followed(&cluster::LogFollower::Counts::left_behind);
    }
    [[nodiscard]] int any_follower() {
        return (leader_ + 1 + static_cast<int>(draws_.between(0, members_ - 2))) % members_;
    }

    void add_machines() {
        const agent::DriverOptions small = base_plan(1).driver;
        NodeOptions node{.threading = Threading::kShared, .pace = kPace};
        node.driver.version = small.version;
        node.driver.cnc_lengths = small.cnc_lengths;
        node.driver.loss_report_length = small.loss_report_length;
        node.driver.history_length = small.history_length;
        node.driver.term_length = node.driver.ipc_term_length = kTermLength;
        node.driver.initial_window = kTermLength / 8;  // the same share as with the default terms
        node.driver.sparse_terms = true;
        node.driver.low_storage_warning = 0;
        node.driver.timer_interval = milliseconds(100);  // Simulated clients want to see it more often.
        for (int i = 0; i <= members_; ++i) {
            node.clock_origin = seconds(1 + i);
            node.seed = draws_.next();
            nodes_.push_back(
                std::make_unique<Node>(i, node, time_, scheduler_, net_, verdict_, transport_counts_));
            nodes_.back()->clock().keep_true();
            nodes_.back()->start();
        }
    }

    void add_members() {
        ClusterHostOptions options{
            .make_services = [] { return std::vector<std::unique_ptr<ClusterService>>(); },
            .sync_most = sync_,
            .sync_least = sync_ / 2};
        options.member.election_timeout = milliseconds(150);
        options.member.log_term_length = kTermLength;
        options.member.segment_length = 1024 * 1024;
        sequencer::install(options.member, {.recovery_time = seconds(10)});
        for (int i = 0; i < members_; ++i) {
            options.member.members.push_back(
                {i, address(i, kPort), address(i, kPort + 1), address(i, kPort + 2), address(i, kPort + 3),
                    address(i, kPort + sequencer::kFeedPortOffset)});
            sequencer_.members += (i == 0 ? "" : ",") + std::to_string(i) + "=" + address(i, kPort);
        }
        sequencer_.channel = "aeron:udp?endpoint=" + address(members_, 0);
        for (int i = 0; i < members_; ++i) {
            options.member.id = i;
            hosts_.push_back(std::make_unique<ClusterHost>(
                *nodes_[static_cast<std::size_t>(i)], options, draws_.next(), verdict_));
            hosts_.back()->start();
            host_ids_.push_back(scheduler_.add(*hosts_.back(), kPace));
        }
    }

    /// Returns false if the world has failed, also because `what` has not happened within `bound`.
    template <class Condition>
    bool await(Duration bound, std::string_view what, Condition&& has_happened) {
        for (const Instant end = time_.now + bound; !verdict_.failed() && !has_happened();) {
            if (time_.now >= end) {
                verdict_.fail(std::string(what) + " takes more than " + base::duration_text(bound));
            }
            for (const Instant next = time_.now + microseconds(500); scheduler_.step(next);) {
            }
            check_processes();
        }
        return !verdict_.failed();
    }
    bool run_for(Duration duration) {
        return await(duration * 2, "waiting", [&, end = time_.now + duration] { return time_.now >= end; });
    }
    void check_processes() {
        for (SimProcess* process : {replica_.get(), gateway_.get()}) {
            if (const std::string why = process != nullptr ? process->take_end() : ""; !why.empty()) {
                verdict_.fail(process->name() + " has ended: " + why);
            }
        }
        if (std::ranges::any_of(hosts_, [](const auto& each) { return each->ended() > 0; })) {
            verdict_.fail("a member has ended");
        }
    }

    bool start_load() {
        const auto has_leader = [this] {
            leader_ = static_cast<int>(std::ranges::find_if(hosts_, [](const auto& each) {
                return each->member() != nullptr && each->member()->is_serving() &&
                       each->member()->has_ring();
            }) - hosts_.begin());
            return leader_ < members_;
        };
        if (!await(seconds(5), "the first election", has_leader)) {
            return false;
        }
        replica_ = std::make_unique<SimProcess>(*nodes_.back(), time_, "the replica", [this](Client& client) {
            return std::make_unique<ReplicaLife>(
                client, FollowerOptions{.sequencer = sequencer_, .replica = "a"});
        });
        replica_id_ = scheduler_.add(*replica_, kPace);
        const auto is_live = [this] {
            return replica_->life() != nullptr && static_cast<ReplicaLife&>(*replica_->life()).core.is_live();
        };
        if (!await(seconds(5), "the replica's start", is_live)) {
            return false;
        }
        gateway_ = std::make_unique<SimProcess>(*nodes_.back(), time_, "the gateway", [this](Client& client) {
            return std::make_unique<GatewayLife>(client,
                GatewayOptions{.sequencer = sequencer_, .name = "load"},
                kTermLength * 3 / 8 / kRequestLength);
        });
        gateway_id_ = scheduler_.add(*gateway_, kPace);
        return await(seconds(5), "the first answer", [this] {
            return gateway_->life() != nullptr && load().answered > 0;
        }) && run_for(milliseconds(100));
    }

    void stall_parties() {
        constexpr int kStalls = 4;
        const raft::Term term = consensus(leader_).term();
        for (int i = 0; i < kStalls && run_for(microseconds(draws_.between(10'000, 40'000))); ++i) {
            const Tally kind = draws_.chance(0.4)
                                   ? kLeaderStall
                                   : static_cast<Tally>(draws_.between(kFollowerStall, kGatewayStall));
            ++result_.counts.values[kind];
            stall(kind, milliseconds(draws_.between(10, 70)));
        }
        if (!verdict_.failed() && consensus(leader_).term() != term) {
            verdict_.fail("a stall has caused an election");
        }
    }

    void stall(Tally kind, Duration length) {
        const int member = kind == kLeaderStall ? leader_ : kind == kFollowerStall ? any_follower() : -1;
        const std::string what =
            "a " + std::string(kPausesCountNames[kind]) + " of " + base::duration_text(length);
        std::vector<Scheduler::Id> threads{kind == kReplicaStall ? replica_id_ : gateway_id_};
        if (member >= 0) {
            threads = host(member).node().agents();
            threads.push_back(host_ids_[static_cast<std::size_t>(member)]);
        }
        for (const Scheduler::Id thread : threads) {
            scheduler_.pause(thread, time_.now + length);
        }
        std::vector<std::uint64_t> left_before(hosts_.size());
        std::ranges::transform(
            hosts_, left_before.begin(), [this](const auto& each) { return times_left(each->id()); });
        load().longest_pause = {};
        const bool may_leave = kind == kFollowerStall && members_ == 3;
        if (!run_for(length + milliseconds(80)) || (may_leave && !await_return(member))) {
            return;
        }
        const Duration pause =
            std::max(load().longest_pause, nodes_.back()->clock().now() - load().answered_at);
        verdict_.note(what + " has delayed answers by " + base::duration_text(pause));
        for (int id = 0; id < members_; ++id) {
            const std::uint64_t times = times_left(id) - left_before[static_cast<std::size_t>(id)];
            result_.counts.values[kLeftBehind] += times;
            if (times > 0 && !(may_leave && id == member)) {
                verdict_.fail("member " + std::to_string(id) + " has left the live log after " + what);
            }
        }
        if (pause > length + kSlack) {
            verdict_.fail(what + " has delayed answers by " + base::duration_text(pause));
        }
    }

    bool await_return(int follower) {
        const auto is_live = [&] {
            return !host(follower).member()->follower().is_catching_up() &&
                   consensus(follower).log_end() >= consensus(leader_).commit();
        };
        const auto has_caught_up = [&] {
            return consensus(leader_).log_end() - consensus(follower).log_end() < kTermLength / 4 ||
                   is_live();
        };
        return await(seconds(2), "catching up", has_caught_up) &&
               await(kRejoinMax, "the return to the live log", is_live);
    }

    /// The new member's link carries either a half or twice what the load needs.
    void replace_member() {
        const std::int64_t before = consensus(leader_).log_end();
        if (!run_for(milliseconds(500))) {
            return;
        }
        const std::int64_t rate = (consensus(leader_).log_end() - before) * 2;
        const bool is_too_slow = draws_.chance(0.6);
        const int member = any_follower();
        verdict_.note("the log grows by " + base::size_text(rate) + " a second");
        host(member).kill(std::nullopt);
        host(member).lose_disk();
        net_.set_bottleneck(member, {is_too_slow ? rate / 2 : rate * 2, 64 * 1024});
        host(member).start();
        load().longest_pause = {};
        bool was_slowed = false;
        const auto has_vote = [&] {
            cluster::Member& leading = *host(leader_).member();
            was_slowed |= leading.health().slows_for == member;
            const raft::Member* listed = leading.consensus().membership().find(member);
            if (host(member).member() != nullptr && listed->disk != consensus(member).disk()) {
                (void)leading.replace(member);  // It is refused until the leader has heard the member.
                return false;
            }
            return host(member).member() != nullptr && listed->is_voter;
        };
        if (!await(seconds(15), "the replaced member's way to its vote", has_vote)) {
            return;
        }
        ++result_.counts.values[kReplaced];
        result_.counts.values[kSlowed] = was_slowed ? 1 : 0;
        verdict_.note("it has its vote; the longest pause was " + base::duration_text(load().longest_pause));
        if (was_slowed && !is_too_slow) {
            verdict_.fail("gateways were slowed for a member that is fast enough");
        } else if (load().longest_pause > milliseconds(200)) {
            verdict_.fail(
                "a slow member has stopped the answers for " + base::duration_text(load().longest_pause));
        }
    }

    base::Prng draws_;
    const bool replaces_;
    const int members_;
    const Duration sync_;
    WorldTime time_;
    Trace trace_;
    Counts transport_counts_;
    Verdict verdict_;
    SimNet net_;
    Scheduler scheduler_;
    std::vector<std::unique_ptr<Node>> nodes_;  // The clients have the last one.
    std::vector<std::unique_ptr<ClusterHost>> hosts_;
    std::vector<Scheduler::Id> host_ids_;
    SequencerOptions sequencer_;
    std::unique_ptr<SimProcess> replica_;
    std::unique_ptr<SimProcess> gateway_;
    Scheduler::Id replica_id_ = 0;
    Scheduler::Id gateway_id_ = 0;
    int leader_ = -1;
    RunResult result_;
};

}  // namespace pauses

RunResult run_pauses_world(std::uint64_t seed, bool verbose) {
    return std::make_unique<pauses::Run>(seed, verbose)->run();
}

}  // namespace fulmar::sim
