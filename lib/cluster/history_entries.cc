#include "cluster/history_entries.h"

#include <string>

#include "fulmar/sbe/decoder.h"

namespace fulmar::cluster {
namespace {

Status check_history_entry(const HistoryEntry& entry) {
    if (entry.level > kNewestLevel) {
        return fail(ErrorCode::kGeneric,
            "the cluster is at level " + std::to_string(static_cast<int>(entry.level)) +
                ", and this program knows only level " + std::to_string(static_cast<int>(kNewestLevel)) +
                ": install the newer version");
    }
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
    const HistoryEntry entry{.level = static_cast<Level>(begins->get<"level">()),
        .branch = {.id = {begins->get<"historyHigh">(), begins->get<"historyLow">()},
            .cause = static_cast<BranchCause>(begins->get<"cause">()),
            .position = begins->get<"branchPosition">(),
            .time_ns = begins->get<"timestamp">()}};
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
