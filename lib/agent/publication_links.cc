#include "agent/publication_links.h"

#include "base/plant.h"

namespace fulmar::agent {

void PublicationLinks::add(const PendingAdd& add, NetworkPublicationState& publication) {
    keep({add.correlation_id, add.client_id, &publication});
    ++publication.references;
    announce(add, publication, publication.core->counters().publisher_limit.id(),
        publication.endpoint->status.id());
}

void PublicationLinks::add(
    const PendingAdd& add, IpcPublicationState& publication, std::int32_t channel_status_id) {
    keep({add.correlation_id, add.client_id, &publication});
    ++publication.references;
    announce(add, publication, publication.core->counters().publisher_limit.id(), channel_status_id);
}

void PublicationLinks::keep(const Link& added) {
    Link& link = links_.add(added);
    by_id_.add(link.registration_id, link);
    by_client_.add(link.client_id, link);
}

void PublicationLinks::announce(const PendingAdd& add, const PublicationState& publication,
    std::int32_t limit_counter_id, std::int32_t channel_status_id) {
    services_.events.send(publication.is_exclusive ? layout::EventType::kExclusivePublicationReady
                                                   : layout::EventType::kPublicationReady,
        layout::PublicationReady{add.correlation_id, publication.registration_id, publication.session_id,
            publication.stream_id, limit_counter_id, channel_status_id, publication.log.path});
}

void PublicationLinks::on_remove(Instant now, const layout::RemovePublication& command) {
    const Link* link = by_id_.oldest(
        command.registration_id, [&](const Link& known) { return known.client_id == command.client_id; });
    if (link == nullptr) {
        services_.refuse(command.correlation_id, ErrorCode::kUnknownPublication,
            "remove publication: this client has no publication of that registration id");
        return;
    }
    services_.events.operation_success(command.correlation_id);
    remove(now, *link, (command.flags & layout::kRemovePublicationFlagRevoke) != 0);
}

void PublicationLinks::release(Instant now, std::int64_t client_id) {
    while (const Link* link = by_client_.newest(client_id)) {
        remove(now, *link, false);
    }
}

void PublicationLinks::remove(Instant now, const Link& link, bool revoke) {
    std::visit(
        [&](auto* publication) {
            FULMAR_SIM_ASSERT(publication->references > 0, "each link holds a reference");
            if (--publication->references > 0) {
                return;
            }
            if (revoke && publication->is_exclusive) {
                publication->core->revoke(now);
            } else {
                publication->core->close(now);
            }
        },
        link.publication);
    by_id_.remove(link);
    by_client_.remove(link);
    links_.destroy(link);
}

}  // namespace fulmar::agent
