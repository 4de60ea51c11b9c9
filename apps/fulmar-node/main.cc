// fulmar-node: one member of a cluster as a process. Runs until a signal ends it.
#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <malloc.h>
#include <sys/prctl.h>

#include "apps/daemon/supervisor.h"
#include "apps/fulmar-node/configuration.h"
#include "apps/fulmar-node/public_settings.h"
#include "apps/fulmar-node/reloader.h"
#include "apps/watch/lost_directory.h"
#include "apps/watch/member_record.h"
#include "apps/watch/service/service_pages.h"
#include "cluster_bridge/snapshot_frames.h"
#include "config/advice_text.h"
#include "config/variables.h"
#include "drivers/driver_runtime/privileges.h"
#include "drivers/driver_runtime/signals.h"
#include "drivers/driver_runtime/version.h"
#include "drivers/memory_map/system_clock.h"
#include "drivers/node_runtime/stored_check.h"
#include "drivers/output/output.h"
#include "drivers/packet_dpdk/address_hold.h"

namespace fulmar::noded {
namespace {

constexpr int kExitFailed = 1;
constexpr int kExitUsage = 2;
constexpr Duration kLookInterval = milliseconds(10);
constexpr const char* kNoLeader = "the member knows no leader";
constexpr const char* kNoContainer = "the member's Java container does not work";
constexpr const char* kApart =
    "the member differs from a quorum: `fulmar cluster status --dir DRIVER-DIR` says how";

int report(const Error& error, int code, std::string_view driver_dir = {}) {
    const std::string line = code == 0 ? error.message : config::with_variables(error.message, environ);
    drivers::print_error_line("fulmar-node: " + config::with_directory(line, driver_dir));
    return code;
}

int report_end(const Error& error, const std::string& driver_dir) {
    watch::record_failure(driver_dir, error.message);
    return report(error, kExitFailed, driver_dir);
}

/// What is worth a line when it changes. Without a leader, as it begins.
struct Role {
    bool leads = false;
    raft::MemberId leader = raft::kNobody;
    raft::Term term = 0;

