/// The backups' claims, as a leader's answer lists them (cluster/backup_schema.h).
/// threads: values.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "cluster/backup_claims.h"
#include "cluster/backup_schema.h"
#include "cluster/history.h"
#include "fulmar/result.h"
#include "fulmar/sbe/decoder.h"

namespace fulmar::backup {

struct ClaimList {
    cluster::HistoryId history;
    std::int64_t applied_position = 0;
    std::vector<cluster::BackupClaim> claims{};

    /// Returns null if there is no claim of this name.
    [[nodiscard]] const cluster::BackupClaim* find(std::string_view name) const {
        const auto found = std::ranges::find(claims, name, &cluster::BackupClaim::name);
        return found == claims.end() ? nullptr : &*found;
    }
};

[[nodiscard]] inline Result<ClaimList> decode_claim_list(std::span<const std::byte> answer) {
    const auto malformed = [] {
        return fail(ErrorCode::kResourceTemporarilyUnavailable,
            "the leader has sent a list of backups that this version cannot read: upgrade fulmar");
    };
    const auto from = sbe::Decoder<cluster::BackupList>::decode(answer);
    if (!from) {
        return malformed();
    }
    ClaimList list{{from->get<"historyHigh">(), from->get<"historyLow">()}, from->get<"appliedPosition">()};
    for (const auto& each : from->group<"backups">()) {
        cluster::BackupClaim claim{
            std::string(each.data<"name">()), each.get<"position">(), each.get<"timeNs">()};
        if (each.data<"head">().size() != claim.head.size()) {
            return malformed();
        }
        std::ranges::copy(each.data<"head">(), claim.head.begin());
        list.claims.push_back(std::move(claim));
    }
    return list;
}

}  // namespace fulmar::backup
