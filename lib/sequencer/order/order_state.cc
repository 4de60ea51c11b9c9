#include "sequencer/order/order_state.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/bytes.h"
#include "base/plant.h"

namespace fulmar::sequencer {
namespace {

/// A later time would overflow within a batch, whose messages are one nanosecond apart.
constexpr std::int64_t kTimeMax = std::numeric_limits<std::int64_t>::max() - 65'535;

Unexpected<Error> invalid_event(std::uint64_t index, const std::string& what) {
    return fail(
        ErrorCode::kGeneric, "the order cannot go on at index " + std::to_string(index) + ": " + what);
}

/// Only the simulator checks these, because a snapshot file can make them false.
void assert_consistent(const SourceState& source, std::uint64_t last_index) {
    FULMAR_SIM_ASSERT(source.epoch > 0, "a source's first opening begins epoch 1");
    FULMAR_SIM_ASSERT(source.previous_index <= source.index, "an epoch follows the previous one");
    FULMAR_SIM_ASSERT(source.index <= last_index, "a source's last message is in the order");
    FULMAR_SIM_ASSERT(source.kind != SourceKind::kGateway || source.writers.size() <= 1,
        "a name has one gateway at a time");
    FULMAR_SIM_ASSERT(
        source.kind == SourceKind::kGateway || source.fenced.empty(), "only gateways are fenced");
    FULMAR_SIM_ASSERT(
        source.fenced.size() <= SourceState::kFencedMax, "the list of fenced gateways is bounded");
    FULMAR_SIM_ASSERT(std::ranges::none_of(
                          source.writers, [&](const Writer& each) { return source.is_fenced(each.open_id); }),
        "a fenced gateway never writes again");
    FULMAR_SIM_ASSERT(!source.is_gone || source.writers.empty(), "a source that is gone has no writer");
    FULMAR_SIM_ASSERT(!source.is_halted || source.is_gone, "a halted source is gone");
}

}  // namespace

const SourceState* OrderState::find(std::string_view name) const {
    const auto found = names_.find(name);
    return found == names_.end() ? nullptr : find(found->second);
}

void OrderState::add(SourceState source) {
    if (source.kind == SourceKind::kGroup) {
        applications_.push_back(source.id);
    }
    list(sources_.emplace_back(std::move(source)));
}

void OrderState::unlist(const SourceState& source) {
    for (const Writer& writer : source.writers) {
        sessions_.erase({writer.session, source.id});
    }
    disconnected_.erase(source.id);
    gateways_connected_ -= source.kind == SourceKind::kGateway && source.is_connected() ? 1U : 0U;
}

void OrderState::list(SourceState& source) {
    source.changed_at = index_;
    for (const Writer& writer : source.writers) {
        if (writer.session != Writer::kNoSession) {
            sessions_.emplace(writer.session, source.id);
        }
    }
    if (source.is_connected()) {
        gateways_connected_ += source.kind == SourceKind::kGateway ? 1U : 0U;
    } else if (!source.is_gone) {
        disconnected_.insert(source.id);
    }
}

Status OrderState::advance_index(std::uint64_t index, std::int64_t time_ns, std::uint64_t count) {
    if (index != index_ + 1) {
        return invalid_event(index, "the index before it is " + std::to_string(index_));
    }
    if (count == 0) {
        return invalid_event(index, "it is a batch without messages");
    }
    if (time_ns <= time_ns_ || time_ns > kTimeMax) {
        return invalid_event(index, "its time is not after that of the previous index, or is out of range");
    }
    index_ += count;
    time_ns_ = time_ns + static_cast<std::int64_t>(count) - 1;
    return Done{};
}

Status OrderState::advance_source(
    SourceId id, std::uint32_t epoch, std::uint64_t sequence, std::uint16_t count) {
    if (find(id) == nullptr) {
        return invalid_event(
            index_, "it comes from source " + std::to_string(id) + ", which nobody has opened");
    }
    SourceState& source = sources_[id - 1U];
    if (source.epoch != epoch || source.sequence + 1 != sequence) {
        return invalid_event(index_, "it is message " + std::to_string(sequence) + " of epoch " +
                                         std::to_string(epoch) + " of '" + source.name +
                                         "', whose last message is " + std::to_string(source.sequence) +
                                         " in epoch " + std::to_string(source.epoch));
    }
    source.sequence += count;
    source.index = index_;
    assert_consistent(source, index_);
    return Done{};
}

Status OrderState::apply(const sbe::Decoder<Batch>& batch) {
    const std::uint16_t count = batch.get<"count">();
    FULMAR_TRY_VOID(advance_index(batch.get<"index">(), batch.get<"time">(), count));
    return advance_source(batch.get<"source">(), batch.get<"epoch">(), batch.get<"sequence">(), count);
}

Status OrderState::apply(const sbe::Decoder<Refused>& event) {
    FULMAR_TRY_VOID(advance_index(event.get<"index">(), event.get<"time">(), 1));
    return advance_source(
        event.get<"source">(), event.get<"epoch">(), event.get<"sequence">(), event.get<"count">());
}

void SourceState::fence() {
    for (const Writer& writer : writers) {
        if (kind == SourceKind::kGateway) {
            fenced.push_back(writer.open_id);
        }
    }
    if (fenced.size() > kFencedMax) {
        fenced.erase(fenced.begin());
    }
    writers.clear();
}

const ReplicaSnapshot* SourceState::newest_snapshot() const {
    const auto newest = std::ranges::max_element(snapshots, {}, &ReplicaSnapshot::position);
    return newest == snapshots.end() || newest->position <= 0 ? nullptr : &*newest;
}

void OrderState::begin_epoch(SourceState& source, bool is_trial) const {
    // No program has seen an epoch whose open() failed, so it does not count as the previous epoch.
    if (!source.is_on_trial()) {
        source.previous = std::exchange(source.sequence, 0);
        source.previous_index = source.index;
    }
    source.index = is_trial ? source.previous_index : index_;
    ++source.epoch;
    source.fence();
    FULMAR_ASSERT(source.sequence == 0, "an epoch begins without messages");
}

Status OrderState::apply(
    const sbe::Decoder<Opened>& event, const SourceState*& opened, std::span<const std::byte> principal) {
    opened = nullptr;
    FULMAR_TRY_VOID(advance_index(event.get<"index">(), event.get<"time">(), 1));
    const std::string_view name = event.data<"name">();
    auto found = names_.find(name);
    if (found == names_.end()) {
        if (sources_.size() == kSourcesMax) {
            return Done{};
        }
        SourceState source;
        source.id = static_cast<SourceId>(sources_.size() + 1);
        source.kind = event.get<"kind">();
        source.name = name;
        source.index = source.previous_index = index_;
        add(std::move(source));
        found = names_.emplace(name, sources_.back().id).first;
    }
    FULMAR_ASSERT(names_.size() == sources_.size(), "each source has exactly one name");
    SourceState& source = sources_[found->second - 1U];
    FULMAR_ASSERT(source.id == found->second && source.name == name, "a name maps to its own source");
    const bool is_gateway = event.get<"kind">() == SourceKind::kGateway;
    const std::string_view step = is_gateway ? event.data<"replica">() : "";
    Writer writer{event.get<"clusterSessionId">(), event.get<"openId">(),
        std::string(is_gateway ? "" : event.data<"replica">())};
    const auto same = std::find_if(source.writers.begin(), source.writers.end(),
        [&](const Writer& each) { return each.open_id == writer.open_id; });
    opened = &source;
    if (source.is_fenced(writer.open_id)) {
        return Done{};
    }
    unlist(source);
    if (same != source.writers.end()) {
        same->session = writer.session;  // a repeated request, perhaps over a new connection
        if (step == gateway_step::kConfirm && source.is_on_trial()) {
            source.index = index_;
        }
    } else {
        // A new gateway fences the previous one. The replicas of a group share one epoch.
        if (source.kind == SourceKind::kGateway || source.epoch == 0 || FULMAR_PLANTED(kReplicaFences)) {
            begin_epoch(source, !step.empty());
        }
        // A restarted replica replaces its earlier entry.
        std::erase_if(source.writers, [&](const Writer& each) { return each.replica == writer.replica; });
        source.writers.push_back(std::move(writer));
    }
    if (source.principal.empty() || source.is_halted) {
        source.principal.assign(principal.begin(), principal.end());
    }
    source.is_gone = source.is_halted = false;
    list(source);
    FULMAR_ASSERT(source.has_writer(event.get<"openId">()), "an opening that is not fenced has a writer");
    assert_consistent(source, index_);
    return Done{};
}

Status OrderState::apply(const sbe::Decoder<Gone>& event) {
    FULMAR_TRY_VOID(advance_index(event.get<"index">(), event.get<"time">(), 1));
    if (const SourceState* source = find(event.get<"source">());
        source != nullptr && source->epoch == event.get<"epoch">()) {
        SourceState& gone = sources_[source->id - 1U];
        unlist(gone);
        if (event.get<"reason">() == GoneReason::kHalted) {
            gone.fence();
        }
        gone.writers.clear();
        gone.is_gone = true;
        gone.is_halted = event.get<"reason">() == GoneReason::kHalted;
        if (gone.is_halted) {
            gone.dispute.on_halt();
        }
        list(gone);
        assert_consistent(gone, index_);
    }
    return Done{};
}

Status OrderState::apply(const sbe::Decoder<Snapshot>& event) {
    FULMAR_TRY_VOID(advance_index(event.get<"index">(), event.get<"time">(), 1));
    if (find(event.get<"source">()) == nullptr) {
        return Done{};
    }
    std::vector<ReplicaSnapshot>& snapshots = sources_[event.get<"source">() - 1U].snapshots;
    const std::string_view replica = event.data<"replica">();
    const auto known = std::ranges::find(snapshots, replica, &ReplicaSnapshot::replica);
    if (known == snapshots.end()) {
        snapshots.push_back({std::string(replica), event.get<"position">(), time_ns_});
    } else if (event.get<"position">() > known->position) {
        known->position = event.get<"position">();
        known->time_ns = time_ns_;
    }
    return Done{};
}

Status OrderState::apply(const sbe::Decoder<Diverged>& event) {
    FULMAR_TRY_VOID(advance_index(event.get<"index">(), event.get<"time">(), 1));
    if (find(event.get<"source">()) != nullptr) {
        SourceState& source = sources_[event.get<"source">() - 1U];
        source.dispute.on_diverged({.session = event.get<"clusterSessionId">(),
                                       .at_index = event.get<"atIndex">(),
                                       .own_digest = event.get<"own">(),
                                       .logged_digest = event.get<"logged">()},
            source.writers);
    }
    return Done{};
}

Status OrderState::apply(const sbe::Decoder<Instruction>& event) {
    FULMAR_TRY_VOID(advance_index(event.get<"index">(), event.get<"time">(), 1));
    const SourceState* source = find(event.data<"application">());
    if (source != nullptr && event.get<"verb">() == ControlVerb::kContinue) {
        Dispute& dispute = sources_[source->id - 1U].dispute;
        dispute.settle(index_);
        if (event.data<"replica">() == kRevivedReplicas) {
            dispute.forget_witnesses();
        }
    }
    return Done{};
}

std::int64_t OrderState::needed_from() const {
    std::int64_t from = INT64_MAX;
    for (const SourceState& source : applications()) {
        // A halted application counts too: operators halt one in order to restart it.
        if (source.snapshots.empty()) {
            return 0;
        }
        for (const ReplicaSnapshot& snapshot : source.snapshots) {
            from = std::min(from, snapshot.position);
        }
    }
    return from;
}

void OrderState::on_session_end(std::int64_t session) {
    const auto next = [this, session] { return sessions_.lower_bound({session, SourceId{0}}); };
    for (auto found = next(); found != sessions_.end() && found->first == session; found = next()) {
        SourceState& source = sources_[found->second - 1U];
        unlist(source);
        if (source.kind == SourceKind::kGroup) {
            std::erase_if(source.writers, [session](const Writer& each) { return each.session == session; });
        }
        // A gateway may repeat its open request over a new connection. It then remains the same writer, for
        // members as for readers of the log.
        for (Writer& writer : source.writers) {
            if (writer.session == session) {
                writer.session = Writer::kNoSession;
            }
        }
        list(source);
    }
}

SourceState& OrderState::last_restored() {
    FULMAR_ASSERT(!sources_.empty(), "the loader has checked that a source precedes its details");
    return sources_.back();
}

void OrderState::restore(Writer writer) {
    SourceState& source = last_restored();
    unlist(source);
    source.writers.push_back(std::move(writer));
    list(source);
}

void OrderState::restore_fenced(std::span<const std::byte> ids) {
    for (std::size_t at = 0; at + sizeof(std::uint64_t) <= ids.size(); at += sizeof(std::uint64_t)) {
        last_restored().fenced.push_back(base::load_le<std::uint64_t>(ids.data(), at));
    }
}

bool OrderState::restore(SourceState source) {
    if (source.id != sources_.size() + 1 || !names_.emplace(source.name, source.id).second) {
        return false;
    }
    add(std::move(source));
    return true;
}

}  // namespace fulmar::sequencer
