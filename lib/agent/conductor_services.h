/// What every part of the conductor uses: settings, ports, counters, errors, log files, and the ways to
/// clients and to the other agents.
/// threads: the conductor.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/agent_commands.h"
#include "agent/client_events.h"
#include "agent/driver_errors.h"
#include "agent/driver_options.h"
#include "agent/final_losses.h"
#include "agent/log_files.h"
#include "agent/loss_bridge.h"
#include "agent/outbox.h"
#include "agent/port_counters.h"
#include "agent/port_table.h"
#include "agent/resource.h"
#include "agent/shortages.h"
#include "base/prng.h"
#include "layout/link_counters.h"
#include "observe/counters.h"
#include "observe/history.h"
#include "observe/loss_report.h"
#include "port/clock.h"
#include "ring/shm_mpsc_ring.h"
#include "transport/system_counters.h"
#include "wake/bells.h"

namespace fulmar::secure {
class Links;
}

namespace fulmar::agent {

/// What a conductor is made of; the driver's core fills it in.
struct ConductorContext {
    const DriverOptions* options = nullptr;
    port::Clock* clock = nullptr;  ///< for heartbeats, others' and our own
    PortTable ports;
    PortCounters* port_counters = nullptr;  ///< shown anew when a command changes a port
    ring::ShmMpscRing commands;
    ring::BroadcastTransmitter events;
    observe::CountersManager* counters = nullptr;
    std::span<std::byte> counter_values;
    transport::SystemCounters system;
    observe::Counter stalls;  ///< how often our own process stood still
    /// Hears what is no error and yet worth a line to the user.
    std::function<void(const std::string& line)> on_notice;
    DriverErrors* errors = nullptr;
    observe::LossReport* loss_report = nullptr;
    observe::History* history = nullptr;
    LossBridge* losses = nullptr;
    SenderQueue* to_sender = nullptr;
    ReceiverQueue* to_receiver = nullptr;
    SenderEventQueue* sender_events = nullptr;
    ImageRequestQueue* image_requests = nullptr;
    std::array<SealedPeerQueue*, 2> sealed_peers{};
    ResourceQueue* to_resource = nullptr;
    ResourceQueue* from_resource = nullptr;
    const wake::Bells* bells = nullptr;           ///< none: nobody sleeps on one
    const port::LifeSigns* life_signs = nullptr;  ///< none: only heartbeats tell who lives
    secure::Links* links = nullptr;               ///< none: all packets are plain
    layout::LinkMode link_mode = layout::LinkMode::kOff;
    std::uint64_t seed = 0;
};

class ConductorServices {
  public:
    explicit ConductorServices(const ConductorContext& context)
        : options(*context.options),
          ports(context.ports),
          system(context.system),
          bells(context.bells),
          life_signs(context.life_signs),
          link_mode(context.link_mode),
          commands(context.commands),
          events(context.events, [this](std::int32_t type,
                                     std::span<const std::byte> message) { add_to_history(type, message); }),
          resources(context.to_resource, context.from_resource),
          to_sender(context.to_sender, system[layout::SystemCounter::kSenderProxyFails]),
          to_receiver(context.to_receiver, system[layout::SystemCounter::kReceiverProxyFails]),
          logs(options, resources, system),
          shortages(*context.counters, logs.root(), context.clock->epoch_ms()),
          final_losses(*context.loss_report, *context.errors, *context.clock),
          prng(context.seed, 1),
          clock_(context.clock),
          counters_(context.counters),
          counter_values_(context.counter_values),
          errors_(context.errors),
          history_(context.history) {}
    ConductorServices(const ConductorServices&) = delete;
    ConductorServices& operator=(const ConductorServices&) = delete;

    [[nodiscard]] Instant now() { return clock_->now(); }
    /// What we write for others to read; nothing is decided by it, since it may be set at any time.
    [[nodiscard]] std::int64_t epoch_ms() { return clock_->epoch_ms(); }

    /// For images, which no client asked for.
    [[nodiscard]] std::int64_t next_correlation_id() { return commands.next_correlation_id(); }

    static constexpr const char* kNoCounter = "the counters file, or the file system that holds it, is full";
    /// errors: a counter with id kNullCounterId when there is kNoCounter.
    observe::Counter allocate_counter(const observe::CountersManager::Spec& spec) {
        return counters_->allocate(spec, epoch_ms());
    }
    void free_counter(std::int32_t id) {
        if (id != layout::kNullCounterId) {
            counters_->free(id, epoch_ms());
        }
    }
    void set_reference_id(std::int32_t id, std::int64_t reference_id) {
        base::store_relaxed<std::int64_t>(
            &counter_values_[static_cast<std::size_t>(id) * layout::kCounterValueLength],
            layout::counter_value_field::kReferenceId, reference_id);
    }
    void free_counters(std::vector<std::int32_t>& ids) {
        for (const std::int32_t id : ids) {
            free_counter(id);
        }
        ids.clear();
    }

    void log_error(ErrorCode code, std::string_view message) { errors_->record(code, message, epoch_ms()); }
    void log_warning(std::string_view message) { errors_->record_warning(message, epoch_ms()); }
    /// Keeps a command of a client, or an event that clients were told.
    void add_to_history(std::int32_t type, std::span<const std::byte> message) {
        history_->add(type, clock_->epoch_ns(), message);
    }
    /// Shows that a log waits for pages, and logs that once.
    void report_space(LogFile& log, bool lacks_space) {
        if (!lacks_space) {
            return;
        }
        shortages.on_no_space(std::ssize(log.mapping->bytes()));
        if (!log.lacks_space) {
            log_error(ErrorCode::kStorageSpace,
                log.path + " gets no more pages, and its stream waits for them: free some space there");
            log.lacks_space = true;
        }
    }
    /// What a client or a stream's sender asked for cannot be. The log says so, but the driver has no error.
    void log_refusal(ErrorCode code, std::string_view message) {
        errors_->record_refusal(code, message, epoch_ms());
    }
    /// Answers a command with an error, and logs it.
    void refuse(std::int64_t correlation_id, const Error& error) {
        events.error(correlation_id, error.code, error.message);
        // A client that is asked to try again has done nothing wrong, and neither have we.
        if (error.code != ErrorCode::kResourceTemporarilyUnavailable) {
            log_refusal(error.code, error.message);
        }
    }
    void refuse(std::int64_t correlation_id, ErrorCode code, std::string message) {
        refuse(correlation_id, Error{code, std::move(message)});
    }

    const DriverOptions& options;
    const PortTable ports;
    const transport::SystemCounters system;
    const wake::Bells* const bells;
    const port::LifeSigns* const life_signs;
    const layout::LinkMode link_mode;
    ring::ShmMpscRing commands;  ///< from clients
    ClientEvents events;
    ResourceClient resources;
    Outbox<SenderQueue, SenderCommand> to_sender;
    Outbox<ReceiverQueue, ReceiverCommand> to_receiver;
    LogFiles logs;
    Shortages shortages;
    FinalLosses final_losses;
    base::Prng prng;

  private:
    port::Clock* clock_;
    observe::CountersManager* counters_;
    std::span<std::byte> counter_values_;
    DriverErrors* errors_;
    observe::History* history_;
};

}  // namespace fulmar::agent
