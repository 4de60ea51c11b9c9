#include "drivers/driver_runtime/media_driver.h"

#include <atomic>
#include <cstdio>
#include <filesystem>
#include <new>
#include <optional>
#include <random>
#include <utility>

#include "agent/driver_core.h"
#include "agent/driver_watch.h"
#include "base/owning_process.h"
#include "client/waiter_core.h"
#include "config/variables.h"
#include "drivers/client_runtime/lanes.h"
#include "drivers/client_runtime/linked_driver.h"
#include "drivers/driver_runtime/agent_runner.h"
#include "drivers/driver_runtime/drain.h"
#include "drivers/driver_runtime/hardware.h"
#include "drivers/driver_runtime/inline_directory.h"
#include "drivers/driver_runtime/name_service.h"
#include "drivers/driver_runtime/option_settings.h"
#include "drivers/driver_runtime/port_factory.h"
#include "drivers/driver_runtime/sealed_links.h"
#include "drivers/driver_runtime/small_memory.h"
#include "drivers/driver_runtime/system_resolver.h"
#include "drivers/driver_runtime/table_resolver.h"
#include "drivers/driver_runtime/threading.h"
#include "drivers/driver_runtime/throttle_watch.h"
#include "drivers/memory_map/file_memory_map.h"
#include "drivers/memory_map/system_clock.h"
#include "drivers/secure_dir/secure_folder.h"
#include "drivers/workers/worker_threads.h"
#include "fulmar/client.h"
#include "layout/shortage_counters.h"
#include "port/inherited_sign.h"

namespace fulmar::drivers {
namespace {

using config::ThreadingMode;

class CallbackListener final : public agent::ErrorListener {
  public:
    explicit CallbackListener(std::function<void(const Error&)> callback) : callback_(std::move(callback)) {}
    void on_new_error(ErrorCode code, std::string_view text) override {
        if (callback_) {
            callback_(Error{code, std::string(text)});
        }
    }
    /// The error log ends with the driver.
    void tell_user(const std::string& text) {
        callback_ ? on_new_error(ErrorCode::kGeneric, text)
                  : (void)std::fputs(("fulmar: " + text + "\n").c_str(), stderr);
    }

  private:
    std::function<void(const Error&)> callback_;
};

std::uint64_t random_seed() {
    std::random_device device;
    return (std::uint64_t{device()} << 32) | device();
}

agent::Agents agents_of(const std::string& role) {
    const bool is_shared = role == "driver";
    const bool is_network = is_shared || role == "network";
    return {.conductor = is_shared || role == "conductor",
        .sender = is_network || role == "sender",
        .receiver = is_network || role == "receiver"};
}

class RunningDriver final : public MediaDriver {
  public:
    RunningDriver(DriverCallbacks callbacks, bool has_resource_thread)
        : listener_(std::move(callbacks.on_error)),
          on_terminate_(std::move(callbacks.on_terminate)),
          on_notice_(std::move(callbacks.on_notice)),
          feed_gate_(std::move(callbacks.feed_gate)),
          has_resource_thread_(has_resource_thread) {}
    ~RunningDriver() override { close(); }
    /// A forked child must not run the members' destructors, which join threads, stop devices and delete
    /// files.
    void operator delete(RunningDriver* driver, std::destroying_delete_t /*tag*/) {
        if (!driver->owner_.is_ancestor()) {
            driver->~RunningDriver();
            ::operator delete(driver);
        }
    }

    Status start(DriverSettings settings);

