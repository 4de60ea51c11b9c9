// A snapshot flows through a whole cluster while its replica is still sending it.
#include "cluster_client/visit_download.h"
#include "sequencer/leader/options.h"
#include "sequencer/order/heartbeat.h"
#include "sequencer/order/transfer_schema.h"
#include "tests/unit/cluster_member/cluster_scene.h"
#include "tests/unit/sequencer_snapshots/files_scene.h"

namespace fulmar::sequencer::test {
namespace {

constexpr std::size_t kFlowPart = 64 * 1024;
constexpr std::size_t kFlowLength = 24 * kFlowPart;

/// Three members, and a visitor that plays the replicas.
class FlowScene : public cluster::test::ClusterScene {
  public:
    FlowScene() : ClusterScene(0, raft::Durability::kQuorum, {}, 3) {
        turn_time = milliseconds(1);
        install(options, {});
        options.on_error = [this](const Error& error) { errors.push_back(error.message); };
        std::string members;
        for (int id = 0; id < 3; ++id) {
            cluster::MemberAddress& each = options.members.emplace_back(address_of(id));
            each.feed = each.ingress.substr(0, each.ingress.size() - 1) + "4";
            members += (id == 0 ? "" : ",") + std::to_string(id) + "=" + each.ingress;
        }
        for (int id = 0; id < 3; ++id) {
            start(id);
        }
        leader = await_leader();
        visitor.emplace(client(), cluster_client::Visitor::Options{members, client_channel(), {}, true});
    }

    cluster_client::VisitResult visit(const std::vector<std::byte>& request) {
        const auto id = visitor->ask(cluster_client::VisitTarget::leader(), request);
        std::optional<cluster_client::VisitResult> result;
        await([&] {
            visitor->poll(now());
            return (result = visitor->take(id)).has_value();
        });
        return *result;
    }
    /// Registers an application, and offers a snapshot of its first place.
    Sample offer(const std::string& name, std::size_t length) {
        const HeartbeatAnswer told = decode_heartbeat_answer(
            visit(encode_heartbeat({.name = name, .replica = "a", .version = 1})).bytes)
                                         .value();
        Sample made = sample(1, length, told.application);
        made.snapshot.place = told.first;
        made.snapshot.history_high = told.history_high;
        made.snapshot.history_low = told.history_low;
        offer(made);
        return made;
    }
    void offer(const Sample& what) {
        const auto answer = visit(encoded<SnapshotOffer>(1, [&what](auto& to) {
            put_snapshot(to, what.snapshot);
            to.template data<"replica">("a");
        }));
        REQUIRE_MESSAGE(answer.is_ok(), answer.text);
    }
    /// Returns whether the leader has taken all.
    bool send(const Sample& what, std::size_t offset, std::size_t end) {
        for (; offset < end; offset += kFlowPart) {
            const auto bytes = std::span(what.bytes).subspan(offset, std::min(kFlowPart, end - offset));
            const auto fill = [&](auto& part) {
                put_snapshot_key(part, what.snapshot);
                part.template set<"offset">(offset).template data<"bytes">(bytes);
            };
            if (!visit(encoded<SnapshotPart>(bytes.size(), fill)).is_ok()) {
                return false;
            }
        }
        return true;
    }
    void await_kept(const Sample& what) {
        const auto answer =
            visit(encoded<SnapshotFinish>(0, [&what](auto& to) { put_snapshot_key(to, what.snapshot); }));
        REQUIRE_MESSAGE(answer.is_ok(), answer.text);
        CHECK(sbe::Decoder<SnapshotProgress>::decode(answer.bytes)->get<"isKept">() == 1);
    }

    /// Returns how much both followers have of this file, or nothing if they differ.
    std::optional<std::uint64_t> at_followers(const std::string& name = unfinished_file_name("fetched")) {
        const auto length_at = [&](int id) {
            const auto entries = disk(id % 3).list();
            const auto found = std::ranges::find(entries, name, &port::DirectoryEntry::name);
            return found == entries.end() ? 0 : found->length;
        };
        const std::uint64_t length = length_at(leader + 1);
        return length == length_at(leader + 2) ? std::optional(length) : std::nullopt;
    }

    int leader = 0;
    std::optional<cluster_client::Visitor> visitor;
    std::vector<std::string> errors;
};

}  // namespace

TEST_CASE("snapshot flow: followers have half of a file before the leader has all") {
    FlowScene scene;
    Sample one = scene.offer("engine", kFlowLength);
    REQUIRE(scene.send(one, 0, kFlowLength / 2));
    scene.await([&] { return scene.at_followers() == kFlowLength / 2; });

    SUBCASE("they wait for a sender that pauses for longer than their timeout") {
        scene.turn_time = milliseconds(4);
        for (int pauses = 0; pauses < 6; ++pauses) {
            scene.offer(one);
            scene.await([&, end = scene.now() + seconds(2)] {
                return scene.now() >= end || scene.at_followers() != kFlowLength / 2;
            });
            REQUIRE(scene.at_followers() == kFlowLength / 2);
        }
        scene.turn_time = milliseconds(1);
        REQUIRE(scene.send(one, kFlowLength / 2, kFlowLength));
        scene.await_kept(one);
        scene.await([&] { return scene.at_followers(one.snapshot.file_name()) == kFlowLength; });
    }
    SUBCASE("they drop a file that turns out to be damaged") {
        one.bytes.back() ^= std::byte{1};
        CHECK_FALSE(scene.send(one, kFlowLength / 2, kFlowLength));
        scene.await([&] { return scene.at_followers() == 0U; });
        CHECK(scene.at_followers(one.snapshot.file_name()) == 0U);
    }
    SUBCASE("they leave it for another application's whole file, and fetch it later") {
        const Sample other = scene.offer("audit", 1'000);
        REQUIRE(scene.send(other, 0, 1'000));
        scene.await_kept(other);
        REQUIRE(scene.send(one, kFlowLength / 2, kFlowLength));
        scene.await_kept(one);
    }
    CHECK(scene.errors.empty());
}

TEST_CASE("snapshot flow: a visitor reads a file while it reaches the leader") {
    FlowScene scene;
    const Sample one = scene.offer("engine", kFlowLength);
    const auto query = encoded<ArrivalQuery>(0, [&one](auto& to) { put_snapshot_key(to, one.snapshot); });
    const auto told = scene.visit(query);
    CHECK(snapshot_of(sbe::Decoder<SnapshotArriving>::decode(told.bytes).value()) == one.snapshot);

    cluster_client::ChunkDownload download(
        *scene.visitor, cluster_client::VisitTarget::any(), [&one](std::int64_t offset, std::int32_t max) {
            return snapshot_read_request(one.snapshot, offset, max);
        });
    std::vector<std::byte> read;
    const auto read_until = [&](std::size_t length) {
        scene.await([&] {
            download.poll(scene.now(), [&read](std::span<const std::byte> bytes) {
                read.insert(read.end(), bytes.begin(), bytes.end());
                return true;
            });
            return read.size() >= length;
        });
    };
    REQUIRE(scene.send(one, 0, kFlowLength / 2));
    read_until(kFlowLength / 2);
    REQUIRE(scene.send(one, kFlowLength / 2, kFlowLength));
    read_until(kFlowLength);
    CHECK((read == one.bytes));
    scene.await_kept(one);
    CHECK(scene.visit(query).fault == cluster::VisitFault::kGone);
}

}  // namespace fulmar::sequencer::test
