#include "sequencer/client/feed_replay.h"

#include <algorithm>
#include <array>
#include <utility>

#include "client/wildcard_port.h"
#include "config/channel_uri.h"
#include "sequencer/order/feed.h"
#include "sequencer/order/schema.h"

namespace fulmar::sequencer {
namespace {

constexpr Duration kListenAgain = seconds(1);
/// Questions get lost.
constexpr Duration kAskAgain = milliseconds(20);
/// Of every member, before what some say is taken for what all would.
constexpr std::size_t kTriesPerMember = 3;
constexpr std::size_t kRequestMax = 1024;
/// That may answer at the same time. Each costs its member a log until it is told to stop.
constexpr std::size_t kEarlierMax = 3;

}  // namespace

FeedReplay::FeedReplay(Client& client, config::ChannelUri own,
    std::unique_ptr<cluster_client::Ingress> ingress, std::uint64_t seed)
    : client_(client),
      own_(std::move(own)),
      ingress_(std::move(ingress)),
      draws_(seed, 37),
      asked_{static_cast<std::size_t>(draws_.below(ingress_->members().size())), 0} {}

void FeedReplay::poll(Instant now) {
    ingress_->poll(now);
    if (subscription_ == nullptr && now >= retry_at_) {
        Status status =
            subscription_.is_asked() ? Done{} : subscription_.ask(client_, own_.text(), kFeedStreamId);
        status = status ? subscription_.look() : status;
        if (!status) {
            trouble_ = status.error().message;
            retry_at_ = now + kListenAgain;
        }
    }
    if (subscription_ != nullptr && address_.empty()) {
        if (const auto resolved = client::resolve_port(own_, *subscription_)) {
            address_ = std::string(*config::ChannelUri::parse(*resolved)->find("endpoint"));
        }
    }
    if (subscription_ != nullptr) {
        discard_abandoned();
    }
    if (!is_asked()) {
        return;
    }
    if (!has_image_) {
        look_at_earlier();
    }
    look_at_image();
    if (!has_image_ && now - sent_at_ > kAskAgain) {
        send_request(now);
    }
}

/// A driver keeps an image and its memory until the reader has reached its end.
void FeedReplay::discard_abandoned() {
    for (Image* image : subscription_->images()) {
        const std::int32_t session_id = image->session_id();
        const bool is_wanted = session_id == asked_.session_id ||
                               std::ranges::find(earlier_, session_id, &Asked::session_id) != earlier_.end();
        if (is_wanted || image->block_poll([](auto&&...) {}, image->term_length()) == 0) {
            continue;
        }
        // The first request to stop may have been lost. On a fixed port the replay may be another reader's.
        if (own_.find("endpoint").value_or("").ends_with(":0")) {
            for (std::size_t member = 0; member < ingress_->members().size(); ++member) {
                send_stop({member, session_id});
            }
        }
    }
}

/// Reads whichever replay begins first. A busy machine may need longer to set up a stream than the reader
/// waits for a member.
void FeedReplay::look_at_earlier() {
    if (image() != nullptr) {
        return stop_earlier();
    }
    const auto begun =
        std::ranges::find_if(earlier_, [this](const Asked& asked) { return image_of(asked) != nullptr; });
    if (begun != earlier_.end()) {
        std::swap(asked_, *begun);
        stop_earlier();
    }
}

void FeedReplay::look_at_image() {
    const Image* image = this->image();
    if (image == nullptr) {
        is_in_vain_ = is_in_vain_ || has_image_;
        return;
    }
    has_image_ = true;
    if (image->join_position() > position_) {
        first_there_ = std::min(first_there_.value_or(INT64_MAX), image->join_position());
        is_in_vain_ = true;
    }
}

Image* FeedReplay::image() {
    return image_of(asked_);
}

Image* FeedReplay::image_of(const Asked& asked) {
    Image* image = asked.session_id != 0 && subscription_ != nullptr
                       ? subscription_->image_by_session_id(asked.session_id)
                       : nullptr;
    return image != nullptr && !image->is_closed() ? image : nullptr;
}

void FeedReplay::ask(std::int64_t position, Instant now) {
    if (is_asked() && !has_image_ && earlier_.size() < kEarlierMax) {
        earlier_.push_back(asked_);
    } else {
        send_stop(asked_);
    }
    asked_.member = has_helped_ ? asked_.member : another_member();
    has_helped_ = false;
    ++tries_;
    asked_.session_id = -1 - static_cast<std::int32_t>(draws_.below(-kReplaySessionIdMin));
    position_ = position;
    has_image_ = false;
    is_in_vain_ = false;
    asked_at_ = now;
    send_request(now);
}

/// The next one that is there.
std::size_t FeedReplay::another_member() const {
    const auto& members = ingress_->members();
    for (std::size_t i = 1; i < members.size(); ++i) {
        const std::size_t other = (asked_.member + i) % members.size();
        if (members[other]->is_connected()) {
            return other;
        }
    }
    return members[asked_.member]->is_connected() ? asked_.member : (asked_.member + 1) % members.size();
}

void FeedReplay::send_request(Instant now) {
    sent_at_ = now;
    cluster_client::IngressMember& member = *ingress_->members()[asked_.member];
    if (!member.is_connected() || address_.empty()) {
        ingress_->renew(member, now);
        return;
    }
    std::array<std::byte, kRequestMax> buffer;
    sbe::Encoder<ReplayRequest> request(buffer);
    request.set<"position">(position_).set<"sessionId">(asked_.session_id);
    request.data<"channel">("aeron:udp?endpoint=" + address_);
    if (const auto encoded = request.finish()) {
        const std::span<const std::byte> bytes = *encoded;
        (void)cluster_client::offer(*member.publication, {&bytes, 1});
    }
}

void FeedReplay::stop() {
    stop_earlier();
    send_stop(asked_);
    asked_.session_id = 0;
}

void FeedReplay::stop_earlier() {
    for (const Asked& asked : earlier_) {
        send_stop(asked);
    }
    earlier_.clear();
}

void FeedReplay::send_stop(const Asked& asked) {
    if (asked.session_id != 0) {
        (void)ingress_->members()[asked.member]->tell<ReplayStop>(
            [&asked](auto& stop) { stop.template set<"sessionId">(asked.session_id); });
    }
}

std::optional<std::int64_t> FeedReplay::gone_from() const {
    return tries_ > kTriesPerMember * ingress_->members().size() ? first_there_ : std::nullopt;
}

}  // namespace fulmar::sequencer
