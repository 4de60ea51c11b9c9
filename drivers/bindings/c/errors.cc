#include "drivers/bindings/c/errors.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <cxxabi.h>
#include <new>

#include "drivers/driver_runtime/version.h"

namespace fulmar::c {
namespace {

/// It has no destructor, so a call during a thread's or the process's exit can still fail.
struct LastError {
    fulmar_error shown{sizeof shown, "no error", "NONE", 0};
    fulmar_status status = FULMAR_OK;
    std::array<char, 16 * 1024> text{};  // A stack trace is cut there.
};
thread_local LastError last_error;

struct Raised {
    fulmar_status status;
};

}  // namespace

fulmar_status refuse(fulmar_status status, std::string_view text, EndReason reason) noexcept {
    LastError& last = last_error;
    const std::size_t length = std::min(text.size(), last.text.size() - 1);
    std::memmove(last.text.data(), text.data(), length);  // It may be the last error's own text.
    last.text[length] = '\0';
    last.shown.text = last.text.data();
    last.shown.reason_name = to_string(reason).data();
    last.shown.reason = static_cast<std::uint32_t>(reason);
    return last.status = status;
}

std::string text_of(fulmar_status status) {
    return last_error.status == status
               ? last_error.shown.text
               : "a callback has returned the status " + std::to_string(static_cast<int>(status));
}

std::string take_failure() {
    return std::exchange(last_error.status, FULMAR_OK) == FULMAR_FAILED ? last_error.shown.text : "";
}

void raise(fulmar_status status, std::string_view text, EndReason reason) {
    throw Raised{refuse(status, text, reason)};
}

void raise_null(const char* what) {
    raise(FULMAR_INVALID, std::string(what) + " is NULL, and the call needs it");
}

fulmar_status status_of_exception() {
    try {
        throw;
    } catch (const Raised& raised) {
        return raised.status;
    } catch (const std::bad_alloc&) {
        return refuse(FULMAR_NO_MEMORY, "the process has run out of memory");
    } catch (const std::exception& thrown) {
        return refuse(FULMAR_FAILED, thrown.what());
    } catch (const abi::__forced_unwind&) {
        throw;  // The thread is ending, and to stop that would abort the process.
    } catch (...) {
        return refuse(FULMAR_FAILED, "a callback has thrown: let it return fulmar_fail() instead");
    }
}

void copy_sized(const void* given, std::span<std::byte> to, std::size_t size_min, const char* what) {
    constexpr std::size_t kSizeMax = 4096;
    const std::size_t size = required(static_cast<const std::size_t*>(given), what);
    if (size < size_min || size > kSizeMax || size % alignof(std::size_t) != 0) {
        raise(FULMAR_INVALID,
            std::string(what) + " has the size " + std::to_string(size) + ": set its field `size` to sizeof");
    }
    const std::span bytes(static_cast<const std::byte*>(given), size);
    const std::size_t known = std::min(size, to.size());
    if (std::ranges::any_of(bytes.subspan(known), [](std::byte each) { return each != std::byte{}; })) {
        raise(FULMAR_INVALID,
            std::string(what) + " uses a field that this library does not know: install a newer library");
    }
    std::ranges::copy(bytes.first(known), to.begin());
}

}  // namespace fulmar::c

const fulmar_error* fulmar_last_error() {
    return &fulmar::c::last_error.shown;
}

fulmar_status fulmar_fail(const char* text) {
    return fulmar::c::refuse(FULMAR_FAILED, text != nullptr ? text : "it has given no reason");
}

const char* fulmar_version() {
    static const auto text = [] {
        const int number = fulmar::drivers::version_number();
        std::array<char, 16> digits{};
        (void)std::snprintf(
            digits.data(), digits.size(), "%d.%d.%d", number >> 16 & 0xff, number >> 8 & 0xff, number & 0xff);
        return digits;
    }();
    return text.data();
}
