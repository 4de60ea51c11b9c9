#include "perf/e2e/inside_members.h"

#include <algorithm>
#include <filesystem>
#include <fmt/format.h>
#include <sched.h>
#include <unistd.h>
#include <utility>

#include "perf/e2e/node.h"
#include "perf/e2e/round_trips.h"
#include "pmd_glue/placement.h"

namespace fulmar::perf {

namespace {

constexpr int kPort = 20'000;
constexpr Duration kElectionTimeout = seconds(10);
/// One thread does the work of all machines here, and its first rounds touch new memory. An election would
/// end the measurement, since the client of a memif reaches the leader alone.
constexpr Duration kLeaderTimeout = milliseconds(400);
/// Memory that nobody has touched yet costs more than what is measured. Terms are short, and so many messages
/// go before the measured ones that they have filled each term once.
constexpr std::int32_t kLogTermLength = 4 << 20;
constexpr std::int64_t kWarmUpMin = 150'000;
/// The members' turns are timed in one round of this many, since the clock costs a tenth of a turn.
constexpr std::uint32_t kRoundsPerSample = 17;
constexpr int kLongTurnsInFlight = 1'000;

cluster::MemberAddress address_of(int id, const std::string& host) {
    const auto at = [&host](int port) { return fmt::format("{}:{}", host, port); };
    return {.id = id,
        .ingress = at(kPort),
        .consensus = at(kPort + 1),
        .log = at(kPort + 2),
        .catchup = at(kPort + 3),
        .feed = at(kPort + 4)};
}

std::string mtu_setting(std::int32_t mtu) {
    return fmt::format("mtu-length={}", mtu);
}

/// Of the link between two members: the address that `id` has there.
std::string link_address(int id, int other) {
    return fmt::format("10.{}.{}.{}", 100 + std::min(id, other), std::max(id, other), id < other ? 1 : 2);
}

/// Returns the last core that this process may use, other than `taken`.
Result<int> free_core(int taken) {
    cpu_set_t allowed;
    CPU_ZERO(&allowed);
    (void)::sched_getaffinity(0, sizeof allowed, &allowed);
    for (int cpu = CPU_SETSIZE - 1; cpu >= 0; --cpu) {
        if (cpu != taken && CPU_ISSET(cpu, &allowed)) {
            return cpu;
        }
    }
    return fail(ErrorCode::kGeneric, "--apart needs two cores, and this process may use one: leave it out");
}

}  // namespace

InsideMembers::InsideMembers(const Options& options)
    : options_(options),
      dir_(fmt::format("{}/fulmar-perf-{}", options.logs, ::getpid())),
      network_(fmt::format("127.{}.{}", 1 + ::getpid() / 250 % 250, ::getpid() % 250)),
      spent_ns_(static_cast<std::size_t>(options.members)) {}

InsideMembers::~InsideMembers() {
    if (thread_.joinable()) {
        is_stopping_.store(true, std::memory_order_relaxed);
        thread_.join();
    }
    nodes_.clear();
    std::error_code ignored;
    std::filesystem::remove_all(dir_, ignored);
}

Result<std::unique_ptr<InsideMembers>> InsideMembers::start(const Options& options) {
    std::unique_ptr<InsideMembers> inside(new InsideMembers(options));
    std::error_code failed;
    std::filesystem::create_directories(inside->dir_, failed);
    if (failed) {
        return fail(ErrorCode::kGeneric, "cannot make " + inside->dir_ + ": " + failed.message());
    }
    if (options.cpu < 0) {
        FULMAR_TRY_VOID(inside->start_members());
        return inside;
    }
    std::promise<Status> started;
    std::future<Status> outcome = started.get_future();
    inside->thread_ = std::thread(
        [members = inside.get(), told = std::move(started)]() mutable { members->run_apart(told); });
    FULMAR_TRY_VOID(outcome.get());
    return inside;
}

void InsideMembers::run_apart(std::promise<Status>& started) {
    // The storage's threads begin first, so that they may use any core.
    Status status = start_members();
    status = status ? pmd_glue::pin_this_thread(options_.cpu) : status;
    started.set_value(status);
    std::int64_t busy_ns = 0;
    for (Instant begin = Node::clock_now(); status && !is_stopping_.load(std::memory_order_relaxed);) {
        int work = 0;
        for (const auto& node : nodes_) {
            work += node->poll();
        }
        const Instant end = Node::clock_now();
        busy_ns += work > 0 ? (end - begin).ns : 0;
        busy_ns_.store(busy_ns, std::memory_order_relaxed);
        begin = end;
    }
    nodes_.clear();
}

Result<std::unique_ptr<ClusterStage>> ClusterStage::open(
    const Options& options, const ClusterOptions& cluster, bool is_sequencer) {
    auto stage = std::make_unique<ClusterStage>();
    stage->options = options;
    stage->cluster = cluster;
    std::error_code unknown;
    stage->cluster.logs = std::filesystem::weakly_canonical(cluster.logs, unknown).string();
    std::function<void()> beside;
    if (cluster.members > 0) {
        const auto durability =
            std::find(raft::kDurabilityNames.begin(), raft::kDurabilityNames.end(), cluster.durability);
        InsideMembers::Options inside{.members = cluster.members,
            .durability = static_cast<raft::Durability>(durability - raft::kDurabilityNames.begin()),
            .is_sequencer = is_sequencer,
            .has_memif = cluster.has_memif,
            .mtu = cluster.mtu,
            .hugepages = options.hugepages,
            .logs = stage->cluster.logs,
            .times_all_turns = options.in_flight >= kLongTurnsInFlight};
        inside.snapshot_interval = cluster.replay > 0 ? 0 : inside.snapshot_interval;
        if (cluster.is_apart) {
            FULMAR_TRY(theirs, free_core(options.cpu));
            FULMAR_TRY(ours, free_core(theirs));
            inside.cpu = theirs;
            stage->options.cpu = options.cpu >= 0 ? options.cpu : ours;
        }
        FULMAR_TRY(members, InsideMembers::start(inside));
        stage->members = std::move(members);
        stage->options.inline_driver = true;
        stage->options.warmup = std::max(options.warmup, kWarmUpMin);
        stage->options.ports = stage->members->client_ports();
        if (cluster.mtu != 0) {
            stage->options.settings.push_back(mtu_setting(cluster.mtu));
        }
        stage->cluster.ingress = stage->members->ingress();
        stage->cluster.egress = stage->members->egress();
        if (!cluster.is_apart) {
            beside = [polled = stage->members.get()] { polled->poll(); };
        }
    }
    FULMAR_TRY(node, Node::open(stage->options, std::move(beside)));
    stage->node = std::move(node);
    return stage;
}

Status InsideMembers::start_members() {
    for (int id = 0; id < options_.members; ++id) {
        FULMAR_TRY(node, drivers::Node::start(options_of(id)));
        nodes_.push_back(std::move(node));
    }
    const Instant deadline = Node::clock_now() + kElectionTimeout;
    while (Node::clock_now() < deadline && !stop_requested()) {
        poll();
        const auto leads = [](const auto& node) { return node->member().is_serving(); };
        const auto found = std::find_if(nodes_.begin(), nodes_.end(), leads);
        if (found != nodes_.end()) {
            leader_ = static_cast<int>(found - nodes_.begin());
            std::rotate(nodes_.begin(), found, found + 1);
            return Done{};
        }
    }
    return fail(ErrorCode::kGeneric, "the members have elected no leader");
}

drivers::NodeOptions InsideMembers::options_of(int id) const {
    drivers::NodeOptions node;
    node.dir = fmt::format("{}/node{}", dir_, id);
    node.services = {"echo"};
    node.member.may_found = true;
    node.allows_anonymous = true;
    node.idle = config::IdleStrategy::kBackoff;  // One thread polls all members, and wakes no other.
    if (options_.has_memif) {
        node.driver.settings.push_back("hugepages=" + options_.hugepages);
    }
    if (options_.mtu != 0) {
        node.driver.settings.push_back(mtu_setting(options_.mtu));
        node.member.log_mtu = options_.mtu;
    }
    node.member.id = id;
    node.member.durability = options_.durability;
    node.is_sequencer = options_.is_sequencer;
    node.member.snapshot_interval = options_.snapshot_interval;
    node.member.election_timeout = kLeaderTimeout;
    node.member.log_term_length = kLogTermLength;
    node.member.on_error = node.driver.on_error = [id](const Error& error) {
        fmt::print(stderr, "fulmar-perf: member {}: {}\n", id, error.message);
    };
    for (int other = 0; other < options_.members; ++other) {
        std::string host = fmt::format("{}.{}", network_, other + 1);
        if (options_.has_memif && other != id) {
            host = link_address(other, id);
            node.driver.ports.push_back(
                fmt::format("memif:{}:{},ip={}/24{}", id < other ? "server" : "client",
                    socket(fmt::format("{}-{}", std::min(id, other), std::max(id, other))),
                    link_address(id, other), memif_mtu()));
            node.member.further_own.push_back(address_of(raft::kNobody, link_address(id, other)));
        } else if (options_.has_memif) {
            host = fmt::format("10.99.{}.1", id);
            node.driver.ports.push_back(fmt::format(
                "memif:server:{},ip={}/24{}", socket(fmt::format("client-{}", id)), host, memif_mtu()));
        }
        cluster::MemberAddress address = address_of(other, host);
        address.ingress = ingress_of(other);
        address.feed = feed_of(other);
        node.member.members.push_back(std::move(address));
    }
    return node;
}

std::string InsideMembers::memif_mtu() const {
    constexpr std::int32_t kIpAndUdp = 28;
    return options_.mtu == 0 ? "" : fmt::format(",mtu={}", options_.mtu + kIpAndUdp);
}

std::string InsideMembers::ingress_of(int id) const {
    return options_.has_memif ? fmt::format("10.99.{}.1:{}", id, kPort)
                              : fmt::format("{}.{}:{}", network_, id + 1, kPort);
}

/// Readers come where clients do.
std::string InsideMembers::feed_of(int id) const {
    const std::string ingress = ingress_of(id);
    return ingress.substr(0, ingress.rfind(':') + 1) + std::to_string(kPort + 4);
}

void InsideMembers::poll() {
    if (options_.times_all_turns && !on_turn) {
        // Processor time leaves out the storage's threads, which may share the core.
        std::int64_t begin = thread_cpu_ns();
        for (std::size_t i = 0; i < nodes_.size(); ++i) {
            const int work = nodes_[i]->poll();
            const std::int64_t before = std::exchange(begin, thread_cpu_ns());
            spent_ns_[i] += work > 0 ? begin - before : 0;
        }
        ++rounds_;
        return;
    }
    if (++polls_ % kRoundsPerSample != 0 && !on_turn) {
        for (const auto& node : nodes_) {
            (void)node->poll();
        }
        return;
    }
    Instant begin = Node::clock_now();
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
        (void)nodes_[i]->poll();
        const Instant end = Node::clock_now();
        spent_ns_[i] += (end - begin).ns;
        if (on_turn) {
            const raft::Node& consensus = nodes_[i]->member().consensus();
            on_turn({i, begin, end, consensus.log_end(), consensus.commit()});
        }
        begin = end;
    }
    ++rounds_;
}

