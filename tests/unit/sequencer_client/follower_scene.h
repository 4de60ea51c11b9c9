/// The parts of a follower, with a folder in memory and members that never answer.
#pragma once

#include <functional>

#include "scripted_sequencer.h"
#include "sequencer/client/replica/snapshot_taker.h"
#include "tests/sim/snapshot_shelf.h"
#include "tests/unit/sequencer/order_log.h"

namespace fulmar::sequencer::test {

struct FollowerScene {
    struct Echo final : Application {
        bool fails_snapshots = false;
        std::function<void()> on_snapshot = [] {};

        void on_message(const Sequenced& message, Turn& turn) override { turn.publish(message.bytes); }
        bool take_snapshot(SnapshotWriter& writer, std::size_t) override {
            if (fails_snapshots) {
                throw std::runtime_error("no room");
            }
            on_snapshot();
            writer.write(raw("state"));
            return true;
        }
        Status load_snapshot(std::span<const std::byte>, std::uint32_t) override { return Done{}; }
        [[nodiscard]] std::uint64_t state_hash() const override { return 1; }
    };

    explicit FollowerScene(FollowerOptions options = {})
        : shared{*stage.client, completed(std::move(options)), std::make_unique<sim::SnapshotShelf>(files)} {
        cluster_client::Visitor::Options visits{
            shared.options.sequencer.members, shared.options.sequencer.channel};
        shared.visitor.emplace(shared.client, visits);
        visits.is_bulk = true;
        shared.bulk_visitor.emplace(shared.client, visits);
        taker.schedule(stage.now());
    }
    FollowerOptions completed(FollowerOptions options) {
        options.sequencer.members = cluster_client::test::kEndpoints;
        options.sequencer.channel = cluster_client::test::kEgressChannel;
        options.sequencer.on_error = [this](const Error& error) { reports.push_back(error.message); };
        return options;
    }
    void apply(std::span<const std::byte> event) {
        REQUIRE(shared.host.apply(event, shared.host.position() + 64));
    }
    /// Takes and stores the snapshots that are due after this time.
    void take_due(Duration after = {}) {
        do {
            (void)taker.poll(stage.now() + after, {});
        } while (taker.is_taking() || taker.is_storing());
    }

    Stage stage;
    OrderLog log;
    Echo application;
    sim::SnapshotShelf::Files files;
    std::vector<std::string> reports;
    FollowerServices shared;
    ProcessCounters counters{shared.client, "engine"};
    SnapshotTaker taker{shared, counters};
};

/// A registered standby of version 1 at index 2 and position 128. Source 1 is a gateway, and 2 is its writer.
struct ReplicaPartsScene : FollowerScene {
    explicit ReplicaPartsScene(FollowerOptions options = {}) : FollowerScene(std::move(options)) {
        replica.rules().set_application(1);
        taker.add({replica, registration, snapshots, switches});
        apply(log.open("gate"));
        apply(log.open("engine", SourceKind::kGroup, 1, "a", 2));
    }
    [[nodiscard]] ReplicaHeartbeat told() const {
        ReplicaHeartbeat heartbeat;
        snapshots.describe(heartbeat);
        switches.describe(heartbeat.build);
        return heartbeat;
    }
    /// The replica reads the beginning of a hand-over to version 2.
    RuleChange begin_hand_over() {
        const std::int64_t at = shared.host.position() - 32;
        const RuleChange begun{ChangeKind::kBegun, 1, 2, log.index, at, at};
        replica.on_change(1, begun, log.index);
        registration.rules.apply(begun);
        return begun;
    }

    Replica& replica = shared.host.add("engine", 1, application);
    Registration registration{.application = 1, .active = 1};
    int news = 0;
    ReplicaSnapshots snapshots{shared, replica, registration, [this] { ++news; }};
    ReplicaSwitches switches{shared, replica, registration, [this] { ++news; }};
};

}  // namespace fulmar::sequencer::test
