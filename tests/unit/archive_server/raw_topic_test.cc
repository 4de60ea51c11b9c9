// Recordings of raw channels, as topics and by request.
#include <stdexcept>
#include <string>
#include <vector>

#include "archive_client/topic_reading.h"
#include "archive_client/topic_writing.h"
#include "fulmar/raw_address.h"
#include "layout/raw_counters.h"
#include "server_rig.h"

namespace fulmar::archive_server::test {
namespace {

constexpr const char* kFeed = "aeron:udp?raw=true|term-length=64k|endpoint=10.77.0.1:26477";

class FeedRig : public Rig {
  public:
    FeedRig() {
        options.topics.push_back({.name = "feed", .channel = kFeed});
        start();
        REQUIRE(run_until([this] { return counter(counter_type::kRecordingPosition).has_value(); }));
        feed_ =
            client->add_exclusive_publication(std::string(kFeed) + "|interface=10.77.0.1:5000", 1).value();
    }

    void send(const std::string& datagram) {
        REQUIRE(run_until([&] { return feed_->offer(std::as_bytes(std::span(datagram))).is_ok(); }));
        step();
    }
    /// Sends "before", 100 datagrams while the disk stands still, and "after". Returns how many were lost.
    std::size_t overrun() {
        send("before");
        storage().is_stalled = true;
        for (int number = 0; number < 100; ++number) {
            send(std::string(992, 'x'));
        }
        storage().is_stalled = false;
        run(milliseconds(100));
        send("after");
        return static_cast<std::size_t>(counter(layout::counter_type::kRawOverruns).value().value);
    }

    [[nodiscard]] archive_client::TopicLink::Connect connector() const {
        return [this](ArchiveClientOptions made) {
            return archive_client::async_connect(*client, std::move(made));
        };
    }
    /// Returns all that a reader is told up to the message "after". `cursors` gets the cursor behind each.
    std::vector<std::string> read(
        const TopicStart& start, int gaps_that_throw = 0, const char* archive = "aeron:ipc") {
        std::vector<std::string> told;
        std::unique_ptr<TopicReader> reader;
        const auto note = [&](std::string line) {
            told.push_back(std::move(line));
            cursors.push_back(reader->cursor());
        };
        TopicOptions topic;
        topic.is_live = true;
        topic.archive.control_request_channel = archive;
        topic.archive.control_response_channel = session_options(archive).control_response_channel;
        topic.on_error = [](const Error& error) { FAIL_CHECK(error.message); };
        topic.events.on_gap = [&](const Gap& gap) {
            if (gaps_that_throw-- > 0) {
                throw std::runtime_error("not now");
            }
            note(std::string(to_string(gap.cause)) + " " + std::to_string(gap.datagrams()));
        };
        const auto on_message = [&](std::span<const std::byte> bytes, const Header& header) {
            CHECK(RawAddress::of(header.reserved_value()).port == 5000);
            note({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
        };
        reader = archive_client::TopicReading::open(*client, "feed", start, on_message, topic, connector())
                     .value();
        CHECK(run_until([&] {
            try {
                (void)reader->poll(16);
            } catch (const std::runtime_error&) {
                CHECK(gaps_that_throw >= 0);
            }
            return !told.empty() && told.back() == "after";
        }));
        return told;
    }

    std::vector<std::string> cursors;

  private:
    std::unique_ptr<ExclusivePublication> feed_;
};

}  // namespace

TEST_CASE("raw topic: datagrams of any length are stored with the default MTU") {
    FeedRig rig;
    const std::vector<std::string> sent{"", std::string(1376, 'a'), std::string(1472, 'b'), "after"};
    for (const std::string& datagram : sent) {
        rig.send(datagram);
    }
    CHECK(rig.read(TopicStart::beginning()) == sent);
    CHECK(rig.connected().list_recording(0).value().mtu_length == 1408);
}

TEST_CASE("raw topic: an overrun is told once and in its place, from any cursor") {
    FeedRig rig;
    const std::size_t lost = rig.overrun();
    REQUIRE(lost > 0);
    std::vector<std::string> expected(101 - lost, std::string(992, 'x'));
    expected.front() = "before";
    expected.insert(expected.end(), {"OVERRUN " + std::to_string(lost), "after"});
    REQUIRE(rig.read(TopicStart::beginning()) == expected);
    const std::vector<std::string> cursors = rig.cursors;
    for (const std::size_t left : {1U, 2U, 3U}) {
        CHECK(rig.read(TopicStart::after(cursors.at(cursors.size() - 1 - left))) ==
              std::vector(expected.end() - static_cast<std::ptrdiff_t>(left), expected.end()));
    }
    CHECK(rig.read(TopicStart::beginning(), 2) == expected);
    CHECK(rig.read(TopicStart::beginning(), 0, kControlChannel) == expected);
}

TEST_CASE("raw topic: a writer is refused") {
    FeedRig rig;
    TopicWriter writer(
        std::make_unique<TopicWriter::Core>(*rig.client, "feed", TopicOptions{}, rig.connector()));
    REQUIRE(rig.run_until([&] {
        writer.poll();
        return writer.error().has_value();
    }));
    CHECK(writer.error()->message.find("raw channel") != std::string::npos);
}

TEST_CASE("raw topic: only a local client has a raw channel recorded, and nobody gets a replay on one") {
    Rig rig;
    rig.start();
    const auto remote = rig.try_connect(rig.session_options(kControlChannel)).value();
    const auto refused = remote->start_recording(kFeed, kStream, SourceLocation::kRemote);
    REQUIRE_FALSE(refused);
    CHECK(refused.error().archive_code == ArchiveErrorCode::kUnauthorisedAction);
    ArchiveClient& local = rig.connected();
    CHECK_FALSE(
        local.start_recording(std::string(kFeed) + "|sourc=10.77.0.9", kStream, SourceLocation::kRemote));
    REQUIRE(local.start_recording(kFeed, kStream, SourceLocation::kLocal));
    REQUIRE(rig.run_until([&] { return rig.has_signal(RecordingSignal::kStart); }));
    CHECK_FALSE(remote->update_channel(0, "aeron:ipc"));
    const auto replay = local.start_replay(0, kFeed, kStream, {});
    REQUIRE_FALSE(replay);
    CHECK(replay.error().message.find("raw") != std::string::npos);
}

}  // namespace fulmar::archive_server::test
