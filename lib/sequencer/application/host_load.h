/// Loads a snapshot file (host_snapshot.h) into a new ApplicationHost. Check the file with SnapshotCheck
/// first, because this class passes records to the applications before it has verified the file's digest.
/// threads: one owner.
/// errors: the file is invalid or holds other applications. The host and its applications are then unusable.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "fulmar/result.h"
#include "sequencer/application/application_host.h"
#include "sequencer/application/snapshot_reader.h"
#include "sequencer/application/snapshot_schema.h"

namespace fulmar::sequencer {

class HostLoad {
  public:
    /// Loads all of the host's applications. The file must have the same ones, in the same order.
    explicit HostLoad(ApplicationHost& host) : host_(host) {}
    /// Loads one application, and skips the file's other ones. It then receives only the events after the
    /// snapshot.
    HostLoad(ApplicationHost& host, Replica& only) : host_(host), only_(&only) {}

    /// Reads the next bytes of the file, in pieces of any length.
    [[nodiscard]] Status take(std::span<const std::byte> bytes);
    /// Call it at the end of the file. It fails if the snapshot is incomplete.
    [[nodiscard]] Status end() const { return frames_.end(); }
    /// Whether the load has failed because the loaded state has another hash than the snapshot stores.
    [[nodiscard]] bool has_other_state() const { return has_other_state_; }
    /// Whether the loaded state has another running hash than the snapshot stores. The load still succeeds.
    [[nodiscard]] bool has_other_running_hash() const { return has_other_running_hash_; }

  private:
    [[nodiscard]] Status take_record(std::uint16_t kind, std::span<const std::byte> record);
    template <class M>
    [[nodiscard]] Status take_as(std::span<const std::byte> record);
    [[nodiscard]] Status on(const sbe::Decoder<SnapshotBegin>& begin, std::span<const std::byte> payload);
    [[nodiscard]] Status on(const sbe::Decoder<SnapshotSource>& source, std::span<const std::byte> payload);
    [[nodiscard]] Status on(const sbe::Decoder<SnapshotWriterOf>& writer, std::span<const std::byte> payload);
    /// It gets the whole record, which may be a SnapshotRunningGroup.
    [[nodiscard]] Status on(const sbe::Decoder<SnapshotGroup>& group, std::span<const std::byte> record);
    [[nodiscard]] Status on(const sbe::Decoder<SnapshotTimer>& timer, std::span<const std::byte> payload);
    /// It gets the whole record, which may be a SnapshotTimerOutput.
    [[nodiscard]] Status on(const sbe::Decoder<SnapshotOutput>& output, std::span<const std::byte> record);
    [[nodiscard]] Status on(const sbe::Decoder<SnapshotRun>& run, std::span<const std::byte> payload);
    [[nodiscard]] Status on(
        const sbe::Decoder<SnapshotApplication>& record, std::span<const std::byte> payload);
    [[nodiscard]] Status on(const sbe::Decoder<SnapshotEnd>& end, std::span<const std::byte> payload);
    [[nodiscard]] Status on(const sbe::Decoder<SnapshotHead>& head, std::span<const std::byte> payload);
    /// Checks the current group's state hash, after all of its records have been read.
    [[nodiscard]] Status end_group();
    [[nodiscard]] Unexpected<Error> refuse(const std::string& why) const { return frames_.refuse(why); }

    ApplicationHost& host_;
    Replica* const only_ = nullptr;
    SnapshotFrames frames_;
    OrderState order_;
    std::int64_t position_ = 0;
    std::size_t groups_ = 0;
    std::size_t groups_read_ = 0;  // including the current one
    bool has_found_ = false;       // a group has been loaded
    Replica* replica_ = nullptr;   // the current group's; null if the group is skipped
    std::uint32_t version_ = 0;    // the application version that wrote the current group
    std::uint64_t hash_ = 0;
    std::optional<std::uint64_t> head_hash_;
    std::optional<StoredRunningHash> running_;
    bool has_other_state_ = false;
    bool has_other_running_hash_ = false;
    std::vector<std::byte> output_;  // a message that spans several records, as far as it is read
};

}  // namespace fulmar::sequencer
