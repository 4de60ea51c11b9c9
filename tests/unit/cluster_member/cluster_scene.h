/// Whole members and one client in virtual time. Each has a driver of its own, the network loses nothing, and
/// disks take no time unless a test says so.
/// threads: one.
#pragma once

#include <algorithm>
#include <array>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "cluster_client/connector.h"
#include "cluster_log/quorum_recovery.h"
#include "cluster_member/member.h"
#include "cluster_services/builtin.h"
#include "drivers/storage_memory/memory_disk.h"
#include "drivers/storage_memory/memory_storage.h"
#include "fulmar/cluster_client.h"
#include "tests/unit/agent/driver_harness.h"
#include "tests/unit/cluster_member/slow_syncs.h"

namespace fulmar::cluster::test {

class ClusterScene {
  public:
    static constexpr Duration kTurn = microseconds(200);

    /// Makes a member's service. Without one, each member runs `echo`.
    using MakeService = std::function<std::unique_ptr<ClusterService>(int id)>;

    /// The `spare` hosts follow the members. They are not started, and only their own configurations name
    /// them. With a `socket_buffer`, drivers take their ports for sockets that have so many bytes.
    explicit ClusterScene(int members, raft::Durability durability = raft::Durability::kQuorum,
        MakeService make_service = {}, int spare = 0, std::int32_t socket_buffer = 0)
        : world_({.port_count = members + spare + 1,
              .separate_queues = true,
              .drop_when_full = true,
              .rcvbuf_length = socket_buffer}),
          hosts_(static_cast<std::size_t>(members + spare)),
          make_service_(std::move(make_service)) {
        options.durability = durability;
        options.may_found = true;
        options.log_term_length = 64 * 1024;
        options.segment_length = 256 * 1024;
        for (int id = 0; id < members; ++id) {
            options.members.push_back(address_of(id));
        }
        for (int id = 0; id < members; ++id) {
            start(id);
        }
    }

    MemberOptions options;
    agent::DriverOptions driver_options = agent::small_options("");
    Duration sync_time{};   ///< of a file; 0 while a member starts
    int quick_member = -1;  ///< Its syncs take no time all the same.
    /// Everybody has one turn in this time, so a packet takes about as long.
    Duration turn_time = kTurn;
    bool may_end = false;  ///< A member with an error ends, and the test goes on.
    /// A member is polled only when its driver has done something, its disk works, or its deadline has come.
    bool members_sleep = false;
    int wake_ups = 0;

    static MemberAddress address_of(int id) {
        const std::string at = address(id) + ":2000";
        return {id, at + "0", at + "1", at + "2", at + "3", ""};
    }

    /// Drivers that start from now on have a resource thread, which runs once in `interval`.
    void run_resources_apart(Duration interval) {
        resource_interval_ = interval;
        world_.workers = &workers_;
    }
    /// Returns the bytes of shared memory that all other threads have taken.
    [[nodiscard]] std::int64_t taken_beside_resources() { return taken() - taken_by_resources_; }

