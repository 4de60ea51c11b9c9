#include "sequencer/order/claims.h"

#include <algorithm>
#include <utility>

#include "fulmar/sbe/dispatch.h"
#include "sequencer/order/batch.h"

namespace fulmar::sequencer {
namespace {

std::pair<std::uint64_t, std::uint32_t> rank_of(const KeptSnapshot& snapshot) {
    return {snapshot.place.index, snapshot.version};
}

/// Returns the element of a sorted range whose key equals `key`, or null.
template <class Range, class Key, class KeyOf>
auto* find_sorted(Range& range, const Key& key, KeyOf key_of) {
    const auto found = std::ranges::lower_bound(range, key, {}, key_of);
    return found != range.end() && std::invoke(key_of, *found) == key ? &*found : nullptr;
}

void forget_oldest_version(ClaimedApplication& application) {
    const auto last_seen = [&application](const VersionUse& use) {
        const bool has_snapshot =
            std::ranges::count(application.snapshots, use.version, &KeptSnapshot::version) > 0;
        return std::pair(has_snapshot, std::max(use.seen_ns, use.from_start_ns));
    };
    const auto oldest = std::ranges::min_element(application.versions, {}, last_seen);
    if (!last_seen(*oldest).first) {
        application.versions.erase(oldest);
    }
}

/// Adds the version if the application does not have it.
VersionUse& use_of(ClaimedApplication& application, std::uint32_t version) {
    std::vector<VersionUse>& versions = application.versions;
    if (VersionUse* known = find_sorted(versions, version, &VersionUse::version)) {
        return *known;
    }
    if (versions.size() >= Claims::kVersionsMax) {
        forget_oldest_version(application);
    }
    return *versions.insert(
        std::ranges::lower_bound(versions, version, {}, &VersionUse::version), {.version = version});
}

}  // namespace

const VersionUse* ClaimedApplication::find_version(std::uint32_t version) const {
    return find_sorted(versions, version, &VersionUse::version);
}

const KeptSnapshot* ClaimedApplication::find_snapshot(std::uint32_t version, std::uint64_t index) const {
    return find_sorted(snapshots, std::pair(index, version), rank_of);
}

std::uint32_t ClaimedApplication::active_version() const {
    const auto last = std::ranges::max_element(versions, {}, [](const VersionUse& use) {
        return std::pair(use.writer_ns, std::max(use.seen_ns, use.from_start_ns));
    });
    return rules.active().value_or(last == versions.end() ? 0 : last->version);
}

const GatewayAtBranch* OrderAtBranch::find(SourceId gateway) const {
    return find_sorted(gateways, gateway, &GatewayAtBranch::source);
}

const ClaimedApplication* Claims::find(ApplicationId id) const {
    return find_sorted(applications_, id, &ClaimedApplication::id);
}

ClaimedApplication* Claims::find_to_change(ApplicationId id) {
    return find_sorted(applications_, id, &ClaimedApplication::id);
}

const ClaimedApplication* Claims::find(std::string_view name) const {
    const auto found = std::ranges::find(applications_, name, &ClaimedApplication::name);
    return found == applications_.end() ? nullptr : &*found;
}

const Retirement* Claims::find_retirement(std::string_view name) const {
    const auto found = retirements_.find(name);
    return found == retirements_.end() ? nullptr : &found->second;
}

bool Claims::is_retired(std::string_view name) const {
    const Retirement* retirement = find_retirement(name);
    return retirement != nullptr && !retirement->is_reopened && find(name) == nullptr;
}

const OrderAtBranch* Claims::find_branch(std::int64_t position) const {
    return find_sorted(branches_, position, [](const OrderAtBranch& each) { return each.place.position; });
}

// ---- entries

Status Claims::apply(std::span<const std::byte> entry, std::int64_t position, const OrderState& order) {
    const Place here{position, order.index(), order.time_ns()};
    const sbe::Error error = sbe::dispatch<KeepingEntries>(
        entry, [&]<class M>(const sbe::Decoder<M>& decoded) { take(decoded, here, order); });
    if (error) {
        return fail(ErrorCode::kGeneric,
            "an entry about claims after index " + std::to_string(order.index()) + " cannot be read (" +
                std::string(sbe::to_string(error.fault)) + "): the log is damaged, or of a newer version");
    }
    ++changes_;
    return Done{};
}

void Claims::take(const sbe::Decoder<Limited>& entry, const Place& /*here*/, const OrderState& /*order*/) {
    set_limit(entry.data<"name">(), entry.data<"application">(), entry.get<"rate">());
}

void Claims::take(
    const sbe::Decoder<CautionChanged>& entry, const Place& /*here*/, const OrderState& /*order*/) {
    if (ClaimedApplication* application = find_to_change(entry.get<"application">())) {
        application->caution = caution_in(entry);
    }
}

void Claims::set_limit(std::string_view name, std::string_view application, std::int64_t rate) {
    const Limits::key_type key(name, application);
    rate < 0 ? void(limits_.erase(key)) : void(limits_[key] = std::min(rate, kLimitMax));
}

void Claims::take(const sbe::Decoder<Registered>& entry, const Place& /*here*/, const OrderState& /*order*/) {
    const ApplicationId id = entry.get<"application">();
    if (id > last_id_ && find(entry.data<"name">()) == nullptr) {
        last_id_ = id;
        applications_.push_back({.id = id,
            .name = std::string(entry.data<"name">()),
            .first = {entry.get<"firstPosition">(), entry.get<"firstIndex">(), entry.get<"firstTime">()}});
    }
    ClaimedApplication* application = find_to_change(id);
    if (application == nullptr) {
        return;
    }
    const ReplicaRole role = std::min(entry.get<"role">(), ReplicaRole::kWriter);
    application->role = std::max(application->role, role);
    const auto principal = entry.data<"principal">();
    application->principal.assign(principal.begin(), principal.end());
    VersionUse& use = use_of(*application, entry.get<"version">());
    const std::int64_t time_ns = entry.get<"time">();
    if (entry.get<"fromStart">() != 0) {
        use.from_start_ns = time_ns;
        return;
    }
    use.seen_ns = time_ns;
    use.writer_ns = role == ReplicaRole::kWriter ? time_ns : use.writer_ns;
}

void Claims::take(
    const sbe::Decoder<SnapshotKept>& entry, const Place& /*here*/, const OrderState& /*order*/) {
    const KeptSnapshot snapshot = snapshot_of(entry);
    ClaimedApplication* application = find_to_change(snapshot.application);
    if (application == nullptr || !application->rules.keeps(snapshot) ||
        application->find_snapshot(snapshot.version, snapshot.place.index) != nullptr) {
        return;
    }
    const RuleChange* open = application->rules.hand_over();
    const bool is_outgoing = open != nullptr && snapshot.version == open->outgoing();
    VersionUse& use = use_of(*application, is_outgoing ? open->from : snapshot.version);
    use.seen_ns = std::max(use.seen_ns, entry.get<"time">());
    use.unusable.clear();
    std::vector<KeptSnapshot>& snapshots = application->snapshots;
    snapshots.insert(std::ranges::lower_bound(snapshots, rank_of(snapshot), {}, rank_of), snapshot);
}

void Claims::take(
    const sbe::Decoder<SnapshotDropped>& entry, const Place& here, const OrderState& /*order*/) {
    ClaimedApplication* application = find_to_change(entry.get<"application">());
    if (application == nullptr) {
        return;
    }
    const std::pair rank(entry.get<"atIndex">(), entry.get<"version">());
    std::erase_if(
        application->snapshots, [&rank](const KeptSnapshot& each) { return rank_of(each) == rank; });
    if (entry.get<"cause">() == DropCause::kWithdrawn) {
        application->withdrawn_at = here.index;
    }
}

void Claims::take(
    const sbe::Decoder<SnapshotsUnusable>& entry, const Place& /*here*/, const OrderState& /*order*/) {
    if (ClaimedApplication* application = find_to_change(entry.get<"application">())) {
        const std::string_view reason = entry.data<"reason">().substr(0, kSnapshotReasonMax);
        use_of(*application, entry.get<"version">()).unusable = reason.empty() ? "it has failed" : reason;
    }
}

void Claims::take(const sbe::Decoder<Retired>& entry, const Place& here, const OrderState& order) {
    const std::string_view name = entry.data<"name">();
    std::erase_if(applications_, [name](const ClaimedApplication& each) { return each.name == name; });
    if (retirements_.size() < kRetiredMax || order.find(name) != nullptr || retirements_.contains(name)) {
        retirements_.insert_or_assign(std::string(name), Retirement{here});
    }
}

void Claims::take(const sbe::Decoder<Released>& entry, const Place& here, const OrderState& /*order*/) {
    const Place place{entry.get<"position">(), entry.get<"atIndex">(), entry.get<"atTime">()};
    if (place.position > released_.position && place.position <= here.position) {
        released_ = place;
    }
}

void Claims::take(const sbe::Decoder<RuleChanged>& entry, const Place& /*here*/, const OrderState& order) {
    ClaimedApplication* application = find_to_change(entry.get<"application">());
    if (application == nullptr) {
        return;
    }
    const RuleChange change = change_of(entry);
    application->rules.apply(change);
    std::erase_if(application->snapshots,
        [application](const KeptSnapshot& each) { return !application->rules.keeps(each); });
    if (change.activates()) {
        application->is_untried = change.is_switch() && order.find(application->name) != nullptr;
        has_untried_ = has_untried_ || application->is_untried;
    }
    if (change.activates() && use_of(*application, change.from).writer_ns != 0) {
        VersionUse& use = use_of(*application, change.to);
        use.seen_ns = use.writer_ns = entry.get<"time">();
    }
}

void Claims::look_at_batch(std::span<const std::byte> entry, const OrderState& order) {
    const auto batch = sbe::Decoder<Batch>::decode(entry);
    if (const SourceState& source = *order.find(batch->get<"source">()); source.kind == SourceKind::kGroup) {
        const auto last = last_cause(entry.subspan(batch->encoded_length()), batch->get<"count">());
        on_output(source, last ? batch->get<"cause">() + *last : UINT64_MAX);
    }
}

void Claims::on_output(const SourceState& source, std::uint64_t cause) {
    has_untried_ = false;
    for (ClaimedApplication& each : applications_) {
        if (each.is_untried && each.name == source.name) {
            const RuleChange* last = each.rules.last_switch();
            each.is_untried = last != nullptr && cause <= last->index;
        }
        has_untried_ = has_untried_ || each.is_untried;
    }
}

void Claims::on_opened(std::string_view name) {
    if (const auto found = retirements_.find(name); found != retirements_.end()) {
        found->second.is_reopened = true;
        ++changes_;
    }
}

void Claims::on_branch(std::int64_t position, BranchEffect effect, const OrderState& order) {
    ++changes_;
    OrderAtBranch& branch = branches_.emplace_back();
    branch.place = {position, order.index(), order.time_ns()};
    if (effect == BranchEffect::kNone) {
        return;
    }
    for (const SourceState& source : order.sources()) {
        if (source.kind == SourceKind::kGateway) {
            branch.gateways.push_back(
                {source.id, source.epoch, source.sequence, source.previous, source.is_on_trial()});
        }
    }
    if (effect == BranchEffect::kRestored) {
        released_ = {};
        for (ClaimedApplication& application : applications_) {
            application.snapshots.clear();
        }
    }
}

// ---- a member's snapshot

void Claims::restore(ApplicationId last_id, const Place& released) {
    ++changes_;
    last_id_ = last_id;
    released_ = released;
}

bool Claims::restore(ClaimedApplication application) {
    const ApplicationId before = applications_.empty() ? 0 : applications_.back().id;
    if (application.id <= before || application.id > last_id_ || find(application.name) != nullptr) {
        return false;
    }
    ++changes_;
    applications_.push_back(std::move(application));
    return true;
}

bool Claims::restore(const RuleChange& change) {
    if (applications_.empty() || !sbe::known<ChangeKindType>(change.kind)) {
        return false;
    }
    ++changes_;
    applications_.back().rules.apply(change);
    return true;
}

bool Claims::restore(Caution caution) {
    if (applications_.empty()) {
        return false;
    }
    applications_.back().caution = std::move(caution);
    return true;
}

bool Claims::restore(VersionUse use) {
    if (applications_.empty()) {
        return false;
    }
    std::vector<VersionUse>& versions = applications_.back().versions;
    if (!versions.empty() && use.version <= versions.back().version) {
        return false;
    }
    ++changes_;
    versions.push_back(std::move(use));
    return true;
}

bool Claims::restore(const KeptSnapshot& snapshot) {
    if (applications_.empty() || applications_.back().id != snapshot.application) {
        return false;
    }
    std::vector<KeptSnapshot>& snapshots = applications_.back().snapshots;
    if (!snapshots.empty() && rank_of(snapshot) <= rank_of(snapshots.back())) {
        return false;
    }
    ++changes_;
    snapshots.push_back(snapshot);
    return true;
}

bool Claims::restore(std::string_view name, const Retirement& retirement) {
    ++changes_;
    return retirements_.emplace(name, retirement).second;
}

bool Claims::restore(OrderAtBranch branch) {
    if (!branches_.empty() && branch.place.position < branches_.back().place.position) {
        return false;
    }
    branches_.push_back(std::move(branch));
    return true;
}

bool Claims::restore(const GatewayAtBranch& gateway) {
    if (branches_.empty()) {
        return false;
    }
    std::vector<GatewayAtBranch>& gateways = branches_.back().gateways;
    if (!gateways.empty() && gateway.source <= gateways.back().source) {
        return false;
    }
    gateways.push_back(gateway);
    return true;
}

}  // namespace fulmar::sequencer
