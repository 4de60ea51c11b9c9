/// What the leader still has to send to one gateway. The gateway's own events are copies. For published ones
/// a subscriber has only an offset into bytes that all subscribers share, and both are merged when they are
/// sent.
/// threads: the member's thread. It allocates only when it holds more bytes than it lately did.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>

#include "base/bytes.h"
#include "sequencer/leader/recent_inboxes.h"
#include "sequencer/order/inbox_queue.h"

namespace fulmar::sequencer {

class InboxBacklog {
  public:
    /// Empties the backlog. It then gets what `published` has from `offset` on, unless that is null.
    void restart(const RecentBytes* published = nullptr, std::uint64_t offset = 0) {
        ready_.clear();
        own_.clear();
        places_.clear();
        published_ = published;
        offset_ = offset;
    }
    /// Adds an event that follows what was published up to the offset `place`.
    void add(std::uint64_t place, std::span<const std::byte> head, std::span<const std::byte> rest) {
        if (published_ == nullptr || (place <= offset_ && own_.size() == 0)) [[likely]] {
            return ready_.add_event(head, rest);
        }
        own_.add_event(head, rest);
        places_.add_bytes(std::as_bytes(std::span(&place, 1)));
    }

    /// units: bytes
    [[nodiscard]] std::size_t copied() const { return ready_.size() + own_.size(); }
    [[nodiscard]] std::size_t size() const {
        return copied() + (published_ != nullptr ? published_->end() - offset_ : 0);
    }
    /// Whether published bytes that it needs are gone. next() must not be called then.
    [[nodiscard]] bool is_overtaken() const { return published_ != nullptr && !published_->has(offset_); }

    /// Returns the next bytes to send. They are fewer than `length` only at the end.
    [[nodiscard]] std::span<const std::byte> next(std::size_t length) {
        while (published_ != nullptr && ready_.size() < std::min(length, size())) {
            const std::uint64_t place =
                own_.size() > 0 ? base::load_le<std::uint64_t>(places_.bytes().data(), 0) : published_->end();
            if (offset_ < place) {
                const auto bytes = published_->at(offset_, std::min(place - offset_, length - ready_.size()));
                ready_.add_bytes(bytes);
                offset_ += bytes.size();
            } else {
                ready_.add_event(own_.event());
                own_.drop_event();
                places_.drop_bytes(sizeof place);
            }
        }
        return ready_.bytes().first(std::min(length, ready_.size()));
    }
    void on_sent(std::size_t length) { ready_.drop_bytes(length); }
    void shrink() {
        ready_.shrink();
        own_.shrink();
        places_.shrink();
    }

  private:
    InboxQueue ready_;   ///< It comes first.
    InboxQueue own_;     ///< the events that wait behind published ones
    InboxQueue places_;  ///< the place of each of those
    const RecentBytes* published_ = nullptr;
    std::uint64_t offset_ = 0;
};

}  // namespace fulmar::sequencer
