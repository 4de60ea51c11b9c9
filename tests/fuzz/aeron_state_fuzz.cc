/// The import's parsers. The input is a recording.log, and also a sequence of frames, each behind one byte of
/// its length and one of its flags. An empty frame ends a recording. What the import stores loads again.
#include <vector>

#include "cluster_bridge/aeron_state.h"
#include "fuzz.h"
#include "wire/frame.h"

namespace aeron_state_fuzz {
namespace {

using namespace fulmar;
using namespace fulmar::bridge;

struct Loader final : SnapshotWriter {
    void write(Bytes record) override {
        if (const auto head = sbe::Decoder<HeadRecord>::decode(record)) {
            FUZZ_CHECK(frames.begin(head->get<"mtu">()));
        } else if (const auto block = sbe::Decoder<FramesRecord>::decode(record)) {
            FUZZ_CHECK(frames.add(record.subspan(block->encoded_length())));
        } else {
            FUZZ_CHECK(owed.load(record));
        }
    }
    SnapshotFrames frames;
    OwedEntries owed;
};

bool read_part(AeronState& state, AeronState::Part part, Bytes& rest) {
    FUZZ_CHECK(state.begin(part, 128).has_value());
    while (rest.size() >= 2) {
        const auto flags = static_cast<std::uint8_t>(rest[1]);
        const Bytes payload = rest.subspan(2, std::min(static_cast<std::size_t>(rest[0]), rest.size() - 2));
        rest = rest.subspan(2 + payload.size());
        if (payload.empty()) {
            break;
        }
        const auto length = static_cast<std::int32_t>(wire::kDataHeaderLength + payload.size());
        std::vector<std::byte> frame(static_cast<std::size_t>(wire::align_frame(length)));
        wire::write_data_header(
            frame.data(), {.frame_length = length, .flags = flags, .type = wire::FrameType::kData});
        std::ranges::copy(payload, frame.begin() + wire::kDataHeaderLength);
        if (!state.take(frame)) {
            return false;
        }
    }
    return state.end().has_value();
}

}  // namespace

FUZZ_TARGET(aeron_state)(const std::uint8_t* data, std::size_t size) {
    Bytes rest = std::as_bytes(std::span(data, size));
    if (const auto found = find_snapshot(rest)) {
        FUZZ_CHECK(found->position > 0 && found->position <= found->log_end && found->of_service >= 0);
    }
    AeronState state({.position = 64});
    for (const auto part : {AeronState::Part::kModule, AeronState::Part::kService, AeronState::Part::kLog}) {
        if (!read_part(state, part, rest)) {
            return 0;
        }
    }
    Loader loader;
    while (!state.take_snapshot(loader, 1)) {
    }
    FUZZ_CHECK(loader.frames.length() == state.frames().length());
    return 0;
}

}  // namespace aeron_state_fuzz
