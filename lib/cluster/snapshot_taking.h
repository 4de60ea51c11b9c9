/// Writes the replicated state and its services as records, a step at a time; between steps nothing changes.
/// One object for one snapshot.
/// threads: one owner.  errors: failure(); the snapshot is of no use then, and the state is unharmed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "cluster/replicated_state.h"
#include "fulmar/cluster_service.h"

namespace fulmar::cluster {

using Services = std::vector<std::unique_ptr<ClusterService>>;

class SnapshotTaking {
  public:
    SnapshotTaking(const ReplicatedState& state, const Services& services);

    /// Writes about `bytes_wanted`, at least one record. True: that was the last.
    [[nodiscard]] bool step(SnapshotWriter& writer, std::size_t bytes_wanted);
    /// Says why the records are no snapshot. It is empty if they are one.
    [[nodiscard]] const std::string& failure() const { return failure_; }
    /// A service did not come to the end of its part, so its next part might begin in the middle.
    [[nodiscard]] bool is_service_stuck() const { return throws_ >= kThrowsMax; }

  private:
    enum class Stage : std::uint8_t {
        kBegin,
        kBranches,
        kBackups,
        kMemberRecords,
        kSessions,
        kTimers,
        kLayer,
        kServices,
        kEnd,
        kDone
    };
    class LayerWriter;
    class ServiceWriter;
    /// A service that throws is called again, so that it may finish its part. It is given up after so many
    /// throws.
    static constexpr int kThrowsMax = 3;

    /// Writes one record, if the stage has any left, and says which stage is next.
    [[nodiscard]] Stage write_next();
    void write_begin();
    void write_end();
    [[nodiscard]] bool write_branch();
    [[nodiscard]] bool write_backup();
    [[nodiscard]] bool write_member_record();
    [[nodiscard]] bool write_session();
    void write_reply(std::uint64_t sequence, std::span<const std::byte> reply);
    [[nodiscard]] bool write_timer();
    [[nodiscard]] bool write_layer();
    /// False: it has written its part for this step, and has more.
    [[nodiscard]] bool ask_service(std::size_t bytes_wanted);
    void fail_service(const std::string& what);

    /// The message that `fill` sets, with `payload` behind its block.
    template <class M, class Fill>
    void write(Fill&& fill, std::span<const std::byte> payload = {});
    void emit(std::span<const std::byte> record);

    const ReplicatedState& state_;
    const Services& services_;
    Stage stage_ = Stage::kBegin;
    std::size_t branch_ = 0;
    std::size_t backup_ = 0;
    raft::MemberId member_ = raft::kNobody;  // the last one that is written
    SessionId session_ = 0;                  // no session before it is left
    std::size_t part_ = 0;                   // of it: 0 itself, then its replies
    std::int64_t timer_ = 0;                 // no timer before it is left
    std::size_t layer_part_ = 0;
    std::size_t service_ = 0;
    std::string failure_;
    int throws_ = 0;
    bool is_service_done_ = false;  // with its part, after its last call

    SnapshotWriter* writer_ = nullptr;  // during a step
    std::size_t written_ = 0;           // in this step
    std::uint64_t records_ = 0;
    std::uint32_t checksum_ = 0;
    std::vector<std::byte> record_;  // room for one
};

}  // namespace fulmar::cluster