std::vector<std::string> InsideMembers::client_ports() const {
    std::vector<std::string> ports;
    for (int id = 0; id < options_.members && options_.has_memif; ++id) {
        ports.push_back(fmt::format(
            "memif:client:{},ip=10.99.{}.2/24{}", socket(fmt::format("client-{}", id)), id, memif_mtu()));
    }
    return ports.empty() ? std::vector<std::string>{"udp"} : ports;
}

std::string InsideMembers::ingress() const {
    if (options_.has_memif && !options_.is_sequencer) {
        // By its own link: the others could not answer. A sequencer's feeds answer whoever asks.
        return leader_ingress();
    }
    std::string all;
    for (int id = 0; id < options_.members; ++id) {
        all += fmt::format("{}{}={}", id == 0 ? "" : ",", id, ingress_of(id));
    }
    return all;
}

std::string InsideMembers::leader_ingress() const {
    return fmt::format("{}={}", leader_, ingress_of(leader_));
}

std::string InsideMembers::egress() const {
    return options_.has_memif ? fmt::format("10.99.{}.2", leader_) : network_ + ".250";
}

const std::string& InsideMembers::leader_driver_dir() const {
    return nodes_.front()->driver_dir();
}

std::vector<double> InsideMembers::take_round_times() {
    std::vector<double> times;
    for (std::int64_t& spent : spent_ns_) {
        times.push_back(static_cast<double>(std::exchange(spent, 0)) /
                        static_cast<double>(std::max<std::int64_t>(rounds_, 1)));
    }
    rounds_ = 0;
    return times;
}

}  // namespace fulmar::perf
