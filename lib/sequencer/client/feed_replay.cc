#include "sequencer/client/feed_replay.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/plant.h"
#include "cluster/tagged_request.h"
#include "config/channel_uri.h"
#include "sequencer/client/feed_timing.h"
#include "sequencer/order/feed.h"
#include "sequencer/order/schema.h"

namespace fulmar::sequencer {
namespace {

constexpr Duration kListenRetry = seconds(1);
/// Each member is asked this often before the reader concludes that the log is purged.
constexpr std::size_t kAttemptsPerMember = 3;
constexpr std::size_t kRequestMax = 512;
/// The limit for earlier requests that stay open. Each one costs its member a log buffer until it is stopped.
constexpr std::size_t kEarlierMax = 3;

/// Most replays are short, and some are abandoned. A sparse log saves the driver from filling three terms
/// before each one can start.
config::ChannelUri sparse_by_default(config::ChannelUri channel) {
    if (!channel.find("sparse")) {
        channel.set("sparse", "true");
    }
    return channel;
}

}  // namespace

FeedReplay::FeedReplay(Client& client, config::ChannelUri own,
    std::unique_ptr<cluster_client::Ingress> ingress, std::uint64_t seed)
    : client_(client),
      caller_(client, sparse_by_default(std::move(own))),
      ingress_(std::move(ingress)),
      random_(seed, 37),
      current_{static_cast<std::size_t>(random_.below(ingress_->members().size())), 0} {}

std::optional<Duration> FeedReplay::poll(Instant now) {
    ingress_->poll(now);
    if (address_.empty() && now >= retry_at_) {
        if (const Status status = listen(); !status) {
            driver_error_ = status.error().message;
            retry_at_ = now + kListenRetry;
        }
    }
    if (subscription_ != nullptr) {
        ingress_->poll_calls(
            caller_, *subscription_, now, is_requested() && current_.sent_at && !has_started());
        discard_abandoned();
    }
    if (login_ && login_->poll(now, is_requested() && !has_started())) {
        resend_at_ = {};
    }
    if (!is_requested()) {
        FULMAR_SIM_ASSERT(earlier_.empty(), "earlier requests end with the current one");
        return std::nullopt;
    }
    if (!has_started()) {
        adopt_earlier();
    }
    const std::optional<Duration> elapsed = check_image(now);
    if (!has_started() && now > resend_at_) {
        if (!current_.sent_at) {
            // No member knows this request yet, so any of them may get it.
            current_.member = preferred_member().value_or(next_member());
        }
        send_request(now);
    }
    return elapsed;
}

Status FeedReplay::listen() {
    if (!subscription_.is_asked()) {
        FULMAR_TRY_VOID(subscription_.ask(client_, caller_.channel_to_subscribe().text(), kFeedStreamId));
    }
    FULMAR_TRY_VOID(subscription_.look());
    if (subscription_ != nullptr) {
        FULMAR_TRY(is_known, caller_.await_address(*subscription_));
        address_ = is_known ? caller_.endpoint() : "";
    }
    return Done{};
}

/// Drains abandoned replays. The driver keeps an image and its memory until the reader has reached its end.
void FeedReplay::discard_abandoned() {
    for (Image* image : subscription_->images()) {
        const std::int32_t session_id = image->session_id();
        const bool is_wanted =
            session_id == current_.session_id ||
            std::ranges::find(earlier_, session_id, &Request::session_id) != earlier_.end();
        if (is_wanted || image->block_poll([](auto&&...) {}, image->term_length()) == 0) {
            continue;
        }
        // The first request to stop may have been lost. On a fixed port the replay may be another reader's.
        if (caller_.own().find("endpoint").value_or("").ends_with(":0")) {
            for (std::size_t member = 0; member < ingress_->members().size(); ++member) {
                send_stop({member, session_id});
            }
        }
    }
}

/// Switches to whichever replay starts first. A busy machine may take longer to set up a stream than the
/// reader waits for a member.
void FeedReplay::adopt_earlier() {
    if (image() != nullptr) {
        return stop_earlier();
    }
    const auto started = std::ranges::find_if(
        earlier_, [this](const Request& request) { return image_of(request) != nullptr; });
    if (started != earlier_.end()) {
        std::swap(current_, *started);
        stop_earlier();
    }
}

std::optional<Duration> FeedReplay::check_image(Instant now) {
    const Image* image = this->image();
    if (image == nullptr) {
        has_failed_ = has_failed_ || has_started();
        return std::nullopt;
    }
    if (image->join_position() > position_) {
        log_begin_ = std::min(log_begin_.value_or(INT64_MAX), image->join_position());
        has_failed_ = true;
    }
    if (has_started()) {
        return std::nullopt;
    }
    started_at_ = now;
    return now - current_.sent_at.value_or(now);
}

Image* FeedReplay::image() {
    return image_of(current_);
}

Image* FeedReplay::image_of(const Request& request) {
    Image* image = request.session_id != 0 && subscription_ != nullptr
                       ? subscription_->image_by_session_id(request.session_id)
                       : nullptr;
    return image != nullptr && !image->is_closed() ? image : nullptr;
}

void FeedReplay::request(std::int64_t position, Instant now) {
    FULMAR_ASSERT(!is_requested() || position >= position_, "a reader never goes back");
    if (is_requested() && !has_started() && earlier_.size() < kEarlierMax) {
        earlier_.push_back(current_);
    } else {
        send_stop(current_);
    }
    ++attempts_;
    current_.member = preferred_member().value_or(has_delivered_ ? current_.member : next_member());
    has_delivered_ = false;
    current_.session_id = -1 - static_cast<std::int32_t>(random_.below(-kReplaySessionIdMin));
    position_ = position;
    current_.sent_at.reset();
    started_at_.reset();
    has_failed_ = false;
    FULMAR_ASSERT(current_.session_id < 0 && current_.session_id >= kReplaySessionIdMin,
        "a replay's session id is in the range for replays");
    send_request(now);
}

void FeedReplay::learn(std::vector<cluster_client::MemberEndpoint> members) {
    present_ = std::move(members);
    (void)ingress_->learn(cluster_client::endpoints_text(present_));
}

/// A removed member cannot bring back purged log. Its replay only waits at the end of what it has.
bool FeedReplay::may_ask(const cluster_client::IngressMember& member) const {
    return !log_begin_ || present_.empty() ||
           std::ranges::count(present_, member.id, &cluster_client::MemberEndpoint::member_id) > 0;
}

std::optional<std::size_t> FeedReplay::preferred_member() const {
    const auto& members = ingress_->members();
    for (std::size_t i = 0; i < members.size() && attempts_ <= 1; ++i) {
        if (members[i]->id == preferred_ && members[i]->is_connected()) {
            return i;
        }
    }
    return std::nullopt;
}

/// The next member that is connected.
std::size_t FeedReplay::next_member() const {
    const auto& members = ingress_->members();
    for (std::size_t i = 1; i < members.size(); ++i) {
        const std::size_t other = (current_.member + i) % members.size();
        if (members[other]->is_connected() && may_ask(*members[other])) {
            return other;
        }
    }
    return members[current_.member]->is_connected() ? current_.member
                                                    : (current_.member + 1) % members.size();
}

void FeedReplay::send_request(Instant now) {
    FULMAR_ASSERT(is_requested() && !has_started(), "only an unanswered request is sent");
    resend_at_ = now + FeedTiming::kResendInterval;
    cluster_client::IngressMember& member = *ingress_->members()[current_.member];
    if (!member.is_connected() || address_.empty()) {
        ingress_->renew(member, now);
        return;
    }
    std::array<std::byte, kRequestMax> buffer;
    sbe::Encoder<ReplayRequest> message(buffer);
    message.set<"position">(position_).set<"sessionId">(current_.session_id);
    message.data<"channel">("aeron:udp?endpoint=" + address_);
    if (const auto encoded = message.finish()) {
        const auto ticket = login_ ? login_->ticket(current_.member) : std::span<const std::byte>();
        const auto tagged = cluster::with_call_tag<ReplayRequest>(*encoded, caller_.tag());
        const std::array<std::span<const std::byte>, 2> pieces{tagged, ticket};
        if (cluster_client::offer(*member.publication, pieces).is_ok() && !current_.sent_at) {
            current_.sent_at = now;
        }
    }
}

void FeedReplay::stop() {
    stop_earlier();
    send_stop(current_);
    current_.session_id = 0;
}

void FeedReplay::stop_earlier() {
    for (const Request& request : earlier_) {
        send_stop(request);
    }
    earlier_.clear();
}

void FeedReplay::send_stop(const Request& request) {
    if (request.session_id != 0) {
        (void)ingress_->members()[request.member]->tell<ReplayStop>(
            [&request](auto& stop) { stop.template set<"sessionId">(request.session_id); });
    }
}

std::optional<std::int64_t> FeedReplay::purged_until() const {
    const auto asked = static_cast<std::size_t>(
        std::ranges::count_if(ingress_->members(), [this](const auto& each) { return may_ask(*each); }));
    return attempts_ > kAttemptsPerMember * asked ? log_begin_ : std::nullopt;
}

}  // namespace fulmar::sequencer
