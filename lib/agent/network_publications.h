/// Publications to the network: shared between clients, sent by the sender agent, read by spies.
/// threads: the conductor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "agent/conductor_services.h"
#include "agent/driver_state.h"
#include "agent/pending_add.h"
#include "agent/publication_index.h"
#include "agent/publisher_limits.h"
#include "agent/subscriber_links.h"
#include "agent/subscriptions.h"
#include "agent/turns.h"

namespace fulmar::agent {

class NetworkPublications {
  public:
    NetworkPublications(
        ConductorServices& services, SubscriberLinks& spies, const Subscriptions& subscriptions)
        : services_(services), spies_(spies), subscriptions_(subscriptions) {}

    [[nodiscard]] std::size_t size() const { return publications_.size(); }
    [[nodiscard]] auto of_stream(std::int32_t stream_id) const { return index_.by_stream.of(stream_id); }
    /// Null: none.
    [[nodiscard]] NetworkPublicationState* find(std::int64_t registration_id) const;

    /// The one that an add shares; null: none. errors: kInvalidChannel when the two contradict.
    [[nodiscard]] Result<NetworkPublicationState*> find_shared(
        const SendChannelEndpoint& endpoint, const PendingAdd& add) const;
    [[nodiscard]] bool uses_session(
        const SendChannelEndpoint& endpoint, std::int32_t stream_id, std::int32_t session_id) const;
    /// The same on any endpoint.
    [[nodiscard]] bool uses_session(std::int32_t stream_id, std::int32_t session_id) const {
        return index_.by_session.oldest({stream_id, session_id}) != nullptr;
    }
    /// Returns the oldest publication with this entity tag, or null.
    [[nodiscard]] const NetworkPublicationState* find_tagged(std::int64_t tag) const {
        return by_tag_.oldest(tag);
    }
    /// The largest datagram that publications of an endpoint send.
    [[nodiscard]] std::int32_t mtu_of(const SendChannelEndpoint& endpoint) const;

    [[nodiscard]] std::int32_t term_length(const PendingAdd& add) const;
    /// The add has its log file.
    [[nodiscard]] Result<NetworkPublicationState*> create(PendingAdd& add, SendChannelEndpoint& endpoint);

    /// Moves the publishers' limits; call every duty cycle. Returns work done.
    int update_limits() { return limits_.update(services_.bells); }
    /// See PublisherLimits.
    void look_at_all_limits() { limits_.look_at_all(); }
    [[nodiscard]] bool owes_looks() const { return limits_.owes_looks(); }
    /// Whether there are publications, and all are connected and may pause.
    [[nodiscard]] bool are_mostly_idle() const;
    /// Advances the life cycles of publications, of many some in turn. Returns work done.
    int reap(Instant now);
    void on_conductor_stall();
    /// Ends all streams. From the first call on, each stays with the sender until shut_down().
    [[nodiscard]] transport::Backlog drain(Instant now);
    /// Takes all from the sender.
    void shut_down();

  private:
    /// Of a publication to a group that waits for its slowest receiver, or for a quorum of them.
    [[nodiscard]] Result<std::optional<transport::GroupFlowControl::Options>> group_flow_control(
        const PendingAdd& add, const SendChannelEndpoint& endpoint) const;
    [[nodiscard]] std::int32_t retransmit_max(const PendingAdd& add, std::int32_t term_length) const;
    [[nodiscard]] transport::NetworkPublicationCounters allocate_counters(
        NetworkPublicationState& publication, bool has_group_flow_control);
    [[nodiscard]] transport::NetworkPublicationOptions options_of(
        const NetworkPublicationState& publication, const PendingAdd& add) const;
    void advance(NetworkPublicationState& publication, Instant now);
    void show_askers(const NetworkPublicationState& publication) const;
    void tell_sender(NetworkPublicationState& publication, SenderCommand::Kind kind);

    ConductorServices& services_;
    SubscriberLinks& spies_;
    const Subscriptions& subscriptions_;
    std::vector<std::unique_ptr<NetworkPublicationState>> publications_;
    /// A reader may wait for their count of askers, so they take no turns.
    std::vector<const NetworkPublicationState*> broadcasts_;
    PublicationIndex<NetworkPublicationState> index_;
    Index<const SendChannelEndpoint*, NetworkPublicationState> by_endpoint_;
    Index<std::int64_t, NetworkPublicationState> by_tag_;
    PublisherLimits<NetworkPublicationState> limits_;
    Turns turns_;
    bool is_draining_ = false;
    std::int64_t abandoned_ = 0;  ///< the bytes that removed publications have left unconfirmed
};

}  // namespace fulmar::agent
