/// Finds out from a snapshot's records whether it is *empty*: one of MemberOptions::services_with_state has
/// written nothing to it. A start from it would lose that service's state, so it never replaces any log.
/// threads: one owner.
#pragma once

#include <string>
#include <vector>

#include "cluster/snapshot_input.h"
#include "cluster/snapshot_schema.h"
#include "cluster_member/options.h"
#include "fulmar/sbe/decoder.h"

namespace fulmar::cluster {

class StateJudge {
  public:
    explicit StateJudge(const MemberOptions& options)
        : judged_(options.services_with_state), holds_state_(options.holds_state) {}

    void on_record(std::span<const std::byte> record) {
        if (const auto begin = sbe::Decoder<SnapshotBegin>::decode(record)) {
            silent_ = judged_;
            // The load refuses a snapshot of fewer services, and says why.
            std::erase_if(silent_, [&](std::size_t service) { return service >= begin->get<"services">(); });
        } else if (const auto own = sbe::Decoder<SnapshotServiceRecord>::decode(record);
                   own && is_empty() &&
                   (holds_state_ == nullptr || holds_state_(record.subspan(own->encoded_length())))) {
            std::erase(silent_, own->get<"service">());
        }
    }
    /// The taker must not outlive the judge. It is empty where every snapshot counts.
    [[nodiscard]] SnapshotInput::Taker taker() {
        if (judged_.empty()) {
            return {};
        }
        return [this](std::span<const std::byte> record) {
            on_record(record);
            return Status(Done{});
        };
    }

    /// It is about the last snapshot whose records the judge has got.
    [[nodiscard]] bool is_empty() const { return !silent_.empty(); }
    /// Says why an empty snapshot does not count, and what helps.
    [[nodiscard]] std::string why() const {
        return (holds_state_ != nullptr
                       ? "onTakeSnapshot wrote nothing: let it write the service's state, or set "
                         "container.empty-snapshots = true on all members for a service without state"
                       : "take_snapshot() of cluster service " + std::to_string(silent_.front()) +
                             " wrote nothing: let it write at least one record, even for an empty state") +
               R"(; see "Write state into each snapshot of a cluster's service" in CHANGELOG.md)";
    }

  private:
    std::vector<std::size_t> judged_;
    bool (*holds_state_)(std::span<const std::byte>);
    std::vector<std::size_t> silent_;
};

}  // namespace fulmar::cluster
