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
#include "drivers/bindings/c/loan_place.h"

namespace fulmar::c {

template <class Target>
class Lender {
    static constexpr std::size_t kPlaces = 4096;
    using Place = LoanPlace<Target*, kPlaces, std::atomic>;

  public:
    /// It lasts for one callback.
    class Loan {
      public:
        Loan(const Lender& lender, Target& target) : place_(*lender.place_) {
            place_.lend(&target, __builtin_thread_pointer());
        }
        ~Loan() { place_.end_loan(); }
        Loan(const Loan&) = delete;
        Loan& operator=(const Loan&) = delete;

        template <class Handle>
        [[nodiscard]] Handle* handle() const {
            // NOLINTNEXTLINE(performance-no-int-to-ptr): it is never read
            return reinterpret_cast<Handle*>(place_.handle());
        }

      private:
        Place& place_;
    };

    Lender() {
        for (std::size_t number = 0; number < kPlaces; ++number) {
            if (places[number].try_take(number)) {
                place_ = &places[number];
                return;
            }
        }
        throw std::runtime_error("a process can have 4,096 applications at once: close some");
    }
    ~Lender() { place_->free(); }
    Lender(const Lender&) = delete;
    Lender& operator=(const Lender&) = delete;

    [[nodiscard, gnu::always_inline]] static Target& borrow(const void* handle, const char* what) {
        const auto number = reinterpret_cast<std::uintptr_t>(handle);
        const Place& place = places[number % kPlaces];
        if (!place.is_lent(number, __builtin_thread_pointer())) [[unlikely]] {
            refuse_handle(handle, what);
        }
        return *place.target();
    }

  private:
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
