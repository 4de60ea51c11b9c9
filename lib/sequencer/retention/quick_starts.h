/// The snapshots that replicas have told this leader of, and that lie only in their own folders. They stay
/// listed when a replica stops, because it would begin with them.
/// threads: the member's thread.
/// bounds: the newest kMax.
#pragma once

#include <algorithm>
#include <vector>

#include "sequencer/order/claims.h"
#include "sequencer/order/heartbeat.h"
#include "sequencer/retention/retention_view.h"

namespace fulmar::sequencer {

class QuickStarts {
  public:
    static constexpr std::size_t kMax = 256;

    void take(const ReplicaHeartbeat& said) {
        if (said.quick_start == 0 && !said.is_live) {
            return;  // It may not have read its folder yet.
        }
        std::erase_if(all_, [&said](const QuickStart& each) {
            return each.application == said.application && each.version == said.version &&
                   each.replica == said.replica;
        });
        all_.push_back({said.application, said.version, said.quick_start, said.replica});
        if (all_.size() > kMax) {
            all_.erase(all_.begin());
        }
    }
    /// Forgets those that are withdrawn, and those that a snapshot on the members replaces.
    const std::vector<QuickStart>& review(const Claims& claims) {
        std::erase_if(all_, [&claims](const QuickStart& each) {
            const ClaimedApplication* application = claims.find(each.application);
            const auto replaces = [&each](const KeptSnapshot& kept) {
                return kept.version == each.version && kept.place.index >= each.index;
            };
            return application == nullptr || each.index <= application->withdrawn_at ||
                   std::ranges::any_of(application->snapshots, replaces);
        });
        return all_;
    }

  private:
    std::vector<QuickStart> all_;
};

}  // namespace fulmar::sequencer
