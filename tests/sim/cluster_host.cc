#include "tests/sim/cluster_host.h"

#include <algorithm>
#include <array>

namespace fulmar::sim {
namespace {

constexpr Duration kClusterReconnect = milliseconds(1);
constexpr int kCompletionsMax = 256;
constexpr std::uint64_t kDiskSpace = 512 << 20;

}  // namespace

ClusterHost::ClusterHost(Node& node, ClusterHostOptions options, std::uint64_t seed, Verdict& verdict)
    : node_(node), options_(std::move(options)), verdict_(verdict), draws_(seed, 12), disk_(kDiskSpace) {}

ClusterHost::~ClusterHost() {
    if (process_ != nullptr) {
        kill(std::nullopt);
    }
}

cluster::Secret ClusterHost::draw_secret() {
    cluster::Secret secret;
    for (std::byte& byte : secret) {
        byte = static_cast<std::byte>(draws_.next());
    }
    return secret;
}

void ClusterHost::start() {
    if (!node_.is_up()) {
        node_.start();
    }
    process_ = std::make_unique<Process>();
    const std::uint64_t seed = draws_.next();
    drivers::StorageFaultSpec faults = options_.faults;
    faults.seed = draws_.next();
    auto faulty = std::make_unique<FailingStorage>(disk_, faults, node_.clock(), seed);
    process_->faults = faulty.get();
    auto syncs = std::make_unique<SlowSync>(
        std::move(faulty), node_.clock(), options_.sync_most, draws_.next(), options_.sync_least);
    process_->syncs = syncs.get();
    process_->storage = std::make_unique<StorageCable>(std::move(syncs));
    process_->hub = std::make_unique<archive::StorageHub>(*process_->storage);
    next_connect_ = {};
}

void ClusterHost::set_faults(const drivers::StorageFaultSpec& faults) {
    options_.faults = faults;
    if (process_ != nullptr) {
        process_->faults->set_spec(faults);
    }
}

void ClusterHost::set_sync_times(Duration least, Duration most) {
    options_.sync_least = least;
    options_.sync_most = most;
    if (process_ != nullptr) {
        process_->syncs->set_times(least, most);
    }
}

void ClusterHost::kill(const std::optional<drivers::MemoryDisk::PowerCut>& cut) {
    process_->storage->cut();
    // Its memory stays as it was until the world ends: other processes look at parts of it.
    dead_.push_back(std::move(process_));
    if (node_.is_up()) {
        node_.crash();
    }
    if (cut) {
        disk_.power_cut(*cut, draws_);
    }
}

void ClusterHost::lose_disk() {
    disk_ = drivers::MemoryDisk(kDiskSpace);
    lost_durable_ = durable();
    durable_ = 0;
}

std::uint64_t ClusterHost::followed(std::uint64_t cluster::LogFollower::Counts::*what) const {
    const auto count_of = [what](const std::unique_ptr<Process>& process) {
        return process != nullptr && process->member != nullptr ? process->member->follower().counts().*what
                                                                : 0;
    };
    std::uint64_t sum = count_of(process_);
    for (const auto& process : dead_) {
        sum += count_of(process);
    }
    return sum;
}

void ClusterHost::end_by_itself(const std::string& why) {
    ++ended_;
    if (verdict_.verbose()) {
        verdict_.note("member " + std::to_string(id()) + " ended: " + why);
    }
    kill(std::nullopt);
}

int ClusterHost::poll() {
    if (process_ == nullptr) {
        return 0;
    }
    const Instant now = node_.clock().now();
    if (process_->member == nullptr) {
        return poll_start(now);
    }
    const int work = process_->member->poll(now);
    if (!*options_.is_founded) {
        found(now);
    }
    if (verdict_.verbose()) {
        note_part();
    }
    committed_ = std::max(committed_, process_->member->consensus().commit());
    if (const auto& error = process_->member->error()) {
        end_by_itself(error->message);
    } else if (process_->member->is_to_reopen()) {
        ++installed_;
        end_by_itself("it has installed a snapshot");
    } else {
        durable_ = process_->member->consensus().durable();
    }
    return work;
}

void ClusterHost::found(Instant now) {
    const raft::Node& consensus = process_->member->consensus();
    *options_.is_founded =
        consensus.membership().names_disks() && consensus.membership_position() <= consensus.commit();
    if (now >= next_found_) {
        next_found_ = now + kClusterReconnect;
        (void)process_->member->operators().on_verb(cluster::OperatorVerb::kFound, id());
    }
}

void ClusterHost::note_part() {
    constexpr std::array<const char*, 5> kRoles{
        "is a learner", "follows", "asks whether it would be elected", "asks for votes", "leads"};
    const raft::Node& consensus = process_->member->consensus();
    std::string part = std::string(kRoles[static_cast<std::size_t>(consensus.role())]) + " in term " +
                       std::to_string(consensus.term()) + ", leader " + std::to_string(consensus.leader()) +
                       (process_->member->is_serving() ? ", and serves" : "") +
                       (consensus.transfer_target() != raft::kNobody
                               ? ", and hands over to " + std::to_string(consensus.transfer_target())
                               : "");
    if (part != part_) {
        part_ = std::move(part);
        verdict_.note("member " + std::to_string(id()) + " " + part_ + "; its log " +
                      std::to_string(consensus.log_end()) + ", commit " + std::to_string(consensus.commit()));
    }
}

int ClusterHost::poll_start(Instant now) {
    Process& process = *process_;
    if (process.client == nullptr) {
        if (now < next_connect_) {
            return 0;
        }
        next_connect_ = now + kClusterReconnect;
        ClientOptions options;
        options.dir = node_.dir();
        options.name = "member";
        if (node_.options().driver.driver_timeout < options.driver_timeout) {
            options.driver_timeout =
                milliseconds(500);  // A world with the default timers keeps this one too.
        }
        options.keepalive_interval = milliseconds(5);
        options.resource_linger = seconds(1);
        options.own_thread = false;
        auto connected = Client::try_connect(options, {&node_.memory(), &node_.clock()});
        auto second = Client::try_connect(options, {&node_.memory(), &node_.clock()});
        if (!connected || !second) {
            return 0;
        }
        process.client = *std::move(connected);
        process.log_client = *std::move(second);
        const raft::DiskId fresh{draws_.next() | 1, draws_.next()};
        process.opening = std::make_unique<cluster::MemberOpening>(
            *process.hub, options_.member, fresh, node_.clock().epoch_ms());
    }
    (void)process.client->poll(now);
    (void)process.log_client->poll(now);
    const int work = process.hub->poll(kCompletionsMax);
    process.opening->poll(now);
    if (!process.opening->is_done()) {
        return work;
    }
    if (process.opening->error()) {
        end_by_itself(process.opening->error()->message);
        return 1;
    }
    cluster::MemberOptions member = options_.member;
    member.on_error = [this](const Error& error) {
        if (verdict_.verbose()) {
            verdict_.note("member " + std::to_string(id()) + ": " + error.message);
        }
    };
    process.member = std::make_unique<cluster::Member>(
        cluster::Member::Init{
            .options = std::move(member), .services = options_.make_services(), .draw = draw_secret()},
        cluster::Member::Ports{
            process.client.get(), &node_.clock(), process.hub.get(), {}, process.log_client.get()},
        *process.opening);
    if (verdict_.verbose()) {
        verdict_.note("member " + std::to_string(id()) + " is up, its log " +
                      std::to_string(process.opening->log().facts().end));
    }
    return 1;
}

void try_without_disks(const std::vector<std::unique_ptr<ClusterHost>>& hosts, Verdict& verdict,
    const std::function<void(Duration)>& advance) {
    verdict.note("all members start again without their disks");
    for (const auto& host : hosts) {
        if (host->is_up()) {
            host->kill(std::nullopt);
            host->lose_disk();
            host->start();
        }
    }
    const auto has_founded = [](const auto& host) {
        return host->member() != nullptr && host->member()->consensus().leader() != raft::kNobody;
    };
    for (int step = 0; step < 100 && !verdict.failed(); ++step) {
        advance(milliseconds(5));
        if (std::ranges::any_of(hosts, has_founded)) {
            verdict.fail("members without their disks have founded an empty cluster");
        }
    }
}

}  // namespace fulmar::sim
