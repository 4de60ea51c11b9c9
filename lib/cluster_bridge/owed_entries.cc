#include "cluster_bridge/owed_entries.h"

#include <algorithm>

#include "base/plant.h"

namespace fulmar::bridge {
namespace {

using cluster::SessionCloseEvent;
using cluster::TimerEvent;

constexpr std::size_t kTimersMax = 16'000'000;
constexpr std::size_t kMessagesBacklog = std::size_t{1} << 20;
constexpr std::size_t kMessagesBytesMax = std::size_t{256} << 20;
constexpr std::size_t kMessagePartMax = std::size_t{64} << 10;
/// The limit for one turn, so that a long backlog delays no heartbeat.
constexpr int kAppendsMax = 256;

/// Empty messages count too.
std::size_t weight_of(const cluster::ReplyQueue& messages) {
    return messages.bytes() + messages.size() * sizeof(std::size_t);
}

auto record_of(const cluster::TimerTable::Timer& timer) {
    return encoded<TimerRecord>([&](sbe::Encoder<TimerRecord>& to) {
        to.set<"number">(timer.number).set<"correlationId">(timer.id).set<"deadline">(timer.deadline_ns);
    });
}

cluster::TimerTable::Timer timer_in(const sbe::Decoder<TimerRecord>& record) {
    return {record.get<"number">(), 0, record.get<"correlationId">(), record.get<"deadline">()};
}

}  // namespace

Status OwedEntries::schedule(std::int64_t id, std::int64_t deadline_ns) {
    const Timer timer{timers_.next_number(), 0, id, deadline_ns};
    cancel(id);
    timers_.schedule(0, id, deadline_ns);
    if (has_fired(timer)) {
        cancel(id);
    }
    if (timers_.size() > kTimersMax) {
        return fail(ErrorCode::kGeneric,
            "the Java service has more than 16 million timers: let it cancel or combine them");
    }
    return Done{};
}

bool OwedEntries::cancel(std::int64_t id) {
    const std::optional<Timer> timer = timers_.remove(0, id);
    if (timer) {
        withdrawn(timer->number) = *timer;
    }
    return timer.has_value();
}

/// Counting suffices unless the timer was moved. The leader's number finds that one too, but only if the
/// service makes the same requests on all members.
bool OwedEntries::has_fired(const Timer& timer) {
    if (const auto found = unmatched_.find(timer.id); found != unmatched_.end() && found->second.count > 0) {
        --found->second.count;
        return true;
    }
    const auto same = fired_.find(timer.number);
    return same != fired_.end() && same->second == timer && !FULMAR_PLANTED(kMovedTimerStays);
}

Status OwedEntries::add_message(Bytes payload) {
    if (++asked_ > logged_) {
        messages_.push(payload);
    }
    if (weight_of(messages_) > kMessagesBytesMax) {
        return fail(ErrorCode::kGeneric,
            "the Java service has sent itself 256 MiB that the log lacks: let it send less at once, and the same in every role");
    }
    return Done{};
}

bool OwedEntries::has_backlog() const {
    return weight_of(messages_) > kMessagesBacklog;
}

void OwedEntries::on_entry(Bytes entry, std::int64_t end) {
    if (const auto message = sbe::Decoder<cluster::SessionMessageHeader>::decode(entry)) {
        if (const std::int64_t number = message->get<"clusterSessionId">(); number < 0 && number > logged_) {
            if (const auto count = std::min(static_cast<std::size_t>(number - logged_), messages_.size())) {
                messages_.pop(count);
                appended_.messages -= std::min(count, appended_.messages);
            }
            logged_ = number;
        }
    } else if (const auto timer = sbe::Decoder<TimerEvent>::decode(entry)) {
        on_timer(*timer, entry.subspan(timer->encoded_length()), end);
    } else if (const auto close = sbe::Decoder<SessionCloseEvent>::decode(entry)) {
        ended_.erase(close->get<"clusterSessionId">());
    }
}

void OwedEntries::on_timer(const sbe::Decoder<TimerEvent>& event, Bytes rest, std::int64_t end) {
    const auto record = sbe::Decoder<TimerRecord>::decode(rest);
    const Timer timer = record ? timer_in(*record) : Timer{.id = event.get<"correlationId">()};
    // The service may have set the id again since the event was appended. That timer stays.
    if (event.get<"leadershipTermId">() == led_term_ ||
        (withdrawn(timer.number) == timer && !FULMAR_PLANTED(kLateEventCancels))) {
        (void)timers_.fire(timer.number);
        return;
    }
    if (!cancel(timer.id)) {
        Unmatched& events = unmatched_[timer.id];
        events = {events.count + 1, end};
    }
    fired_[timer.number] = timer;
    firings_.push_back({end, timer});
}

void OwedEntries::on_handled(std::int64_t position) {
    for (; firings_.size() > 0 && firings_.view().front().end <= position; firings_.drop(1)) {
        const Timer& timer = firings_.view().front().timer;
        fired_.erase(timer.number);
        if (const auto found = unmatched_.find(timer.id);
            found != unmatched_.end() && found->second.last_end <= position) {
            unmatched_.erase(found);
        }
    }
}

void OwedEntries::on_handled_all() {
    on_handled(INT64_MAX);
    asked_ = std::max(asked_, logged_);  // A service may send its messages only as the leader.
}

void OwedEntries::lead(raft::Term term) {
    FULMAR_SIM_ASSERT(term > led_term_, "a member leads each term once");
    led_term_ = term;
    appended_ = {.messages = FULMAR_PLANTED(kMessageForgotten) ? appended_.messages : 0};
    due_.reset();
    if (!FULMAR_PLANTED(kTimerForgotten)) {
        timers_.forget_taken();
    }
}

bool OwedEntries::append_timer(cluster::LogAppender& log) {
    due_ = due_ ? due_ : timers_.take_due(log.time_ns());
    if (!due_) {
        return false;
    }
    if (const Timer* timer = timers_.find_from(*due_); timer != nullptr && timer->number == *due_) {
        const auto event = encoded<TimerEvent>([&](sbe::Encoder<TimerEvent>& to) {
            to.set<"leadershipTermId">(log.term())
                .set<"correlationId">(timer->id)
                .set<"timestamp">(log.time_ns());
        });
        const auto record = record_of(*timer);
        if (!log.append_event(std::array<Bytes, 2>{event, record})) {
            return false;
        }
    }
    due_.reset();
    return true;
}

int OwedEntries::append_due(cluster::LogAppender& log, cluster::ClientSessions& sessions) {
    FULMAR_SIM_ASSERT(
        appended_.messages <= messages_.size(), "only messages that are kept count as appended");
    int work = 0;
    for (auto each = ended_.upper_bound(appended_.ended); each != ended_.end(); ++each) {
        if (auto* const session = sessions.find(*each)) {
            if (!session->is_ending && !FULMAR_PLANTED(kCloseForgotten)) {
                sessions.end(*session, cluster::CloseReason::kServiceAction);
            }
        } else if (++work > kAppendsMax ||
                   !log.append<SessionCloseEvent>([&](sbe::Encoder<SessionCloseEvent>& to) {
                       to.set<"clusterSessionId">(*each).set<"closeReason">(cluster::CloseReason::kTimeout);
                   })) {
            return work - 1;
        }
        appended_.ended = *each;
    }
    while (work < kAppendsMax && append_timer(log)) {
        ++work;
    }
    for (std::size_t& next = appended_.messages; next < messages_.size() && work < 2 * kAppendsMax;
         ++next, ++work) {
        if (!log.append_message(logged_ + 1 + static_cast<std::int64_t>(next), messages_[next])) {
            break;
        }
    }
    return work;
}

std::size_t OwedEntries::write_next(SnapshotWriter& writer) {
    if (written_.timer == 0) {
        written_.timer = 1;
        return write_record(writer, encoded<NumbersRecord>([this](sbe::Encoder<NumbersRecord>& to) {
            to.set<"nextTimer">(timers_.next_number()).set<"loggedMessage">(logged_);
        }));
    }
    if (const Timer* timer = timers_.find_from(written_.timer)) {
        written_.timer = timer->number + 1;
        return write_record(writer, record_of(*timer));
    }
    if (written_.messages < messages_.size()) {
        const Bytes message = messages_[written_.messages++];
        std::size_t length = 0;
        for (std::size_t at = 0; at == 0 || at < message.size(); at += kMessagePartMax) {
            const auto head =
                encoded<MessageRecord>([at](sbe::Encoder<MessageRecord>& to) { to.set<"offset">(at); });
            length += write_record(
                writer, head, message.subspan(at, std::min(kMessagePartMax, message.size() - at)));
        }
        return length;
    }
    if (const auto session = ended_.upper_bound(written_.ended); session != ended_.end()) {
        written_.ended = *session;
        return write_record(writer, encoded<EndedRecord>([&](sbe::Encoder<EndedRecord>& to) {
            to.set<"clusterSessionId">(*session);
        }));
    }
    written_ = {};
    return 0;
}

bool OwedEntries::load(Bytes record) {
    if (const auto numbers = sbe::Decoder<NumbersRecord>::decode(record)) {
        timers_.restore_next_number(numbers->get<"nextTimer">());
        asked_ = logged_ = numbers->get<"loggedMessage">();
        return timers_.next_number() > 0 && logged_ < 0 && timers_.size() + messages_.size() == 0;
    }
    if (const auto timer = sbe::Decoder<TimerRecord>::decode(record)) {
        return timers_.restore(timer_in(*timer));
    }
    if (const auto part = sbe::Decoder<MessageRecord>::decode(record)) {
        const Bytes bytes = record.subspan(part->encoded_length());
        if (part->get<"offset">() == 0) {
            return add_message(bytes).has_value();
        }
        if (messages_.size() == 0 || messages_[messages_.size() - 1].size() != part->get<"offset">()) {
            return false;
        }
        messages_.extend(bytes);
        return true;
    }
    const auto ended = sbe::Decoder<EndedRecord>::decode(record);
    return ended && ended_.insert(ended->get<"clusterSessionId">()).second;
}

}  // namespace fulmar::bridge
