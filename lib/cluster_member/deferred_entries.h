/// Collects log entries that the leader holds back for a moment, and then publishes them together. The
/// members then receive them together, and one sync covers them all.
/// threads: the member's thread. The class allocates only for its first entry.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "fulmar/exclusive_publication.h"
#include "wire/frame.h"

namespace fulmar::cluster {

class DeferredEntries {
  public:
    [[nodiscard]] bool is_empty() const { return length_ == 0; }
    /// The room that the entries will take in the log.
    /// units: bytes
    [[nodiscard]] std::int64_t length() const { return length_; }

    /// Adds an entry if it fits into this buffer, into one frame, and into the stream's present term and
    /// window. Its position is thus known before it is offered. Returns false if it does not fit.
    [[nodiscard]] bool add(term::Buffers pieces, const ExclusivePublication& log) {
        const std::int32_t size = client::gathered_length(pieces);
        if (size > log.max_payload_length()) {
            return false;
        }
        const std::int64_t length = length_ + framed(static_cast<std::size_t>(size));
        const std::int64_t in_term = log.term_length() - log.position() % log.term_length();
        if (length > std::min({kLengthMax, log.available_window(), in_term})) {
            return false;
        }
        if (bytes_.empty()) {
            bytes_.resize(kLengthMax);
            entries_.reserve(kLengthMax / wire::kDataHeaderLength);
        }
        const std::byte* const end =
            entries_.empty() ? bytes_.data() : entries_.back().data() + entries_.back().size();
        const auto room = std::span(bytes_).subspan(static_cast<std::size_t>(end - bytes_.data()));
        if (std::ssize(room) < size) {
            return false;  // A partial offer has left earlier entries at the buffer's end.
        }
        for (auto at = room.begin(); const std::span<const std::byte> piece : pieces) {
            at = std::ranges::copy(piece, at).out;
        }
        entries_.push_back(room.first(static_cast<std::size_t>(size)));
        length_ = length;
        return true;
    }

    /// Offers the entries to the stream, and returns how many it has accepted. The others stay here.
    std::size_t offer(ExclusivePublication& log) {
        const auto taken = static_cast<std::ptrdiff_t>(log.offer_many(entries_).count);
        for (const std::span<const std::byte> entry : std::span(entries_.begin(), entries_.begin() + taken)) {
            length_ -= framed(entry.size());
        }
        entries_.erase(entries_.begin(), entries_.begin() + taken);
        return static_cast<std::size_t>(taken);
    }

    void clear() {
        entries_.clear();
        length_ = 0;
    }

  private:
    static constexpr std::int64_t kLengthMax = 16 * 1024;

    [[nodiscard]] static std::int64_t framed(std::size_t size) {
        return wire::align_frame(wire::kDataHeaderLength + static_cast<std::int32_t>(size));
    }

    std::int64_t length_ = 0;
    std::vector<std::span<const std::byte>> entries_;  // views into bytes_
    std::vector<std::byte> bytes_;
};

}  // namespace fulmar::cluster
