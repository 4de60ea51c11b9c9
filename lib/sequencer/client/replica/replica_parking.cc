#include "sequencer/client/replica/replica_parking.h"

#include "base/digest.h"
#include "base/plant.h"
#include "sequencer/client/replica/advice.h"
#include "sequencer/order/sequenced.h"

namespace fulmar::sequencer {

void ReplicaParking::on_answer(const HeartbeatAnswer& answer) {
    EventPage& page = *shared_.page;
    const std::size_t number = replica_.guard().number();
    std::uint64_t identity =
        base::digest(answer.application, base::digest(answer.history_high, answer.history_low));
    // After a switch that reaches back, the same build handles the event as another version.
    if (const RuleChange* last = registration_.rules.last_switch(); last != nullptr && last->reaches_back()) {
        identity = base::digest(static_cast<std::uint64_t>(last->logged_at), identity);
    }
    page.identify(number, identity);
    is_heeded_ = is_heeded_ || answer.parking.has_value();
    if (answer.parking && answer.parking->tries_again) {
        page.retry(number);
    }
    if (shared_.parked && shared_.host.is_running(replica_)) {
        replica_.rules().adopt_skips(registration_.rules, shared_.host.index());
    }
    page.forget_if(number, [this](const Fault& each) { return is_over(each); });
    witnessed_ = is_heeded_ ? page.witnessed(number) : std::vector<Fault>();
    for (const Callback callback : {Callback::kTakeSnapshot, Callback::kStateHash, Callback::kRunningHash,
             Callback::kTakeOlderSnapshot}) {
        replica_.guard().bar(callback, std::ranges::count(witnessed_, callback, &Fault::callback) > 0);
    }
    replica_.guard().bar_switches(witnessed_);
    if (obstacle_ && std::ranges::count(witnessed_, obstacle_) == 0) {
        obstacle_ = {};
        on_news_();
    }
}

bool ReplicaParking::is_over(const Fault& fault) const {
    if (fault.is_in_entry()) {
        return replica_.rules().skips(fault) ||
               (shared_.max_length != 0 && shared_.host.index() >= fault.index);
    }
    if (fault.callback == Callback::kTakeOlderSnapshot) {
        return registration_.rules.hand_over() == nullptr;
    }
    return fault.is_survived() ? replica_.guard().has_completed(fault) : shared_.host.is_live();
}

void ReplicaParking::on_stopped() {
    // A start that throws has no state to keep alive, and each process tells the leader of it. The next
    // process counts a lack of memory as a death.
    if (const Fault& fault = replica_.guard().thrown().fault;
        fault && !fault.is_at_start() && !replica_.divergence() && fault.failure == Failure::kThrows) {
        shared_.page->note_throw(replica_.guard().number(), fault);
    }
}

void ReplicaParking::on_load_failed(std::uint64_t snapshot, const std::string& why) {
    const bool lacks_memory = shared_.page->exhausted().call().callback == Callback::kLoadSnapshot;
    failed_load_ = {.callback = Callback::kLoadSnapshot,
        .failure = lacks_memory ? Failure::kExhausts : Failure::kThrows,
        .index = snapshot,
        .text = why};
}

void ReplicaParking::describe(BuildReport& to) const {
    if (has_failed()) {
        to.fault = failed_load_ ? failed_load_ : replica_.guard().thrown().fault;
        return;
    }
    const auto survived = std::ranges::find_if(witnessed_, &Fault::is_survived);
    to.parked = shared_.parked;
    to.fault = obstacle_ || to.parked || survived == witnessed_.end() ? obstacle_ : *survived;
    to.can_retry = static_cast<bool>(to.fault);
    if (obstacle_.is_in_entry()) {
        // A replica sends nothing of an entry before it has handled all of it.
        to.fault.outputs_before = replica_.outbox().next() - 1 + replica_.agreement().skew();
        to.threw_at = obstacle_.index;
        to.outputs_before = obstacle_.callback == Callback::kMessage ? to.fault.outputs_before : kUnskippable;
    }
}

bool ReplicaParking::stop_if(const std::function<bool(const Fault&)>& is_next) {
    const auto found = std::ranges::find_if(witnessed_, is_next);
    if (obstacle_ || found == witnessed_.end() || replica_.error()) {
        return static_cast<bool>(obstacle_);
    }
    obstacle_ = *found;
    on_news_();
    shared_.report({ErrorCode::kGeneric,
        "this replica of '" + replica_.group() + "' is parked, because its build " + obstacle_.sentence() +
            ": " + advise({"sequencer status"}, shared_.options.sequencer.members) + " says what helps"});
    return true;
}

bool ReplicaParking::stops_before(std::span<const std::byte> entry) {
    ApplicationHost& host = shared_.host;
    const auto batch = sbe::Decoder<Batch>::decode(entry);
    const auto changed = sbe::Decoder<RuleChanged>::decode(entry);
    const bool switches = replica_.rules().foresight().has_switch_at({host.position(), host.index(), 0}) ||
                          (changed && changed->get<"application">() == registration_.application &&
                              change_of(*changed).kind == ChangeKind::kInPlace);
    const bool has_index = static_cast<bool>(sbe::read_header<SequencerSchema>(entry));
    const std::uint64_t last = host.index() + (batch ? batch->get<"count">() : 1U);
    const bool stops = stop_if([&](const Fault& each) {
        return each.is_in_entry() && host.index() < each.index && each.index <= last &&
               (each.callback == Callback::kVersion ? switches && each.is_switch_after(host.index())
                                                    : has_index) &&
               !replica_.rules().skips(each) && host.wake() && host.is_running(replica_);
    });
    if (FULMAR_PLANTED(kParkedHalfWay) && stops && batch) {
        each_message(*batch, entry.subspan(batch->encoded_length()), [this](Sequenced& message) {
            if (message.index < obstacle_.index) {
                replica_.on_message(message);
            }
        });
    }
    return stops;
}

bool ReplicaParking::stops_before_live() {
    return stop_if([this](const Fault& each) {
        return each.callback == Callback::kLive && !replica_.rules().is_taking_over() && shared_.host.wake();
    });
}

bool ReplicaParking::stops_start(std::optional<std::uint64_t> snapshot) {
    return stop_if([&](const Fault& each) {
        return each.is_at_start() && (each.callback != Callback::kLoadSnapshot || each.index == snapshot);
    });
}

}  // namespace fulmar::sequencer
