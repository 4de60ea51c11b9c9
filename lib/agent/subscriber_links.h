/// Which subscription reads which stream, and how far it is. Clients hear here of the streams that they can
/// read, and of their end.
///
/// A subscription may be untethered: when it lags behind for too long, its client is told that the image is
/// over; a while later it holds nobody back any more; and after a rest it comes back where the others are.
/// One with a patience of its own (config::StreamTraits) holds nobody back from the moment that it is told,
/// and never comes back.
/// threads: the conductor.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "agent/conductor_services.h"
#include "agent/driver_state.h"
#include "agent/index.h"
#include "agent/owned.h"
#include "agent/subscribed_stream.h"
#include "fulmar/time.h"

namespace fulmar::agent {

class SubscriberLinks {
  public:
    explicit SubscriberLinks(ConductorServices& services) : services_(services) {}

    /// The subscription reads the stream from now on. Where the stream has its maximum of readers, or no
    /// counter is free, it waits for its turn, which is logged.
    void add(SubscriptionState& subscription, const SubscribedStream& stream);
    /// Null: nobody reads the stream.
    [[nodiscard]] const SubscriptionState* oldest_reader(const SubscribedStream& stream) const;
    /// The stream is over: its readers' clients are told.
    void end_stream(const SubscribedStream& stream);
    /// A part of a subscription is over that lives on, so its client is told which images are.
    void announce_ends(const SubscriptionState& subscription);
    void remove_subscription(const SubscriptionState& subscription);
    /// Forgets all without a word to anybody: the driver ends.
    void clear() {
        by_stream_.clear();
        by_subscription_.clear();
        untethered_.clear();
        next_checked_.reset();
        links_.clear();
        waiting_.clear();
    }

    /// Lets untethered subscriptions go and come back; call every timer interval, and when it is due. A call
    /// checks only a few, and the next is due at once until the round is over.
    void check_untethered(Instant now);
    /// A stream's time-outs may be far shorter than the timer interval.
    [[nodiscard]] bool is_check_due(Instant now) const { return next_checked_ || now >= check_at_; }
    /// Tries again for those that wait for their turn; call every timer interval.
    void add_waiting();

  private:
    struct Waiting {
        SubscriptionState* subscription = nullptr;
        SubscribedStream stream;
    };
    struct Link {
        SubscriptionState* subscription = nullptr;
        SubscribedStream stream;
        observe::Counter position;
        Tether tether = Tether::kTethered;
        bool is_watched = false;         ///< tether_since was set
        Instant tether_since{};          ///< of its state; kActive: when it last kept up
        std::int64_t seen_position = 0;  ///< at the last check
    };

    [[nodiscard]] bool try_add(SubscriptionState& subscription, const SubscribedStream& stream);
    [[nodiscard]] ImageReaders readers_of(const SubscribedStream& stream) const;
    [[nodiscard]] observe::Counter allocate_position(const SubscriptionState& subscription,
        const SubscribedStream::Description& stream, std::int64_t join_position);
    void announce(const Link& link);
    void announce_end(const Link& link);
    void remove(const Link& link);
    [[nodiscard]] static Duration window_limit_of(const Link& link);
    [[nodiscard]] bool has_short_timeout(const Link& link) const;
    void check_active(Instant now, Link& link);
    void leave_behind(Link& link);
    [[nodiscard]] bool come_back(const Link& link);

    ConductorServices& services_;
    Owned<Link> links_;
    Index<const void*, Link> by_stream_;
    Index<const SubscriptionState*, Link> by_subscription_;
    Index<std::int64_t, Link> untethered_;  ///< by the subscription's registration id
    std::vector<Waiting> waiting_;
    Instant check_at_ = Instant::never();
    std::optional<Index<std::int64_t, Link>::Iterator> next_checked_;  ///< nothing: no round is under way
    Instant round_began_;
};

}  // namespace fulmar::agent
