/// Chooses the way of each send endpoint that has a call tag: directly to the address in its channel, or
/// through the relay to whoever calls with that tag (decisions/0083).
/// threads: the sender.  bounds: one route for each such endpoint, and a fixed table of recent calls.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "agent/call_relay.h"
#include "agent/channel_endpoint.h"
#include "wire/frame.h"

namespace fulmar::agent {

class CallRoutes {
  public:
    explicit CallRoutes(CallRelay& relay);
    ~CallRoutes();
    CallRoutes(const CallRoutes&) = delete;
    CallRoutes& operator=(const CallRoutes&) = delete;

    /// These four ignore an endpoint without a call tag.
    void add(Instant now, SendChannelEndpoint& endpoint);
    void remove(SendChannelEndpoint& endpoint);
    void add_stream(const SendChannelEndpoint& endpoint, std::uint64_t key);
    void remove_stream(const SendChannelEndpoint& endpoint, std::uint64_t key);

    /// Returns false if a status message at the endpoint's own address is from a stranger. A machine on this
    /// network may have the same address as the subscriber has behind its NAT.
    [[nodiscard]] bool admits(
        Instant now, const SendChannelEndpoint& endpoint, const wire::StatusMessage& message);
    /// Returns the endpoint that is to handle a caller's frame, or null.
    [[nodiscard]] SendChannelEndpoint* on_frame(Instant now, const CallPath& path, const std::byte* frame);

  private:
    class Route;
    struct Call {
        std::int64_t tag = 0;
        CallPath path;
        Instant heard;
    };

    [[nodiscard]] Route* find(std::uint64_t key);
    [[nodiscard]] Route* find_called(std::int64_t tag, const LinkPeer* peer);
    [[nodiscard]] Route* find(const SendChannelEndpoint& endpoint);
    [[nodiscard]] Call& recent(std::int64_t tag);
    [[nodiscard]] SendChannelEndpoint* on_status_message(
        Instant now, const CallPath& path, const wire::StatusMessage& message);

    CallRelay& relay_;
    FlatTable<std::unique_ptr<Route>> routes_;  ///< by tag, and by the name in `peer=`
    FlatTable<std::uint64_t> tags_;             ///< by stream_key, for frames that carry no tag
    /// A new endpoint finds its caller here. If another call has taken the place, it waits for the next one.
    std::vector<Call> recent_;
};

}  // namespace fulmar::agent
