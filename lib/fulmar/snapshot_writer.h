/// The destination of an application's state when a snapshot is taken.
/// threads: the application's thread.
#pragma once

#include <concepts>
#include <cstddef>
#include <span>
#include <string_view>

namespace fulmar {

/// Receives a snapshot's records. load_snapshot() later gets them in the same order.
class SnapshotWriter {
  public:
    /// Appends one record.
    /// bounds: 1 to kRecordMax bytes.
    virtual void write(std::span<const std::byte> record) = 0;
    /// Appends a text as one record.
    void write(const std::convertible_to<std::string_view> auto& text) {
        write(std::as_bytes(std::span(std::string_view(text))));
    }
    /// The longest record. It leaves room for the cluster's header within 1 MiB.
    static constexpr std::size_t kRecordMax = (1 << 20) - 64;

  protected:
    ~SnapshotWriter() = default;
};

}  // namespace fulmar
