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
#include "cluster_member/member_counters.h"
#include "fulmar/sbe/encoder.h"
#include "sequencer/leader/operator_schema.h"

namespace fulmar::cli {

namespace {

/// A member that was started a moment ago has this long to make its directory.
constexpr double kMemberStart_s = 10;
/// The pause before a command is repeated, and between two looks at the leader.
constexpr double kRepeatPause_s = 0.02;
/// The leader says itself when replicas take too long, and its answer may take this much longer.
constexpr Duration kOutcomePatience = seconds(2);

Unexpected<Error> no_member_in(const std::string& dir) {
    return fail(ErrorCode::kGeneric,
        fmt::format(
            "no member answers in {}: give --dir the `driver-dir` of a running fulmar-node; if one runs there, it is stopped or busy in a service's handler",
            dir));
}

Unexpected<Error> no_outcome() {
    return fail(ErrorCode::kGeneric,
        stop_requested()
            ? "interrupted: the command may still be carried out"
            : "the leader has not answered in time, so the command may or may not have been carried "
              "out: look at the status, and give it again");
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

/// Returns the first status that names a leader. A command would get lost on its way to a dead one.
Result<MemberStatus> await_leader(OperatorLine& line, Instant end) {
    for (;;) {
        FULMAR_TRY(status, line.status());
        if (status->get<"leaderId">() >= 0) {
            return status;
        }
        if (line.now() > end || !wait_seconds(kRepeatPause_s)) {
            return fail(ErrorCode::kGeneric,
                fmt::format(
                    "there is no leader now: `fulmar cluster status --dir {}` says why; a new member may not "
                    "know the leader, so if another member leads, run this command on its host",
                    shell_word(line.dir())));
        }
    }
}

bool is_worth_repeating(const sbe::Decoder<cluster::OperatorAnswer>& outcome) {
    return outcome.get<"isTransient">().value_or(0) != 0;
}

Status status_of(const sbe::Decoder<cluster::OperatorAnswer>& outcome, std::string_view dir) {
    const std::string_view refusal = outcome.data<"refusal">();
    return refusal.empty() ? Status(Done{})
                           : fail(ErrorCode::kGeneric, config::with_directory(base::printable(refusal), dir));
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
    FULMAR_TRY(client, connect(common, verb));
    auto line = std::make_unique<OperatorLine>(std::move(client), timeout);
    FULMAR_TRY(
        answers, line->client_->add_subscription(cluster::kOperatorChannel, cluster::kOperatorAnswerStream));
    line->answers_ = std::move(answers);
    FULMAR_TRY(requests,
        line->client_->add_exclusive_publication(cluster::kOperatorChannel, cluster::kOperatorRequestStream));
    line->requests_ = std::move(requests);
    return line;
}

OperatorLine::OperatorLine(std::unique_ptr<Client> client, Duration timeout)
    : client_(std::move(client)), timeout_(timeout) {}

void OperatorLine::Keep::operator()(std::span<const std::byte> answer, const Header& /*header*/) const {
    if (const auto id = correlation_of(answer); id && line->asked_.contains(*id)) {
        line->asked_[*id].emplace(answer.begin(), answer.end());
    }
}

Status OperatorLine::send(std::int64_t correlation_id, std::span<const std::byte> request) {
    const Instant end = now() + timeout_;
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
    const Instant end = now() + timeout_;
    FULMAR_TRY_VOID(send(correlation_id, request));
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

Status OperatorLine::command(
    cluster::OperatorVerb verb, std::int32_t member, std::span<const std::byte> rest) {
    const Instant end = now() + timeout_;
    for (;;) {
        FULMAR_TRY(before, verb == cluster::OperatorVerb::kShutdown ? status() : await_leader(*this, end));
        FULMAR_TRY(bytes, ask_with(verb, member, with_author(rest)));
        FULMAR_TRY(outcome, Outcome::read(std::move(bytes)));
        Status done = status_of(*outcome, dir());
        // An older member only takes commands while it serves, and does not say whether to try again.
        const std::int32_t leader = before->get<"leaderId">();
        const bool is_older_and_idle =
            before->acting_version() < kHealthVersion && before->get<"isServing">() == 0;
        if (!done && is_older_and_idle && leader >= 0 && leader != before->get<"memberId">()) {
            return fail(ErrorCode::kGeneric,
                fmt::format(
                    "this member is of an older version, and does not lead: run the same command on the "
                    "machine of member {}, with its `driver-dir` as --dir",
                    leader));
        }
        if (done || !(is_older_and_idle || is_worth_repeating(*outcome)) || now() > end ||
            !wait_seconds(kRepeatPause_s)) {
            return done;
        }
    }
}

Status OperatorLine::command(sequencer::ControlVerb verb, std::string_view name, std::string_view replica) {
    const Instant end = now() + timeout_;
    std::vector<std::byte> buffer(
        sbe::encoded_length<sequencer::SequencerCommand> + name.size() + replica.size());
    for (;;) {
        FULMAR_TRY(before, await_leader(*this, end));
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
        FULMAR_TRY(outcome, await_outcome(correlation_id, before->get<"term">(), end + kOutcomePatience));
        const bool is_over = now() > end || stop_requested();
        if (outcome && (is_over || !is_worth_repeating(**outcome))) {
            return status_of(**outcome, dir());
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
