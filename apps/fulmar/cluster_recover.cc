// fulmar cluster recover: lets a cluster go on from one member that is left after a quorum of disks was lost.
#include <algorithm>
#include <filesystem>
#include <fmt/core.h>
#include <fmt/ranges.h>
#include <fstream>
#include <iterator>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "apps/fulmar/archive_directory.h"
#include "apps/fulmar/archive_storage.h"
#include "apps/fulmar/cluster_verbs.h"
#include "apps/fulmar/recording_file.h"
#include "archive/segment.h"
#include "cluster/membership_message.h"
#include "cluster/messages.h"
#include "cluster/snapshot_search.h"
#include "cluster/vote_file.h"
#include "cluster_log/log_opening.h"
#include "cluster_log/quorum_recovery.h"
#include "drivers/archive_runtime/directory_lock.h"
#include "fulmar/sbe/decoder.h"
#include "raft/given_up_disks.h"

namespace fulmar::cli {

namespace {

struct RecoverOptions {
    std::string dir;
    bool json = false;
    std::vector<raft::MemberId> given_up;
};

/// What a stopped member's directory says of it and of the cluster.
struct Survivor {
    cluster::Promise promise;
    archive::Recording log;
    std::int64_t log_end = 0;
    raft::Term last_term = 0;
    std::int64_t snapshot = 0;  ///< the position of the newest one; 0: none
    std::vector<raft::MembershipEntry> memberships;

