#include "perf/e2e/own_core/machines.h"

#include <fmt/format.h>

#include "cluster/operator_schema.h"
#include "drivers/driver_runtime/media_driver.h"

namespace fulmar::perf::own_core {
namespace {

std::string memif(const Run& run, bool is_server, const std::string& link, const std::string& host) {
    constexpr std::int32_t kIpAndUdp = 28;
    const bool is_usual = run.settings.mtu == Settings().mtu;
    return fmt::format("memif:{}:{}/{}.sock,ip={}/24{}", is_server ? "server" : "client", run.dir, link, host,
        is_usual ? "" : fmt::format(",mtu={}", run.settings.mtu + kIpAndUdp));
}

/// Returns the address that member `id` has on its link to `other`.
std::string peer_host(int id, int other) {
    return fmt::format("10.{}.{}.{}", 100 + std::min(id, other), std::max(id, other), id < other ? 1 : 2);
}

cluster::MemberAddress addresses(int id, const std::string& for_clients, const std::string& for_peers) {
    const auto at = [](const std::string& host, int port) { return fmt::format("{}:{}", host, port); };
    return {id, at(for_clients, kIngressPort), at(for_peers, kIngressPort + 1),
        at(for_peers, kIngressPort + 2), at(for_peers, kIngressPort + 3), at(for_clients, kFeedPort)};
}

std::vector<std::string> driver_settings(const Settings& settings) {
    return {"hugepages=" + settings.hugepages, fmt::format("mtu-length={}", settings.mtu),
        fmt::format("ipc-mtu-length={}", settings.mtu)};
}

drivers::NodeOptions member_options(const Run& run, int id) {
    drivers::NodeOptions node;
    node.services = {"echo"};
    node.is_sequencer = true;
    node.idle = config::IdleStrategy::kBackoff;  // The storage's thread has this beside a member that spins.
    node.driver.settings = driver_settings(run.settings);
    node.driver.ports = {memif(run, true, fmt::format("client-{}", id), member_host(id))};
    node.member.id = id;
    node.member.may_found = true;
    node.allows_anonymous = true;
    node.member.log_mtu = run.settings.mtu;
    node.member.durability = static_cast<raft::Durability>(
        std::ranges::find(raft::kDurabilityNames, run.settings.durability) - raft::kDurabilityNames.begin());
    node.member.election_timeout = seconds(1);  // The played members may have to wait for their core.
    node.member.on_error = node.driver.on_error = [&run, id](const Error& error) {
        if (run.phase < Phase::kOthersProved) {
            fmt::print(stderr, "fulmar-perf: member {}: {}\n", id, error.message);
        }
    };
    for (int other = 0; other < member_count(run.settings); ++other) {
        const std::string own = peer_host(id, other);
        node.member.members.push_back(
            addresses(other, member_host(other), other == id ? member_host(id) : peer_host(other, id)));
        if (other != id) {
            const std::string link = fmt::format("{}-{}", std::min(id, other), std::max(id, other));
            node.driver.ports.push_back(memif(run, id < other, link, own));
            node.member.further_own.push_back(addresses(raft::kNobody, own, own));
        }
    }
    return node;
}

}  // namespace

std::uint64_t open_requests(const Settings& settings) {
    // A member holds an eighth of a term in memory for its readers. A ninth leaves a margin.
    const auto bytes = static_cast<std::size_t>(cluster::MemberOptions().log_term_length) / 9;
    const std::size_t frame =
        base::align_up<std::size_t>(kFrameOverhead + message_length(settings), wire::kFrameAlignment);
    return std::min<std::uint64_t>(4000, bytes / frame / (settings.omits_answers ? 1 : 2));
}

std::string member_host(int member) {
    return fmt::format("10.99.{}.1", member);
}

std::string client_host(int member) {
    return fmt::format("10.99.{}.2", member);
}

Result<Member*> Member::add(Run& run, Core& core, int id, bool is_subject) {
    // Within one process, a memif's server must exist before its client.
    FULMAR_TRY_VOID(core.await("the members had started", [&] { return run.members_started == id; }));
    const bool drops = !is_subject || run.settings.logs.empty();
    auto member = std::make_unique<Member>(run, id, drops);
    drivers::NodeOptions options = member_options(run, id);
    options.dir = fmt::format("{}/node{}", drops ? run.dir : run.settings.logs, id);
    options.wrap_storage = [writes = &member->writes](auto files) { return tap(std::move(files), *writes); };
    FULMAR_TRY(node, drivers::Node::start(std::move(options)));
    member->node_ = std::move(node);
    ++run.members_started;
    return &core.add(std::move(member));
}

int Member::poll(Instant now) {
    if (now >= steer_at_) {
        steer(now);
    }
    return node_->poll();
}

void Member::steer(Instant now) {
    steer_at_ = now + milliseconds(1);
    cluster::Member& member = node_->member();
    writes.drops = drops_ && run_.phase >= Phase::kLoaded;  // A replica replays the log when it starts.
    term_ = run_.phase < Phase::kLoaded ? member.consensus().term() : term_;
    if (id_ == 0 && member.is_serving()) {
        run_.reach(Phase::kLed);
        if (run_.phase >= Phase::kDraining && run_.log_end == 0) {
            run_.log_end = member.consensus().log_end();
        }
    } else if (member.is_serving() && now >= transfer_at_) {
        transfer_at_ = now + milliseconds(200);
        (void)member.operators().on_verb(cluster::OperatorVerb::kTransfer, 0);
    }
}

std::uint64_t Member::index() const {
    return node_->member().layer()->applied_index().value_or(0);
}

std::string Member::failure() const {
    if (const auto& error = node_->error()) {
        // A follower that has given the live stream up reads from its files what it has not yet applied.
        return writes.has_read_dropped ? fmt::format(
                                             "member {} was held up, and needs the log that this run drops; "
                                             "measure on two cores that are idle",
                                             id_)
                                       : fmt::format("member {} has ended: {}", id_, error->message);
    }
    const bool has_voted = run_.phase >= Phase::kLoaded && node_->member().consensus().term() != term_;
    return has_voted ? "the members have held an election under load; measure on two cores that are idle"
                     : "";
}

std::string Member::lack() const {
    const std::int64_t end = run_.log_end;
    const std::int64_t commit = node_->member().consensus().commit();
    if (std::min({commit, writes.stored, writes.summed}) < end) {
        return fmt::format("of {} bytes of log, member {} has committed {}, stored {} and checksummed {}",
            end, id_, commit, writes.stored, writes.summed);
    }
    if (writes.wrong_sums > 0 || writes.right_sums == 0) {
        return fmt::format("member {} has {} wrong and {} right checksums in the sample", id_,
            writes.wrong_sums, writes.right_sums);
    }
    return {};
}

Result<std::unique_ptr<Link>> Link::to(const Run& run, int member) {
    MediaDriverOptions options;
    options.threading = MediaDriverOptions::Threading::kInline;
    options.ports = {memif(run, false, fmt::format("client-{}", member), client_host(member))};
    options.settings = driver_settings(run.settings);
    FULMAR_TRY(driver, drivers::start_driver(std::move(options)));
    auto link = std::make_unique<Link>();
    link->driver_ = std::move(driver);
    FULMAR_TRY_VOID(
        link->connect(link->driver_->dir(), [polled = link->driver_.get()] { (void)polled->poll(); }));
    return link;
}

Result<std::unique_ptr<Link>> Link::beside(Member& member) {
    auto link = std::make_unique<Link>();
    FULMAR_TRY_VOID(link->connect(member.node().driver_dir(), [&member] { (void)member.node().poll(); }));
    return link;
}

Status Link::connect(const std::string& dir, std::function<void()> on_wait) {
    ClientOptions options;
    options.dir = dir;
    options.own_thread = false;
    options.pre_touch = true;
    options.on_wait = std::move(on_wait);
    FULMAR_TRY(client, Client::connect(std::move(options)));
    client_ = std::move(client);
    return Done{};
}

int Link::poll(Instant now) {
    if (now >= client_at_) {
        client_at_ = now + microseconds(250);  // No message passes through this poll.
        (void)client_->poll(now);
    }
    return driver_ != nullptr ? driver_->poll(now) : 0;
}

}  // namespace fulmar::perf::own_core
