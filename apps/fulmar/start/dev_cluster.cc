#include "apps/fulmar/start/dev_cluster.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <list>
#include <nlohmann/json.hpp>
#include <poll.h>
#include <set>

#include "apps/fulmar/cluster/operator_line.h"
#include "apps/fulmar/command.h"
#include "apps/fulmar/sequencer/view.h"
#include "apps/fulmar/start/child.h"
#include "apps/fulmar/start/dev_builds.h"
#include "apps/watch/status_pages.h"
#include "base/printable.h"
#include "config/advice_text.h"
#include "drivers/files/own_files.h"

namespace fulmar::cli {

namespace {

using DevClock = std::chrono::steady_clock;
using namespace std::chrono_literals;

constexpr std::array kReplicaNames{"a", "b"};
constexpr auto kRestartPause = 1000ms;
constexpr auto kEndTimeout = 5s;
constexpr std::size_t kEarlyLinesMax = 1000;
/// A cluster file may have a longer name than the setting `cluster-name` takes.
constexpr std::size_t kMemberClusterNameMax = 40;

/// A program and its arguments.
using Command = std::vector<std::string>;

/// Prefers the daemon that was installed or built with this tool.
Result<std::string> find_daemon(const std::string& name) {
    std::error_code unknown;
    const auto folder = std::filesystem::read_symlink("/proc/self/exe", unknown).parent_path();
    for (const auto& path : {folder / name, folder.parent_path() / name / name}) {
        if (auto found = find_program(path)) {
            return found;
        }
    }
    return find_program(name);
}

/// Python colours its errors, since it writes to a terminal.
std::string without_colours(std::string line) {
    for (std::size_t at = 0; (at = line.find("\x1b[", at)) != std::string::npos;) {
        const std::size_t end = line.find_first_not_of("0123456789;", at + 2);
        if (end != std::string::npos && line[end] == 'm') {
            line.erase(at, end + 1 - at);
        } else {
            ++at;
        }
    }
    return line;
}

/// It waits for a slow reader, since a developer wants every line.
void print_whole(const std::string& line) {
    (void)std::puts(base::printable(line).c_str());
    (void)std::fflush(stdout);
}

class DevCluster {
  public:
    DevCluster(std::unique_ptr<DevFolder> folder, DevPageOptions page, bool is_json)
        : folder_(std::move(folder)), page_options_(std::move(page)), is_json_(is_json) {}
    ~DevCluster() {
        line_.reset();
        for (Process& each : processes_) {
            each.page.reset();
        }
        for (const Role role : {Role::kReplica, Role::kMember, Role::kDriver}) {
            end_all(role);
        }
    }
    DevCluster(const DevCluster&) = delete;
    DevCluster& operator=(const DevCluster&) = delete;

    Status plan(const std::vector<Program>& programs) {
        FULMAR_TRY(driver, find_daemon("fulmard"));
        FULMAR_TRY(node, find_daemon("fulmar-node"));
        add_daemon(Role::kDriver, "the driver", folder_->path() + "/driver.log",
            {driver, "--dir", folder_->driver_dir(), "--port", "udp", "--threading", "shared",
                "--term-buffer-sparse-file", "true", "--counters-buffer-length", "1m",
                "--dir-delete-on-shutdown", "true"});
        for (int id = 0; id < folder_->size(); ++id) {
            add_daemon(Role::kMember, fmt::format("member {}", id), folder_->data_of(id) + ".log",
                member_command(node, id));
            processes_.back().member = id;
        }
        for (const Program& program : programs) {
            builds_.add(program);
            for (const char* name : kReplicaNames) {
                Command words = program.words;
                words.insert(words.end(),
                    {"--cluster", folder_->cluster_file(), "--replica", name, "--no-await-switch"});
                const std::string label =
                    std::filesystem::path(program.name).filename().string() + " " + name;
                processes_.emplace_back(Role::kReplica, label, Child::Options{std::move(words), SIGKILL});
            }
        }
        return Done{};
    }

    /// Returns after a signal, or with the reason why the cluster cannot start.
    Status run() {
        while (!stop_requested()) {
            for (Process& each : processes_) {
                FULMAR_TRY_VOID(tend(each));
            }
            if (!is_serving_ && are_daemons_ready()) {
                look();
            }
            for (const std::string& advice : builds_.take_changes()) {
                tell("dev", advice);
            }
            await_output(is_serving_ ? 100ms : 10ms);
        }
        return Done{};
    }

