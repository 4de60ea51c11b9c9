#include "cluster_bridge/snapshot_frames.h"

#include <algorithm>
#include <iterator>

#include "cluster_bridge/records.h"
#include "config/protocol_limits.h"
#include "wire/frame.h"

namespace fulmar::bridge {
namespace {

bool is_containers(Bytes message) {
    const auto marker = sbe::Decoder<SnapshotMarker>::decode(message);
    return marker ? marker->get<"typeId">() == kContainersMarker
                  : sbe::Decoder<SnapshotSession>::decode(message).has_value();
}

}  // namespace

bool holds_state(Bytes record) {
    const auto block = sbe::Decoder<FramesRecord>::decode(record);
    SnapshotFrames frames;
    // The load refuses malformed frames, and says why.
    return block && frames.begin(config::kMtuMax) &&
           (!frames.add(record.subspan(block->encoded_length())) || frames.has_state());
}

bool SnapshotFrames::begin(std::int32_t mtu) {
    clear();
    mtu_ = mtu;
    return mtu > wire::kDataHeaderLength && mtu <= config::kMtuMax && mtu % wire::kFrameAlignment == 0;
}

bool SnapshotFrames::add(Bytes frames) {
    while (!frames.empty() && frames.size() % wire::kFrameAlignment == 0) {
        const wire::DataHeader header = wire::read_data_header(frames.data());
        if (header.frame_length < wire::kDataHeaderLength || header.frame_length > std::ssize(frames)) {
            return false;
        }
        const Bytes frame = frames.first(static_cast<std::size_t>(wire::align_frame(header.frame_length)));
        frames = frames.subspan(frame.size());
        if (header.type == wire::FrameType::kPad) {
            continue;
        }
        if (header.type != wire::FrameType::kData || header.frame_length > mtu_) {
            return false;
        }
        if (!has_state_ && (header.flags & wire::flag::kBegin) != 0) {
            has_state_ = !is_containers(frame.subspan(wire::kDataHeaderLength));
        }
        if (blocks_.empty() || blocks_.back().size() + frame.size() > kBlockMax) {
            blocks_.emplace_back().reserve(kBlockMax);
        }
        blocks_.back().insert(blocks_.back().end(), frame.begin(), frame.end());
        length_ += std::ssize(frame);
    }
    return frames.empty();
}

void SnapshotFrames::clear() {
    std::ranges::move(blocks_, std::back_inserter(unused_));
    blocks_.clear();
    length_ = 0;
    has_state_ = false;
}

int SnapshotFrames::free_some() {
    if (unused_.empty()) {
        return 0;
    }
    unused_.pop_back();
    return 1;
}

void SnapshotFrames::store(std::size_t index, cluster::TimeUnit unit, SnapshotWriter& writer) const {
    if (index == 0) {
        const auto head = encoded<HeadRecord>([&](sbe::Encoder<HeadRecord>& to) {
            to.set<"timeUnit">(static_cast<std::uint8_t>(unit)).set<"mtu">(mtu_);
        });
        write_record(writer, head);
    }
    write_record(writer, encoded<FramesRecord>([](auto& /*to*/) {}), blocks_[index]);
}

bool SnapshotFrames::publish(std::size_t index, ExclusivePublication& stream) {
    std::vector<std::byte>& block = blocks_[index];
    for (std::int32_t at = 0; at < std::ssize(block);) {
        wire::DataHeader header = wire::read_data_header(block.data() + at);
        header.session_id = stream.session_id();
        header.stream_id = stream.stream_id();
        header.term_id = stream.initial_term_id();
        header.term_offset = static_cast<std::int32_t>(stream.position()) + at;
        wire::write_data_header(block.data() + at, header);
        at += wire::align_frame(header.frame_length);
    }
    return stream.offer_block(block).is_ok();
}

}  // namespace fulmar::bridge
