#include "apps/fulmar/member_messages.h"

#include "wire/frame.h"

namespace fulmar::cli {

void MemberMessages::poll(Instant now) {
    if (is_stopped_ || reader_.error() || reader_.position() >= end_ || !taker_.wants_more()) {
        is_done_ = reader_.close();
        return;
    }
    reader_.poll(now, end_);
    const std::int64_t before = reader_.position();
    for (auto frame = reader_.peek(end_); !frame.bytes.empty() && taker_.wants_more();
         frame = reader_.peek(end_)) {
        if (!frame.is_padding) {
            take(frame.bytes);
        }
        reader_.pass(frame);
    }
    if (reader_.position() > before && taker_.on_progress) {
        is_stopped_ = !taker_.on_progress(reader_.position());
    }
}

void MemberMessages::take(std::span<const std::byte> frame) {
    const wire::FrameHeader header = wire::read_frame_header(frame.data());
    auto message =
        frame.first(static_cast<std::size_t>(header.frame_length)).subspan(wire::kDataHeaderLength);
    if ((header.flags & wire::flag::kUnfragmented) != wire::flag::kUnfragmented) {
        if ((header.flags & wire::flag::kBegin) != 0) {
            fragments_.clear();
        }
        fragments_.insert(fragments_.end(), message.begin(), message.end());
        message = fragments_;
    }
    if ((header.flags & wire::flag::kEnd) != 0) {
        taker_.take(
            message, std::exchange(begin_, reader_.position() + wire::align_frame(header.frame_length)));
    }
}

}  // namespace fulmar::cli