    void start(int id) {
        auto process = std::make_unique<Process>(*this, id);
        make_client(id, process->driver, process->client);
        Member::Init init{.options = options, .services = {}, .draw = {}};
        init.options.id = id;
        for (auto other = static_cast<int>(options.members.size()); other <= id; ++other) {
            init.options.members.push_back(address_of(other));
        }
        init.draw.fill(static_cast<std::byte>(lives_));
        init.services.push_back(
            make_service_ ? make_service_(id) : cluster_services::make_builtin_service("echo").value());
        MemberOpening opening(process->hub, init.options, {lives_, 1}, world_.clock.epoch_ms());
        finish(opening, process->hub);
        process->member = std::make_unique<Member>(
            std::move(init), Member::Ports{process->client.get(), &world_.clock, &process->hub}, opening);
        host(id).process = std::move(process);
    }
    /// The member ends in order.
    void shut_down(int id) {
        member(id).close();
        await([&] { return member(id).is_closed(); });
        host(id).process.reset();
    }
    void cut_power(int id) {
        host(id).process.reset();
        base::Prng draws(lives_);
        host(id).disk.power_cut({}, draws);
    }
    void empty_disk(int id) { host(id).disk = drivers::MemoryDisk(); }
    /// As SIGSTOP and SIGCONT.
    void set_stopped(int id, bool is_stopped) { host(id).is_stopped = is_stopped; }
    /// The member's own thread stops, and its driver and client go on.
    void set_hung(int id) { host(id).process->is_hung = true; }
    void hold_writes_during_syncs(int id) { host(id).process->slow.holds_writes = true; }
    /// The packets that wait for a member are lost.
    void drop_waiting(int id) {
        port::PacketQueue& queue = world_.network.port(id).queue(port::PacketPort::Role::kReceiver);
        std::array<port::RxPacket, 1> packet;
        while (queue.receive(now(), packet) > 0) {
            queue.release(packet);
        }
    }
    /// Does to a stopped member's directory what `fulmar cluster recover` does.
    void recover(int id, const std::function<void(BranchPlan&)>& amend = {},
        const std::vector<raft::MemberId>& kept = {}) {
        branch(id, [&](LogOpening& log) {
            Result<BranchPlan> plan =
                plan_recovery(log, {lives_, {lives_, 1}}, world_.clock.epoch_ms(), kept);
            if (plan && amend) {
                amend(*plan);
            }
            return plan;
        });
    }
    /// Appends a branch to a stopped member's log.
    void branch(int id, const std::function<Result<BranchPlan>(LogOpening&)>& make_plan) {
        Process tool(*this, id);
        MemberOptions as_tool = options;
        as_tool.id = id;
        as_tool.durability = raft::Durability::kQuorum;
        MemberOpening opening(tool.hub, as_tool, {lives_, 1}, world_.clock.epoch_ms());
        finish(opening, tool.hub);
        const Result<BranchPlan> plan = make_plan(opening.log());
        LogBranching branching(opening.log().take_store(), plan);
        finish(branching, tool.hub);
    }

    [[nodiscard]] Member& member(int id) { return *host(id).process->member; }
    [[nodiscard]] Client& client_of(int id) { return *host(id).process->client; }
    [[nodiscard]] const drivers::MemoryDisk& disk(int id) { return host(id).disk; }
    [[nodiscard]] agent::DriverCore& driver(int id) { return *host(id).process->driver; }
    /// Returns the running member that serves clients, or raft::kNobody.
    [[nodiscard]] int serving() {
        const auto found = std::ranges::find_if(
            hosts_, [](const Host& each) { return each.runs() && each.process->member->is_serving(); });
        return found == hosts_.end() ? raft::kNobody : static_cast<int>(found - hosts_.begin());
    }
    int await_leader() {
        await([&] { return serving() != raft::kNobody; });
        return serving();
    }

    /// From now on a client sends one command after another, a millisecond apart.
    void connect() {
        const int port = static_cast<int>(hosts_.size());
        make_client(port, client_driver_, client_);
        ClusterClientOptions wanted;
        for (const MemberAddress& each : options.members) {
            wanted.ingress_endpoints +=
                (each.id == 0 ? "" : ",") + std::to_string(each.id) + "=" + each.ingress;
        }
        wanted.egress_channel = "aeron:udp?endpoint=" + address(port) + ":20010";
        wanted.term_length = 64 * 1024;
        wanted.on_reply = [this](const ClusterReply& reply) {
            CHECK(reply.outcome == ClusterOutcome::kOk);
            send_at_ = now() + milliseconds(1);
        };
        const auto connecting = cluster_client::async_connect(*client_, std::move(wanted)).value();
        await([&] { return (session_ = connecting->poll().value()) != nullptr; });
        await_answer();
    }
    /// Returns the client of the last host. It is not for a scene that calls connect().
    Client& client() {
        if (client_ == nullptr) {
            make_client(static_cast<int>(hosts_.size()), client_driver_, client_);
        }
        return *client_;
    }
    [[nodiscard]] std::string client_channel() const {
        return "aeron:udp?endpoint=" + address(static_cast<int>(hosts_.size())) + ":0";
    }
    /// Returns how long it takes until a command that is sent after this call has its answer.
    Duration await_answer() {
        const std::uint64_t wanted = sent_ + 1;
        return await([&] { return sent_ - session_->open_commands() >= wanted; });
    }

    /// Returns how long it took.
    Duration await(const std::function<bool()>& is_done) {
        const Instant begin = now();
        while (!is_done()) {
            if (now() - begin > seconds(5)) {
                FAIL("waited in vain");
            }
            turn();
        }
        return now() - begin;
    }
    void run(Duration time) {
        await([this, end = now() + time] { return now() >= end; });
    }
    /// Time passes within a turn.
    void spend(Duration time) { world_.clock.advance(time); }
    [[nodiscard]] Instant now() { return world_.clock.now(); }

