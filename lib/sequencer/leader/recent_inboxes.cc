#include "sequencer/leader/recent_inboxes.h"

#include <algorithm>
#include <cstring>

#include "base/plant.h"

namespace fulmar::sequencer {
namespace {

constexpr std::size_t kRecentMin = std::size_t{8} << 20;
constexpr std::size_t kMarkDistance = 2048;
constexpr std::size_t kMarksKept = kRecentMin / kMarkDistance;

/// It has room for four of the longest events.
std::size_t recent_capacity(std::int32_t log_term_length) {
    return std::clamp(static_cast<std::size_t>(log_term_length) / 2, kRecentMin, 8 * kRecentMin);
}

}  // namespace

void RecentBytes::add(std::span<const std::byte> bytes) {
    if (memory_ == nullptr) [[unlikely]] {
        memory_ = std::make_unique_for_overwrite<std::byte[]>(capacity_);
    }
    FULMAR_SIM_WORK(bytes.size());
    const std::size_t at = end_ & (capacity_ - 1);
    end_ += bytes.size();
    if (bytes.size() <= capacity_ - at) [[likely]] {
        std::copy(bytes.begin(), bytes.end(), &memory_[at]);
    } else {
        const auto wrapped = bytes.subspan(capacity_ - at);
        std::memcpy(&memory_[at], bytes.data(), capacity_ - at);
        std::memcpy(memory_.get(), wrapped.data(), wrapped.size());
    }
}

std::span<const std::byte> RecentBytes::at(std::uint64_t offset, std::size_t length) const {
    FULMAR_SIM_ASSERT(has(offset) && has(offset + length), "only bytes that are kept are read");
    const std::size_t place = offset & (capacity_ - 1);
    return {memory_.get() + place, std::min(length, capacity_ - place)};
}

void RecentBytes::copy(std::uint64_t offset, std::span<std::byte> to) const {
    const auto first = at(offset, to.size());
    std::copy_n(memory_.get(), to.size() - first.size(), std::copy(first.begin(), first.end(), to.begin()));
}

RecentInboxes::RecentInboxes(std::int32_t log_term_length)
    : addressed_(recent_capacity(log_term_length)), published_(recent_capacity(log_term_length)) {}

void RecentInboxes::address(
    Link& newest, std::uint64_t index, std::span<const std::byte> head, std::span<const std::byte> rest) {
    const Header header{newest, published_.end(), head.size() + rest.size()};
    newest = {index, addressed_.end()};
    addressed_.add(std::as_bytes(std::span(&header, 1)));
    addressed_.add(head);
    addressed_.add(rest);
}

std::optional<std::vector<RecentInboxes::Event>> RecentInboxes::addressed_after(
    Link newest, std::uint64_t index) const {
    std::vector<Event> events;
    for (Header header; newest.index > index; newest = header.previous) {
        if (!addressed_.has(newest.offset)) {
            return std::nullopt;
        }
        addressed_.copy(newest.offset, std::as_writable_bytes(std::span(&header, 1)));
        events.push_back({header.published, newest.offset + sizeof header, header.length});
    }
    return events;
}

void RecentInboxes::publish(
    std::uint64_t before, std::span<const std::byte> head, std::span<const std::byte> rest) {
    if (marks_.empty() || published_.end() - marks_.back().offset >= kMarkDistance) {
        marks_.reserve(2 * kMarksKept);
        if (marks_.size() == 2 * kMarksKept) {
            marks_.erase(marks_.begin(), marks_.begin() + kMarksKept);
        }
        marks_.push_back({before, published_.end()});
    }
    const std::uint64_t length = head.size() + rest.size();
    FULMAR_SIM_ASSERT(length % sizeof length == 0, "a batch needs no padding");
    published_.add(std::as_bytes(std::span(&length, 1)));
    published_.add(head);
    published_.add(rest);
}

std::optional<std::uint64_t> RecentInboxes::published_after(std::uint64_t index) const {
    const auto later = std::ranges::upper_bound(marks_, index, {}, &Link::index);
    if (later == marks_.begin() || !published_.has(std::prev(later)->offset)) {
        return std::nullopt;
    }
    return std::prev(later)->offset;
}

}  // namespace fulmar::sequencer
