#include "sequencer/application/replica.h"

#include <algorithm>
#include <vector>

#include "base/assert.h"
#include "base/plant.h"
#include "sequencer/order/batch.h"

namespace fulmar::sequencer {

static_assert(Turn::kDefaultMaxLength == max_length_in_log(16 << 20));

Replica::Replica(std::string_view group, std::uint32_t version, Application& application)
    : group_(group),
      application_(application),
      agreement_(group_, outbox_),
      guard_(group_, outbox_, agreement_),
      rules_(version, application, agreement_, guard_),
      states_({application, timers_, outbox_}, agreement_, guard_, rules_) {}

void Replica::halt() {
    guard_.end(EndReason::kHalted, halted_at_,
        "an operator has halted it; if you start it again, it waits for `fulmar sequencer continue`");
}

void Replica::retire(std::uint64_t index) {
    guard_.end(EndReason::kRetired, index,
        "an operator has retired it; if you start it again, it begins without its state");
}

void Replica::resume_after(const OrderState& order) {
    time_ns_ = order.time_ns();
    if (const SourceState* own = order.find(group_); own != nullptr) {
        source_ = own->id;
        outbox_.restart(own->sequence);
    }
}

void Replica::begin_empty(const OrderState& order) {
    resume_after(order);
    // These calls have no index, so what the application sends in them answers nothing.
    for (const SourceState& source : order.sources()) {
        on_source(source, SourceEvent::kOpened, 0);
        if (source.is_gone) {
            on_source(source, SourceEvent::kGone, 0);
        }
    }
}

// ---- delivery

void Replica::deliver(Sequenced& message) {
    message.answers = message.cause == 0 ? 0 : own_messages_.find(message.cause);
    if (message.index >= guard_.checked_from()) [[unlikely]] {
        return deliver_checked(message);
    }
    guard_.invoke_for(message, [&] { application_.on_message(message, *this); });
    if (FULMAR_PLANTED(kSwitchedLate)) {
        rules_.apply_late_switch();
    }
}

void Replica::deliver_checked(Sequenced& message) {
    if (error()) {
        return;
    }
    if (!rules_.take_skip(message.index)) {
        return deliver(message);
    }
    guard_.invoke(
        Callback::kSkipped, message.index, message.from, [&] { application_.on_skipped(message, *this); });
}

void Replica::fire_timers(std::uint64_t index, std::int64_t time_ns) {
    const std::int64_t last_ns = time_ns_;
    FULMAR_SIM_ASSERT(time_ns > last_ns, "time advances with each index");
    const std::uint64_t first_output = outbox_.next();
    timers_.fire(time_ns, [&](std::uint64_t timer, std::int64_t deadline_ns) {
        FULMAR_SIM_ASSERT(deadline_ns <= time_ns, "no timer fires early");
        FULMAR_SIM_ASSERT(
            std::max(deadline_ns, last_ns) >= time_ns_, "an application's time never goes back");
        time_ns_ = std::max(deadline_ns, last_ns);
        if (rules_.skips_timer(index, timer)) {
            return;
        }
        guard_.mark_timer(timer);
        guard_.invoke(Callback::kTimer, index, kEverybody, [&] { application_.on_timer(timer, *this); });
    });
    outbox_.mark_as_of_timers(first_output);
}

void Replica::on_refused(const Sequenced& first, std::uint16_t count, std::string_view why) {
    if (first.from != source_ || error()) {
        return;
    }
    Sequenced refused = first;
    refused.is_refused = true;
    refused.bytes = std::as_bytes(std::span(why));
    for (std::uint16_t i = 0; i < count && agreement_.keeps_output(); ++i, ++refused.sequence) {
        if (const auto own = agreement_.on_refused(refused, max_length_)) {
            refused.to = own->to;
            refused.cause = own->cause;
            guard_.invoke(Callback::kRefused, refused.index, kEverybody,
                [&] { application_.on_message(refused, *this); });
        }
    }
}

void Replica::on_source(const SourceState& source, SourceEvent event, std::uint64_t index) {
    if (source.name == group_) {
        FULMAR_ASSERT(source_ == 0 || source_ == source.id, "a name keeps its source id");
        source_ = source.id;
        if (source.kind != SourceKind::kGroup) {
            guard_.end(EndReason::kNameTaken, index, "a gateway has the same name; rename one of them");
        }
    }
    guard_.invoke(Callback::kSource, index, source.id, [&] {
        application_.on_source({source.id, source.name}, event, *this);
    });
}

void Replica::on_live(std::uint64_t index) {
    rules_.on_live(index);
    states_.on_live();
    guard_.invoke(Callback::kLive, index, kEverybody, [&] { application_.on_live(index); });
}

void Replica::on_change(ApplicationId application, const RuleChange& change, std::uint64_t index) {
    const VersionRules::Effect effect = rules_.on_change(application, change, index);
    if (effect == VersionRules::Effect::kSwitchedInPlace) {
        states_.on_switch();
    }
    if (FULMAR_PLANTED(kWrittenTwice) && effect == VersionRules::Effect::kForeseen && outbox_.size() > 0) {
        const Outbox::Message last = outbox_.at(outbox_.next() - 1);
        outbox_.add(std::vector(last.bytes.begin(), last.bytes.end()), last.to, last.cause);
    }
}

void Replica::reach(std::int64_t position, std::uint64_t index) {
    if (rules_.reach(position, index)) {
        states_.on_switch();
    }
}

// ---- the outbox

void Replica::send(SourceId to, std::span<const std::byte> bytes) {
    if (bytes.size() > max_length_) [[unlikely]] {
        // The message gets a sequence number like any other, and the leader refuses it. It is still too long
        // for every log when it is cut to kMessageLengthMax.
        report_length(bytes.size());
        bytes = bytes.first(std::min(bytes.size(), kMessageLengthMax));
    }
    if (agreement_.keeps_output()) {
        outbox_.add(bytes, to, cause());
    }
}

void Replica::report_length(std::size_t length) const {
    guard_.report("answered index " + std::to_string(cause()) + " with " + std::to_string(length) +
                  " bytes, which is refused: the log takes " + std::to_string(max_length_) +
                  "; split such messages by Turn::max_length()");
}

void Replica::compare(const Sequenced& logged) {
    own_messages_.add({logged.index, logged.sequence, 1});
    if (!agreement_.is_confirming()) [[unlikely]] {
        return agreement_.on_unconfirmed(logged);
    }
    FULMAR_SIM_ASSERT(logged.sequence == outbox_.first(), "the outbox begins where the order ends");
    // A message's cause precedes it in the order, so a correct replica has computed the message by now.
    if (logged.sequence < outbox_.next()) [[likely]] {
        const Outbox::Message own = outbox_.at(logged.sequence);
        if (own.to == logged.to && own.cause == logged.cause && has_same_bytes(own.bytes, logged.bytes))
            [[likely]] {
            return outbox_.release(logged.sequence);
        }
    }
    agreement_.on_mismatch(logged);
}

bool Replica::confirm(const sbe::Decoder<Batch>& batch, std::span<const std::byte> messages) {
    const Outbox::Run run{
        .first = batch.get<"sequence">(), .cause = batch.get<"cause">(), .count = batch.get<"count">()};
    const std::int64_t last_ns = batch.get<"time">() + run.count - 1;
    if (batch.get<"source">() != source_ || !agreement_.is_confirming() || timers_.deadline() <= last_ns ||
        !outbox_.equals(run, messages)) {
        return false;
    }
    FULMAR_SIM_ASSERT(run.first == outbox_.first(), "the outbox begins where the order ends");
    FULMAR_SIM_ASSERT(last_ns > time_ns_, "time advances with each index");
    time_ns_ = last_ns;
    own_messages_.add({batch.get<"index">(), run.first, run.count});
    outbox_.release(run.first + run.count - 1);
    return true;
}

}  // namespace fulmar::sequencer
