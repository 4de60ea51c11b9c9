/// Snapshots of an ApplicationHost, as the bytes of a file:
///
///     magic:u64  version:u32  0:u32
///     length:u32  record      again and again (snapshot_schema.h)
///     0:u32  digest:u64       of all before it
///
/// Replicas of equal applications write equal bytes behind one index. Files themselves are the owner's: it
/// gives one its name when all of it is durable.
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
/// errors: an application has ended or differs from its group, threw, or wrote an impossible record. The file
/// is of no use then. The applications go on, and the next snapshot may succeed.
class HostSnapshot {
  public:
    explicit HostSnapshot(ApplicationHost& host) : host_(host) {}

    /// Appends about kStepBytes to `file`. True: that was all.
    [[nodiscard]] Result<bool> step(std::vector<std::byte>& file);
    /// All replicas take the same steps, as applications may cut their records by them.
    static constexpr std::size_t kStepBytes = std::size_t{64} * 1024;

  private:
    class ApplicationWriter;
    enum class Stage : std::uint8_t { kOrder, kGroup, kApplication, kEnd };

    void write_order();
    [[nodiscard]] Status write_group(Replica& replica);
    void write_output(const Outbox::Message& message);
    [[nodiscard]] Result<bool> ask_application();
    [[nodiscard]] Unexpected<Error> failure(const std::string& why) const;
    template <class M, class Fill>
    void write(Fill&& fill, std::span<const std::byte> payload = {});
    void put(std::span<const std::byte> part);

    ApplicationHost& host_;
    std::vector<std::byte>* file_ = nullptr;  // during a step
    Stage stage_ = Stage::kOrder;
    std::size_t group_ = 0;
    /// The length of the first impossible record. The application still finishes, so that its next snapshot
    /// starts at the beginning of its state.
    std::optional<std::size_t> wrong_length_;
    std::uint64_t records_ = 0;
    std::uint64_t digest_ = 0;
};

/// Makes a new host, to which the same applications were added, what a snapshot says. Nothing of what is read
/// is trusted.
/// errors: what is wrong with it; host and applications are of no use then.
class HostLoad {
  public:
    explicit HostLoad(ApplicationHost& host) : host_(host) {}

    /// The next bytes of the file, as many as there are.
    [[nodiscard]] Status take(std::span<const std::byte> bytes);
    /// There are no more.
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
    /// All records of the group that is being read have come.
    [[nodiscard]] Status end_group();
    [[nodiscard]] Unexpected<Error> refuse(const std::string& why) const;

    ApplicationHost& host_;
    std::vector<std::byte> bytes_;  // that came and are no whole part yet
    Part part_ = Part::kHead;
    std::size_t wanted_ = 16;
    std::uint64_t digest_ = 0;
    std::uint64_t records_ = 0;
    std::uint16_t last_ = 0;  // template id
    std::size_t groups_ = 0;
    std::size_t begun_ = 0;       // groups of which there was a record
    Replica* replica_ = nullptr;  // of the last one
    std::uint32_t version_ = 0;   // of the application that wrote the group's records
    std::uint64_t hash_ = 0;
    std::vector<std::byte> output_;  // the parts of one
};

}  // namespace fulmar::sequencer
