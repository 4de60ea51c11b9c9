#include <algorithm>
#include <utility>

#include "sequencer/leader/options.h"
#include "sequencer/order/feed.h"
#include "tests/sim/aim.h"
#include "tests/sim/history/history_world_inside.h"
#include "tests/sim/sealed/sealing.h"

namespace fulmar::sim {
namespace {

constexpr Duration kHistoryStep = milliseconds(1);
constexpr int kHistoryPort = 9001;

std::string history_address(int host, int port) {
    return port::to_string(SimNet::address_of(host)) + ":" + std::to_string(port);
}

/// A world's cost is its idle polls and heartbeats, so a long one has slower drivers.
WorldPlan slow_plan(std::uint64_t seed, int machines, int thinning) {
    WorldPlan plan = base_plan(seed);
    agent::DriverOptions& driver = plan.driver;
    for (Duration* each : {&driver.client_liveness_timeout, &driver.image_liveness_timeout,
             &driver.publication_linger_timeout, &driver.publication_unblock_timeout,
             &driver.publication_connection_timeout, &driver.status_message_timeout, &driver.setup_interval,
             &driver.heartbeat_interval, &driver.flow_control_receiver_timeout,
             &driver.untethered_window_limit_timeout, &driver.untethered_resting_timeout,
             &driver.timer_interval, &driver.driver_timeout, &driver.stall_threshold}) {
        *each = *each * 6;
    }
    for (Duration* each :
        {&driver.status_message_timeout, &driver.setup_interval, &driver.heartbeat_interval}) {
        *each = *each * thinning;
    }
    driver.untethered_linger_timeout = milliseconds(60);
    driver.nak_retry = milliseconds(5);
    plan.net.hosts = machines;
    plan.net.delay = microseconds(20);
    plan.net.jitter = microseconds(5);
    return plan;
}

}  // namespace

HistoryWorld::HistoryWorld(std::uint64_t seed, bool verbose, const Shape& shape)
    : shape_(shape),
      draws_(seed, 73),
      reads_(seed),
      verdict_(time_, verbose),
      plan_(slow_plan(seed, shape.hosts + 1, shape.thinning)),
      net_(shape.sealed != nullptr ? Sealing::widened(plan_.net) : plan_.net, seed, time_, trace_,
          transport_counts_),
      scheduler_(seed, time_, net_),
      oracle_(verdict_, hosts_, kLogMax, result_) {
    if (shape.sealed != nullptr) {
        // This world has no quiet end, and its clients' machine is also the operator's.
        const Sealing::Options options{.seed = seed,
            .members = plan_.net.hosts,
            .setup_interval = plan_.driver.setup_interval,
            .spoils_handshakes = false};
        sealing_ = std::make_unique<Sealing>(options, time_, scheduler_, net_, verdict_, *shape.sealed);
    }
    for (int i = 0; i <= shape.hosts; ++i) {
        NodeOptions node;
        node.sealing = sealing_.get();
        node.driver = plan_.driver;
        node.clock_origin = seconds(1 + i);
        node.threading = Threading::kShared;
        node.pace = shape_.pace;
        node.seed = draws_.next();
        nodes_.push_back(
            std::make_unique<Node>(i, node, time_, scheduler_, net_, verdict_, transport_counts_));
        nodes_.back()->clock().keep_true();
        nodes_.back()->start();
    }
    add_hosts();
    if (shape.has_tallies) {
        add_tallies();
    }
    add_processes();
}

HistoryWorld::~HistoryWorld() {
    processes_.clear();
    hosts_.clear();
}

void HistoryWorld::add_hosts() {
    cluster::MemberOptions& member = member_options_;
    for (int i = 0; i < shape_.hosts; ++i) {
        member.members.push_back({i, history_address(i, kHistoryPort), history_address(i, kHistoryPort + 1),
            history_address(i, kHistoryPort + 2), history_address(i, kHistoryPort + 3),
            history_address(i, kHistoryPort + sequencer::kFeedPortOffset)});
        members_ += (i == 0 ? "" : ",") + std::to_string(i) + "=" + member.members.back().ingress;
    }
    member.election_timeout = milliseconds(120);
    member.heartbeat_interval = milliseconds(25);
    member.session_timeout = milliseconds(1'500);
    member.announced_leader_timeout = milliseconds(750);
    member.log_term_length = member.segment_length = MemberDirectory::kSegmentLength;
    member.first_level = draws_.chance(0.3) ? cluster::kOldestServedLevel : cluster::kNewestLevel;
    sequencer::LeaderOptions leader{.log_max = kLogMax, .recovery_time = seconds(10)};
    if (draws_.chance(0.5)) {
        leader.retention = seconds(2);
    }
    sequencer::install(member, leader);

    ClusterHostOptions options{.member = member,
        .make_services = [] { return std::vector<std::unique_ptr<ClusterService>>(); },
        .faults = {},
        .sync_most = draws_.chance(0.5) ? milliseconds(draws_.between(1, 5)) : Duration{}};
    for (int i = 0; i < shape_.hosts; ++i) {
        options.member.id = i;
        options.member.members = member.members;
        options.member.members.resize(static_cast<std::size_t>(shape_.founders));
        hosts_.push_back(std::make_unique<ClusterHost>(
            *nodes_[static_cast<std::size_t>(i)], options, draws_.next(), verdict_));
        hosts_.back()->start();
        (void)scheduler_.add(*hosts_.back(), shape_.pace);
        back_at_.push_back(Instant::never());
        if (i >= shape_.founders) {
            kill(*hosts_.back(), kForEver, false);
            oracle_.set_member(i, false);
        }
    }
}

SequencerOptions HistoryWorld::options_of(const std::string& who) {
    SequencerOptions options;
    options.members = members_;
    options.channel = "aeron:udp?endpoint=" + history_address(clients_machine(), 0);
    options.connect_timeout = shape_.connect_timeout;
    options.on_error = [this, who](const Error& error) { verdict_.note(who + ": " + error.message); };
    return options;
}

cluster_client::Visitor::Options HistoryWorld::visitor_options(bool is_bulk) {
    return {.members = members_, .channel = options_of("").channel, .is_bulk = is_bulk};
}

SimProcess& HistoryWorld::add(std::string name, Node& node, SimProcess::Begin begin) {
    processes_.push_back(std::make_unique<SimProcess>(node, time_, std::move(name), std::move(begin)));
    (void)scheduler_.add(*processes_.back(), shape_.pace);
    return *processes_.back();
}

HistoryWorld::Replica& HistoryWorld::add_replica(TallyLife::Home home) {
    const std::string name = home.application + "/" + home.options.replica;
    home.options.sequencer = options_of(name);
    home.options.snapshot_interval = milliseconds(draws_.between(100, 1'000));
    home.has_running_hash = plan_.seed % 2 == 0;
    home.hash_cost = shape_.hash_cost;
    home.checks_snapshots = shape_.checks_snapshots;
    Replica& replica = replicas_.emplace_back(Replica{std::move(home)});
    replica.process = &add(name, *nodes_.back(), [this, &replica](Client& client) {
        return std::make_unique<TallyLife>(client, replica.home, oracle_, result_);
    });
    return replica;
}

void HistoryWorld::add_tallies() {
    const auto engine = [](const char* replica, bool writes, bool has_folder) {
        TallyLife::Home home{std::string(HistoryOracle::kRequired), {}};
        home.options.replica = replica;
        home.options.writes = writes;
        home.files.has_folder = has_folder;
        return home;
    };
    (void)add_replica(engine("a", true, true));
    if (draws_.chance(0.5)) {
        (void)add_replica(engine("b", true, false));
    }
    if (draws_.chance(0.5)) {
        add_replica(engine("standby", false, false)).home.sick_after = 1 + draws_.below(400);
    }
}

void HistoryWorld::add_processes() {
    gateway_options_.sequencer = options_of("gateway");
    gateway_options_.name = "gateway";
    gateway_ = &add("gateway", *nodes_.back(), [this](Client& client) {
        gateway_options_.reads = holds_opening_ ? Reads::kInbox : reads_.next();
        auto life =
            std::make_unique<BookmarkLife>(client, gateway_options_, shape_.thinning, draws_.next(), oracle_);
        if (is_stopping_) {
            life->stop();
        }
        life->hold_opening(holds_opening_);
        return life;
    });
    seeker_ = &add("seeker", *nodes_.back(), [this](Client& client) {
        return std::make_unique<SeekerLife>(client, visitor_options(false), draws_.next(), oracle_);
    });
    backup_disks_.emplace_back();
    backup_ = &add("backup", *nodes_.back(), [this](Client& client) {
        return std::make_unique<BackupLife>(
            client, visitor_options(true), backup_disks_.back(), nodes_.back()->clock(), draws_.next());
    });
    backup_->die(kForEver);
    operator_ = &add("operator", *nodes_.front(),
        [this](Client& client) { return std::make_unique<CommandLife>(client, command_); });
}

ClusterHost* HistoryWorld::leader() {
    const auto found = std::ranges::find_if(hosts_, [this](const auto& host) {
        return host->member() != nullptr && host->member()->is_serving() &&
               std::ranges::count(given_up_, host.get()) == 0;
    });
    return found == hosts_.end() ? nullptr : found->get();
}

std::vector<ClusterHost*> HistoryWorld::members() const {
    std::vector<ClusterHost*> members;
    for (const auto& host : hosts_) {
        if (oracle_.is_member(host->id())) {
            members.push_back(host.get());
        }
    }
    return members;
}

void HistoryWorld::step() {
    const Instant next = time_.now + kHistoryStep;
    while (scheduler_.step(next)) {
    }
    for (std::size_t i = 0; i < hosts_.size(); ++i) {
        // One that has ended by itself has no time to come back at.
        if (!hosts_[i]->is_up() && (time_.now >= back_at_[i] || back_at_[i] == Instant::never())) {
            hosts_[i]->start();
            back_at_[i] = Instant::never();
        }
    }
    for (const auto& process : processes_) {
        if (const std::string why = process->take_end(); !why.empty()) {
            verdict_.note(process->name() + " ended: " + why);
        }
    }
    // An application that is not required may lose its log, and a retired one is not started again.
    if (late_ != nullptr &&
        (late_->home.last_end == EndReason::kLogPurged || late_->home.last_end == EndReason::kRetired)) {
        late_->process->die(kForEver);
    }
    oracle_.follow();
    if (time_.now >= check_at_) {
        check_at_ = time_.now + kHistoryStep * 20;
        oracle_.check_disks();
    }
    take_members_in();
    if (has_trouble_) {
        disturb();
    }
}

void HistoryWorld::take_members_in() {
    const ClusterHost* leading = oracle_.replacing().empty() ? nullptr : leader();
    if (leading == nullptr) {
        return;
    }
    const raft::MemberId id = *oracle_.replacing().begin();
    const cluster::Member* newcomer = hosts_[static_cast<std::size_t>(id)]->member();
    const raft::Node& consensus = leading->member()->consensus();
    const raft::Member* known = consensus.membership().find(id);
    if (newcomer == nullptr) {
        // Members with empty disks are started one at a time.
        Instant& back_at = back_at_[static_cast<std::size_t>(id)];
        back_at = back_at == Instant::never() ? back_at : earlier(back_at, time_.now + milliseconds(200));
        return;
    }
    if (known == nullptr || known->disk != newcomer->consensus().disk()) {
        (void)leading->member()->replace(id);  // It is refused until the newcomer has been heard.
    } else if (known->is_voter && consensus.membership_position() <= consensus.commit()) {
        verdict_.note("member " + std::to_string(id) + " is promoted");
        result_.count(HistoryCount::kReplaced);
        oracle_.set_replacing(id, false);
    }
}

void HistoryWorld::run_for(Duration duration) {
    for (const Instant end = time_.now + duration; time_.now < end && !verdict_.failed();) {
        step();
    }
}

void HistoryWorld::await(const std::string& what, const std::function<bool()>& is_done) {
    // Troubles go on for the first half of the wait.
    const bool had_trouble = has_trouble_;
    for (const Instant began = time_.now; !verdict_.failed() && !is_done(); step()) {
        has_trouble_ = had_trouble && time_.now - began < shape_.timeout / 2;
        if (time_.now - began > shape_.timeout) {
            note_members();
            verdict_.fail("the world waits in vain until " + what + "; " + missing());
        }
    }
    has_trouble_ = had_trouble;
}

void HistoryWorld::note_members() {
    for (const auto& host : hosts_) {
        if (const cluster::Member* member = host->member()) {
            const raft::Node& node = member->consensus();
            verdict_.note("member " + std::to_string(host->id()) + " has log up to " +
                          std::to_string(node.log_end()) + ", terms from " +
                          std::to_string(node.terms().first().base) + ", commit " +
                          std::to_string(node.commit()) + ", " + std::to_string(node.membership().voters()) +
                          " voters, and has asked for " +
                          std::to_string(member->follower().counts().catchups) + " catch-ups");
        }
    }
}

std::string HistoryWorld::missing() {
    const std::uint64_t last = oracle_.last_input();
    for (const Replica& replica : replicas_) {
        const auto* life = static_cast<const TallyLife*>(replica.process->life());
        const bool is_excused =
            replica.home.sick_after != 0 ||
            (&replica != late_ && !replica.home.build.has(oracle_.versions().active())) ||
            (&replica == late_ && (is_late_retired_ || replica.home.last_end == EndReason::kLogPurged));
        if (!is_excused && (life == nullptr || !life->has_reached(last))) {
            return replica.process->name() + " is not live at index " + std::to_string(last);
        }
    }
    if (oracle_.unanswered() != 0) {
        return "index " + std::to_string(oracle_.unanswered()) + " has no answer";
    }
    const auto* gateway = static_cast<const BookmarkLife*>(gateway_->life());
    if (gateway == nullptr || !gateway->is_done()) {
        return "the gateway is not open, or has messages that are not in the order";
    }
    const auto* backup = static_cast<const BackupLife*>(backup_->life());
    if (backup == nullptr || backup->index() < last) {
        return "the backup has not reached index " + std::to_string(last);
    }
    for (const ClusterHost* host : members()) {
        if (host->member() == nullptr || host->member()->state().position() < oracle_.end()) {
            return "member " + std::to_string(host->id()) + " has not applied the log";
        }
    }
    return "";
}

void HistoryWorld::await_purge() {
    await("every member has purged its log", [this] {
        return std::ranges::none_of(
            members(), [](const auto& host) { return MemberDirectory(host->disk()).has_frame(0); });
    });
    result_.count(HistoryCount::kPurged);
}

void HistoryWorld::live() {
    await_purge();
    if (draws_.chance(0.6)) {
        join_late();
    }
    if (draws_.chance(0.5)) {
        replace_member();
    }
    run_for(milliseconds(draws_.between(0, 1'000)));
    if (aims_at_cut_opening(plan_.seed)) {
        restore_during_opening();
    } else if (const double draw = draws_.unit(); draw < 0.45) {
        restore();
    } else if (draw < 0.75) {
        recover();
    }
    run_for(seconds(1));
}

HistoryWorldResult HistoryWorld::run() {
    await("the first input is answered",
        [this] { return oracle_.last_input() > 0 && oracle_.unanswered() == 0; });
    if (member_options_.first_level == cluster::kOldestServedLevel) {
        upgrade();
    }
    backup_->die(milliseconds(draws_.between(0, 1'000)));
    has_trouble_ = true;
    live();
    has_trouble_ = false;
    if (late_ != nullptr && draws_.chance(0.5)) {
        retire();
    }
    is_stopping_ = true;
    gateway_->each_life([](SimProcess::Life& life) { life.stop(); });
    await("all is done", [this] { return missing().empty(); });
    await("the log has all that requesters were told", [this] { return oracle_.requests().is_judged(); });
    oracle_.check_disks();
    if (base::Prng(draws_.next(), 31).chance(0.25) && !verdict_.failed()) {
        try_without_disks(hosts_, verdict_, [this](Duration time) {
            for (const Instant until = time_.now + time; scheduler_.step(until);) {
            }
        });
    }

    trace_.add(TraceKind::kClient, oracle_.digest(), scheduler_.steps());
    result_.hash = trace_.hash();
    result_.steps = scheduler_.steps();
    result_.failure = verdict_.what();
    return result_;
}

HistoryWorldResult run_history_world(std::uint64_t seed, bool verbose, SealedCounts* sealed) {
    return HistoryWorld(seed, verbose, {.sealed = sealed}).run();
}

}  // namespace fulmar::sim
