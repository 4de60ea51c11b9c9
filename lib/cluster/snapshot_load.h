/// Makes the replicated state and its services what a snapshot says, record by record. Nothing of what is
/// read is trusted: it comes from a disk, or from another member. threads: one owner.  errors: one line that
/// says which record, and why it cannot be; the state is of no use then. What services throw goes through.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "cluster/snapshot_schema.h"
#include "cluster/snapshot_taking.h"
#include "fulmar/result.h"
#include "fulmar/sbe/decoder.h"

namespace fulmar::cluster {

class SnapshotLoad {
  public:
    SnapshotLoad(ReplicatedState& state, const Services& services) : state_(state), services_(services) {}

    [[nodiscard]] Status take(std::span<const std::byte> record);
    [[nodiscard]] bool has_begun() const { return records_ > 0; }
    [[nodiscard]] bool is_whole() const { return last_ == SnapshotEnd::kId; }
    /// The one that has been told last.
    [[nodiscard]] const std::size_t& service() const { return service_; }

  private:
    [[nodiscard]] Status take_any(std::uint16_t template_id, std::span<const std::byte> record);
    template <class M>
    [[nodiscard]] Status take_as(std::span<const std::byte> record);
    [[nodiscard]] Status on(const sbe::Decoder<SnapshotBegin>& begin, std::span<const std::byte> payload);
    [[nodiscard]] Status on(const sbe::Decoder<SnapshotBranch>& branch, std::span<const std::byte> payload);
    [[nodiscard]] Status on(const sbe::Decoder<SnapshotBackup>& backup, std::span<const std::byte> payload);
    [[nodiscard]] Status on(const sbe::Decoder<SnapshotSeat>& record, std::span<const std::byte> payload);
    [[nodiscard]] Status on(const sbe::Decoder<SnapshotSession>& session, std::span<const std::byte> payload);
    [[nodiscard]] Status on(const sbe::Decoder<SnapshotReply>& reply, std::span<const std::byte> payload);
    [[nodiscard]] Status on(const sbe::Decoder<SnapshotTimer>& timer, std::span<const std::byte> payload);
    [[nodiscard]] Status on(
        const sbe::Decoder<SnapshotServiceRecord>& record, std::span<const std::byte> payload);
    [[nodiscard]] Status on(const sbe::Decoder<SnapshotEnd>& end, std::span<const std::byte> payload);

    [[nodiscard]] Status take_for_layer(std::uint16_t template_id, std::span<const std::byte> record);
    /// All replies of the last session have been read.
    [[nodiscard]] Status end_session();
    [[nodiscard]] Unexpected<Error> refuse(std::string_view why) const;

    ReplicatedState& state_;
    const Services& services_;
    std::uint16_t last_ = 0;  // template id
    std::optional<SessionTable::Session> session_;
    std::size_t service_ = 0;
    std::uint64_t records_ = 0;
    std::uint32_t checksum_ = 0;
};

}  // namespace fulmar::cluster
