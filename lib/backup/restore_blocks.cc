#include "backup/restore_blocks.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/assert.h"
#include "wire/frame.h"

namespace fulmar::backup {

Status RestoreBlocks::add(std::span<const std::byte> frames) {
    while (!frames.empty()) {
        const wire::DataHeader header = wire::read_data_header(frames.data());
        if (const auto fault = archive::frame_fault(shape_, end_, header);
            fault != archive::FrameFault::kNone) {
            return fail(ErrorCode::kGeneric, "the backup's frame at position " + std::to_string(end_) +
                                                 " does not fit the log that its manifests describe (" +
                                                 std::string(archive::to_string(fault)) +
                                                 "): run `fulmar backup verify`");
        }
        const auto length = static_cast<std::size_t>(wire::align_frame(header.frame_length));
        FULMAR_ASSERT(length <= frames.size(), "the caller has checked that the frames are whole");
        // Padding is a block of its own, and no block crosses the end of a term.
        const bool is_padding = header.type == wire::FrameType::kPad;
        if (is_padding || open_.size() + length > kBlockMax) {
            flush();
        }
        open_.append_range(frames.first(length));
        end_ += static_cast<std::int64_t>(length);
        if (is_padding || end_ % shape_.term_length == 0) {
            flush();
        }
        frames = frames.subspan(length);
    }
    return Done{};
}

void RestoreBlocks::flush() {
    if (!open_.empty()) {
        const std::int64_t position = end_ - std::ssize(open_);
        blocks_.push_back({position, std::exchange(open_, {})});
    }
}

std::span<const std::byte> RestoreBlocks::block_at(std::int64_t position) const {
    const auto block = std::ranges::lower_bound(blocks_, position, {}, &Block::position);
    return block == blocks_.end() ? std::span<const std::byte>() : block->bytes;
}

void RestoreBlocks::release(std::int64_t position) {
    while (!blocks_.empty() && blocks_.front().position + std::ssize(blocks_.front().bytes) <= position) {
        released_ = blocks_.front().position + std::ssize(blocks_.front().bytes);
        blocks_.pop_front();
    }
}

}  // namespace fulmar::backup
