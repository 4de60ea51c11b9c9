#include "cluster/history_scan.h"

#include <vector>

#include "base/bytes.h"
#include "cluster/history_entries.h"
#include "cluster/log_messages.h"
#include "cluster/membership_message.h"
#include "cluster/snapshot_schema.h"
#include "fulmar/sbe/decoder.h"
#include "wire/frame.h"

namespace fulmar::cluster {
namespace {

bool can_grow_into(const Lineage& shorter, const Lineage& longer) {
    const std::vector<Branch>& branches = longer.history.branches;
    const bool was_created = !branches.empty() && branches.front().cause == BranchCause::kCreated;
    if (was_created && shorter.history.branches.empty()) {
        return shorter.used_until == 0;  // No entry comes before the first history of a new cluster.
    }
    const auto shared = longer.history.shared_until(shorter.history.id());
    return shared && shorter.used_until <= *shared;
}

}  // namespace

void Lineage::truncate(std::int64_t position) {
    std::erase_if(history.branches, [position](const Branch& branch) { return branch.position >= position; });
    if (history.branches.empty()) {
        history.level = Level::kFirst;
    }
    used_until = 0;
}

bool are_related(const Lineage& one, const Lineage& other) {
    return can_grow_into(one, other) || can_grow_into(other, one);
}

void note_snapshot_record(History& history, std::span<const std::byte> record) {
    if (const auto branch = sbe::Decoder<SnapshotBranch>::decode(record)) {
        (void)extend(history, history_entry_of(*branch));
    }
}

void HistoryScan::take(std::span<const std::byte> frame, std::int64_t end) {
    const auto flags = base::load_le<std::uint8_t>(frame.data(), wire::field::kFlags);
    if ((flags & wire::flag::kEnd) == 0) {
        return;
    }
    if ((flags & wire::flag::kBegin) != 0) {
        const std::size_t length = base::load_le<std::uint32_t>(frame.data(), wire::field::kFrameLength);
        take_message(frame.first(length).subspan(wire::kDataHeaderLength), end);
    }
    end_ = end;
    lineage_.used_until = used_.until(end);
}

void HistoryScan::take_message(std::span<const std::byte> message, std::int64_t end) {
    if (const auto event = sbe::Decoder<NewLeadershipTermEvent>::decode(message)) {
        const raft::Term term = event->get<"leadershipTermId">();
        used_.on_term(end_, end, std::exchange(term_, term), term);
        return;
    }
    if (sbe::Decoder<MembershipMessage>::decode(message)) {
        return used_.on_membership();
    }
    if (const std::optional<MemberRecord> record = decode_member_record(message)) {
        member_records_[record->id] = *record;
        return;
    }
    if (error_) {
        return;
    }
    if (const auto rise = sbe::Decoder<LevelRises>::decode(message)) {
        if (const Status raised = raise_level(lineage_.history, static_cast<Level>(rise->get<"level">()));
            !raised) {
            error_ = raised.error();
        }
        return;
    }
    if (!is_history_entry(message)) {
        return;
    }
    const Result<HistoryEntry> entry = decode_history_entry(message);
    if (const Status extended = entry ? extend(lineage_.history, *entry) : Unexpected{entry.error()};
        !extended) {
        error_ = extended.error();
    }
}

}  // namespace fulmar::cluster
