// Files, the log and replays reach visitors whole, and only those who may have them.
#include "cluster_client/visit_download.h"
#include "cluster_client/visit_log.h"
#include "cluster_member/requests/chunk_server.h"
#include "cluster_member/requests/visit_log.h"
#include "tests/scenario/visit_stage.h"
#include "wire/frame.h"

using namespace fulmar;
using namespace fulmar::scenario;
using cluster::VisitFault;

namespace {

/// Serves a member's log, and its file `data` for any ReadSnapshot.
class Transfers {
  public:
    explicit Transfers(FeedMember& member)
        : member_(member), files_(member.log().hub()), log_(member.log().hub(), *member.log().store) {
        member.on_turn = [this](Instant now) { return files_.poll(now) + log_.poll(now, extent()); };
        member.on_visit = [this](cluster::Visit& visit) {
            if (const auto read = sbe::Decoder<cluster::ReadLog>::decode(visit.request())) {
                log_.serve(visit, *read, extent());
            } else if (const auto part = sbe::Decoder<cluster::ReadSnapshot>::decode(visit.request())) {
                files_.serve(visit, "data", part->get<"offset">(), part->get<"max">());
            }
        };
    }

    std::vector<std::byte> put_file(std::size_t length) {
        std::vector<std::byte> bytes(length);
        base::Prng random(length);
        std::ranges::generate(bytes, [&] { return static_cast<std::byte>(random.next()); });
        drivers::MemoryDisk& disk = member_.log().disk;
        (void)disk.remove("data");
        const auto created = disk.create("data", 0);
        REQUIRE(disk.write(created.file, 0, bytes) == port::StorageCompletion::Code::kOk);
        disk.close(created.file);
        files_.forget("data");
        return bytes;
    }

  private:
    [[nodiscard]] cluster::LogChunks::Extent extent() const {
        return {std::min(member_.log().store->durable(), member_.commit_max), 0};
    }

    FeedMember& member_;
    cluster::ChunkServer files_;
    cluster::LogChunks log_;
};

struct Fetched {
    std::vector<std::byte> bytes;
    VisitFault fault = VisitFault::kNone;
};

/// Its sink takes bytes at every third call.
Fetched fetch_file(VisitStage& stage, VisitingProcess& process, std::int64_t from = 0) {
    const auto request = [](std::int64_t offset, std::int32_t max) {
        return cluster::encode_visit<cluster::ReadSnapshot>(
            [&](sbe::Encoder<cluster::ReadSnapshot>& read) { read.set<"offset">(offset).set<"max">(max); });
    };
    cluster_client::ChunkDownload download(*process.visitor, {}, request, from);
    Fetched fetched;
    int calls = 0;
    process.on_turn = [&](Instant now) {
        return download.poll(now, [&](std::span<const std::byte> bytes) {
            if (++calls % 3 == 0) {
                fetched.bytes.insert(fetched.bytes.end(), bytes.begin(), bytes.end());
            }
            return calls % 3 == 0;
        });
    };
    REQUIRE(stage.run_until([&] { return download.is_done() || download.failure(); }, seconds(10)));
    process.on_turn = {};
    fetched.fault = download.failure() ? download.failure()->fault : VisitFault::kNone;
    return fetched;
}

/// Follows the log, and compares its messages with the script.
class LogAudit {
  public:
    explicit LogAudit(VisitingProcess& process) : download(*process.visitor, {}, 0) {
        process.on_turn = [this](Instant now) {
            return download.poll(now, [this](std::int64_t position, std::span<const std::byte> frames) {
                return ++calls_ % 3 == 0 && (check(position, frames), true);
            });
        };
    }

    cluster_client::LogDownload download;
    std::int64_t messages = -1;  ///< The first one is the leader's.
    int paddings = 0;

