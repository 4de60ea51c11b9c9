// The steps of adding a publication or a subscription. A step looks at the state as it is now, asks the
// resource agent for at most one thing, and is called again when that is there.
#include <algorithm>
#include <utility>

#include "agent/conductor.h"
#include "agent/publication_setup.h"
#include "base/plant.h"
#include "transport/claim_room.h"

namespace fulmar::agent {

void Conductor::advance_add(PendingAdd& add) {
    FULMAR_SIM_ASSERT(add.task_id == 0, "an add takes no step while it waits for the resource agent");
    if (shutting_down_) {
        finish_add(add, fail(ErrorCode::kResourceTemporarilyUnavailable, "the driver is shutting down"));
        return;
    }
    auto step = step_add(add);
    if (!step) {
        finish_add(add, Unexpected{std::move(step).error()});
    } else if (*step == AddStep::kDone) {
        finish_add(add, Done{});
    }
}

void Conductor::on_add_result(PendingAdd& add, ResourceTask& task) {
    FULMAR_SIM_ASSERT(task.binding == nullptr || add.binding == nullptr, "an add opens one binding");
    FULMAR_SIM_ASSERT(task.mapping == nullptr || add.log.mapping == nullptr, "an add creates one log");
    add.task_id = 0;
    add.slow_from = Instant::never();
    switch (task.kind) {
        case ResourceTask::Kind::kResolve: add.take_address(task.address); break;
        case ResourceTask::Kind::kFindInterface: add.take_interface(task.address); break;
        case ResourceTask::Kind::kOpenBinding: add.binding = std::move(task.binding); break;
        case ResourceTask::Kind::kCreateLog: add.log = LogFiles::take(task); break;
        case ResourceTask::Kind::kCloseBinding:
        case ResourceTask::Kind::kDeleteLog:
        case ResourceTask::Kind::kClose: break;
    }
    if (task.error && task.error->code == ErrorCode::kUnknownHost && add.takes_unknown_host()) {
        services_.log_error(task.error->code, task.error->message + ": channel=" + add.channel);
    } else if (task.error && task.kind == ResourceTask::Kind::kOpenBinding && add.call_tag() != 0 &&
               !add.is_for_calls_only) {
        add.is_for_calls_only = true;  // The next attempt does not connect its socket.
    } else if (task.error) {
        finish_add(add, Unexpected{*task.error});
        return;
    }
    advance_add(add);
}

void Conductor::finish_add(const PendingAdd& finished, Status status) {
    FULMAR_SIM_ASSERT(finished.task_id == 0, "no result comes for an add that is finished");
    PendingAdd add = pending_.finish(finished);
    if (!status) {
        Error error = std::move(status).error();
        error.message += ": channel=" + add.channel;
        services_.refuse(add.correlation_id, error);
    }
    send_endpoints_.on_add_finished(add);
    receive_endpoints_.on_add_finished(add);
    discard(add);
}

void Conductor::discard(PendingAdd& add) {
    add.let_go();
    if (add.binding != nullptr) {
        auto task = std::make_unique<ResourceTask>();
        task->kind = ResourceTask::Kind::kCloseBinding;
        task->binding = std::move(add.binding);
        (void)services_.resources.submit(std::move(task));
    }
    services_.logs.remove(add.log);
}

Result<AddStep> Conductor::step_add(PendingAdd& add) {
    if (add.kind == PendingAdd::Kind::kSubscription) {
        if (add.params.session_id_tag) {
            return fail(ErrorCode::kInvalidChannel, "session-id=tag: is for publications");
        }
        if (subscriptions_.size() >= kSubscriptionsMax) {
            return fail(ErrorCode::kGeneric,
                "the driver holds its maximum of " + std::to_string(kSubscriptionsMax) + " subscriptions");
        }
        if (add.params.is_raw) {
            return step_raw(add);
        }
        if (add.params.is_spy) {
            return step_spy(add);
        }
        if (add.params.is_ipc()) {
            add_subscription(add, nullptr);
            return AddStep::kDone;
        }
        return step_network_subscription(add);
    }
    if (add.kind == PendingAdd::Kind::kReceiveDestination) {
        return step_receive_destination(add);
    }
    if (add.kind == PendingAdd::Kind::kSendDestination) {
        return step_send_destination(add);
    }
    if (network_publications_.size() + ipc_publications_.size() >= kPublicationsMax) {
        return fail(ErrorCode::kGeneric,
            "the driver holds its maximum of " + std::to_string(kPublicationsMax) + " publications");
    }
    if (add.params.is_spy) {
        return fail(ErrorCode::kInvalidChannel, "aeron-spy: is for subscriptions");
    }
    if (add.params.is_raw) {
        return step_raw(add);
    }
    return add.params.is_ipc() ? step_ipc_publication(add) : step_network_publication(add);
}

/// session-id=tag:<n> takes a publication for its model.
Status Conductor::adopt_tagged_session(PendingAdd& add) const {
    if (!add.params.session_id_tag) {
        return Done{};
    }
    if (const auto* publication = network_publications_.find_tagged(*add.params.session_id_tag)) {
        add.params.session_id_tag.reset();
        add.params.session_id = publication->session_id;
        add.params.mtu = add.params.mtu.value_or(publication->mtu);
        add.params.term_length = add.params.term_length.value_or(publication->core->log().term_length());
        return Done{};
    }
    return fail(ErrorCode::kInvalidChannel, "session-id=tag:" + std::to_string(*add.params.session_id_tag) +
                                                " names no network publication of this driver");
}

Result<AddStep> Conductor::step_network_publication(PendingAdd& add) {
    FULMAR_TRY_VOID(adopt_tagged_session(add));
    FULMAR_TRY(resolved, resolve_addresses(services_, add));
    if (resolved == AddStep::kWait) {
        return AddStep::kWait;
    }
    const bool is_cast = add.params.is_multi_destination();
    FULMAR_TRY_VOID(check_response(add));
    if (add.params.control && !add.params.endpoint && add.params.control_mode == config::ControlMode::kNone) {
        return fail(ErrorCode::kInvalidChannel,
            "a publication's control address needs an endpoint or a control-mode as well");
    }
    if (add.params.endpoint && add.address.port == 0 && !is_cast) {
        return fail(ErrorCode::kInvalidChannel, "a publication's endpoint needs a port other than 0");
    }
    SendChannelEndpoint* endpoint = nullptr;
    FULMAR_TRY(step, send_endpoints_.ensure(add, endpoint));
    if (step == AddStep::kWait) {
        return AddStep::kWait;
    }
    add.hold(*endpoint);
    FULMAR_TRY(shared, network_publications_.find_shared(*endpoint, add));
    if (shared != nullptr) {
        publication_links_.add(add, *shared);
        return AddStep::kDone;
    }
    FULMAR_TRY_VOID(choose_session(add, [&](std::int32_t session_id) {
        return network_publications_.uses_session(*endpoint, add.stream_id, session_id);
    }));
    FULMAR_TRY(log, create_publication_log(add, network_publications_.term_length(add)));
    if (log == AddStep::kWait) {
        return AddStep::kWait;
    }
    FULMAR_TRY(publication, network_publications_.create(add, *endpoint));
    publication_links_.add(add, *publication);
    answer_image(*publication);
    subscriptions_.link_all(*publication);
    return AddStep::kDone;
}

Result<AddStep> Conductor::step_ipc_publication(PendingAdd& add) {
    FULMAR_TRY_VOID(adopt_tagged_session(add));
    FULMAR_TRY(shared, ipc_publications_.find_shared(add));
    if (shared != nullptr) {
        publication_links_.add(add, *shared);
        return AddStep::kDone;
    }
    FULMAR_TRY_VOID(choose_session(add,
        [&](std::int32_t session_id) { return ipc_publications_.uses_session(add.stream_id, session_id); }));
    FULMAR_TRY(log, create_publication_log(add, ipc_publications_.term_length(add)));
    if (log == AddStep::kWait) {
        return AddStep::kWait;
    }
    FULMAR_TRY(publication, ipc_publications_.create(add));
    publication_links_.add(add, *publication);
    answer_ipc(*publication);
    subscriptions_.link_all(*publication);
    return AddStep::kDone;
}

Result<AddStep> Conductor::step_network_subscription(PendingAdd& add) {
    FULMAR_TRY(resolved, resolve_addresses(services_, add));
    if (resolved == AddStep::kWait) {
        return AddStep::kWait;
    }
    if (add.params.control && add.control.port == 0) {
        return fail(ErrorCode::kInvalidChannel, "a receiver's control address needs a port other than 0");
    }
    ReceiveChannelEndpoint* endpoint = nullptr;
    FULMAR_TRY(step, receive_endpoints_.ensure(add, endpoint));
    if (step == AddStep::kWait) {
        return AddStep::kWait;
    }
    FULMAR_TRY_VOID(subscriptions_.check(add, *endpoint));
    add_subscription(add, endpoint);
    return AddStep::kDone;
}

Result<AddStep> Conductor::step_spy(PendingAdd& add) {
    if (add.params.is_ipc()) {
        return fail(ErrorCode::kInvalidChannel,
            "aeron-spy: listens to aeron:udp publications; aeron:ipc is subscribed without it");
    }
    FULMAR_TRY(resolved, resolve_addresses(services_, add));
    if (resolved == AddStep::kWait) {
        return AddStep::kWait;
    }
    add_subscription(add, nullptr);
    return AddStep::kDone;
}

/// The endpoint comes last, so that nothing has to keep it open while the log is made.
Result<AddStep> Conductor::step_raw(PendingAdd& add) {
    FULMAR_TRY(resolved, resolve_addresses(services_, add));
    if (resolved == AddStep::kWait) {
        return AddStep::kWait;
    }
    FULMAR_TRY_VOID(check_raw(add));
    if (add.log.mapping == nullptr) {
        add.params.term_length = add.params.term_length.value_or(kRawTermLength);
        add.params.sparse = false;
        add.task_id =
            services_.logs.create(add.client_id, add.is_raw_publication() ? "publications" : "images",
                add.correlation_id, *add.params.term_length, std::nullopt);
        return AddStep::kWait;
    }
    ReceiveChannelEndpoint* endpoint = nullptr;
    FULMAR_TRY(step, receive_endpoints_.ensure(add, endpoint));
    if (step == AddStep::kWait) {
        return AddStep::kWait;
    }
    // A session's id never leaves the machine.
    FULMAR_TRY_VOID(choose_session(add, [](std::int32_t) { return false; }));
    FULMAR_TRY_VOID(raw_streams_.add(add, *endpoint));
    return AddStep::kDone;
}

void Conductor::add_subscription(const PendingAdd& add, ReceiveChannelEndpoint* endpoint) {
    SubscriptionState& subscription = subscriptions_.add(add, endpoint);
    if (subscription.traits.delays_nobody) {
        clients_.allow_stops(add.client_id);
    }
    services_.events.send(layout::EventType::kSubscriptionReady,
        layout::SubscriptionReady{
            add.correlation_id, endpoint == nullptr ? layout::kNullCounterId : endpoint->status.id()});
    if (endpoint == nullptr) {
        link_local(subscription);
        return;
    }
    for (ImageState* image : images_.of_stream(*endpoint, add.stream_id)) {
        subscriptions_.link(subscription, *image);
    }
}

/// Links what needs no network: IPC publications, or as a spy those to the network.
void Conductor::link_local(SubscriptionState& subscription) {
    for (auto* publication : ipc_publications_.of_stream(subscription.stream_id)) {
        subscriptions_.link(subscription, *publication);
    }
    for (auto* publication : network_publications_.of_stream(subscription.stream_id)) {
        subscriptions_.link(subscription, *publication);
    }
}

template <class InUse>
Status Conductor::choose_session(PendingAdd& add, InUse&& in_use) {
    // Another client's add may have taken it while the log file was made.
    if (add.session_chosen && !in_use(add.session_id)) {
        return Done{};
    }
    if (!add.params.session_id) {
        add.session_id = session_ids_.take(in_use);
    } else if (in_use(*add.params.session_id)) {
        return fail(
            ErrorCode::kInvalidChannel, "session-id=" + std::to_string(*add.params.session_id) +
                                            " is in use by a publication on the same channel and stream");
    } else {
        add.session_id = *add.params.session_id;
    }
    add.session_chosen = true;
    return Done{};
}

Result<AddStep> Conductor::create_publication_log(PendingAdd& add, std::int32_t term_length) {
    if (add.log.mapping != nullptr) {
        return AddStep::kDone;
    }
    if (add.params.initial_position && add.params.initial_position->term_offset > term_length) {
        return fail(ErrorCode::kInvalidChannel,
            "term-offset=" + std::to_string(add.params.initial_position->term_offset) +
                " is beyond term-length=" + std::to_string(term_length));
    }
    std::optional<FirstPages> first_pages;
    if (add.params.sparse.value_or(options_.sparse_terms)) {
        const std::int64_t start = start_position(add, term_length);
        // The conductor takes no pages for the first limit.
        const std::int64_t limit =
            start + std::min<std::int64_t>(term_length / 2,
                        add.traits.has_full_window ? INT64_MAX : layout::LogPages::kAheadMax);
        first_pages = {term_length, start, limit + transport::claim_room(term_length)};
    }
    add.task_id =
        services_.logs.create(add.client_id, "publications", add.correlation_id, term_length, first_pages);
    return AddStep::kWait;
}

}  // namespace fulmar::agent
