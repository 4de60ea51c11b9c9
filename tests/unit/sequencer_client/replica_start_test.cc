// Rules that change between the choice of a snapshot and its load, and snapshots that are not listed yet.
#include "sequencer/client/replica/replica_start.h"

#include "scripted_sequencer.h"
#include "sequencer/application/host_snapshot.h"
#include "sequencer/order/place_schema.h"
#include "tests/sim/snapshot_shelf.h"
#include "tests/unit/cluster_client/scripted_visits.h"
#include "tests/unit/sequencer/order_log.h"

using namespace fulmar;
using namespace fulmar::sequencer;

namespace {

struct SinceFirstVersion final : Application {
    int records = 0;

    void on_message(const Sequenced&, Turn&) override {}
    bool take_snapshot(SnapshotWriter& writer, std::size_t) override {
        writer.write(bytes_of(records));
        return true;
    }
    Status load_snapshot(std::span<const std::byte>, std::uint32_t) override {
        ++records;
        return Done{};
    }
    [[nodiscard]] std::uint64_t state_hash() const override { return 1; }
    [[nodiscard]] std::optional<std::uint32_t> oldest_version() const override { return 1; }
};

/// A replica that has chosen a snapshot of version 1 at position 64, and waits for the check of its history.
struct Starting {
    explicit Starting(std::uint32_t newest) : replica(host.add("engine", newest, application)) {
        SinceFirstVersion earlier;
        ApplicationHost writer;
        (void)writer.add("engine", 1, earlier);
        REQUIRE(writer.apply(fulmar::sequencer::test::OrderLog().open("gate"), 64));
        auto& file = files.stored[snapshot_name(1, "")] = std::make_shared<sim::SnapshotShelf::File>();
        for (HostSnapshot snapshot(writer); !snapshot.step(file->bytes).value();) {
        }
        run_until([this] { return start.position() == 64; });
    }

    void run_until(const std::function<bool()>& is_done) {
        members.run_until([&](Instant now) {
            (void)start.poll(now);
            return is_done();
        });
    }
    void switch_to_second(ChangeKind kind) {
        registration.rules.apply({kind, 1, 2, 5, 640, 640});
        registration.active = 2;
        run_until([this] { return start.is_done() || start.is_waiting(); });
    }

    cluster_client::test::ScriptedVisits members{
        [](const auto& /*check*/) { return encoded<HistoryChecked>(0, [](auto& /*to*/) {}); }};
    FollowerOptions options;
    SinceFirstVersion application;
    ApplicationHost host;
    Replica& replica;
    Registration registration{.application = 1, .active = 1};
    sim::SnapshotShelf::Files files;
    sim::SnapshotShelf shelf{files};
    ReplicaStart start{{options, host, replica, registration, &shelf, members.visitor(), members.visitor()}};
};

/// A replica that takes over, while the leader receives the outgoing snapshot.
struct TakingOver {
    struct OnlySecond final : Application {
        int records = 0;

        void on_message(const Sequenced&, Turn&) override {}
        bool take_snapshot(SnapshotWriter&, std::size_t) override { return true; }
        Status load_snapshot(std::span<const std::byte>, std::uint32_t) override {
            ++records;
            return Done{};
        }
        [[nodiscard]] std::uint64_t state_hash() const override { return 1; }
    };

    TakingOver() {
        SinceFirstVersion earlier;
        ApplicationHost writer;
        Replica& outgoing = writer.add("engine", 1, earlier);
        REQUIRE(writer.apply(fulmar::sequencer::test::OrderLog().open("gate"), 64));
        HostSnapshot snapshot(writer, outgoing, {.application = 1});
        while (!snapshot.step(bytes).value()) {
        }
        arriving = snapshot.described();
        registration.rules.apply({ChangeKind::kBegun, 1, 2, 1, 32, 32});
        replica.rules().set_application(1);
    }

    std::vector<std::byte> answer(const cluster_client::test::Heard& request) {
        if (request.is<ArrivalQuery>()) {
            return encoded<SnapshotArriving>(0, [this](auto& to) { put_snapshot(to, arriving); });
        }
        if (request.is<CheckHistory>()) {
            return encoded<HistoryChecked>(0, [](auto& /*to*/) {});
        }
        std::vector<std::byte> copy = bytes;
        copy.back() ^= static_cast<std::byte>(damaged_reads-- > 0);
        return encoded<cluster::FileChunk>(copy.size(), [&copy](auto& chunk) {
            chunk.template set<"fileLength">(std::ssize(copy)).template data<"bytes">(copy);
        });
    }
    void run_until(const std::function<bool()>& is_done) {
        members.run_until([&](Instant now) {
            (void)start.poll(now);
            return is_done();
        });
    }

    std::vector<std::byte> bytes;
    KeptSnapshot arriving;
    int damaged_reads = 0;
    cluster_client::test::ScriptedVisits members{[this](const auto& request) { return answer(request); }};
    FollowerOptions options;
    OnlySecond application;
    ApplicationHost host;
    Replica& replica = host.add("engine", 2, application);
    Registration registration{.application = 1, .active = 1};
    sim::SnapshotShelf::Files files;
    sim::SnapshotShelf shelf{files};
    ReplicaStart start{{options, host, replica, registration, &shelf, members.visitor(), members.visitor()}};
};

}  // namespace

TEST_CASE(
    "replica start: it takes over from a snapshot that is not listed yet, and tries again after a failure") {
    TakingOver taking;
    taking.damaged_reads = 1;
    taking.run_until([&] { return taking.start.is_done(); });
    CHECK(taking.application.records == 1);
    CHECK(taking.start.begun().unlisted == taking.arriving);
}

TEST_CASE("replica start: it remembers that the log has listed its snapshot during the load") {
    TakingOver taking;
    taking.run_until([&] { return taking.start.follows_sender(); });
    taking.registration.kept.push_back(taking.arriving);
    taking.run_until([&] { return taking.start.is_done(); });
    CHECK_FALSE(taking.start.begun().unlisted);
}

TEST_CASE("replica start: it leaves an unlisted snapshot when the log lists another one") {
    TakingOver taking;
    taking.arriving.state_hash ^= 1;
    taking.run_until([&] { return taking.start.follows_sender(); });
    taking.arriving.state_hash ^= 1;
    taking.registration.kept.push_back(taking.arriving);
    taking.run_until([&] { return taking.start.is_done(); });
    CHECK_FALSE(taking.start.begun().unlisted);
}

TEST_CASE("replica start: it replays as the old version what precedes a switch during its start") {
    Starting both(2);
    both.switch_to_second(ChangeKind::kInPlace);
    CHECK(both.application.records == 1);
    CHECK(both.replica.version() == 1);
    CHECK_FALSE(both.start.begun().unseen.has_switch_of(both.registration.rules));
}

TEST_CASE("replica start: it stays empty if a switch makes its snapshot useless") {
    for (const auto& [newest, kind] :
        {std::pair(1U, ChangeKind::kInPlace), std::pair(2U, ChangeKind::kDone)}) {
        Starting starting(newest);
        starting.switch_to_second(kind);
        CHECK(starting.start.is_waiting());
        CHECK(starting.application.records == 0);
    }
}

TEST_CASE("replica start: it notices a switch before its snapshot that a deposed leader did not know") {
    Starting both(2);
    both.run_until([&] { return both.start.is_done(); });
    both.registration.rules.apply({ChangeKind::kInPlace, 1, 2, 0, 32, 32});
    CHECK(both.start.begun().unseen.has_switch_of(both.registration.rules));
}
