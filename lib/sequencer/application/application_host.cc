#include "sequencer/application/application_host.h"

#include <algorithm>
#include <string>
#include <type_traits>
#include <utility>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/plant.h"
#include "sequencer/order/batch.h"
#include "sequencer/order/keeping_schema.h"
#include "sequencer/order/kept_snapshot_fields.h"
#include "sequencer/order/refusal.h"
#include "sequencer/order/sequenced.h"

namespace fulmar::sequencer {

ApplicationHost::ApplicationHost(const Options& options)
    : usual_interval_(options.compare_interval), compare_mask_(options.compare_interval - 1) {
    FULMAR_ASSERT(base::is_power_of_two(options.compare_interval), "compare_interval is a power of two");
}

Replica& ApplicationHost::add(std::string_view group, std::uint32_t version, Application& application) {
    FULMAR_ASSERT(index() == 0, "applications are added before the first message");
    running_.push_back(replicas_.emplace_back(std::make_unique<Replica>(group, version, application)).get());
    compare_mask_ &= running_.back()->states().choose_interval(usual_interval_) - 1;
    return *running_.back();
}

void ApplicationHost::begin_empty(
    Replica& replica, const Place& first, OrderState order, std::int64_t position) {
    defer({.replica = &replica, .index = first.index, .time_ns = first.time_ns, .is_empty = true});
    offer_start(std::move(order), position);
}

void ApplicationHost::begin_loaded(Replica& replica, OrderState order, std::int64_t position) {
    defer({.replica = &replica, .index = order.index(), .time_ns = order.time_ns(), .is_empty = false});
    offer_start(std::move(order), position);
}

void ApplicationHost::defer(const Deferred& deferred) {
    FULMAR_ASSERT(is_running(*deferred.replica), "a replica has one beginning");
    std::erase(running_, deferred.replica);
    deferred_.push_back(deferred);
    must_wake_ = true;
}

void ApplicationHost::offer_start(OrderState order, std::int64_t position) {
    if (!std::exchange(has_start_, true) || position < position_) {
        order_ = std::move(order);
        position_ = position;
    }
}

Status ApplicationHost::wake() {
    const auto next = [this] { return std::ranges::min_element(deferred_, {}, &Deferred::index); };
    while (!deferred_.empty() && next()->index <= index()) {
        const Deferred due = *next();
        const SourceState* own = order_.find(due.replica->group());
        const std::uint64_t sequenced = own == nullptr ? 0 : own->sequence;
        if (due.index < index() || due.time_ns != order_.time_ns() ||
            (!due.is_empty && due.replica->outbox().first() != sequenced + 1)) {
            has_missed_beginning_ = true;
            return fail(ErrorCode::kGeneric,
                "'" + due.replica->group() + "' begins after index " + std::to_string(due.index) +
                    " of another history than the log's; start it again, and empty its folder if this repeats");
        }
        deferred_.erase(next());
        if (due.is_empty) {
            due.replica->begin_empty(order_);
        }
        running_.clear();
        for (const auto& replica : replicas_) {
            if (std::ranges::find(deferred_, replica.get(), &Deferred::replica) == deferred_.end()) {
                running_.push_back(replica.get());
            }
        }
    }
    must_wake_ = !deferred_.empty();
    for (Replica* replica : running_) {
        replica->reach(position_, index());
        must_wake_ = must_wake_ || replica->rules().foresight().has_switch_ahead();
    }
    return Done{};
}

Status ApplicationHost::apply(std::span<const std::byte> message, std::int64_t position) {
    if (must_wake_) [[unlikely]] {
        FULMAR_TRY_VOID(wake());
    }
    Status applied = Done{};
    if (const auto header = sbe::read_header<SequencerSchema>(message); header) {
        switch (header->template_id) {
            case Batch::kId: applied = apply_as<Batch>(message); break;
            case Opened::kId: applied = apply_as<Opened>(message); break;
            case Gone::kId: applied = apply_as<Gone>(message); break;
            case Refused::kId: applied = apply_as<Refused>(message); break;
            case Tick::kId: applied = apply_as<Tick>(message); break;
            case StateHash::kId: applied = apply_as<StateHash>(message); break;
            case Diverged::kId: applied = apply_as<Diverged>(message); break;
            case Snapshot::kId: applied = apply_as<Snapshot>(message); break;
            case Instruction::kId: applied = apply_as<Instruction>(message); break;
            default:
                applied = fail(ErrorCode::kGeneric,
                    "the log has an event of kind " + std::to_string(header->template_id) +
                        ", which this program does not know: update it to the version of the cluster");
        }
    } else {
        on_unindexed(message);
    }
    if (applied) {
        FULMAR_SIM_ASSERT(position > position_, "each message of the log is applied once, in order");
        position_ = position;
        if (order_.time_ns() >= period_end_ns_) [[unlikely]] {
            begin_period();
        }
    }
    return applied;
}

void ApplicationHost::begin_period() {
    const std::int64_t period = order_.time_ns() / TimedStates::kPeriod.ns;
    const std::int64_t begin_ns = period * TimedStates::kPeriod.ns;
    const std::int64_t end_ns = begin_ns + std::min(TimedStates::kPeriod.ns, INT64_MAX - begin_ns);
    // The host's first entry may lie anywhere in its period.
    if (std::exchange(period_end_ns_, end_ns) != 0) {
        for (Replica* replica : running_) {
            replica->states().on_period(static_cast<std::uint64_t>(period), index());
        }
    }
}

template <class M>
Status ApplicationHost::apply_as(std::span<const std::byte> message) {
    const auto event = sbe::Decoder<M>::decode(message);
    if (!event) [[unlikely]] {
        return fail(
            ErrorCode::kGeneric, "the log's event after index " + std::to_string(index()) +
                                     " cannot be read: " + std::string(sbe::to_string(event.error().fault)));
    }
    return on(*event, std::is_same_v<M, StateHash> ? message : message.subspan(event->encoded_length()));
}

void ApplicationHost::on_unindexed(std::span<const std::byte> entry) {
    if (const auto changed = sbe::Decoder<RuleChanged>::decode(entry)) {
        for (Replica* replica : running_) {
            replica->on_change(changed->get<"application">(), change_of(*changed), index());
        }
    } else if (const auto kept = sbe::Decoder<SnapshotKept>::decode(entry)) {
        for (Replica* replica : running_) {
            replica->states().on_kept(snapshot_of(*kept), order_, replica->source());
        }
    }
}

bool ApplicationHost::may_snapshot(const Replica& replica) const {
    return (FULMAR_PLANTED(kDivergedKept) ? !replica.error() : replica.may_write()) && is_running(replica) &&
           replica.agreement().skew() == 0;
}

void ApplicationHost::on_live() {
    // If wake() fails, the next apply() reports that.
    if (is_live_ || !wake() || !deferred_.empty()) {
        return;
    }
    // A replica that is not live sends nothing, and has no effects outside the order.
    const auto is_taking_over = [](const Replica* each) { return each->rules().is_taking_over(); };
    if (std::ranges::any_of(running_, is_taking_over) && !FULMAR_PLANTED(kWritesBeforeDone)) {
        return;
    }
    is_live_ = true;
    for (Replica* replica : running_) {
        replica->on_live(index());
    }
}

Status ApplicationHost::on(const sbe::Decoder<Batch>& batch, std::span<const std::byte> messages) {
    const std::uint64_t before = order_.index();
    FULMAR_TRY_VOID(order_.apply(batch));
    // About half of an order is the applications' output. A lone application confirms its own batch in one
    // step.
    const bool passes_comparison = (before | compare_mask_) < order_.index();
    if (running_.size() == 1 && !passes_comparison && running_.front()->confirm(batch, messages)) {
        return Done{};
    }
    if (!is_sound(messages, batch.get<"count">())) [[unlikely]] {
        // No leader writes a malformed batch. If the log has one, all readers treat it as refused.
        notify_refused(batch, explain(RefusalReason::kMalformed));
        return Done{};
    }
    each_message(batch, messages, [this](Sequenced& message) {
        FULMAR_SIM_ASSERT(message.index <= order_.index(), "a batch has no more messages than its count");
        for (Replica* replica : running_) {
            replica->on_message(message);
        }
        finish(message.index);
    });
    return Done{};
}

template <class Each>
void ApplicationHost::notify(Each&& each) {
    for (Replica* replica : running_) {
        replica->advance_time(order_.index(), order_.time_ns());
        each(*replica);
    }
    finish(order_.index());
}

template <class M>
void ApplicationHost::notify_refused(const sbe::Decoder<M>& event, const std::string& why) {
    const Sequenced first{.index = order_.index(),
        .time_ns = order_.time_ns(),
        .from = event.template get<"source">(),
        .sequence = event.template get<"sequence">()};
    notify([&](Replica& replica) { replica.on_refused(first, event.template get<"count">(), why); });
}

void ApplicationHost::notify_source(const SourceState& source, SourceEvent event) {
    notify([&](Replica& replica) { replica.on_source(source, event, order_.index()); });
}

Status ApplicationHost::on(const sbe::Decoder<Opened>& event, std::span<const std::byte>) {
    const SourceState* before = order_.find(event.data<"name">());
    const std::uint32_t epoch = before == nullptr ? 0 : before->epoch;
    const bool was_gone = before != nullptr && before->is_gone;
    const SourceState* source = nullptr;
    FULMAR_TRY_VOID(order_.apply(event, source));
    if (source == nullptr || (source->epoch == epoch && !was_gone)) {
        notify([](Replica&) {});  // no room for another source, or one more replica of a group
        for (Replica* replica : running_) {
            if (source != nullptr && source->id == replica->source()) {
                replica->states().on_joined(*source, index());
            }
        }
    } else {
        FULMAR_SIM_ASSERT(source->epoch == epoch || source->epoch == epoch + 1, "no epoch is skipped");
        notify_source(*source, epoch == 0 ? SourceEvent::kOpened : SourceEvent::kAgain);
    }
    return Done{};
}

Status ApplicationHost::on(const sbe::Decoder<Gone>& event, std::span<const std::byte>) {
    const SourceState* before = order_.find(event.get<"source">());
    const bool was_gone = before != nullptr && before->is_gone;
    FULMAR_TRY_VOID(order_.apply(event));
    const SourceState* source = order_.find(event.get<"source">());
    if (source != nullptr && source->epoch == event.get<"epoch">()) {
        if (event.get<"reason">() == GoneReason::kHalted) {
            for (Replica* replica : running_) {
                replica->on_halt(*source, index());
            }
        }
        if (!was_gone) {
            notify_source(*source, SourceEvent::kGone);
            return Done{};
        }
    }
    notify([](Replica&) {});
    return Done{};
}

Status ApplicationHost::on(const sbe::Decoder<Refused>& event, std::span<const std::byte>) {
    FULMAR_TRY_VOID(order_.apply(event));
    notify_refused(event, explain(event.get<"reason">(), event.data<"awaited">()));
    return Done{};
}

Status ApplicationHost::on(const sbe::Decoder<Tick>& event, std::span<const std::byte>) {
    FULMAR_TRY_VOID(order_.apply(event));
    notify([](Replica&) {});
    return Done{};
}

Status ApplicationHost::on(const sbe::Decoder<StateHash>& event, std::span<const std::byte> entry) {
    FULMAR_TRY_VOID(order_.apply(event));
    notify([&](Replica& replica) {
        if (replica.source() == event.get<"source">()) {
            replica.states().on_state_hash(state_of(event, entry), event.data<"replica">());
        }
    });
    return Done{};
}

Status ApplicationHost::on(const sbe::Decoder<Diverged>& event, std::span<const std::byte>) {
    FULMAR_TRY_VOID(order_.apply(event));
    notify([](Replica&) {});
    return Done{};
}

Status ApplicationHost::on(const sbe::Decoder<Snapshot>& event, std::span<const std::byte>) {
    FULMAR_TRY_VOID(order_.apply(event));
    notify([](Replica&) {});
    return Done{};
}

/// An instruction is for the host's owner. The application only sees time pass.
Status ApplicationHost::on(const sbe::Decoder<Instruction>& event, std::span<const std::byte>) {
    FULMAR_TRY_VOID(order_.apply(event));
    notify([](Replica&) {});
    return Done{};
}

}  // namespace fulmar::sequencer
