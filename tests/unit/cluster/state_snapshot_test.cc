// Members that apply the same log are equal, also where one of them has begun with a snapshot.
#include "base/prng.h"
#include "cluster/snapshot_schema.h"
#include "cluster/state_machine.h"
#include "cluster_services/builtin.h"
#include "scripted_service.h"
#include "sequencer/leader/order_layer.h"
#include "state_log.h"
#include "tests/unit/sequencer/order_log.h"

namespace cluster_tests {

using namespace fulmar;
using namespace fulmar::cluster;
using namespace fulmar::cluster::test;

namespace {

using Records = std::vector<std::vector<std::byte>>;

struct Kept final : SnapshotWriter {
    void write(std::span<const std::byte> record) override {
        REQUIRE(!record.empty());
        REQUIRE(record.size() <= kSnapshotRecordMax);
        records.emplace_back(record.begin(), record.end());
    }
    Records records;
};

Records snapshot_of(StateMachine& machine, std::size_t bytes_wanted) {
    Kept kept;
    for (bool is_whole = false; !is_whole;) {
        const std::size_t before = kept.records.size();
        REQUIRE(machine.take_snapshot(kept, bytes_wanted, is_whole));
        REQUIRE((is_whole || kept.records.size() > before));
    }
    return std::move(kept.records);
}

/// The first thing that was wrong.
std::string load(StateMachine& machine, const Records& records) {
    for (const auto& record : records) {
        if (const Status loaded = machine.load_snapshot(record); !loaded) {
            return loaded.error().message;
        }
    }
    return machine.is_loaded() ? "" : "it is not whole";
}

struct Two {
    Two() : member(make(), {.sessions = {.sessions_max = 6, .reply_bytes_max = 200}}) {}
    Services make() {
        Services all;
        for (Scripted*& one : scripted) {
            auto service = std::make_unique<Scripted>();
            one = service.get();
            all.push_back(std::move(service));
        }
        return all;
    }
    std::array<Scripted*, 2> scripted{};
    Member member;
};

/// Draws what clients, operators and leaders do.
class Workload {
  public:
    explicit Workload(std::uint64_t seed) : draws_(seed) {}

    /// `leader` has applied all so far.
    const Entry& next(StateMachine& leader) {
        log.time_ns += draws_.between(-5, 100);
        if (const auto due = leader.take_due_timer(log.time_ns); due && draws_.chance(0.8)) {
            return log.timer(*due);
        }
        const SessionId id = draws_.between(1, next_session_);
        const std::uint64_t sequence = 1 + draws_.below(4) + sequences_[id];
        switch (draws_.below(16)) {
            case 0: return log.open(next_session_++, 5, draws_.chance(0.5) ? "ann" : "");
            case 1: return log.close(id, CloseReason::kTimeout);
            case 2: return log.action(draws_.chance(0.5) ? ClusterAction::kSuspend : ClusterAction::kResume);
            case 3: return log.term(++term_);
            case 4: return log.membership({{{0, {1, draws_.next()}, true}}});
            case 5:
            case 6: return log.message(id, statement());
            default: break;
        }
        sequences_[id] += draws_.chance(0.7) ? 1 : 0;
        return log.command(id, sequence, statement(), sequence - std::min(sequence, draws_.below(8)));
    }

    Log log;

  private:
    std::string statement() {
        const std::string id = std::to_string(draws_.between(1, next_session_));
        const std::string timer = std::to_string(draws_.below(5));
        switch (draws_.below(7)) {
            case 0: return "send " + id + " hello";
            case 1: return draws_.chance(0.2) ? "end " + id + ";reply bye" : "";
            case 2: return "timer " + timer + " " + std::to_string(log.time_ns + draws_.between(0, 500));
            case 3: return "cancel " + timer;
            default: return "reply " + std::string(draws_.below(50), 'x') + timer;
        }
    }

