#include "drivers/archive_runtime/archive.h"

#include <array>
#include <cstring>
#include <filesystem>
#include <mutex>
#include <optional>
#include <set>
#include <unistd.h>
#include <utility>

#include "archive/checksum.h"
#include "archive/error_file.h"
#include "archive/segment.h"
#include "archive/start_up.h"
#include "archive/storage_hub.h"
#include "archive_server/mark_file.h"
#include "archive_server/server.h"
#include "base/statistic.h"
#include "client/link_state.h"
#include "config/channel_uri.h"
#include "drivers/archive_runtime/archive_sleep.h"
#include "drivers/archive_runtime/directory_lock.h"
#include "drivers/archive_runtime/directory_watch.h"
#include "drivers/archive_runtime/error_file.h"
#include "drivers/archive_runtime/mark_link.h"
#include "drivers/archive_runtime/mark_updater.h"
#include "drivers/archive_runtime/shared_credentials.h"
#include "drivers/client_runtime/polling_thread.h"
#include "drivers/driver_runtime/agent_runner.h"
#include "drivers/driver_runtime/media_driver.h"
#include "drivers/driver_runtime/unused_settings.h"
#include "drivers/files/own_files.h"
#include "drivers/memory_map/file_memory_map.h"
#include "drivers/memory_map/system_clock.h"
#include "drivers/storage_fault/fault_storage.h"
#include "fulmar/client.h"
#include "fulmar/idle.h"
#include "pmd_glue/kernel_cpus.h"

namespace fulmar::drivers {
namespace {

using Threading = ArchiveOptions::Threading;

constexpr Duration kReadyTimeout = seconds(10);
constexpr Duration kCloseTimeout = seconds(10);
/// Of an image that ended: longer than any disk should hold up what is on its way.
constexpr Duration kImageLinger = seconds(30);
constexpr Duration kCounterLook = milliseconds(1);

/// The indexes of the threads and their storages. A shared thread has the conductor's.
constexpr std::size_t kConductor = 0;
constexpr std::size_t kRecorder = 1;
constexpr std::size_t kReplayer = 2;

/// An empty catalog would hide the recordings that these segments belong to.
Status refuse_segments_without_catalog(const std::filesystem::path& directory) {
    std::error_code failed;
    if (std::filesystem::exists(directory / archive::kCatalogFileName, failed) || failed) {
        return Done{};
    }
    for (const auto& entry : std::filesystem::directory_iterator(directory, failed)) {
        if (const std::string name = entry.path().filename(); archive::parse_segment_name(name)) {
            return fail(ErrorCode::kGeneric,
                directory.string() + " has segments such as " + name + " but no " +
                    archive::kCatalogFileName +
                    ", so its recordings cannot be found: restore the catalog from a backup, or move the .rec "
                    "and .crc files elsewhere to start empty");
        }
    }
    return Done{};
}

Result<std::vector<archive::TopicSettings>> topics_of(const ArchiveOptions& options) {
    std::vector<archive::TopicSettings> topics = options.server.topics;
    for (const std::string& name : options.plain_topics) {
        if (std::ranges::count(topics, name, &archive::TopicSettings::name) == 0) {
            topics.push_back({.name = name});
        }
    }
    FULMAR_TRY_VOID(archive::check_topics(topics));
    return topics;
}

class RunningArchive final : public Archive {
  public:
    explicit RunningArchive(ArchiveOptions options) : options_(std::move(options)) {}
    ~RunningArchive() override { close(); }

    Status start();
    Status check_options();
    int poll() override;
    void idle(int work) override;
    [[nodiscard]] const std::string& driver_dir() const override { return client_->dir(); }
    [[nodiscard]] const std::vector<std::string>& description() const override { return description_; }
    [[nodiscard]] std::optional<Error> error() const override {
        const std::scoped_lock lock(mutex_);
        return error_;
    }
    [[nodiscard]] bool has_polled() override;
    [[nodiscard]] archive::WriterCounts written() const override {
        const std::scoped_lock lock(mutex_);
        return written_;
    }
    [[nodiscard]] bool reload(const Result<ArchiveOptions>& fresh) override;
    void close() override;

