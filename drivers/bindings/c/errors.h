/// How the C library reports errors. No exception leaves it.
/// threads: any. Each thread has its own last error.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "fulmar/c.h"
#include "fulmar/end_reason.h"
#include "fulmar/result.h"

namespace fulmar::c {

/// Sets the thread's last error, and returns the status.
[[gnu::cold]] fulmar_status refuse(
    fulmar_status status, std::string_view text, EndReason reason = EndReason::kNone) noexcept;
/// The text of the last error if that had this status. A callback may return a status without one.
[[nodiscard]] std::string text_of(fulmar_status status);
/// The text of the last error if that was FULMAR_FAILED, and only once.
[[nodiscard]] std::string take_failure();

/// Ends the present call of the library from any depth. It is for mistakes, and not for back pressure.
[[noreturn, gnu::cold]] void raise(
    fulmar_status status, std::string_view text, EndReason reason = EndReason::kNone);
/// Call it only in a catch block.
[[gnu::cold]] fulmar_status status_of_exception();

/// Runs the body of an exported function. The body returns a status, or nothing for FULMAR_OK.
template <class Body>
fulmar_status guarded(Body&& body) {
    try {
        if constexpr (std::is_void_v<decltype(body())>) {
            body();
            return FULMAR_OK;
        } else {
            return body();
        }
    } catch (...) {
        return status_of_exception();
    }
}

// ---- checks of arguments

[[noreturn, gnu::cold]] void raise_null(const char* what);

template <class T>
T& required(T* pointer, const char* what) {
    if (pointer == nullptr) [[unlikely]] {
        raise_null(what);
    }
    return *pointer;
}

/// Clears a result, so that a caller who ignores an error finds no stale value.
template <class T>
T& result(T* pointer) {
    return required(pointer, "the pointer for the result") = T{};
}

inline std::span<const std::byte> bytes_at(const void* data, std::size_t length) {
    if (data == nullptr && length != 0) [[unlikely]] {
        raise_null("the data");
    }
    // A length such as (size_t)-1 must stay too long as a signed number.
    return {static_cast<const std::byte*>(data), length < PTRDIFF_MAX ? length : PTRDIFF_MAX};
}

template <class T>
T value_or_raise(Result<T> outcome, fulmar_status status) {
    if (!outcome) {
        raise(status, outcome.error().message);
    }
    return *std::move(outcome);
}

void copy_sized(const void* given, std::span<std::byte> to, std::size_t size_min, const char* what);

/// Copies a caller's struct. What an older header lacks stays zero. What a newer one adds must be zero.
template <class Struct>
Struct copy_of(const Struct* given, std::size_t size_min, const char* what) {
    Struct copy{};
    copy_sized(given, std::as_writable_bytes(std::span(&copy, 1)), size_min, what);
    return copy;
}

}  // namespace fulmar::c
