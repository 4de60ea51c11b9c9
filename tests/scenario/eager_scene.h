/// A sequencer whose syncs take 10 ms, with a gateway and with replicas that may be eager.
/// threads: one.
#pragma once

#include <algorithm>
#include <array>
#include <stdexcept>

#include "sequencer/client/gateway/gateway_core.h"
#include "sequencer/client/replica/follower_core.h"
#include "tests/scenario/sequencer_stage.h"
#include "tests/sim/snapshot_shelf.h"

namespace fulmar::scenario {

inline constexpr Duration kSync = milliseconds(10);

/// Answers each request with as many bytes, which begin with the number of requests so far.
class Counting final : public Application {
  public:
    void on_message(const Sequenced& message, Turn& turn) override {
        if (on_call) {
            on_call();
        }
        if (throws) {
            throw std::runtime_error("a bug");
        }
        if (is_silent) {
            return;
        }
        std::vector<std::byte> answer(answers_longest ? turn.max_length() : message.bytes.size());
        base::store_le(answer.data(), 0, ++count);
        turn.reply(answer);
    }
    [[nodiscard]] bool take_snapshot(SnapshotWriter& writer, std::size_t /*bytes_wanted*/) override {
        writer.write(bytes_of(count));
        return true;
    }
    [[nodiscard]] Status load_snapshot(
        std::span<const std::byte> record, std::uint32_t /*version*/) override {
        count = base::load_le<std::uint64_t>(record.data(), 0);
        return Done{};
    }
    [[nodiscard]] std::uint64_t state_hash() const override { return count; }
    [[nodiscard]] std::optional<std::uint64_t> hash_interval() const override { return 1024; }

    std::uint64_t count = 0;
    bool throws = false;
    bool is_silent = false;
    bool answers_longest = false;
    std::function<void()> on_call;
};

struct CountingReplica final : sim::SimProcess::Life {
    CountingReplica(Client& client, FollowerOptions options)
        : core(client, std::move(options), std::make_unique<sim::SnapshotShelf>(files)) {
        core.add("counter", 1, application);
    }
    int poll(Instant now) override { return core.poll(now); }
    [[nodiscard]] std::string end() const override { return core.error() ? core.error()->message : ""; }

    sim::SnapshotShelf::Files files;
    Counting application;
    Follower::Core core;
};

struct Asker final : sim::SimProcess::Life {
    Asker(Client& client, GatewayOptions options) : core(client, std::move(options)) {}
    int poll(Instant now) override {
        if (!is_open) {
            is_open = core.begin(now);
            return 0;
        }
        return core.poll(now, [this](const Sequenced& message) {
            if (message.from == core.writer().opening()->id) {
                ++sequenced;
            } else {
                CHECK(base::load_le<std::uint64_t>(message.bytes.data(), 0) == ++answered);
            }
        });
    }
    [[nodiscard]] std::string end() const override { return core.error() ? core.error()->message : ""; }
    void send(std::size_t length = sizeof sent) {
        REQUIRE(core.send(std::vector<std::byte>(length)));
        ++sent;
    }

    Gateway::Core core;
    bool is_open = false;
    std::uint64_t sent = 0;
    std::uint64_t sequenced = 0;
    std::uint64_t answered = 0;
};

class EagerScene : public SequencerStage {
  public:
    EagerScene() : SequencerStage(kSync) {}

    Started add_replica(int machine, bool is_eager, bool writes = true) {
        const FollowerOptions options{.sequencer = options_at(machine),
            .replica = "r" + std::to_string(machine),
            .writes = writes,
            .is_eager = is_eager};
        const Started started = start(machine,
            [options](Client& client) { return std::make_unique<CountingReplica>(client, options); });
        await_live(started);
        return started;
    }
    void await_live(const Started& started) {
        REQUIRE(
            run_until([&] { return started.process.life() != nullptr && replica(started).core.is_live(); },
                seconds(5)));
        run_for(milliseconds(300));
    }
    [[nodiscard]] static CountingReplica& replica(const Started& started) {
        return static_cast<CountingReplica&>(*started.process.life());
    }
    Asker& asker() {
        if (asker_ == nullptr) {
            const GatewayOptions options{.sequencer = options_at(kClients), .name = "asker"};
            (void)start(kClients, [this, options](Client& client) {
                auto life = std::make_unique<Asker>(client, options);
                asker_ = life.get();
                return life;
            });
            REQUIRE(run_until([this] { return asker_ != nullptr && asker_->is_open; }, seconds(5)));
            run_for(milliseconds(100));
        }
        return *asker_;
    }
    /// Sends a request, and returns how long it took until `reached` counted it.
    Duration time_until(std::uint64_t Asker::*reached, std::size_t length = 8) {
        asker().send(length);
        const Instant sent_at = now();
        REQUIRE(run_until([&] { return asker().*reached == asker().sent; }, seconds(5)));
        return now() - sent_at;
    }
    Duration median_round_trip() {
        std::array<Duration, 21> times;
        std::ranges::generate(times, [this] { return time_until(&Asker::answered); });
        std::ranges::sort(times);
        return times[times.size() / 2];
    }
    [[nodiscard]] bool warns() const {
        const health::Troubles troubles = member(leader()).layer()->troubles();
        return std::ranges::count(troubles, health::Kind::kOnlyEager, &health::Trouble::kind) > 0;
    }
    /// The replica beside the leader handles a request that no other member will ever have.
    void read_lost_request(const Started& eager) {
        (void)time_until(&Asker::answered);
        silence(leader(), milliseconds(600));
        asker().send();
        REQUIRE(run_until([&] { return replica(eager).core.services().ahead_of.has_value(); }, kSync));
    }
    [[nodiscard]] std::string await_end(const Started& started) {
        std::string why;
        REQUIRE(run_until([&] { return !(why = started.process.take_end()).empty(); }, seconds(5)));
        return why;
    }
    [[nodiscard]] int follower() const { return (leader() + 1) % kMembers; }

  private:
    Asker* asker_ = nullptr;
};

}  // namespace fulmar::scenario
