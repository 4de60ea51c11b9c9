// A topic's live reader that hangs.
#include <string>
#include <vector>

#include "archive_client/topic_reading.h"
#include "server_rig.h"

namespace fulmar::archive_server::test {
namespace {

/// Each third message has several frames.
std::string message_of(int number) {
    std::string text = std::to_string(number);
    text.resize(number % 3 == 2 ? 3000 : 900, static_cast<char>('a' + number % 26));
    return text;
}

std::string text_of(std::span<const std::byte> bytes) {
    return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

/// `is_stopped`: the reader's client hears nothing from the driver while the handler hangs.
template <class AddPublication>
void check_hang(const std::string& channel, bool is_stopped, AddPublication&& add_publication) {
    CAPTURE(channel);
    CAPTURE(is_stopped);
    Rig rig;
    rig.options.topics.push_back({.name = "t", .channel = channel, .stream_id = kStream});
    rig.start();
    const auto publication = add_publication(*rig.client);
    const auto own = rig.connect("reader");
    int sent = 0;
    const auto send = [&] {
        const std::string message = message_of(sent);
        const bool is_sent = publication->offer(std::as_bytes(std::span(message))).is_ok();
        sent += is_sent ? 1 : 0;
        return is_sent;
    };

    int got = 0;
    int hangs_at = -1;
    const auto on_message = [&](std::span<const std::byte> bytes, const Header&) {
        if (got == hangs_at) {
            const int goal = sent + 400;  // several laps of the log
            const auto is_at_goal = [&] {
                if (!is_stopped) {
                    own->poll();
                }
                return send() && sent == goal;
            };
            CHECK(rig.run_until(is_at_goal, seconds(4)));
        }
        REQUIRE(text_of(bytes) == message_of(got++));
    };
    TopicOptions options;
    options.is_live = true;
    options.archive.control_request_channel = options.archive.control_response_channel = "aeron:ipc";
    options.events.on_gap = [](const Gap& gap) { FAIL_CHECK(gap.text); };
    const auto connect = [&](ArchiveClientOptions made) {
        return archive_client::async_connect(*own, std::move(made));
    };
    const auto reader =
        archive_client::TopicReading::open(*own, "t", TopicStart::beginning(), on_message, options, connect)
            .value();
    const auto read_for = [&](Duration duration) {
        rig.run_until([&] { return own->poll() + reader->poll(16) < 0; }, duration);
    };

    REQUIRE(rig.run_until(send));
    read_for(seconds(1));
    for (int round = 0; round < 3; ++round) {
        // Only a live reader gets what the disk has not taken.
        rig.storage().is_stalled = true;
        REQUIRE(rig.run_until(send));
        read_for(milliseconds(20));
        REQUIRE(got == sent);
        rig.storage().is_stalled = false;

        hangs_at = sent + round;
        for (int more = 0; more < 6; ++more) {
            REQUIRE(rig.run_until(send));
        }
        read_for(seconds(8));
        REQUIRE(got == sent);
    }
}

}  // namespace

TEST_CASE("live topic: a reader that hangs is left behind, loses nothing, and joins again") {
    for (const std::string channel :
        {"aeron:ipc?term-length=64k", "aeron:udp?endpoint=10.77.0.1:26477|term-length=64k|ssc=true"}) {
        for (const bool is_stopped : {false, true}) {
            // The driver zeroes a shared log behind its readers. An exclusive one is only overwritten.
            check_hang(channel, is_stopped,
                [&](Client& client) { return client.add_publication(channel, kStream).value(); });
            check_hang(channel, is_stopped,
                [&](Client& client) { return client.add_exclusive_publication(channel, kStream).value(); });
        }
    }
}

}  // namespace fulmar::archive_server::test
