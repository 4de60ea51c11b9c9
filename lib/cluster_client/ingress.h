/// The streams to all members of a cluster, open all the time: whoever leads next is reached at once.
/// threads: one.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "client/requested.h"
#include "cluster_client/endpoints.h"
#include "config/channel_uri.h"
#include "connecting/caller.h"
#include "fulmar/client.h"
#include "fulmar/cluster/options.h"
#include "fulmar/sbe/encoder.h"

namespace fulmar::cluster_client {

/// Offers a message once more when the end of a term was in its way.
OfferResult offer(ExclusivePublication& publication, term::Buffers pieces);

struct IngressMember {
    /// Of a channel that is not a certain member's: whoever leads takes what comes there.
    static constexpr std::int32_t kAny = -1;

    std::int32_t id = kAny;
    std::string channel;
    client::Requested<ExclusivePublication> publication;
    Instant retry_at{};
    Instant connected_at{};  ///< when it was, last, or was begun
    std::string trouble;     ///< why there is no publication; empty: none so far

    // The next that it is to be told; what is before has been offered to it.
    std::uint64_t next_command = 1;
    std::uint64_t next_question = 1;

    /// All that is open is to be told to it again.
    void rewind() { next_command = next_question = 1; }
    [[nodiscard]] bool is_connected() const { return publication != nullptr && publication->is_connected(); }

    /// A short message of type M, or nothing when it cannot be taken now.
    template <class M, class Fill>
    bool tell(Fill&& fill) {
        std::array<std::byte, sbe::encoded_length<M>> buffer;
        sbe::Encoder<M> encoder(buffer);
        fill(encoder);
        const std::span<const std::byte> encoded = *encoder.finish();
        return publication != nullptr && offer(*publication, {&encoded, 1}).is_ok();
    }
};

class Ingress {
  public:
    /// errors: options that cannot be.
    static Result<std::unique_ptr<Ingress>> create(Client& client, const ClusterClientOptions& options);
    /// common: the channel to a member that is learnt, but for its endpoint.
    Ingress(Client& client, config::ChannelUri common, std::int32_t stream_id, bool learns);

    /// Opens what is not open.
    void poll(Instant now);
    /// Polls the caller of `answers`, and lets it call the connected members if that is due.
    void poll_calls(connecting::Caller& caller, Subscription& answers, Instant now, bool is_waiting) const;
    /// Begins a stream anew that has not been connected for long though its member is there. A member may
    /// have given up the old one for good.
    void renew(IngressMember& member, Instant now);
    /// Replaces the member's stream by one that takes a message of this length. Call it until it returns
    /// true. The old stream stays until the new one is connected.  units: bytes
    /// errors: the driver's. It is kStorageSpace if either end has no space for the new stream.
    [[nodiscard]] Result<bool> widen(IngressMember& member, std::size_t message_length, Instant now);
    /// Adds the members that are not known. Those of the options keep their endpoint: it may be another one
    /// from here than the cluster says. Nothing to learn where all members share a channel.
    /// errors: a text that is none.
    [[nodiscard]] Status learn(std::string_view endpoints);

    [[nodiscard]] const std::vector<std::unique_ptr<IngressMember>>& members() const { return members_; }
    /// Returns the members of the program's own list, and this leader.
    [[nodiscard]] std::vector<MemberEndpoint> endpoints(std::int32_t leader) const;
    /// Null when there is no way to it.
    [[nodiscard]] IngressMember* find(std::int32_t member_id) const;
    /// Why there is no stream to any member; empty when there is one, or may yet be.
    [[nodiscard]] std::string trouble() const;
    /// For people: where it sends to.
    [[nodiscard]] std::string text() const;

  private:
    void add(std::int32_t member_id, std::string channel);
    void open(IngressMember& member, Instant now);

    Client& client_;
    config::ChannelUri common_;
    std::int32_t stream_id_;
    bool learns_;
    std::size_t configured_ = 0;  // So many of members_ are from the options.
    std::vector<std::unique_ptr<IngressMember>> members_;
    IngressMember wider_;  ///< the stream that widen() waits for
};

}  // namespace fulmar::cluster_client
