/// Where an application's state goes when a snapshot is taken. threads: the application's.
#pragma once

#include <concepts>
#include <cstddef>
#include <span>
#include <string_view>

namespace fulmar {

/// Takes a snapshot's records, in the order in which load_snapshot will have them.
class SnapshotWriter {
  public:
    /// units: bytes, 1 to kRecordMax.
    virtual void write(std::span<const std::byte> record) = 0;
    void write(const std::convertible_to<std::string_view> auto& text) {
        write(std::as_bytes(std::span(std::string_view(text))));
    }
    static constexpr std::size_t kRecordMax = (1 << 20) - 64;  // in 1 MiB with what a cluster puts before it

  protected:
    ~SnapshotWriter() = default;
};

}  // namespace fulmar
