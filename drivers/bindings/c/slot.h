/// These classes let any thread close a handle while others use it. Nothing here blocks.
/// threads: any. A signal handler may pin and unpin.
#pragma once

#include <atomic>
#include <cstdint>

namespace fulmar::c {

/// A place for one object after another: free, taken, open, taken again while it closes, and free. Each
/// opening has a number of its own. One word holds all that, and the count of the calls that have pinned the
/// object.
template <template <class> class Atomic>
class BasicSlot {
  public:
    /// Returns the number of the next opening, or 0 if the slot is not free. The caller then stores its
    /// object.
    [[nodiscard]] std::uint64_t try_take() {
        for (std::uint64_t seen = word_.load(std::memory_order_relaxed); (seen & kTaken) == 0;) {
            // SYNC(c.slot.free): acquire; the last closer has read the object's place.
            if (word_.compare_exchange_weak(
                    seen, seen + kTaken + kOpening, std::memory_order_acquire, std::memory_order_relaxed)) {
                return seen / kOpening + 1;
            }
        }
        return 0;
    }
    void open() { word_.fetch_add(kOpen, std::memory_order_release); }  // SYNC(c.slot.open): release

    /// Returns whether that opening is open. Its object then lives until unpin(), which must follow either
    /// way.
    [[nodiscard]] bool pin(std::uint64_t opening) {
        return shows(word_.fetch_add(1, std::memory_order_acquire), opening);  // SYNC(c.slot.open): acquire
    }
    void unpin() {
        word_.fetch_add(~std::uint64_t{0}, std::memory_order_release);
    }  // SYNC(c.slot.pins): release
    [[nodiscard]] bool is_open(std::uint64_t opening) const {
        return shows(word_.load(std::memory_order_relaxed), opening);
    }

    /// Returns true to one caller, which has pinned the object. No pin succeeds after it.
    [[nodiscard]] bool try_close(std::uint64_t opening) {
        for (std::uint64_t seen = word_.load(std::memory_order_relaxed); shows(seen, opening);) {
            // relaxed: is_pinned() orders what follows.
            if (word_.compare_exchange_weak(
                    seen, seen - kOpen, std::memory_order_relaxed, std::memory_order_relaxed)) {
                return true;
            }
        }
        return false;
    }
    /// The closer may destroy the object once this is false.
    [[nodiscard]] bool is_pinned() const {
        return word_.load(std::memory_order_acquire) % kTaken != 0;  // SYNC(c.slot.pins): acquire
    }
    void free() { word_.fetch_add(0 - kTaken, std::memory_order_release); }  // SYNC(c.slot.free): release

  private:
    static constexpr std::uint64_t kTaken = std::uint64_t{1} << 20;
    static constexpr std::uint64_t kOpen = 2 * kTaken;
    static constexpr std::uint64_t kOpening = 2 * kOpen;

    [[nodiscard]] static bool shows(std::uint64_t word, std::uint64_t opening) {
        return word / kOpening == opening && (word & kOpen) != 0;
    }

    Atomic<std::uint64_t> word_{0};
};

/// Lets one call at a time at the objects that share it.
template <template <class> class Atomic>
class BasicTurnstile {
  public:
    enum class Holder : std::uint8_t { kNobody, kCall, kClose };

    /// Returns who held it. After kNobody, the caller holds it.
    [[nodiscard]] Holder try_enter(Holder caller) {
        Holder seen = Holder::kNobody;
        // SYNC(c.turnstile): acquire; the objects are as the last holder has left them.
        (void)holder_.compare_exchange_strong(
            seen, caller, std::memory_order_acquire, std::memory_order_relaxed);
        return seen;
    }
    void leave() { holder_.store(Holder::kNobody, std::memory_order_release); }  // SYNC(c.turnstile): release

    /// Counts the closes that wait, so that a long call can give way. relaxed: it guards no data.
    void queue(int change) { queue_.fetch_add(change, std::memory_order_relaxed); }
    [[nodiscard]] bool has_queue() const { return queue_.load(std::memory_order_relaxed) != 0; }

  private:
    Atomic<Holder> holder_{Holder::kNobody};
    Atomic<int> queue_{0};
};

using Turnstile = BasicTurnstile<std::atomic>;

}  // namespace fulmar::c
