#include "sequencer/client/replica/snapshot_choice.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <tuple>

#include "base/digest.h"
#include "base/plant.h"

namespace fulmar::sequencer {
namespace {

bool has_start_without_folder(const Registration& registration) {
    return !registration.kept.empty() || registration.first.position >= registration.log_begin;
}

}  // namespace

std::string why_outdated(const SnapshotCandidate& file, const Registration& registration) {
    if (registration.application == 0) {
        return "";
    }
    const KeptSnapshot& own = file.snapshot;
    // A snapshot without a head is of an application that has begun with the order.
    if (file.has_head ? own.application != registration.application : registration.first.index != 0) {
        return "it was taken before the application was retired or registered";
    }
    const bool is_kept = std::ranges::any_of(registration.kept, [&](const KeptSnapshot& each) {
        return each.place == own.place && each.version == own.version && each.state_hash == own.state_hash;
    });
    if (!is_kept && own.place.index <= registration.withdrawn_at) {
        return "an operator has withdrawn a snapshot since it was taken";
    }
    const auto covers_it = [&own](const Doubt& each) { return each.covers(own); };
    if (!is_kept && has_start_without_folder(registration) &&
        std::ranges::any_of(registration.doubts, covers_it)) {
        return "the replica that took it has differed from others since, so its state may be wrong";
    }
    return "";
}

std::string why_no_quick_start(
    const SnapshotCandidate& file, const Registration& registration, std::string_view build) {
    if (!file.file.ends_with(suffix_for(build)) && !FULMAR_PLANTED(kForeignQuickStart)) {
        return "another build has taken it";
    }
    const Place& place = file.snapshot.place;
    const RuleChange* accepted = registration.rules.last(ChangeKind::kAccepted);
    const auto is_earlier = [&place](const Doubt& each) { return each.index <= place.index; };
    const bool has_differed = registration.is_disputed ||
                              std::ranges::any_of(registration.doubts, is_earlier) ||
                              (accepted != nullptr && place.position <= accepted->logged_at);
    return has_differed && has_start_without_folder(registration)
               ? "the replicas have differed, so its state may be wrong"
               : why_outdated(file, registration);
}

std::string suffix_for(std::string_view owner) {
    std::array<char, 16> digits{};
    const std::uint64_t hash = base::digest(std::as_bytes(std::span(owner)));
    return "-" + std::string(digits.data(), std::to_chars(digits.begin(), digits.end(), hash, 16).ptr);
}

void sort_candidates(std::span<SnapshotCandidate> candidates, std::uint32_t version) {
    std::uint64_t oldest_kept = UINT64_MAX;
    for (const SnapshotCandidate& each : candidates) {
        oldest_kept = each.file.empty() ? std::min(oldest_kept, each.snapshot.place.index) : oldest_kept;
    }
    std::ranges::stable_sort(candidates, {}, [&](const SnapshotCandidate& each) {
        const std::uint64_t index = each.snapshot.place.index;
        const std::uint32_t theirs = each.has_head ? each.snapshot.version : version;
        return std::tuple(oldest_kept != UINT64_MAX && index<oldest_kept, theirs> version, theirs != version,
            UINT64_MAX - index, each.file.empty());
    });
}

}  // namespace fulmar::sequencer
