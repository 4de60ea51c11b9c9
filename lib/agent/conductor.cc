// The conductor's duty cycle and timers.
#include "agent/conductor.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/plant.h"
#include "base/printable.h"

namespace fulmar::agent {
namespace {

/// Commands are cheap to leave in the ring for the next cycle; limits and images are not to wait long.
constexpr int kClientCommandsPerPoll = 8;
/// A thread with thousands of active streams has long cycles. It takes another round of commands for each
/// such part of a cycle, so that a command does not wait for seconds behind those of other clients.
constexpr Duration kCyclePerCommandRound = milliseconds(2);
constexpr std::int64_t kCommandRoundsMax = 8;
constexpr int kAgentEventsPerPoll = 16;
constexpr std::int32_t kUnknownKeysCounterType = layout::counter_type::kFulmarFirst + 2;
/// Many streams are checked in short steps, because packets may wait for the same thread.
constexpr Duration kLifeCycleStep = microseconds(50);
/// A sleeping conductor looks this often at life cycles, and for the first command of a client without a
/// bell.
constexpr Duration kQuietLook = milliseconds(10);
/// The same in a driver that only serves a few gateways' sessions.
constexpr Duration kIdleLook = milliseconds(100);
/// With more streams it looks once in Turns::kPeriod, so that each still has a turn within 100 ms.
constexpr std::size_t kQuietStreamsMax = 160;
constexpr Duration kLivelyFor = milliseconds(10);

}  // namespace

Conductor::Conductor(ConductorContext context)
    : context_(std::move(context)),
      services_(context_),
      options_(services_.options),
      clients_(services_),
      client_counters_(services_),
      subscriber_links_(services_),
      subscriptions_(services_, subscriber_links_),
      session_ids_(static_cast<std::int32_t>(services_.prng.next()), options_.reserved_session_low,
          options_.reserved_session_high),
      send_endpoints_(services_),
      receive_endpoints_(
          services_, *context_.image_requests, static_cast<std::int64_t>(services_.prng.next())),
      network_publications_(services_, subscriber_links_, subscriptions_),
      ipc_publications_(services_, subscriber_links_, subscriptions_),
      publication_links_(services_),
      images_(services_, subscriber_links_, subscriptions_, *context_.losses, *context_.loss_report),
      raw_streams_(services_, subscriptions_, ipc_publications_, publication_links_),
      link_counters_(services_, context_, send_endpoints_, receive_endpoints_) {
    unknown_keys_ = services_.allocate_counter(
        {kUnknownKeysCounterType, {}, "Channels with keys that nobody knows", 0, -1});
    record_.reserve(services_.commands.message_length_max());
}

Conductor::~Conductor() = default;

int Conductor::poll(Instant now) {
    if (!started_ || now - last_poll_ > options_.stall_threshold) [[unlikely]] {
        on_late_poll(now);
    }
    const Duration cycle = now - std::exchange(last_poll_, now);
    int work = services_.events.flush(now);
    work += poll_resource(now);
    work += services_.to_sender.flush() + services_.to_receiver.flush();
    if (!services_.events.backlogged() || shutting_down_) {
        work += poll_agent_events();
        int commands = 0;
        std::int64_t rounds = 0;
        do {
            commands = poll_commands(now);
            work += commands;
        } while (commands == kClientCommandsPerPoll &&
                 ++rounds < std::min(cycle.ns / kCyclePerCommandRound.ns, kCommandRoundsMax));
    }
    work += network_publications_.update_limits();
    ipc_limits_moved_ = ipc_publications_.update_limits();
    work += ipc_limits_moved_;
    if (now >= next_life_cycle_) {
        work += poll_life_cycles(now);
    }
    if (now >= next_timer_) {
        next_timer_ = now + options_.timer_interval;
        on_timer(now);
        ++work;
    }
    if (services_.bells != nullptr) {
        ring_others(now);
    }
    return work;
}

void Conductor::ring_others(Instant now) {
    const auto tell_if = [&](bool has_news, layout::Topic topic) {
        if (has_news) {
            services_.bells->tell(topic);
            lively_until_ = now + kLivelyFor;
        }
    };
    tell_if(services_.to_sender.take_news(), layout::Topic::kSender);
    tell_if(services_.to_receiver.take_news(), layout::Topic::kReceiver);
    tell_if(services_.resources.take_news(), layout::Topic::kResource);
    if (services_.events.take_news()) {
        services_.bells->tell_clients();
        lively_until_ = now + kLivelyFor;
        has_told_clients_ = true;
    }
}

void Conductor::plan_sleep(bool has_silent_client, wake::Nap& nap) {
    // A new subscriber gives room to a publisher whose limit may rest.
    const bool is_asked = services_.bells != nullptr && services_.bells->file().take_room_request();
    if (std::exchange(has_told_clients_, false) || is_asked) {
        network_publications_.look_at_all_limits();
        ipc_publications_.look_at_all_limits();
        nap.end_by(last_poll_);
    }
    if (network_publications_.owes_looks() || ipc_publications_.owes_looks()) {
        nap.end_by(last_poll_);
    }
    nap.must_look |= has_silent_client;
    const std::size_t streams = network_publications_.size() + ipc_publications_.size() + images_.size();
    const bool is_lively = last_poll_ < lively_until_ || streams > kQuietStreamsMax ||
                           services_.events.backlogged() || services_.to_sender.is_backlogged() ||
                           services_.to_receiver.is_backlogged();
    const bool is_idle = std::cmp_less_equal(streams, Turns::kFew) && ipc_publications_.size() == 0 &&
                         network_publications_.are_mostly_idle();
    const Duration look = is_lively ? Turns::kPeriod : is_idle ? kIdleLook : kQuietLook;
    nap.end_by(earlier(last_poll_ + look, next_timer_));
}

/// This poll is the first, or the first after a stall.
void Conductor::on_late_poll(Instant now) {
    if (started_) {
        // We did not run, so we cannot say who else did not: everybody gets a whole time-out from now.
        clients_.restart_liveness();
        network_publications_.on_conductor_stall();
        ipc_publications_.on_conductor_stall();
        context_.stalls.increment_relaxed();
        if (context_.on_notice) {
            context_.on_notice(
                "this machine stood still for " + std::to_string((now - last_poll_).ns / milliseconds(1).ns) +
                " ms, or the program did not poll its driver: that time does not count towards timeouts");
        }
    }
    ring_progress_ = now;  // A client may be writing a command.
    epoch_offset_ms_ = services_.epoch_ms() - now.ns / 1'000'000;
    started_ = true;
}

int Conductor::poll_resource(Instant now) {
    int work = 0;
    while (auto task = services_.resources.next_result()) {
        ++work;
        for (const std::int64_t removal : task->removals) {
            services_.events.operation_success(removal);
        }
        if (task->space_is_low && task->check_space) {
            services_.log_error(
                ErrorCode::kStorageSpace, "space for logs is running low in " + services_.logs.root());
        }
        if (task->kind == ResourceTask::Kind::kCreateLog && task->error &&
            task->error->code == ErrorCode::kStorageSpace) {
            services_.shortages.on_no_space(task->length);
        }
        if (PendingAdd* add = pending_.find_by_task(task->id)) {
            on_add_result(*add, *task);
        } else if (!send_endpoints_.on_resolved(*task) && !receive_endpoints_.on_resolved(*task) &&
                   !images_.on_log_created(now, *task) && task->error &&
                   task->kind != ResourceTask::Kind::kResolve) {  // Who asked may be gone.
            services_.system[layout::SystemCounter::kFreeFails].increment_relaxed();
            services_.log_error(task->error->code, task->error->message);
        }
    }
    return work;
}

int Conductor::poll_commands(Instant now) {
    if (!pending_.empty()) {
        pending_.step_ready([this](PendingAdd& add) { advance_add(add); });
    }
    int work = 0;
    while (work < kClientCommandsPerPoll && !shutting_down_ && !services_.events.backlogged()) {
        if (const auto waited = pending_.next(now)) {
            on_command(now, waited->type, waited->record);
        } else if (!read_command(now)) {
            break;
        }
        ++work;
    }
    return work;
}

/// False: clients have sent none.
bool Conductor::read_command(Instant now) {
    std::int32_t type = 0;
    // Clients could still write into the ring: what is decoded is our own copy.
    const std::size_t count = services_.commands.read(
        [&](std::int32_t message_type, std::span<const std::byte> body) {
            type = message_type;
            record_.assign(body.begin(), body.end());
        },
        1);
    if (count == 0) {
        return false;
    }
    ++commands_read_;
    lively_until_ = now + kLivelyFor;
    if (type != static_cast<std::int32_t>(layout::CommandType::kClientKeepalive)) {
        services_.add_to_history(type, record_);
    }
    if (!waits_in_line(type, record_)) {
        on_command(now, type, record_);
    }
    return true;
}

/// True when the command waits behind an add of its client that is in progress. A keepalive never does.
bool Conductor::waits_in_line(std::int32_t type, std::span<const std::byte> record) {
    if (pending_.empty() || type == static_cast<std::int32_t>(layout::CommandType::kClientKeepalive)) {
        return false;
    }
    const auto head = layout::ClientCommand::decode(record);
    if (!head || !pending_.must_wait(head->client_id, type)) {
        return false;
    }
    if (const Status deferred = pending_.defer(head->client_id, type, record); !deferred) {
        services_.refuse(head->correlation_id, deferred.error());
    }
    return true;
}

int Conductor::poll_agent_events() {
    int work = 0;
    ImageRequest request;
    while (work < kAgentEventsPerPoll && context_.image_requests->try_pop(request)) {
        ++work;
        images_.on_request(request);
    }
    work += static_cast<int>(context_.sender_events->poll(
        [this](std::int32_t type, std::span<const std::byte> record) { on_sender_event(type, record); },
        kAgentEventsPerPoll));
    return work;
}

/// Looks at the states that other agents or clients change.
int Conductor::poll_life_cycles(Instant now) {
    const std::size_t streams = network_publications_.size() + ipc_publications_.size() + images_.size();
    next_life_cycle_ = now + (std::cmp_greater(streams, Turns::kFew) ? kLifeCycleStep : Turns::kPeriod);
    const std::int64_t epoch_ms = now.ns / 1'000'000 + epoch_offset_ms_;
    if (services_.life_signs != nullptr && !shutting_down_) {
        // Clients look at the driver's sign of life only while this is old.
        services_.commands.set_consumer_heartbeat_ms(epoch_ms);
    }
    images_.report_losses();
    link_counters_.poll(now);
    if (subscriber_links_.is_check_due(now)) {
        subscriber_links_.check_untethered(now);
    }
    int work = clients_.release_closed([&](std::int64_t client_id) { release_client(now, client_id); });
    clients_.release_silent(
        now, epoch_ms, [this](std::int64_t client_id) { return pending_.has(client_id); },
        [this](std::int64_t client_id) { return subscriptions_.can_delay_others(client_id); },
        [&](std::int64_t client_id) { release_client(now, client_id); });
    work += network_publications_.reap(now);
    work += ipc_publications_.reap(now);
    work += images_.reap(now);
    work += raw_streams_.reap(now);
    if (options_.reresolution_check_interval.ns > 0 && !shutting_down_) {
        send_endpoints_.look_up_silent(now);
        receive_endpoints_.look_up_silent(now);
    }
    return work + send_endpoints_.reap(now) + receive_endpoints_.reap(now);
}

void Conductor::on_timer(Instant now) {
    const std::int64_t epoch_ms = services_.epoch_ms();
    epoch_offset_ms_ = epoch_ms - now.ns / 1'000'000;
    services_.commands.set_consumer_heartbeat_ms(epoch_ms);
    subscriber_links_.check_untethered(now);
    subscriber_links_.add_waiting();
    check_for_blocked_command(now);
    if (services_.shortages.on_timer(now)) {
        images_.tell_senders_of_no_space();
    }
    if (services_.commands.corruptions() != ring_corruptions_) {
        ring_corruptions_ = services_.commands.corruptions();
        services_.log_error(ErrorCode::kMalformedCommand, "invalid records in the command ring were skipped");
    }
}

/// Takes what a client that is gone has added.
void Conductor::release_client(Instant now, std::int64_t client_id) {
    publication_links_.release(now, client_id);
    subscriptions_.release(client_id);
    client_counters_.release(client_id);
}

void Conductor::check_for_blocked_command(Instant now) {
    const bool waiting = services_.commands.producer_position() > services_.commands.consumer_position();
    if (!waiting || services_.events.backlogged() || commands_read_ != commands_read_before_) {
        commands_read_before_ = commands_read_;
        ring_progress_ = now;
        return;
    }
    if (now - ring_progress_ >= options_.client_liveness_timeout) {
        ring_progress_ = now;
        if (services_.commands.unblock()) {
            services_.system[layout::SystemCounter::kUnblockedCommands].increment_relaxed();
        }
    }
}

void Conductor::on_sender_event(std::int32_t type, std::span<const std::byte> record) {
    const auto take = [&record]<class Event>(Event event) {
        FULMAR_SIM_ASSERT(record.size() >= sizeof event, "the sender writes whole events");
        std::memcpy(&event, record.data(), sizeof event);
        record = record.subspan(sizeof event);
        return event;
    };
    switch (static_cast<SenderEvent>(type)) {
        case SenderEvent::kRejection: {
            const Rejection rejection = take(Rejection{});
            on_rejection(rejection, {reinterpret_cast<const char*>(record.data()), record.size()});
            break;
        }
        case SenderEvent::kSilentDestination:
            send_endpoints_.destinations().on_silent(take(SilentDestination{}));
            break;
        case SenderEvent::kResponseNamed: on_response_named(take(ResponseNamed{})); break;
        case SenderEvent::kResponseConnected: on_response_connected(take(ResponseConnected{})); break;
        case SenderEvent::kReceiverWithoutSpace: {
            const port::Endpoint source = take(ReceiverWithoutSpace{}).source;
            services_.shortages.on_peer_without_space(
                source, {reinterpret_cast<const char*>(record.data()), record.size()});
            break;
        }
        case SenderEvent::kReceiverRefused: {
            const port::Endpoint control = take(ReceiverRefused{}).control;
            services_.shortages.on_receiver_refused(control);
            services_.log_refusal(ErrorCode::kGeneric,
                "a receiver was refused, because the control address " + port::to_string(control) +
                    " has the limit of " + std::to_string(transport::DestinationTracker::kDestinationsMax) +
                    " receivers; use a further control address, or multicast");
            break;
        }
    }
}

void Conductor::on_rejection(const Rejection& rejection, std::string_view reason) {
    const NetworkPublicationState* publication = network_publications_.find(rejection.registration_id);
    if (publication == nullptr) {
        return;
    }
    services_.log_refusal(ErrorCode::kImageRejected,
        "a receiver at " + port::to_string(rejection.source.ip) + " has rejected stream " +
            std::to_string(publication->stream_id) + ": " + base::printable(reason));
    layout::PublicationError error;
    error.registration_id = rejection.registration_id;
    error.destination_registration_id = rejection.destination_id;
    error.session_id = publication->session_id;
    error.stream_id = publication->stream_id;
    error.receiver_id = rejection.receiver_id;
    error.group_tag = rejection.group_tag;
    error.address_type = rejection.source.ip.is_v4() ? layout::PublicationError::kAddressIpv4
                                                     : layout::PublicationError::kAddressIpv6;
    error.source_port = rejection.source.port;
    std::memcpy(error.source_address.data(), rejection.source.ip.bytes.data(), error.source_address.size());
    error.error_code = rejection.error_code;
    error.message = reason;
    services_.events.send(layout::EventType::kPublicationError, error);
}

void Conductor::begin_drain(Instant now, std::span<const std::int64_t> leaving) {
    const std::int64_t end = services_.commands.producer_position();
    while (services_.commands.consumer_position() < end && read_command(now)) {
    }
    for (const std::int64_t client_id : leaving) {
        subscriptions_.release(client_id);
    }
}

transport::Backlog Conductor::drain(Instant now) {
    // A sender that is not told would wait for this driver's receivers when it closes.
    transport::Backlog backlog{.is_awaited = images_.has_deserted()};
    backlog += network_publications_.drain(now);
    backlog += ipc_publications_.drain(now);
    return backlog;
}

void Conductor::shut_down() {
    shutting_down_ = true;
    pending_.drop_waiting();
    auto task = std::make_unique<ResourceTask>();
    task->kind = ResourceTask::Kind::kClose;
    (void)services_.resources.submit(std::move(task));
    publication_links_.clear();
    subscriptions_.clear();
    receive_endpoints_.drop_references();
    images_.shut_down();
    raw_streams_.shut_down();
    network_publications_.shut_down();
    ipc_publications_.shut_down();
}

bool Conductor::is_shut_down() const {
    return shutting_down_ && pending_.empty() && images_.is_shut_down() &&
           network_publications_.size() == 0 && send_endpoints_.size() == 0 &&
           receive_endpoints_.size() == 0 && services_.resources.outstanding() == 0;
}

}  // namespace fulmar::agent
