/// Lends a turn or a snapshot's writer to one callback. A handle that is kept, or used on another thread, is
/// recognised. Thread-local storage would do the same, but in a shared library it doubles a message's cost.
/// threads: a Lender serves one at a time. Any may call borrow().  errors: they raise.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <stdexcept>
#include <string>

#include "drivers/bindings/c/errors.h"

namespace fulmar::c {

template <class Target>
class Lender {
    struct Place;

  public:
    /// It lasts for one callback.
    class Loan {
      public:
        Loan(const Lender& lender, Target& target) : place_(*lender.place_) {
            // relaxed: borrow() goes on only for the thread that has written these.
            place_.handle.store(
                place_.handle.load(std::memory_order_relaxed) + kPlaces, std::memory_order_relaxed);
            place_.thread.store(__builtin_thread_pointer(), std::memory_order_relaxed);
            place_.target = &target;
        }
        ~Loan() { place_.thread.store(nullptr, std::memory_order_relaxed); }  // relaxed: as above
        Loan(const Loan&) = delete;
        Loan& operator=(const Loan&) = delete;

        template <class Handle>
        [[nodiscard]] Handle* handle() const {
            const std::uintptr_t number = place_.handle.load(std::memory_order_relaxed);  // relaxed: its own
            return reinterpret_cast<Handle*>(number);  // NOLINT(performance-no-int-to-ptr): it is never read
        }

      private:
        Place& place_;
    };

    Lender() {
        for (std::size_t number = 0; number < kPlaces; ++number) {
            // SYNC(lender_place) acquire: the former owner has ended its loans.
            if (!places[number].is_taken.exchange(true, std::memory_order_acquire)) {
                place_ = &places[number];
                place_->handle.fetch_or(number, std::memory_order_relaxed);  // relaxed: as in Loan
                return;
            }
        }
        throw std::runtime_error("a process can have 4,096 applications at once: close some");
    }
    ~Lender() { place_->is_taken.store(false, std::memory_order_release); }  // SYNC(lender_place) release
    Lender(const Lender&) = delete;
    Lender& operator=(const Lender&) = delete;

    [[nodiscard, gnu::always_inline]] static Target& borrow(const void* handle, const char* what) {
        const auto number = reinterpret_cast<std::uintptr_t>(handle);
        const Place& place = places[number % kPlaces];
        // relaxed: as in Loan
        if (place.thread.load(std::memory_order_relaxed) != __builtin_thread_pointer() ||
            place.handle.load(std::memory_order_relaxed) != number) [[unlikely]] {
            refuse_handle(handle, what);
        }
        return *place.target;
    }

  private:
    static constexpr std::size_t kPlaces = 4096;

    struct alignas(64) Place {
        /// The place's number, and above it a count of its loans. So no handle comes twice, and none is null.
        std::atomic<std::uintptr_t> handle;
        std::atomic<const void*> thread;  ///< null between two loans
        Target* target;
        std::atomic<bool> is_taken;
    };

    [[noreturn, gnu::cold, gnu::noinline]] static void refuse_handle(const void* handle, const char* what) {
        if (handle == nullptr) {
            raise_null(what);
        }
        raise(FULMAR_CLOSED,
            std::string(what) + " is valid only in its callback, and on that thread: do not keep it");
    }

    static constinit inline std::array<Place, kPlaces> places{};
    Place* place_ = nullptr;
};

}  // namespace fulmar::c