  private:
    Status read_credentials();
    [[nodiscard]] Status check_closed(layout::LinkMode mode) const;
    Status take_over(const ArchiveOptions& fresh);
    Status open_directory();
    Status open_mark();
    void open_errors();
    [[nodiscard]] archive::MarkFile::Owner mark_owner() const;
    [[nodiscard]] const std::string& mark_directory() const {
        return options_.mark_file_dir.empty() ? options_.archive_dir : options_.mark_file_dir;
    }
    [[nodiscard]] Status check_storage_fault() const;
    Status open_storages();
    Result<std::unique_ptr<port::Storage>> open_storage(std::size_t thread);
    Status open_driver();
    Status take_core();
    void recover(archive::StartUp& start_up);
    Status start_server();
    Status start_threads();
    Status run(const std::string& role, std::size_t thread, AgentRunner::Poll poll);
    [[nodiscard]] Instant next_due(std::size_t thread, Instant now) const;
    int poll_conductor(Instant now);
    [[nodiscard]] bool touch_mark(Instant now);
    int poll_inline_driver(Instant now);
    void check_directory();
    void take_fresh_topics();
    int poll_all(Instant now);
    void on_error(const Error& error);

    ArchiveOptions options_;
    SystemClock clock_;
    FileMemoryMap memory_;
    std::vector<std::string> description_;
    std::unique_ptr<SharedCredentials> credentials_;
    std::optional<DirectoryLock> lock_;
    std::optional<DirectoryWatch> watch_;
    std::unique_ptr<archive::MarkFile> mark_;
    std::optional<MarkUpdater> mark_updater_;
    Instant next_touch_;
    std::unique_ptr<MediaDriver> driver_;
    std::unique_ptr<ErrorFile> errors_;
    std::array<std::unique_ptr<port::Storage>, 3> storages_;
    std::array<std::unique_ptr<archive::StorageHub>, 3> hubs_;
    std::unique_ptr<Client> client_;
    std::unique_ptr<Counter> reload_alarm_;
    std::unique_ptr<archive::Server> server_;
    std::optional<ArchiveSleep> sleep_;  // with IdleStrategy::kWake
    Idle inline_idle_{options_.idle};
    std::shared_ptr<pmd_glue::PollingCore> core_;
    ShownPlacement placement_;
    std::vector<std::unique_ptr<AgentRunner>> runners_;
    std::array<std::uint64_t, 3> rounds_{};  ///< by runner
    std::array<std::uint64_t, 3> rounds_seen_{};
    std::function<void(const Error&)> listener_;
    bool is_closed_ = false;
    mutable std::mutex mutex_;
    std::optional<std::vector<archive::TopicSettings>> fresh_topics_;
    std::optional<Error> error_;
    archive::WriterCounts written_;
};

Status RunningArchive::start() {
    FULMAR_TRY(topics, topics_of(options_));
    options_.server.topics = std::move(topics);
    options_.server.has_own_driver = options_.attach_to.empty();
    listener_ = std::move(options_.server.on_error);
    options_.server.on_error = [this](const Error& error) { on_error(error); };
    std::error_code unknown;
    options_.server.advised_dir = std::filesystem::absolute(options_.archive_dir, unknown);
    constexpr std::array kModes{"DEDICATED", "SHARED", "INVOKER"};
    options_.server.threading_mode = kModes.at(static_cast<std::size_t>(options_.threading));
    if (options_.idle == config::IdleStrategy::kWake) {
        sleep_.emplace(options_.threading == Threading::kDedicated ? storages_.size() : 1);
    }
    if (const Identity identity = identity_of(options_.driver); !identity.empty()) {
        FULMAR_TRY_VOID(options_.attach_to.empty() ? open_driver() : become(identity));
    }
    FULMAR_TRY_VOID(read_credentials());
    FULMAR_TRY_VOID(open_directory());
    FULMAR_TRY_VOID(open_storages());
    if (client_ == nullptr) {
        FULMAR_TRY_VOID(open_driver());
    }
    FULMAR_TRY_VOID(check_closed(client::link_mode(client_->counters())));
    FULMAR_TRY_VOID(open_mark());
    open_errors();
    FULMAR_TRY(alarm, add_reload_alarm(*client_, "archive-" + std::to_string(::getpid())));
    reload_alarm_ = std::move(alarm);
    FULMAR_TRY_VOID(take_core());
    FULMAR_TRY_VOID(start_server());
    return options_.threading == Threading::kInline ? Status(Done{}) : start_threads();
}

Status RunningArchive::check_options() {
    FULMAR_TRY_VOID(topics_of(options_));
    FULMAR_TRY_VOID(read_credentials());
    FULMAR_TRY_VOID(check_storage_fault());
    if (options_.threading == Threading::kInline) {
        options_.driver.threading = MediaDriverOptions::Threading::kInline;
    }
    if (!options_.attach_to.empty()) {
        return Done{};
    }
    FULMAR_TRY_VOID(check_driver(options_.driver));
    FULMAR_TRY(driver, settings_of(options_.driver));
    return check_closed(link_mode_of(driver));
}

Status RunningArchive::check_closed(layout::LinkMode mode) const {
    const archive::ServerOptions& server = options_.server;
    if (server.allows_anonymous || credentials_ != nullptr) {
        return Done{};
    }
    for (const std::string& text :
        {server.local_control_channel, server.control_enabled ? server.control_channel : ""}) {
        const auto channel = config::ChannelUri::parse(text);
        if (!channel || channel->media() != config::Media::kUdp ||
            (mode == layout::LinkMode::kRequire && channel->find("ats") != "false")) {
            continue;
        }
        if (!is_only_local(std::string(channel->find("endpoint").value_or("0.0.0.0:0")))) {
            return fail(ErrorCode::kGeneric,
                "anybody who reaches " + text +
                    " could read the recordings: give this archive a credentials-file, or its driver a "
                    R"(secure-dir, or set allow-anonymous = true; see "Off loopback, daemons are closed" in CHANGELOG.md)");
        }
    }
    return Done{};
}

Status RunningArchive::check_storage_fault() const {
    if (options_.storage_fault.empty()) {
        return Done{};
    }
    if (options_.threading == Threading::kDedicated) {
        return fail(ErrorCode::kGeneric, "storage-fault needs --threading shared or inline");
    }
    const auto spec = parse_storage_fault(options_.storage_fault);
    return spec ? Status(Done{}) : Unexpected{spec.error()};
}

Status RunningArchive::read_credentials() {
    const std::string& path = options_.credentials_file;
    if (path.empty()) {
        description_.emplace_back("authentication: none");
        return Done{};
    }
    FULMAR_TRY(logins, read_logins(path));
    description_.push_back("authentication: " + std::to_string(logins.size()) + " lines of " + path);
    credentials_ = std::make_unique<SharedCredentials>(
        std::move(logins), [path, tell = options_.server.on_error](const std::string& warning) {
            if (tell) {
                tell({ErrorCode::kGeneric, "warning: " + path + ": " + warning});
            }
        });
    options_.server.authenticator = credentials_.get();
    return Done{};
}

Status RunningArchive::take_over(const ArchiveOptions& fresh) {
    FULMAR_TRY(topics, topics_of(fresh));
    const std::string& path = fresh.credentials_file;
    FULMAR_TRY_VOID(check_logins_stay(credentials_ != nullptr, !path.empty()));
    if (credentials_ != nullptr) {
        FULMAR_TRY(logins, read_logins_again(path));
        credentials_->replace(std::move(logins));
    }
    const std::scoped_lock lock(mutex_);
    fresh_topics_ = std::move(topics);
    return Done{};
}

bool RunningArchive::reload(const Result<ArchiveOptions>& fresh) {
    const Status done = fresh ? take_over(*fresh) : Unexpected{fresh.error()};
    reload_alarm_->set(done ? 0 : 1);
    if (!done) {
        on_error({ErrorCode::kGeneric, "nothing is reloaded: " + done.error().message});
    }
    return done.has_value();
}

Status RunningArchive::open_directory() {
    const std::string& directory = options_.archive_dir;
    std::error_code failed = make_folders(directory);
    if (failed) {
        return fail(ErrorCode::kGeneric, "cannot make " + directory + ": " + failed.message());
    }
    FULMAR_TRY(lock, DirectoryLock::take(directory));
    watch_.emplace(lock_.emplace(std::move(lock)));
    FULMAR_TRY_VOID(close_to_others(mark_directory()));
    // Other archives than ours do not know the lock: their mark file tells of them, and before anything is
    // deleted.
    std::set<std::string> marked{directory, mark_directory()};
    if (const auto linked = read_mark_link(directory)) {
        marked.insert(*linked);
    }
    for (const std::string& place : marked) {
        FULMAR_TRY_VOID(
            archive::MarkFile::refuse_if_active(place, memory_, clock_, options_.driver.on_notice));
    }
    if (options_.delete_dir_on_start) {
        for (const auto& entry : std::filesystem::directory_iterator(directory, failed)) {
            if (entry.path().filename() != DirectoryLock::kFileName) {
                std::filesystem::remove_all(entry.path(), failed);
            }
        }
    }
    return refuse_segments_without_catalog(directory);
}

archive::MarkFile::Owner RunningArchive::mark_owner() const {
    archive::MarkFile::Owner owner;
    owner.pid = ::getpid();
    owner.aeron_directory = client_ != nullptr ? client_->dir() : std::string();
    owner.archive_id = options_.server.archive_id;
    return owner;
}

/// After the driver: the mark file may be in its directory, which it clears when it starts.
Status RunningArchive::open_mark() {
    const std::string& directory = mark_directory();
    if (const std::error_code failed = make_folders(directory)) {
        return fail(ErrorCode::kGeneric, "cannot make " + directory + ": " + failed.message());
    }
    FULMAR_TRY(mark, archive::MarkFile::create(directory, options_.server, mark_owner(), memory_, clock_));
    mark_ = std::move(mark);
    if (const std::string path = directory + "/" + archive::kMarkFileName;
        !mark_updater_.emplace(path).is_open()) {
        return fail(
            ErrorCode::kGeneric, "cannot open " + path + ": " + std::generic_category().message(errno));
    }
    mark_updater_->beat(clock_.epoch_ms());  // Its thread starts here, before any thread is pinned.
    return write_mark_link(options_.archive_dir, directory);
}

/// The archive runs without this copy if it may not write to another user's driver's directory.
void RunningArchive::open_errors() {
    const std::uint32_t checksum = archive::crc32c(std::as_bytes(std::span(lock_->directory())));
    const std::string name = std::string(archive::kErrorFilePrefix) + std::to_string(checksum) + ".dat";
    if (auto made = ErrorFile::create(memory_, client_->dir() + "/" + name, archive::kErrorFileLength)) {
        errors_ = *std::move(made);
    } else {
        description_.push_back(
            "errors: `fulmar errors` will not show the archive's: " + made.error().message);
    }
}

Result<std::unique_ptr<port::Storage>> RunningArchive::open_storage(std::size_t thread) {
    FileStorage::Options file;
    file.directory = options_.archive_dir;
    file.engine = options_.engine;
    file.capacity = 1024;
    if (sleep_) {
        file.owner = sleep_->waiter(thread).waker();
    } else {
        file.idle = config::IdleStrategy::kBackoff;
    }
    FULMAR_TRY(storage, FileStorage::create(file));
    if (storages_[0] == nullptr) {
        description_.push_back("storage: " + storage->describe());
    }
    if (options_.storage_fault.empty()) {
        return std::unique_ptr<port::Storage>(std::move(storage));
    }
    FULMAR_TRY(spec, parse_storage_fault(options_.storage_fault));
    return std::unique_ptr<port::Storage>(std::make_unique<FaultStorage>(std::move(storage), spec, clock_));
}

Status RunningArchive::open_storages() {
    // A disk that forgets what was not synced must be one for all who look at it.
    const std::size_t count = options_.storage_fault.empty() ? storages_.size() : 1;
    FULMAR_TRY_VOID(check_storage_fault());
    for (std::size_t i = 0; i < count; ++i) {
        FULMAR_TRY(storage, open_storage(i));
        storages_[i] = std::move(storage);
        hubs_[i] = std::make_unique<archive::StorageHub>(*storages_[i]);
    }
    return Done{};
}

Status RunningArchive::open_driver() {
    ClientOptions client;
    client.dir = options_.attach_to;
    client.name = "fulmar-archive";
    client.own_thread = false;
    client.quiet_destruction = true;
    client.resource_linger = kImageLinger;
    // The client's end is reported elsewhere, and an unknown key in a peer's channel is not our error.
    client.on_error = [this](const Error& error) {
        if (client_ != nullptr && !client_->is_closed() && error.code != ErrorCode::kInvalidChannel) {
            on_error(error);
        }
    };
    if (options_.attach_to.empty()) {
        options_.driver.threading = options_.threading == Threading::kInline
                                        ? MediaDriverOptions::Threading::kInline
                                        : options_.driver.threading;
        const std::string cpu = options_.threading == Threading::kInline ? options_.cpu : "";
        std::ranges::move(
            settle_daemon_settings(cpu, options_.driver.settings), std::back_inserter(description_));
        FULMAR_TRY(driver, start_driver(options_.driver));
        driver_ = std::move(driver);
        client.dir = driver_->dir();
        for (const std::string& line : driver_->description()) {
            description_.push_back("driver: " + line);
        }
        if (options_.threading == Threading::kInline) {
            client.has_inline_driver = true;
            client.on_wait = [this] { (void)driver_->poll(); };
        }
    }
    FULMAR_TRY(connected, Client::connect(std::move(client), {&memory_, &clock_}));
    client_ = std::move(connected);
    if (sleep_) {
        sleep_->watch(*client_);
        if (options_.threading == Threading::kInline && driver_ != nullptr) {
            sleep_->waiter(kConductor).watch(*driver_);
        }
    }
    return Done{};
}

/// An inline driver has pinned the calling thread already.
Status RunningArchive::take_core() {
    core_ = pmd_glue::PollingCore::of_this_thread();
    if (!options_.cpu.empty() && options_.threading == Threading::kShared) {
        FULMAR_TRY(
            core, pmd_glue::PollingCore::reserve(options_.cpu, pmd_glue::usable_of(pmd_glue::online_cpus())));
        core_ = std::move(core);
        description_.push_back("polls on cpu " + std::to_string(core_->cpu()));
        if (core_->is_shared()) {
            description_.push_back(core_->warning());
        }
    }
    return placement_.show(*client_, "archive " + std::to_string(::getpid()), options_.idle, core_);
}

/// A recovery takes as long as the disk does. Meanwhile the driver, its other clients and other archives must
/// see that this process lives.
void RunningArchive::recover(archive::StartUp& start_up) {
    BackoffIdle idle;
    while (!start_up.is_done()) {
        const Instant now = clock_.now();
        (void)touch_mark(now);
        idle.idle(start_up.poll(now) + client_->poll(now) + poll_inline_driver(now));
    }
}

Status RunningArchive::start_server() {
    archive::StorageHub& hub = *hubs_[0];
    archive::StartUp start_up(
        hub, {.checksum_frames = options_.server.writer.checksum_frames, .now_ms = clock_.epoch_ms()});
    recover(start_up);
    if (start_up.error()) {
        return Unexpected{*start_up.error()};
    }
    archive::ServerPorts ports;
    ports.client = client_.get();
    ports.clock = &clock_;
    ports.storage = &hub;
    ports.recorder_storage = hubs_[1] != nullptr ? hubs_[1].get() : &hub;
    ports.replayer_storage = hubs_[2] != nullptr ? hubs_[2].get() : &hub;
    server_ = std::make_unique<archive::Server>(options_.server, ports, start_up);
    for (const std::string& note : start_up.notes()) {
        description_.push_back("recovery: " + note);
    }
    for (const archive::DamagedRecording& damaged : start_up.damaged()) {
        on_error({ErrorCode::kGeneric, damaged.why});
    }
    if (const auto& unlisted = start_up.unlisted(); !unlisted.empty()) {
        on_error({ErrorCode::kGeneric,
            "the catalog lacks " + std::to_string(unlisted.size()) +
                " of the recordings whose segments are in " + options_.archive_dir + ", such as recording " +
                std::to_string(unlisted.front()) +
                ": stop the archive, and move their .rec and .crc files elsewhere or restore a catalog that has them"});
    }
    mark_->set_archive_id(server_->archive_id());
    const Instant deadline = clock_.now() + kReadyTimeout;
    BackoffIdle idle;
    while (!server_->is_ready()) {
        idle.idle(poll_all(clock_.now()));
        if (server_->error()) {
            return Unexpected{*server_->error()};
        }
        // A slow disk says nothing about the driver.
        if (clock_.now() > deadline && !server_->is_ready() && hub.under_way() == 0) {
            return fail(ErrorCode::kGeneric,
                "the control streams did not open in time: is the driver in " + client_->dir() + " alive?");
        }
    }
    description_.push_back("recordings: " + std::to_string(server_->catalog().size()));
    for (const archive::TopicSettings& topic : options_.server.topics) {
        description_.push_back("topic: " + topic.name + " on " + topic.channel);
    }
    for (const std::string& address : server_->control_addresses()) {
        description_.push_back("control: " + address);
    }
    description_.push_back("driver directory: " + client_->dir());
    return Done{};
}

Status RunningArchive::run(const std::string& role, std::size_t thread, AgentRunner::Poll poll) {
    AgentRunner::Options options;
    options.name = "archive-" + role;
    options.cpu = core_ != nullptr ? core_->cpu() : -1;
    options.idle = sleep_ ? config::IdleStrategy::kNoOp : options_.idle;
    const auto counted = [this, thread, poll = std::move(poll), rounds = &rounds_.at(runners_.size())](
                             Instant now) {
        base::count(*rounds);
        const int work = poll(now);
        if (sleep_) {
            sleep_->idle(thread, now, work, work > 0 ? now : next_due(thread, now));
        }
        return work;
    };
    runners_.push_back(std::make_unique<AgentRunner>(std::move(options), clock_, counted));
    return runners_.back()->start();
}

Instant RunningArchive::next_due(std::size_t thread, Instant now) const {
    const bool is_alone = options_.threading != Threading::kDedicated;
    if (!options_.storage_fault.empty() && hubs_[kConductor]->under_way() > 0) {
        return now + base::kUnsteadyLook;  // A faulty disk's delays end without an event.
    }
    Instant due = Instant::never();
    if (const archive::WriterOptions& writer = options_.server.writer;
        (is_alone || thread == kRecorder) && writer.sync != archive::SyncPolicy::kBatch) {
        due = now + std::max(writer.sync_interval, base::kUnsteadyLook);
    }
    if ((is_alone || thread == kReplayer) && server_->has_replay_bound_by_counter()) {
        due = earlier(due, now + kCounterLook);
    }
    return due;
}

Status RunningArchive::start_threads() {
    if (options_.threading == Threading::kShared) {
        return run("shared", kConductor, [this](Instant now) { return poll_all(now); });
    }
    FULMAR_TRY_VOID(run("recorder", kRecorder, [this](Instant now) { return server_->poll_recorder(now); }));
    FULMAR_TRY_VOID(run("replayer", kReplayer, [this](Instant now) { return server_->poll_replayer(now); }));
    return run("conductor", kConductor, [this](Instant now) { return poll_conductor(now); });
}

bool RunningArchive::has_polled() {
    bool has_each = driver_ == nullptr || agents_have_polled(*driver_);
    for (std::size_t i = 0; i < runners_.size(); ++i) {
        const std::uint64_t before = std::exchange(rounds_seen_[i], base::read_count(rounds_[i]));
        has_each = has_each && rounds_seen_[i] != before;
    }
    return has_each;
}

int RunningArchive::poll() {
    return poll_all(clock_.now());
}

void RunningArchive::idle(int work) {
    if (!sleep_) {
        return inline_idle_.idle(work);
    }
    const Instant now = clock_.now();
    sleep_->idle(kConductor, now, work, next_due(kConductor, now));
}

/// Returns whether that was due.
bool RunningArchive::touch_mark(Instant now) {
    if (now < next_touch_) {
        return false;
    }
    next_touch_ = now + port::kHeartbeatInterval;
    // NOLINTNEXTLINE(bugprone-unchecked-optional-access): a running archive has one
    mark_updater_->beat(clock_.epoch_ms());
    return true;
}

int RunningArchive::poll_inline_driver(Instant now) {
    return options_.threading == Threading::kInline && driver_ != nullptr ? driver_->poll(now) : 0;
}

int RunningArchive::poll_conductor(Instant now) {
    if (touch_mark(now)) {
        placement_.poll();
        check_directory();
        take_fresh_topics();
    }
    const int work = server_->poll_conductor(now);
    if (server_->error() || server_->written().writes != written_.writes) {
        const std::scoped_lock lock(mutex_);
        error_ = error_ ? error_ : server_->error();
        written_ = server_->written();
    }
    return work;
}

void RunningArchive::take_fresh_topics() {
    const std::scoped_lock lock(mutex_);
    if (auto topics = std::exchange(fresh_topics_, std::nullopt)) {
        server_->configure(*std::move(topics));
    }
}

void RunningArchive::check_directory() {
    if (!watch_->is_lost() || error()) {
        return;
    }
    const Error lost = watch_->error("put the directory back, or start the archive with an empty one");
    on_error(lost);
    const std::scoped_lock lock(mutex_);
    error_ = lost;
}

int RunningArchive::poll_all(Instant now) {
    const int work = poll_conductor(now) + server_->poll_recorder(now) + server_->poll_replayer(now);
    return work + poll_inline_driver(now);
}

void RunningArchive::on_error(const Error& error) {
    if (errors_ != nullptr) {
        errors_->record(error, clock_.epoch_ms());
    }
    // Each distinct error gets one line, so that a client that repeats it cannot fill a terminal.
    if ((!mark_updater_ || mark_updater_->record(error, clock_.epoch_ms())) && listener_) {
        listener_(error);
    }
}

void RunningArchive::close() {
    if (is_closed_) {
        return;
    }
    is_closed_ = true;
    runners_.clear();
    if (server_ != nullptr) {
        server_->close();
        const Instant deadline = clock_.now() + kCloseTimeout;
        BackoffIdle idle;
        while (!server_->is_closed() && clock_.now() < deadline && !client_->is_closed()) {
            idle.idle(poll_all(clock_.now()));
        }
    }
    // A storage finishes its requests when it is destroyed, and they read and write the server's memory.
    for (auto& storage : storages_) {
        storage.reset();
    }
    sleep_.reset();
    server_.reset();
    reload_alarm_.reset();
    placement_ = {};
    client_.reset();
    if (driver_ != nullptr) {
        driver_->close();
    }
    mark_updater_.reset();
    mark_.reset();
    watch_.reset();
    lock_.reset();
}

}  // namespace

Status Archive::check(ArchiveOptions options) {
    return RunningArchive(std::move(options)).check_options();
}

Result<std::unique_ptr<Archive>> Archive::start(ArchiveOptions options) {
    auto archive = std::make_unique<RunningArchive>(std::move(options));
    FULMAR_TRY_VOID(archive->start());
    return std::unique_ptr<Archive>(std::move(archive));
}

}  // namespace fulmar::drivers
