/// A Result holds a value, or the reason why there is none. Its functions have the names of std::expected's.
/// threads: values, no sharing.  errors: reading the wrong side stops the process, with the error if there is one.
#pragma once

#include <cstdio>
#include <cstdlib>
#include <type_traits>
#include <utility>
#include <variant>

#include "fulmar/error.h"

namespace fulmar {

/// The error side of a Result, so that a T convertible to E cannot be mistaken for one.
template <class E>
struct Unexpected {
    E error;  ///< the reason
};
/// Deduces the error's type.
template <class E>
Unexpected(E) -> Unexpected<E>;

namespace detail {
[[noreturn]] inline void bad_result_access() {
    std::fputs("fulmar: Result read on its wrong side\n", stderr);
    std::abort();
}

/// Ends a program that reads a value which is not there, and prints the reason.
template <class E>
[[noreturn, gnu::cold, gnu::noinline]] void no_value(const E& error) {
    if constexpr (requires { std::fputs(error.message.c_str(), stderr); }) {
        std::fprintf(stderr, "fulmar: %s\n", error.message.c_str());
        std::abort();
    } else {
        bad_result_access();
    }
}
}  // namespace detail

/// A value of type T, or an error of type E. Reading the side that it does not hold stops the process.
template <class T, class E = Error>
class [[nodiscard]] Result {
  public:
    using value_type = T;  ///< the value's type
    using error_type = E;  ///< the error's type

    /// Holds a value.
    Result(T value) : state_(std::in_place_index<0>, std::move(value)) {}
    /// Holds an error, usually that of fail().
    template <class G>
    Result(Unexpected<G> unexpected) : state_(std::in_place_index<1>, std::move(unexpected.error)) {}

    /// Whether it holds a value.
    [[nodiscard]] bool has_value() const { return state_.index() == 0; }
    /// The same as has_value().
    explicit operator bool() const { return has_value(); }

    /// Returns the value. If there is none, it prints the error and stops the process.
    [[nodiscard]] T& value() & { return checked(); }
    /// Like the overload above, for a constant result.
    [[nodiscard]] const T& value() const& { return const_cast<Result*>(this)->checked(); }
    /// Moves the value out.
    [[nodiscard]] T&& value() && { return std::move(checked()); }
    /// The same as value().
    T& operator*() & { return checked(); }
    /// The same as value().
    const T& operator*() const& { return const_cast<Result*>(this)->checked(); }
    /// The same as value().
    T&& operator*() && { return std::move(checked()); }
    /// Accesses a member of value().
    T* operator->() { return &checked(); }
    /// Accesses a member of value().
    const T* operator->() const { return &const_cast<Result*>(this)->checked(); }

    /// Returns the error. If there is none, it stops the process.
    [[nodiscard]] const E& error() const& {
        if (has_value()) {
            detail::bad_result_access();
        }
        return *std::get_if<1>(&state_);
    }
    /// Moves the error out.
    [[nodiscard]] E&& error() && {
        if (has_value()) {
            detail::bad_result_access();
        }
        return std::move(*std::get_if<1>(&state_));
    }

  private:
    T& checked() {
        if (!has_value()) {
            detail::no_value(*std::get_if<1>(&state_));
        }
        return *std::get_if<0>(&state_);
    }

    std::variant<T, E> state_;
};

/// The value of a Status.
struct Done {};
/// Success, or the reason for a failure.
using Status = Result<Done>;

/// Builds the error side in one line: `return fail(ErrorCode::kInvalidChannel, "mtu=9 ...");`
[[nodiscard]] inline Unexpected<Error> fail(ErrorCode code, std::string message) {
    return {Error{code, std::move(message)}};
}

}  // namespace fulmar

/// Evaluates a Result; on error returns it to our caller, else declares `name` holding the value.
#define FULMAR_TRY(name, expression)                                   \
    auto name##_result = (expression);                                 \
    if (!name##_result) {                                              \
        return ::fulmar::Unexpected{std::move(name##_result).error()}; \
    }                                                                  \
    auto name = std::move(name##_result).value()

/// Like FULMAR_TRY(), for a Status.
#define FULMAR_TRY_VOID(expression)                                        \
    do {                                                                   \
        auto fulmar_status = (expression);                                 \
        if (!fulmar_status) {                                              \
            return ::fulmar::Unexpected{std::move(fulmar_status).error()}; \
        }                                                                  \
    } while (false)
