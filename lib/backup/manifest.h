/// The files of a backup (lib/decisions/0053). Each gets its name when it is whole and durable, and never
/// changes.
///
///   manifest-<number>.json           names one of the files below, or records a gap or a pruning
///   log-<position>-<hash>.piece      the log's exact bytes, one for each position: whole messages in their
///                                    frames, and padding as a header and zeros
///   state-<position>-<hash>.snapshot               a member's snapshot, as it was in its directory
///   application-<id>-v<version>-<index>-<hash>.snapshot   an application's snapshot
///
/// Manifests count 1, 2, 3 ... and each has the SHA-256 of the one before it. All are of one history.
/// threads: values.  units: lengths in bytes, times in ns since 1970.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "backup/sha256.h"
#include "cluster/history.h"
#include "fulmar/result.h"
#include "sequencer/order/kept_snapshot.h"

namespace fulmar::backup {

/// In a plain cluster the index is 0, and the time is that of the last entry before the position.
using sequencer::Place;

inline constexpr int kFormatVersion = 1;
inline constexpr std::size_t kManifestLengthMax = std::size_t{16} << 20;
/// Readers hold a whole piece in memory.
inline constexpr std::uint64_t kPieceLengthMax = std::uint64_t{1} << 30;

struct FileEntry {
    std::string name;
    std::uint64_t length = 0;
    Hash hash{};

    bool operator==(const FileEntry&) const = default;
};

/// Names an application's snapshot.
struct SnapshotKey {
    sequencer::ApplicationId application = 0;
    std::uint32_t version = 0;
    std::uint64_t index = 0;

    [[nodiscard]] static SnapshotKey of(const sequencer::KeptSnapshot& snapshot) {
        return {snapshot.application, snapshot.version, snapshot.place.index};
    }
    auto operator<=>(const SnapshotKey&) const = default;
};

/// It holds the indexes after begin.index up to end.index.
struct Piece {
    FileEntry file;
    Place begin;
    Place end;
    std::int64_t term = 0;               ///< the leadership term of its last message
    std::vector<SnapshotKey> withdrawn;  ///< the snapshots that entries in this piece withdraw

    bool operator==(const Piece&) const = default;
};

struct MemberSnapshot {
    FileEntry file;
    Place place;
    std::int64_t term = 0;

    bool operator==(const MemberSnapshot&) const = default;
};

struct ApplicationSnapshot {
    FileEntry file;
    std::string name;  ///< of the application
    sequencer::KeptSnapshot kept;

    bool operator==(const ApplicationSnapshot&) const = default;
};

/// The members had purged the log between these places before the backup could copy it.
struct Gap {
    Place begin;
    Place end;

    bool operator==(const Gap&) const = default;
};

/// `prune` has removed all manifests before `first_kept`, and their files.
struct Pruning {
    std::uint64_t first_removed = 0;
    std::uint64_t first_kept = 0;
    Hash last_removed{};  ///< the hash of the manifest before first_kept
    Place begin;          ///< The removed pieces held the log between these places.
    Place end;
    std::uint64_t files = 0;  ///< without the manifests
    std::uint64_t length = 0;

    bool operator==(const Pruning&) const = default;
};

struct ApplicationFacts {
    sequencer::ApplicationId id = 0;
    std::string name;
    Place first;                   ///< Without a snapshot it needs the log from here.
    bool is_required = false;      ///< It is no observer.
    bool takes_snapshots = false;  ///< It is false if its snapshots have proved unusable.

    /// Whether a restore that cannot rebuild it fails, unless the operator gives it up.
    [[nodiscard]] bool stops_restore() const { return is_required && takes_snapshots; }
    bool operator==(const ApplicationFacts&) const = default;
};

/// What a restore must know about the cluster.
struct ClusterFacts {
    std::int32_t cluster_id = 0;
    std::int32_t stream_id = 0;  ///< This and the next three are the log's shape.
    std::int32_t term_length = 0;
    std::int32_t mtu = 0;
    std::int32_t segment_length = 0;
    bool is_sequencer = false;
    std::string services;  ///< as MemberOptions::services
    std::vector<cluster::Branch> branches;
    std::vector<ApplicationFacts> applications;  ///< those that are registered and not retired
    std::int64_t listed_at = 0;                  ///< the log's position when `applications` was read

    bool operator==(const ClusterFacts&) const = default;
};

struct Manifest {
    using Content = std::variant<Piece, MemberSnapshot, ApplicationSnapshot, Gap, Pruning>;

    std::uint64_t number = 0;
    Hash previous{};  ///< It is all zeros in the first manifest.
    cluster::HistoryId history;
    std::int64_t written_ns = 0;
    Content content;
    /// The first manifest and those of members' snapshots have it. Others have it if it has changed.
    std::optional<ClusterFacts> cluster;

    /// Returns null for a gap or a pruning.
    [[nodiscard]] const FileEntry* file() const;
    [[nodiscard]] FileEntry* file();
    bool operator==(const Manifest&) const = default;
};

/// Returns JSON with one key on each line.
[[nodiscard]] std::string encode_manifest(const Manifest& manifest);
/// errors: why the text is not a manifest that this program can read: "it ...".
[[nodiscard]] Result<Manifest> decode_manifest(std::string_view text);

[[nodiscard]] std::string manifest_name(std::uint64_t number);
/// Returns nothing for the name of another file.
[[nodiscard]] std::optional<std::uint64_t> manifest_number(std::string_view name);
/// Returns the name for the file of a piece or a snapshot whose hash is set. The name has the beginning of
/// the hash, so that no name ever stands for two contents.
[[nodiscard]] std::string file_name_for(const Manifest::Content& content);
/// Whether file_name_for() may have made this name.
[[nodiscard]] bool is_data_name(std::string_view name);

}  // namespace fulmar::backup
