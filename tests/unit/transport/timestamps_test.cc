#include "transport/timestamps.h"

#include <algorithm>

#include <doctest/doctest.h>

#include "stream_steps.h"

using namespace fulmar;
using test::message;
using test::StreamPair;

TEST_CASE("network_publication: messages that are sent carry the time where a channel asks for it") {
    constexpr std::int64_t kTime = 1'700'000'000'123'456'789;
    const std::vector<std::byte> body = message(1, 24);
    for (const std::int32_t offset : {-8, 8, 16, 17}) {
        CAPTURE(offset);
        StreamPair pair;
        connect(pair);
        REQUIRE(pair.offer(body) > 0);
        REQUIRE(pair.offer(body) > 0);
        pair.batch.clear();
        pair.publication->poll_transmit(pair.now, pair.batch);
        pair.publication->write_timestamps(pair.batch, offset, kTime);
        const port::TxPacket& sent = pair.batch.packets().back();
        REQUIRE(sent.length == 128);  // Both.
        for (const std::byte* frame : {sent.bytes, sent.bytes + 64}) {
            const std::byte* sent_body = frame + wire::kDataHeaderLength;
            if (offset == 17) {  // There is no room for 8 bytes.
                CHECK(std::equal(body.begin(), body.end(), sent_body));
            } else {
                CHECK(base::load_le<std::int64_t>(sent_body + offset, 0) == kTime);
            }
        }
    }
}

TEST_CASE("timestamps: only messages that begin get one, and a frame that does not fit ends the walk") {
    std::vector<std::byte> frames(192);
    const auto write = [&frames](std::size_t at, std::uint8_t flags, std::int32_t length) {
        wire::DataHeader header;
        header.frame_length = length;
        header.flags = flags;
        wire::write_data_header(frames.data() + at, header);
    };
    write(0, wire::flag::kEnd, 64);
    write(64, wire::flag::kBegin, 64);
    write(128, wire::flag::kUnfragmented, 96);  // Longer than what there is.
    transport::write_timestamps(frames, 0, 7);
    CHECK(base::load_le<std::int64_t>(frames.data(), 32) == 0);
    CHECK(base::load_le<std::int64_t>(frames.data(), 96) == 7);
    CHECK(base::load_le<std::int64_t>(frames.data(), 160) == 0);
    write(64, wire::flag::kBegin, -64);
    transport::write_timestamps(frames, 0, 8);
    CHECK(base::load_le<std::int64_t>(frames.data(), 96) == 7);
}
