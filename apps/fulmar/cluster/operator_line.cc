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

#include "apps/fulmar/stream_options.h"
#include "apps/watch/driver_view.h"
#include "cluster/command_record.h"
#include "cluster_client/endpoints.h"
#include "cluster_member/member_counters.h"
#include "fulmar/sbe/encoder.h"
#include "sequencer/leader/control/operator_schema.h"

namespace fulmar::cli {

namespace {

/// A member that was started a moment ago has this long to make its directory.
constexpr double kMemberStart_s = 10;
/// The leader says itself when replicas take too long, and its answer may take this much longer.
constexpr Duration kOutcomeTimeout = seconds(2);

Unexpected<Error> no_member_in(const std::string& dir) {
    return fail(ErrorCode::kGeneric,
        fmt::format(
            "no member answers in {}: give --dir the `driver-dir` of a running fulmar-node; if one runs there, it is stopped or busy in a service's handler",
            dir));
}

Status await_member_driver(const std::string& dir) {
    if (const auto others = other_member_directories(dir); !others.empty()) {
        return fail(ErrorCode::kGeneric,
            fmt::format("no member runs in {}: name one of this machine, with --dir {}", dir,
                base::printable(fmt::format("{}", fmt::join(others, " or --dir ")))));
    }
    const std::string cnc = dir + "/" + std::string(layout::kCncFileName);
    if (::access(cnc.c_str(), R_OK | W_OK) != 0 && errno == EACCES) {
        return fail(ErrorCode::kGeneric,
            fmt::format(
                "{} is closed to this user: run the command as the member's user, or join its group", dir));
    }
    // The heartbeat of a member whose clock differs from ours looks old, but it gets younger with each beat.
    std::int64_t age_ms = -1;
    const auto beats = [&] {
        const auto driver = watch::DriverView::open(dir);
        const std::int64_t before = std::exchange(age_ms, driver ? driver->heartbeat_age_ms() : -1);
        return age_ms >= 0 && (age_ms <= watch::kDriverSilenceMax || age_ms < before) &&
               !has_driver_ended(dir);
    };
    return wait_for(beats, kMemberStart_s) ? Status(Done{}) : no_member_in(dir);
}

/// Any user can put a member's directory into /dev/shm, and would then get an operator's commands.
bool has_trusted_owner(const std::filesystem::path& dir) {
    // NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread of the tool looks users up
    const passwd* service = ::getpwnam("fulmar");
    struct stat facts {};
    return ::lstat(dir.c_str(), &facts) == 0 && (facts.st_uid == 0 || facts.st_uid == ::geteuid() ||
                                                    (service != nullptr && facts.st_uid == service->pw_uid));
}

/// Appends this process's user and host to a command. The environment has no say in them.
std::vector<std::byte> with_author(std::span<const std::byte> command) {
    // NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread of the tool looks users up
    const passwd* user = ::getpwuid(::getuid());
    std::array<char, HOST_NAME_MAX + 2> host{};
    (void)::gethostname(host.data(), host.size() - 1);
    std::vector<std::byte> bytes = cluster::encode_claimed_author(
        user != nullptr ? user->pw_name : std::to_string(::getuid()), host.data());
    bytes.insert(bytes.begin(), command.begin(), command.end());
    return bytes;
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

std::vector<std::string> other_member_directories(const std::string& dir) {
    std::vector<std::string> found;
    if (dir != default_directory() || is_member_running(dir)) {
        return found;
    }
    std::error_code error;
    for (std::filesystem::directory_iterator entry("/dev/shm", error), end; !error && entry != end;
         entry.increment(error)) {
        if (has_trusted_owner(entry->path()) && is_member_running(entry->path())) {
            found.push_back(entry->path());
        }
    }
    std::ranges::sort(found);
    return found;
}

Result<std::unique_ptr<OperatorLine>> OperatorLine::open(
    const Common& common, std::string_view verb, Duration timeout) {
    FULMAR_TRY_VOID(await_member_driver(common.dir));
    FULMAR_TRY(client, connect_for_ipc(common, verb));
    auto line = std::make_unique<OperatorLine>(std::move(client), timeout);
    FULMAR_TRY(
        answers, line->client_->add_subscription(cluster::kOperatorChannel, cluster::kOperatorAnswerStream));
    line->answers_ = std::move(answers);
    FULMAR_TRY(requests,
        line->client_->add_exclusive_publication(cluster::kOperatorChannel, cluster::kOperatorRequestStream));
    line->requests_ = std::move(requests);
    return line;
}

Result<std::unique_ptr<OperatorLine>> OperatorLine::open_instead_of_login(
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

OperatorLine::OperatorLine(std::unique_ptr<Client> client, Duration timeout)
    : MemberLine(timeout), client_(std::move(client)) {}

Status OperatorLine::turn_to(std::int32_t member) {
    FULMAR_TRY(own, status());
    if (own->get<"memberId">() != member) {
        return fail(ErrorCode::kGeneric,
            fmt::format(
                "{} belongs to member {}, not to member {}: give that member's `driver-dir` as --dir, or log in as an admin",
                dir(), own->get<"memberId">(), member));
    }
    return Done{};
}

void OperatorLine::Keep::operator()(std::span<const std::byte> answer, const Header& /*header*/) const {
    if (const auto id = correlation_of(answer); id && line->asked_.contains(*id)) {
        line->asked_[*id].emplace(answer.begin(), answer.end());
    }
}

Status OperatorLine::send(std::int64_t correlation_id, std::span<const std::byte> request) {
    const Instant end = now() + timeout();
    Waiter waiter(*client_);
    while (!answers_->is_connected() || !requests_->offer(request).is_ok()) {
        FULMAR_TRY_VOID(driver_.poll(*client_));
        if (now() > end || !await_news(waiter)) {
            return no_member_in(dir());
        }
    }
    asked_[correlation_id].reset();
    return Done{};
}

std::optional<std::vector<std::byte>> OperatorLine::take(std::int64_t correlation_id) {
    (void)answers_->poll(assembler_, kFragmentLimit);
    auto answer = std::exchange(asked_[correlation_id], std::nullopt);
    if (answer) {
        asked_.erase(correlation_id);
    }
    return answer;
}

Result<std::vector<std::byte>> OperatorLine::ask_with(
    cluster::OperatorVerb verb, std::int32_t member, std::span<const std::byte> rest) {
    const std::int64_t correlation_id = client_->next_correlation_id();
    std::vector<std::byte> request(sbe::encoded_length<cluster::OperatorRequest> + rest.size());
    sbe::Encoder<cluster::OperatorRequest>(request)
        .set<"correlationId">(correlation_id)
        .set<"verb">(verb)
        .set<"memberId">(member);
    std::ranges::copy(rest, request.end() - std::ssize(rest));
    const Instant end = now() + timeout();
    FULMAR_TRY_VOID(send(correlation_id, cluster::is_question(verb) ? request : with_author(request)));
    Waiter waiter(*client_);
    for (;;) {
        if (auto answer = take(correlation_id)) {
            return *std::move(answer);
        }
        FULMAR_TRY_VOID(driver_.poll(*client_));
        if (now() > end || !await_news(waiter)) {
            return cluster::is_question(verb) ? no_member_in(dir()) : no_outcome();
        }
    }
}

Status OperatorLine::command(sequencer::ControlVerb verb, std::string_view name, std::string_view replica) {
    const Instant end = now() + timeout();
    std::vector<std::byte> buffer(
        sbe::encoded_length<sequencer::SequencerCommand> + name.size() + replica.size());
    for (;;) {
        FULMAR_TRY(before, await_leader(end));
        if (before->acting_version() < kHealthVersion) {
            return fail(ErrorCode::kNotSupported,
                "this member is of an older version, which only obeys its `admins`: upgrade it, or log in as one "
                "of them with --members and --credentials-file");
        }
        const std::int64_t correlation_id = client_->next_correlation_id();
        sbe::Encoder<sequencer::SequencerCommand> request(buffer);
        request.set<"correlationId">(correlation_id)
            .set<"timeout">(std::max((end - now()).ns, std::int64_t{0}))
            .set<"verb">(verb);
        request.data<"name">(name);
        request.data<"replica">(replica);
        FULMAR_TRY_VOID(send(correlation_id, with_author(*request.finish())));
        FULMAR_TRY(outcome, await_outcome(correlation_id, before->get<"term">(), end + kOutcomeTimeout));
        const bool is_over = now() > end || stop_requested();
        if (outcome && (is_over || !is_worth_repeating(**outcome))) {
            return status_of(**outcome);
        }
        if (is_over) {
            return no_outcome();
        }
        (void)wait_seconds(kRepeatPause_s);
    }
}

Result<std::optional<OperatorLine::Outcome>> OperatorLine::await_outcome(
    std::int64_t correlation_id, std::int64_t term, Instant end) {
    while (now() < end && wait_seconds(kRepeatPause_s)) {
        FULMAR_TRY(seen, status());
        if (auto bytes = take(correlation_id)) {
            FULMAR_TRY(outcome, Outcome::read(*std::move(bytes)));
            return std::optional(std::move(outcome));
        }
        if (seen->get<"term">() != term) {
            return std::optional<Outcome>();
        }
    }
    return no_outcome();
}

}  // namespace fulmar::cli