    [[nodiscard]] const raft::Membership& membership() const { return memberships.back().membership; }
    [[nodiscard]] raft::Term next_term() const {
        return std::max(last_term, promise.state.term) + cluster::kRecoveryTermStep;
    }
};

Result<cluster::Promise> read_promise(const std::string& dir) {
    const std::string path = dir + "/" + std::string(cluster::kVoteFileName);
    std::ifstream file(path, std::ios::binary);
    const std::string text{std::istreambuf_iterator<char>(file), {}};
    const auto bytes = std::as_bytes(std::span(text));
    std::optional<cluster::Promise> latest;
    for (const std::size_t at : {std::size_t{0}, std::size_t{cluster::kVoteSlotSpacing}}) {
        const auto promise = at < bytes.size() ? cluster::decode_promise(bytes.subspan(at)) : std::nullopt;
        if (promise && (!latest || promise->sequence > latest->sequence)) {
            latest = promise;
        }
    }
    if (!latest) {
        return fail(ErrorCode::kGeneric,
            path + " cannot be read: " + std::string(kMemberAdvice) + ", of a member that has run");
    }
    return *latest;
}

Status read_newest_snapshot(const std::string& dir, Survivor& survivor) {
    FULMAR_TRY(storage, ArchiveStorage::open(dir, true));
    std::vector<std::int64_t> positions;
    for (const auto& entry : std::filesystem::directory_iterator(dir)) {
        if (const auto position = cluster::snapshot_position(entry.path().filename().string())) {
            positions.push_back(*position);
        }
    }
    std::sort(positions.begin(), positions.end());
    for (; !positions.empty() && survivor.snapshot == 0; positions.pop_back()) {
        cluster::SnapshotInput input(storage.hub(), cluster::snapshot_name(positions.back()));
        storage.run(input);
        if (!input.error()) {
            survivor.snapshot = input.head().position;
            survivor.last_term = input.head().term;
            survivor.memberships.push_back({input.head().position, input.head().membership});
        }
    }
    return Done{};
}

/// Behind the snapshot, as the member itself begins there.
Status read_log(const std::string& dir, Survivor& survivor) {
    FULMAR_TRY(directory, ArchiveDirectory::open(dir, kMemberAdvice));
    FULMAR_TRY(recordings, directory.select({}));
    if (recordings.empty()) {
        return fail(ErrorCode::kGeneric, dir + " holds no log: is it a member's directory?");
    }
    survivor.log = directory.catalog().at(recordings.front());
    survivor.log_end = directory.end_position(survivor.log);
    RecordingReader reader(
        [&](std::int64_t position, std::span<const std::byte> message) {
            if (position < survivor.snapshot) {
                return true;
            }
            if (auto membership = cluster::decode_membership(message)) {
                survivor.memberships.push_back({position, *std::move(membership)});
            } else if (const auto term = sbe::Decoder<cluster::NewLeadershipTermEvent>::decode(message)) {
                survivor.last_term = term->get<"leadershipTermId">();
            }
            return true;
        },
        [](std::int64_t position, const std::string& why) {
            fmt::print(stderr, "at {}: {}\n", position, why);
        });
    for (const SegmentFile& segment : directory.segments(survivor.log.id)) {
        if (segment.base + survivor.log.segment_file_length > survivor.snapshot) {
            FULMAR_TRY_VOID(reader.read(dir + "/" + archive::segment_name(survivor.log.id, segment.base)));
        }
    }
    return Done{};
}

Result<Survivor> examine(const std::string& dir) {
    Survivor survivor;
    FULMAR_TRY(promise, read_promise(dir));
    survivor.promise = promise;
    FULMAR_TRY_VOID(read_newest_snapshot(dir, survivor));
    FULMAR_TRY_VOID(read_log(dir, survivor));
    if (survivor.memberships.empty()) {
        return fail(ErrorCode::kGeneric,
            "the log names no members: the cluster has never had a leader, and can begin anew with empty directories");
    }
    return survivor;
}

/// All members but the one that is left.
std::vector<raft::MemberId> others(const Survivor& survivor) {
    std::vector<raft::MemberId> ids;
    for (const raft::Member& member : survivor.membership().members) {
        if (member.disk != survivor.promise.disk && !raft::stands_for_given_up(member)) {
            ids.push_back(member.id);
        }
    }
    std::sort(ids.begin(), ids.end());
    return ids;
}

nlohmann::ordered_json json_of(
    const Survivor& survivor, raft::MemberId own, raft::Term term, bool is_changed) {
    nlohmann::ordered_json members = nlohmann::ordered_json::array();
    for (const raft::Member& member : survivor.membership().members) {
        if (!raft::stands_for_given_up(member)) {
            members.push_back({{"id", member.id}, {"voter", member.is_voter},
                {"disk", fmt::format("{:016x}{:016x}", member.disk.high, member.disk.low)},
                {"given_up", member.id != own}});
        }
    }
    return {{"member", own}, {"log_begin", survivor.log.start_position}, {"log_end", survivor.log_end},
        {"last_term", survivor.last_term}, {"snapshot", survivor.snapshot}, {"members", std::move(members)},
        {"lost_behind", survivor.log_end}, {"next_term", term}, {"changed", is_changed}};
}

void print_plan(const Survivor& survivor, raft::MemberId own, const std::string& dir) {
    const std::vector<raft::MemberId> lost = others(survivor);
    fmt::print("{} is of member {}: its log goes from {} to {}, the last leadership term in it is {}\n", dir,
        own, survivor.log.start_position, survivor.log_end, survivor.last_term);
    for (const raft::Member& member : survivor.membership().members) {
        if (!raft::stands_for_given_up(member)) {
            fmt::print("  member {:<3} {:<7} disk {:016x}{:016x} {}\n", member.id,
                member.is_voter ? "voter" : "learner", member.disk.high, member.disk.low,
                member.id == own ? "goes on alone" : "is given up");
        }
    }
    fmt::print(
        "If the cluster goes on from here:\n"
        "  what clients were told of commands behind position {} is lost\n"
        "  all that this log holds counts, from position {} on also what no client was told of\n"
        "  term {} begins, in which member {} is the only voter\n"
        "  the disks of members {} are refused for ever: each member needs an empty directory\n",
        survivor.log_end, survivor.snapshot, survivor.next_term(), own, fmt::join(lost, ", "));
}

void print_next_steps(const Survivor& survivor, raft::MemberId own) {
    fmt::print(
        "Done. Start member {}, which leads alone. Then, for each of members {}: empty its directory, start "
        "it, and tell member {} with `fulmar cluster replace`.\n",
        own, fmt::join(others(survivor), ", "), own);
}

/// As the log was made.
cluster::LogOptions options_of(const archive::Recording& log) {
    cluster::LogOptions options;
    options.stream_id = log.stream_id;
    options.term_length = log.term_buffer_length;
    options.mtu = log.mtu_length;
    options.segment_length = log.segment_file_length;
    return options;
}

/// Returns the term that begins.
Result<raft::Term> change(const std::string& dir, const Survivor& survivor) {
    FULMAR_TRY(storage, ArchiveStorage::open(dir, false));
    const std::int64_t epoch_ms = drivers::SystemClock().epoch_ms();
    cluster::SnapshotSearch search(
        storage.hub(), [](const Error& error) { (void)report("cluster recover", error); });
    storage.run(search);
    if (search.error()) {
        return Unexpected{*search.error()};
    }
    // The disk has its name: no other is drawn.
    cluster::LogOpening::Subject subject{.options = options_of(survivor.log),
        .begin = {},
        .fresh_disk = survivor.promise.disk,
        .epoch_ms = epoch_ms};
    if (const auto& snapshot = search.newest()) {
        subject.begin = {snapshot->position, snapshot->term, snapshot->membership};
    }
    cluster::LogOpening opening(storage.hub(), std::move(subject));
    storage.run(opening);
    if (opening.error()) {
        return Unexpected{*opening.error()};
    }
    cluster::QuorumRecovery recovery(opening.take_store(), opening, epoch_ms);
    storage.run(recovery);
    if (recovery.error()) {
        return Unexpected{*recovery.error()};
    }
    return recovery.term();
}

Status recover(const RecoverOptions& options) {
    FULMAR_TRY_VOID(read_promise(options.dir));  // before a file is made in somebody else's directory
    FULMAR_TRY(lock, drivers::DirectoryLock::take(options.dir));
    FULMAR_TRY(survivor, examine(options.dir));
    FULMAR_TRY(next, cluster::surviving_membership(survivor.memberships, survivor.promise.disk));
    const raft::MemberId own = next.members.front().id;
    const std::vector<raft::MemberId> lost = others(survivor);
    std::vector<raft::MemberId> named = options.given_up;
    std::sort(named.begin(), named.end());
    if (!named.empty() && named != lost) {
        return fail(ErrorCode::kGeneric,
            fmt::format(
                "--give-up names members {}, and going on from member {} gives up {}: nothing was changed",
                fmt::join(named, ","), own, fmt::join(lost, ",")));
    }
    if (!options.json) {
        print_plan(survivor, own, options.dir);
    }
    raft::Term term = survivor.next_term();
    if (!named.empty()) {
        FULMAR_TRY(begun, change(options.dir, survivor));
        term = begun;
    }
    if (options.json) {
        print_json(json_of(survivor, own, term, !named.empty()));
    } else if (!named.empty()) {
        print_next_steps(survivor, own);
    } else {
        fmt::print(
            "Nothing was changed. Where several members are left, go on from the one with the highest term "
            "and, among these, the longest log. To do it: fulmar cluster recover {} --give-up {}\n",
            options.dir, fmt::join(lost, ","));
    }
    return Done{};
}

}  // namespace

Run add_cluster_recover(CLI::App& cluster) {
    auto options = std::make_shared<RecoverOptions>();
    auto* verb = cluster.add_subcommand(
        "recover", "go on from one stopped member when a quorum of the cluster's disks is lost for good");
    add_member_directory(*verb, options->dir, options->json);
    verb->add_option("--give-up", options->given_up,
            "do it: the ids of all other members, whose disks are refused from then on, as 0,2")
        ->delimiter(',')
        ->check(CLI::NonNegativeNumber);
    verb->footer(
        "Without --give-up it changes nothing, and says what would be lost. Make sure first that the other disks\n"
        "are lost, and that nobody starts members with them: a quorum of them would go on as a cluster of its own.");
    return [options] {
        const Status done = recover(*options);
        return done ? kExitPass : report("cluster recover", done.error());
    };
}

}  // namespace fulmar::cli
