#include "agent/subscriber_links.h"

#include <algorithm>
#include <atomic>
#include <string>
#include <utility>

#include "agent/sweep.h"
#include "base/plant.h"
#include "layout/counter_keys.h"
#include "layout/loss_report.h"

namespace fulmar::agent {

ImageReaders SubscriberLinks::readers_of(const SubscribedStream& stream) const {
    ImageReaders readers;
    if (!stream.is_image()) {
        return readers;
    }
    for (const Link* link : by_stream_.of(stream.key())) {
        ++readers.count;
        if (link->tether != Tether::kResting) {
            const std::int64_t position = link->position.get_acquire();
            readers.slowest = std::min(readers.slowest, position);
            readers.furthest = std::max(readers.furthest, position);
        }
    }
    return readers;
}

const SubscriptionState* SubscriberLinks::oldest_reader(const SubscribedStream& stream) const {
    const Link* link = by_stream_.oldest(stream.key());
    return link != nullptr ? link->subscription : nullptr;
}

void SubscriberLinks::add(SubscriptionState& subscription, const SubscribedStream& stream) {
    // A hung reader would stop each new stream once. An image ends without a reader, so it needs this one.
    if ((subscription.is_left_behind && !stream.is_image()) || try_add(subscription, stream)) {
        return;
    }
    const SubscribedStream::Description described = stream.describe();
    services_.log_error(ErrorCode::kGeneric, "stream " + std::to_string(described.stream_id) +
                                                 " of session " + std::to_string(described.session_id) +
                                                 " takes no further subscriber until one leaves, or there is "
                                                 "room in the counters file");
    waiting_.push_back({&subscription, stream});
}

void SubscriberLinks::add_waiting() {
    std::erase_if(waiting_, [this](const Waiting& waiting) {
        return !waiting.stream.is_active() || try_add(*waiting.subscription, waiting.stream);
    });
}

/// False: there is no counter, or the stream has its maximum of readers.
bool SubscriberLinks::try_add(SubscriptionState& subscription, const SubscribedStream& stream) {
    FULMAR_SIM_ASSERT(by_stream_.oldest(stream.key(),
                          [&](const Link& known) { return known.subscription == &subscription; }) == nullptr,
        "a subscription reads a stream once");
    const ImageReaders readers = readers_of(stream);
    const SubscribedStream::Description described = stream.describe();
    const observe::Counter position =
        allocate_position(subscription, described, stream.join_position(readers));
    if (position.id() == layout::kNullCounterId || readers.count >= transport::Image::kSubscribersMax ||
        !stream.add_reader(services_, position, subscription.params.group_tag)) {
        services_.free_counter(position.id());
        return false;
    }
    const Tether tether = stream.may_wait_for(subscription.client_id) ? subscription.tether : Tether::kActive;
    Link& link = links_.add({&subscription, stream, position, tether});
    by_stream_.add(stream.key(), link);
    by_subscription_.add(&subscription, link);
    if (link.tether != Tether::kTethered) {
        untethered_.add(subscription.registration_id, link);
        if (has_short_timeout(link)) {
            check_at_ = {};
        }
    }
    announce(link);
    return true;
}

void SubscriberLinks::end_stream(const SubscribedStream& stream) {
    while (const Link* link = by_stream_.newest(stream.key())) {
        announce_end(*link);
        remove(*link);
    }
    std::erase_if(waiting_, [&](const Waiting& waiting) { return waiting.stream == stream; });
}

void SubscriberLinks::announce_ends(const SubscriptionState& subscription) {
    for (const Link* link : by_subscription_.of(&subscription)) {
        announce_end(*link);
    }
}

void SubscriberLinks::remove_subscription(const SubscriptionState& subscription) {
    while (const Link* link = by_subscription_.newest(&subscription)) {
        remove(*link);
    }
    for (const std::int32_t id : subscription.kept_counter_ids) {
        services_.free_counter(id);
    }
    std::erase_if(waiting_, [&](const Waiting& waiting) { return waiting.subscription == &subscription; });
}

void SubscriberLinks::remove(const Link& link) {
    link.stream.remove_reader(services_, link.position);
    if (link.subscription->is_left_behind && link.tether == Tether::kResting && !link.stream.is_image()) {
        // Its process may have been stopped just before it stores a position.
        link.subscription->kept_counter_ids.push_back(link.position.id());
    } else {
        // The receiver may read the value once more; the id rests long enough before it is used again.
        services_.free_counter(link.position.id());
    }
    by_stream_.remove(link);
    by_subscription_.remove(link);
    if (next_checked_ && *next_checked_ != untethered_.all().end() && **next_checked_ == &link) {
        ++*next_checked_;
    }
    untethered_.remove(link);
    links_.destroy(link);
}

observe::Counter SubscriberLinks::allocate_position(const SubscriptionState& subscription,
    const SubscribedStream::Description& stream, std::int64_t join_position) {
    const layout::CounterKey key = layout::stream_counter_key(
        subscription.registration_id, stream.session_id, subscription.stream_id, subscription.channel);
    const layout::CounterLabel label = layout::subscriber_position_label(subscription.registration_id,
        stream.session_id, subscription.stream_id, subscription.channel, join_position);
    return services_.allocate_counter({layout::counter_type::kSubscriberPosition, key.span(), label.view(),
        subscription.registration_id, subscription.client_id, stream.id, join_position});
}

void SubscriberLinks::announce(const Link& link) {
    const SubscribedStream::Description stream = link.stream.describe();
    layout::AvailableImage event{stream.id, stream.session_id, stream.stream_id,
        link.subscription->registration_id, link.position.id(), stream.log_path, stream.source};
    if (stream.peer != nullptr) {
        event.peer_name = stream.peer->name;
        event.peer_role = static_cast<std::int32_t>(stream.peer->role);
    }
    services_.events.send(layout::EventType::kAvailableImage, event);
}

void SubscriberLinks::announce_end(const Link& link) {
    if (link.tether == Tether::kLinger || link.tether == Tether::kResting) {
        return;  // It was told when it was left behind.
    }
    services_.events.send(layout::EventType::kUnavailableImage,
        layout::UnavailableImage{link.stream.describe().id, link.subscription->registration_id,
            link.subscription->stream_id, link.subscription->channel});
}

// ---- untethered subscriptions ----------------------------------------------------------------------

void SubscriberLinks::check_untethered(Instant now) {
    const auto links = untethered_.all();
    if (!next_checked_) {
        next_checked_ = links.begin();
        round_began_ = now;
        check_at_ = Instant::never();
    }
    // Where calls are rare, a round must not outlast the time-outs.
    const bool is_late = now - round_began_ >= services_.options.timer_interval;
    auto& next = *next_checked_;
    for (std::size_t n = 0; next != links.end() && (n < Sweep::kStep || is_late); ++n) {
        Link& link = **next;
        ++next;  // The link may be removed below.
        const auto is_over = [&](Duration timeout) { return now - link.tether_since >= timeout; };
        if (has_short_timeout(link)) {
            constexpr std::int64_t kChecksPerTimeout = 5;
            check_at_ = std::min(check_at_, now + window_limit_of(link) / kChecksPerTimeout);
        }
        if (link.tether == Tether::kActive) {
            check_active(now, link);  // Without a linger, the next step follows at once.
        }
        switch (link.tether) {
            case Tether::kTethered:
            case Tether::kActive: break;
            case Tether::kLinger:
                if (!is_over(link.stream.untethered().linger)) {
                    break;
                }
                if (!link.subscription->rejoin) {
                    remove(link);
                    break;
                }
                link.stream.rest_reader(services_, link.position);
                link.tether = Tether::kResting;
                link.tether_since = now;
                break;
            case Tether::kResting:
                // A stream that ends takes nobody back, but gets rid of who lags as before.
                if (!link.subscription->is_left_behind && link.stream.is_active() &&
                    is_over(link.stream.untethered().resting) && come_back(link)) {
                    link.tether = Tether::kActive;
                    link.tether_since = now;
                }
                break;
        }
    }
    if (next == links.end()) {
        next_checked_.reset();
    }
}

Duration SubscriberLinks::window_limit_of(const Link& link) {
    return link.subscription->traits.patience.value_or(link.stream.untethered().window_limit);
}

bool SubscriberLinks::has_short_timeout(const Link& link) const {
    return link.subscription->traits.patience ||
           link.stream.untethered().window_limit < services_.options.timer_interval;
}

void SubscriberLinks::check_active(Instant now, Link& link) {
    const std::int64_t position = link.position.get_acquire();
    const bool stands_still = std::exchange(link.seen_position, position) == position;
    const bool has_patience = link.subscription->traits.patience.has_value();
    const bool lags = position <= link.stream.lag_limit(readers_of(link.stream)) ||
                      (stands_still && (has_patience ? position < link.stream.newest_position()
                                                     : link.stream.is_end_held_by(position)));
    if (!link.is_watched || !lags) {
        link.is_watched = true;
        link.tether_since = now;
    } else if (now - link.tether_since >= window_limit_of(link)) {
        link.tether_since = now;
        if (has_patience) {
            return leave_behind(link);
        }
        announce_end(link);
        link.tether = Tether::kLinger;
    }
}

/// No linger is long enough for a stopped process. So the reader copies, and then looks for the mark.
void SubscriberLinks::leave_behind(Link& link) {
    services_.set_reference_id(link.position.id(), config::kLeftBehind);
    // SYNC(position.left_behind): release; whoever sees a frame zeroed or overwritten also sees the mark.
    std::atomic_thread_fence(std::memory_order_release);
    announce_end(link);
    link.stream.rest_reader(services_, link.position);
    link.tether = Tether::kResting;
    link.subscription->is_left_behind = true;
}

/// Where the others are, but not where it has been before. False: there is no room for it at the moment.
bool SubscriberLinks::come_back(const Link& link) {
    const std::int64_t join = link.stream.join_position(readers_of(link.stream));
    const std::int64_t left_at = std::max<std::int64_t>(link.position.get_acquire(), 0);
    link.position.set_release(std::clamp(left_at, join, std::max(join, link.stream.newest_position())));
    if (left_at < join) {
        const SubscribedStream::Description stream = link.stream.describe();
        services_.final_losses.record(
            {stream.session_id, stream.stream_id, link.subscription->channel, stream.source},
            layout::loss_mark::kSkipped, join - left_at);
    }
    if (!link.stream.add_reader(services_, link.position, link.subscription->params.group_tag)) {
        return false;
    }
    announce(link);
    return true;
}

}  // namespace fulmar::agent
