/// A line for a verb that outlasts leaders. It turns to each new leader, and opens again after a failure.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "apps/fulmar/cluster/member_line.h"
#include "apps/fulmar/sequencer/view.h"
#include "apps/watch/service/zones.h"

namespace fulmar::cli {

class LeaderLine {
  public:
    struct View {
        MemberStatus status;
        /// It is empty unless the status is that of a leader that serves.
        std::optional<Zones> zones{};
    };

    /// The login's timeout is for each question and each command.
    LeaderLine(Common common, MemberLogin login);

    /// Returns the leader's view if it can be had, and otherwise another member's.  errors: the line's.
    [[nodiscard]] CallResult<View> look();
    /// Asks the leader if it can, as look() does. A cluster that is no sequencer has no order.
    [[nodiscard]] CallResult<std::optional<OrderStatus>> order();
    /// errors: why the command was not carried out.
    [[nodiscard]] CallResult<Done> command(const operator_client::ClusterCommand& command);
    [[nodiscard]] CallResult<sequencer::ControlOutcome> control(const sequencer::ControlCommand& command);
    /// Says why this machine's member leads to no view of the leader. It is empty if nothing has failed.
    [[nodiscard]] const std::string& why_not_leaders() const { return why_not_leaders_; }

  private:
    [[nodiscard]] CallResult<Done> open();
    [[nodiscard]] CallResult<View> look_beyond(const MemberStatus& own);

    Common common_;
    const MemberLogin login_;
    std::unique_ptr<MemberLine> line_;
    bool is_local_ = false;
    bool is_dir_used_ = false;  // A line was open, so the directory was right.
    // A follower passes commands on, but no questions. These go to the leader over the network.
    std::unique_ptr<MemberLine> questions_;
    Instant ask_beyond_at_{};
    std::string why_not_leaders_;
};

}  // namespace fulmar::cli
