#include "archive_client/topic_writing.h"

#include "base/assert.h"
#include "base/looks.h"
#include "client/inherited.h"
#include "client/offer_again.h"
#include "fulmar/waiter.h"
#include "wire/frame.h"

namespace fulmar::archive_client {
namespace {

/// A new writer waits so long for its run, so that its first offer succeeds.
constexpr Duration kFirstRunWait = seconds(1);
/// A writer asks whether its messages are durable after so many bytes, so that its copies stay few.
constexpr std::int64_t kConfirmationLength = 1 << 20;
/// A close gives up after so long without progress.
constexpr Duration kClosePatience = seconds(5);

}  // namespace

TopicWriting::TopicWriting(
    Client& client, std::string name, const TopicOptions& options, TopicLink::Connect connect)
    : on_error_(options.on_error),
      link_(client, std::move(name), options.archive, std::move(connect), options.on_error, *this) {}

TopicQuestion TopicWriting::question() const {
    TopicQuestion question{.purpose = archive::TopicPurpose::kWrite,
        .topic_id = link_.topic().id,
        .next_run = next_run_,
        .witness = witness_,
        .writer_id = id_};
    if (last_run_) {
        question.runs = {*last_run_};
    }
    if (open_run_) {
        question.awaited_run = awaited_ > durable_ ? *open_run_ : -1;
        question.awaited_position = awaited_;
    }
    return question;
}

Status TopicWriting::publish() {
    const TopicSummary& topic = link_.topic().summary;
    if (!channel_.empty() && !topic.channel.empty() &&
        (topic.channel != channel_ || topic.stream_id != stream_id_)) {
        return fail(ErrorCode::kGeneric, "it has moved to the stream " + std::to_string(topic.stream_id) +
                                             " of " + topic.channel + ": open the writer again");
    }
    if (channel_.empty()) {
        if (topic.channel.empty()) {
            return fail(ErrorCode::kGeneric,
                "it has left the archive's table `topics`, so it is not recorded: add it again");
        }
        channel_ = topic.channel;
        stream_id_ = topic.stream_id;
        FULMAR_TRY(uri, config::ChannelUri::parse(channel_));
        if (!topic.is_remote && uri.media() == config::Media::kUdp && !uri.find("ssc")) {
            uri.set("ssc", "true");  // The archive's spy is subscriber enough.
        }
        id_ = link_.topic().writer_id;
        if (id_ != 0) {
            set_ids(uri, 0);
        }
        if (!topic.is_remote && !link_.is_local()) {
            link_.tell(
                "its archive records only publishers on its own driver, unless the topic has `remote = true`");
        }
        return publication_.ask(link_.client(), uri.text(), stream_id_);
    }
    return Done{};
}

void TopicWriting::follow(const archive::RunFacts& run) {
    if (run.join > durable_ && offered_ > durable_) {
        // One error covers all losses since the last flush.
        lost_from_ = loss_ ? lost_from_ : durable_;
        const std::string text = "messages that lie wholly or partly between the positions " +
                                 std::to_string(lost_from_) + " and " +
                                 std::to_string(std::min(run.join, offered_)) +
                                 (loss_ ? " were not all recorded" : " were not recorded") +
                                 ", because the archive was away or failed: send them again";
        loss_ = Error{ErrorCode::kGeneric, link_.about(text)};
        link_.tell(text);
    }
    durable_ = std::max(durable_, run.end);
    unconfirmed_.confirm(durable_);
}

void TopicWriting::set_ids(config::ChannelUri& uri, std::int64_t position) const {
    const std::int64_t term_length = publication_ != nullptr ? publication_->term_length() : INT64_MAX;
    uri.set("session-id", std::to_string(archive::writer_session_id(link_.topic().id, id_)));
    uri.set("init-term-id", std::to_string(id_));
    uri.set("term-id", std::to_string(static_cast<std::int32_t>(id_ + position / term_length)));
    uri.set("term-offset", std::to_string(position % term_length));
}

Status TopicWriting::begin_resend(const archive::Resend& wanted) {
    resending_ = {};
    resend_ = wanted;
    if (wanted.stream_id == 0) {
        return Done{};
    }
    // The same lengths give each message its former position.
    FULMAR_TRY(uri, config::ChannelUri::parse(link_.topic().summary.is_remote ? channel_ : "aeron:ipc"));
    uri.set("term-length", std::to_string(publication_->term_length()));
    uri.set("mtu", std::to_string(publication_->max_payload_length() + wire::kDataHeaderLength));
    const auto first = unconfirmed_.after(durable_);
    set_ids(uri, std::min(first ? first->begin : offered_, wanted.until));
    return resending_.ask(link_.client(), uri.text(), wanted.stream_id);
}

void TopicWriting::resend() {
    // The driver refuses the stream's ids while an earlier attempt lingers. The next answer begins another.
    if (const Status looked = resending_.look(); !looked) {
        link_.tell(
            "it cannot send again what the archive has lost, and keeps trying: " + looked.error().message);
        (void)begin_resend({});
    }
    while (resending_ != nullptr && resending_->position() < resend_.until && resend_next()) {
    }
}

bool TopicWriting::resend_next() {
    const std::int64_t position = resending_->position();
    const auto message = unconfirmed_.after(position);
    // An offer that was refused may have ended a term, in which the next message would have had room.
    const std::int64_t term_length = resending_->term_length();
    const std::int64_t term = (message ? message->end - 1 : publication_->position()) / term_length;
    if (const std::int64_t rest = term * term_length - position; rest > 0) {
        const auto length =
            std::min<std::int64_t>(rest - wire::kDataHeaderLength, resending_->max_message_length());
        return client::offer_again([&] {
            return resending_->append_padding(static_cast<std::int32_t>(length));
        }).is_ok();
    }
    if (!message) {
        return false;
    }
    const OfferResult result = client::offer_again([&] { return resending_->offer(message->bytes); });
    FULMAR_ASSERT(
        !result || result.position() == message->end, "a message that is sent again keeps its position");
    return result.is_ok();
}

void TopicWriting::await_durable() {
    if (awaited_ <= durable_ && offered_ > durable_) {
        awaited_ = offered_;
        link_.ask_again(false);
    }
}

void TopicWriting::on_lost() {
    is_followed_ = false;
    (void)begin_resend({});
}

void TopicWriting::on_answer() {
    const archive::TopicState& topic = link_.topic();
    if (const Status published = publish(); !published) {
        return link_.end(published.error());
    }
    // The publication's first run may be in this answer, so no run is passed before its ids are known.
    if (publication_ == nullptr) {
        next_run_ = std::exchange(has_next_run_, true) ? next_run_ : topic.next_run;
        witness_ = next_run_ == topic.next_run ? topic.witness : witness_;
        return;
    }
    open_run_.reset();
    is_followed_ = true;
    next_run_ = std::max(next_run_, topic.next_run);
    witness_ = next_run_ == topic.next_run ? topic.witness : 0;
    for (const auto& [number, run] : topic.runs) {
        const bool is_new = number >= next_run_;
        witness_ = is_new ? run.witness() : witness_;
        next_run_ = std::max(next_run_, number + 1);
        if (run.session_id == publication_->session_id() &&
            run.initial_term_id == publication_->initial_term_id()) {
            const std::int64_t stored = is_new ? run.entry : std::max(run.entry, run.end);
            if (stored < durable_ && (!is_new || run.entry < run.join) &&
                std::exchange(lacked_from_, stored) != stored) {
                loss_ = Error{ErrorCode::kGeneric,
                    link_.about("the archive lacks messages between the positions " + std::to_string(stored) +
                                " and " + std::to_string(durable_) +
                                " that were durable, as after a restore: send them again")};
            }
            follow(run);
            last_run_ = number;
            open_run_ = run.is_open() ? std::optional(number) : std::nullopt;
        }
    }
    if (open_run_ || !topic.summary.is_recorded) {
        ready_at_ = {};
    }
    // Runs that it has not seen yet may have more of its stream.
    if (topic.resend.stream_id != resend_.stream_id && next_run_ >= topic.run_count) {
        if (const Status begun = begin_resend(topic.resend); !begun) {
            return link_.end(begun.error());
        }
    }
    link_.ask_again(next_run_ < topic.run_count);
}

void TopicWriting::poll() {
    if (publication_ == nullptr && !link_.error()) {
        if (const Status looked = publication_.look(); !looked) {
            link_.end(looked.error());
        } else if (publication_ != nullptr) {
            ready_at_ = link_.client().now() + kFirstRunWait;
            link_.ask_again(true);
        }
    }
    link_.poll(link_.client().now());
    if (resend_.stream_id != 0 && !link_.error()) {
        resend();
    }
}

}  // namespace fulmar::archive_client

