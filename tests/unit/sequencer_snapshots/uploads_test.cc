// A leader takes snapshots from replicas that repeat themselves, lie, die and compete.
#include "sequencer/snapshots/uploads.h"

#include <optional>

#include "tests/unit/sequencer_snapshots/files_scene.h"

namespace sequencer_snapshots_tests {

using namespace fulmar;
using namespace fulmar::sequencer;
using namespace fulmar::sequencer::test;
using cluster::VisitFault;
using drivers::MemoryDisk;

namespace {

constexpr Uploads::Sender kFirstSender{1, "a"};
constexpr Uploads::Sender kSecondSender{2, "b"};

class UploadScene final : public FilesScene, public SnapshotLedger, public Uploads::Host {
  public:
    explicit UploadScene(MemoryDisk& disk, std::uint64_t seed = 1) : FilesScene(disk, seed) { run(50); }

    /// Sends the bytes from `offset` to `end`, and waits for the answer.
    Uploads::Answer send(
        const Sample& what, std::size_t offset, std::size_t end, Uploads::Sender from = kFirstSender) {
        std::optional<Uploads::Answer> answer;
        uploads.part(SnapshotKey::of(what.snapshot), from, offset,
            std::span(what.bytes).subspan(offset, end - offset), now,
            [&](const Uploads::Answer& given) { answer = given; });
        for (int turns = 0; !answer; ++turns) {
            REQUIRE(turns < 1'000);
            run(1);
        }
        return *answer;
    }
    Uploads::Answer offer(const Sample& what, Uploads::Sender from = kFirstSender) {
        return uploads.offer(what.snapshot, from, now);
    }
    Uploads::Answer finish(const Sample& what, Uploads::Sender from = kFirstSender) {
        return uploads.finish(SnapshotKey::of(what.snapshot), from, now);
    }
    Uploads::Answer upload(const Sample& what) {
        REQUIRE(offer(what).fault == VisitFault::kNone);
        (void)send(what, 0, what.bytes.size());
        run();
        return finish(what);
    }

    Uploads uploads{hub, files, *this, *this};
    PeerHoldings::Spread others = PeerHoldings::Spread::kQuorum;
    std::int64_t free_bytes = INT64_MAX;
    std::optional<Error> objection;
    std::optional<KeptSnapshot> useless;
    std::vector<KeptSnapshot> logged;
    bool commits = true;

  private:
    void on_turn() override {
        uploads.poll(now);
        if (commits) {
            wanted = logged;
            applied_until = appended();
        }
    }
    [[nodiscard]] std::span<const ClaimedApplication> applications() const override { return {}; }
    [[nodiscard]] std::int64_t claimed_from() const override { return 0; }
    Status may_keep(const KeptSnapshot& snapshot, std::string_view, std::span<const std::byte>) override {
        if (snapshot == useless) {
            return fail(ErrorCode::kGeneric, "its hand-over is cancelled");
        }
        return objection ? Status(Unexpected{*objection}) : Status(Done{});
    }
    bool log_kept(const KeptSnapshot& snapshot) override {
        logged.push_back(snapshot);
        return true;
    }
    [[nodiscard]] bool is_listed(const SnapshotKey& key) const override {
        return std::ranges::find(wanted, key, &SnapshotKey::of) != wanted.end();
    }
    [[nodiscard]] std::int64_t room() const override { return free_bytes; }
    [[nodiscard]] PeerHoldings::Spread spread(std::uint64_t /*number*/) const override { return others; }
    [[nodiscard]] std::int64_t appended() const override { return std::ssize(logged); }
    [[nodiscard]] std::int64_t applied() const override { return applied_until; }
};

}  // namespace

TEST_CASE("uploads: a snapshot is logged after a quorum holds it, and kept when that is applied") {
    MemoryDisk disk;
    UploadScene scene(disk);
    scene.others = PeerHoldings::Spread::kUnderWay;
    scene.commits = false;
    const Sample one = sample(1);
    CHECK(scene.finish(one).fault == VisitFault::kGone);
    CHECK(scene.offer(one).fault == VisitFault::kNone);
    CHECK(scene.send(one, 0, 1'000).received == 1'000);
    CHECK(scene.send(one, 0, 1'000).received == 1'000);
    CHECK(scene.send(one, 2'000, 3'000).received == 1'000);
    CHECK(scene.offer(one).received == 1'000);
    CHECK(scene.finish(one).received == 1'000);
    CHECK(scene.send(one, 1'000, 5'000).received == 5'000);
    scene.run();
    std::vector<PendingSnapshot> pending;
    scene.uploads.list_pending(pending);
    CHECK(pending == std::vector<PendingSnapshot>{{1, one.snapshot}});
    CHECK(scene.logged.empty());

    scene.others = PeerHoldings::Spread::kQuorum;
    scene.run();
    CHECK(scene.logged == std::vector{one.snapshot});
    CHECK(scene.finish(one).fault == VisitFault::kAgain);
    scene.commits = true;
    scene.run();
    CHECK(scene.finish(one).is_kept);
    CHECK(scene.offer(one, kSecondSender).is_kept);
    CHECK(scene.logged.size() == 1);
}

TEST_CASE("uploads: what is logged survives a power cut in the same turn") {
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        MemoryDisk disk;
        const Sample one = sample(seed, 20'000);
        {
            UploadScene scene(disk, seed);
            (void)scene.offer(one);
            (void)scene.send(one, 0, one.bytes.size());
            for (int turns = 0; scene.logged.empty(); ++turns) {
                REQUIRE(turns < 1'000);
                scene.run(1);
            }
        }
        base::Prng draws(seed, 1);
        disk.power_cut({.torn = true}, draws);
        CHECK(bytes_on(disk, one.snapshot.file_name()) == one.bytes);
    }
}

TEST_CASE("uploads: a snapshot that fails gets one reason, and leaves nothing") {
    MemoryDisk disk(100'000);
    UploadScene scene(disk);
    Sample one = sample(1);
    std::string reason;
    SUBCASE("its bytes have changed") {
        one.bytes[10] ^= std::byte{4};
        reason = "checksum";
    }
    SUBCASE("it is longer than it was offered") {
        one.bytes.push_back({});
        reason = "longer";
    }
    SUBCASE("the disk becomes full") {
        one = sample(1, 200'000);
        reason = "no space";
    }
    SUBCASE("the followers have no room") {
        scene.others = PeerHoldings::Spread::kNoRoom;
        reason = "no room";
    }
    const Uploads::Answer answer = scene.upload(one);
    CHECK(answer.fault == VisitFault::kRefused);
    CHECK_MESSAGE(answer.text.find(reason) != std::string::npos, answer.text);
    CHECK(scene.logged.empty());
    scene.files.condemn_unwanted(0);
    scene.run();
    CHECK(names_on(disk).empty());

    scene.others = PeerHoldings::Spread::kQuorum;
    CHECK(scene.upload(sample(1)).is_kept);
}

TEST_CASE("uploads: an offer is refused before any byte is sent") {
    MemoryDisk disk;
    UploadScene scene(disk);
    scene.free_bytes = 8'000;
    CHECK(scene.offer(sample(1, 0)).fault == VisitFault::kRefused);
    CHECK(scene.offer(sample(1, 5'000, 1)).fault == VisitFault::kNone);
    CHECK(scene.offer(sample(1, 5'000, 2)).fault == VisitFault::kRefused);
    scene.objection = Error{ErrorCode::kResourceTemporarilyUnavailable, "held"};
    CHECK(scene.offer(sample(1, 10, 2)).fault == VisitFault::kAgain);
    scene.objection = Error{ErrorCode::kGeneric, "diverged"};
    CHECK(scene.offer(sample(1, 10, 2)).text == "diverged");
}

TEST_CASE("uploads: a replica that diverges during the transfer has nothing logged") {
    MemoryDisk disk;
    UploadScene scene(disk);
    const Sample one = sample(1);
    (void)scene.offer(one);
    scene.objection = Error{ErrorCode::kGeneric, "diverged"};
    (void)scene.send(one, 0, 5'000);
    scene.run();
    CHECK(scene.finish(one).text == "diverged");
    CHECK(scene.logged.empty());
}

TEST_CASE("uploads: a half-sent snapshot gives way") {
    MemoryDisk disk;
    UploadScene scene(disk);
    const Sample one = sample(1);
    (void)scene.offer(one);
    (void)scene.send(one, 0, 1'000);
    scene.run();
    CHECK(scene.offer(one, kSecondSender).fault == VisitFault::kAgain);
    CHECK(scene.send(one, 1'000, 5'000, kSecondSender).fault == VisitFault::kGone);

    SUBCASE("to another replica") {
        scene.run(3'100);
        CHECK(scene.offer(one, kSecondSender).received == 0);
        (void)scene.send(one, 0, 5'000, kSecondSender);
        scene.run();
        CHECK(scene.finish(one, kSecondSender).is_kept);
        CHECK(names_on(disk) == std::vector{one.snapshot.file_name()});
    }
    SUBCASE("at once, if it can no longer be kept") {
        scene.useless = one.snapshot;
        Sample later = one;
        ++later.snapshot.place.index;
        CHECK(scene.offer(later, kSecondSender).fault == VisitFault::kNone);
        scene.uploads.abandon_all();
        scene.run();
    }
    SUBCASE("to time") {
        scene.run(10'100);
        CHECK(names_on(disk).empty());
    }
    SUBCASE("to another leader") {
        scene.uploads.abandon_all();
        scene.run();
        CHECK(names_on(disk).empty());
    }
    CHECK(scene.send(one, 1'000, 5'000).fault == VisitFault::kGone);
    CHECK(scene.uploads.unnamed_bytes() == 0);
}

TEST_CASE("uploads: the two snapshots of a hand-over travel together, and are logged one after the other") {
    MemoryDisk disk;
    UploadScene scene(disk);
    scene.others = PeerHoldings::Spread::kUnderWay;
    scene.commits = false;
    const Sample outgoing = sample(1);
    Sample incoming = outgoing;
    incoming.snapshot.version = 2;
    CHECK(scene.upload(outgoing).fault == VisitFault::kAgain);
    CHECK(scene.offer(sample(2), kSecondSender).fault == VisitFault::kAgain);
    CHECK(scene.upload(incoming).fault == VisitFault::kAgain);
    scene.others = PeerHoldings::Spread::kQuorum;
    scene.run();
    CHECK(scene.logged.size() == 1);
    scene.commits = true;
    scene.run();
    CHECK(scene.logged.size() == 2);
}

TEST_CASE("uploads: a sender that ignores the window cannot fill the leader's memory") {
    MemoryDisk disk;
    UploadScene scene(disk);
    const Sample large = sample(1, 4'000'000);
    (void)scene.offer(large);
    int answered = 0;
    for (std::size_t offset = 0; offset < large.bytes.size(); offset += 50'000) {
        scene.uploads.part(SnapshotKey::of(large.snapshot), kFirstSender, offset,
            std::span(large.bytes).subspan(offset, 50'000), scene.now,
            [&](const auto& /*answer*/) { ++answered; });
    }
    CHECK(scene.finish(large).received < 2'200'000);
    CHECK(answered < 80);
    scene.run();
    CHECK(answered == 80);
}

}  // namespace sequencer_snapshots_tests
