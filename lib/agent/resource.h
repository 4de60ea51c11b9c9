/// The resource agent: everything that may block, done beside the conductor so that it keeps serving images
/// and limits meanwhile: names, bindings, log files and their pages. Tasks are done in turn, but a name that
/// is not known at once, or a file that takes long, holds up only those who asked for it. threads: one; tasks
/// come and go over two SPSC queues. Whoever holds a task's pointer owns it.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "agent/cycle_monitor.h"
#include "agent/driver_options.h"
#include "agent/page_supplier.h"
#include "fulmar/error.h"
#include "fulmar/time.h"
#include "layout/log_pages.h"
#include "port/clock.h"
#include "port/endpoint.h"
#include "port/job.h"
#include "port/memory_map.h"
#include "port/packet_port.h"
#include "port/resolver.h"
#include "port/workers.h"
#include "ring/slot_ring.h"

namespace fulmar::agent {

/// The part of a sparse log that has its pages before any client hears of the log.
struct FirstPages {
    std::int32_t term_length = 0;
    std::int64_t start = 0;  ///< position at which the log begins
    std::int64_t end = 0;    ///< everything in front of it
};

/// A request on its way out, the same object with its outcome on the way back.
struct ResourceTask {
    enum class Kind : std::uint8_t {
        kResolve,        ///< host -> address, addresses
        kFindInterface,  ///< interface -> address
        kOpenBinding,    ///< port, bind -> binding
        kCloseBinding,   ///< binding
        kCreateLog,      ///< path, length, first_pages -> mapping, pages
        kDeleteLog,      ///< path, mapping
        kClose,          ///< the driver closes: look-ups that have no answer yet end with an error
    };

    Kind kind = Kind::kResolve;
    std::uint64_t id = 0;
    std::optional<Error> error;

    std::string host;
    Instant asked;  ///< when the resource agent began to look for the host
    port::InterfaceQuery interface;
    port::IpAddress address;
    port::Addresses addresses;  ///< all that the host has

    port::PacketPort* port = nullptr;
    port::BindRequest bind;
    PortRange ports;  ///< for a binding that names no port; empty: the system chooses
    std::unique_ptr<port::Binding> binding;
    std::vector<std::int64_t> removals;  ///< commands that are answered when it is closed

    std::int64_t client_id = 0;  ///< for which a log is created
    std::string path;
    std::int64_t length = 0;  ///< bytes
    /// Set for a sparse log, which takes the rest of its memory later. Any other log takes all of it now.
    std::optional<FirstPages> first_pages;
    bool check_space = true;    ///< refuse what does not fit, whenever it is taken
    bool space_is_low = false;  ///< outcome: less than low_space is left
    std::int64_t low_space = 0;
    std::int32_t delete_max = 1;  ///< logs that one poll deletes, when several wait
    std::unique_ptr<port::Mapping> mapping;
    layout::LogPages pages;
};

inline constexpr std::size_t kResourceQueueCapacity = 1024;
using ResourceQueue = ring::SpscSlotRing<ResourceTask*>;

struct ResourceContext {
    ResourceQueue* requests = nullptr;
    ResourceQueue* results = nullptr;
    port::MemoryMap* memory = nullptr;
    port::Resolver* resolver = nullptr;  ///< none: only literal addresses
    port::Clock* clock = nullptr;        ///< how long a look-up takes, which may block
    TimeMonitor look_up_times;
    /// None: the agent shares the others' thread. It then makes and deletes files itself, one after another,
    /// and takes no pages ahead.
    port::Workers* workers = nullptr;
    const wake::Bells* bells = nullptr;  ///< none: nobody sleeps on one
};

class Resource {
  public:
    explicit Resource(const ResourceContext& context) : context_(context), pages_(context.bells) {}
    ~Resource();
    Resource(const Resource&) = delete;
    Resource& operator=(const Resource&) = delete;

    /// Executes one task, or several that delete logs: some take long, and an inline driver polls in between.
    int poll(Instant now);
    /// A look-up or a worker has not finished. Neither wakes the agent.
    [[nodiscard]] bool has_tasks() const { return !look_ups_.empty() || !files_.empty(); }

  private:
    /// A log file in the hands of a worker.
    struct FileJob {
        std::unique_ptr<ResourceTask> task;
        port::Job job;
    };

    void take(std::unique_ptr<ResourceTask> task);
    void execute(ResourceTask& task);
    /// Measures from `asked` until there is an answer.
    [[nodiscard]] std::optional<Result<port::Addresses>> look_up(const std::string& host, Instant asked);
    int ask_again();
    void hand_over(std::unique_ptr<ResourceTask> task);
    int take_back_files();
    void await_files();
    void close();
    void answer(std::unique_ptr<ResourceTask> task);
    void find_interface(ResourceTask& task);
    void open_binding(ResourceTask& task);

    ResourceContext context_;
    PageSupplier pages_;
    std::vector<std::unique_ptr<ResourceTask>> look_ups_;  ///< that have no answer yet
    std::vector<FileJob> files_;
    bool is_closing_ = false;
    std::uint32_t ports_tried_ = 0;  ///< of ranges, in turn, so that a port that was just given back rests
};

/// The conductor's end: numbers tasks, bounds those on the way to what the result queue takes, and keeps
/// the others in order. Only a few of each client's logs are on the way, so a client that asks for many does
/// not delay the others'.
/// threads: the conductor.
class ResourceClient {
  public:
    static constexpr std::size_t kLogsPerClient = 4;

    ResourceClient(ResourceQueue* requests, ResourceQueue* results)
        : requests_(requests), results_(results) {}
    ~ResourceClient();
    ResourceClient(const ResourceClient&) = delete;
    ResourceClient& operator=(const ResourceClient&) = delete;

    /// Returns the id its result will carry.
    std::uint64_t submit(std::unique_ptr<ResourceTask> task);
    /// The next result, or null.
    [[nodiscard]] std::unique_ptr<ResourceTask> next_result();
    [[nodiscard]] std::size_t outstanding() const { return outstanding_ + waiting_.size() + held_logs_; }
    /// Whether a task was passed on since the last call.
    [[nodiscard]] bool take_news() { return std::exchange(has_news_, false); }

  private:
    struct ClientLogs {
        std::size_t on_the_way = 0;
        std::deque<std::unique_ptr<ResourceTask>> held;
    };

    void push_waiting();
    void on_log_created(std::int64_t client_id);

    ResourceQueue* requests_;
    ResourceQueue* results_;
    std::deque<std::unique_ptr<ResourceTask>> waiting_;
    std::map<std::int64_t, ClientLogs> logs_;  // by client, while it has any on the way
    std::size_t held_logs_ = 0;
    std::size_t outstanding_ = 0;
    std::uint64_t next_id_ = 1;
    bool has_news_ = false;
};

}  // namespace fulmar::agent