  private:
    enum class Role : std::uint8_t { kDriver, kMember, kReplica };
    struct Process {
        Process(Role given_role, std::string given_label, Child::Options options)
            : role(given_role), label(std::move(given_label)), child(std::move(options)) {}

        const Role role;
        const std::string label;
        Child child;
        std::ofstream log;  ///< A daemon's lines go there.
        std::string last_line;
        /// A replica that cannot start says the same at each try, and only the first is shown.
        std::set<std::string> early_lines;
        bool has_ended = false;
        bool is_ready = false;
        DevClock::time_point start_at{};
        int member = -1;  ///< its id, if it is one
        /// A member has its page from its line `ready` until it ends, so the probes mean the same as its own.
        std::unique_ptr<drivers::StatusServer> page;
        std::optional<DevClock::time_point> page_due_at;
        bool has_told_of_page = false;
    };

    [[nodiscard]] Command member_command(const std::string& node, int id) const {
        Command words{node, "--id", std::to_string(id), "--dir", folder_->data_of(id), "--driver-dir",
            folder_->driver_dir_of(id), "--cluster-name",
            folder_->cluster_name().substr(0, kMemberClusterNameMax), "--sequencer.enabled", "true",
            "--credentials-file", folder_->login_file(), "--admins", DevFolder::kLogin, "--remote-commands",
            "true", "--may-found", "true", "--driver-settings", "dir-delete-on-shutdown=true",
            // A developer's machine has little room, and pauses while it compiles.
            "--segment-length", "16m", "--sequencer.log-max", "1g", "--election-timeout",
            folder_->size() == 1 ? "75ms" : "400ms"};
        for (int member = 0; member < folder_->size(); ++member) {
            words.insert(
                words.end(), {"--members", fmt::format("{}={}", member, folder_->address_of(member))});
        }
        return words;
    }

    void add_daemon(Role role, const std::string& label, const std::string& log, Command words) {
        drivers::make_file(log);
        processes_.emplace_back(role, label, Child::Options{std::move(words), SIGTERM, folder_->lock()})
            .log.open(log);
    }

    [[nodiscard]] bool are_daemons_ready() const {
        return std::ranges::all_of(
            processes_, [](const Process& each) { return each.role == Role::kReplica || each.is_ready; });
    }

    /// Starts it when it is due, and passes on what it has printed.
    Status tend(Process& process) {
        const bool is_replica = process.role == Role::kReplica;
        if (!process.child.is_running() && DevClock::now() >= process.start_at &&
            (!is_replica || are_daemons_ready())) {
            FULMAR_TRY_VOID(process.child.start());
        }
        const std::optional<int> status = process.child.reap();
        take_lines(process);
        if (!status) {
            return tend_page(process);
        }
        process.page.reset();
        process.page_due_at.reset();
        if (!is_serving_ && !is_replica) {
            return fail(
                ErrorCode::kGeneric, fmt::format("{} cannot start: {}", process.label, process.last_line));
        }
        if (!is_serving_ && ++early_ends_ > 2 * std::ssize(processes_)) {
            return fail(ErrorCode::kGeneric,
                fmt::format("{} {} again and again before it was live: {}{}", process.label,
                    describe_end(*status),
                    process.early_lines.empty()
                        ? "it must call follow_checked() in C++, or follow() in Python or Java"
                        : "correct what it has printed above",
                    folder_->had_data() ? "; if the old data is the cause, add --fresh" : ""));
        }
        process.start_at = DevClock::now() + (is_serving_ ? kRestartPause : kRestartPause / 10);
        if (!std::exchange(process.has_ended, true) || is_serving_) {
            tell(process.label, describe_end(*status) + ", and is started again");
        }
        return Done{};
    }

    /// Starts a member's page when it is due. Another program may have taken its port meanwhile.
    Status tend_page(Process& process) {
        if (!process.page_due_at || DevClock::now() < *process.page_due_at) {
            return Done{};
        }
        auto page = serve_dev_page(*folder_, process.member, page_options_);
        if (page) {
            process.page = *std::move(page);
            process.page_due_at.reset();
            process.has_told_of_page = false;
            return Done{};
        }
        const std::string why = config::without_advice(page.error().message);
        if (!is_serving_) {
            return fail(ErrorCode::kGeneric,
                fmt::format("the live page of {} cannot start: {}; try again", process.label, why));
        }
        if (!std::exchange(process.has_told_of_page, true)) {
            tell(process.label, fmt::format("has no live page: {}; it is tried again each second", why));
        }
        process.page_due_at = DevClock::now() + kRestartPause;
        return Done{};
    }