    int poll(Instant now) override {
        return polled_at_depth_ == base::fork_depth ? polled_->poll_inline(now, !has_resource_thread_)
                                                    : poll_first(now);
    }
    int flush() override { return polled_at_depth_ == base::fork_depth ? polled_->flush_inline() : poll(); }
    int poll() override { return poll(clock_.now()); }
    [[nodiscard]] const std::string& dir() const override { return dir_; }
    [[nodiscard]] const std::vector<std::string>& description() const override { return description_; }
    [[nodiscard]] bool terminate_requested() const override {
        return inline_ ? core_ != nullptr && core_->terminate_requested()
                       : terminated_.load(std::memory_order_relaxed);  // relaxed: a flag alone
    }
    std::int64_t drain() override;
    void close() override;
    [[nodiscard]] std::int64_t abandoned() const { return left_ ? left_->abandoned : 0; }
    void drain_at_close() { drains_at_close_ = true; }
    [[nodiscard]] const std::vector<port::PacketPort*>& ports() const { return ports_.ports; }
    [[nodiscard]] bool agents_have_polled();

  private:
    void join(Waiter& waiter) override {
        if (inline_ && core_ != nullptr) {
            watch_of({true, true, true, !has_resource_thread_})(waiter);
        }
    }
    std::function<void(Waiter&)> watch_of(agent::Agents agents) {
        return [this, agents](Waiter& waiter) {
            waiter.core().watch(std::make_unique<agent::DriverWatch>(*core_, agents));
        };
    }
    [[gnu::noinline]] int poll_first(Instant now);
    Result<port::Resolver*> open_resolvers(const DriverSettings& settings, std::vector<std::string>& notes);
    Status start_threads();
    void stop_threads();
    Status start_resource_thread();
    Status run(AgentRunner::Options options, AgentRunner::Poll poll);
    AgentRunner::Poll poll_of(const std::string& role);
    int poll_conductor(Instant now);
    void describe(const std::vector<std::string>& lines) {
        description_.insert(description_.end(), lines.begin(), lines.end());
    }