namespace fulmar {

TopicWriter::TopicWriter(std::unique_ptr<Core> writing) : writing_(std::move(writing)) {}

TopicWriter::~TopicWriter() {
    client::leave_if_inherited(writing_);
    if (writing_ == nullptr || !writing_->must_close_) {
        return;
    }
    if (const Status closed = close(); !closed) {
        writing_->on_error_({ErrorCode::kGeneric,
            closed.error().message + "; see \"A close reports what is left\" in CHANGELOG.md"});
    }
}

Status TopicWriter::close() {
    archive_client::TopicWriting& own = *writing_;
    Client& client = own.client();
    std::optional<Waiter> waiter;
    std::pair<std::int64_t, std::int64_t> reached;
    for (Instant deadline = client.now() + archive_client::kClosePatience;
         own.durable_ < own.offered_ && !error() && client.check_may_wait() && client.now() < deadline;) {
        own.await_durable();
        own.poll();
        const std::pair progress{own.durable_, own.resending_ != nullptr ? own.resending_->position() : 0};
        if (progress > reached) {
            reached = progress;
            deadline = client.now() + archive_client::kClosePatience;
        } else if (!client.wait_step()) {
            (waiter ? *waiter : waiter.emplace(client)).idle(0, earlier(deadline, next_due(client.now())));
        }
    }
    std::optional<Error> left = std::exchange(own.loss_, std::nullopt);
    if (own.durable_ < own.offered_ && !own.is_closed_) {
        left = Error{ErrorCode::kGeneric, obstacle() + "; the writer is closed, and its last " +
                                              std::to_string(own.offered_ - own.durable_) +
                                              " bytes may be lost" + (left ? "; " + left->message : "")};
    }
    own.is_closed_ = true;
    own.link_.close();
    if (own.publication_ != nullptr) {
        own.publication_->close();
    }
    return left ? Status(Unexpected{*left}) : Done{};
}

OfferResult TopicWriter::offer(std::span<const std::byte> message) {
    archive_client::TopicWriting& own = *writing_;
    if (!own.open_run_ || own.link_.has_news() || own.resend_.stream_id != 0) [[unlikely]] {
        own.poll();
        if (!own.is_recorded() || error()) {
            return OfferResult(error() ? OfferResult::kClosed : OfferResult::kNotConnected);
        }
    }
    if (own.id_ != 0 && own.offered_ - own.durable_ >= archive_client::kConfirmationLength) {
        own.await_durable();
        if (own.offered_ - own.durable_ >= archive_client::Unconfirmed::kLengthMax) {
            own.poll();
            return OfferResult(OfferResult::kBackPressured);
        }
    }
    const OfferResult result = client::offer_again([&] { return own.publication_->offer(message); });
    if (result) [[likely]] {
        own.offered_ = result.position();
        if (own.id_ != 0) {
            own.unconfirmed_.add(message, own.offered_);
        }
    } else {
        own.poll();
    }
    return result;
}

Result<bool> TopicWriter::poll_flush() {
    archive_client::TopicWriting& own = *writing_;
    own.await_durable();
    own.poll();
    if (own.loss_) {
        return Unexpected{*std::exchange(own.loss_, std::nullopt)};
    }
    if (own.offered_ > 0 && error()) {
        return Unexpected{*error()};
    }
    // A restore may have removed what was durable, and only the archive can tell.
    return own.offered_ == 0 || (own.durable_ >= own.offered_ && own.link_.is_fresh());
}

void TopicWriter::poll() {
    writing_->poll();
}

Instant TopicWriter::next_due(Instant now) const {
    const archive_client::TopicLink& link = writing_->link_;
    return link.is_connecting()
               ? now + milliseconds(2)
               : base::next_look(
                     now, (link.is_steady() && writing_->resend_.stream_id == 0) || !link.has_session());
}

bool TopicWriter::is_ready() const {
    return writing_->client().now() >= writing_->ready_at_;
}

std::int64_t TopicWriter::durable_position() const {
    return writing_->durable_;
}

const ExclusivePublication* TopicWriter::publication() const {
    return writing_->publication_.get();
}

const std::optional<Error>& TopicWriter::error() const {
    return writing_->link_.error();
}

std::string TopicWriter::obstacle() const {
    const archive_client::TopicWriting& own = *writing_;
    const std::string how_far = "; it is durable up to the position " + std::to_string(own.durable_) +
                                " of " + std::to_string(own.offered_);
    if (own.link_.archive() == nullptr) {
        return own.link_.obstacle() + (own.offered_ > 0 ? how_far : "");
    }
    if (own.is_recorded()) {
        return own.link_.about("the archive or a subscriber is behind" + how_far);
    }
    return own.link_.about(
        (own.link_.topic().summary.is_recorded
                ? "the archive has not begun to record this writer: check that it can be reached on " +
                      own.channel_
                : "the archive does not record it now: `fulmar errors` on its machine says why") +
        how_far);
}

}  // namespace fulmar