    void take_lines(Process& process) {
        for (std::string& line : process.child.take_lines()) {
            if (process.role == Role::kReplica) {
                const bool is_repeated = !is_serving_ && process.early_lines.size() < kEarlyLinesMax &&
                                         !process.early_lines.insert(line).second && process.has_ended;
                if (!is_repeated) {
                    tell(process.label, without_colours(std::move(line)));
                }
            } else {
                process.log << line << std::endl;
                if (line.starts_with("ready")) {
                    process.is_ready = true;
                    if (process.role == Role::kMember) {
                        process.page_due_at = DevClock::now();
                    }
                }
                process.last_line = std::move(line);
            }
        }
    }

    /// Asks the leader whether all replicas are live. A member that does not answer is asked again later.
    void look() {
        if (line_ == nullptr) {
            auto opened = OperatorLine::open({.dir = folder_->driver_dir_of(asked_)}, "dev", seconds(2));
            line_ = opened ? *std::move(opened) : nullptr;
        }
        const auto order = line_ == nullptr ? OrderStatus{} : view_order(*line_);
        if (!order || !order->is_serving) {
            if (order && order->leader >= 0 && order->leader < folder_->size() && order->leader != asked_) {
                line_.reset();
                asked_ = order->leader;
            }
            return;
        }
        std::ptrdiff_t live = 0;
        for (const SourceStatus& source : order->sources) {
            live += source.counts ? source.counts->live : 0;
        }
        if (live >= std::ranges::count(processes_, Role::kReplica, &Process::role)) {
            is_serving_ = true;
            line_.reset();
            announce(live);
            for (const SourceStatus& source : order->sources) {
                if (source.is_group && !source.is_halted && source.replicas.empty()) {
                    tell("dev",
                        "'" + source.name +
                            "' of an earlier run has no replica: name its program too, or add --fresh");
                }
            }
        }
    }

    void announce(std::ptrdiff_t replicas) const {
        const bool is_plain = watch::page_security(folder_->driver_dir_of(asked_)).secure_dir.empty();
        const std::string page = fmt::format("{}://{}/?token={}", is_plain ? "http" : "https",
            folder_->address_of(asked_), page_options_.token);
        if (is_json_) {
            return print_object({{"ready", true}, {"cluster", folder_->cluster_file()},
                {"members", folder_->size()}, {"replicas", replicas}, {"page", page}});
        }
        print_whole(fmt::format("ready: {} member{} and {} replicas, with the live page at {}",
            folder_->size(), folder_->size() == 1 ? "" : "s", replicas, page));
        print_whole(
            "In another terminal in this folder, try `fulmar send TEXT` or `fulmar status`. Ctrl-C ends all.");
    }

    static void print_object(const nlohmann::ordered_json& object) {
        print_whole(object.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace));
    }
    void tell(const std::string& label, const std::string& line) const {
        is_json_ ? print_object({{"process", label}, {"line", line}}) : print_whole(label + " | " + line);
    }

    void await_output(std::chrono::milliseconds at_most) const {
        std::vector<pollfd> outputs;
        for (const Process& each : processes_) {
            outputs.push_back({each.child.descriptor(), POLLIN, 0});
        }
        (void)::poll(outputs.data(), outputs.size(), static_cast<int>(at_most.count()));
    }

    /// A process that does not end in time is killed by its destructor.
    void end_all(Role role) {
        const auto is_left = [role](const Process& each) {
            return each.role == role && each.child.is_running();
        };
        for (const Process& each : processes_) {
            each.child.signal(is_left(each) ? SIGTERM : 0);
        }
        for (const auto end = DevClock::now() + kEndTimeout;
             std::ranges::any_of(processes_, is_left) && DevClock::now() < end;) {
            await_output(10ms);
            for (Process& each : processes_) {
                (void)each.child.reap();
                take_lines(each);
            }
        }
    }

    // The processes end before the folder removes their shared memory.
    const std::unique_ptr<DevFolder> folder_;
    const DevPageOptions page_options_;
    const bool is_json_;
    std::list<Process> processes_;
    BuildWatch builds_;
    std::unique_ptr<OperatorLine> line_;
    int asked_ = 0;  // the member at the end of that line
    bool is_serving_ = false;
    int early_ends_ = 0;
};

}  // namespace

Status run_dev_cluster(std::unique_ptr<DevFolder> folder, const std::vector<Program>& programs,
    const DevPageOptions& page, bool is_json) {
    DevCluster cluster(std::move(folder), page, is_json);
    FULMAR_TRY_VOID(cluster.plan(programs));
    return cluster.run();
}

}  // namespace fulmar::cli
