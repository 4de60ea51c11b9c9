/// Finds out from a snapshot's records whether it may lack its service's state
/// (MemberOptions::may_lack_state).
/// threads: one owner.
#pragma once

#include "cluster/snapshot_input.h"
#include "cluster/snapshot_schema.h"
#include "cluster_member/options.h"
#include "fulmar/sbe/decoder.h"

namespace fulmar::cluster {

class StateJudge {
  public:
    /// The taker must not outlive the judge. It is empty where every snapshot has state.
    [[nodiscard]] SnapshotInput::Taker taker(const MemberOptions& options) {
        if (!options.may_lack_state) {
            return {};
        }
        return [this, judge = options.may_lack_state](std::span<const std::byte> record) {
            if (sbe::Decoder<SnapshotBegin>::decode(record)) {
                may_lack_state_ = false;
            } else if (const auto own = sbe::Decoder<SnapshotServiceRecord>::decode(record)) {
                may_lack_state_ = judge(record.subspan(own->encoded_length()), may_lack_state_);
            }
            return Status(Done{});
        };
    }
    /// It is about the last snapshot that a taker has got.
    [[nodiscard]] bool may_lack_state() const { return may_lack_state_; }

  private:
    bool may_lack_state_ = false;
};

}  // namespace fulmar::cluster
