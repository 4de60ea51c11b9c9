#include "tests/container/stand_in.h"

#include "base/digest.h"

namespace fulmar::container {
namespace {

constexpr std::int32_t kCommitType = 203;
constexpr std::int32_t kRecoveryType = 204;
constexpr std::int32_t kErrorsType = 215;
constexpr std::int64_t kHourMs = 3'600'000;
constexpr std::int64_t kHeartbeat = -1;

enum Template : std::uint16_t {
    kMessage = 1,
    kTimer = 20,
    kOpened = 21,
    kClosed = 22,
    kAction = 23,
    kNewTerm = 24,
    kCloseSession = 30,
    kSchedule = 31,
    kCancel = 32,
    kAck = 33
};

}  // namespace

StandIn::StandIn(Client& client, const Habits& habits)
    : client_(client),
      habits_(habits),
      counters_(client.counters()),
      entries_([this](View entry, const Header& header) { on_entry(entry, header.position()); }) {
    open(requests_, "aeron:ipc?term-length=128k", 105);
    then([this] { return orders_.await(client_, "aeron:ipc", 104).value(); });
    then([this] {
        commit_counter_ = find_counter(kCommitType);
        commit_registration_ = counters_.registration_id(commit_counter_);
        return commit_counter_ != kNullCounterId;
    });
    then([this] {
        const std::int32_t recovery = find_counter(kRecoveryType);
        if (recovery != kNullCounterId) {
            start(counters_.key(recovery));
        }
        return recovery != kNullCounterId;
    });
}

std::int32_t StandIn::find_counter(std::int32_t type_id) const {
    std::int32_t found = kNullCounterId;
    counters_.for_each([&](const auto& counter) { found = counter.type_id == type_id ? counter.id : found; });
    return found;
}

void StandIn::expect(bool condition, std::string_view fault) {
    if (!condition && fault_.empty()) {
        fault_ = std::string(fault) + " at position " + std::to_string(position_);
    }
}

void StandIn::open(Outlet& outlet, const std::string& channel, std::int32_t stream_id) {
    outlet = {client_.async_add_publication(channel, stream_id).value()};
    then([this, &outlet] {
        return (outlet.publication = client_.find_publication(outlet.request).value()) != nullptr;
    });
}

void StandIn::send(Outlet& outlet, Message message) {
    then([&outlet, message = std::move(message)] { return outlet.publication->offer(message).is_ok(); });
}

void StandIn::acknowledge(std::int64_t relevant_id) {
    send(requests_, to_member(kAck, position_, time_, next_ack_++, relevant_id, 0));
}

void StandIn::start(View recovery_key) {
    position_ = at(recovery_key, 8);
    time_ = at(recovery_key, 16);
    if (at(recovery_key, 0) != -1) {
        load_snapshot();
    }
    acknowledge(habits_.fails_start ? -1 : client_.client_id());
    then([this] {
        has_ended_ = habits_.fails_start;
        return true;
    });
}

int StandIn::poll() {
    if (commit_counter_ != kNullCounterId &&
        (!counters_.is_allocated(commit_counter_) ||
            counters_.registration_id(commit_counter_) != commit_registration_)) {
        has_ended_ = true;
    }
    if (has_ended_ || client_.is_closed()) {
        return 0;
    }
    if (habits_.throws && !errors_.is_asked()) {
        errors_ = {client_, {kErrorsType, {}, "Cluster Container Errors"}};
    } else if (errors_.is_asked() && errors_.poll()) {
        errors_.set(1);
    }
    int work = 0;
    for (; !steps_.empty() && steps_.front()(); ++work) {
        steps_.pop_front();
    }
    if (!steps_.empty()) {
        return work;
    }
    if (log_ == nullptr) {
        return work + orders_->poll([this](View order, const Header& /*header*/) { join(order); }, 1);
    }
    // The container's position passes an entry only after all its effects.
    Image* const image = log_->has_no_images() ? nullptr : log_->images()[0];
    if (image == nullptr || !image->set_position(position_) || image->is_end_of_stream()) {
        log_ = {};
        answers_ = {};
        return 1;
    }
    const auto take_one = [this](View fragment, const Header& header) {
        entries_(fragment, header);
        return header.is_end() ? ControlledAction::kBreak : ControlledAction::kContinue;
    };
    position_ = image->controlled_peek(position_, take_one, counters_.value(commit_counter_));
    return work + (position_ > image->position() ? 1 : 0);
}

void StandIn::join(View order) {
    expect(at(order, 8) == position_, "a new log does not begin at the old one's end");
    leads_ = at<std::int32_t>(order, 40) == 2;
    then([this, channel = text_at(order, 48), stream_id = at<std::int32_t>(order, 32)] {
        if (!log_.await(client_, channel, stream_id).value() || log_->has_no_images()) {
            return false;
        }
        expect(log_->images()[0]->join_position() == position_, "a new log's stream begins elsewhere");
        return true;
    });
    acknowledge(-1);
}

void StandIn::on_entry(View entry, std::int64_t position) {
    const auto kind = at<std::uint16_t>(entry, 2);
    const std::int64_t subject = at(entry, kind == kOpened ? 24 : 16);
    const std::int64_t time = at(entry, kind == kOpened ? 32 : 24);
    position_ = tally_.position = position;
    expect(at<std::uint16_t>(entry, 4) == 111, "an entry has another schema");
    expect(time >= std::exchange(time_, time), "the time goes back");
    tally_.hash = base::digest(entry, base::digest(static_cast<std::uint64_t>(position), tally_.hash));
    if (kind == kMessage && subject > 0) {
        on_request(subject, entry.subspan(32));
    } else if (kind == kMessage) {
        expect(at(entry, 32) == ++tally_.messages, "a service's message is out of order");
    } else if (kind == kTimer && subject == kHeartbeat) {
        // An event comes early if the timer was moved while that was under way.
        if (time >= tally_.heartbeat_at) {
            tally_.heartbeat_at = 0;
            set_heartbeat();
        }
    } else if (kind == kTimer) {
        expect(tally_.timers.erase(subject) == 1, "a timer has fired twice, or was cancelled");
    } else if (kind == kOpened) {
        expect(tally_.sessions.insert(subject).second, "a session opens twice");
        expect(text_at(entry, 44) == "aeron:ipc", "a session has its client's channel");
        answer_stream_ = at<std::int32_t>(entry, 40);
        principal_ = text_at(entry, 48 + text_at(entry, 44).size());
    } else if (kind == kClosed) {
        expect(tally_.sessions.erase(subject) == 1, "an unknown session closes");
    } else if (kind == kNewTerm) {
        expect(subject == position, "a term's event names another position");
        versions_.push_back(at<std::int32_t>(entry, 52));
        has_ended_ = habits_.major >= 0 && versions_.back() >> 16 != habits_.major;
    } else if (kind == kAction && at<std::int32_t>(entry, 32) == 2) {
        take_snapshot();
    }
}

void StandIn::set_heartbeat() {
    if (!tally_.timers.empty()) {
        tally_.heartbeat_at = time_ + 8;
        send(requests_, to_member(kSchedule, kHeartbeat, tally_.heartbeat_at));
    }
}

void StandIn::on_request(std::int64_t session, View payload) {
    expect(tally_.sessions.contains(session), "a request has no session");
    expect(!has_closed(session) || closed_.at(session) == versions_.size(),
        "a closed session goes on in a later term");
    const std::int64_t number = ++tally_.requests;
    tally_.timers.insert(number);
    // Only a heartbeat that is about to fire is moved, so that no request repairs a lost one.
    if (tally_.heartbeat_at == 0 || (tally_.heartbeat_at == time_ + 1 && number % 2 == 0)) {
        set_heartbeat();
    }
    if (number % 3 == 0) {
        send(requests_, to_member(kSchedule, number, time_ + kHourMs));
    }
    if (number % 6 == 0) {
        send(requests_, to_member(kCancel, number));
    }
    send(requests_, to_member(kSchedule, number, time_ + number % 20));
    Message message = to_member(kMessage, std::int64_t{0}, std::int64_t{0}, time_);
    put(message, number);
    send(requests_, with_bytes(message, payload));
    if (leads_) {
        if (answers_.request < 0) {
            open(answers_, "aeron:ipc", static_cast<std::int32_t>(answer_stream_));
        }
        then([this] {
            expect(answers_.publication->max_payload_length() >= 65'000,
                "a long claim would throw on the leader");
            return true;
        });
        const Message header = to_member(kMessage, std::int64_t{0}, session, time_);
        for (; burst_sent_ < habits_.burst; ++burst_sent_) {
            send(answers_, with_bytes(header, Message(4000)));
        }
        then([this, length = payload.size() + habits_.padding] {
            expect(std::cmp_less(length, answers_.publication->max_message_length()),
                "a long answer would throw on the leader");
            return true;
        });
        send(answers_, with_bytes(with_bytes(header, payload), Message(habits_.padding)));
    }
    if (payload.empty()) {
        closed_.try_emplace(session, versions_.size());
        send(requests_, to_member(kCloseSession, session));
    }
}

}  // namespace fulmar::container