  private:
    void check(std::int64_t position, std::span<const std::byte> frames) {
        REQUIRE(position == end_);
        end_ += std::ssize(frames);
        std::vector<std::byte> message;
        while (!frames.empty()) {
            const wire::FrameHeader header = wire::read_frame_header(frames.data());
            const auto payload =
                frames.first(static_cast<std::size_t>(header.frame_length)).subspan(wire::kDataHeaderLength);
            frames = frames.subspan(static_cast<std::size_t>(wire::align_frame(header.frame_length)));
            if (header.type == wire::FrameType::kPad) {
                ++paddings;
                REQUIRE(std::ranges::count(payload, std::byte{0}) == std::ssize(payload));
                continue;
            }
            message.insert(message.end(), payload.begin(), payload.end());
            if ((header.flags & wire::flag::kEnd) != 0) {
                REQUIRE((messages < 0 || message == scripted(static_cast<std::uint64_t>(messages))));
                ++messages;
                message.clear();
            }
        }
        REQUIRE(message.empty());
    }

    std::int64_t end_ = 0;
    int calls_ = 0;
};

/// Asks for a replay as a FeedReader does.
class ReplayAsker {
  public:
    ReplayAsker(VisitStage& stage, VisitingProcess& process) : stage_(stage), process_(process) {
        ClusterClientOptions to_members;
        to_members.ingress_endpoints = stage.endpoints();
        to_members.term_length = 64 * 1024;
        replay = std::make_unique<sequencer::FeedReplay>(*process.client,
            config::ChannelUri::parse(stage.channel()).value(),
            cluster_client::Ingress::create(*process.client, to_members).value(), 5);
        process.on_turn = [this](Instant now) { return replay->poll(now) ? 1 : 0; };
    }

    bool is_served() {
        replay->stop();
        replay->request(0, stage_.last_node().clock().now());
        return stage_.run_until([this] { return replay->has_started(); }, milliseconds(700));
    }
    void log_in() { replay->log_in_with(*process_.visitor); }

    std::unique_ptr<sequencer::FeedReplay> replay;

  private:
    VisitStage& stage_;
    VisitingProcess& process_;
};

}  // namespace

TEST_CASE("visits: a file of any length arrives whole, from the member that has it") {
    VisitStage stage(2);
    const Transfers without(stage.member(0));
    Transfers with(stage.member(1));
    VisitingProcess process(stage, {.is_bulk = true});
    CHECK(fetch_file(stage, process).fault == VisitFault::kGone);
    constexpr auto kChunk = static_cast<std::size_t>(cluster::kVisitChunkMax);
    for (const std::size_t length : {std::size_t{0}, std::size_t{1}, kChunk, kChunk + 1, 40 * kChunk - 1}) {
        const std::vector<std::byte> file = with.put_file(length);
        const Fetched fetched = fetch_file(stage, process);
        CHECK(fetched.fault == VisitFault::kNone);
        CHECK((fetched.bytes == file));
    }
}

