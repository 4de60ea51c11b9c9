#include "cluster/history_entries.h"

#include <string>

#include "fulmar/sbe/decoder.h"

namespace fulmar::cluster {
namespace {

Status check_level_is_known(Level level) {
    if (level > kNewestLevel) {
        return fail(ErrorCode::kGeneric,
            "the cluster is at level " + std::to_string(static_cast<int>(level)) +
                ", and this program knows only level " + std::to_string(static_cast<int>(kNewestLevel)) +
                ": install the newer version");
    }
    return Done{};
}

Status check_history_entry(const HistoryEntry& entry) {
    FULMAR_TRY_VOID(check_level_is_known(entry.level));
    if (entry.level < Level::kHistory || entry.branch.cause > BranchCause::kRestored ||
        !entry.branch.id.is_set() || entry.branch.position < 0) {
        return fail(ErrorCode::kGeneric, "a history begins with an invalid level, cause, id or position");
    }
    return Done{};
}

}  // namespace

HistoryEntryBytes encode_history_entry(raft::Term term, const HistoryEntry& entry) {
    HistoryEntryBytes bytes{};
    sbe::Encoder<HistoryBegins>(bytes)
        .set<"leadershipTermId">(term)
        .set<"timestamp">(entry.branch.time_ns)
        .set<"branchPosition">(entry.branch.position)
        .set<"historyHigh">(entry.branch.id.high)
        .set<"historyLow">(entry.branch.id.low)
        .set<"level">(static_cast<std::uint16_t>(entry.level))
        .set<"cause">(static_cast<std::uint8_t>(entry.branch.cause));
    return bytes;
}

bool is_history_entry(std::span<const std::byte> message) {
    const auto header = sbe::read_header<HistorySchema>(message);
    return header && header->template_id == HistoryBegins::kId;
}

Result<HistoryEntry> decode_history_entry(std::span<const std::byte> message) {
    const auto begins = sbe::Decoder<HistoryBegins>::decode(message);
    if (!begins) {
        return fail(
            ErrorCode::kGeneric, "HistoryBegins: " + std::string(sbe::to_string(begins.error().fault)));
    }
    const HistoryEntry entry = history_entry_of(*begins);
    FULMAR_TRY_VOID(check_history_entry(entry));
    return entry;
}

Status extend(History& history, const HistoryEntry& entry) {
    FULMAR_TRY_VOID(check_history_entry(entry));
    const bool is_known =
        std::ranges::find(history.branches, entry.branch.id, &Branch::id) != history.branches.end();
    const bool is_earlier =
        !history.branches.empty() && entry.branch.position <= history.branches.back().position;
    if (is_known || is_earlier || entry.level < history.level) {
        return fail(ErrorCode::kGeneric,
            "history " + to_string(entry.branch.id) + " cannot follow history " + to_string(history.id()));
    }
    history.level = entry.level;
    history.branches.push_back(entry.branch);
    return Done{};
}

Status raise_level(History& history, Level level) {
    FULMAR_TRY_VOID(check_level_is_known(level));
    if (history.branches.empty() || level < history.level) {
        return fail(ErrorCode::kGeneric,
            "level " + std::to_string(static_cast<int>(level)) + " cannot follow level " +
                std::to_string(static_cast<int>(history.level)) + " within a history");
    }
    history.level = level;
    return Done{};
}

std::vector<std::byte> encode_backup_claims(std::span<const BackupClaim> claims) {
    std::vector<std::byte> all;
    for (const BackupClaim& claim : claims) {
        std::vector<std::byte> buffer(
            sbe::encoded_length<BackupReached> + claim.name.size() + claim.head.size());
        sbe::Encoder<BackupReached> entry(buffer);
        entry.set<"leadershipTermId">(0).set<"timestamp">(claim.time_ns).set<"position">(claim.position);
        entry.data<"name">(claim.name).data<"head">(std::span<const std::byte>(claim.head));
        if (const auto bytes = entry.finish()) {
            all.insert(all.end(), bytes->begin(), bytes->end());
        }
    }
    return all;
}

std::vector<BackupClaim> decode_backup_claims(std::span<const std::byte> bytes) {
    std::vector<BackupClaim> claims;
    while (const auto entry = sbe::Decoder<BackupReached>::decode(bytes)) {
        BackupClaim claim{.name = std::string(entry->data<"name">()),
            .position = entry->get<"position">(),
            .time_ns = entry->get<"timestamp">()};
        const auto head = entry->data<"head">();
        if (head.size() != claim.head.size()) {
            break;
        }
        std::ranges::copy(head, claim.head.begin());
        claims.push_back(std::move(claim));
        bytes = bytes.subspan(entry->encoded_length());
    }
    return claims;
}

std::string_view to_string(BranchCause cause) {
    switch (cause) {
        case BranchCause::kCreated: return "created";
        case BranchCause::kUpgraded: return "upgraded";
        case BranchCause::kRecovered: return "recovered";
        case BranchCause::kRestored: return "restored";
    }
    return "unknown";
}

}  // namespace fulmar::cluster