    base::Prng draws_;
    SessionId next_session_ = 1;
    std::int64_t term_ = 0;
    std::map<SessionId, std::uint64_t> sequences_;
};

Records some_records() {
    Two at;
    Workload work(7);
    while (at.member.machine.sessions().size() < 3 || work.log.entries().size() < 300) {
        at.member(work.next(at.member.machine));
    }
    return snapshot_of(at.member.machine, 1'000);
}

}  // namespace

TEST_CASE("state snapshot: members are equal after the same log, with a snapshot in the middle or without") {
    std::size_t replies = 0;
    for (std::uint64_t seed = 1; seed <= 60; ++seed) {
        Two leader;
        Two follower;
        std::unique_ptr<Two> late;
        Workload work(seed);
        base::Prng draws(seed, 1);
        const std::uint64_t joins_at = draws.below(300);
        for (std::uint64_t i = 0; i < 400; ++i) {
            if (i == joins_at) {
                const Records records = snapshot_of(follower.member.machine, draws.below(2'000));
                CHECK(records == snapshot_of(leader.member.machine, SnapshotWriter::kRecordMax));
                late = std::make_unique<Two>();
                REQUIRE(load(late->member.machine, records) == "");
                replies += records.size();
            }
            const Entry entry = work.next(leader.member.machine);
            const std::string told = leader.member(entry);
            REQUIRE(follower.member(entry) == told);
            REQUIRE(follower.member.machine.hash() == leader.member.machine.hash());
            if (late) {
                REQUIRE(late->member(entry) == told);
                REQUIRE(late->member.machine.hash() == leader.member.machine.hash());
            }
        }
        for (std::size_t i = 0; i < 2; ++i) {
            CHECK(leader.scripted[i]->heard == follower.scripted[i]->heard);
            CHECK(leader.scripted[i]->heard == late->scripted[i]->heard);
        }
        CHECK(snapshot_of(late->member.machine, 500) == snapshot_of(leader.member.machine, 500));
    }
    CHECK(replies > 1'000);
}

TEST_CASE("state snapshot: a reply that is longer than a record comes back whole") {
    const auto echo = [] { return services_of(*cluster_services::make_builtin_service("echo")); };
    Member member(echo());
    Log log;
    member(log.open(1));
    const std::string text(3 * kSnapshotRecordMax, 'y');
    const std::string told = member(log.command(1, 1, text));
    CHECK(told.size() > text.size());
    Member restored(echo());
    REQUIRE(load(restored.machine, snapshot_of(member.machine, 100)) == "");
    CHECK(restored(log.command(1, 1, "")) == told);
}

namespace {

/// A member with a sequencer's order on top, whose log has three replicas of `engine`. One has diverged.
struct WithOrder {
    WithOrder() { member.machine.install(layer); }
    void fill(Log& log, sequencer::test::OrderLog& order) {
        for (const std::int64_t session : {1, 2, 3}) {
            member(log.add(order.open("engine", sequencer::SourceKind::kGroup,
                static_cast<std::uint64_t>(session), std::to_string(session), session)));
        }
        member(log.add(order.diverged(1, 1, 3, 153, 170)));
    }
    [[nodiscard]] const sequencer::Dispute& dispute() const {
        return layer.applied().find("engine")->dispute;
    }

    sequencer::OrderLayer layer;
    Member member{services_of(*cluster_services::make_builtin_service("echo"))};
};

}  // namespace

TEST_CASE("state snapshot: a member that begins with one knows which replicas differ") {
    WithOrder first;
    Log log;
    sequencer::test::OrderLog order;
    first.fill(log, order);
    WithOrder restored;
    REQUIRE(load(restored.member.machine, snapshot_of(first.member.machine, 100)) == "");
    REQUIRE(restored.dispute().find(1) != nullptr);
    CHECK(restored.dispute().find(1)->own_digest == 153);
    const Entry second = log.add(order.diverged(1, 2, 3, 153, 170));
    first.member(second);
    restored.member(second);
    CHECK(first.dispute().verdict() == sequencer::Dispute::Verdict::kOutnumbered);
    CHECK(restored.dispute().verdict() == sequencer::Dispute::Verdict::kOutnumbered);
    CHECK(snapshot_of(restored.member.machine, 100) == snapshot_of(first.member.machine, 100));
}

TEST_CASE("state snapshot: a layer's records are refused without the layer, and out of their order") {
    WithOrder first;
    Log log;
    sequencer::test::OrderLog order;
    first.fill(log, order);
    const Records records = snapshot_of(first.member.machine, 100);
    REQUIRE(records.size() == 7);  // begin, order, source, three writers, end

    Member plain(services_of(*cluster_services::make_builtin_service("echo")));
    CHECK(load(plain.machine, records).ends_with("its kind is unknown: it is of a newer version"));
    const auto refusal = [&](std::initializer_list<std::size_t> chosen) {
        Records some;
        for (const std::size_t index : chosen) {
            some.push_back(records[index]);
        }
        WithOrder loading;
        return load(loading.member.machine, some);
    };
    CHECK(refusal({1}).ends_with("wrong place"));
    CHECK(refusal({0, 2}).ends_with("wrong place"));
    CHECK(refusal({0, 1, 1}).ends_with("wrong place"));
    CHECK(refusal({0, 1, 3}).ends_with("wrong place"));
    CHECK(refusal({0, 1, 2, 3, 4, 5, 6, 3}).ends_with("wrong place"));
}

TEST_CASE("state snapshot: one that is not as it was written is refused") {
    const Records whole = some_records();
    REQUIRE(whole.size() > 20);
    Two first;
    CHECK(load(first.member.machine, whole) == "");
    const auto refused = [](const Records& records) {
        Two at;
        return load(at.member.machine, records) != "";
    };
    base::Prng draws(1);
    for (std::size_t i = 0; i < whole.size(); ++i) {
        Records records = whole;
        records.erase(records.begin() + static_cast<std::ptrdiff_t>(i));
        CHECK(refused(records));
        records = whole;
        records.insert(records.begin() + static_cast<std::ptrdiff_t>(i), whole[i]);
        CHECK(refused(records));
        records = whole;
        records[i][draws.below(records[i].size())] ^= static_cast<std::byte>(1U << draws.below(8));
        CHECK(refused(records));
        records = whole;
        records[i].pop_back();
        CHECK(refused(records));
        if (i > 0) {
            std::swap(records[i - 1], records[i]);
            CHECK(refused(records));
        }
    }
    Member other(services_of(std::make_unique<Scripted>()));
    CHECK(load(other.machine, whole).ends_with("it is of a cluster with 2 services, this has 1"));
    // A record behind the last.
    Records longer = whole;
    longer.push_back(whole.back());
    CHECK(refused(longer));
}

}  // namespace cluster_tests