TEST_CASE("visits: long answers and long requests cross a slow link once") {
    VisitStage stage(1, nullptr, seconds(10));
    Transfers transfers(stage.member(0));
    VisitingProcess process(stage, {.is_bulk = true});
    for (const int host : {0, 1}) {
        stage.net().set_bottleneck(host, {125'000, 10'000});
    }
    const std::vector<std::byte> file = transfers.put_file(700'000);  // It has ten seconds.
    CHECK((fetch_file(stage, process).bytes == file));

    int handled = 0;
    stage.member(0).on_visit = [&](cluster::Visit& visit) {
        ++handled;
        visit.answer({});
    };
    std::array<cluster_client::VisitId, 4> ids{};
    std::ranges::generate(ids, [&] { return process.visitor->ask({}, std::span(file).first(50'000)); });
    for (const cluster_client::VisitId id : ids) {
        CHECK(process.await(id).is_ok());
    }
    CHECK(process.call({}, "?", seconds(1)).is_ok());
    CHECK(handled <= 7);  // The short request may be repeated.
}

TEST_CASE("visits: a download resumes at an offset, and says when the file cannot be read") {
    VisitStage stage(1);
    Transfers transfers(stage.member(0));
    const std::vector<std::byte> file = transfers.put_file(100'000);
    VisitingProcess process(stage);
    CHECK(std::ranges::equal(fetch_file(stage, process, 777).bytes, std::span(file).subspan(777)));
    CHECK(fetch_file(stage, process, 100'001).fault == VisitFault::kRefused);
    CHECK(fetch_file(stage, process, -1).fault == VisitFault::kRefused);
    stage.member(0).log().storage->failing = port::StorageRequest::Op::kRead;
    CHECK(fetch_file(stage, process).fault == VisitFault::kRefused);
    stage.member(0).log().storage->failing.reset();
    CHECK((fetch_file(stage, process).bytes == file));
}

TEST_CASE("visits: the log arrives in whole messages while it grows and its member dies") {
    VisitStage stage(2);
    const Transfers first(stage.member(0));
    const Transfers second(stage.member(1));
    stage.write(4'000);
    stage.run_for(milliseconds(100));
    VisitingProcess process(stage, {.is_bulk = true});
    LogAudit audit(process);
    REQUIRE(stage.run_until([&] { return audit.messages > 1'000; }, seconds(5)));
    stage.kill(static_cast<std::size_t>(audit.download.member()));
    stage.write(2'000);
    REQUIRE(stage.run_until([&] { return audit.messages == 6'000; }, seconds(5)));
    CHECK(audit.paddings > 5);
    CHECK(audit.download.position() == audit.download.commit_position());
    CHECK_FALSE(audit.download.failure());
}

TEST_CASE("visits: a download of the log spares the leader, but leaves a follower that is stuck") {
    VisitStage stage(2);
    const Transfers leader(stage.member(0));
    const Transfers follower(stage.member(1));
    stage.set_leader(0);
    stage.write(500);
    VisitingProcess process(stage, {.is_bulk = true});
    LogAudit audit(process);
    REQUIRE(stage.run_until([&] { return audit.messages == 500; }, seconds(1)));
    stage.run_for(milliseconds(50));
    CHECK(audit.download.member() == 1);
    stage.member(1).commit_max = audit.download.position();
    stage.write(10);
    CHECK(stage.run_until([&] { return audit.messages == 510; }, seconds(5)));
}

TEST_CASE("visits: log that is purged is reported as gone") {
    VisitStage stage(1);
    const Transfers transfers(stage.member(0));
    stage.write(2'000);
    cluster::LogStore& log = *stage.member(0).log().store;
    REQUIRE(stage.run_until([&] { return log.durable() > 900'000; }, seconds(5)));
    log.purge(600'000);
    REQUIRE(stage.run_until([&] { return log.begin_position() > 0; }, seconds(1)));
    VisitingProcess process(stage, {.is_bulk = true});
    LogAudit audit(process);
    REQUIRE(stage.run_until([&] { return audit.download.failure().has_value(); }, milliseconds(100)));
    CHECK(audit.download.failure()->fault == VisitFault::kGone);
}

TEST_CASE("visits: a replay needs a login, which is renewed after the member's restart, and ends with it") {
    Doorkeeper doorkeeper;
    VisitStage stage(1, &doorkeeper);
    stage.write(10);
    VisitingProcess process(stage, {.credentials = showing("bob", "42")});
    ReplayAsker asker(stage, process);
    CHECK_FALSE(asker.is_served());
    asker.log_in();
    CHECK(asker.is_served());
    stage.member(0).draw_new_key();
    CHECK(asker.is_served());
    CHECK(asker.replay->refusal().empty());

    stage.member(0).visits->tickets().revoke_all();
    CHECK(stage.run_until([&] { return stage.member(0).replays->size() == 0; }, milliseconds(200)));
}

TEST_CASE("visits: a reader without credentials is told why it gets no replay") {
    Doorkeeper doorkeeper;
    VisitStage stage(1, &doorkeeper);
    stage.write(10);
    VisitingProcess process(stage);
    ReplayAsker asker(stage, process);
    asker.log_in();
    CHECK_FALSE(asker.is_served());
    CHECK(stage.member(0).errors.empty());
    CHECK(asker.replay->refusal().find("--credentials-file") != std::string_view::npos);
}
