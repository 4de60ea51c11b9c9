/// Describes one application's snapshot, as replicas, members and backups know it. Only replicas read the
/// file's records. Everybody else checks its length and its checksum.
/// threads: plain values, with no shared state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

#include "base/bytes.h"
#include "base/digest.h"
#include "sequencer/order/place.h"

namespace fulmar::sequencer {

/// The id that the log assigns when an application registers: 1, 2, 3 ... A retired name gets a new id if it
/// registers again.
using ApplicationId = std::uint32_t;

struct KeptSnapshot {
    ApplicationId application = 0;
    std::uint32_t version = 0;  ///< the version of the application that wrote the snapshot
    Place place;                ///< The snapshot has the state at this place.
    std::int64_t term = 0;      ///< the leadership term of the last message before the place
    std::uint64_t history_high = 0;
    std::uint64_t history_low = 0;
    std::uint64_t state_hash = 0;  ///< StateComparison::state_hash()
    std::uint64_t length = 0;      ///< the file's length in bytes
    std::uint64_t checksum = 0;    ///< FileChecksum of the file

    /// The snapshot's file name in a member's directory and in a backup.
    [[nodiscard]] std::string file_name() const {
        return "application-" + std::to_string(application) + "-v" + std::to_string(version) + "-" +
               std::to_string(place.index) + ".snapshot";
    }
    bool operator==(const KeptSnapshot&) const = default;
};

/// A streaming checksum that detects damage in a file. The result does not depend on how the bytes are split
/// among the calls.
class FileChecksum {
  public:
    void add(std::span<const std::byte> bytes) {
        while (!bytes.empty()) {
            const std::size_t held = length_ % kWord;
            if (held == 0 && bytes.size() >= kWord) {
                digest_ = base::digest(base::load_le<std::uint64_t>(bytes.data(), 0), digest_);
                length_ += kWord;
                bytes = bytes.subspan(kWord);
                continue;
            }
            rest_ |= std::to_integer<std::uint64_t>(bytes.front()) << (8 * held);
            bytes = bytes.subspan(1);
            if (++length_ % kWord == 0) {
                digest_ = base::digest(rest_, digest_);
                rest_ = 0;
            }
        }
    }

    [[nodiscard]] std::uint64_t length() const { return length_; }
    [[nodiscard]] std::uint64_t value() const { return base::digest(length_, base::digest(rest_, digest_)); }

  private:
    static constexpr std::size_t kWord = sizeof(std::uint64_t);

    std::uint64_t digest_ = 0;
    std::uint64_t rest_ = 0;  // the bytes of an incomplete word
    std::uint64_t length_ = 0;
};

}  // namespace fulmar::sequencer