    bool operator==(const Role&) const = default;
};

Role role_of(const cluster::Member& member) {
    const raft::Node& consensus = member.consensus();
    const bool leads = member.is_serving();
    const bool follows = consensus.leader() != raft::kNobody && consensus.role() != raft::Role::kLeader &&
                         consensus.role() != raft::Role::kPreCandidate;
    return leads || follows ? Role{leads, consensus.leader(), consensus.term()} : Role();
}

void tell(const Role& role) {
    if (role == Role()) {
        drivers::print_line("has no leader");
    } else if (role.leads) {
        drivers::print_line("leads in term " + std::to_string(role.term));
    } else {
        drivers::print_line(
            "follows member " + std::to_string(role.leader) + " in term " + std::to_string(role.term));
    }
}

/// A follower serves its leader's clients, of which it does not know all, unless all other voters can.
bool has_cluster_clients(const cluster::Member& member, const Role& role) {
    const auto can_serve = [](const cluster::PeerHealth& peer) {
        return peer.standing == cluster::Standing::kVoter && !peer.has(cluster::kSignLacksIngress);
    };
    const std::vector<cluster::PeerHealth>& peers = member.health().peers;
    const bool is_spare = std::ranges::count_if(peers, can_serve) >= std::max(2, member.health().voters - 1);
    return role.leads ? member.state().sessions().size() > 0 : role != Role() && !is_spare;
}

/// Looks for signals between rounds, more rarely while there is work. Returns whether it ends because of
/// `directory`.
bool poll_until_signal(drivers::Node& node, int signal_fd, config::IdleStrategy strategy,
    daemon::Supervisor& supervisor, Reloader& reloader, std::atomic<const char*>& why_not_ready,
    const watch::LostDirectory& directory) {
    // A member that sleeps makes few rounds, so it goes by the clock as well.
    const bool sleeps = strategy == config::IdleStrategy::kWake;
    drivers::SystemClock clock;
    Instant look_at;
    Role told;
    int rounds = 0;
    while (!node.error()) {
        const int work = node.poll();
        const bool is_due = ++rounds % 256 == 0 || (sleeps && work == 0 && clock.now() >= look_at);
        if (is_due && !node.error()) {
            const Instant now = clock.now();
            look_at = now + kLookInterval;
            reloader.poll(node, now);
            supervisor.tell_alive();
            if (const Role role = role_of(node.member()); role != told) {
                tell(role);
                told = role;
            }
            why_not_ready = node.member().health().container != cluster::ContainerState::kFine ? kNoContainer
                            : node.member().is_apart()                                         ? kApart
                            : told == Role()                                                   ? kNoLeader
                                                                                               : "";
            if (drivers::is_signalled(signal_fd) || node.member().is_shutdown_asked()) {
                return false;
            }
            if (directory.was_gone()) {
                node.on_driver_dir_gone();
            }
            if (directory.is_abandoned() && !has_cluster_clients(node.member(), told)) {
                return true;
            }
        }
        node.idle(work);
    }
    return false;
}

int run(drivers::NodeOptions options, const watch::HttpOptions& http, const std::vector<std::string>& unused,
    const std::vector<std::string>& settings, Reloader& reloader) {
    options.member.on_error = [](const Error& error) { (void)report(error, 0); };
    options.member.on_notice = drivers::print_line;
    options.driver.on_error = [](const Error& error) { (void)report(error, 0); };
    options.driver.on_notice = drivers::print_line;
    const int signal_fd = drivers::watch_signals();
    const std::int32_t id = options.member.id;
    const config::IdleStrategy idle = options.idle;
    const std::string driver_dir = options.driver.dir;  // Only a configured one is there after a restart.
    // A pause is to be as short as it says.
    (void)::prctl(PR_SET_TIMERSLACK, 1000);
    if (options.has_container) {
        // Otherwise glibc raises this threshold, and keeps a snapshot's blocks after they are freed.
        // NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread runs yet.
        (void)::mallopt(M_MMAP_THRESHOLD, bridge::SnapshotFrames::kBlockMax);
    }
    drivers::hold_addresses();
    auto node = drivers::Node::start(std::move(options));
    if (!node) {
        return report_end(node.error(), driver_dir);
    }
    reloader.record(**node, settings);
    drivers::print_line("fulmar-node " + drivers::version_text());
    for (const std::string& name : unused) {
        drivers::print_line("unused setting: " + name);
    }
    for (const std::string& line : (*node)->description()) {
        drivers::print_line(line);
    }
    std::atomic<const char*> why_not_ready = kNoLeader;
    const auto pages = watch::serve_member_pages(
        http, (*node)->driver_dir(), [&why_not_ready] { return why_not_ready.load(); });
    if (!pages) {
        return report(pages.error(), kExitFailed);
    }
    const watch::LostDirectory directory((*node)->driver_dir(), "fulmar-node");
    drivers::announce_addresses();
    drivers::print_line("ready: member " + std::to_string(id));
    daemon::Supervisor supervisor;
    supervisor.tell_ready();
    const bool is_abandoned =
        poll_until_signal(**node, signal_fd, idle, supervisor, reloader, why_not_ready, directory);
    supervisor.tell_ending();
    if ((*node)->error()) {
        const int code = report_end(*(*node)->error(), driver_dir);
        return directory.is_gone() ? report(directory.error(), code) : code;
    }
    (*node)->close();
    if (is_abandoned) {
        return report(directory.error(), kExitFailed);
    }
    drivers::print_line(
        (*node)->member().is_shutdown_asked() ? "ended: an operator's command" : "ended: signal");
    return 0;
}

/// The embedded driver reads them itself, so the member's settings do not show them.
void print_secure_variables() {
    for (const char* name : {"FULMAR_SECURE_DIR", "FULMAR_SECURE"}) {
        // NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread runs yet.
        if (const char* value = std::getenv(name); value != nullptr) {
            std::printf("%s = %s  (env, unless a setting above says otherwise)\n", name, value);
        }
    }
}

/// The packages' units and a site folder call a member's configuration fulmar-node-NAME.toml.
std::string cluster_name_in(const std::filesystem::path& config_file) {
    constexpr std::string_view kPrefix = "fulmar-node-";
    const std::string stem = config_file.stem();
    return stem.starts_with(kPrefix) ? stem.substr(kPrefix.size()) : "";
}

int main_of(int argc, char** argv) {
    Reloader reloader(argc, argv);
    drivers::start_output();
    drivers::raise_file_limit();
    Configuration configuration;
    auto& [options, http, has_timestamps, checks_log, table, loader] = configuration;
    const auto invocation = configuration.read(argc, argv);
    if (!invocation) {
        return report(invocation.error(), kExitUsage);
    }
    if (invocation->exit_code) {
        return *invocation->exit_code;
    }
    drivers::stamp_lines(has_timestamps);
    reloader.set_values_at_start(daemon::values_of(table));
    daemon::print_warnings("fulmar-node", warnings(loader, options));
    if (invocation->prints_config) {
        daemon::print_config(loader);
        print_secure_variables();
    }
    if (const Status sound = complete(loader, options); !sound) {
        return report(sound.error(), kExitUsage);
    }
    if (const Status read = watch::read_token(http); !read) {
        return report(read.error(), kExitUsage);
    }
    if (invocation->prints_config) {
        const Status fits = checks_log ? drivers::check_stored_log(options) : Done{};
        const Status sound = fits ? drivers::Node::check(std::move(options)) : fits;
        return sound ? 0 : report(sound.error(), kExitUsage);
    }
    if (options.member.cluster_name.empty()) {
        options.member.cluster_name = cluster_name_in(invocation->config_file);
    }
    const std::string version = drivers::version_text();
    options.member.release = version.substr(0, version.find(' '));
    const std::vector<std::string> settings = public_settings(loader, options);
    return run(std::move(options), http, loader.unused(), settings, reloader);
}

}  // namespace
}  // namespace fulmar::noded

int main(int argc, char** argv) {
    return fulmar::noded::main_of(argc, argv);
}
