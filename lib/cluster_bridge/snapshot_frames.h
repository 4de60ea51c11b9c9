/// A container's snapshot in memory. It keeps the frames as they were written, since a service may rely on
/// their lengths and reserved values.
/// threads: one owner.
#pragma once

#include <deque>
#include <vector>

#include "cluster_bridge/messages.h"
#include "cluster_member/options.h"
#include "fulmar/exclusive_publication.h"
#include "fulmar/snapshot_writer.h"

namespace fulmar::bridge {

class SnapshotFrames {
  public:
    /// Empties it. Returns false if no stream has such an MTU.
    [[nodiscard]] bool begin(std::int32_t mtu);
    /// Adds whole frames, and leaves out padding. Returns false if they are malformed.
    [[nodiscard]] bool add(Bytes frames);
    /// Empties it. free_some() then returns the memory in steps, and returns the work done.
    void clear();
    int free_some();

    /// Appends block number `index` to a stream that is in its first term. Returns false on back pressure.
    [[nodiscard]] bool publish(std::size_t index, ExclusivePublication& stream);

    /// Writes block number `index` into a member's snapshot, and the HeadRecord before the first one.
    void store(std::size_t index, cluster::TimeUnit unit, SnapshotWriter& writer) const;

    [[nodiscard]] const std::deque<std::vector<std::byte>>& blocks() const { return blocks_; }
    [[nodiscard]] std::int64_t length() const { return length_; }
    [[nodiscard]] std::int32_t mtu() const { return mtu_; }
    /// The service has written something after the container's own messages.
    [[nodiscard]] bool has_state() const { return has_state_; }

    /// A block is copied in one step, and is one record.
    static constexpr std::int32_t kBlockMax = 128 * 1024;

  private:
    std::deque<std::vector<std::byte>> blocks_;
    std::vector<std::vector<std::byte>> unused_;
    std::int64_t length_ = 0;
    std::int32_t mtu_ = 0;
    bool has_state_ = false;
};

/// This is MemberOptions::holds_state.
[[nodiscard]] bool holds_state(Bytes record);

}  // namespace fulmar::bridge
