/// A whole driver without threads, clocks or sockets of its own: directory, counters, agents and the queues
/// between them. Who calls the agents' poll functions, and how often, is the caller's affair: pinned
/// threads, one thread, the application itself, or a simulator.
/// threads: each poll_* from one thread at a time; poll_inline and close from one when no other polls.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "agent/conductor.h"
#include "agent/cycle_monitor.h"
#include "agent/driver_directory.h"
#include "agent/driver_errors.h"
#include "agent/driver_options.h"
#include "agent/fast_path.h"
#include "agent/loss_bridge.h"
#include "agent/port_counters.h"
#include "agent/receiver.h"
#include "agent/resource.h"
#include "agent/sender.h"
#include "observe/distinct_error_log.h"
#include "observe/history.h"
#include "observe/loss_report.h"
#include "port/clock.h"
#include "port/memory_map.h"
#include "port/packet_port.h"
#include "port/resolver.h"

namespace fulmar::agent {

/// What a driver is built from; all but the options must outlive it.
struct DriverParts {
    DriverOptions options;
    std::vector<port::PacketPort*> ports;  ///< none: IPC only
    secure::Links* links = nullptr;  ///< that has sealed all those ports; somebody else polls its keeper
    port::MemoryMap* memory = nullptr;
    port::Clock* clock = nullptr;
    port::Resolver* resolver = nullptr;
    port::Workers* workers = nullptr;  ///< make and delete log files; none: poll_resource does
    ErrorListener* error_listener = nullptr;
    std::uint64_t seed = 0;  ///< session ids, term ids, receiver ids
    /// What the driver was asked for and does not do. Each stands in its error log as a warning, by which
    /// tools tell it from an error, and is not counted as one.
    std::vector<std::string> notes;
    /// Adds counters of whoever starts the driver, before any agent runs.
    std::function<void(observe::CountersManager& counters, std::int64_t now_ms)> add_counters;
    /// Hears what is no error and yet worth a line to the user.
    std::function<void(const std::string& line)> on_notice;
    FeedGate feed_gate;
    /// Shared with the clients of this process by a driver that only poll_inline serves; none: no fast path.
    std::shared_ptr<port::Lane> lane;
};

/// The agents that one thread polls.
struct Agents {
    bool conductor = false;
    bool sender = false;
    bool receiver = false;
    bool resource = false;
};

class DriverCore {
  public:
    /// errors: kGeneric when another driver is active in the directory, or what creating its files met.
    static Result<std::unique_ptr<DriverCore>> create(DriverParts parts);
    ~DriverCore();
    DriverCore(const DriverCore&) = delete;
    DriverCore& operator=(const DriverCore&) = delete;

    int poll_conductor(Instant now);
    int poll_sender(Instant now);
    int poll_receiver(Instant now);
    int poll_resource(Instant now);
    /// Sender and receiver on one thread.
    int poll_network(Instant now);
    /// Everything on the caller's thread, what latency depends on first. `with_resource`: false where another
    /// thread calls poll_resource.
    int poll_inline(Instant now, bool with_resource = true);
    /// Sends what was offered since poll_inline, and does nothing else.
    int flush_inline() {
        if (fast_path_ != nullptr) {
            return fast_path_->flush();
        }
        const int sent = sender_->flush() + receiver_->flush();
        network_work_ += sent;
        has_flushed_ = has_flushed_ || sent > 0;
        return sent;
    }

    /// True when a port has one queue for both directions: then only poll_network and poll_inline serve it.
    [[nodiscard]] bool needs_one_network_thread() const { return needs_one_network_thread_; }
    [[nodiscard]] bool terminate_requested() const { return conductor_->terminate_requested(); }

    /// Ends what is open, tells clients by the heartbeat, and deletes the directory if asked to. Nobody else
    /// may poll any more. Idempotent.
    void close(Instant now);
    /// After close(): a handler still reads a buffer, so this object and its port must stay.
    [[nodiscard]] bool is_lending() const { return fast_path_ != nullptr && fast_path_->is_lending(); }

    [[nodiscard]] const DriverOptions& options() const { return parts_.options; }
    [[nodiscard]] const layout::CncFile& cnc() const { return files_.cnc; }
    [[nodiscard]] const Conductor& conductor() const { return *conductor_; }
    [[nodiscard]] Conductor& conductor() { return *conductor_; }
    [[nodiscard]] const transport::SystemCounters& system_counters() const { return system_; }

    /// Why the driver has no doorbells, for its user; empty if it has some or its ports cannot block.
    [[nodiscard]] const std::string& bells_trouble() const { return bells_trouble_; }

  private:
    friend class DriverWatch;

    DriverCore(DriverParts parts, port::DirectoryHold hold, SharedFiles files);
    Status start();
    void register_system_counters();
    void label_time_counters();
    void create_bells();
    void create_network_agents();
    /// The next poll_inline serves the timers and the conductor.
    void postpone_nothing() {
        has_flushed_ = false;
        answer_expected_until_ = {};
        conductor_polled_ = {};
        if (fast_path_ != nullptr) {
            fast_path_->end_quiet();
        }
    }
    /// Inserts a packet that is held for a handler. True: there was one.
    bool take_back() { return fast_path_ != nullptr && fast_path_->take_back() > 0; }
    int poll_active_streams(Instant now);
    int poll_agents(Instant now, bool with_resource);
    [[nodiscard]] std::int64_t bytes_moved() const;
    [[nodiscard]] bool may_skip_conductor(Instant now) const;

    DriverParts parts_;
    port::DirectoryHold hold_;
    SharedFiles files_;
    bool needs_one_network_thread_;
    bool closed_ = false;
    std::shared_ptr<DriverCore*> self_ = std::make_shared<DriverCore*>(this);  ///< for watches
    std::string bells_trouble_;

    observe::CountersManager counters_;
    transport::SystemCounters system_;
    observe::Counter stalls_;
    observe::DistinctErrorLog error_log_;
    std::unique_ptr<DriverErrors> errors_;
    PortCounters port_counters_;
    observe::LossReport loss_report_;
    observe::History history_;
    LossBridge losses_;

    // poll_inline decides by these when timers are served and when the conductor runs.
    bool has_flushed_ = false;  ///< since the last cycle
    Instant answer_expected_until_;
    Instant conductor_polled_;
    Instant network_worked_;
    std::int64_t network_work_ = 0;        ///< since the conductor ran
    std::int64_t bytes_at_conductor_ = 0;  ///< bytes_moved(), when it ran

    SenderQueue to_sender_{kAgentQueueCapacity};
    ReceiverQueue to_receiver_{kAgentQueueCapacity};
    SenderEventQueue sender_events_{kSenderEventQueueBytes};
    ImageRequestQueue image_requests_{kAgentQueueCapacity};
    SealedPeerQueue senders_sealed_peers_{1};
    SealedPeerQueue receivers_sealed_peers_{1};
    ResourceQueue to_resource_{kResourceQueueCapacity};
    ResourceQueue from_resource_{kResourceQueueCapacity};

    ring::ShmMpscRing commands_;
    std::unique_ptr<Resource> resource_;
    std::unique_ptr<Sender> sender_;
    std::unique_ptr<Receiver> receiver_;
    std::unique_ptr<Conductor> conductor_;
    std::unique_ptr<FastPath> fast_path_;

    // Each is written by its agent's thread.
    alignas(base::kCacheLineBytes) CycleMonitor conductor_cycle_;
    alignas(base::kCacheLineBytes) CycleMonitor sender_cycle_;
    alignas(base::kCacheLineBytes) CycleMonitor receiver_cycle_;
};

}  // namespace fulmar::agent
