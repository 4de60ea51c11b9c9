/// The keys by which the conductor finds publications of one kind, network or IPC.
/// threads: the conductor.
#pragma once

#include <cstdint>
#include <optional>
#include <tuple>
#include <utility>

#include "agent/channel_endpoint.h"
#include "agent/index.h"
#include "agent/pending_add.h"

namespace fulmar::agent {

template <class Publication>
struct PublicationIndex {
    /// Clients share a publication if they name the same endpoint, stream and response-correlation-id.
    using SharingKey = std::tuple<const SendChannelEndpoint*, std::int32_t, std::optional<std::int64_t>>;

    /// `endpoint` is null for IPC, here and below.
    void add(Publication& publication, const SendChannelEndpoint* endpoint) {
        by_id.add(publication.registration_id, publication);
        by_stream.add(publication.stream_id, publication);
        by_session.add({publication.stream_id, publication.session_id}, publication);
        if (!publication.is_exclusive && !publication.params.is_raw) {
            shareable.add(
                {endpoint, publication.stream_id, publication.params.response_correlation_id}, publication);
        }
    }
    void remove(const Publication& publication) {
        by_id.remove(publication);
        by_stream.remove(publication);
        by_session.remove(publication);
        shareable.remove(publication);
    }

    /// Returns the active publication that an add shares, or null.
    [[nodiscard]] Publication* find_shared(
        const PendingAdd& asked, const SendChannelEndpoint* endpoint) const {
        if (asked.is_exclusive()) {
            return nullptr;
        }
        // A new one is made only when no older one is active.
        Publication* newest =
            shareable.newest({endpoint, asked.stream_id, asked.params.response_correlation_id});
        using State = decltype(newest->core->state());
        return newest != nullptr && newest->core->state() == State::kActive ? newest : nullptr;
    }

    Index<std::int64_t, Publication> by_id;
    Index<std::int32_t, Publication> by_stream;
    Index<std::pair<std::int32_t, std::int32_t>, Publication> by_session;  ///< by stream and session
    Index<SharingKey, Publication> shareable;
};

}  // namespace fulmar::agent
