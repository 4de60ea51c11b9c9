#include <algorithm>
#include <memory>
#include <vector>

#include "cluster_services/builtin.h"
#include "tests/history/linearizability.h"
#include "tests/sim/aim.h"
#include "tests/sim/cluster_world_inside.h"
#include "tests/sim/sealed/sealing.h"

namespace fulmar::sim {
namespace {

constexpr Duration kClusterStep = microseconds(200);
constexpr Duration kTroubled = milliseconds(1'000);
constexpr Duration kQuiet = milliseconds(500);
/// By then everything that was asked is answered, and all members have applied it.
constexpr Duration kSettled = milliseconds(700);
constexpr std::uint64_t kClusterStepsMax = 20'000'000;

std::string endpoint(std::size_t host, int port) {
    return port::to_string(SimNet::address_of(static_cast<int>(host))) + ":" + std::to_string(port);
}

}  // namespace

ClusterWorld::ClusterWorld(
    std::uint64_t seed, bool verbose, SealedCounts* sealed, std::unique_ptr<ClusterWorkload> workload)
    : draws_(seed, 23),
      verdict_(time_, verbose),
      plan_(base_plan(seed)),
      members_(draws_.chance(workload == nullptr && aims_at_member_changes(seed) ? 0.25 : 0.75) ? 3 : 5),
      net_(
          [&] {
              plan_.net.hosts = machines();
              plan_.net.delay = microseconds(20);
              plan_.net.jitter = microseconds(5);
              return sealed != nullptr ? Sealing::widened(plan_.net) : plan_.net;
          }(),
          seed, time_, trace_, transport_counts_),
      scheduler_(seed, time_, net_),
      workload_(std::move(workload)) {
    if (sealed != nullptr) {
        // A workload's machines have gateways and an operator, and only a member may do what both do.
        const Sealing::Options options{.seed = seed,
            .members = workload_ != nullptr ? machines() : static_cast<int>(members_),
            .setup_interval = plan_.driver.setup_interval};
        sealing_ = std::make_unique<Sealing>(options, time_, scheduler_, net_, verdict_, *sealed);
    }
    for (int i = 0; i < machines(); ++i) {
        NodeOptions node;
        node.sealing = sealing_.get();
        node.driver = plan_.driver;
        node.clock_origin = seconds(1 + i);
        node.clock_drift_ppm = draws_.between(-50, 50);
        node.threading = Threading::kShared;
        node.pace = {.busy = microseconds(2), .idle_max = microseconds(300)};
        node.seed = draws_.next();
        nodes_.push_back(
            std::make_unique<Node>(i, node, time_, scheduler_, net_, verdict_, transport_counts_));
        nodes_.back()->start();
    }
    if (base::Prng draws(seed, 29); draws.chance(0.3)) {
        other_services_ = static_cast<raft::MemberId>(draws.below(members_));
    }
    if (workload_ == nullptr && aims_at_starved_follower(seed)) {
        starve_at_ = time_.now + milliseconds(draws_.between(0, 200));
    }
    awaits_purge_ = workload_ == nullptr && aims_at_snapshot_install(seed);
    if (workload_ == nullptr && aims_at_member_changes(seed)) {
        changes_members_ = true;
        founders_ = 3;
        other_services_ = raft::kNobody;
    }
    add_hosts(members_);
    add_apps();
    is_calm_ = awaits_purge_ || changes_members_ || draws_.chance(0.7);
    oracle_ = std::make_unique<ClusterOracle>(verdict_, hosts_, true);
    if (workload_ != nullptr) {
        workload_->enter({time_, scheduler_, verdict_, trace_, net_, nodes_, hosts_});
    }
}

ClusterWorld::~ClusterWorld() {
    workload_.reset();
    apps_.clear();
    hosts_.clear();
}

void ClusterWorld::add_hosts(std::size_t members) {
    ClusterHostOptions options;
    for (std::size_t i = 0; i < members; ++i) {
        options.member.members.push_back({.id = static_cast<raft::MemberId>(i),
            .ingress = endpoint(i, 9001),
            .consensus = endpoint(i, 9002),
            .log = endpoint(i, kLogPort),
            .catchup = endpoint(i, 9004)});
    }
    options.member.election_timeout = milliseconds(25);
    options.member.heartbeat_interval = milliseconds(5);
    options.member.session_timeout = milliseconds(400);
    options.member.announced_leader_timeout = milliseconds(150);
    options.member.log_term_length = 256 * 1024;
    options.member.segment_length = 512 * 1024;
    // A run's log is short: so are its files, for whole ones to go.
    options.member.snapshot_interval = 0;
    if (awaits_purge_ || draws_.chance(0.7)) {
        options.member.snapshot_interval = awaits_purge_ ? kShortInterval : draws_.between(2, 40) * 1024;
        options.member.log_term_length = options.member.segment_length = kShortSegment;
    }
    if (workload_ != nullptr) {
        workload_->configure(options.member);
    }
    options.make_services = [] {
        std::vector<std::unique_ptr<ClusterService>> services;
        services.push_back(*cluster_services::make_builtin_service("kv"));
        return services;
    };
    if (draws_.chance(0.5)) {
        options.faults.slow = draws_.unit() * (draws_.chance(0.5) ? 0.05 : 0.5);
        options.faults.delay = milliseconds(draws_.between(1, 10));
    }
    options.sync_most = draws_.chance(0.5) ? microseconds(draws_.between(50, 2'000)) : Duration{};
    // Not all operators give all members the same patience: who gives up late leads beside a new leader.
    const bool has_patient = draws_.chance(0.4);
    const std::vector<cluster::MemberAddress> addresses = options.member.members;
    const bool has_errors = draws_.chance(0.2);
    for (std::size_t i = 0; i < members; ++i) {
        options.member.members = addresses;
        options.member.members.resize(i < founders_ ? founders_ : members);
        options.member.id = static_cast<raft::MemberId>(i);
        options.member.election_timeout = milliseconds(has_patient ? draws_.between(20, 90) : 25);
        // They do the same: only their names tell that this member is not to lead.
        options.member.services = options.member.id == other_services_ ? "other" : "kv";
        options.faults.sync_error = has_errors && i == 0 ? 0.002 : 0;
        options.faults.sync_lost = has_errors && i == 0 ? 0.005 : 0;
        options.faults.write_error = has_errors && i == 0 ? 0.001 : 0;
        hosts_.push_back(std::make_unique<ClusterHost>(*nodes_[i], options, draws_.next(), verdict_));
        hosts_.back()->start();
        host_ids_.push_back(scheduler_.add(*hosts_.back(), {microseconds(2), microseconds(300)}));
        back_at_.push_back(Instant::never());
    }
}

void ClusterWorld::add_apps() {
    std::string ingress;
    for (std::size_t i = 0; i < founders_; ++i) {
        ingress += (i == 0 ? "" : ",") + std::to_string(i) + "=" + endpoint(i, 9001);
    }
    lab::KvClientOptions options;
    const auto apps = 1 + draws_.below(4);
    for (std::uint64_t i = 0; i < apps; ++i) {
        const std::size_t machine = members_ + i % kClientMachines;
        options.connect = [ingress, egress = "aeron:udp?endpoint=" + endpoint(machine, 0)] {
            ClusterClientOptions client;
            client.ingress_endpoints = ingress;
            client.egress_channel = egress;
            client.message_timeout = milliseconds(300);
            client.silence_timeout = milliseconds(400);
            client.term_length = 64 * 1024;
            return client;
        };
        options.id = static_cast<std::int64_t>(i) + 1;
        options.in_flight = draws_.chance(0.5) ? 1 : 1 + draws_.below(8);
        options.pause = microseconds(draws_.between(0, 2'000));
        options.only_questions = i > 0 && draws_.chance(0.3);
        apps_.push_back(std::make_unique<ClusterApp>(
            *nodes_[machine], options, draws_.next(), time_, history_, verdict_));
        scheduler_.add(*apps_.back(), {microseconds(2), microseconds(300)});
    }
}

ClusterHost* ClusterWorld::leader() {
    const auto found = std::find_if(hosts_.begin(), hosts_.end(),
        [](const auto& host) { return host->member() != nullptr && host->member()->is_serving(); });
    return found == hosts_.end() ? nullptr : found->get();
}

std::uint64_t ClusterWorld::answered() const {
    std::uint64_t all = 0;
    for (const auto& app : apps_) {
        all += app->answered();
    }
    return all;
}

void ClusterWorld::advance(Instant until) {
    while (time_.now < until && !verdict_.failed()) {
        const Instant next = earlier(until, time_.now + kClusterStep);
        while (scheduler_.step(next)) {
            if (scheduler_.steps() > kClusterStepsMax) {
                return verdict_.fail("the run does not end");
            }
        }
        for (std::size_t i = 0; i < hosts_.size(); ++i) {
            if (!hosts_[i]->is_up() && back_at_[i] == Instant::never()) {
                back_at_[i] = time_.now + milliseconds(draws_.between(1, 20));  // it ended by itself
            }
            if (!hosts_[i]->is_up() && time_.now >= back_at_[i]) {
                hosts_[i]->start();
                back_at_[i] = Instant::never();
            }
            oracle_->look_at(*hosts_[i]);
        }
        if (workload_ != nullptr) {
            workload_->look(is_quiet_);
        }
        if (disk_lost_ != nullptr) {
            replace_disk();
        }
        if (is_calm_) {
            const ClusterHost* leading = leader();
            is_calm_ = leading == nullptr || !leading->member()->consensus().membership().names_disks();
        } else if (awaits_purge_ && !is_quiet_) {
            lose_disk_after_purge();
        } else if (!is_quiet_) {
            change_members();
            // A change needs a leader that has heard the members' vitals, so these worlds have less trouble.
            const bool has_less =
                changes_members_ || (workload_ != nullptr && workload_->needs_less_trouble());
            if (!has_less || draws_.chance(0.25)) {
                disturb();
            }
        }
    }
}

bool ClusterWorld::has_applied_all() {
    const ClusterHost* leading = leader();
    return leading != nullptr && std::ranges::all_of(hosts_, [&](const auto& host) {
        return host->member() != nullptr &&
               host->member()->state().position() == leading->member()->consensus().log_end();
    });
}

void ClusterWorld::check_end() {
    const ClusterHost* leading = leader();
    if (leading == nullptr) {
        return verdict_.fail("nobody leads although nothing is wrong");
    }
    if (leading->id() == other_services_) {
        return verdict_.fail("member " + std::to_string(other_services_) +
                             " serves clients, and runs other services than all others");
    }
    const std::int64_t end = leading->member()->consensus().log_end();
    for (const auto& host : hosts_) {
        const cluster::Member* member = host->member();
        if (belongs(*host, *leading) && (member == nullptr || member->state().position() != end)) {
            return verdict_.fail("member " + std::to_string(host->id()) + " has applied the log up to " +
                                 std::to_string(member == nullptr ? -1 : member->state().position()) +
                                 " of " + std::to_string(end) + " although nothing is wrong");
        }
    }
    if (end < oracle_->committed()) {
        return verdict_.fail("the log ends at " + std::to_string(end) + ", and " +
                             std::to_string(oracle_->committed()) + " was committed");
    }
    for (const auto& [id, record] : leading->member()->state().member_records()) {
        const raft::Member* listed = leading->member()->consensus().membership().find(id);
        if (listed != nullptr && (record.role == cluster::MemberRole::kRemoved ||
                                     listed->is_voter != (record.role == cluster::MemberRole::kVoter))) {
            return verdict_.fail("member " + std::to_string(id) +
                                 " does not play the part of its seat although nothing is wrong");
        }
    }
    const history::Judgement judgement = history::judge(history_.operations());
    if (!judgement.pass()) {
        return verdict_.fail(judgement.what());
    }
    if (workload_ != nullptr) {
        workload_->check_end();
    }
}

/// For who looks at a failed run.
void ClusterWorld::describe() const {
    for (const auto& host : hosts_) {
        const cluster::Member* member = host->member();
        if (member == nullptr) {
            verdict_.note("member " + std::to_string(host->id()) + " is down or starting");
            continue;
        }
        const raft::Node& consensus = member->consensus();
        verdict_.note("member " + std::to_string(host->id()) + ": role " +
                      std::to_string(static_cast<int>(consensus.role())) + " term " +
                      std::to_string(consensus.term()) + " leader " + std::to_string(consensus.leader()) +
                      " log " + std::to_string(consensus.log_end()) + " durable " +
                      std::to_string(consensus.durable()) + " commit " + std::to_string(consensus.commit()) +
                      " applied " + std::to_string(member->state().position()) + " sessions " +
                      std::to_string(member->state().sessions().size()) +
                      (member->is_serving() ? " serves" : "") +
                      (member->follower().is_catching_up() ? " catches up" : ""));
    }
}

ClusterWorldResult ClusterWorld::run() {
    advance(time_.now + kTroubled);
    heal();
    if (workload_ == nullptr && aims_at_closed_port(plan_.seed)) {
        close_port();
    }
    // With a workload a world is large: no time passes in it for which nobody waits.
    const Instant end = time_.now + kQuiet + kSettled;
    advance_to(time_.now + kQuiet / 2, [this] { return workload_ != nullptr && leader() != nullptr; });
    const std::uint64_t before = answered();
    // A client repeats a command that has had no answer for 250 ms. With a workload nobody waits for longer
    // than that.
    const Duration longest = workload_ != nullptr ? kQuiet : kQuiet / 2;
    advance_to(time_.now + longest, [&] { return workload_ != nullptr && answered() > before; });
    const std::uint64_t after = answered();
    for (const auto& app : apps_) {
        app->stop();
        count(ClusterCount::kAnswered, app->answered());
        count(ClusterCount::kUnknown, app->unknown());
        count(ClusterCount::kSession, app->sessions());
    }
    if (workload_ != nullptr) {
        workload_->stop();
    }
    if (after == before && !verdict_.failed()) {
        verdict_.fail("clients are not answered although nothing is wrong");
    }
    if (!verdict_.failed()) {
        const auto is_done = [this] {
            return workload_ != nullptr && disk_lost_ == nullptr && workload_->is_done() && has_applied_all();
        };
        advance_to(end, is_done);
        // What comes late must not do harm.
        advance(time_.now + (workload_ != nullptr ? milliseconds(20) : Duration{}));
        // A sequencer's log goes on by itself, if only by a tick, and what a reader has lost of that comes
        // when it doubts the silence. A new leader obeys operators only after a second.
        for (int i = 0; i < 1'500 && workload_ != nullptr && !is_done() && !verdict_.failed(); ++i) {
            advance(time_.now + milliseconds(1));
        }
        check_end();
    }
    if (verdict_.failed() && verdict_.verbose()) {
        describe();
    }
    for (const auto& host : hosts_) {
        count(ClusterCount::kEndedByItself, host->ended());
        count(ClusterCount::kInstalled, host->installed());
        count(ClusterCount::kCatchup, host->followed(&cluster::LogFollower::Counts::catchups));
        count(ClusterCount::kLeftBehind, host->followed(&cluster::LogFollower::Counts::left_behind));
        if (const cluster::Member* member = host->member()) {
            count(ClusterCount::kSnapshot, member->snapshots().newest() > 0 ? 1 : 0);
        }
    }
    if (base::Prng(plan_.seed, 31).chance(0.25) && !verdict_.failed()) {
        count(ClusterCount::kAllDisksLost);
        try_without_disks(hosts_, verdict_, [this](Duration time) {
            for (const Instant until = time_.now + time; scheduler_.step(until);) {
            }
        });
    }
    count(ClusterCount::kTerm, oracle_->terms());
    count(ClusterCount::kCommitted, static_cast<std::uint64_t>(oracle_->committed()));
    count(ClusterCount::kLost, transport_counts_[Count::lost]);
    trace_.add(TraceKind::kClient, static_cast<std::uint64_t>(oracle_->committed()), scheduler_.steps());
    result_.hash = trace_.hash();
    result_.steps = scheduler_.steps();
    result_.failure = verdict_.what();
    return result_;
}

ClusterWorldResult run_cluster_world(std::uint64_t seed, bool verbose, SealedCounts* sealed) {
    return ClusterWorld(seed, verbose, sealed).run();
}

}  // namespace fulmar::sim