  private:
    struct PromptWorkers final : port::Workers {
        void run(std::function<void()> job) override { job(); }
    };
    struct Process {
        Process(ClusterScene& scene, int member_id)
            : id(member_id),
              storage(std::make_unique<drivers::MemoryStorage>(
                  scene.host(id).disk, drivers::MemoryStorage::Options{.seed = ++scene.lives_})),
              slow(*storage, scene.world_.clock, sync_time) {}
        /// The requests that are under way end before the memory that they use.
        ~Process() { storage.reset(); }

        const int id;
        Duration sync_time{};
        std::unique_ptr<agent::DriverCore> driver;
        std::unique_ptr<Client> client;
        std::unique_ptr<drivers::MemoryStorage> storage;
        SlowSyncs slow;
        archive::StorageHub hub{slow};
        std::unique_ptr<Member> member;
        bool is_awake = true;
        bool is_hung = false;
    };
    struct Host {
        drivers::MemoryDisk disk;
        std::unique_ptr<Process> process;
        bool is_stopped = false;

        [[nodiscard]] bool runs() const { return process != nullptr && !is_stopped; }
    };

    static std::string address(int port) { return "10.77.0." + std::to_string(port + 1); }
    Host& host(int id) { return hosts_[static_cast<std::size_t>(id)]; }

    void make_client(int port, std::unique_ptr<agent::DriverCore>& driver, std::unique_ptr<Client>& client) {
        ClientOptions wanted;
        wanted.dir = "/driver" + std::to_string(++lives_);
        wanted.own_thread = false;
        driver_options.dir = wanted.dir;
        driver = world_.make_driver(world_.network.port(port), driver_options, lives_);
        driver->poll_inline(now());
        client = Client::try_connect(std::move(wanted), {&world_.memory, &world_.clock}).value();
    }
    template <class Job>
    void finish(Job& job, archive::StorageHub& hub) {
        while (!job.is_done()) {
            (void)hub.poll(256);
            job.poll(now());
        }
        REQUIRE_MESSAGE(!job.error(), (job.error() ? job.error()->message : ""));
    }
    [[nodiscard]] std::int64_t taken() { return INT64_MAX - world_.memory.usable_space(""); }
    int poll_driver(agent::DriverCore& driver) {
        const bool is_apart = resource_interval_ != Duration{};
        if (is_apart && now().ns % resource_interval_.ns < turn_time.ns) {
            const std::int64_t before = taken();
            while (driver.poll_resource(now()) > 0) {
            }
            taken_by_resources_ += taken() - before;
        }
        return driver.poll_inline(now(), !is_apart);
    }
    void poll(Process& process) {
        process.sync_time = process.id == quick_member ? Duration{} : sync_time;
        const int work = poll_driver(*process.driver);
        Member& polled = *process.member;
        if (process.is_hung) {
            process.client->poll(now());
        } else if (!members_sleep) {
            polled.poll(now());
        } else if (work > 0 || process.is_awake || process.hub.under_way() > 0 ||
                   now() >= polled.next_due()) {
            wake_ups += process.is_awake ? 0 : 1;
            polled.look_at_everything();
            process.is_awake = polled.poll(now()) > 0;
        }
    }
    void turn() {
        world_.clock.advance(turn_time);
        for (Host& each : hosts_) {
            if (each.runs()) {
                poll(*each.process);
                if (const auto& error = each.process->member->error()) {
                    REQUIRE_MESSAGE(may_end, error->message);
                    each.process.reset();
                }
            }
        }
        if (client_ != nullptr) {
            poll_driver(*client_driver_);
            client_->poll(now());
        }
        if (session_ != nullptr) {
            session_->poll(now());
            const std::array<std::byte, 32> command{};
            if (session_->open_commands() == 0 && now() >= send_at_ && session_->send(command).is_ok()) {
                ++sent_;
            }
        }
    }

    PromptWorkers workers_;
    Duration resource_interval_{};
    std::int64_t taken_by_resources_ = 0;
    agent::World world_;
    std::vector<Host> hosts_;
    const MakeService make_service_;
    std::uint64_t lives_ = 0;
    std::unique_ptr<agent::DriverCore> client_driver_;
    std::unique_ptr<Client> client_;
    std::uint64_t sent_ = 0;
    Instant send_at_{};
    std::unique_ptr<ClusterClient> session_;
};

}  // namespace fulmar::cluster::test
