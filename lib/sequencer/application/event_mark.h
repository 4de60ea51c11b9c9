/// Records which call into an application is in progress: the application, the callback and the index.
///
/// The record may lie in a mapped file. After a crash the next process then reads which call was to blame
/// (lib/decisions/0086). A watchdog thread reads it to find a call that hangs.
/// threads: the host's thread writes, and any thread may read.
#pragma once

#include <cstddef>
#include <cstdint>

#include "sequencer/order/fault.h"

namespace fulmar::sequencer {

class EventMark {
  public:
    /// Applications from this number on cannot be told apart, so their calls are never blamed.
    static constexpr std::size_t kApplicationsMax = 255;

    /// Marks a call during the scope's lifetime, and then restores the previous mark.
    class Scope {
      public:
        Scope(EventMark& mark, std::uint64_t word) : mark_(mark), outer_(mark.word_) {
            store(mark.scopes_, mark.scopes_ + 1);
            mark.set(word);
        }
        ~Scope() { mark_.set(outer_); }
        Scope(const Scope&) = delete;
        Scope& operator=(const Scope&) = delete;

      private:
        EventMark& mark_;
        const std::uint64_t outer_;
    };

    /// Add the event's index to the result to get the word that set() takes.
    [[nodiscard]] static constexpr std::uint64_t tag(std::size_t application, Callback callback) {
        return std::min(application, kApplicationsMax) << kApplicationShift |
               static_cast<std::uint64_t>(callback) << kCallbackShift;
    }
    void set(std::uint64_t word) { store(word_, word); }
    void set_timer(std::uint64_t timer) { store(timer_, timer); }
    void clear() { set(0); }

    /// Other threads must read through a copy. Two copies are equal if the same call was in progress.
    [[nodiscard]] EventMark copy() const {
        EventMark seen;
        seen.word_ = __atomic_load_n(&word_, __ATOMIC_RELAXED);
        seen.timer_ = __atomic_load_n(&timer_, __ATOMIC_RELAXED);
        seen.scopes_ = __atomic_load_n(&scopes_, __ATOMIC_RELAXED);
        return seen;
    }
    [[nodiscard]] std::size_t application() const { return word_ >> kApplicationShift; }
    /// Returns the marked call, or an empty Fault if there is none.
    [[nodiscard]] Fault call() const {
        const auto callback = static_cast<Callback>(word_ >> kCallbackShift & kCallbackMask);
        if (name_of(callback).empty() || application() == kApplicationsMax) {
            return {};
        }
        return {.callback = callback,
            .index = word_ & ((std::uint64_t{1} << kCallbackShift) - 1),
            .timer = callback == Callback::kTimer ? timer_ : 0};
    }
    bool operator==(const EventMark&) const = default;

  private:
    static constexpr unsigned kCallbackShift = 52;
    static constexpr unsigned kApplicationShift = 56;
    static constexpr std::uint64_t kCallbackMask = 0xf;

    static void store(std::uint64_t& to, std::uint64_t value) {
        __atomic_store_n(&to, value, __ATOMIC_RELAXED);
    }

    std::uint64_t word_ = 0;
    std::uint64_t timer_ = 0;
    std::uint64_t scopes_ = 0;
};

}  // namespace fulmar::sequencer
