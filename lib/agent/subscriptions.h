/// The driver's subscriptions, and which of them read a stream that begins.
/// threads: the conductor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

#include "agent/conductor_services.h"
#include "agent/driver_state.h"
#include "agent/index.h"
#include "agent/owned.h"
#include "agent/pending_add.h"
#include "agent/subscriber_links.h"
#include "layout/commands.h"

namespace fulmar::agent {

/// More are refused, with an error that names it.
inline constexpr std::size_t kSubscriptionsMax = 64 * 1024;

class Subscriptions {
  public:
    Subscriptions(ConductorServices& services, SubscriberLinks& links) : services_(services), links_(links) {}

    [[nodiscard]] std::size_t size() const { return subscriptions_.size(); }
    [[nodiscard]] auto all() const { return by_id_.all(); }
    /// Returns a subscription, and then its local destinations.
    [[nodiscard]] auto with_id(std::int64_t registration_id) const { return by_id_.of(registration_id); }
    /// Returns the subscriptions that may want a stream; SubscriptionState::wants decides.
    [[nodiscard]] auto candidates_for(const ImageState& image) const {
        return by_stream_.of({image.endpoint, image.stream_id});
    }
    [[nodiscard]] auto candidates_for(const PublicationState& publication) const {
        return by_stream_.of({nullptr, publication.stream_id});
    }

    /// Returns whether a publisher may have to wait for this client.
    [[nodiscard]] bool can_delay_others(std::int64_t client_id) const {
        return by_client_.oldest(client_id, [](const auto& each) { return !each.traits.delays_nobody; }) !=
               nullptr;
    }

    /// errors: kInvalidChannel when another subscription to the stream shares the endpoint and contradicts.
    [[nodiscard]] Status check(const PendingAdd& add, const ReceiveChannelEndpoint& endpoint) const;
    /// endpoint: null for IPC and spies.
    SubscriptionState& add(const PendingAdd& add, ReceiveChannelEndpoint* endpoint);
    /// An IPC stream or a spied publication that a multi-destination subscription listens to.
    SubscriptionState& add_local_destination(const PendingAdd& add, const SubscriptionState& subscription);
    /// Tells the receiver what a subscription wants to hear on its endpoint.
    void add_interest(const SubscriptionState& subscription);

    /// The one that an image with the session is made for, or null.
    [[nodiscard]] const SubscriptionState* find_reader(
        const ReceiveChannelEndpoint& endpoint, std::int32_t stream_id, std::int32_t session_id) const;

    /// Lets a subscription read a stream, if that is what it wants and the stream takes readers.
    template <class Stream>
    void link(SubscriptionState& subscription, Stream& stream) {
        if (subscription.wants(stream) && stream.takes_readers()) {
            links_.add(subscription, SubscribedStream(stream));
        }
    }
    /// The same for all there are.
    template <class Stream>
    void link_all(Stream& stream) {
        for (SubscriptionState* subscription : candidates_for(stream)) {
            link(*subscription, stream);
        }
    }

    /// Executes a client's command to remove a subscription, with its local destinations. The answer comes
    /// when the ports on which nobody else listens may be bound again.
    void on_remove(const layout::RemoveResource& command);
    void release(std::int64_t client_id);

    /// Null: the subscription has no local destination of that channel.
    [[nodiscard]] const SubscriptionState* find_local_destination(
        std::int64_t registration_id, std::string_view channel) const;
    /// The subscription lives on, so its client is told which images are over. Nothing happens if there is
    /// none.
    void end_local_destination(std::int64_t registration_id, std::int64_t destination_id);

    /// The driver ends.
    void clear();

  private:
    void index(SubscriptionState& subscription);
    void remove(const SubscriptionState& subscription);

    ConductorServices& services_;
    SubscriberLinks& links_;
    Owned<SubscriptionState> subscriptions_;
    Index<std::int64_t, SubscriptionState> by_id_;
    Index<std::int64_t, SubscriptionState> by_client_;
    Index<const ReceiveChannelEndpoint*, SubscriptionState> by_endpoint_;
    Index<std::pair<const ReceiveChannelEndpoint*, std::int32_t>, SubscriptionState> by_stream_;
};

}  // namespace fulmar::agent
