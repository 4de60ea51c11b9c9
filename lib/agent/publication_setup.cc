#include "agent/publication_setup.h"

#include <algorithm>
#include <string>
#include <utility>

#include "agent/endpoint_table.h"
#include "base/plant.h"
#include "base/position.h"
#include "layout/counter_keys.h"

namespace fulmar::agent {

Status check_match(const PublicationState& publication, const PendingAdd& add, std::int32_t term_length) {
    const auto differs = [](const char* key, std::int64_t existing, std::int64_t requested) {
        return fail(ErrorCode::kInvalidChannel, std::string("existing publication has different '") + key +
                                                    "': existing=" + std::to_string(existing) +
                                                    " requested=" + std::to_string(requested));
    };
    const config::ChannelParams& asked = add.params;
    if (asked.session_id && *asked.session_id != publication.session_id) {
        return differs("session-id", publication.session_id, *asked.session_id);
    }
    if (asked.mtu && *asked.mtu != publication.mtu) {
        return differs("mtu", publication.mtu, *asked.mtu);
    }
    if (asked.term_length && *asked.term_length != term_length) {
        return differs("term-length", term_length, *asked.term_length);
    }
    if (!asked.initial_position) {
        return Done{};
    }
    if (asked.initial_position->initial_term_id != publication.initial_term_id) {
        return differs("init-term-id", publication.initial_term_id, asked.initial_position->initial_term_id);
    }
    const std::int64_t position = start_position(add, term_length);
    if (position != publication.initial_position) {
        return differs("term-id/term-offset", publication.initial_position, position);
    }
    return Done{};
}

bool spies_simulate_connection(const DriverOptions& options, const PendingAdd& add) {
    return add.params.spies_simulate_connection.value_or(options.spies_simulate_connection);
}

std::int64_t start_position(const PendingAdd& add, std::int32_t term_length) {
    const auto& start = add.params.initial_position;
    return start ? base::compute_position(start->term_id, start->term_offset,
                       base::term_length_shift(term_length), start->initial_term_id)
                 : 0;
}

Result<std::int32_t> publication_window(
    const PendingAdd& add, std::int32_t usual, std::int32_t term_length, std::int32_t mtu) {
    const std::int32_t asked = add.params.publication_window_length.value_or(usual);
    const std::int32_t window = asked > 0 ? std::min(asked, term_length / 2) : term_length / 2;
    if (window < mtu) {
        return fail(ErrorCode::kInvalidChannel,
            "pub-wnd=" + std::to_string(window) + " is less than mtu=" + std::to_string(mtu));
    }
    return window;
}

void describe_publication(ConductorServices& services, PendingAdd& add, PublicationState& publication) {
    FULMAR_SIM_ASSERT(add.session_chosen && add.log.mapping != nullptr,
        "a publication is made when its add has a session and a log");
    publication.channel = add.channel;
    publication.params = add.params;
    publication.traits = add.traits;
    publication.registration_id = add.correlation_id;
    publication.client_id = add.client_id;
    publication.stream_id = add.stream_id;
    publication.session_id = add.session_id;
    publication.is_exclusive = add.is_exclusive();
    publication.untethered = UntetheredTimeouts::of(services.options, add.params);
    publication.initial_term_id = add.params.initial_position
                                      ? add.params.initial_position->initial_term_id
                                      : static_cast<std::int32_t>(services.prng.next());
    publication.log = std::move(add.log);
}

layout::LogBuffer create_log(const DriverOptions& options, const PendingAdd& add,
    PublicationState& publication, std::int32_t term_length, std::int32_t window,
    const SendChannelEndpoint* endpoint) {
    layout::LogMetadata metadata;
    metadata.correlation_id = publication.registration_id;
    metadata.initial_term_id = publication.initial_term_id;
    metadata.mtu = publication.mtu;
    metadata.term_length = term_length;
    metadata.page_size = options.log_page_size;
    metadata.publication_window_length = window;
    metadata.session_id = publication.session_id;
    metadata.stream_id = publication.stream_id;
    // What only readers are asked about is off in a publication's log.
    metadata.rejoin = false;
    metadata.reliable = false;
    metadata.tether = false;
    metadata.max_resend = add.params.max_resend.value_or(options.retransmits_max);
    metadata.linger_timeout_ns = add.params.linger.value_or(options.publication_linger_timeout).ns;
    metadata.untethered_window_limit_timeout_ns = publication.untethered.window_limit.ns;
    metadata.untethered_linger_timeout_ns = publication.untethered.linger.ns;
    metadata.untethered_resting_timeout_ns = publication.untethered.resting.ns;
    metadata.sparse = add.params.sparse.value_or(options.sparse_terms);
    metadata.signal_eos = add.params.eos.value_or(true);
    metadata.spies_simulate_connection = spies_simulate_connection(options, add);
    metadata.response_correlation_id = add.params.response_correlation_id.value_or(-1);
    metadata.is_response = add.params.is_response() && !add.params.is_ipc();
    if (add.params.tags && add.params.tags->entity) {
        metadata.entity_tag = *add.params.tags->entity;
    }
    if (endpoint != nullptr) {
        metadata.group = endpoint->has_group();
        describe_socket_buffers(*endpoint, *endpoint->transport.binding, metadata);
    }
    metadata.type = publication.is_exclusive ? layout::LogType::kExclusivePublication
                                             : layout::LogType::kConcurrentPublication;
    auto log = layout::LogBuffer::create(publication.log.mapping->bytes(), metadata);
    const auto& start = add.params.initial_position;
    const std::int32_t term_id = start ? start->term_id : publication.initial_term_id;
    const std::int32_t offset = start ? start->term_offset : 0;
    log.init_tails(term_id, offset);
    publication.initial_position = start_position(add, term_length);
    return log;
}

observe::Counter allocate_stream_counter(ConductorServices& services, PublicationState& publication,
    std::int32_t type_id, std::string_view name, std::int64_t initial_value) {
    const layout::CounterKey key = layout::stream_counter_key(
        publication.registration_id, publication.session_id, publication.stream_id, publication.channel);
    const layout::CounterLabel label = layout::stream_counter_label(name, publication.registration_id,
        publication.session_id, publication.stream_id, publication.channel);
    const observe::Counter counter = services.allocate_counter({type_id, key.span(), label.view(),
        publication.registration_id, publication.client_id, 0, initial_value});
    publication.counter_ids.push_back(counter.id());
    return counter;
}

Status check_stream_counters(ConductorServices& services, PublicationState& publication, PendingAdd& add) {
    const auto& ids = publication.counter_ids;
    if (std::find(ids.begin(), ids.end(), layout::kNullCounterId) == ids.end()) {
        return Done{};
    }
    services.free_counters(publication.counter_ids);
    add.log = std::move(publication.log);
    return fail(ErrorCode::kGeneric, ConductorServices::kNoCounter);
}

}  // namespace fulmar::agent
