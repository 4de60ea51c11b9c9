/// The applications of the C library, and so of Python, Java and Rust, have a second kind of hash: that of
/// their snapshot's records. It stands in where state_hash is missing (lib/decisions/0093).
/// threads: the replica's thread.
#pragma once

#include <cstdint>

namespace fulmar::sequencer {

class RecordsHash {
  public:
    /// If this is false, Application::state_hash() returns hash_of_records().
    [[nodiscard]] virtual bool has_own_hash() const = 0;
    /// It costs as much as a snapshot, and passes on the application's exceptions.
    [[nodiscard]] virtual std::uint64_t hash_of_records() const = 0;

  protected:
    ~RecordsHash() = default;
};

}  // namespace fulmar::sequencer
