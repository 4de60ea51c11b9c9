/// Replies to consecutive commands, oldest first, in memory that is used again and again: a session that
/// keeps its pace takes none for a command. threads: one owner.  units: what is held is at most four times
/// the bytes that were ever kept at once.
#pragma once

#include <algorithm>
#include <cstddef>
#include <span>
#include <utility>
#include <vector>

#include "base/assert.h"

namespace fulmar::cluster {

/// A vector whose front may be dropped. Its room is used again once at least half of it is free.
template <class T>
class SlidingVector {
  public:
    [[nodiscard]] std::span<const T> view() const { return {items_.data() + begin_, size()}; }
    [[nodiscard]] std::size_t size() const { return end_ - begin_; }

    void append(std::span<const T> items) {
        if (end_ + items.size() > items_.size()) [[unlikely]] {
            make_room(items.size());
        }
        T* const to = items_.data() + end_;
        end_ += items.size();
        std::copy_n(items.data(), items.size(), to);
    }
    void push_back(T item) {
        if (end_ == items_.size()) [[unlikely]] {
            make_room(1);
        }
        items_[end_++] = item;
    }
    void drop(std::size_t count) {
        begin_ += count;
        if (begin_ == end_) {
            clear();
        }
    }
    void clear() { begin_ = end_ = 0; }
    [[nodiscard]] T& back() { return items_[end_ - 1]; }

  private:
    [[gnu::noinline]] void make_room(std::size_t count) {
        if (begin_ >= size()) {
            std::copy_n(items_.data() + begin_, size(), items_.data());
            end_ -= std::exchange(begin_, 0);
        }
        if (end_ + count > items_.size()) {
            items_.resize(end_ + std::max(end_, count));
        }
    }

    std::vector<T> items_;
    std::size_t begin_ = 0;
    std::size_t end_ = 0;
};

class ReplyQueue {
  public:
    [[nodiscard]] std::size_t size() const { return ends_.size(); }
    [[nodiscard]] std::size_t bytes() const { return bytes_.size(); }
    /// units: from the oldest, `index` < size().
    [[nodiscard]] std::span<const std::byte> operator[](std::size_t index) const {
        FULMAR_ASSERT(index < size(), "only replies that are kept can be read");
        const std::size_t begin = index == 0 ? dropped_ : ends_.view()[index - 1];
        return bytes_.view().subspan(begin - dropped_, ends_.view()[index] - begin);
    }

    void push(std::span<const std::byte> reply) {
        bytes_.append(reply);
        const std::size_t end = dropped_ + bytes_.size();
        ends_.push_back(end);
    }
    /// More of the last one.
    void extend(std::span<const std::byte> more) {
        FULMAR_ASSERT(size() > 0, "there is a reply to extend");
        bytes_.append(more);
        ends_.back() += more.size();
    }
    /// Forgets the oldest `count` replies, at least one.
    void pop(std::size_t count = 1) {
        FULMAR_ASSERT(count - 1 < size(), "only replies that are kept can be dropped");
        const std::size_t end = ends_.view()[count - 1];
        bytes_.drop(end - std::exchange(dropped_, end));
        ends_.drop(count);
    }

  private:
    SlidingVector<std::byte> bytes_;
    SlidingVector<std::size_t> ends_;  // of each, counted from the first byte that ever was
    std::size_t dropped_ = 0;
};

}  // namespace fulmar::cluster
