#include "agent/ipc_publications.h"

#include <string>
#include <utility>

#include "agent/publication_setup.h"
#include "base/plant.h"
#include "base/printable.h"
#include "layout/counter_keys.h"

namespace fulmar::agent {

using transport::IpcPublication;

IpcPublicationState* IpcPublications::find(std::int64_t registration_id) const {
    return index_.by_id.oldest(registration_id);
}

Result<IpcPublicationState*> IpcPublications::find_shared(const PendingAdd& add) const {
    IpcPublicationState* shared = index_.find_shared(add, nullptr);
    if (shared == nullptr) {
        return shared;
    }
    FULMAR_TRY_VOID(check_match(*shared, add, shared->core->log().term_length()));
    return shared;
}

bool IpcPublications::uses_session(std::int32_t stream_id, std::int32_t session_id) const {
    const auto has_readers = [](const IpcPublicationState& publication) {
        const auto state = publication.core->state();
        return state == IpcPublication::State::kActive || state == IpcPublication::State::kDraining;
    };
    return index_.by_session.oldest({stream_id, session_id}, has_readers) != nullptr;
}

Result<IpcPublicationState*> IpcPublications::create(PendingAdd& add) {
    const std::int32_t length = term_length(add);
    const std::int32_t mtu = add.params.mtu.value_or(services_.options.ipc_mtu);
    FULMAR_TRY(window, publication_window(add, services_.options.ipc_publication_window, length, mtu));
    auto owned = std::make_unique<IpcPublicationState>();
    IpcPublicationState& publication = *owned;
    describe_publication(services_, add, publication);
    publication.mtu = mtu;
    const layout::LogBuffer log = create_log(services_.options, add, publication, length, window, nullptr);

    transport::IpcPublicationCounters counters;
    counters.publisher_position =
        allocate_stream_counter(services_, publication, layout::counter_type::kPublisherPosition,
            publication.is_exclusive ? layout::counter_name::kPublisherPositionExclusive
                                     : layout::counter_name::kPublisherPositionConcurrent,
            publication.initial_position);
    counters.publisher_limit =
        allocate_stream_counter(services_, publication, layout::counter_type::kPublisherLimit,
            layout::counter_name::kPublisherLimit, publication.initial_position);
    FULMAR_TRY_VOID(check_stream_counters(services_, publication, add));

    transport::IpcPublicationOptions options;
    options.registration_id = publication.registration_id;
    options.session_id = publication.session_id;
    options.stream_id = publication.stream_id;
    options.initial_position = publication.initial_position;
    options.term_window_length = window;
    options.is_exclusive = publication.is_exclusive;
    options.unblock_timeout = services_.options.publication_unblock_timeout;
    options.linger_timeout = add.params.linger.value_or(services_.options.publication_linger_timeout);
    publication.core = std::make_unique<IpcPublication>(
        options, log, counters, services_.system, std::move(publication.log.pages));
    services_.logs.count_mapped(publication.log);
    publications_.push_back(std::move(owned));
    index_.add(publication, nullptr);
    limits_.add(publication);
    return &publication;
}

void IpcPublications::on_conductor_stall() {
    for (const auto& publication : publications_) {
        publication->core->on_conductor_stall();
    }
}

int IpcPublications::reap(Instant now) {
    int work = 0;
    turns_.take(now, publications_, [&](std::size_t i) {
        IpcPublicationState& publication = *publications_[i];
        services_.report_space(publication.log, publication.core->lacks_space());
        publication.core->on_timer(now);
        if (publication.is_rejected && now >= publication.rejected_until) {
            publication.is_rejected = false;
            for (SubscriptionState* subscription : subscriptions_.candidates_for(publication)) {
                if (subscription->rejoin) {
                    subscriptions_.link(*subscription, publication);
                }
            }
            ++work;
        }
        const auto state = publication.core->state();
        if (!publication.announced_end &&
            (state == IpcPublication::State::kLinger || state == IpcPublication::State::kDone)) {
            publication.announced_end = true;
            links_.end_stream(SubscribedStream(publication));
            ++work;
        }
        if (state == IpcPublication::State::kDone && publication.references == 0) {
            FULMAR_SIM_ASSERT(links_.oldest_reader(SubscribedStream(publication)) == nullptr,
                "no subscriber's link outlives its publication");
            services_.free_counters(publication.counter_ids);
            services_.logs.remove(publication.log);
            limits_.remove(publication);
            index_.remove(publication);
            Turns::erase(publications_, i);
            ++work;
        }
    });
    return work;
}

void IpcPublications::reject(Instant now, IpcPublicationState& publication, std::string_view reason) {
    services_.log_refusal(ErrorCode::kImageRejected, "a subscriber has rejected the IPC stream " +
                                                         std::to_string(publication.stream_id) + ": " +
                                                         base::printable(reason));
    layout::PublicationError error;
    error.registration_id = publication.registration_id;
    error.session_id = publication.session_id;
    error.stream_id = publication.stream_id;
    error.receiver_id = -1;  // There is none between processes of one host.
    error.source_address[0] = std::byte{127};
    error.source_address[3] = std::byte{1};
    error.error_code = static_cast<std::int32_t>(ErrorCode::kImageRejected);
    error.message = reason;
    services_.events.send(layout::EventType::kPublicationError, error);
    publication.is_rejected = true;
    publication.rejected_until = now + services_.options.image_liveness_timeout;
    links_.end_stream(SubscribedStream(publication));
}

transport::Backlog IpcPublications::drain(Instant now) {
    transport::Backlog backlog;
    for (const auto& publication : publications_) {
        publication->core->close(now);
        backlog += publication->core->backlog();
    }
    return backlog;
}

void IpcPublications::shut_down() {
    for (const auto& publication : publications_) {
        services_.logs.remove(publication->log);
    }
    limits_.clear();
    index_ = {};
    publications_.clear();
}

}  // namespace fulmar::agent
