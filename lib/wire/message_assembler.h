/// Puts the data frames of a stored log together into messages. threads: one owner.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "wire/frame.h"

namespace fulmar::wire {

class MessageAssembler {
  public:
    /// `frame` has a checked length. Returns the message that it ends, which lasts until the next call. The
    /// message is empty if its first fragment is missing.
    [[nodiscard]] std::optional<std::span<const std::byte>> take(std::span<const std::byte> frame) {
        const FrameHeader header = read_frame_header(frame.data());
        auto bytes = frame.first(static_cast<std::size_t>(header.frame_length)).subspan(kDataHeaderLength);
        const bool begins = (header.flags & flag::kBegin) != 0;
        const bool ends = (header.flags & flag::kEnd) != 0;
        is_stray_ = begins == is_within_;
        if (!begins && is_stray_) {
            return ends ? std::optional(bytes.first(0)) : std::nullopt;
        }
        if (!begins || !ends) {
            fragments_.resize(begins ? 0 : fragments_.size());
            fragments_.insert(fragments_.end(), bytes.begin(), bytes.end());
            bytes = fragments_;
        }
        is_within_ = !ends;
        return ends ? std::optional(bytes) : std::nullopt;
    }
    /// Whether the last frame began a message within another, or continued none.
    [[nodiscard]] bool is_stray() const { return is_stray_; }

  private:
    std::vector<std::byte> fragments_;
    bool is_within_ = false;
    bool is_stray_ = false;
};

}  // namespace fulmar::wire
