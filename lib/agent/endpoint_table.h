/// The channel endpoints of one direction. Channels share an endpoint when their tags or their addresses say
/// so.
/// threads: the conductor.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/channel_endpoint.h"
#include "agent/index.h"
#include "agent/pending_add.h"
#include "agent/turns.h"
#include "layout/log_buffer.h"

namespace fulmar::agent {

/// More are refused, with an error that names it. Of each direction. A cluster's leader needs one for each
/// client's address.
inline constexpr std::size_t kChannelEndpointsMax = 16 * 1024;

/// Equal for channels that share a socket. One without addresses, or whose port the system chooses, is like
/// no other.
[[nodiscard]] std::string canonical_of(const PendingAdd& add);

[[nodiscard]] std::optional<std::int64_t> channel_tag(const PendingAdd& add);

/// What an endpoint is from its first channel on.
void describe_endpoint(const DriverOptions& options, const PendingAdd& add, ChannelEndpoint& endpoint);

/// What the log of a stream on the endpoint says of its socket.
void describe_socket_buffers(
    const ChannelEndpoint& endpoint, const port::Binding& binding, layout::LogMetadata& metadata);

/// errors: kInvalidChannel when a channel asks for other socket buffers or timestamps than the endpoint has that
/// it would share.
[[nodiscard]] Status check_shared_endpoint(const ChannelEndpoint& endpoint, const PendingAdd& add);

template <class Endpoint>
class EndpointTable {
  public:
    /// The open endpoint that a channel means, by its tag or its addresses; null: none yet.
    /// errors: kInvalidChannel where a tag is used for something else, or for nothing; kGeneric where there is
    /// none yet and no room for one.
    [[nodiscard]] Result<Endpoint*> find(const PendingAdd& add) const;

    /// False: another add is opening what this one means, and this one waits for it, since an address can be
    /// bound only once. Until end_opening().
    [[nodiscard]] bool begin_opening(const PendingAdd& add);
    void end_opening(const PendingAdd& add);

    Endpoint& add(std::unique_ptr<Endpoint> endpoint) {
        by_canonical_.add(endpoint->canonical, *endpoint);
        if (endpoint->identity.tag) {
            by_tag_.add(*endpoint->identity.tag, *endpoint);
        }
        endpoints_.push_back(std::move(endpoint));
        return *endpoints_.back();
    }

    /// Must be called when a name has moved the endpoint to another address.
    void on_moved(Endpoint& endpoint) { by_canonical_.add(endpoint.canonical, endpoint); }

    /// Looks at some endpoints in turn. It calls tend(endpoint) for each, close(endpoint) if nobody uses it,
    /// and free(endpoint) once its agent has let it go. Returns work done, including what tend returns.
    template <class Tend, class Close, class Free>
    int reap(Instant now, Tend&& tend, Close&& close, Free&& free);

    [[nodiscard]] std::size_t size() const { return endpoints_.size(); }
    [[nodiscard]] auto begin() const { return endpoints_.begin(); }
    [[nodiscard]] auto end() const { return endpoints_.end(); }

  private:
    struct Opening {
        std::int64_t correlation_id = 0;
        std::string canonical;
        std::optional<std::int64_t> tag;
    };

    std::vector<std::unique_ptr<Endpoint>> endpoints_;
    Index<std::string, Endpoint> by_canonical_;
    Index<std::int64_t, Endpoint> by_tag_;
    Turns turns_;
    std::vector<Opening> opening_;
};

// ---- implementation --------------------------------------------------------------------------------

/// True when the endpoint has the tag of the channel. errors: see EndpointTable::find.
[[nodiscard]] Result<bool> has_tag_of(const ChannelEndpoint& endpoint, const PendingAdd& add);
/// Nobody has its tag. errors: see EndpointTable::find.
[[nodiscard]] Status check_first_use_of_tag(const PendingAdd& add);
[[nodiscard]] bool has_addresses_of(
    const ChannelEndpoint& endpoint, const std::string& canonical, const PendingAdd& add);
[[nodiscard]] Status check_endpoint_count(std::size_t count);

template <class Endpoint>
Result<Endpoint*> EndpointTable<Endpoint>::find(const PendingAdd& add) const {
    const auto tag = channel_tag(add);
    if (Endpoint* endpoint = tag ? by_tag_.oldest(*tag) : nullptr) {
        FULMAR_TRY(is_meant, has_tag_of(*endpoint, add));
        if (is_meant) {
            return endpoint;
        }
    }
    FULMAR_TRY_VOID(check_first_use_of_tag(add));
    const std::string canonical = canonical_of(add);
    for (Endpoint* endpoint : by_canonical_.of(canonical)) {
        if (has_addresses_of(*endpoint, canonical, add)) {
            return endpoint;
        }
    }
    FULMAR_TRY_VOID(check_endpoint_count(endpoints_.size()));
    return static_cast<Endpoint*>(nullptr);
}

template <class Endpoint>
bool EndpointTable<Endpoint>::begin_opening(const PendingAdd& add) {
    Opening opening{add.correlation_id, canonical_of(add), channel_tag(add)};
    for (const Opening& other : opening_) {
        const bool is_same = other.canonical == opening.canonical || (other.tag && other.tag == opening.tag);
        if (is_same && other.correlation_id != opening.correlation_id) {
            return false;
        }
    }
    end_opening(add);
    opening_.push_back(std::move(opening));
    return true;
}

template <class Endpoint>
void EndpointTable<Endpoint>::end_opening(const PendingAdd& add) {
    std::erase_if(
        opening_, [&](const Opening& opening) { return opening.correlation_id == add.correlation_id; });
}

template <class Endpoint>
template <class Tend, class Close, class Free>
int EndpointTable<Endpoint>::reap(Instant now, Tend&& tend, Close&& close, Free&& free) {
    int work = 0;
    turns_.take(now, endpoints_, [&](std::size_t i) {
        Endpoint& endpoint = *endpoints_[i];
        work += tend(endpoint);
        if (endpoint.references == 0 && !endpoint.closing) {
            endpoint.closing = true;
            endpoint.status.set_release(layout::kChannelClosing);
            close(endpoint);
            ++work;
        }
        // SYNC(endpoint.released): acquire; pairs with its agent's release after removal.
        if (endpoint.closing && endpoint.released.load(std::memory_order_acquire) &&
            endpoint.references == 0 && free(endpoint)) {
            by_canonical_.remove(endpoint);
            by_tag_.remove(endpoint);
            Turns::erase(endpoints_, i);
            ++work;
        }
    });
    return work;
}

}  // namespace fulmar::agent
