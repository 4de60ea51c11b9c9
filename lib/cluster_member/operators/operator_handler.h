/// The interface through which a member reports its status and carries out operators' commands, whether they
/// come through its directory or over the network.
/// threads: the member's thread.
#pragma once

#include <cstdint>
#include <string_view>

#include "cluster/operator_schema.h"
#include "cluster/view_schema.h"
#include "cluster/zones_schema.h"
#include "fulmar/result.h"
#include "fulmar/sbe/encoder.h"
#include "raft/node.h"

namespace fulmar::cluster {

/// Returns the leader as operators see it. The consensus goes on naming a silent leader until another one is
/// elected, which may be never.
[[nodiscard]] inline raft::MemberId present_leader(const raft::Node& node) {
    return node.role() == raft::Role::kLeader || node.hears_leader() ? node.leader() : raft::kNobody;
}

class OperatorHandler {
  public:
    /// Returns false if the answer has to wait for a later poll. `is_status`: on_status() will give it.
    [[nodiscard]] virtual bool prepare_answer(bool is_status) = 0;
    virtual void on_status(sbe::Encoder<StatusAnswer>& answer) = 0;
    virtual void on_members(sbe::Encoder<MembersAnswer>& answer) = 0;
    virtual void on_zones(sbe::Encoder<ZonesAnswer>& answer) = 0;
    /// errors: one line saying why not; kResourceTemporarilyUnavailable if it may succeed in a moment.
    [[nodiscard]] virtual Status on_verb(OperatorVerb verb, std::int32_t member) = 0;
    /// The same for OperatorVerb::kAdd. `ingress` is empty if clients use `address`.
    [[nodiscard]] virtual Status on_add(
        std::int32_t member, std::string_view address, std::string_view ingress) = 0;
    /// The same for OperatorVerb::kRetireBackup.
    [[nodiscard]] virtual Status on_retire_backup(std::string_view name) = 0;
    /// Whether other members demand logins and this one does not. It then answers nobody over the network.
    [[nodiscard]] virtual bool lacks_logins() const = 0;

  protected:
    ~OperatorHandler() = default;
};

}  // namespace fulmar::cluster
