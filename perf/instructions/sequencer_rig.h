/// A sequencer with a gateway and an application, each process on a virtual driver of its own.
/// threads: one.  errors: exceptions that end the program.
#pragma once

#include <algorithm>
#include <array>
#include <memory>
#include <vector>

#include "backup/backup_run.h"
#include "perf/instructions/idle_gateways.h"
#include "perf/instructions/members.h"
#include "sequencer/client/replica/follower_core.h"

// The program builds without valgrind, though it is of no use then.
#if __has_include(<valgrind/callgrind.h>)
#include <valgrind/callgrind.h>
#else
#define CALLGRIND_START_INSTRUMENTATION
#define CALLGRIND_STOP_INSTRUMENTATION
#define CALLGRIND_ZERO_STATS
#define CALLGRIND_DUMP_STATS_AT(label) static_cast<void>(label)
#endif

namespace fulmar::instructions {

/// Answers each message with the same bytes.
class Echo final : public Application {
  public:
    void on_message(const Sequenced& message, Turn& turn) override { turn.reply(message.bytes); }
    [[nodiscard]] bool take_snapshot(SnapshotWriter& /*writer*/, std::size_t /*bytes_wanted*/) override {
        return true;
    }
    [[nodiscard]] Status load_snapshot(std::span<const std::byte> /*record*/, std::uint32_t) override {
        return Done{};
    }
    [[nodiscard]] std::uint64_t state_hash() const override { return 0; }
};

inline SequencerOptions options_at(int driver) {
    SequencerOptions options;
    options.members = kIngress;
    options.channel = "aeron:udp?endpoint=10.77.0." + std::to_string(driver + 1) + ":0";
    return options;
}

struct Reader {
    Reader(Client& own_client, std::unique_ptr<Follower::Core> core)
        : client(own_client), follower(std::move(core)) {}

    Client& client;
    Follower follower;

    void poll(Instant now) {
        client.poll(now);
        follower.poll(now);
        if (const auto& error = follower.error()) {
            value_of(Result<int>(Unexpected{*error}));
        }
    }
};

/// A backup with its directory in memory.
struct Backup {
    Backup(Client& own_client, const SequencerOptions& where, port::Clock& clock)
        : client(own_client),
          visitor(client, {.members = where.members, .channel = where.channel, .is_bulk = true}),
          run({.piece_size = 1 << 20, .piece_interval = milliseconds(10)}, {visitor, hub, clock}, {}) {}

    Client& client;
    cluster_client::Visitor visitor;
    drivers::MemoryDisk disk;
    drivers::MemoryStorage storage{disk, {.seed = 1}};
    archive::StorageHub hub{storage};
    backup::BackupRun run;

    void poll(Instant now) {
        client.poll(now);
        run.poll(now);
        if (const auto& error = run.error()) {
            value_of(Result<int>(Unexpected{*error}));
        }
    }
};

// A turn of each process, with its driver.

FULMAR_MEASURED inline void measured_application(
    agent::DriverCore& driver, Instant now, Reader& application) {
    driver.poll_inline(now);
    application.poll(now);
}
FULMAR_MEASURED inline void measured_observer(agent::DriverCore& driver, Instant now, Reader& observer) {
    driver.poll_inline(now);
    observer.poll(now);
}
[[gnu::noinline]] inline void measured_backup(agent::DriverCore& driver, Instant now, Backup& backup) {
    driver.poll_inline(now);
    backup.poll(now);
}
/// Sends so many messages. Returns how many answers came.
[[gnu::noinline]] inline std::uint64_t measured_gateway(
    agent::DriverCore& driver, Instant now, Client& client, Gateway& gateway, std::uint64_t messages) {
    const std::array<std::byte, 64> message{};
    driver.poll_inline(now);
    client.poll(now);
    for (; messages > 0; --messages) {
        if (!gateway.send(message).is_ok()) {
            throw std::runtime_error("the gateway takes no message");
        }
    }
    std::uint64_t answered = 0;
    gateway.poll(now, [&](const Sequenced& each) { answered += each.to == gateway.id() ? 1 : 0; });
    return answered;
}

struct GatewaySetup {
    Reads reads = Reads::kFeed;
    int idle = 0;  ///< further gateways, which get their inboxes on one more driver
};

/// Members, a gateway, an application and those who only follow, each on a driver of its own.
class SequencerRig {
  public:
    SequencerRig(int followers, bool has_backup, const MemberSetup& setup, const GatewaySetup& gateways = {})
        : backup_driver_(kFirstReader + followers),
          idle_driver_(backup_driver_ + (has_backup ? 1 : 0)),
          machine_(idle_driver_ + (gateways.idle > 0 ? 1 : 0), kCounterBytes * (gateways.idle > 0 ? 16 : 1),
              setup.mtu),
          members_(machine_, true, setup) {
        for (int i = 0; i < followers; ++i) {
            const int driver = kFirstReader + i;
            Client& client = machine_.connect(driver);
            auto core = std::make_unique<Follower::Core>(client,
                FollowerOptions{.sequencer = options_at(driver),
                    .replica = "a",
                    .writes = i == 0,
                    .snapshots = "",
                    .from_start = true},
                nullptr);
            readers_.push_back(std::make_unique<Reader>(client, std::move(core)));
            readers_.back()->follower.add("echo", 1, echo_);
            poll();  // each begins at another time, by which it chooses the members whose feeds it takes
        }
        ClientOptions own;
        own.dir = "/driver" + std::to_string(kGateway);
        own.own_thread = false;
        own.on_wait = [this] { poll(); };
        client_ = value_of(Client::connect(std::move(own), {&machine_.memory, &machine_.clock}));
        gateway_ = value_of(Gateway::open(
            *client_, {.sequencer = options_at(kGateway), .name = "gateway", .reads = gateways.reads}));
        while (!std::ranges::all_of(readers_, [](const auto& each) { return each->follower.is_live(); })) {
            poll();
        }
        if (has_backup) {
            backup_ = std::make_unique<Backup>(
                machine_.connect(backup_driver_), options_at(backup_driver_), machine_.clock);
            while (!backup_->run.status(machine_.clock.now()).is_following) {
                poll();
            }
        }
        if (gateways.idle > 0) {
            open_idle(gateways.idle);
        }
        if (followers > 1) {
            // Until the leader has forgotten those who follow other members now.
            for (const Instant end = machine_.clock.now() + seconds(7); machine_.clock.now() < end;) {
                machine_.clock.advance(milliseconds(1));
                poll();
            }
        }
    }