    base::OwningProcess owner_;
    SystemClock clock_;
    FileMemoryMap memory_;
    WorkerThreads workers_;
    SystemResolver resolver_;
    std::unique_ptr<NameService> names_;             // before the system's, when there is one
    std::unique_ptr<TableResolver> table_resolver_;  // before both
    CallbackListener listener_;
    std::function<void()> on_terminate_;
    std::function<void(const std::string&)> on_notice_;
    agent::FeedGate feed_gate_;
    std::unique_ptr<SealedLinks> sealed_;  // none: all packets are plain
    OpenPorts ports_;
    std::unique_ptr<agent::DriverCore> core_;
    std::unique_ptr<agent::DriverCore> lender_;        // the core after close(), while it must stay
    Hardware::Scope telemetry_;                        // none: no port is a device
    std::unique_ptr<port::LifeSigns> inherited_sign_;  // A forked child may take an inline driver over.
    ThrottleWatch throttling_;
    observe::Counter throttled_;
    ThreadingPlan plan_;
    std::vector<std::unique_ptr<AgentRunner>> runners_;  // those of the plan first
    std::string dir_;
    std::vector<std::string> description_;
    std::atomic<bool> terminated_{false};
    const bool has_resource_thread_;  // beside the caller's
    bool inline_ = true;
    bool drains_at_close_ = false;
    std::optional<transport::Backlog> left_;  // by drain()
    agent::DriverCore* polled_ = nullptr;     // an inline core, from its first poll until close()
    int polled_at_depth_ = -1;                // A forked child has a first poll of its own.
};

Status RunningDriver::start(DriverSettings settings) {
    FULMAR_TRY_VOID(check(settings));
    complete(settings);
    std::vector<std::string> notes = std::move(settings.notes);
    auto fault = fault_of(settings.loss);
    if (!fault) {
        notes.push_back("unused setting: incoming-interceptors: " + fault.error().message);
        fault = net::FaultSpec();
    }
    FULMAR_TRY(ports, open_ports(settings, *fault));
    ports_ = std::move(ports);
    if (!settings.identity.empty()) {
        FULMAR_TRY_VOID(become(settings.identity));
    }
    if (!settings.secure_dir.empty()) {
        FULMAR_TRY(sealed, SealedLinks::create(settings, clock_, ports_));
        sealed_ = std::move(sealed);
    }
    dir_ = settings.dir;
    FULMAR_TRY(plan, plan_threading(settings, agent::PortTable(ports_.ports).needs_one_network_thread(),
                         ports_.numa_node));
    plan_ = std::move(plan);
    // For cnc.dat and the agents' queues. The threads that start here inherit it, and they make the logs.
    const Hardware::Scope near_agents =
        plan_.memory_node < 0 ? nullptr : hardware()->prefer_memory(plan_.memory_node);
    settings.threading = aeron_name(plan_.mode);
    notes.insert(notes.end(), ports_.notes.begin(), ports_.notes.end());

    if (plan_.core != nullptr && plan_.core->is_shared()) {
        notes.push_back(plan_.core->warning());
    }
    FULMAR_TRY(resolver, open_resolvers(settings, notes));

    memory_ =
        FileMemoryMap({.transparent_hugepages = settings.hugepages != pmd_glue::EalOptions::Hugepages::kOff});
    agent::DriverParts parts;
    parts.options = settings;
    parts.ports = ports_.ports;
    parts.links = sealed_ != nullptr ? &sealed_->links() : nullptr;
    parts.memory = &memory_;
    parts.clock = &clock_;
    parts.resolver = resolver;
    // An inline driver without a thread of its own has its files made where it is polled.
    const bool has_threads = plan_.mode != ThreadingMode::kInvoker || has_resource_thread_;
    parts.workers = has_threads ? &workers_ : nullptr;
    parts.error_listener = &listener_;
    parts.seed = random_seed();
    parts.notes = notes;
    std::error_code unreadable;
    if (settings.dir_warn_if_exists && std::filesystem::exists(dir_, unreadable)) {
        parts.notes.push_back(dir_ + " exists");
        describe({"WARNING: " + dir_ + " exists"});
    }
    parts.add_counters = [this, has_threads](observe::CountersManager& counters, std::int64_t now_ms) {
        if (has_threads) {
            throttled_ = counters.allocate(
                {layout::counter_type::kThrottled, {}, "Percent of periods throttled by a CPU quota", 0, -1},
                now_ms);
        }
        if (table_resolver_ != nullptr) {
            table_resolver_->add_counters(counters, now_ms);
        }
        if (names_ != nullptr) {
            names_->add_counters(counters, now_ms);
        }
    };
    parts.on_notice = on_notice_;
    parts.feed_gate = feed_gate_;
    const bool has_lane = settings.fast_path && plan_.mode == ThreadingMode::kInvoker;
    std::shared_ptr<port::Lane> lane = has_lane ? std::make_shared<port::Lane>() : nullptr;
    parts.lane = lane;
    FULMAR_TRY(core, agent::DriverCore::create(std::move(parts)));
    core_ = std::move(core);
    register_driver(dir_, std::move(lane));
    if (sealed_ != nullptr) {
        FULMAR_TRY_VOID(sealed_->start());
    }
    if (names_ != nullptr) {
        FULMAR_TRY_VOID(names_->start(core_->cnc().counter_metadata()));
        describe({names_->description()});
    }
    if (ports_.has_devices) {
        telemetry_ = hardware()->serve_telemetry(core_->cnc(), ports_.ports);
    }
    describe(notes);
    if (!core_->bells_trouble().empty()) {
        describe({"WARNING: " + core_->bells_trouble()});
    }
    describe(ports_.description);
    describe({plan_.description + ports_.queues});
    inline_ = plan_.mode == ThreadingMode::kInvoker;
    if (inline_) {
        inherited_sign_ = memory_.life_signs(dir_ + "/" + std::string(layout::kCncFileName));
        if (inherited_sign_ != nullptr) {
            (void)inherited_sign_->show(layout::kDriversLifeSign | port::kInheritedSign);
        }
        return has_resource_thread_ ? start_resource_thread() : Status(Done{});
    }
    return start_threads();
}

/// Returns the one that is asked first.
Result<port::Resolver*> RunningDriver::open_resolvers(
    const DriverSettings& settings, std::vector<std::string>& notes) {
    port::Resolver* first = &resolver_;
    if (const std::string why = why_no_names(settings); !why.empty()) {
        notes.push_back("unused setting: resolver-interface=" + settings.names.interface + ": " + why);
    } else if (!settings.names.interface.empty()) {
        FULMAR_TRY(names, NameService::open(settings.names, clock_, resolver_, on_notice_));
        names_ = std::move(names);
        first = names_.get();
    }
    if (!settings.has_name_table) {
        return first;
    }
    auto table = TableResolver::parse(settings.name_table);
    if (!table) {
        notes.push_back("unused setting: name-resolver=csv-table: " + table.error().message);
        return first;
    }
    table_resolver_ = std::make_unique<TableResolver>(*std::move(table), *first);
    return table_resolver_.get();
}

int RunningDriver::poll_first(Instant now) {
    if (!inline_ || core_ == nullptr) {
        return 0;
    }
    // Two processes with the same keys would use nonces twice, and the child has no keeper.
    if (sealed_ != nullptr && owner_.is_ancestor()) {
        polled_at_depth_ = -1;
        inline_ = false;
        listener_.on_new_error(ErrorCode::kGeneric,
            "a forked child cannot poll a driver with sealed links: start the driver after the fork");
        return 0;
    }
    (void)(ports_.has_devices && hardware()->adopt_data_thread());
    owner_.take_over();
    polled_ = core_.get();
    polled_at_depth_ = base::fork_depth;
    return poll(now);
}

int RunningDriver::poll_conductor(Instant now) {
    const int work = core_->poll_conductor(now);
    if (core_->terminate_requested() && !terminated_.exchange(true, std::memory_order_relaxed) &&
        on_terminate_) {
        on_terminate_();
    }
    return work;
}

AgentRunner::Poll RunningDriver::poll_of(const std::string& role) {
    if (role == "conductor") {
        return [this](Instant now) { return poll_conductor(now); };
    }
    if (role == "sender") {
        return [this](Instant now) { return core_->poll_sender(now); };
    }
    if (role == "receiver") {
        return [this](Instant now) { return core_->poll_receiver(now); };
    }
    if (role == "network") {
        return [this](Instant now) { return core_->poll_network(now); };
    }
    return [this](Instant now) { return core_->poll_network(now) + poll_conductor(now); };
}

Status RunningDriver::run(AgentRunner::Options options, AgentRunner::Poll poll) {
    runners_.push_back(std::make_unique<AgentRunner>(std::move(options), clock_, std::move(poll)));
    return runners_.back()->start();
}

/// Blocking work stays away from all others.
Status RunningDriver::start_resource_thread() {
    AgentRunner::Options options;
    options.name = "fulmar-resource";
    options.idle = config::IdleStrategy::kWake;
    options.watch = watch_of({.resource = true});
    return run(std::move(options), [this](Instant now) {
        if (throttling_.is_due(now)) {
            throttled_.set_release(throttling_.look(now));
        }
        return core_->poll_resource(now);
    });
}

Status RunningDriver::start_threads() {
    for (const ThreadPlan& thread : plan_.threads) {
        AgentRunner::Options options;
        options.name = "fulmar-" + thread.role;
        options.cpu = thread.cpu;
        options.idle = thread.idle;
        options.watch = watch_of(agents_of(thread.role));
        options.polls_devices = ports_.has_devices && thread.role != "conductor";
        FULMAR_TRY_VOID(run(std::move(options), poll_of(thread.role)));
    }
    return start_resource_thread();
}

/// The resource thread is left out, since its calls may block.
bool RunningDriver::agents_have_polled() {
    bool have_all = true;
    for (std::size_t i = 0; i < plan_.threads.size() && i < runners_.size(); ++i) {
        have_all = runners_[i]->has_polled() && have_all;
    }
    return have_all;
}

void RunningDriver::stop_threads() {
    for (const auto& runner : runners_) {
        runner->stop();
    }
    runners_.clear();
}

std::int64_t RunningDriver::drain() {
    if (!left_ && core_ != nullptr && !owner_.is_ancestor()) {
        stop_threads();
        (void)(ports_.has_devices && hardware()->adopt_data_thread());
        left_ = drain_driver(*core_, clock_);
    }
    return left_ ? left_->bytes : 0;
}

void RunningDriver::close() {
    if (owner_.is_ancestor()) {
        return;
    }
    if (const std::int64_t left = std::exchange(drains_at_close_, false) ? drain() : 0; left > 0) {
        listener_.tell_user(undelivered_text(left));
    }
    stop_threads();
    if (sealed_ != nullptr) {
        sealed_->stop();
    }
    if (names_ != nullptr) {
        names_->stop();
    }
    inherited_sign_.reset();
    plan_.claims.release();
    plan_.core.reset();
    telemetry_.reset();
    if (core_ != nullptr) {
        polled_ = nullptr;
        polled_at_depth_ = -1;
        unregister_driver(dir_);
        if (!inline_ && !ports_.has_devices) {
            // A client of this process may just have offered its last words, such as a session's goodbye.
            (void)core_->poll_network(clock_.now());
        }
        core_->close(clock_.now());
        lender_ = std::move(core_);
    }
    // A handler that closes its driver may still read its message. The destructor then does the rest.
    if (lender_ == nullptr || !lender_->is_lending()) {
        lender_.reset();
        ports_.close();
    }
}

}  // namespace

Result<std::unique_ptr<MediaDriver>> start_driver(
    DriverSettings settings, DriverCallbacks callbacks, bool has_resource_thread) {
    std::unique_ptr<RunningDriver> driver(::new RunningDriver(std::move(callbacks), has_resource_thread));
    FULMAR_TRY_VOID(driver->start(std::move(settings)));
    return std::unique_ptr<MediaDriver>(std::move(driver));
}

Result<std::unique_ptr<MediaDriver>> start_driver(MediaDriverOptions options, agent::FeedGate feed_gate) {
    FULMAR_TRY(settings, load_settings(options));
    auto driver = start_driver(std::move(settings),
        {std::move(options.on_error), std::move(options.on_terminate), std::move(options.on_notice),
            std::move(feed_gate)},
        options.has_resource_thread);
    if (!driver) {
        return fail(driver.error().code,
            config::with_variables(driver.error().message, variables_of(options).data()));
    }
    return driver;
}

std::int64_t port_with(MediaDriver& driver, const port::IpAddress& address) {
    const auto& ports = static_cast<RunningDriver&>(driver).ports();
    const auto found = std::ranges::find(ports, address, [](const auto* each) { return each->address().ip; });
    return found == ports.end() ? -1 : found - ports.begin();
}

std::int64_t drain_daemon(MediaDriver& driver) {
    const std::int64_t left = driver.drain();
    return left - static_cast<RunningDriver&>(driver).abandoned();
}

bool agents_have_polled(MediaDriver& driver) {
    return static_cast<RunningDriver&>(driver).agents_have_polled();
}

}  // namespace fulmar::drivers

namespace fulmar {

Result<std::unique_ptr<MediaDriver>> MediaDriver::start(MediaDriverOptions options) {
    FULMAR_TRY(driver, drivers::start_driver(std::move(options)));
    static_cast<drivers::RunningDriver&>(*driver).drain_at_close();
    return driver;
}

namespace drivers {
namespace {

Result<std::unique_ptr<MediaDriver>> start_linked(MediaDriverOptions options, bool drains) {
    return drains ? MediaDriver::start(std::move(options)) : start_driver(std::move(options));
}

std::string link_name_in(const std::string& secure_dir) {
    const auto folder = read_secure_folder(secure_dir);
    return folder ? std::string(folder->credentials->own().name) : std::string();
}

}  // namespace

extern "C" const LinkedDriver fulmar_linked_driver{
    start_linked, [] { return new_inline_directory({}); }, link_name_in};

}  // namespace drivers
}  // namespace fulmar
