/// A denied member gets no link, so it cannot hear that its cluster was replaced. The refusal of its
/// handshake therefore carries a notice (layout/link_notice.h). This class passes such notices to and from
/// the member's driver.
/// threads: the member's.
#pragma once

#include <cstdint>
#include <optional>

#include "client/pending_counter.h"
#include "cluster/history.h"

namespace fulmar::cluster {

class DenialNotices {
  public:
    explicit DenialNotices(Client& client);

    /// Returns the branch at which a member that denies this one was recovered from `own`, or has parted from
    /// it as a rival.
    [[nodiscard]] std::optional<std::int64_t> exchange(const History& own);

  private:
    Client& client_;
    const std::optional<std::int32_t> heard_;  // A driver with plain links has no such counter.
    HistoryId told_;
    client::PendingCounter notice_;
};

}  // namespace fulmar::cluster
