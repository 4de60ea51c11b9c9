// A snapshot that fails costs that snapshot, and the replicated state goes on.
#include <stdexcept>

#include <doctest/doctest.h>

#include "scripted_service.h"
#include "state_log.h"

namespace cluster_tests {

using namespace fulmar;
using namespace fulmar::cluster;
using namespace fulmar::cluster::test;

namespace {

/// Writes three records, one a call. The second may be too long or empty, or its call may throw.
class Faulty final : public ClusterService {
  public:
    void on_message(const ClusterMessage& /*message*/, ClusterServiceContext& /*context*/) override {}
    bool take_snapshot(SnapshotWriter& writer, std::size_t /*bytes_wanted*/) override {
        if (next == 1 && throws > 0) {
            --throws;
            throw std::runtime_error("no memory");
        }
        writer.write(std::vector<std::byte>(next == 1 ? second_length : 1));
        next = (next + 1) % 3;
        return next == 0;
    }
    Status load_snapshot(std::span<const std::byte> /*record*/) override { return Done{}; }

    std::size_t second_length = 1;
    int throws = 0;
    int next = 0;
};

struct FaultyScene final : SnapshotWriter {
    FaultyScene() : FaultyScene(std::make_unique<Faulty>()) {}
    explicit FaultyScene(std::unique_ptr<Faulty> made)
        : service(*made), member(services_of(std::move(made))) {
        member(log.open(1));
    }
    void write(std::span<const std::byte> /*record*/) override { ++records; }

    /// Returns why the snapshot has failed, or nothing.
    std::string take() {
        records = 0;
        for (bool is_whole = false; !is_whole;) {
            if (const Status taken = member.machine.take_snapshot(*this, 64, is_whole); !taken) {
                CHECK(is_whole);
                return taken.error().message;
            }
        }
        return "";
    }

    Faulty& service;
    Log log;
    Member member;
    int records = 0;
};

}  // namespace

TEST_CASE("failed snapshot: a record of a wrong length fails one snapshot, and the next one is whole") {
    FaultyScene at;
    REQUIRE(at.take().empty());
    const int whole = at.records;
    for (const std::size_t length : {SnapshotWriter::kRecordMax + 1, std::size_t{0}}) {
        at.service.second_length = length;
        CHECK(at.take().find("wrote a record of " + std::to_string(length) + " bytes") != std::string::npos);
        at.member(at.log.message(1, "a"));
        at.service.second_length = SnapshotWriter::kRecordMax;
        CHECK(at.take().empty());
        CHECK(at.records == whole);
    }
}

TEST_CASE("failed snapshot: a service that throws once finishes its part, and the next snapshot is whole") {
    FaultyScene at;
    at.service.throws = 1;
    CHECK(at.take().ends_with("cluster service 0 threw: no memory"));
    CHECK(at.service.next == 0);
    at.member(at.log.message(1, "a"));
    CHECK(at.take().empty());
}

TEST_CASE("failed snapshot: a service that cannot finish is not trusted with another snapshot") {
    FaultyScene at;
    at.service.throws = 3;
    const std::string why = at.take();
    CHECK(why.ends_with("takes no snapshot until it is restarted"));
    at.member(at.log.message(1, "a"));
    // The service would now write the last two of its three records.
    CHECK(at.take() == why);
}

}  // namespace cluster_tests
