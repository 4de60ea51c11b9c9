#include "sequencer/client/feed_live.h"

#include <algorithm>
#include <utility>

#include "base/plant.h"
#include "config/aliases.h"
#include "config/text.h"
#include "connecting/caller.h"
#include "fulmar/counters_reader.h"
#include "sequencer/order/feed.h"

namespace fulmar::sequencer {
namespace {

constexpr Duration kDriverRetry = seconds(1);
/// The time that a member may take to start sending to a new destination.
constexpr Duration kTimeToStart = milliseconds(100);

/// Members do not wait for readers, so these must be large enough for a burst.
constexpr std::string_view kBuffer = "4m";
constexpr std::string_view kWindow = "2m";

/// The channel of the live subscription. It keeps the reader's own parameters, such as rcv-wnd.
std::string live_channel(config::ChannelUri own, bool has_large_window, std::int64_t pass) {
    if (pass != 0) {
        own.set("gtag", std::to_string(pass));
    } else if (connecting::call_tag_of(own) != 0) {
        own.erase("gtag");
    }
    own.erase("endpoint");
    own.set("tether", "true");  // the driver must not reuse memory that a handler reads
    if (!own.find("so-rcvbuf")) {
        own.set("so-rcvbuf", std::string(kBuffer));
    }
    if (has_large_window && !own.find("rcv-wnd")) {
        own.set("rcv-wnd", std::string(kWindow));
    }
    if (!own.find("alias")) {
        own.set("alias", std::string(config::kFeedAlias));
    }
    own.set("cc", "static");  // A feed ignores windows.
    own.set("control-mode", "manual");
    own.set("session-id", std::to_string(kFeedSessionId));
    return own.text();
}

/// The reader's endpoint for the member with this index.
std::string own_endpoint(const config::ChannelUri& own, std::size_t index) {
    std::string endpoint(own.find("endpoint").value_or(""));
    const std::size_t colon = endpoint.rfind(':');
    const auto port = colon == std::string::npos
                          ? std::nullopt
                          : config::parse_int32(std::string_view(endpoint).substr(colon + 1));
    if (!port || *port == 0) {
        return endpoint;
    }
    return endpoint.substr(0, colon + 1) + std::to_string(*port + 1 + static_cast<std::int32_t>(index));
}

std::vector<std::string> endpoints_of(const std::vector<FeedLive::Feed>& feeds) {
    std::vector<std::string> endpoints;
    endpoints.reserve(feeds.size());
    for (const FeedLive::Feed& feed : feeds) {
        endpoints.push_back(feed.endpoint);
    }
    return endpoints;
}

}  // namespace

FeedLive::FeedLive(
    Client& client, const config::ChannelUri& own, const std::vector<Feed>& feeds, std::size_t first)
    : client_(client), own_(own), spy_(client, endpoints_of(feeds)), first_(first % feeds.size()) {
    for (const Feed& feed : feeds) {
        add(feed);
    }
    choose_members();
}

void FeedLive::add(const Feed& feed) {
    // A feed answers whoever asks, so a default channel need not name an address that the machine may lose.
    const std::string endpoint = connecting::call_tag_of(own_) != 0
                                     ? ""
                                     : "endpoint=" + own_endpoint(own_, destinations_.size()) + "|";
    destinations_.push_back({.member = feed.member,
        .channel = "aeron:udp?" + endpoint + "control=" + feed.endpoint + "|control-mode=dynamic",
        .feed = feed.endpoint});
}

void FeedLive::set_feeds(const std::vector<Feed>& feeds) {
    for (Destination& destination : destinations_) {
        destination.is_member = false;
    }
    for (const Feed& feed : feeds) {
        if (const auto known = std::ranges::find(destinations_, feed.endpoint, &Destination::feed);
            known != destinations_.end()) {
            known->member = feed.member;
            known->is_member = true;
        } else {
            add(feed);
        }
    }
    choose_members();
    close_unwanted_at_ = {};
}

/// Marks the feeds of a majority as wanted, or the one of keep_to().
void FeedLive::choose_members() {
    const auto is_only = [this](const Destination& each) { return each.is_member && each.member == only_; };
    if (only_ >= 0 && std::ranges::any_of(destinations_, is_only)) {
        for (Destination& destination : destinations_) {
            destination.is_wanted = is_only(destination);
        }
        return;
    }
    if (Destination* const leader = fallback()) {
        want_all();
        leader->is_wanted = leader->request != -1;
        return;
    }
    const auto members =
        static_cast<std::size_t>(std::ranges::count(destinations_, true, &Destination::is_member));
    std::size_t wanted = members / 2 + 1;
    const bool can_spare = wanted < members;
    const auto preferred = std::ranges::find_if(destinations_,
        [this](const Destination& each) { return each.is_member && each.member == preferred_; });
    if (preferred != destinations_.end()) {
        preferred->is_wanted = true;
        --wanted;
    }
    for (std::size_t i = 0; i < destinations_.size(); ++i) {
        Destination& destination = destinations_[(first_ + i) % destinations_.size()];
        if (preferred != destinations_.end() && &destination == &*preferred) {
            continue;
        }
        destination.is_wanted =
            destination.is_member && wanted > 0 && !(can_spare && destination.member == spared_);
        wanted -= destination.is_wanted ? 1 : 0;
    }
    FULMAR_ASSERT(wanted == 0, "the feeds of a majority are wanted");
}

FeedLive::Destination* FeedLive::fallback() {
    if (preferred_ < 0 || spared_ != preferred_ || only_ >= 0 ||
        std::ranges::count(destinations_, true, &Destination::is_member) != 3) {
        return nullptr;
    }
    const auto found = std::ranges::find_if(destinations_,
        [this](const Destination& each) { return each.is_member && each.member == preferred_; });
    return found != destinations_.end() ? &*found : nullptr;
}

/// The driver counts the feeds that arrive, and does not name them. So an open fallback is taken for one of
/// them.
void FeedLive::check_fallback(Instant now) {
    Destination* const leader = is_spying_ ? nullptr : fallback();
    if (leader == nullptr) {
        return;
    }
    const Image* image = image_from_network();
    const bool is_open = leader->request != -1;
    const bool has_both = image != nullptr && image->active_transport_count() >= (is_open ? 3 : 2);
    lacks_follower_since_ = has_both ? Instant::never() : earlier(lacks_follower_since_, now);
    const bool is_needed = !has_both && (is_open || now - lacks_follower_since_ > kTimeToStart);
    if (std::exchange(leader->is_wanted, is_needed) != is_needed) {
        close_unwanted_at_ = {};
    }
}

void FeedLive::keep_to(std::int32_t member) {
    if (member != only_) {
        only_ = member;
        choose_members();
        close_unwanted_at_ = {};
    }
}

void FeedLive::want_all() {
    for (Destination& destination : destinations_) {
        destination.is_wanted = destination.is_member;
    }
}

void FeedLive::single_out(std::int32_t spared, std::int32_t preferred) {
    if (spared != spared_ || preferred != preferred_) {
        spared_ = spared;
        preferred_ = preferred;
        choose_members();
        close_unwanted_at_ = {};
    }
}

void FeedLive::set_pass(std::optional<std::int64_t> pass) {
    if (std::exchange(pass_, pass) != pass) {
        close_network();
    }
}

void FeedLive::poll(Instant now, std::int64_t next) {
    spy_.poll(now);
    if (const Image* image = spy_.image(); image == nullptr) {
        is_spying_ = false;
    } else if (!is_spying_) {
        // The reader keeps the network image until it has reached the spied image, and for as long as the
        // local member lags the others.
        is_spying_ = (image->position() <= next && spy_.has_reached(next)) || image_from_network() == nullptr;
    }
    if (is_spying_) {
        return close_network();
    }
    if (subscription_ == nullptr) {
        if (now < retry_at_ || !pass_) {
            return;
        }
        Status status =
            subscription_.is_asked()
                ? Done{}
                : subscription_.ask(client_, live_channel(own_, has_large_window_, *pass_), kFeedStreamId);
        status = status ? subscription_.look() : status;
        if (!status && has_large_window_) {
            // The system may not allow socket buffers of that size.
            has_large_window_ = false;
        } else if (!status) {
            driver_error_ = status.error().message;
            retry_at_ = now + kDriverRetry;
        }
    }
    if (subscription_ != nullptr) {
        for (Destination& destination : destinations_) {
            if (destination.is_wanted) {
                open(destination, now);
            }
        }
        if (now >= close_unwanted_at_) [[unlikely]] {
            close_unwanted(now);
        }
    }
}

/// Removes the unwanted destinations after their replacements have had time to start.
void FeedLive::close_unwanted(Instant now) {
    FULMAR_ASSERT(!is_spying_, "a reader that spies has no destinations");
    const bool are_added = std::ranges::all_of(
        destinations_, [](const Destination& each) { return each.is_added || !each.is_wanted; });
    if (!are_added) {
        return;
    }
    if (close_unwanted_at_ == Instant{}) {
        close_unwanted_at_ = now + kTimeToStart;
        return;
    }
    close_unwanted_at_ = Instant::never();
    for (Destination& destination : destinations_) {
        // A destination that the driver has not confirmed yet is removed too.
        if (destination.request != -1 && !destination.is_wanted) {
            (void)subscription_->async_remove_destination(destination.channel);
            destination.is_added = false;
            destination.request = -1;
        }
    }
}

void FeedLive::open(Destination& destination, Instant now) {
    FULMAR_SIM_ASSERT(
        !destination.is_added || destination.request != -1, "an added destination can be removed");
    if (destination.is_added || now < destination.retry_at) {
        return;
    }
    Status status = Done{};
    if (destination.request == -1) {
        auto request = subscription_->async_add_destination(destination.channel);
        request ? void(destination.request = *request) : void(status = Unexpected{request.error()});
    } else if (auto done = client_.find_operation(destination.request)) {
        destination.is_added = *done;
    } else {
        status = Unexpected{done.error()};
    }
    if (!status) {
        driver_error_ = status.error().message;
        destination.request = -1;
        destination.retry_at = now + kDriverRetry;
    }
}

Image* FeedLive::image_from_network() const {
    Image* image = subscription_ != nullptr ? subscription_->image_by_session_id(kFeedSessionId) : nullptr;
    return image != nullptr && !image->is_closed() ? image : nullptr;
}

void FeedLive::resubscribe(Instant now) {
    if (is_spying_) {
        spy_.give_up(now);
        is_spying_ = false;
        return;
    }
    close_network();
    first_ = (first_ + 1) % destinations_.size();
    choose_members();
}

void FeedLive::drop_images(Instant now) {
    spy_.give_up(now);
    is_spying_ = false;
    close_network();
}

void FeedLive::close_network() {
    if (subscription_.is_asked()) {
        subscription_ = {};
        for (Destination& destination : destinations_) {
            destination.request = -1;
            destination.is_added = false;
            destination.retry_at = {};
        }
    }
}

std::int64_t FeedLive::overruns() const {
    return client_.counters().value(static_cast<std::int32_t>(layout::SystemCounter::kFlowControlOverRuns));
}

bool FeedLive::has_gap_after(std::int64_t position) {
    const Image* image = is_spying_ ? nullptr : image_from_network();
    if (image == nullptr) {
        return false;
    }
    const CountersReader counters = client_.counters();
    if (image->correlation_id() != counted_image_) {
        counted_image_ = image->correlation_id();
        hwm_id_ = counters.find(layout::counter_type::kReceiverHwm, counted_image_).value_or(kNullCounterId);
    }
    return counters.value(hwm_id_) > position;
}

}  // namespace fulmar::sequencer
