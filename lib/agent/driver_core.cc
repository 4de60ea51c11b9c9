#include "agent/driver_core.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "config/duration.h"
#include "layout/counter_keys.h"
#include "secure/links.h"

namespace fulmar::agent {

using layout::SystemCounter;

namespace {

/// Our own driver-wide counters follow the protocol's system counters.
constexpr std::int32_t kStallsCounterType = layout::counter_type::kFulmarFirst;
/// Closing takes a few cycles of each agent; this bounds it should one of them never answer.
constexpr int kCloseCyclesMax = 100'000;
/// Inline: limits, commands and files can wait a few microseconds, and longer while packets come; packets
/// cannot.
constexpr Duration kConductorInterval = microseconds(2);
constexpr Duration kConductorIntervalBusy = microseconds(10);
/// Fewer packets than this use up no publisher's window, so the conductor can wait longer between them.
constexpr int kPacketsFew = 16;
constexpr Duration kConductorIntervalFew = microseconds(50);
/// It waits longer still while the packets have fewer bytes than this. That is half the window of the
/// shortest term.
constexpr std::int64_t kBytesFew = 16 * 1024;
constexpr Duration kConductorIntervalQuiet = microseconds(250);
/// A round trip over a kernel-bypass device takes less than this.
constexpr Duration kAnswerWithin = microseconds(10);

}  // namespace

Result<std::unique_ptr<DriverCore>> DriverCore::create(DriverParts parts) {
    FULMAR_TRY(hold, claim_directory(*parts.memory, *parts.clock, parts.options, parts.on_notice));
    FULMAR_TRY(files, create_shared_files(*parts.memory, parts.options, parts.clock->epoch_ms()));
    parts.options.log_dir = log_root(parts.options);
    std::unique_ptr<DriverCore> core(new DriverCore(std::move(parts), std::move(hold), std::move(files)));
    FULMAR_TRY_VOID(core->start());
    return core;
}

DriverCore::DriverCore(DriverParts parts, port::DirectoryHold hold, SharedFiles files)
    : parts_(std::move(parts)),
      hold_(std::move(hold)),
      files_(std::move(files)),
      needs_one_network_thread_(PortTable(parts_.ports).needs_one_network_thread()),
      counters_(files_.cnc.counter_metadata(), files_.cnc.counter_values(),
          parts_.options.counter_reuse_timeout.ns / milliseconds(1).ns, pages_of(*files_.cnc_mapping)),
      error_log_(files_.cnc.error_log(), observe::kErrorsMaxDefault, pages_of(*files_.cnc_mapping)),
      loss_report_(files_.loss_report->bytes(), pages_of(*files_.loss_report)),
      history_(files_.history->bytes(), pages_of(*files_.history)) {}

DriverCore::~DriverCore() {
    if (conductor_ != nullptr) {
        close(parts_.clock->now());
    }
}

Status DriverCore::start() {
    if (parts_.ports.size() > PortTable::kPortsMax) {
        return fail(
            ErrorCode::kGeneric, "at most " + std::to_string(PortTable::kPortsMax) + " ports can be open");
    }
    FULMAR_TRY(commands, ring::ShmMpscRing::attach(files_.cnc.to_driver()));
    FULMAR_TRY(events, ring::BroadcastTransmitter::attach(files_.cnc.to_clients()));
    commands_ = commands;
    register_system_counters();
    create_bells();
    if (parts_.add_counters) {
        parts_.add_counters(counters_, parts_.clock->epoch_ms());
    }
    for (const std::string& note : parts_.notes) {
        errors_->record_warning(note, parts_.clock->epoch_ms());
    }
    create_network_agents();
    resource_ = std::make_unique<Resource>(
        ResourceContext{&to_resource_, &from_resource_, parts_.memory, parts_.resolver, parts_.clock,
            {system_[SystemCounter::kNameResolverMaxTime],
                system_[SystemCounter::kNameResolverTimeThresholdExceeded],
                parts_.options.name_resolver_threshold},
            parts_.workers, files_.bells.get()});

    ConductorContext context;
    context.options = &parts_.options;
    context.clock = parts_.clock;
    context.ports = PortTable(parts_.ports);
    context.port_counters = &port_counters_;
    context.commands = commands;
    context.events = events;
    context.counters = &counters_;
    context.counter_values = files_.cnc.counter_values();
    context.system = system_;
    context.stalls = stalls_;
    context.on_notice = parts_.on_notice;
    context.errors = errors_.get();
    context.loss_report = &loss_report_;
    context.history = &history_;
    context.losses = &losses_;
    context.to_sender = &to_sender_;
    context.to_receiver = &to_receiver_;
    context.sender_events = &sender_events_;
    context.image_requests = &image_requests_;
    context.sealed_peers = {&senders_sealed_peers_, &receivers_sealed_peers_};
    context.to_resource = &to_resource_;
    context.from_resource = &from_resource_;
    context.bells = files_.bells.get();
    context.life_signs = files_.life_signs.get();
    context.links = parts_.links;
    context.link_mode = parts_.links != nullptr ? parts_.links->mode() : layout::LinkMode::kOff;
    context.seed = parts_.seed;
    conductor_ = std::make_unique<Conductor>(std::move(context));

    // Id 0 is never a client's, so that zeroed memory cannot be mistaken for one.
    (void)commands_.next_correlation_id();
    commands_.set_consumer_heartbeat_ms(parts_.clock->epoch_ms());
    files_.cnc.show_raw();
    files_.cnc.mark_ready();
    return Done{};
}

/// A driver works without them, also on a file system that has no pipes.
void DriverCore::create_bells() {
    if (parts_.memory->wakeups() == nullptr) {
        return;
    }
    auto bells = wake::Bells::create(*parts_.memory, parts_.options.dir, parts_.options.page_size);
    if (!bells) {
        bells_trouble_ = "idle threads look for work once a millisecond: " + bells.error().message +
                         "; choose a --dir in /dev/shm";
        parts_.notes.push_back(bells_trouble_);
        return;
    }
    files_.bells = std::move(bells).value();
    files_.cnc.show_bells();
}

void DriverCore::register_system_counters() {
    const std::int64_t now_ms = parts_.clock->epoch_ms();
    for (std::int32_t id = 0; id < static_cast<std::int32_t>(SystemCounter::kCount); ++id) {
        const auto which = static_cast<SystemCounter>(id);
        const layout::CounterKey key = layout::system_counter_key(id);
        const observe::Counter counter = counters_.allocate(
            {layout::counter_type::kSystem, key.span(), layout::system_counter_label(which), id, -1}, now_ms);
        FULMAR_ASSERT(counter.id() == id, "clients and tools index system counters by id");
        system_.set(which, counter);
    }
    const std::string version = ": version=" + parts_.options.version;
    counters_.append_to_label(static_cast<std::int32_t>(SystemCounter::kErrors), version);
    counters_.append_to_label(static_cast<std::int32_t>(SystemCounter::kAeronVersion), version);
    counters_.append_to_label(static_cast<std::int32_t>(SystemCounter::kResolutionChanges), ": driverName=");
    label_time_counters();
    system_[SystemCounter::kAeronVersion].set_release(parts_.options.version_number);
    system_[SystemCounter::kControlProtocolVersion].set_release(layout::kDriverControlProtocolVersion);
    stalls_ =
        counters_.allocate({kStallsCounterType, {}, "Times the driver itself stood still", 0, -1}, now_ms);
    port_counters_ =
        PortCounters(parts_.ports, counters_, now_ms, parts_.options.timer_interval, parts_.on_notice);
    const auto& options = parts_.options;
    conductor_cycle_ = {system_[SystemCounter::kConductorMaxCycleTime],
        system_[SystemCounter::kConductorCycleTimeThresholdExceeded], options.conductor_cycle_threshold};
    sender_cycle_ = {system_[SystemCounter::kSenderMaxCycleTime],
        system_[SystemCounter::kSenderCycleTimeThresholdExceeded], options.sender_cycle_threshold};
    receiver_cycle_ = {system_[SystemCounter::kReceiverMaxCycleTime],
        system_[SystemCounter::kReceiverCycleTimeThresholdExceeded], options.receiver_cycle_threshold};
    errors_ =
        std::make_unique<DriverErrors>(&error_log_, system_[SystemCounter::kErrors], parts_.error_listener);
}

/// Tools read from these labels which agents share a thread and what counts as slow.
void DriverCore::label_time_counters() {
    const DriverOptions& options = parts_.options;
    const auto label = [&](SystemCounter longest, SystemCounter exceeded, Duration threshold) {
        counters_.append_to_label(static_cast<std::int32_t>(longest), ": " + options.threading);
        counters_.append_to_label(static_cast<std::int32_t>(exceeded),
            ": threshold=" + config::format_duration(threshold) + " " + options.threading);
    };
    label(SystemCounter::kConductorMaxCycleTime, SystemCounter::kConductorCycleTimeThresholdExceeded,
        options.conductor_cycle_threshold);
    label(SystemCounter::kSenderMaxCycleTime, SystemCounter::kSenderCycleTimeThresholdExceeded,
        options.sender_cycle_threshold);
    label(SystemCounter::kReceiverMaxCycleTime, SystemCounter::kReceiverCycleTimeThresholdExceeded,
        options.receiver_cycle_threshold);
    counters_.append_to_label(static_cast<std::int32_t>(SystemCounter::kNameResolverTimeThresholdExceeded),
        ": threshold=" + config::format_duration(options.name_resolver_threshold));
}

void DriverCore::create_network_agents() {
    SenderContext sender;
    sender.commands = &to_sender_;
    sender.events = &sender_events_;
    sender.bell = files_.cnc.bell();
    sender.bells = files_.bells.get();
    sender.system = system_;
    sender.clock = parts_.clock;
    sender.status_poll_ratio = parts_.options.send_to_status_poll_ratio;
    sender.feed_gate = parts_.feed_gate;
    sender.crowd = parts_.options.crowd;
    sender.stall_threshold = parts_.options.stall_threshold;
    ReceiverContext receiver;
    receiver.commands = &to_receiver_;
    receiver.requests = &image_requests_;
    receiver.arrivals = files_.cnc.arrivals();
    receiver.bells = files_.bells.get();
    receiver.system = system_;
    receiver.clock = parts_.clock;
    receiver.crowd = parts_.options.crowd;
    receiver.stall_threshold = parts_.options.stall_threshold;
    for (port::PacketPort* port : parts_.ports) {
        port::PacketQueue* receives = &port->queue(port::PacketPort::Role::kReceiver);
        port::PacketQueue* sends = &port->queue(port::PacketPort::Role::kSender);
        receiver.queues.push_back(receives);
        if (sends != receives) {
            sender.queues.push_back(sends);
        }
    }
    if (secure::Links* links = parts_.links) {
        sender.sealer = &links->sealer(secure::Side::kSender);
        receiver.sealer = &links->sealer(secure::Side::kReceiver);
        if (const auto& bells = files_.bells) {
            links->wake_agent_by(secure::Side::kSender, [bells] { bells->tell(layout::Topic::kSender); });
            links->wake_agent_by(secure::Side::kReceiver, [bells] { bells->tell(layout::Topic::kReceiver); });
        }
    } else {
        sender.sealed_peers = &senders_sealed_peers_;
        receiver.sealed_peers = &receivers_sealed_peers_;
    }
    sender_ = std::make_unique<Sender>(std::move(sender));
    receiver.relay = &sender_->relay();
    receiver.sender = needs_one_network_thread_ ? sender_.get() : nullptr;
    const bool lends = receiver.queues.size() == 1 && receiver.queues.front()->lends_buffers();
    receiver_ = std::make_unique<Receiver>(std::move(receiver));
    if (parts_.lane != nullptr && lends) {
        fast_path_ = std::make_unique<FastPath>(parts_.lane, *parts_.ports.front(), *sender_, *receiver_);
    }
}

int DriverCore::poll_conductor(Instant now) {
    conductor_cycle_.on_cycle(now);
    port_counters_.poll(now);
    return conductor_->poll(now);
}

int DriverCore::poll_sender(Instant now) {
    sender_cycle_.on_cycle(now);
    sender_->wake_due(now);
    return sender_->poll(now, nullptr);
}

int DriverCore::poll_receiver(Instant now) {
    receiver_cycle_.on_cycle(now);
    receiver_->wake_due(now);
    return receiver_->poll(now, nullptr);
}

int DriverCore::poll_resource(Instant now) {
    const int work = resource_->poll(now);
    if (work > 0 && files_.bells != nullptr) {
        files_.bells->tell(layout::Topic::kConductor);
    }
    return work;
}

int DriverCore::poll_network(Instant now) {
    sender_->wake_due(now);
    receiver_->wake_due(now);
    return poll_active_streams(now);
}

int DriverCore::poll_active_streams(Instant now) {
    sender_cycle_.on_cycle(now);
    receiver_cycle_.on_cycle(now);
    const int sent = sender_->poll(now, receiver_.get());
    return sent + receiver_->poll(now, sender_.get());
}

[[gnu::flatten]] int DriverCore::poll_inline(Instant now, bool with_resource) {
    if (fast_path_ == nullptr) {
        return poll_agents(now, with_resource);
    }
    return fast_path_->poll(now, [this, with_resource](Instant at, FastPath::Traffic traffic) {
        if (traffic.sent + traffic.received > 0) {
            network_work_ += traffic.sent + traffic.received;
            network_worked_ = at;
            has_flushed_ = traffic.sent > 0;
        }
        return poll_agents(at, with_resource);
    });
}

/// Timers and the conductor run in the cycle after a flush, while its packets are on their way. Then they
/// wait for kAnswerWithin, so that an answer does not find the thread busy with them.
[[gnu::noinline]] int DriverCore::poll_agents(Instant now, bool with_resource) {
    const bool expects_answer = !has_flushed_ && now < answer_expected_until_;
    if (std::exchange(has_flushed_, false)) {
        answer_expected_until_ = now + kAnswerWithin;
    }
    int work = expects_answer ? poll_active_streams(now) : poll_network(now);
    if (work > 0) {
        network_work_ += work;
        network_worked_ = now;
    }
    const bool has_traffic = now - network_worked_ < kConductorIntervalFew;
    const bool is_trickle = has_traffic && network_work_ < kPacketsFew;
    const Duration interval = is_trickle  ? kConductorIntervalFew
                              : work == 0 ? kConductorInterval
                                          : kConductorIntervalBusy;
    // A program that sees its publication connected expects room for an offer, and the conductor grants that.
    const bool is_connecting = now - sender_->last_connection() < kConductorIntervalFew;
    if (is_connecting || (!expects_answer && now - conductor_polled_ >= interval &&
                             !(has_traffic && may_skip_conductor(now)))) {
        conductor_polled_ = now;
        if (has_traffic) {
            bytes_at_conductor_ = bytes_moved();
        }
        network_work_ = 0;
        work += poll_conductor(now) + (with_resource ? poll_resource(now) : 0);
    }
    return work;
}

/// A packet counts once, because the conductor's work does not grow with its destinations.
std::int64_t DriverCore::bytes_moved() const {
    return system_[SystemCounter::kBytesSent].get_relaxed() - sender_->copied_bytes() +
           system_[SystemCounter::kBytesReceived].get_relaxed();
}

/// A cycle of the conductor touches every log, and so evicts the data that lone messages need.
bool DriverCore::may_skip_conductor(Instant now) const {
    return now - conductor_polled_ < kConductorIntervalQuiet && conductor_->can_wait(now) &&
           bytes_moved() - bytes_at_conductor_ < kBytesFew;
}

void DriverCore::close(Instant now) {
    if (closed_) {
        return;
    }
    closed_ = true;
    *self_ = nullptr;
    conductor_->shut_down();
    for (int cycle = 0; cycle < kCloseCyclesMax && !conductor_->is_shut_down(); ++cycle) {
        // Time moves on by itself here, also where the clock is virtual: life cycles are looked at per
        // millisecond.
        now = now + milliseconds(1);
        (void)poll_inline(now);
    }
    (void)take_back();
    port_counters_.update();
    commands_.set_consumer_heartbeat_ms(-1);
    // Somebody may have deleted the directory, and another driver may have made it anew.
    if (const auto named =
            parts_.memory->open(parts_.options.dir + "/" + std::string(layout::kCncFileName), false)) {
        const auto other = layout::CncFile::open((*named)->bytes());
        if (other &&
            (other->pid() != cnc().pid() || other->start_timestamp_ms() != cnc().start_timestamp_ms())) {
            return;
        }
    }
    if (files_.bells != nullptr) {
        // A program that copies the directory by reading each file would block on a pipe.
        (void)parts_.memory->remove_directory(wake::Bells::folder_of(parts_.options.dir));
    }
    if (parts_.options.dir_delete_on_shutdown) {
        DriverOptions options = parts_.options;
        (void)parts_.memory->remove_directory(options.log_dir);
        (void)parts_.memory->remove_directory(options.dir);
    }
}

}  // namespace fulmar::agent