    /// A turn of everybody, counted; the gateway sends so many messages. Returns how many answers came.
    std::uint64_t turn(std::uint64_t messages) {
        machine_.clock.advance(microseconds(5));
        const Instant now = machine_.clock.now();
        members_.turn();
        for (std::size_t i = 0; i < readers_.size(); ++i) {
            (i == 0 ? measured_application : measured_observer)(
                machine_.driver(kFirstReader + static_cast<int>(i)), now, *readers_[i]);
        }
        if (backup_ != nullptr) {
            measured_backup(machine_.driver(backup_driver_), now, *backup_);
        }
        if (idle_ != nullptr) {
            machine_.driver(idle_driver_).poll_inline(now);
        }
        return measured_gateway(machine_.driver(kGateway), now, *client_, *gateway_, messages);
    }

    /// Returns the last index that the backup has written.
    [[nodiscard]] std::uint64_t backed_up() { return backup_->run.status(machine_.clock.now()).end.index; }

    // The numbers of the processes and their drivers. The members come first.
    static constexpr int kGateway = kMembers;
    static constexpr int kFirstReader = kMembers + 1;

    [[nodiscard]] Machine& machine() { return machine_; }
    [[nodiscard]] Members& members() { return members_; }
    [[nodiscard]] Reader& application() { return *readers_.front(); }
    [[nodiscard]] Client& gateways_client() { return *client_; }
    [[nodiscard]] Gateway& gateway() { return *gateway_; }

  private:
    /// A member has streams, and so counters, for each follower.
    static constexpr std::int32_t kCounterBytes = 256 * 1024;

    void open_idle(int count) {
        int leader = 0;
        while (!members_.at(leader).leads()) {
            ++leader;
        }
        const auto endpoint_of = [](int driver) {
            return "10.77.0." + std::to_string(driver + 1) + ":20000";
        };
        idle_ = std::make_unique<IdleGateways>(
            machine_.connect(idle_driver_), endpoint_of(idle_driver_), endpoint_of(leader), count);
        const auto poll_all = [this] {
            poll();
            idle_->poll(machine_.clock.now());
            client_->poll(machine_.clock.now());
            gateway_->poll(machine_.clock.now(), [](const Sequenced&) {});
        };
        for (const Instant end = machine_.clock.now() + seconds(5); !idle_->are_open();) {
            if (machine_.clock.now() > end) {
                throw std::runtime_error("the idle gateways do not open");
            }
            poll_all();
        }
        // New streams are busy for a while with their first status messages.
        for (const Instant end = machine_.clock.now() + milliseconds(400); machine_.clock.now() < end;) {
            machine_.clock.advance(microseconds(200));
            poll_all();
        }
    }

    void poll() {
        // There is much to wait for at the beginning.
        machine_.clock.advance(microseconds(50));
        machine_.poll();
        members_.poll();
        for (const auto& reader : readers_) {
            reader->poll(machine_.clock.now());
        }
        if (backup_ != nullptr) {
            backup_->poll(machine_.clock.now());
        }
    }

    const int backup_driver_;
    const int idle_driver_;
    Machine machine_;
    Echo echo_;
    Members members_;
    std::vector<std::unique_ptr<Reader>> readers_;
    std::unique_ptr<Backup> backup_;
    std::unique_ptr<IdleGateways> idle_;
    std::unique_ptr<Client> client_;
    std::unique_ptr<Gateway> gateway_;
};

}  // namespace fulmar::instructions
