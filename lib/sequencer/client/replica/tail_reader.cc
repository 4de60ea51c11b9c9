#include "sequencer/client/replica/tail_reader.h"

#include "base/plant.h"
#include "sequencer/client/event_term.h"
#include "sequencer/client/replica/replica_writer.h"
#include "sequencer/order/eager_schema.h"

namespace fulmar::sequencer {
namespace {

/// Kept small, because outputs are sent only after the poll.
constexpr int kTailEntriesPerPoll = 32;
/// A leader that does not serve yet drops the request.
constexpr Duration kTailRequestInterval = milliseconds(90);
constexpr Duration kTailRetry = seconds(1);

/// Returns how many indexes an entry of a tail has, or 0 for any other entry.
std::uint64_t indexes_in(std::span<const std::byte> entry) {
    if (const auto batch = sbe::Decoder<Batch>::decode(entry)) {
        return batch->get<"count">();
    }
    return sbe::Decoder<Tick>::decode(entry) ? 1 : 0;
}

}  // namespace

TailReader::TailReader(FollowerServices& shared)
    : shared_(shared), id_(-1 - static_cast<std::int32_t>(shared.seed >> 34)) {}

void TailReader::subscribe(Instant now) {
    if (now < subscribe_at_) {
        return;
    }
    if (const auto made = subscription_.await(shared_.client, tail_channel(id_), kTailStreamId); !made) {
        subscribe_at_ = now + kTailRetry;
        shared_.report({made.error().code, "this replica is not eager for now: " + made.error().message});
    }
}

void TailReader::watch_tail(Instant now) {
    const bool had_tail = std::exchange(has_tail_, subscription_->is_connected());
    if (had_tail == has_tail_ && now < tell_at_) {
        return;
    }
    tell_at_ = Instant::never();
    if (shared_.options.on_progress) {
        shared_.options.on_progress(
            has_tail_ ? "this replica uses the leader's driver, and answers before the commit"
                      : "this replica waits for the commit, because the leader does not use its driver");
    }
}

int TailReader::poll(Instant now, std::int64_t term, bool may_apply) {
    if (subscription_ == nullptr) [[unlikely]] {
        subscribe(now);
        return 0;
    }
    watch_tail(now);
    if (std::exchange(may_apply_, may_apply) != may_apply && has_tail_) {
        report_at_ = {};
    }
    int applied = 0;
    const auto on_entry = [&](std::span<const std::byte> message, const Header&) {
        const auto head = sbe::Decoder<TailEntry>::decode(message);
        const std::pair reached{term, shared_.host.position()};
        const auto begin = head ? std::pair{head->get<"leadershipTerm">(), head->get<"after">()} : reached;
        if (!head || begin < reached) {
            return ControlledAction::kContinue;
        }
        if (!may_apply || begin > reached || shared_.host.turn().is_over()) {
            return ControlledAction::kAbort;
        }
        const auto entry = message.subspan(head->encoded_length());
        if (indexes_in(entry) == 0 || !is_event_of_term(entry, term) ||
            head->get<"position">() <= begin.second) {
            return ControlledAction::kContinue;  // No leader sends this, and the feed has the true entry.
        }
        term_ = term;
        report_at_ = head->get<"isAwaited">() != 0 ? Instant{} : report_at_;
        may_apply = apply(entry, head->get<"position">());
        ++applied;
        return applied == kTailEntriesPerPoll ? ControlledAction::kBreak : ControlledAction::kContinue;
    };
    constexpr int kDroppedAtOnce = 1024;
    (void)subscription_->controlled_poll(on_entry, kDroppedAtOnce);
    return applied;
}

bool TailReader::apply(std::span<const std::byte> entry, std::int64_t position) {
    ApplicationHost& host = shared_.host;
    if (!shared_.ahead_of) {
        shared_.ahead_of = {.position = host.position(), .index = host.index()};
    }
    shared_.page->set_uncommitted(true);
    const Status applied = host.apply(entry, position);
    shared_.page->mark().clear();
    shared_.page->set_uncommitted(false);
    if (!applied) {
        shared_.end({EndReason::kLogUnreadable, applied.error()});
    }
    return applied.has_value();
}

bool TailReader::confirm(std::span<const std::byte> entry, std::int64_t position) {
    Place& confirmed = *shared_.ahead_of;
    const bool is_same = is_event_of_term(entry, term_) && position <= shared_.host.position();
    if (!is_same && !FULMAR_PLANTED(kOutlivesCut)) {
        shared_.end({EndReason::kMustRestart,
            "a new leader has dropped the log after index " + std::to_string(confirmed.index) +
                ", which this eager replica had already handled; start it again"});
        return false;
    }
    confirmed = {.position = position, .index = confirmed.index + indexes_in(entry)};
    if (position >= shared_.host.position()) {
        shared_.ahead_of.reset();
    }
    return true;
}

void TailReader::report(Instant now, ReplicaWriter& writer) {
    const std::int64_t term = writer.declared_term();
    const bool is_due = now >= report_at_ || term != reported_term_;
    const std::uint64_t handled = may_apply_ ? shared_.host.index() : 0;
    if (is_due && term >= 0 && subscription_ != nullptr && writer.report_ahead(id_, handled)) {
        tell_at_ = reported_term_ == 0 && !has_tail_ ? now + kTailRetry : tell_at_;
        reported_term_ = term;
        report_at_ = now + kTailRequestInterval;
    }
}

}  // namespace fulmar::sequencer
