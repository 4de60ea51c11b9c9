#include "tests/sim/inboxes/inbox_stage.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include "base/digest.h"
#include "base/plant.h"
#include "base/units.h"
#include "cluster/log_messages.h"
#include "sequencer/client/feed_reader.h"
#include "sequencer/client/replica/follower_core.h"
#include "sequencer/leader/options.h"
#include "sequencer/leader/order_layer.h"
#include "sequencer/order/feed.h"
#include "sequencer/order/place_schema.h"
#include "sequencer/order/sequenced.h"
#include "tests/sim/sim_port.h"
#include "tests/sim/snapshot_shelf.h"

namespace fulmar::sim::inboxes {
namespace {

constexpr Scheduler::Pace kStagePace{microseconds(40), milliseconds(1)};
constexpr int kStagePort = 9001;

std::string stage_address(int machine, int port) {
    return port::to_string(SimNet::address_of(machine)) + ":" + std::to_string(port);
}

SimNet::Options stage_net(int machines, bool is_sealed) {
    // The timers of thousands of streams that were opened together expire together.
    const SimNet::Options net{.hosts = machines, .queue_capacity = 16 * 1024, .has_sockets = true};
    return is_sealed ? Sealing::widened(net) : net;
}

bool has_bytes(std::span<const std::byte> packet, std::span<const std::byte> wanted) {
    return ::memmem(packet.data(), packet.size(), wanted.data(), wanted.size()) != nullptr;
}

bool has_fetch(std::span<const std::byte> packet) {
    static const auto fetch = [] {
        std::array<std::byte, sbe::encoded_length<sequencer::ReadInbox>> request{};
        sbe::Encoder<sequencer::ReadInbox>(request).set<"after">(0);
        return request;
    }();
    return has_bytes(packet, std::span(fetch).first(sbe::header_length<sequencer::ReadInbox>));
}

/// The only replica of the application, which has no state.
class EngineLife final : public SimProcess::Life, private Application {
  public:
    EngineLife(Client& client, FollowerOptions options)
        : core_(client, std::move(options), std::make_unique<SnapshotShelf>(files_)) {
        core_.add(kApplication, 1, *this);
    }

    int poll(Instant now) override { return core_.poll(now); }
    [[nodiscard]] std::string end() const override { return core_.error() ? core_.error()->message : ""; }
    [[nodiscard]] bool is_live() const { return core_.is_live(); }

  private:
    void on_message(const Sequenced& message, Turn& turn) override {
        if (message.is_refused) {
            return;
        }
        if (!is_marked(message.bytes)) {
            return turn.reply(bytes_of(base::digest(message.bytes)));
        }
        Order order;
        std::memcpy(&order, message.bytes.data(), sizeof order);
        const std::size_t length = std::min<std::size_t>(order.answer_length, turn.max_length());
        const std::vector<std::uint64_t> marks(length / sizeof order.mark + 1, order.mark);
        if (order.publishes == Order::Publishes::kBefore) {
            turn.publish(bytes_of(message.index));
        }
        if (order.informs != kEverybody) {
            turn.send(order.informs, bytes_of(message.index));
        }
        turn.reply(std::as_bytes(std::span(marks)).first(length));
        if (order.publishes == Order::Publishes::kAfter) {
            turn.publish(bytes_of(message.index));
        }
    }
    [[nodiscard]] bool take_snapshot(SnapshotWriter& /*writer*/, std::size_t /*bytes_wanted*/) override {
        return true;
    }
    [[nodiscard]] Status load_snapshot(
        std::span<const std::byte> /*record*/, std::uint32_t /*version*/) override {
        return Done{};
    }
    [[nodiscard]] std::uint64_t state_hash() const override { return 0; }

    SnapshotShelf::Files files_;
    Follower::Core core_;
};

}  // namespace

bool is_marked(std::span<const std::byte> message) {
    const std::uint64_t mark =
        message.size() < sizeof(std::uint64_t) ? 0 : base::load_le<std::uint64_t>(message.data(), 0);
    return mark == kTenantsMark || mark == kOthersMark;
}

/// Tells the stage the committed log.
class Stage::Observer final : public SimProcess::Life {
  public:
    Observer(Client& client, Stage& stage)
        : stage_(stage),
          feed_(client,
              {.members = stage.members_,
                  .channel = stage.options_at(kServiceMachine, "").channel,
                  .position = stage.observed_},
              stage.draws_.next()) {}

