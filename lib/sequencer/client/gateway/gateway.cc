#include <algorithm>
#include <memory>
#include <utility>

#include "base/looks.h"
#include "base/plant.h"
#include "client/inherited.h"
#include "client/shortage_state.h"
#include "connecting/links.h"
#include "fulmar/waiter.h"
#include "sequencer/client/cluster_wait.h"
#include "sequencer/client/ends.h"
#include "sequencer/client/gateway/gateway_core.h"
#include "sequencer/order/overload_schema.h"

namespace fulmar {

using sequencer::Ending;
using sequencer::SourceWriter;

Gateway::Core::Core(Client& client, GatewayOptions options, Owner owner)
    : client_(client),
      options_(std::move(options)),
      writer_(client,
          {.sequencer = options_.sequencer,
              .name = options_.name,
              .replica = "",
              .waits_for_cluster = options_.waits_for_cluster,
              .needs_confirmation = true,
              .application = options_.application,
              .terms = owner.terms,
              .wants_inbox = options_.reads == Reads::kInbox || options_.reads == Reads::kInboxAndPublished ||
                             owner.may_take_inbox},
          outbox_),
      visitor_(client, {.members = options_.sequencer.members,
                           .channel = options_.sequencer.channel,
                           .credentials = options_.sequencer.credentials,
                           .known = owner.known}),
      owner_(std::move(owner)) {
    writer_.follow_members(visitor_.known());
}

bool Gateway::Core::begin(Instant now) {
    (void)writer_.poll(now);
    if (!writer_.opening() || error()) {
        return false;
    }
    if (!start_) {
        const SourceWriter::Opening& opening = *writer_.opening();
        options_.name = writer_.name();
        if (owner_.on_opening && !owner_.on_opening(opening) && options_.from != 0) {
            options_.from = opening.index;
        }
        start_.emplace(visitor_, options_, opening);
        previous_ = {opening.previous, opening.previous_index};
        counters_.emplace(client_, options_.name);
    }
    if (!feed_) {
        if (!start_->poll(now)) {
            return false;
        }
        // The leader knows whether the purged log had anything for an inbox.
        if (start_->error() &&
            (start_->error()->reason != EndReason::kLogPurged || start_->from() == 0 ||
                !sequencer::GatewayFeed::takes_inbox(options_.reads, *writer_.opening()))) {
            return fail_to_resume();
        }
        begin_reading(options_.reads);
    }
    take_inbox_if_overdue(now);
    const bool has_feed = feed_->await(now);
    if (feed_->error()) {
        writer_.end(*feed_->error());
    }
    if (has_feed && start_->error() && !feed_->is_live()) {
        return fail_to_resume();
    }
    if (has_feed) {
        writer_.set_max_length(sequencer::max_length_in_log(feed_->term_length()));
        writer_.confirm();
        read_at_ = now;
    } else if (now >= show_at_) {
        tell_leader(now);
    }
    return has_feed;
}

bool Gateway::Core::fail_to_resume() {
    writer_.end(
        {start_->error()->reason, "'" + options_.name + "' cannot resume: " + start_->error()->message});
    return false;
}

void Gateway::Core::begin_reading(Reads reads) {
    options_.reads = reads;
    feed_.emplace(client_, visitor_, options_, writer_, *start_, owner_.on_long_answer).want(receipts_);
}

void Gateway::Core::want(sequencer::Receipts receipts) {
    receipts_ = receipts;
    if (feed_) {
        feed_->want(receipts);
    }
}

void Gateway::Core::take_inbox_if_overdue(Instant now) {
    if (!writer_.is_open() ||
        std::exchange(awaits_feed_in_term_, writer_.leader_term()) != writer_.leader_term()) {
        awaits_feed_since_ = now;
        if (!std::exchange(why_inbox_, {}).empty()) {
            begin_reading(Reads::kFeed);  // The inbox has not come either, so the leader was at fault.
        }
        return;
    }
    if (!can_take_inbox() ||
        now - awaits_feed_since_ < std::min(kFeedTimeout, options_.sequencer.connect_timeout / 2)) {
        return;
    }
    const std::string lack = client::own_lack_of_space(client_.counters());
    why_inbox_ =
        "'" + options_.name +
        "' reads its inbox, and misses what other gateways send to everybody from index " +
        std::to_string(start_->from() != 0 ? start_->from() : writer_.opening()->index) + " on, because " +
        (!lack.empty()
                ? lack
                : "the log's feed does not arrive: check `fulmar status` and the members' feed ports") +
        "; set `reads` if the inbox is enough";
    begin_reading(Reads::kInboxAndPublished);
}

std::string Gateway::Core::step() const {
    if (feed_) {
        return (feed_->reads_feed() ? "the log's feed, which members send to "
                                    : "its inbox, which the leader sends to ") +
               options_.sequencer.channel;
    }
    return start_ ? start_->step() : std::string(writer_.step());
}

std::string Gateway::Core::lack_of_space() const {
    const std::string lack = client::own_lack_of_space(client_.counters());
    if (lack.empty()) {
        return {};
    }
    return "'" + writer_.shown_name() + "' cannot open, because " + lack +
           (feed_ && feed_->reads_feed() ? "; a gateway that reads only its inbox needs far less" : "");
}

SendResult Gateway::Core::send(std::span<const std::byte> message) {
    if (error()) {
        return SendResult::closed();
    }
    if (message.size() > writer_.max_length()) {
        return SendResult::bad_length();
    }
    if (outbox_.size() >= kOpenMessagesMax || outbox_.bytes() >= kOpenBytesMax) {
        return SendResult::back_pressured();
    }
    const std::uint64_t number = outbox_.add(message, writer_.recipient(), 0);
    unsent_bytes_ += sequencer::length_in_batch(message.size());
    if (unsent_bytes_ >= kUnsentMax) {
        unsent_bytes_ = 0;
        (void)writer_.send(false);
    }
    return SendResult::taken(number);
}

int Gateway::Core::poll(Instant now, const Handler& handler) {
    FULMAR_SIM_ASSERT(error() || (feed_ && counters_), "a gateway is polled only after it has opened");
    int work = writer_.poll(now, !error() && feed_->is_full() ? 0 : kMessagesPerPoll);
    if (error()) {
        return work;
    }
    const int read = feed_->poll(now, handler, kMessagesPerPoll);
    work += read;
    // A member that is cut off has a live feed too, but without ticks.
    read_at_ = read > 0 ? now : read_at_;
    counters_->on_round(now, read > 0 ? client_.now() : now, feed_->inbox().handled(),
        feed_->is_live() && read < kMessagesPerPoll && now - read_at_ < sequencer::ClusterWait::kLong);
    if (feed_->error()) {
        writer_.end(*feed_->error());
    }
    FULMAR_SIM_ASSERT(outbox_.size() <= kOpenMessagesMax, "send() bounds the outbox");
    outbox_.release(std::max(feed_->inbox().sequenced(), writer_.sequenced()), feed_->needed_from());
    counters_->set_waiting(outbox_.size());
    // A complaint is withdrawn at once, since the program may be about to end.
    if (now >= show_at_ || (read > 0 && has_complained_)) [[unlikely]] {
        show(now);
    }
    return work + flush();
}

void Gateway::Core::show(Instant now) {
    const sequencer::Inbox& inbox = feed_->inbox();
    trouble_counter_.update(now, {inbox.sequenced(), inbox.refused(), inbox.why_refused(),
                                     open_messages() == 0 ? 0 : outbox_.first()});
    tell_leader(now);
    if (outbox_.kept_bytes() > kOpenBytesMax) {
        outbox_.release(0);  // The handler is far behind, so it gets these messages from the log.
    }
    // A cluster that commits nothing has a silent feed too, and the inbox would not help there.
    if (silent_intervals_ >= kSilentIntervalsMax && can_take_inbox() &&
        (writer_.sequenced() > inbox.sequenced() || !client::own_lack_of_space(client_.counters()).empty())) {
        writer_.end({EndReason::kTimedOut, "'" + options_.name + "' no longer gets the log's feed"});
    }
}

void Gateway::Core::tell_leader(Instant now) {
    silent_intervals_ = read_at_ >= show_at_ - kShowInterval ? 0 : silent_intervals_ + 1;
    show_at_ = now + kShowInterval;
    const auto name_recipient = [this](auto& message) -> auto& {
        return message.template set<"application">(writer_.recipient());
    };
    if (silent_intervals_ >= kSilentIntervalsMax && feed_->reads_feed()) {
        has_complained_ = true;
        (void)writer_.send_control<sequencer::RecipientAndState>([&](auto& message) {
            name_recipient(message).template set<"lacksFrom">(feed_->inbox().handled() + 1);
        });
    } else if ((has_complained_ || owes_recipient(now)) &&
               writer_.send_control<sequencer::Recipient>(name_recipient)) {
        has_complained_ = false;
        told_at_ = now;
        told_term_ = writer_.leader_term();
    }
}

bool Gateway::Core::tell_refusals(std::uint32_t count, bool shares_name) {
    return writer_.send_control<sequencer::RecipientAndRefusals>([&](auto& message) {
        message.template set<"application">(writer_.recipient())
            .template set<"refused">(count)
            .template set<"sharesName">(static_cast<std::uint8_t>(shares_name));
    });
}

bool Gateway::Core::owes_recipient(Instant now) const {
    return writer_.is_open() && open_messages() == 0 && writer_.recipient() != kEverybody &&
           (feed_->reads_feed() || writer_.leader_term() != told_term_ ||
               now - told_at_ >= kRecipientInterval);
}

Instant Gateway::Core::next_due(Instant now) const {
    if (outbox_.next() != first_unflushed_ || feed_->is_full()) {
        return now;
    }
    if (!feed_->reads_feed() && feed_->is_live() && writer_.is_idle()) {
        return now + kIdleLook;
    }
    return earlier(writer_.next_due(now), base::next_look(now, feed_->is_live()));
}

int Gateway::Core::flush() {
    first_unflushed_ = outbox_.next();
    unsent_bytes_ = 0;
    return writer_.send(true);
}

void Gateway::Core::pause(Waiter& waiter) {
    if (!client_.wait_step()) {
        waiter.idle(0, client_.now() + base::kUnsteadyLook);
    }
}

/// Only the feed tells a refusal from an entry into the order.
void Gateway::Core::await_delivery() {
    std::uint64_t refused = 0;
    std::string why;
    const Handler note_refusal = [&](const Sequenced& message) {
        if (message.is_refused && message.index > writer_.opening()->index && refused++ == 0) {
            why = std::to_string(message.sequence) + ": " + std::string(message.text());
        }
    };
    const auto is_waiting = [this] { return !error() && feed_->inbox().sequenced() + 1 < outbox_.next(); };
    const auto progress = [this] { return feed_->inbox().sequenced() + writer_.sequenced(); };
    if (outbox_.size() > 0 && is_waiting() && (flush(), client_.check_may_wait())) {
        Waiter waiter(client_);
        for (Instant progress_at = client_.now();
             is_waiting() && client_.now() - progress_at < kDeliveryTimeout;) {
            const std::uint64_t before = progress();
            if (poll(client_.now(), note_refusal) == 0) {
                pause(waiter);
            }
            progress_at = progress() != before || writer_.queue().awaits_turn(client_.now()) ? client_.now()
                                                                                             : progress_at;
        }
    }
    const ErrorHandler tell = options_.sequencer.on_error ? options_.sequencer.on_error : owner_.on_left;
    if (refused > 0 && tell) {
        tell({ErrorCode::kGeneric, "'" + options_.name + "' closes, and " + std::to_string(refused) +
                                       " of its messages were refused, first number " + why});
    }
    if (outbox_.size() > 0 && tell) {
        tell({ErrorCode::kGeneric,
            "'" + options_.name + "' closes, and its messages from number " +
                std::to_string(outbox_.first()) +
                " on may not be in the order: the next gateway of this name learns that from previous()"});
    }
}

Result<Done, Ending> Gateway::Core::await_opening() {
    FULMAR_TRY_VOID(client_.check_may_wait());
    const Duration timeout = options_.sequencer.connect_timeout;
    const Instant deadline = client_.now() + timeout;
    Waiter waiter(client_);
    while (!begin(client_.now())) {
        if (client_.is_closed()) {
            return Unexpected{sequencer::without_driver(client_)};
        }
        if (error()) {
            return Unexpected{Ending(writer_.end_reason(), *error())};
        }
        if (client_.now() >= deadline) {
            std::string why = lack_of_space();
            if (why.empty()) {
                why = "the gateway did not open within " + std::to_string(timeout.ns / 1'000'000) +
                      " ms: it was waiting for " + step() + connecting::refusal_during(client_, timeout);
            }
            return Unexpected{Ending(EndReason::kTimedOut, why)};
        }
        pause(waiter);
    }
    FULMAR_ASSERT(writer_.opening().has_value(), "an open gateway has an id");
    // The confirmation tells the log that this opening has succeeded, so it must not fail from here on. If
    // the log is slow to acknowledge, poll() keeps sending the confirmation.
    while (!writer_.is_confirmed() && !error() && client_.now() < deadline) {
        pause(waiter);
        (void)writer_.poll(client_.now());
    }
    return Done{};
}

Gateway::Gateway(std::unique_ptr<Core> core) : core_(std::move(core)) {}
Gateway::~Gateway() {
    client::leave_if_inherited(core_);
    try {
        if (core_) {
            core_->await_delivery();
        }
    } catch (...) {  // NOLINT(bugprone-empty-catch): a user's callback must not end the process from here
    }
}

const Gateway::Previous& Gateway::previous() const {
    return core_->previous();
}
const std::optional<Gateway::Survived>& Gateway::survived() const {
    return core_->survived();
}
Bookmark Gateway::bookmark() const {
    return core_->bookmark();
}
SourceId Gateway::id() const {
    return core_->writer().opening()->id;
}
SendResult Gateway::send(std::span<const std::byte> message) {
    return core_->send(message);
}
void Gateway::flush() {
    (void)core_->flush();
}
std::size_t Gateway::max_length() const {
    return core_->writer().max_length();
}
int Gateway::poll(Instant now, const Handler& handler) {
    return core_->poll(now, handler);
}
Instant Gateway::next_due(Instant now) const {
    return core_->next_due(now);
}
std::uint64_t Gateway::open_messages() const {
    return core_->open_messages();
}
const std::optional<Error>& Gateway::error() const {
    return core_->error();
}
EndReason Gateway::end_reason() const {
    return core_->writer().end_reason();
}

}  // namespace fulmar
