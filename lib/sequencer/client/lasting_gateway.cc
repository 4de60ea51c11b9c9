#include "sequencer/client/lasting_gateway.h"

#include <algorithm>
#include <utility>

#include "base/looks.h"
#include "sequencer/client/ends.h"

namespace fulmar::sequencer {

LastingGateway::LastingGateway(RequesterOptions options, std::uint64_t seed)
    : options_(std::move(options)),
      random_(seed),
      name_(options_.name + (options_.shares_name ? "-0" : "")) {}

void LastingGateway::use(Client& client, std::string channel) {
    client_ = &client;
    options_.sequencer.channel = std::move(channel);
}

Status LastingGateway::request(
    std::span<const std::byte> bytes, Instant deadline, Requester::Callback callback) {
    if (error_) {
        return Unexpected{*error_};
    }
    if (bytes.size() > max_length_) {
        return fail(ErrorCode::kGeneric, "the request has " + std::to_string(bytes.size()) +
                                             " bytes, and the log takes " + std::to_string(max_length_) +
                                             ": send it in parts");
    }
    return requests_.add(bytes, deadline, std::move(callback));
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
    work += requests_.expire(now);
    requests_.rethrow();
    return work;
}

Instant LastingGateway::next_due(Instant now) const {
    if (error_) {
        return Instant::never();
    }
    const Instant due = !is_open_                ? now + base::kUnsteadyLook
                        : requests_.has_unsent() ? now
                                                 : gateway_->next_due(now);
    return earlier(due, requests_.next_due());
}

std::string LastingGateway::why_closed() const {
    if (!last_failure_.empty() || !gateway_) {
        return last_failure_;
    }
    return "the cluster at " + options_.sequencer.members + " does not answer, see `fulmar status`: '" +
           name_ + "' is waiting for " + gateway_->step();
}

void LastingGateway::open() {
    const SourceWriter::Terms terms{.needs_recipient = true,
        .needs_free_name = options_.shares_name && !epoch_,
        .after = epoch_,
        .open_id = unanswered_id_};
    gateway_ = std::make_unique<Gateway::Core>(*client_,
        GatewayOptions{.sequencer = options_.sequencer,
            .name = name_,
            .from = bookmark_ ? std::max(bookmark_->index, forgotten_) + 1 : 0,
            .bookmark = bookmark_,
            .waits_for_cluster = true,
            .application = options_.application},
        terms, [this](const SourceWriter::Opening& opening) { return on_epoch(opening); });
}

bool LastingGateway::on_epoch(const SourceWriter::Opening& opening) {
    // The log passes over an epoch that has neither a message nor a confirmation.
    const bool is_previous_ours = epoch_ && opening.previous_index > epoch_->index;
    requests_.on_reopened(is_previous_ours ? opening.previous : 0);
    epoch_ = opening;
    if (options_.on_message || requests_.awaits_answer()) {
        return true;
    }
    requests_.forget_ordered();
    forgotten_ = opening.index;
    return false;
}

int LastingGateway::serve(Instant now) {
    if (!is_open_) {
        if (!gateway_->begin(now)) {
            return 0;
        }
        if (const auto& survived = gateway_->survived(); survived && survived->is_history_changed) {
            gateway_->end(cut_off(name_));
            return 0;
        }
        is_open_ = true;
        bookmark_ = gateway_->bookmark();
        max_length_ = gateway_->writer().max_length();
    }
    send_waiting();
    const int work = gateway_->poll(now, handler_);
    send_waiting();  // what callbacks have requested
    return work + gateway_->flush();
}

void LastingGateway::send_waiting() {
    while (const auto bytes = requests_.next_to_send()) {
        const SendResult sent = gateway_->send(*bytes);
        if (!sent.is_ok()) {
            return;
        }
        requests_.on_sent(sent.number());
    }
}

void LastingGateway::on_message(const Sequenced& message) {
    if (message.from == epoch_->id) {
        return requests_.on_own(message);
    }
    const bool is_reply =
        message.from == epoch_->recipient && message.to == epoch_->id && !gateway_->is_of_timer();
    if (!(is_reply && message.cause != 0 && requests_.on_answer(message)) && options_.on_message) {
        requests_.guarded(options_.on_message, message);
    }
}

void LastingGateway::on_gateway_end(Instant now) {
    const SourceWriter& writer = gateway_->writer();
    const Ending ending(writer.end_reason(), *writer.error());
    const bool was_answered = writer.opening().has_value();
    unanswered_id_ = was_answered || !epoch_ ? 0 : writer.open_id();
    if (std::exchange(is_open_, false)) {
        bookmark_ = gateway_->bookmark();
    }
    gateway_.reset();
    if (ending.reason == EndReason::kNameTaken && options_.shares_name && !epoch_ &&
        ++names_tried_ < 2 * kSharedNamesMax) {
        // The range grows with the number of rivals, so few names are ever used.
        const std::uint64_t range =
            std::min(kSharedNamesMax, std::uint64_t{2} << std::min<std::uint64_t>(names_tried_, 8));
        name_ = options_.name + "-" + std::to_string(random_.below(range));
        return;
    }
    const bool can_pass = ending.reason == EndReason::kDriverGone || ending.reason == EndReason::kTimedOut ||
                          (ending.reason == EndReason::kDeclaredGone && was_answered);
    if (!can_pass || (epoch_ && !epoch_->may_reopen)) {
        return end(ending.reason == EndReason::kOtherHistory ? cut_off(name_) : ending);
    }
    last_failure_ = ending.message;
    retry_at_ = ending.reason == EndReason::kTimedOut ? now + kRetryPause : now;
    client_ = ending.reason == EndReason::kDriverGone ? nullptr : client_;
}

void LastingGateway::end(const Ending& ending) {
    error_ = static_cast<const Error&>(ending);
    end_reason_ = ending.reason;
    requests_.abandon(ending.message, ending.reason == EndReason::kOtherHistory);
}

}  // namespace fulmar::sequencer
