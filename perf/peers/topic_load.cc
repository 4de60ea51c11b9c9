// usage: topic_load DRIVER_DIRECTORY COUNT SHORTEST LONGEST topic|recording
// The archive on that driver has the topic `orders`. A third line has the time that a reader takes from its
// start at a time to its first message. `recording` loads a plain recording with the same terms instead.
#include <chrono>
#include <thread>

#include "base/histogram.h"
#include "fulmar/archive/recording_position.h"
#include "fulmar/archive_client.h"
#include "fulmar/transport.h"
#include "perf/e2e/report.h"
#include "perf/peers/stored_load.h"

namespace fulmar::perf {
namespace {

constexpr const char* kTopic = "orders";
constexpr int kStarts = 100;

std::int64_t wall_ns() {
    return std::chrono::nanoseconds(std::chrono::system_clock::now().time_since_epoch()).count();
}

void must_have_sent(OfferResult result) {
    if (!result.is_ok()) {
        throw std::runtime_error("the archive takes no more messages");
    }
}

void time_starts(Transport& transport, std::int64_t from_ns, std::int64_t to_ns) {
    base::Histogram waits;
    for (int start = 0; start < kStarts; ++start) {
        const Instant begin = Node::clock_now();
        const auto reader = TopicReader::open(transport.client(), kTopic,
            TopicStart::at(from_ns + (to_ns - from_ns) / (kStarts + 1) * start), [](auto, const auto&) {
            }).value();
        while (reader->poll(1) == 0) {
            if (reader->error()) {
                throw std::runtime_error(reader->error()->message);
            }
            transport.poll(microseconds(100));
        }
        waits.record((Node::clock_now() - begin).ns);
    }
    fmt::print("{}\n",
        nlohmann::ordered_json{{"rate_target", "max"}, {"rate_msgs_per_s", 0}, {"rtt_ns", percentiles(waits)}}
            .dump());
}

void load_topic(Transport& transport, StoredLoad& load) {
    TopicWriter& topic = *transport.publish_topic(kTopic).value();
    const std::int64_t from_ns = wall_ns();
    load.write([&](auto message) { must_have_sent(transport.send(topic, message)); },
        [&] { (void)transport.flush(topic).value(); });
    const std::int64_t to_ns = wall_ns();
    (void)transport
        .read_topic(kTopic, TopicStart::beginning(), [&](auto message, const auto&) { load.take(message); })
        .value();
    load.read([&] { transport.poll(seconds(1)); });
    time_starts(transport, from_ns, to_ns);
}

void load_recording(Transport& transport, StoredLoad& load) {
    const std::string channel = "aeron:ipc?term-length=1m";
    const CountersReader& counters = transport.client().counters();
    const auto archive =
        ArchiveClient::connect(transport.client(), {.control_request_channel = "aeron:ipc"}).value();
    (void)archive->start_recording(channel, 1, SourceLocation::kLocal).value();
    ExclusivePublication& publication = *transport.publish(channel, 1).value();
    std::optional<std::int32_t> counter;
    while (!(counter = find_recording_counter_by_session(counters, publication.session_id(), kAnyArchive))) {
        transport.poll(milliseconds(1));
    }
    const RecordingPosition recorded = RecordingPosition::open(counters, *counter).value();
    load.write([&](auto message) { must_have_sent(transport.send(publication, message)); },
        [&] {
            while (recorded.position() < publication.position()) {
                std::this_thread::yield();
            }
        });
    (void)transport.subscribe(channel, 2, [&](auto message, const auto&) { load.take(message); }).value();
    (void)archive->start_replay(recorded.recording_id(), channel, 2, {}).value();
    load.read([&] { transport.poll(seconds(1)); });
}

}  // namespace
}  // namespace fulmar::perf

int main(int argc, char** argv) {
    using namespace fulmar::perf;
    return run_stored_load(argc, argv, [](const std::vector<std::string>& words) {
        StoredLoad load(words);
        auto transport = fulmar::Transport::open({.dir = words.at(0)}).value();
        (words.at(4) == "topic" ? load_topic : load_recording)(transport, load);
    });
}
