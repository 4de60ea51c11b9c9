#include "sequencer/application/host_snapshot.h"

#include "base/prng.h"
#include "scripted_application.h"
#include "sequencer/application/host_load.h"
#include "tests/unit/golden.h"

using namespace fulmar;
using namespace fulmar::sequencer;
using namespace fulmar::sequencer::test;

namespace {

/// Two applications in one process.
struct SnapshotScene {
    Scripted engine;
    Scripted observer;
    ApplicationHost host;
    Replica& replica = host.add("engine", 1, engine);
    Replica& other = host.add("observer", 1, observer);
    std::int64_t position = 0;

    void apply(const Bytes& event) {
        position += 64;
        const Status applied = host.apply(event, position);
        REQUIRE_MESSAGE(applied, applied.error().message);
    }
    Bytes take() {
        Bytes file;
        HostSnapshot snapshot(host);
        for (;;) {
            const auto done = snapshot.step(file);
            REQUIRE_MESSAGE(done, done.error().message);
            if (*done) {
                return file;
            }
        }
    }
    std::string load(std::span<const std::byte> file, std::size_t piece = SIZE_MAX) {
        HostLoad load(host);
        while (!file.empty()) {
            const auto part = file.first(std::min(piece, file.size()));
            if (const Status taken = load.take(part); !taken) {
                return taken.error().message;
            }
            file = file.subspan(part.size());
        }
        const Status ended = load.end();
        position = host.position();
        return ended ? "" : ended.error().message;
    }
};

/// Something of everything that a snapshot holds.
std::vector<Bytes> events() {
    OrderLog log;
    const std::string longer = "publish " + std::string(200'000, 'x');
    std::vector<Bytes> all{log.open("gate", SourceKind::kGateway, 5),
        log.open("engine", SourceKind::kGroup, 6, "a"), log.open("gone"), log.gone(3),
        log.batch(1, 1, {{"reply a;reply b;timer 3 900000;timer 4 5000"}, {"reply c"}}),
        log.batch(1, 3, {{longer}}), log.batch(1, 4, {{"timer 5 900000"}}),
        log.batch(2, 1, {{"a", 1, 5}, {"b", 1, 5}})};
    log.time_ns = 6'000;
    all.push_back(log.tick());
    // What comes after it.
    all.push_back(log.batch(1, 5, {{"thanks", 2, 9}, {"publish more", 2, 10}}));
    all.push_back(log.batch(2, 3, {{"c", 1, 6}}));
    log.time_ns = 1'000'000;
    all.push_back(log.tick());
    all.push_back(log.open("gate", SourceKind::kGateway, 5));
    return all;
}
constexpr std::size_t kTakenBehind = 9;

}  // namespace

TEST_CASE("host snapshot: who comes back from it goes on as those who were never away") {
    const std::vector<Bytes> all = events();
    SnapshotScene first;
    SnapshotScene second;
    for (std::size_t i = 0; i < kTakenBehind; ++i) {
        first.apply(all[i]);
        second.apply(all[i]);
    }
    const Bytes file = first.take();
    CHECK(file == second.take());
    for (const std::size_t piece : {SIZE_MAX, std::size_t{1}, std::size_t{1'000}}) {
        SnapshotScene back;
        REQUIRE(back.load(file, piece) == "");
        CHECK(back.host.index() == second.host.index());
        CHECK(back.host.position() == second.host.position());
        CHECK(back.take() == file);
        CHECK(back.replica.outbox().size() == 2);
        for (std::size_t i = kTakenBehind; i < all.size(); ++i) {
            back.apply(all[i]);
        }
        if (piece == SIZE_MAX) {
            for (std::size_t i = kTakenBehind; i < all.size(); ++i) {
                first.apply(all[i]);
            }
        }
        CHECK(back.replica.may_write());
        CHECK(back.engine.heard == first.engine.heard);
        CHECK(back.observer.heard == first.observer.heard);
        CHECK(back.take() == first.take());
    }
    CHECK(first.engine.heard[first.engine.heard.size() - 1] == "timer 5 at 900000");
}

TEST_CASE("host snapshot: what a timer has written stays marked, so that no gateway takes it for an answer") {
    SnapshotScene scene;
    scene.engine.scripts[3] = "publish late";
    OrderLog log;
    scene.apply(log.open("engine", SourceKind::kGroup));
    scene.apply(log.open("gate"));
    scene.apply(log.batch(2, 1, {{"reply a;timer 3 5000"}}));
    log.time_ns = 6'000;
    scene.apply(log.batch(2, 2, {{"reply b"}}));
    const std::string sample = fulmar::test::read_golden("rules/timer-output.snapshot");
    const auto stored = std::as_bytes(std::span(sample));
    for (const Bytes& file : {scene.take(), Bytes(stored.begin(), stored.end())}) {
        SnapshotScene back;
        REQUIRE(back.load(file) == "");
        const Outbox& outbox = back.replica.outbox();
        REQUIRE(outbox.size() == 3);
        CHECK((!outbox.is_of_timer(1) && outbox.is_of_timer(2) && !outbox.is_of_timer(3)));
        CHECK(outbox.at(2).cause == outbox.at(3).cause);
        CHECK(outbox.at(2).bytes.size() == std::string_view("late").size());
    }
}

TEST_CASE("host snapshot: a damaged one is refused wherever it is damaged") {
    SnapshotScene scene;
    OrderLog log;
    scene.apply(log.open("engine", SourceKind::kGroup));
    scene.apply(log.open("gate"));
    scene.apply(log.batch(2, 1, {{"reply a;timer 3 900000"}}));
    const Bytes file = scene.take();
    for (std::size_t at = 0; at < file.size(); ++at) {
        SnapshotScene cut;
        CHECK_FALSE(cut.load(std::span(file).first(at)).empty());
        Bytes damaged = file;
        damaged[at] ^= std::byte{0x10};
        SnapshotScene back;
        CHECK_FALSE(back.load(damaged).empty());
    }
    Bytes longer = file;
    longer.push_back({});
    SnapshotScene back;
    CHECK(back.load(longer).find("the file continues after its end") != std::string::npos);
}

TEST_CASE("host snapshot: one of other applications is refused") {
    SnapshotScene scene;
    const Bytes file = scene.take();
    Scripted application;
    ApplicationHost host;
    host.add("engine", 1, application);
    CHECK(HostLoad(host).take(file).error().message.find("holds 2 applications, and this program runs 1") !=
          std::string::npos);
    CHECK(HostLoad(host).take(file).error().code == ErrorCode::kNotSupported);
    ApplicationHost other;
    other.add("engine", 1, application);
    other.add("engineer", 1, application);
    CHECK(HostLoad(other).take(file).error().message.find(
              "it holds 'observer' where this program runs 'engineer'") != std::string::npos);
}

TEST_CASE("host snapshot: an application that forgets a part of its state is told so") {
    SnapshotScene scene;
    OrderLog log;
    scene.apply(log.open("gate"));
    const Bytes file = scene.take();
    SnapshotScene back;
    back.engine.heard.emplace_back("from nowhere");
    CHECK(back.load(file).find("is not all of its state") != std::string::npos);
}

TEST_CASE("host snapshot: none is taken of a replica that differs from its group") {
    SnapshotScene scene;
    OrderLog log;
    scene.apply(log.open("engine", SourceKind::kGroup));
    CHECK(scene.host.may_snapshot());
    scene.apply(log.batch(1, 1, {{"of another replica", 0, 1}}));
    REQUIRE(scene.replica.divergence());
    CHECK_FALSE(scene.host.may_snapshot());
    Bytes file;
    CHECK_FALSE(HostSnapshot(scene.host).step(file));
    CHECK(file.empty());
}

namespace {

/// It writes its state in three steps, and fails in the second one as long as it is told to.
class Stumbling final : public Application {
  public:
    enum class Fault : std::uint8_t { kNone, kLongRecord, kEmptyRecord, kThrows, kHashThrows };
    Fault fault = Fault::kNone;

    void on_message(const Sequenced&, Turn&) override {}
    bool take_snapshot(SnapshotWriter& writer, std::size_t) override {
        if (step_ == 1 && fault == Fault::kThrows) {
            throw std::runtime_error("no memory");
        }
        const bool is_wrong = step_ == 1 && fault != Fault::kNone;
        writer.write(Bytes(!is_wrong                     ? step_ + 1
                           : fault == Fault::kLongRecord ? SnapshotWriter::kRecordMax + 1
                                                         : 0));
        step_ = (step_ + 1) % 3;
        return step_ == 0;
    }
    Status load_snapshot(std::span<const std::byte>, std::uint32_t) override { return Done{}; }
    [[nodiscard]] std::uint64_t state_hash() const override {
        return fault == Fault::kHashThrows ? throw std::runtime_error("no hash") : 1;
    }

  private:
    std::size_t step_ = 0;
};

Result<Bytes> snapshot_of(ApplicationHost& host) {
    Bytes file;
    HostSnapshot snapshot(host);
    for (bool is_all = false; !is_all;) {
        FULMAR_TRY(is_done, snapshot.step(file));
        is_all = is_done;
    }
    return file;
}

}  // namespace

TEST_CASE("host snapshot: one that fails says why, ends nobody, and the next one is whole") {
    using Fault = Stumbling::Fault;
    const std::pair<Fault, std::string_view> faults[] = {{Fault::kLongRecord, "a record of 1048513 bytes"},
        {Fault::kEmptyRecord, "a record of 0 bytes"}, {Fault::kThrows, "take_snapshot threw: no memory"},
        {Fault::kHashThrows, "state_hash threw: no hash"}};
    for (const auto& [fault, reason] : faults) {
        Stumbling application;
        ApplicationHost host;
        const Replica& replica = host.add("engine", 1, application);
        const Bytes whole = snapshot_of(host).value();
        application.fault = fault;
        const auto failed = snapshot_of(host);
        REQUIRE_FALSE(failed);
        CHECK(failed.error().message.find(reason) != std::string::npos);
        CHECK(replica.may_write());
        application.fault = Fault::kNone;
        CHECK(snapshot_of(host).value() == whole);
    }
}

TEST_CASE("host snapshot: a hash that throws fails one comparison or one load, and not the process") {
    Stumbling application;
    ApplicationHost host({.compare_interval = 1});
    Replica& replica = host.add("engine", 1, application);
    std::string reported;
    replica.guard().report_to([&](const Error& error) { reported = error.message; });
    const Bytes file = snapshot_of(host).value();
    application.fault = Stumbling::Fault::kHashThrows;
    REQUIRE(host.apply(OrderLog().tick(), 64));
    CHECK(replica.may_write());
    CHECK(
        reported.find("not compared with other replicas at index 1: state_hash threw") != std::string::npos);

    ApplicationHost back;
    back.add("engine", 1, application);
    CHECK(HostLoad(back).take(file).error().message.find("state_hash threw: no hash") != std::string::npos);
}
