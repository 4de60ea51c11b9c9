#include "connecting/caller.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/prng.h"
#include "client/wildcard_port.h"
#include "config/call_tag.h"
#include "config/text.h"

namespace fulmar::connecting {
namespace {

/// Calling starts after this wait if no stream has arrived, and after the longer one if a stream is silent.
constexpr Duration kCallAfter = milliseconds(100);
constexpr Duration kCallAfterSilence = seconds(1);
/// A new stream may redirect to a member that has no direct way. So the short wait holds for this long after
/// it.
constexpr Duration kRedirectTime = seconds(1);
constexpr Duration kCallCheckInterval = milliseconds(20);
constexpr Duration kCallRetry = seconds(1);

std::string call_channel(const std::string& endpoint) {
    return "aeron:udp?control=" + endpoint + "|control-mode=dynamic";
}

std::string_view port_text_of(std::string_view endpoint) {
    return endpoint.substr(endpoint.rfind(':') + 1);
}

}  // namespace

std::int64_t call_tag_of(const config::ChannelUri& channel) {
    const auto tag = config::parse_int64(channel.find("gtag").value_or("0"));
    return tag && config::is_call_tag(*tag) && client::has_wildcard_port(channel) ? *tag : 0;
}

std::int64_t derive_call_tag(Client& client, std::int64_t tag) {
    base::Prng random(
        static_cast<std::uint64_t>(tag), static_cast<std::uint64_t>(client.next_correlation_id()));
    return config::make_call_tag(random.next());
}

Caller::Caller(Client& client, config::ChannelUri own)
    : client_(client), own_(std::move(own)), tag_(call_tag_of(own_)) {
    if (tag_ != 0) {
        tag_ = derive_call_tag(client, tag_);
        own_.set("gtag", std::to_string(tag_));
        direct_.endpoint = own_.find("endpoint").value_or("");
    }
}

Caller::~Caller() {
    const auto cancel = [this](const Call& each) {
        if (each.request != kNoRequest) {
            client_.cancel(each.request);
        }
    };
    cancel(direct_);
    std::ranges::for_each(calls_, cancel);
}

config::ChannelUri Caller::channel_to_subscribe() const {
    config::ChannelUri channel = own_;
    if (tag_ != 0) {
        channel.erase("endpoint");
        channel.set("control-mode", "manual");
    }
    return channel;
}

Result<bool> Caller::add(Subscription& subscription, Call& call, const std::string& channel) {
    if (call.request == kNoRequest) {
        FULMAR_TRY(request, subscription.async_add_destination(channel));
        call.request = request;
    }
    auto done = client_.find_operation(call.request);
    call.is_added = done && *done;
    call.request = done && !*done ? call.request : kNoRequest;
    return done;
}

Result<bool> Caller::await_address(Subscription& subscription) {
    if (tag_ != 0 && !direct_.is_added) {
        auto added = add(subscription, direct_, "aeron:udp?endpoint=" + direct_.endpoint);
        // The machine may have lost the address that it had when the program started. Calls still work then.
        const std::string any = direct_.endpoint.starts_with('[') ? "[::]:0" : "0.0.0.0:0";
        if (!added && (added.error().code == ErrorCode::kResourceTemporarilyUnavailable ||
                          std::exchange(direct_.endpoint, any) != any)) {
            return false;
        }
        if (!direct_.is_added) {
            return added;
        }
    }
    if (address_.empty()) {
        config::ChannelUri told = own_;
        told.erase("peer");  // It names the server, and would mean this client there.
        address_ = client::resolve_port(told, subscription).value_or("");
    }
    return !address_.empty();
}

std::string Caller::endpoint() const {
    const auto channel = config::ChannelUri::parse(address_);
    return std::string(channel ? channel->find("endpoint").value_or("") : "");
}

bool Caller::has_new_image(const Subscription& subscription) {
    const std::int64_t before = newest_image_;
    for (const Image* image : subscription.images()) {
        newest_image_ = std::max(newest_image_, image->correlation_id());
    }
    return newest_image_ != before;
}

/// An image that has come by a call has a member's ingress port as its source.
bool Caller::settle(Subscription& subscription) {
    for (const Image* image : subscription.images()) {
        needs_calls_ = needs_calls_ || std::ranges::any_of(calls_, [image](const Call& each) {
            return port_text_of(each.endpoint) == port_text_of(image->source_identity());
        });
    }
    if (!needs_calls_) {
        for (const Call& each : std::exchange(calls_, {})) {
            hang_up(subscription, each);
        }
    }
    is_calling_ = needs_calls_;
    is_trial_ = false;
    waiting_since_.reset();
    return is_calling_;
}

bool Caller::poll(Subscription& subscription, Instant now, bool is_waiting) {
    waiting_since_ = is_waiting ? std::optional(waiting_since_.value_or(now)) : std::nullopt;
    if (tag_ == 0 || address_.empty() || now < look_at_) {
        return false;
    }
    look_at_ = now + kCallCheckInterval;
    if (has_new_image(subscription)) {
        redirect_until_ = now + kRedirectTime;
        return settle(subscription);
    }
    if (is_trial_ && !is_waiting) {
        return settle(subscription);
    }
    const bool may_be_redirected = now < redirect_until_;
    const Duration delay = newest_image_ < 0 || may_be_redirected ? kCallAfter : kCallAfterSilence;
    if (!is_calling_ && now - waiting_since_.value_or(now) >= delay) {
        is_calling_ = true;
        is_trial_ = may_be_redirected;
    }
    return is_calling_;
}

/// A call goes on while its member is down, because that member may come back as the leader.
void Caller::call(Subscription& subscription, const std::string& endpoint, Instant now) {
    auto known = std::ranges::find(calls_, endpoint, &Call::endpoint);
    if (known == calls_.end() && calls_.size() < kCallsMax) {
        known = calls_.insert(known, Call{endpoint});
    } else if (known == calls_.end()) {
        known = std::ranges::min_element(calls_, {}, &Call::wanted_at);
        if (now - known->wanted_at < kCallRetry) {
            return;
        }
        hang_up(subscription, std::exchange(*known, Call{endpoint}));
    }
    known->wanted_at = now;
    // The driver's error log has the reason of a failure.
    if (!known->is_added && now >= known->retry_at && !add(subscription, *known, call_channel(endpoint))) {
        known->retry_at = now + kCallRetry;
    }
}

void Caller::hang_up(Subscription& subscription, const Call& call) {
    client_.cancel(call.request);
    if (const auto removal = subscription.async_remove_destination(call_channel(call.endpoint))) {
        client_.cancel(*removal);  // Nobody waits for the answer.
    }
}

}  // namespace fulmar::connecting
