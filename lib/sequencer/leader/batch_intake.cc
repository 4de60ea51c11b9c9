#include "sequencer/leader/batch_intake.h"

#include <algorithm>

namespace fulmar::sequencer {
namespace {

constexpr Duration kProgressInterval = milliseconds(1);

}  // namespace

void BatchIntake::poll(Instant now, const cluster::Leadership& leadership) {
    if (leadership.term != term_) [[unlikely]] {
        term_ = leadership.term;
        applications_.clear();
        shares_.clear();
        has_shares_ = false;
        look_at_ = {};
    }
    if (leadership.is_ours && now >= look_at_) {
        look_at_ = now + kProgressInterval;
        look_around();
    }
}

void BatchIntake::look_around() {
    std::size_t gateways = 0;
    std::size_t count = 0;
    for (const SourceState& source : applied_.sources()) {
        if (source.is_halted || source.writers.empty()) {
            continue;
        }
        if (source.kind == SourceKind::kGateway) {
            gateways += source.is_connected() ? 1 : 0;
        } else if (source.answers()) {
            if (count == applications_.size() || applications_[count].id != source.id) {
                applications_.insert(applications_.begin() + static_cast<std::ptrdiff_t>(count), {source.id});
            }
            for (const Writer& replica : source.writers) {
                const ReplicaReport* report = desk_.reports().find(replica.session);
                std::uint64_t& handled = applications_[count].handled;
                handled = std::max(handled, report != nullptr ? report->applied : 0);
            }
            ++count;
        }
    }
    applications_.resize(count);
    has_shares_ = count > 0 && gateways > 1;
    on_answers(0, 0);
}

void BatchIntake::on_answers(SourceId application, std::uint64_t cause) {
    handled_ = UINT64_MAX;
    for (Application& each : applications_) {
        each.handled = each.id == application ? std::max(each.handled, cause) : each.handled;
        handled_ = std::min(handled_, each.handled);
    }
}

ControlledAction BatchIntake::on_batch(std::span<const std::byte> message, Instant now) {
    if (!has_shares_) {
        return desk_.on_message(message, now);
    }
    const auto batch = sbe::Decoder<BatchRequest>::decode(message);
    const SourceState* source = batch ? applied_.find(batch->get<"source">()) : nullptr;
    if (source == nullptr) {
        return desk_.on_message(message, now);
    }
    if (source->kind == SourceKind::kGroup) {
        const std::uint64_t before = desk_.last_taken(*source);
        const ControlledAction action = desk_.on_message(message, now);
        if (desk_.last_taken(*source) != before) {
            on_answers(source->id, std::min(desk_.answered(), applied_.index()));
        }
        return action;
    }
    // Who is held back or refused for an application's sake hears so from the desk.
    if (desk_.guard().verdict() == InputGuard::Verdict::kTake &&
        !shares_.has_room(now, *source, desk_.last_taken(*source), handled_)) {
        return desk_.leave(message, now);
    }
    return desk_.on_message(message, now);
}

}  // namespace fulmar::sequencer
