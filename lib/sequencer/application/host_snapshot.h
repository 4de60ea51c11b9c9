/// Snapshots of an ApplicationHost, as the bytes of a file:
///
///     magic:u64  version:u32  0:u32
///     length:u32  record      repeated (snapshot_schema.h)
///     0:u32  digest:u64       of everything before it
///
/// Replicas of the same applications write the same bytes after the same index. The owner handles the files,
/// and gives a file its final name only when all of it is durable.
/// threads: one owner.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "fulmar/result.h"
#include "sequencer/application/application_host.h"
#include "sequencer/application/snapshot_schema.h"

namespace fulmar::sequencer {

/// Takes a snapshot in steps. Nothing may be applied until it is done.
/// errors: an application has ended, has diverged, threw, or wrote a record of an invalid length. The file is
/// then unusable. The applications continue, and the next snapshot may succeed.
class HostSnapshot {
  public:
    explicit HostSnapshot(ApplicationHost& host) : host_(host) {}

    /// Appends about kStepBytes to `file`. Returns true when the snapshot is complete.
    [[nodiscard]] Result<bool> step(std::vector<std::byte>& file);
    /// The step size is the same for all replicas, because applications may split their records by it.
    static constexpr std::size_t kStepBytes = std::size_t{64} * 1024;

  private:
    class ApplicationWriter;
    enum class Stage : std::uint8_t { kOrder, kGroup, kApplication, kEnd };

    void write_order();
    [[nodiscard]] Status write_group(Replica& replica);
    void write_output(const Outbox::Message& message);
    [[nodiscard]] Result<bool> write_application();
    [[nodiscard]] Unexpected<Error> failure(const std::string& why) const;
    template <class M, class Fill>
    void write(Fill&& fill, std::span<const std::byte> payload = {});
    void put(std::span<const std::byte> part);

    ApplicationHost& host_;
    std::vector<std::byte>* file_ = nullptr;  // during a step
    Stage stage_ = Stage::kOrder;
    std::size_t group_ = 0;
    /// The length of the first invalid record. The application still finishes, so that its next snapshot
    /// starts at the beginning of its state.
    std::optional<std::size_t> invalid_length_;
    std::uint64_t records_ = 0;
    std::uint64_t digest_ = 0;
};

/// Loads a snapshot into a new host, to which the same applications have been added. The file is not trusted.
/// errors: say what is wrong with the file. The host and its applications are then unusable.
class HostLoad {
  public:
    explicit HostLoad(ApplicationHost& host) : host_(host) {}

    /// Reads the next bytes of the file, in pieces of any length.
    [[nodiscard]] Status take(std::span<const std::byte> bytes);
    /// Call it at the end of the file. It fails if the snapshot is incomplete.
    [[nodiscard]] Status end() const;

  private:
    enum class Part : std::uint8_t { kHead, kLength, kRecord, kDigest, kNone };

    [[nodiscard]] Status take_part(std::span<const std::byte> part);
    [[nodiscard]] Status take_record(std::span<const std::byte> record);
    template <class M>
    [[nodiscard]] Status take_as(std::span<const std::byte> record);
    [[nodiscard]] Status on(const sbe::Decoder<SnapshotBegin>& begin, std::span<const std::byte> payload);
    [[nodiscard]] Status on(const sbe::Decoder<SnapshotSource>& source, std::span<const std::byte> payload);
    [[nodiscard]] Status on(const sbe::Decoder<SnapshotWriterOf>& writer, std::span<const std::byte> payload);
    [[nodiscard]] Status on(const sbe::Decoder<SnapshotGroup>& group, std::span<const std::byte> payload);
    [[nodiscard]] Status on(const sbe::Decoder<SnapshotTimer>& timer, std::span<const std::byte> payload);
    [[nodiscard]] Status on(const sbe::Decoder<SnapshotOutput>& output, std::span<const std::byte> payload);
    [[nodiscard]] Status on(const sbe::Decoder<SnapshotRun>& run, std::span<const std::byte> payload);
    [[nodiscard]] Status on(
        const sbe::Decoder<SnapshotApplication>& record, std::span<const std::byte> payload);
    [[nodiscard]] Status on(const sbe::Decoder<SnapshotEnd>& end, std::span<const std::byte> payload);
    /// Checks the current group's state hash, after all of its records have been read.
    [[nodiscard]] Status end_group();
    [[nodiscard]] Unexpected<Error> refuse(const std::string& why) const;

    ApplicationHost& host_;
    std::vector<std::byte> partial_;  // the start of an incomplete part
    Part part_ = Part::kHead;
    std::size_t wanted_ = 16;
    std::uint64_t digest_ = 0;
    std::uint64_t records_ = 0;
    std::uint16_t last_kind_ = 0;  // the last record's template id
    std::size_t groups_ = 0;
    std::size_t groups_read_ = 0;  // including the current one
    Replica* replica_ = nullptr;   // the current group's
    std::uint32_t version_ = 0;    // the application version that wrote the current group
    std::uint64_t hash_ = 0;
    std::vector<std::byte> output_;  // a message that spans several records, as far as it is read
};

}  // namespace fulmar::sequencer
