/// Parses and checks a snapshot file without loading it into an application. The file is not trusted.
/// host_snapshot.h describes the format.
/// threads: one owner.
/// errors: the file is not valid. The object is then unusable.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "fulmar/result.h"
#include "sequencer/application/snapshot_format.h"
#include "sequencer/order/kept_snapshot.h"

namespace fulmar::sequencer {

/// Splits a file into records, and checks their order, their number and their digest.
class SnapshotFrames {
  public:
    /// kind: the record's template id.
    using Handler = std::function<Status(std::uint16_t kind, std::span<const std::byte> record)>;

    /// Reads the next bytes of the file, in pieces of any length.
    [[nodiscard]] Status take(std::span<const std::byte> bytes, const Handler& handler);
    /// Call it at the end of the file. It fails if the snapshot is incomplete.
    [[nodiscard]] Status end() const;
    /// Makes an error that names the current record.
    [[nodiscard]] Unexpected<Error> refuse(const std::string& why) const;

  private:
    enum class Part : std::uint8_t { kHead, kLength, kRecord, kDigest, kNone };

    [[nodiscard]] Status take_part(std::span<const std::byte> part, const Handler& handler);
    [[nodiscard]] Status take_record(std::span<const std::byte> record, const Handler& handler);
    [[nodiscard]] bool may_follow(std::uint16_t next) const;

    std::vector<std::byte> partial_;  // the start of an incomplete part
    Part part_ = Part::kHead;
    std::size_t wanted_ = snapshot_format::kHeadLength;
    std::uint32_t version_ = 0;
    std::uint64_t digest_ = 0;
    std::uint64_t records_ = 0;
    std::uint16_t last_kind_ = 0;
};

/// Checks a whole file before it is loaded, so that no application receives records of a damaged one.
class SnapshotCheck {
  public:
    /// head() is known after at most this many bytes of the file.
    static constexpr std::size_t kHeadBytes = 1024;

    struct Head {
        /// Format version 1 sets only `place`. `length` and `checksum` are never set.
        KeptSnapshot snapshot;
        std::optional<std::string> name;  ///< the application's; format version 1 has none
    };

    /// Reads the next bytes of the file, in pieces of any length.
    [[nodiscard]] Status take(std::span<const std::byte> bytes);
    /// Call it at the end of the file. It fails if the snapshot is incomplete.
    [[nodiscard]] Status end() const { return frames_.end(); }

    /// It is empty until the first record has been read.
    [[nodiscard]] const std::optional<Head>& head() const { return head_; }
    /// The names of the applications that have been read so far.
    [[nodiscard]] const std::vector<std::string>& groups() const { return groups_; }

  private:
    [[nodiscard]] Status on_record(std::uint16_t kind, std::span<const std::byte> record);

    SnapshotFrames frames_;
    std::optional<Head> head_;
    std::vector<std::string> groups_;
    std::size_t groups_declared_ = 0;
};

}  // namespace fulmar::sequencer
