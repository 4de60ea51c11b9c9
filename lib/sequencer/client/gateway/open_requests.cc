#include "sequencer/client/gateway/open_requests.h"

#include <algorithm>
#include <utility>

namespace fulmar::sequencer {

Status OpenRequests::add(
    std::span<const std::byte> bytes, Instant deadline, Requester::Callback callback, Awaits awaits) {
    const std::uint64_t held = bytes_.next() - first_;
    if (held >= Gateway::kOpenMessagesMax || bytes_.bytes() >= Gateway::kOpenBytesMax) {
        return fail(ErrorCode::kResourceTemporarilyUnavailable,
            "524,288 requests or 64 MiB of them are in flight, which is the limit: poll until some have ended");
    }
    if (held == entries_.size()) {
        grow();
    }
    const std::uint64_t number = bytes_.add(bytes, kEverybody, 0);
    at(number) = {.callback = std::move(callback), .deadline = deadline, .awaits = awaits, .is_open = true};
    last_urgent_ = deadline == kAtOnce ? number : last_urgent_;
    ++waiting_;
    expiry_due_ = ++open_ == 1 ? deadline : earlier(expiry_due_, deadline);
    return Done{};
}

void OpenRequests::grow() {
    std::vector<Entry> larger(entries_.size() * 2);
    for (std::uint64_t number = first_; number < bytes_.next(); ++number) {
        larger[number & (larger.size() - 1)] = std::move(at(number));
    }
    entries_ = std::move(larger);
}

std::optional<std::span<const std::byte>> OpenRequests::next_to_send() {
    while (has_unsent() && at(unsent_).place == Place::kNowhere) {
        ++unsent_;
    }
    return has_unsent() ? std::optional(bytes_.at(unsent_).bytes) : std::nullopt;
}

void OpenRequests::on_sent(std::uint64_t sequence, Instant now) {
    Entry& sent = at(unsent_++);
    sent.place = Place::kSent;
    sent.sequence = sequence;
    sent.timeout = std::max(sent.timeout, sent.deadline - now);
    --waiting_;
}

void OpenRequests::screen_new(
    Instant now, const std::function<bool(Instant, std::int64_t)>& is_hopeless, std::string_view why) {
    const std::uint64_t end = bytes_.next();  // A callback may add further requests.
    std::uint64_t number = std::max(std::exchange(unscreened_, end), unsent_);
    std::int64_t before = std::max<std::int64_t>(0, waiting_ - static_cast<std::int64_t>(end - number));
    for (; number < end; ++number) {
        at(number).timeout = std::max(at(number).timeout, at(number).deadline - now);
        if (at(number).may_wait() && is_hopeless(at(number).deadline, before)) {
            give_up(number, why);
        }
        before += at(number).is_open ? 1 : 0;
    }
    drop_ended();
}

bool OpenRequests::on_own(const Sequenced& message) {
    drop_ended();
    if (unseen_ == unsent_) {
        return false;  // No correct cluster has a message that was not sent.
    }
    const std::uint64_t number = unseen_++;
    Entry& seen = at(number);
    seen.place = message.is_refused ? Place::kNowhere : Place::kLogged;
    seen.index = message.is_refused ? 0 : message.index;
    const bool is_late = seen.awaits == Awaits::kOrder && !seen.is_open && !message.is_refused;
    if (message.is_refused) {
        end(number, Answer::Outcome::kRefused, message.bytes);
    } else if (seen.awaits == Awaits::kOrder) {
        end(number, Answer::Outcome::kAnswered, message.bytes);
    }
    drop_ended();
    return is_late;
}

bool OpenRequests::on_answer(const Sequenced& message) {
    bool is_awaited = false;
    for (; first_ < unseen_ && at(first_).index <= message.cause; ++first_) {
        if (at(first_).index < message.cause) {
            give_up(first_, "the application has handled later requests without answering this one");
        } else {
            is_awaited = at(first_).is_open;
            end(first_, Answer::Outcome::kAnswered, message.bytes);
        }
    }
    drop_ended();
    return is_awaited;
}

void OpenRequests::on_long_answer(const LongAnswer& answer, std::size_t max_length) {
    max_length_ = max_length;
    for (std::uint64_t number = first_; number < unseen_ && at(number).index <= answer.cause; ++number) {
        if (at(number).index == answer.cause) {
            at(number).long_answer = answer.length;
            if (answer.is_last) {
                give_up(number, {});
            }
        }
    }
    drop_ended();
}

void OpenRequests::on_reopened(std::uint64_t sequenced) {
    std::uint64_t first_lost = unsent_;
    for (std::uint64_t number = unseen_; number < unsent_; ++number) {
        Entry& each = at(number);
        if (each.place == Place::kSent && each.sequence <= sequenced) {
            each.place = Place::kLogged;
        } else if (each.place == Place::kSent) {
            each.place = each.is_open ? Place::kUnsent : Place::kNowhere;
            waiting_ += each.is_open ? 1 : 0;
            first_lost = std::min(first_lost, number);
        }
    }
    unsent_ = first_lost;
}

bool OpenRequests::awaits_answer() const {
    for (std::uint64_t number = first_; number < unsent_; ++number) {
        if (at(number).is_open) {
            return true;
        }
    }
    return false;
}

void OpenRequests::forget_sent(std::string_view why) {
    for (std::uint64_t number = first_; number < unsent_; ++number) {
        give_up(number, why);
    }
    unseen_ = unsent_;
    drop_ended();
}

int OpenRequests::expire(Instant now, const std::function<Suspicion()>& suspect, Instant waited_at) {
    if (now < expiry_due_) {
        return 0;
    }
    const std::uint64_t end = bytes_.next();
    expiry_due_ = Instant::never();
    int expired = 0;
    Suspicion suspicion;
    for (std::uint64_t number = first_; number < end; ++number) {
        if (Entry& each = at(number);
            each.awaits == Awaits::kOrder && each.deadline <= now && each.deadline != kAtOnce &&
            waited_at != Instant{} &&
            (each.place == Place::kUnsent || waited_at + each.timeout > each.deadline)) {
            each.timeout = std::max(each.timeout, seconds(1));  // The leader does not speak all the time.
            each.deadline = waited_at + each.timeout;
        }
        if (at(number).is_open && at(number).deadline <= now) {
            if (expired++ == 0 && suspect) {
                suspicion = suspect();
            }
            give_up(number, suspicion.cause, suspicion.hint);
        } else if (at(number).is_open) {
            expiry_due_ = earlier(expiry_due_, at(number).deadline);
        }
    }
    // This search takes a small part of the time, however many requests there are.
    expiry_due_ = std::max(expiry_due_, now + nanoseconds(100) * static_cast<std::int64_t>(end - first_));
    drop_ended();
    return expired;
}

void OpenRequests::abandon(std::string_view why, bool is_order_lost) {
    for (std::uint64_t number = first_; number < bytes_.next(); ++number) {
        at(number).index = is_order_lost ? 0 : at(number).index;
        give_up(number, why);
    }
}

void OpenRequests::give_up(std::uint64_t number, std::string_view why, std::string_view suspect) {
    Entry& entry = at(number);
    if (!entry.is_open) {
        return;
    }
    waiting_ -= entry.place == Place::kUnsent ? 1 : 0;
    entry.place = entry.place == Place::kUnsent ? Place::kNowhere : entry.place;
    why_ = entry.place == Place::kNowhere ? "the request was not sent: "
           : entry.index != 0             ? "the request is in the order, but has no answer: "
                                          : "the request has no answer, and may still enter the order: ";
    if (entry.long_answer != 0 && entry.index != 0) [[unlikely]] {
        why_ += "the application has answered with " + std::to_string(entry.long_answer) + " bytes" +
                (entry.long_answer == kMessageLengthMax ? " or more" : "") +
                ", which is too long: the log takes " + std::to_string(max_length_) +
                ", so the application must split such an answer";
    } else {
        why_ += !why.empty() ? why
                : entry.index != 0
                    ? "the application does not answer it, or `fulmar status` says why it is slow"
                    : "its time is up; see `fulmar status`";
        why_ += suspect;
    }
    end(number, entry.place == Place::kNowhere ? Answer::Outcome::kRefused : Answer::Outcome::kTimedOut,
        std::as_bytes(std::span(why_)));
}

void OpenRequests::end(std::uint64_t number, Answer::Outcome outcome, std::span<const std::byte> bytes) {
    Entry& entry = at(number);
    if (!std::exchange(entry.is_open, false)) {
        return;
    }
    --open_;
    answer_.outcome = outcome;
    answer_.is_in_order = entry.index != 0;
    answer_.index = entry.index;
    answer_.bytes.assign(bytes.begin(), bytes.end());
    if (const Requester::Callback callback = std::exchange(entry.callback, nullptr)) {
        guarded(callback, answer_);
    }
}

void OpenRequests::redirect(const Requester::Callback& callback) {
    last_urgent_ = bytes_.next() - 1;
    for (std::uint64_t number = first_; number < bytes_.next(); ++number) {
        at(number).callback = at(number).is_open ? callback : nullptr;
        at(number).deadline = Instant::never();
    }
}

void OpenRequests::drop_ended() {
    while (unseen_ < bytes_.next() && at(unseen_).place == Place::kNowhere) {
        ++unseen_;
    }
    unsent_ = std::max(unsent_, unseen_);
    bytes_.release(unseen_ - 1);
    while (first_ < unseen_ && !at(first_).is_open) {
        ++first_;
    }
}

void OpenRequests::rethrow() {
    if (thrown_) [[unlikely]] {
        std::rethrow_exception(std::exchange(thrown_, nullptr));
    }
}

}  // namespace fulmar::sequencer
