#include "sequencer/client/gateway/lasting_gateway.h"

#include <algorithm>
#include <utility>

#include "base/looks.h"
#include "client/shortage_state.h"
#include "connecting/links.h"
#include "sequencer/client/ends.h"
#include "sequencer/order/everybody.h"

namespace fulmar::sequencer {

LastingGateway::LastingGateway(RequesterOptions options, const Resumption& resumption)
    : options_(std::move(options)),
      name_(options_.name + (options_.shares_name ? "-0" : "")),
      resumption_(resumption) {
    if (options_.reads == Reads::kDefault && !options_.on_message) {
        options_.reads = Reads::kInbox;
    }
}

LastingGateway::~LastingGateway() {
    if (is_open_ && gateway_->writer().is_open()) {
        requests_.redirect(nullptr);
        send_waiting(polled_at_);
        (void)gateway_->flush();
    }
}

std::string LastingGateway::deliver(
    Instant now, Duration patience, const std::function<Instant()>& step, std::size_t lost) {
    requests_.redirect([this](const Answer& end) { lost_ += end.is_in_order ? 0 : 1; });
    options_.on_message = nullptr;
    for (Instant progress_at = now; requests_.unordered() > 0 && !error_ && now - progress_at < patience;) {
        const std::size_t before = requests_.unordered();
        now = step();
        progress_at = requests_.unordered() < before || awaits_turn(now) ? now : progress_at;
    }
    lost += lost_ + requests_.unordered();
    return lost == 0
               ? ""
               : "'" + name_ + "' closes, and " + std::to_string(lost) +
                     " of its requests may not be in the order: await their outcomes first to learn which";
}

void LastingGateway::use(Client& client, std::string channel) {
    client_ = &client;
    options_.sequencer.channel = std::move(channel);
}

Status LastingGateway::request(
    std::span<const std::byte> bytes, Instant deadline, Requester::Callback callback, Awaits awaits) {
    if (error_) {
        return Unexpected{*error_};
    }
    if (bytes.size() > max_length_) {
        return fail(ErrorCode::kGeneric, "the request has " + std::to_string(bytes.size()) +
                                             " bytes, and the log takes " + std::to_string(max_length_) +
                                             ": send it in parts");
    }
    if (awaits == Awaits::kAnswer && options_.application == kEveryApplication) {
        return fail(ErrorCode::kNotSupported,
            "a gateway that writes to everybody cannot tell which reply is the answer: name one application");
    }
    if (requests_.size() == 0) {
        window_.forget_wait();
    }
    if (awaits != Awaits::kAnswer && std::exchange(receipts_, Receipts::kAtOnce) != Receipts::kAtOnce &&
        gateway_) {
        gateway_->want(receipts_);
    }
    return requests_.add(bytes, deadline, std::move(callback), awaits);
}

int LastingGateway::poll(Instant now) {
    int work = 0;
    if (client_ != nullptr && !error_ && now >= retry_at_) {
        if (!gateway_) {
            open();
        }
        work = serve(now);
        if (gateway_->error()) {
            on_gateway_end(now);
            ++work;
        }
    }
    work += expire(now);
    requests_.rethrow();
    return work;
}

int LastingGateway::expire(Instant now) {
    const bool has_paused = now - std::exchange(polled_at_, now) > kPause;
    if (has_paused && !caught_up_at_ && now >= requests_.next_due()) {
        caught_up_at_ = now + kCatchUp;
    }
    if (caught_up_at_ && now < *caught_up_at_ && requests_.size() > 0) {
        return 0;
    }
    caught_up_at_.reset();
    if (now < requests_.next_due()) {
        return 0;
    }
    const bool is_held = awaits_turn(now);
    const auto suspect = [this, is_held]() -> OpenRequests::Suspicion {
        window_.on_failure();
        if (std::string lack = client_ != nullptr ? client::own_lack_of_space(client_->counters()) : "";
            !lack.empty()) {
            return {.cause = std::move(lack)};
        }
        return {.cause = is_held && window_.is_held() ? why_held_ : "", .hint = link_refusal()};
    };
    const int expired =
        requests_.expire(now, suspect, is_open_ ? gateway_->writer().queue().waited_at : Instant{});
    if (is_held) {
        count_refusals(static_cast<std::uint64_t>(expired));
    }
    return expired;
}

Instant LastingGateway::next_due(Instant now) const {
    if (error_) {
        return Instant::never();
    }
    const Instant due = !is_open_ ? now + base::kUnsteadyLook
                        : requests_.size() > 0 && may_send() && gateway_->writer().is_open()
                            ? now
                            : gateway_->next_due(now);
    return earlier(due, caught_up_at_.value_or(requests_.next_due()));
}

std::string LastingGateway::link_refusal() const {
    return client_ != nullptr ? connecting::refusal_during(*client_, connecting::kRefusalAge) : "";
}

std::string LastingGateway::why_closed() const {
    if (std::string lack = gateway_ ? gateway_->lack_of_space() : ""; !lack.empty()) {
        return lack;
    }
    if (!last_failure_.empty() || !gateway_) {
        return last_failure_;
    }
    return "the cluster at " + members() + " does not answer, see `fulmar status`: '" +
           gateway_->writer().shown_name() + "' is waiting for " + gateway_->step() + link_refusal();
}

void LastingGateway::open() {
    const SourceWriter::Terms terms{.needs_recipient = true,
        .needs_free_name = options_.shares_name && !epoch_,
        .after = epoch_,
        .open_id = unanswered_id_};
    const Resumption place =
        has_opened() ? Resumption{bookmark_ ? std::max(bookmark_->index, forgotten_) + 1 : 0, bookmark_}
                     : resumption_;
    // The members may have changed again since the last gateway, and may have other histories by now.
    known_->survey = {};
    known_->note_all(options_.sequencer.members);
    gateway_ = std::make_unique<Gateway::Core>(*client_,
        GatewayOptions{.sequencer = options_.sequencer,
            .name = name_,
            .from = place.from,
            .bookmark = place.bookmark,
            .waits_for_cluster = true,
            .application = options_.application,
            .reads = options_.reads},
        Gateway::Core::Owner{.terms = terms,
            .on_opening = [this](const SourceWriter::Opening& opening) { return on_epoch(opening); },
            .on_long_answer = [this](
                                  SourceId from, const LongAnswer& answer) { on_long_answer(from, answer); },
            .known = known_,
            .may_take_inbox = resumption_.may_take_inbox});
    gateway_->want(receipts_);
}

bool LastingGateway::on_epoch(const SourceWriter::Opening& opening) {
    // The log passes over an epoch that has neither a message nor a confirmation.
    const bool is_previous_ours = epoch_ && opening.previous_index > epoch_->index;
    requests_.on_reopened(is_previous_ours ? opening.previous : 0);
    epoch_ = opening;
    name_ = gateway_->writer().name();
    names_tried_ = 0;
    if (!std::exchange(is_replay_lost_, false) && (options_.on_message || requests_.awaits_answer())) {
        return true;
    }
    requests_.forget_sent("the members no longer have that part of the log");
    forgotten_ = opening.index;
    return false;
}

int LastingGateway::serve(Instant now) {
    if (!is_open_) {
        if (!gateway_->begin(now)) {
            return 0;
        }
        const auto& survived = gateway_->survived();
        if (!has_opened()) {
            beginning_ = {epoch_->index, epoch_->epoch > 1 ? epoch_->previous_index : 0, survived};
        } else if (survived && survived->is_history_changed) {
            gateway_->end(cut_off(name_));
            return 0;
        }
        is_open_ = true;
        window_ = RequestWindow(gateway_->writer().round_trip());
        bookmark_ = gateway_->bookmark();
        const bool is_first = std::exchange(max_length_, gateway_->writer().max_length()) == 0;
        if (!gateway_->why_inbox().empty() && options_.sequencer.on_error) {
            options_.sequencer.on_error({ErrorCode::kGeneric, gateway_->why_inbox()});
        }
        if (is_first) {
            return 1;  // Its owner learns of the opening, and of its place, before any message.
        }
    }
    // After a pause, this finds first that the session is over. Unsent requests then stay certain.
    int work = gateway_->poll(now, handler_);
    if ((work > 0 || window_.is_held() || requests_.next_to_send()) && gateway_->writer().is_open()) {
        work += send_waiting(now);
    }
    if (untold_refusals_ > 0 && now >= tell_refusals_at_ &&
        gateway_->tell_refusals(untold_refusals_, options_.shares_name)) [[unlikely]] {
        constexpr Duration kRefusalsInterval = milliseconds(250);
        untold_refusals_ = 0;
        tell_refusals_at_ = now + kRefusalsInterval;
    }
    return work + gateway_->flush();
}

int LastingGateway::send_waiting(Instant now) {
    const SourceWriter& writer = gateway_->writer();
    window_.update(writer.queue(), writer.leader_term(), writer.taken(), now);
    const std::uint64_t ended = requests_.ended();
    if (window_.is_held()) [[unlikely]] {
        explain_hold();
        requests_.screen_new(
            now,
            [this, now](Instant deadline, std::int64_t before) {
                return window_.is_hopeless(deadline - now, before, now);
            },
            why_held_);
    }
    // A callback may answer each refusal with a new request.
    for (std::size_t left = requests_.size(); left > 0; --left) {
        const auto bytes = requests_.next_to_send();
        if (!bytes || !may_send()) {
            break;
        }
        const Instant deadline = requests_.next_deadline();
        if (window_.is_late(deadline, now)) [[unlikely]] {
            window_.on_failure();
            requests_.refuse_next(why_held_);
        } else if (const SendResult sent = gateway_->send(*bytes); sent.is_ok()) {
            requests_.on_sent(sent.number(), now);
            window_.on_numbered(sent.number(), deadline, now);
        } else {
            break;
        }
    }
    if (requests_.ended() == ended) [[likely]] {
        return 0;
    }
    count_refusals(requests_.ended() - ended);
    return 1;
}

void LastingGateway::count_refusals(std::uint64_t count) {
    if (last_hold_ == Hold::kOverloaded) {
        untold_refusals_ =
            static_cast<std::uint32_t>(std::min<std::uint64_t>(untold_refusals_ + count, UINT32_MAX));
    }
}

void LastingGateway::explain_hold() {
    const QueueNews& news = gateway_->writer().queue();
    last_hold_ = news.hold;
    if (news.hold == Hold::kLimited) {
        why_held_ =
            "this gateway has reached its limit: send less, or ask the operator about `fulmar sequencer limit`";
    } else {
        why_held_.assign(news.application)
            .append(" is overloaded, or does not respond: `fulmar status` says which");
    }
}

void LastingGateway::on_message(const Sequenced& message) {
    if (message.from == epoch_->id && message.index > beginning_.index && !requests_.on_own(message)) {
        return;
    }
    const bool is_reply =
        message.from == epoch_->recipient && message.to == epoch_->id && !gateway_->is_of_timer();
    if (!(is_reply && message.cause != 0 && requests_.on_answer(message)) && options_.on_message) {
        requests_.guarded(options_.on_message, message);
    }
}

void LastingGateway::on_long_answer(SourceId from, const LongAnswer& answer) {
    if (from == epoch_->recipient) {
        requests_.on_long_answer(answer, max_length_);
    }
}

void LastingGateway::on_gateway_end(Instant now) {
    const SourceWriter& writer = gateway_->writer();
    const Ending ending(writer.end_reason(), *writer.error());
    const bool was_answered = writer.opening().has_value();
    const bool is_unknown = epoch_ && (!was_answered || writer.opening()->epoch != epoch_->epoch);
    unanswered_id_ = is_unknown ? writer.open_id() : 0;
    if (std::exchange(is_open_, false)) {
        bookmark_ = gateway_->bookmark();
    }
    gateway_.reset();
    const bool has_lost_name = ending.reason == EndReason::kNameTaken || ending.reason == EndReason::kFenced;
    if (has_lost_name && options_.shares_name && ++names_tried_ < kNameLossesMax) {
        return change_name(ending);
    }
    if (ending.reason == EndReason::kLogPurged && !options_.on_message) {
        is_replay_lost_ = true;
        bookmark_.reset();
    }
    const bool can_pass = ending.reason == EndReason::kDriverGone || ending.reason == EndReason::kTimedOut ||
                          (ending.reason == EndReason::kDeclaredGone && was_answered) ||
                          (ending.reason == EndReason::kLogPurged && is_replay_lost_);
    if (!can_pass) {
        if (ending.reason != EndReason::kOtherHistory) {
            return end(ending);
        }
        return end(has_opened()
                       ? cut_off(name_)
                       : Ending(ending.reason,
                             ending.message + "; a bookmark also fits only the name that it came from"));
    }
    last_failure_ = ending.message;
    retry_at_ = ending.reason == EndReason::kTimedOut ? now + kRetryPause : now;
    client_ = ending.reason == EndReason::kDriverGone ? nullptr : client_;
}

void LastingGateway::change_name(const Ending& why) {
    epoch_.reset();
    bookmark_.reset();
    unanswered_id_ = 0;
    name_ = options_.name + "-0";  // The leader replaces the number with a free one.
    requests_.forget_sent(why.message);
}

void LastingGateway::end(const Ending& ending) {
    error_ = static_cast<const Error&>(ending);
    end_reason_ = ending.reason;
    requests_.abandon(ending.message, ending.reason == EndReason::kOtherHistory);
}

}  // namespace fulmar::sequencer
