/// Clients' claims on publications: a shared one has several, and closes when the last is gone.
/// threads: the conductor.
#pragma once

#include <cstdint>
#include <variant>

#include "agent/conductor_services.h"
#include "agent/driver_state.h"
#include "agent/index.h"
#include "agent/owned.h"
#include "agent/pending_add.h"
#include "layout/commands.h"

namespace fulmar::agent {

class PublicationLinks {
  public:
    explicit PublicationLinks(ConductorServices& services) : services_(services) {}

    // The client is told that it can publish.
    void add(const PendingAdd& add, NetworkPublicationState& publication);
    void add(const PendingAdd& add, IpcPublicationState& publication,
        std::int32_t channel_status_id = layout::kNullCounterId);

    /// Answers the command.
    void on_remove(Instant now, const layout::RemovePublication& command);
    void release(Instant now, std::int64_t client_id);
    /// The driver ends.
    void clear() {
        by_id_.clear();
        by_client_.clear();
        links_.clear();
    }

  private:
    struct Link {
        std::int64_t registration_id = 0;  ///< correlation id of this client's add
        std::int64_t client_id = 0;
        std::variant<NetworkPublicationState*, IpcPublicationState*> publication;
    };

    void keep(const Link& added);
    void announce(const PendingAdd& add, const PublicationState& publication, std::int32_t limit_counter_id,
        std::int32_t channel_status_id);
    void remove(Instant now, const Link& link, bool revoke);

    ConductorServices& services_;
    Owned<Link> links_;
    Index<std::int64_t, Link> by_id_;
    Index<std::int64_t, Link> by_client_;
};

}  // namespace fulmar::agent
