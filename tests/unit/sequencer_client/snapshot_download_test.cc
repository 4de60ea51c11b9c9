#include "sequencer/client/replica/snapshot_download.h"

#include <set>

#include "cluster/end_schema.h"
#include "sequencer/application/host_snapshot.h"
#include "sequencer/order/transfer_schema.h"
#include "tests/sim/snapshot_shelf.h"
#include "tests/unit/cluster_client/scripted_visits.h"
#include "tests/unit/sequencer/order_log.h"

namespace fulmar::sequencer {
namespace {

/// The download of a snapshot, of which the first `damaged` members that are asked have a damaged copy.
/// All members lack the file until a quorum has answered `lacking_rounds` times. After the first time they
/// serve nothing for `outage`, except for member 0 if it has the file.
struct DownloadScene final : Application {
    explicit DownloadScene(std::size_t damaged, int lacking_rounds = 0, Duration outage = {})
        : members([=, this](const auto& request) { return answer(request, damaged, lacking_rounds); }) {
        ApplicationHost host;
        Replica& replica = host.add("engine", 1, *this);
        REQUIRE(host.apply(test::OrderLog().open("gate"), 64));
        HostSnapshot snapshot(host, replica, {.application = 7});
        while (!snapshot.step(bytes).value()) {
        }
        download =
            std::make_unique<SnapshotDownload>(members.visitor(), shelf, snapshot.described(), "engine");
        Instant back_at;
        members.run_until([&](Instant now) {
            back_at = quorums == 0 ? now + outage : back_at;
            is_out = now < back_at;
            members.refusal =
                quorums > 0 && is_out ? cluster::VisitFault::kAgain : cluster::VisitFault::kGone;
            download->poll(now);
            return download->outcome() != SnapshotDownload::Outcome::kOpen;
        });
    }

    void on_message(const Sequenced&, Turn&) override {}
    bool take_snapshot(SnapshotWriter& writer, std::size_t) override {
        writer.write(std::array<std::byte, 8>{});
        return true;
    }
    Status load_snapshot(std::span<const std::byte>, std::uint32_t) override { return Done{}; }
    [[nodiscard]] std::uint64_t state_hash() const override { return 1; }

    std::vector<std::byte> answer(
        const cluster_client::test::Heard& request, std::size_t damaged, int lacking_rounds) {
        if (sbe::Decoder<cluster::ConfirmEnd>::decode(request.bytes)) {
            ++quorums;
            return cluster::encode_visit<cluster::EndConfirmed>([](auto&) {});
        }
        if (quorums < lacking_rounds || (is_out && request.member != 0)) {
            return {};
        }
        CHECK(request.as<SnapshotRead>().get<"application">() == 7);
        asked.insert(request.member);
        std::vector<std::byte> copy = bytes;
        copy.back() ^= static_cast<std::byte>(asked.size() <= damaged);
        return cluster::encode_visit<cluster::FileChunk>([&](sbe::Encoder<cluster::FileChunk>& chunk) {
            chunk.set<"fileLength">(std::ssize(copy));
            chunk.data<"bytes">(copy);
        });
    }

    std::vector<std::byte> bytes;
    std::set<std::size_t> asked;
    int quorums = 0;
    bool is_out = false;
    cluster_client::test::ScriptedVisits members;
    sim::SnapshotShelf::Files files;
    sim::SnapshotShelf shelf{files};
    std::unique_ptr<SnapshotDownload> download;
};

}  // namespace

TEST_CASE("snapshot download: it asks the next member after each damaged copy") {
    for (const std::size_t damaged : {0U, 1U, 2U}) {
        const DownloadScene at(damaged);
        REQUIRE(at.download->outcome() == SnapshotDownload::Outcome::kChecked);
        CHECK(at.asked.size() == damaged + 1);
        CHECK(static_cast<const sim::SnapshotShelf::File&>(*at.download->file()).bytes == at.bytes);
    }
}

TEST_CASE("snapshot download: it gives up when every copy is damaged") {
    const DownloadScene at(3);
    CHECK(at.download->outcome() == SnapshotDownload::Outcome::kUnusable);
    CHECK(at.asked.size() == 3);
    CHECK(at.quorums == 0);
}

TEST_CASE("snapshot download: it waits while only the member with a damaged copy answers") {
    const DownloadScene at(1, 0, seconds(11));
    CHECK(at.download->outcome() == SnapshotDownload::Outcome::kChecked);
    CHECK(at.quorums == 2);
}

TEST_CASE("snapshot download: a file counts as gone only after a quorum has answered") {
    const DownloadScene returned(0, 1);
    CHECK(returned.download->outcome() == SnapshotDownload::Outcome::kChecked);

    const DownloadScene lost(0, 2);
    CHECK(lost.download->outcome() == SnapshotDownload::Outcome::kUnusable);
    CHECK(lost.quorums == 1);

    const DownloadScene interrupted(0, 2, seconds(6));
    CHECK(interrupted.download->outcome() == SnapshotDownload::Outcome::kChecked);
}

}  // namespace fulmar::sequencer