    int poll(Instant now) override {
        constexpr int kEntriesMax = 256;
        const auto take = [this](std::span<const std::byte> entry, std::int64_t position) {
            stage_.on_entry(entry, position);
            return true;
        };
        return feed_.poll(now, take, kEntriesMax);
    }
    [[nodiscard]] std::string end() const override { return feed_.error() ? feed_.error()->message : ""; }

  private:
    Stage& stage_;
    sequencer::FeedReader feed_;
};

// ---- machines and processes

Stage::Stage(const Options& options)
    : allows_ends_(options.allows_ends),
      takes_time_(options.takes_time),
      machines_(kGatewaysMachine + options.gateway_machines),
      draws_(options.seed, 101),
      verdict_(time_, options.verbose),
      net_(stage_net(machines_, options.sealed != nullptr), options.seed, time_, trace_, transport_counts_),
      scheduler_(options.seed, time_, net_),
      inboxes_(verdict_, [this] {
          return std::max({member(0).committed(), member(1).committed(), member(2).committed()});
      }) {
    inboxes_.expect_whole_log();
    if (options.sealed != nullptr) {
        const Sealing::Options links{.seed = options.seed,
            .members = kGatewaysMachine,
            .tenant = kGatewaysMachine,
            .setup_interval = agent::DriverOptions().setup_interval,
            .spoils_handshakes = false,
            .frames = this};
        sealing_ = std::make_unique<Sealing>(links, time_, scheduler_, net_, verdict_, *options.sealed);
    } else {
        net_.set_observer(this);
    }
    add_machines();
    add_members(options.member);
}

Stage::~Stage() {
    processes_.clear();
    hosts_.clear();
    nodes_.clear();
}

void Stage::add_machines() {
    NodeOptions node{.threading = Threading::kShared, .pace = kStagePace, .sealing = sealing_.get()};
    node.driver.version = "simulated";
    node.driver.term_length = node.driver.ipc_term_length = 256 * 1024;
    node.driver.low_storage_warning = 0;
    node.driver.timer_interval = milliseconds(100);  // Simulated clients want to see it more often.
    // Terms are not sparse. Untouched pages cost nothing here anyway, and a sparse log takes several of the
    // 65,530 mappings that Linux allows a process.
    for (int i = 0; i < machines_; ++i) {
        node.clock_origin = seconds(1 + i);
        node.seed = draws_.next();
        nodes_.push_back(
            std::make_unique<Node>(i, node, time_, scheduler_, net_, verdict_, transport_counts_));
        nodes_.back()->clock().keep_true();
        nodes_.back()->start();
    }
}

void Stage::add_members(const cluster::MemberOptions& member_options) {
    ClusterHostOptions options{.member = member_options,
        .make_services = [] { return std::vector<std::unique_ptr<ClusterService>>(); },
        .faults = {},
        .sync_most = milliseconds(draws_.between(2, 4)),
        .sync_least = milliseconds(1)};
    if (!takes_time_) {
        options.member.election_timeout = milliseconds(150);
        options.member.heartbeat_interval = milliseconds(25);
    }
    sequencer::install(options.member, {.recovery_time = seconds(10)});
    for (int i = 0; i < kMembers; ++i) {
        options.member.members.push_back({i, stage_address(i, kStagePort), stage_address(i, kStagePort + 1),
            stage_address(i, kStagePort + 2), stage_address(i, kStagePort + 3),
            stage_address(i, kStagePort + sequencer::kFeedPortOffset)});
        members_ += (i == 0 ? "" : ",") + std::to_string(i) + "=" + stage_address(i, kStagePort);
    }
    for (int i = 0; i < kMembers; ++i) {
        options.member.id = i;
        hosts_.push_back(std::make_unique<ClusterHost>(
            *nodes_[static_cast<std::size_t>(i)], options, draws_.next(), verdict_));
        hosts_.back()->start();
        if (takes_time_) {
            node(i).run_inline([this, i] { return run_timed_turn(i); });
        } else {
            (void)scheduler_.add(*hosts_.back(), kStagePace);
        }
        back_at_.emplace_back();
    }
}

bool Stage::start() {
    if (!await_leader()) {
        return false;
    }
    observer_ = &add("the observer", kServiceMachine,
        [this](Client& client) { return std::make_unique<Observer>(client, *this); });
    replica_ = &add("the replica", kServiceMachine, [this](Client& client) {
        return std::make_unique<EngineLife>(
            client, FollowerOptions{.sequencer = options_at(kServiceMachine, "the replica"),
                        .replica = "a",
                        .waits_for_cluster = true});
    });
    return await(seconds(20), [this] {
        const auto* life = static_cast<const EngineLife*>(replica_->life());
        if (life == nullptr || !life->is_live() || leader() == nullptr) {
            return "the replica is not live";
        }
        return "";
    });
}

SimProcess& Stage::add(std::string name, int machine, SimProcess::Begin begin) {
    processes_.push_back(std::make_unique<SimProcess>(
        *nodes_[static_cast<std::size_t>(machine)], time_, std::move(name), std::move(begin)));
    (void)scheduler_.add(*processes_.back(), kStagePace);
    return *processes_.back();
}

SimProcess& Stage::add_inline(std::string name, int machine, SimProcess::Begin begin) {
    Node& at = node(machine);
    SimProcess& process =
        *processes_.emplace_back(std::make_unique<SimProcess>(at, time_, std::move(name), std::move(begin)));
    at.run_inline([&at, &process] {
        const int work = at.driver().poll_inline(at.clock().now());
        return work + process.poll();
    });
    return process;
}

SequencerOptions Stage::options_at(int machine, const std::string& who) {
    SequencerOptions options;
    options.members = members_;
    options.channel = "aeron:udp?endpoint=" + stage_address(machine, 0);
    options.on_error = [this, who](const Error& error) { verdict_.note(who + ": " + error.message); };
    return options;
}

// ---- time

/// The steps are those of a real member's thread.
int Stage::run_timed_turn(int member_id) {
    constexpr Duration kDatagramTime = microseconds(10);
    constexpr Duration kByteTime = nanoseconds(1);
    Node& at = node(member_id);
    const auto received = [&port = at.port()] {
        using Role = port::PacketPort::Role;
        return port.queue(Role::kReceiver).stats().rx_packets +
               (port.has_separate_queues() ? port.queue(Role::kSender).stats().rx_packets : 0);
    };
    std::uint64_t charged = received();
    const auto charge = [&] {
        const Traffic sent = std::exchange(sent_, {});
        const std::uint64_t datagrams = sent.datagrams + received() - std::exchange(charged, received());
        const std::uint64_t bytes = sent.bytes + std::exchange(base::worked_bytes, 0);
        at.clock().spend(kDatagramTime * static_cast<std::int64_t>(datagrams) +
                         kByteTime * static_cast<std::int64_t>(bytes));
    };
    sent_ = sent_to_gateways_ = {};
    base::worked_bytes = 0;
    int work = at.driver().poll_inline(at.clock().now());
    charge();
    if (const int done = member(member_id).poll(); done > 0 && at.is_up()) {
        work += done + at.driver().flush_inline();
    }
    charge();
    totals_.datagrams_in_turn = std::max(totals_.datagrams_in_turn, sent_to_gateways_.datagrams);
    totals_.bytes_in_turn = std::max(totals_.bytes_in_turn, sent_to_gateways_.bytes);
    return work;
}

void Stage::step() {
    for (const Instant next = time_.now + milliseconds(1); scheduler_.step(next);) {
    }
    for (std::size_t i = 0; i < hosts_.size(); ++i) {
        if (hosts_[i]->ended() > hosts_[i]->installed()) {
            verdict_.fail("member " + std::to_string(i) + " has ended by itself; --verbose shows why");
        } else if (!hosts_[i]->is_up() && time_.now >= back_at_[i]) {
            hosts_[i]->start();
        }
    }
    for (const auto& process : processes_) {
        if (const std::string why = process->take_end(); !why.empty()) {
            const std::string text = process->name() + " has ended: " + why;
            allows_ends_ ? verdict_.note(text) : verdict_.fail(text);
        }
    }
}

bool Stage::await(Duration bound, const std::function<std::string()>& missing) {
    for (const Instant end = time_.now + bound; !verdict_.failed(); step()) {
        const std::string lack = missing();
        if (lack.empty()) {
            break;
        }
        if (time_.now >= end) {
            verdict_.fail("after " + base::duration_text(bound) + ", " + lack);
        }
    }
    return !verdict_.failed();
}

bool Stage::await_leader() {
    return await(seconds(20), [this] { return leader() == nullptr ? "no member leads" : ""; });
}

bool Stage::run_for(Duration duration) {
    for (const Instant end = time_.now + duration; time_.now < end && !verdict_.failed();) {
        step();
    }
    return !verdict_.failed();
}

RunResult Stage::result() const {
    return {.hash = trace_.hash(), .steps = scheduler_.steps(), .counts = {}, .failure = verdict_.what()};
}

// ---- the members

ClusterHost* Stage::leader() const {
    const auto found = std::ranges::find_if(
        hosts_, [](const auto& host) { return host->member() != nullptr && host->member()->is_serving(); });
    return found == hosts_.end() ? nullptr : found->get();
}

const sequencer::OrderState& Stage::order() const {
    return static_cast<const sequencer::OrderLayer*>(leader()->member()->layer())->applied();
}

void Stage::kill(int member_id, Duration absence) {
    back_at_[static_cast<std::size_t>(member_id)] = time_.now + absence;
    if (member(member_id).is_up()) {
        verdict_.note("member " + std::to_string(member_id) + " is killed");
        member(member_id).kill(std::nullopt);
    }
}

void Stage::kill_all(Duration absence) {
    for (int id = 0; id < kMembers; ++id) {
        kill(id, absence);
    }
}

void Stage::on_tail_lost() {
    // No branch is logged, so a gateway that has seen nothing of the tail may go on.
    inboxes_.on_cut(INT64_MAX);
    requests_.on_cut();
    observed_ = 0;
    observer_->die({});
    replica_->die({});
}

void Stage::mend() {
    net_.mend();
    for (int id = 0; id < kMembers; ++id) {
        net_.set_faults(id, kGatewaysMachine, {});
    }
    if (sealing_ != nullptr) {
        sealing_->calm();
    }
}

// ---- what the stage watches

void Stage::on_entry(std::span<const std::byte> entry, std::int64_t position) {
    observed_ = position;
    inboxes_.on_entry(entry, position);
    totals_.sessions += sbe::Decoder<cluster::SessionOpenEvent>::decode(entry) ? 1 : 0;
    totals_.gone += sbe::Decoder<sequencer::Gone>::decode(entry) ? 1 : 0;
    if (const auto batch = sbe::Decoder<sequencer::Batch>::decode(entry)) {
        sequencer::each_message(
            *batch, entry.subspan(batch->encoded_length()), [this](const Sequenced& each) {
                ++totals_.messages;
                if (each.cause != 0) {
                    (void)requests_.on_reply(each);
                } else if (!is_marked(each.bytes)) {
                    requests_.on_request(each);
                }
            });
    }
}

void Stage::on_sent(
    int host, const port::Endpoint& /*source*/, const port::Endpoint& to, std::span<const std::byte> bytes) {
    sent_ = {sent_.datagrams + 1, sent_.bytes + bytes.size()};
    for (int machine = kGatewaysMachine; takes_time_ && machine < machines_; ++machine) {
        if (to.ip == SimNet::address_of(machine)) {
            sent_to_gateways_ = {sent_to_gateways_.datagrams + 1, sent_to_gateways_.bytes + bytes.size()};
        }
    }
    totals_.fetches += host >= kGatewaysMachine && has_fetch(bytes) ? 1 : 0;
}

void Stage::on_arrived(int host, port::PacketQueue& /*queue*/, std::span<const std::byte> bytes) {
    totals_.bytes_to_gateways += host >= kGatewaysMachine ? bytes.size() : 0;
    if (sealing_ != nullptr && host == kGatewaysMachine && has_bytes(bytes, bytes_of(kOthersMark))) {
        verdict_.fail("the tenant has opened a packet of " + std::to_string(bytes.size()) +
                      " bytes with another gateway's order, or with the answer to one");
    }
}

}  // namespace fulmar::sim::inboxes
