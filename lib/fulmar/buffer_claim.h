/// A frame claimed in the log for writing in place: no copy between the application and the wire.
/// threads: one owner at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>

#include "base/bytes.h"
#include "term/append.h"
#include "wire/frame.h"

namespace fulmar {

/// A frame that try_claim() has reserved. Later messages wait for an open claim, so commit or abort it soon.
/// Destroying or reusing an open claim aborts it. The publication must live until then.
class BufferClaim {
  public:
    BufferClaim() = default;
    /// Internal: for Fulmar's own libraries; programs should not use it.
    explicit BufferClaim(const term::ClaimedFrame& claimed) : claimed_(claimed) {}
    ~BufferClaim() { abort(); }

    /// Takes over the other's claim.
    BufferClaim(BufferClaim&& other) noexcept : claimed_(std::exchange(other.claimed_, {})) {}
    /// Aborts this claim, and takes over the other's.
    BufferClaim& operator=(BufferClaim&& other) noexcept {
        if (this != &other) {
            abort();
            claimed_ = std::exchange(other.claimed_, {});
        }
        return *this;
    }
    BufferClaim(const BufferClaim&) = delete;
    BufferClaim& operator=(const BufferClaim&) = delete;

    /// Whether the claim still needs commit() or abort().
    [[nodiscard]] bool is_open() const { return claimed_.frame != nullptr; }
    /// Where the message goes: exactly the claimed length. Empty unless open.
    [[nodiscard]] std::span<std::byte> data() const {
        return is_open() ? claimed_.payload() : std::span<std::byte>();
    }
    /// Sets the value that subscribers read with Header::reserved_value().
    void set_reserved_value(std::int64_t value) const {
        if (is_open()) {
            base::store_le(claimed_.frame, wire::field::kReservedValue, value);
        }
    }

    /// Makes the message visible to subscribers.
    void commit() {
        if (is_open()) {
            term::commit(std::exchange(claimed_, {}));
        }
    }
    /// Turns the claimed space into padding, which subscribers skip.
    void abort() {
        if (is_open()) {
            term::abort(std::exchange(claimed_, {}));
        }
    }

  private:
    term::ClaimedFrame claimed_;
};

}  // namespace fulmar
