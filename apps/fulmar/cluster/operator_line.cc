#include "apps/fulmar/cluster/operator_line.h"

#include <algorithm>
#include <array>
#include <climits>
#include <filesystem>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>
#include <utility>

#include "apps/fulmar/cluster/await_call.h"
#include "apps/fulmar/stream_options.h"
#include "apps/watch/driver_view.h"
#include "cluster/command_record.h"
#include "cluster_client/endpoints.h"
#include "cluster_member/member_counters.h"
#include "operator_client/sequencer_calls.h"

namespace fulmar::cli {

namespace {

/// A member that was started a moment ago has this long to make its directory.
constexpr Duration kMemberStart = seconds(10);
/// A driver that runs renews its heartbeat at least once a second.  units: ms
constexpr std::int64_t kHeartbeatOverdue = 2'000;

CallResult<Done> await_member_driver(const std::string& dir, Duration timeout) {
    if (const auto others = other_member_directories(dir); !others.empty()) {
        return fail(ErrorCode::kGeneric,
            fmt::format("no member runs in {}: name one of this machine, with --dir {}", dir,
                base::printable(fmt::format("{}", fmt::join(others, " or --dir ")))));
    }
    const std::string cnc = dir + "/" + std::string(layout::kCncFileName);
    if (::access(cnc.c_str(), R_OK | W_OK) != 0 && errno == EACCES) {
        return fail(ErrorCode::kGeneric,
            fmt::format(
                "{} is closed to this user: run the command as the member's user, or join its group, which needs the member's umask 007; see \"Files are closed to other users\" in CHANGELOG.md",
                dir));
    }
    // The heartbeat of a member whose clock differs from ours looks old, but it gets younger with each beat.
    std::int64_t age_ms = -1;
    const auto beats = [&] {
        const auto driver = watch::DriverView::open(dir);
        const std::int64_t before = std::exchange(age_ms, driver ? driver->heartbeat_age_ms() : -1);
        return age_ms >= 0 && (age_ms <= watch::kDriverSilenceMax || age_ms < before) &&
               !has_driver_ended(dir);
    };
    if (!wait_for(beats, static_cast<double>(std::min(timeout, kMemberStart).ns) / 1e9)) {
        return Unexpected{operator_client::no_member_in(dir)};
    }
    return Done{};
}

/// Any user can put a member's directory into /dev/shm, and would then get an operator's commands.
bool has_trusted_owner(const std::filesystem::path& dir) {
    // NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread of the tool looks users up
    const passwd* service = ::getpwnam("fulmar");
    struct stat facts {};
    return ::lstat(dir.c_str(), &facts) == 0 && (facts.st_uid == 0 || facts.st_uid == ::geteuid() ||
                                                    (service != nullptr && facts.st_uid == service->pw_uid));
}

/// Encodes this process's user and host. The environment has no say in them.
std::vector<std::byte> own_author() {
    // NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread of the tool looks users up
    const passwd* user = ::getpwuid(::getuid());
    std::array<char, HOST_NAME_MAX + 2> host{};
    (void)::gethostname(host.data(), host.size() - 1);
    return cluster::encode_claimed_author(
        user != nullptr ? user->pw_name : std::to_string(::getuid()), host.data());
}

/// Whether --members names this member's cluster. Its driver may only be a way to another cluster.
bool is_cluster_of(const MemberStatus& status, const std::string& members) {
    const auto named = cluster_client::parse_endpoints(members);
    for (const auto member : status->group<"members">()) {
        const auto is_it = [&](const cluster_client::MemberEndpoint& each) {
            return each.member_id == member.get<"id">() && each.endpoint == member.data<"ingress">();
        };
        if (named && std::ranges::any_of(*named, is_it)) {
            return true;
        }
    }
    return false;
}

CallResult<std::unique_ptr<OperatorLine>> connect_to_member(
    const Common& common, std::string_view verb, Duration timeout) {
    FULMAR_TRY(client, connect_for_ipc(common, verb));
    FULMAR_TRY(answers, client->add_subscription(cluster::kOperatorChannel, cluster::kOperatorAnswerStream));
    FULMAR_TRY(requests,
        client->add_exclusive_publication(cluster::kOperatorChannel, cluster::kOperatorRequestStream));
    auto connection = std::make_unique<operator_client::LocalConnection>(*client,
        operator_client::LocalConnection::Streams{std::move(answers), std::move(requests)}, own_author,
        timeout);
    return std::make_unique<OperatorLine>(std::move(client), std::move(connection));
}

bool is_driver_paused(const std::string& dir) {
    const auto driver = watch::DriverView::open(dir);
    return driver && driver->heartbeat_age_ms() >= kHeartbeatOverdue;
}

/// Returns the directories of the members on this machine that may be meant.
std::vector<std::string> directories_to_try(const std::string& dir, const MemberLogin& login) {
    if (login.addresses.members.empty()) {
        return {dir};
    }
    if (!login.credentials_file.empty()) {
        return {};
    }
    return is_member_running(dir) ? std::vector{dir} : other_member_directories(dir);
}

}  // namespace

bool is_member_running(const std::string& dir) {
    bool is_member = false;
    if (const auto driver = watch::DriverView::open(dir); driver && is_driver_running(dir)) {
        driver->counters().for_each([&](const observe::CounterView& counter) {
            is_member = is_member || counter.type_id == cluster::counter_type::kLogWritten;
        });
    }
    return is_member;
}

std::vector<std::string> shared_directories(bool (*is_wanted)(const std::string& dir)) {
    std::vector<std::string> found;
    std::error_code error;
    for (std::filesystem::directory_iterator entry("/dev/shm", error), end; !error && entry != end;
         entry.increment(error)) {
        if (has_trusted_owner(entry->path()) && is_wanted(entry->path())) {
            found.push_back(entry->path());
        }
    }
    std::ranges::sort(found);
    return found;
}

std::vector<std::string> other_member_directories(const std::string& dir) {
    return dir != default_directory() || is_member_running(dir) ? std::vector<std::string>()
                                                                : shared_directories(is_member_running);
}

bool has_paused_member(const std::string& dir, const MemberLogin& login) {
    return std::ranges::any_of(directories_to_try(dir, login), is_driver_paused);
}

CallResult<std::unique_ptr<OperatorLine>> OperatorLine::open(
    const Common& common, std::string_view verb, Duration timeout) {
    FULMAR_TRY_VOID(await_member_driver(common.dir, timeout));
    auto line = connect_to_member(common, verb, timeout);
    if (!line && is_driver_paused(common.dir)) {
        return Unexpected{operator_client::no_member_in(common.dir)};
    }
    return line;
}

CallResult<std::unique_ptr<OperatorLine>> OperatorLine::open_instead_of_login(
    const Common& common, std::string_view verb, const MemberLogin& login) {
    const std::string& members = login.addresses.members;
    for (const std::string& dir : directories_to_try(common.dir, login)) {
        auto line = open({dir, common.json}, verb, login.timeout());
        const auto status = line ? (*line)->status() : Unexpected{line.error()};
        if (status && (members.empty() || is_cluster_of(*status, members))) {
            return line;
        }
        // A member that was only found may be of another cluster.
        if (!status && dir == common.dir) {
            return Unexpected{status.error()};
        }
    }
    return std::unique_ptr<OperatorLine>();
}

OperatorLine::OperatorLine(
    std::unique_ptr<Client> client, std::unique_ptr<operator_client::LocalConnection> connection)
    : MemberLine(*client, *connection, &driver_check_),
      own_client_(std::move(client)),
      local_(std::move(connection)) {}

CallResult<sequencer::ControlOutcome> OperatorLine::control(const sequencer::ControlCommand& command) {
    operator_client::SequencerCall call(*local_, command, now());
    return await_call(*own_client_, call, &driver_check_);
}

Status OperatorLine::turn_to(std::int32_t member) {
    FULMAR_TRY(own, status());
    if (own->get<"memberId">() != member) {
        return fail(ErrorCode::kGeneric,
            fmt::format(
                "{} belongs to member {}, not to member {}: give that member's `driver-dir` as --dir, or log in as an admin",
                reach().dir, own->get<"memberId">(), member));
    }
    return Done{};
}

}  // namespace fulmar::cli
