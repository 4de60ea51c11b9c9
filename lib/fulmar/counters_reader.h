/// Reading the counters that driver and clients share: values, labels, and finding one by what it is.
/// threads: any; values change under the reader, and a freed counter may be reused a second later.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "base/bytes.h"
#include "layout/counters.h"
#include "observe/counters.h"

namespace fulmar {

/// Stands for no counter.
inline constexpr std::int32_t kNullCounterId = layout::kNullCounterId;

/// A view of the counters' memory, which must outlive it. Other processes write that memory, so ids and
/// lengths are checked.
class CountersReader {
  public:
    CountersReader() = default;
    /// Views the two sections of a driver's counters. Client::counters() does that for a program.
    CountersReader(std::span<const std::byte> metadata, std::span<const std::byte> values);

    /// One past the largest id.
    [[nodiscard]] std::int32_t capacity() const { return capacity_; }
    /// Whether a counter has this id now.
    [[nodiscard]] bool is_allocated(std::int32_t id) const;
    /// A counter's value, or 0 if the id is out of range. It does not check is_allocated().
    [[nodiscard]] std::int64_t value(std::int32_t id) const {
        return contains(id)
                   ? base::load_acquire<std::int64_t>(value_record(id), layout::counter_value_field::kValue)
                   : 0;
    }
    /// The number of the counter's kind.
    [[nodiscard]] std::int32_t type_id(std::int32_t id) const;
    /// The id under which the counter, or the thing that it counts, was added.
    [[nodiscard]] std::int64_t registration_id(std::int32_t id) const;
    /// The id of the client that owns the counter.
    [[nodiscard]] std::int64_t owner_id(std::int32_t id) const;
    /// A further id, whose meaning depends on the type of the counter.
    [[nodiscard]] std::int64_t reference_id(std::int32_t id) const;
    /// The text that tools show.
    [[nodiscard]] std::string label(std::int32_t id) const;
    /// The bytes that identify the counter within its type.
    [[nodiscard]] std::span<const std::byte> key(std::int32_t id) const;

    /// Finds a counter's id.
    [[nodiscard]] std::optional<std::int32_t> find(std::int32_t type_id, std::int64_t registration_id) const;

    /// Calls `visit(const observe::CounterView&)` for each allocated counter. It is too slow for a hot path.
    template <class Visit>
    void for_each(Visit&& visit) const {
        observe::for_each_counter(metadata_, values_, std::forward<Visit>(visit));
    }

  private:
    [[nodiscard]] bool contains(std::int32_t id) const { return id >= 0 && id < capacity_; }
    [[nodiscard]] const std::byte* value_record(std::int32_t id) const {
        return values_.data() + static_cast<std::size_t>(id) * layout::kCounterValueLength;
    }
    [[nodiscard]] const std::byte* metadata_record(std::int32_t id) const {
        return metadata_.data() + static_cast<std::size_t>(id) * layout::kCounterMetadataLength;
    }

    std::span<const std::byte> metadata_;
    std::span<const std::byte> values_;
    std::int32_t capacity_ = 0;
};

}  // namespace fulmar
