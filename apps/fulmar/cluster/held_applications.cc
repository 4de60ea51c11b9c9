#include "apps/fulmar/cluster/held_applications.h"

#include <algorithm>
#include <filesystem>
#include <functional>
#include <map>
#include <system_error>

#include "apps/fulmar/archive_storage.h"
#include "apps/fulmar/stored/member_messages.h"
#include "backup/restore_cut.h"
#include "cluster/history_entries.h"
#include "cluster/snapshot_input.h"
#include "sequencer/order/rebuild.h"
#include "sequencer/snapshots/file_check.h"

namespace fulmar::cli {

namespace {

Status apply_to_order(sequencer::MemberOrder& state, std::span<const std::byte> message, std::int64_t begin) {
    FULMAR_TRY_VOID(state.apply(message, begin));
    if (cluster::is_history_entry(message)) {
        FULMAR_TRY(entry, cluster::decode_history_entry(message));
        state.on_branch(entry.branch);
    }
    return Done{};
}

/// Brings `state` to the end of the member's log. `look` gets each position that it passes before that end.
Status read_member_order(
    ArchiveStorage& storage, const Survivor& survivor, sequencer::MemberOrder& state,
    const std::function<void(std::int64_t)>& look = [](std::int64_t) {}) {
    if (survivor.snapshot > 0) {
        cluster::SnapshotInput input(storage.hub(), cluster::snapshot_name(survivor.snapshot),
            [&state](std::span<const std::byte> record) { return backup::load_order_record(state, record); });
        storage.run(input);
        if (input.error()) {
            return Unexpected{*input.error()};
        }
    }
    FULMAR_TRY(shape, archive::SegmentShape::of(survivor.log));
    Status applied = Done{};
    MemberMessages messages(storage.hub(),
        {.recording_id = survivor.log.id,
            .shape = shape,
            .session_id = survivor.log.session_id,
            .start_position = survivor.log.start_position,
            .position = survivor.snapshot,
            .read_length = 1 << 20},
        survivor.ring, survivor.log_end,
        {.take =
                [&](std::span<const std::byte> message, std::int64_t begin) {
                    look(begin);
                    applied = apply_to_order(state, message, begin);
                },
            .wants_more = [&applied] { return applied.has_value(); }});
    storage.run(messages);
    return messages.error() ? Status(Unexpected{*messages.error()}) : applied;
}

HeldSnapshot::State state_of_file(
    ArchiveStorage& storage, const std::string& dir, const sequencer::KeptSnapshot& listed) {
    sequencer::FileCheck check(storage.hub(), listed.file_name());
    storage.run(check);
    if (!check.error() && check.content() == sequencer::FileContent::of(listed)) {
        return HeldSnapshot::State::kSound;
    }
    std::error_code failed;
    const bool is_there = std::filesystem::exists(dir + "/" + listed.file_name(), failed);
    return is_there || failed ? HeldSnapshot::State::kDamaged : HeldSnapshot::State::kMissing;
}

}  // namespace

Result<std::vector<HeldApplication>> examine_applications(const std::string& dir, const Survivor& survivor) {
    std::vector<HeldApplication> applications;
    if (!survivor.history.id().is_set()) {
        return applications;
    }
    FULMAR_TRY(storage, ArchiveStorage::open(dir, true));
    storage.hub().distrust_cache();
    sequencer::MemberOrder state;
    FULMAR_TRY_VOID(read_member_order(storage, survivor, state));
    const std::int64_t log_begin = survivor.log.start_position;
    for (const sequencer::ClaimedApplication& claimed : state.claims().applications()) {
        HeldApplication& held = applications.emplace_back(HeldApplication{.name = claimed.name,
            .active_version = claimed.active_version(),
            .is_required = claimed.role == sequencer::ReplicaRole::kWriter && !claimed.rules.is_optional()});
        for (const sequencer::KeptSnapshot& listed : claimed.snapshots) {
            held.snapshots.push_back({listed, state_of_file(storage, dir, listed)});
        }
        const auto is_sound = [&held](const sequencer::KeptSnapshot& each) {
            return std::ranges::find(held.snapshots, each, &HeldSnapshot::listed)->state ==
                   HeldSnapshot::State::kSound;
        };
        held.is_lost = !claimed.snapshots.empty() &&
                       find_starts(claimed, {.log_begin = log_begin, .holds = is_sound}).empty();
    }
    return applications;
}

Result<std::optional<std::int64_t>> usable_end(const std::string& dir, const Survivor& survivor) {
    FULMAR_TRY(storage, ArchiveStorage::open(dir, true));
    sequencer::MemberOrder state;
    struct Stretch {
        std::vector<sequencer::ClaimedApplication> applications;
        std::int64_t released = 0;
        std::int64_t end = 0;
    };
    std::vector<Stretch> stretches;  // of the log, in which the claims stay the same
    auto look = [&, changes = UINT64_MAX](std::int64_t position) mutable {
        if (const sequencer::Claims& claims = state.claims();
            std::exchange(changes, claims.changes()) != claims.changes()) {
            stretches.push_back(
                {{claims.applications().begin(), claims.applications().end()}, claims.released().position});
        }
        stretches.back().end = position;
    };
    FULMAR_TRY_VOID(read_member_order(storage, survivor, state, look));
    look(survivor.log_end);
    std::map<std::string, bool> checked;
    const auto is_sound = [&](const sequencer::KeptSnapshot& each) {
        const auto [file, is_new] = checked.try_emplace(each.file_name());
        if (is_new) {
            file->second = state_of_file(storage, dir, each) == HeldSnapshot::State::kSound;
        }
        return file->second;
    };
    const auto last = std::find_if(stretches.rbegin(), stretches.rend(), [&](const Stretch& each) {
        return !lacks_start(each.applications, {.log_begin = each.released},
            sequencer::Stock{.log_begin = survivor.log.start_position, .holds = is_sound});
    });
    return last != stretches.rend() ? std::optional(last->end) : std::nullopt;
}

Result<sequencer::Place> end_of_order(const std::string& dir, const Survivor& survivor) {
    FULMAR_TRY(storage, ArchiveStorage::open(dir, true));
    sequencer::MemberOrder state;
    FULMAR_TRY_VOID(read_member_order(storage, survivor, state));
    const std::uint64_t index = state.order().index();
    return sequencer::Place{.position = survivor.log_end,
        .index = index,
        .time_ns = index > 0 ? state.order().time_ns() : survivor.time_ns};
}

}  // namespace fulmar::cli
