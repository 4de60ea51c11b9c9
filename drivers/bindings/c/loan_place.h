/// Records what a Lender has lent, and to which thread. Nothing here blocks.
/// threads: any may call try_take() and is_lent(). The rest is for the owner, on one thread at a time.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>

namespace fulmar::c {

/// One of `kPlaces`. It has one owner after another, and each of those makes one loan after another.
///
/// The accesses to a loan are relaxed, because is_lent() is true only for the thread that has written them.
template <class Pointer, std::size_t kPlaces, template <class> class Atomic>
class alignas(64) LoanPlace {
  public:
    /// number: of this place. Returns false if it has an owner.
    [[nodiscard]] bool try_take(std::size_t number) {
        // SYNC(lender_place) acquire: the former owner has ended its loans.
        if (is_taken_.exchange(true, std::memory_order_acquire)) {
            return false;
        }
        handle_.fetch_or(number, std::memory_order_relaxed);
        return true;
    }
    void free() { is_taken_.store(false, std::memory_order_release); }  // SYNC(lender_place) release

    void lend(Pointer target, const void* thread) {
        handle_.store(handle() + kPlaces, std::memory_order_relaxed);
        thread_.store(thread, std::memory_order_relaxed);
        target_ = target;
    }
    void end_loan() { thread_.store(nullptr, std::memory_order_relaxed); }
    /// Returns the handle of the latest loan.
    [[nodiscard]] std::uintptr_t handle() const { return handle_.load(std::memory_order_relaxed); }

    /// thread: the caller's.
    [[nodiscard, gnu::always_inline]] bool is_lent(std::uintptr_t shown, const void* thread) const {
        return thread_.load(std::memory_order_relaxed) == thread && handle() == shown;
    }
    /// Call it only after is_lent() has returned true.
    [[nodiscard]] const Pointer& target() const { return target_; }

  private:
    /// The place's number, and above it a count of its loans. So no handle comes twice, and none is null.
    Atomic<std::uintptr_t> handle_{0};
    Atomic<const void*> thread_{nullptr};  ///< null between two loans
    Pointer target_{};
    Atomic<bool> is_taken_{false};
};

}  // namespace fulmar::c
