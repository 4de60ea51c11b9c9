// An operator changes the members of a simulated cluster.
#include <string>

#include "tests/sim/cluster_world_inside.h"

namespace fulmar::sim {

void ClusterWorld::change_members() {
    using cluster::OperatorVerb;
    const ClusterHost* leading = changes_members_ && time_.now >= change_at_ ? leader() : nullptr;
    if (leading == nullptr) {
        return;
    }
    change_at_ = time_.now + milliseconds(draws_.between(0, 10));
    cluster::Member& leads = *leading->member();
    raft::MemberId id = any_host().id();
    const raft::Membership& membership = leads.consensus().membership();
    const raft::Member* listed = membership.find(id);
    std::string done;
    if (listed == nullptr) {
        // A leader calls one member at a time.
        id = adding_ = adding_ == raft::kNobody || membership.find(adding_) != nullptr ? id : adding_;
        done = leads.operators().on_add(id, port::to_string(SimNet::address_of(id)) + ":9001", "") ? "added"
                                                                                                   : "";
    } else if (!listed->is_voter && draws_.chance(0.6)) {
        done = leads.operators().on_verb(OperatorVerb::kPromote, id) ? "promoted" : "";
    } else if (draws_.chance(0.3)) {
        // A client that has lost its session knows only the founders, so two of them stay.
        const bool removes = id >= 2 && draws_.chance(0.5);
        if (leads.operators().on_verb(removes ? OperatorVerb::kRemove : OperatorVerb::kDemote, id)) {
            done = removes ? "removed" : "demoted";
        }
    }
    count(ClusterCount::kMembersChanged, done.empty() ? 0 : 1);
    if (!done.empty() && verdict_.verbose()) {
        verdict_.note("member " + std::to_string(id) + " is to be " + done);
    }
}

}  // namespace fulmar::sim
