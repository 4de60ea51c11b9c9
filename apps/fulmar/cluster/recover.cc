// fulmar cluster recover: lets a cluster go on from one member that is left after a quorum of disks was lost,
// or after a quorum has restarted under durability `memory`. Other members that are left may be kept.
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <random>
#include <string>
#include <string_view>
#include <vector>

#include "apps/fulmar/archive_storage.h"
#include "apps/fulmar/cluster/best_copy.h"
#include "apps/fulmar/cluster/held_applications.h"
#include "apps/fulmar/cluster/member_line.h"
#include "apps/fulmar/cluster_verbs.h"
#include "base/utc_text.h"
#include "cluster/export_advice.h"
#include "cluster_log/quorum_recovery.h"
#include "drivers/archive_runtime/directory_lock.h"
#include "drivers/flags/number_flags.h"
#include "raft/given_up_disks.h"

namespace fulmar::cli {

namespace {

struct RecoverOptions {
    std::string dir;
    bool json = false;
    std::vector<raft::MemberId> given_up;
    std::vector<raft::MemberId> kept;
};

/// What becomes of the members of the survivor's last membership.
struct MemberFates {
    raft::MemberId own = raft::kNobody;
    std::vector<raft::MemberId> kept;
    std::vector<raft::MemberId> lost;

    [[nodiscard]] bool keeps(raft::MemberId member) const { return std::ranges::count(kept, member) > 0; }
    [[nodiscard]] bool gives_up(raft::MemberId member) const { return member != own && !keeps(member); }
};

MemberFates fates_of(const Survivor& survivor, const raft::Membership& next) {
    MemberFates fates{.own = next.members.front().id, .kept = {}, .lost = {}};
    for (const raft::Member& member : survivor.membership().members) {
        if (member.id != fates.own && !raft::stands_for_given_up(member)) {
            (next.find(member.id) != nullptr ? fates.kept : fates.lost).push_back(member.id);
        }
    }
    std::ranges::sort(fates.kept);
    std::ranges::sort(fates.lost);
    return fates;
}

/// Returns the other members of a standby's zone. Members of older releases have noted no zones, so all
/// learners count then.
std::vector<raft::MemberId> neighbours_of(const BestCopy& copy) {
    const raft::Member* own = copy.log.own();
    std::vector<raft::MemberId> ids;
    if (own == nullptr || !copy.log.can_keep()) {
        return ids;
    }
    auto zones = copy.marks.zones;
    bool has_other_zone = false;
    for (const raft::Member& other : copy.log.membership().members) {
        if (&other == own || raft::stands_for_given_up(other) || !other.disk.is_set()) {
            continue;
        }
        const bool is_known = !zones[own->id].empty() && !zones[other.id].empty();
        const bool is_near = is_known ? zones[own->id] == zones[other.id] : !own->is_voter && !other.is_voter;
        is_near ? ids.push_back(other.id) : void(has_other_zone = true);
    }
    return has_other_zone ? ids : std::vector<raft::MemberId>();
}

/// As --give-up takes them.
std::string list_of(const std::vector<raft::MemberId>& ids) {
    return ids.empty() ? "none" : fmt::format("{}", fmt::join(ids, ","));
}

/// Takes an id, or `none`, which becomes raft::kNobody.
CLI::Validator id_or_none() {
    const auto check = [](std::string& text) {
        if (text != "none") {
            return drivers::non_negative()(text);
        }
        text = std::to_string(raft::kNobody);
        return std::string();
    };
    return {check, "ID|none"};
}

bool ran_in_memory(const Survivor& survivor) {
    return survivor.promise.owner != raft::kNobody;
}

nlohmann::ordered_json json_of(const cluster::HistoryId& id) {
    return id.is_set() ? nlohmann::ordered_json(to_string(id)) : nullptr;
}

/// `done` is empty if nothing was changed.
nlohmann::ordered_json json_of(
    const Survivor& survivor, const MemberFates& fates, const std::optional<cluster::BranchPlan>& done) {
    nlohmann::ordered_json members = nlohmann::ordered_json::array();
    for (const raft::Member& member : survivor.membership().members) {
        if (!raft::stands_for_given_up(member)) {
            members.push_back({{"id", member.id}, {"voter", member.is_voter},
                {"disk", fmt::format("{:016x}{:016x}", member.disk.high, member.disk.low)},
                {"given_up", fates.gives_up(member.id)}});
        }
    }
    return {{"member", fates.own}, {"log_begin", survivor.log.start_position}, {"log_end", survivor.log_end},
        {"last_term", survivor.last_term}, {"snapshot", survivor.snapshot}, {"members", std::move(members)},
        {"lost_behind", survivor.log_end}, {"frames_end", survivor.frames_end},
        {"ring_bytes", survivor.ring.bytes.size()},
        {"next_term", done ? done->term : survivor.least_next_term()}, {"changed", done.has_value()},
        {"level", static_cast<int>(survivor.history.level)}, {"history", json_of(survivor.history.id())},
        {"next_history", json_of(done ? done->history : cluster::HistoryId{})},
        {"in_memory", ran_in_memory(survivor)}, {"kept", fates.kept}};
}

void print_plan(
    const Survivor& survivor, const MemberFates& fates, const std::string& dir, const sequencer::Place& cut) {
    const raft::MemberId own = fates.own;
    const std::vector<raft::MemberId>& lost = fates.lost;
    fmt::print("{} belongs to member {}: its log goes from {} to {}, and its last leadership term is {}\n",
        dir, own, survivor.log.start_position, survivor.log_end, survivor.last_term);
    if (survivor.frames_end > survivor.log_end) {
        fmt::print(
            "The files go on to {}, but that part is incomplete or has no checksums, and does not count: it was being "
            "written when the member died, or when this copy was made.\n",
            survivor.frames_end);
    }
    for (const raft::Member& member : survivor.membership().members) {
        if (!raft::stands_for_given_up(member)) {
            const std::string_view fate = fates.keeps(member.id) ? "is kept" : "is given up";
            fmt::print("  member {:<3} {:<7} disk {:016x}{:016x} {}\n", member.id,
                member.is_voter ? "voter" : "learner", member.disk.high, member.disk.low,
                member.id == own ? "goes on alone" : fate);
        }
    }
    if (ran_in_memory(survivor)) {
        fmt::print(
            "The member ran with durability `memory`. Its log has all that it received if it ended in order. After "
            "a crash or a power cut, the log may lack acknowledged commands.\n");
    }
    fmt::print(
        "If the cluster goes on from here:\n"
        "  the log is cut after {} of {}\n"
        "  commands after position {} are lost, even if they were acknowledged\n"
        "  all commands in this log count as committed, even unacknowledged ones after position {}\n"
        "  a term of at least {} begins, in which member {} is the only voter\n",
        cut.index > 0 ? fmt::format("index {}", cut.index) : "its entry", base::utc_text(cut.time_ns),
        survivor.log_end, survivor.snapshot, survivor.least_next_term(), own);
    if (!fates.kept.empty()) {
        fmt::print(
            "  members {} keep their directories and become voters, unless they have a higher term or a longer log\n",
            fmt::join(fates.kept, ", "));
    }
    if (!lost.empty()) {
        fmt::print(
            "  the disks of members {} are {}: if one is still there, {}give its member an empty directory\n",
            fmt::join(lost, ", "), ran_in_memory(survivor) ? "given up" : "refused for ever",
            cluster::export_first(cut.position));
    }
    if (survivor.history.id().is_set()) {
        fmt::print(
            "  a new history branches from history {}, and a sequencer's readers that are ahead of it are told so\n",
            to_string(survivor.history.id()));
    } else {
        fmt::print(
            "  a cluster at level 1 cannot tell a sequencer's readers: stop them first, and empty their snapshot "
            "folders\n");
    }
}

Result<std::vector<std::string>> lost_applications(const std::string& dir, const Survivor& survivor) {
    FULMAR_TRY(applications, examine_applications(dir, survivor));
    std::vector<std::string> names;
    for (const HeldApplication& application : applications) {
        if (application.is_lost) {
            names.push_back(application.name);
        }
    }
    return names;
}

void print_takeover_steps(const Survivor& survivor, const MemberFates& fates) {
    fmt::print(
        "Done. Keep the members that were given up stopped or cut off until members {1} have the new term.\n"
        "Start member {0}, which leads alone. Then start members {1} with their directories, and the leader makes "
        "them voters. `fulmar cluster status` names any that needs `fulmar cluster replace` instead.\n"
        "Replicas with --standby-until-vote begin to write by themselves. Those with --standby need "
        "`fulmar sequencer promote`.\n",
        fates.own, fmt::join(fates.kept, ", "));
    if (!fates.lost.empty()) {
        fmt::print(
            "To bring members {} back as learners, stop them all. For each ID: {}empty that member's directory, "
            "start it, and run `fulmar cluster add ID ADDRESS`.\n",
            fmt::join(fates.lost, ", "), cluster::export_first(survivor.log_end));
    }
}

void print_next_steps(const Survivor& survivor, const MemberFates& fates, const cluster::BranchPlan& done) {
    const raft::MemberId own = fates.own;
    fmt::print("Term {} has begun{}.\n", done.term,
        done.history.is_set() ? ", and history " + to_string(done.history) : "");
    if (!fates.kept.empty()) {
        return print_takeover_steps(survivor, fates);
    }
    if (fates.lost.empty()) {
        fmt::print("Done. Start member {}, which leads alone.\n", own);
        return;
    }
    const bool was_standby = survivor.own() != nullptr && !survivor.own()->is_voter;
    fmt::print(
        "Done. Start member {0}, which leads alone. For each ID of {1}: {2}empty that member's directory, start "
        "it, and run `fulmar cluster replace ID --dir DRIVER-DIR` with the `driver-dir` of member {0}.\n{3}",
        own, fmt::join(fates.lost, ", "), cluster::export_first(survivor.log_end),
        was_standby
            ? "A deploy or `fulmar cluster add` brings one of another zone back without a vote instead.\n"
            : "");
}

void print_command(const Survivor& survivor, const MemberFates& fates, const std::string& dir) {
    fmt::print(
        "Nothing was changed. Where several members are left, go on from the one with the highest term "
        "and, among these, the longest log. To do it, run `fulmar cluster recover {} --give-up {}{}`\n",
        shell_word(dir), list_of(fates.lost), fates.kept.empty() ? "" : " --keep " + list_of(fates.kept));
    if (fates.kept.empty() && fates.lost.size() > 1 && survivor.can_keep()) {
        fmt::print(
            "Name other members that are left in --keep instead of --give-up, and they keep their logs.\n");
    }
}

cluster::RecoveryDraw draw_recovery() {
    std::random_device device;
    std::uniform_int_distribution<std::uint64_t> nonzero(1);
    return {.term = nonzero(device), .history = {nonzero(device), nonzero(device)}};
}

/// Returns what was appended to the log.
Result<cluster::BranchPlan> change(const std::string& dir, const BestCopy& copy, const MemberFates& fates) {
    FULMAR_TRY(storage, ArchiveStorage::open(dir, false));
    FULMAR_TRY(opening, open_copy(storage, copy));
    Result<cluster::BranchPlan> plan =
        cluster::plan_recovery(*opening, draw_recovery(), drivers::SystemClock().epoch_ms(), fates.kept);
    cluster::LogBranching branching(opening->take_store(), plan);
    storage.run(branching);
    if (branching.error()) {
        return Unexpected{*branching.error()};
    }
    return plan;
}

void print_going_back(const std::string& dir, const MemberFates& fates, bool is_meant) {
    const auto whole = examine_survivor(dir);
    fmt::print("  a newer part of the log is removed, because {}\n",
        whole ? "the member was catching up and lacks the snapshots for it" : whole.error().message);
    if (!is_meant) {
        fmt::print("  export that first by `fulmar sequencer log --member-dir {} --json`\n", shell_word(dir));
    }
    if (!is_meant && !fates.kept.empty()) {
        fmt::print(
            "  a kept member that has such a part too is refused: `fulmar cluster takeover` keeps it\n");
    }
}

Status recover(const RecoverOptions& options) {
    FULMAR_TRY_VOID(read_promise(options.dir));  // before a file is made in somebody else's directory
    FULMAR_TRY(lock, drivers::DirectoryLock::take(options.dir));
    FULMAR_TRY_VOID(settle_directory(options.dir));
    FULMAR_TRY(copy, find_best_copy(options.dir));
    const Survivor& survivor = copy.log;
    const bool proposes = options.given_up.empty() && options.kept.empty() && !options.json;
    const std::vector<raft::MemberId> kept = proposes ? neighbours_of(copy) : options.kept;
    FULMAR_TRY(next,
        cluster::surviving_membership(survivor.memberships, survivor.promise, survivor.last_term, kept));
    FULMAR_TRY_VOID(cluster::check_level_keeps(survivor.history.level, kept));
    const MemberFates fates = fates_of(survivor, next);
    std::vector<raft::MemberId> named = options.given_up;
    const bool is_meant = !named.empty();
    std::erase(named, raft::kNobody);
    std::sort(named.begin(), named.end());
    if (is_meant && named != fates.lost) {
        return fail(ErrorCode::kGeneric,
            fmt::format(
                "--give-up names members {}, and going on from member {}{} gives up {}: nothing was changed; name each other member in --give-up, or in --keep if its disk is sound",
                list_of(named), fates.own, fates.kept.empty() ? "" : " with --keep " + list_of(fates.kept),
                list_of(fates.lost)));
    }
    FULMAR_TRY(stateless, lost_applications(copy.folder, survivor));
    const auto end = end_of_order(copy.folder, survivor);
    if (!end) {
        fmt::print(stderr, "warning: the cut's index is unknown, because {}\n", end.error().message);
    }
    const auto cut = end ? *end : sequencer::Place{.position = survivor.log_end, .time_ns = survivor.time_ns};
    if (!options.json) {
        print_plan(survivor, fates, options.dir, cut);
        if (copy.is_older) {
            print_going_back(options.dir, fates, is_meant);
        }
        for (const std::string& name : stateless) {
            fmt::print(
                "  the application {} cannot start, because this directory has no usable snapshot of it: copy the "
                "files application-*.snapshot here from another member, or restore the backup instead\n",
                shell_word(name));
        }
    }
    std::optional<cluster::BranchPlan> done;
    if (is_meant) {
        FULMAR_TRY(begun, change(options.dir, copy, fates));
        done = std::move(begun);
    }
    if (options.json) {
        nlohmann::ordered_json result = json_of(survivor, fates, done);
        result["lost_applications"] = stateless;
        result["removes_newer_log"] = copy.is_older;
        result["last_index"] = cut.index > 0 ? nlohmann::ordered_json(cut.index) : nullptr;
        result["last_time"] = base::utc_text(cut.time_ns);
        result["last_time_ns"] = cut.time_ns;
        print_json(result);
    } else if (done) {
        print_next_steps(survivor, fates, *done);
    } else {
        print_command(survivor, fates, options.dir);
    }
    return Done{};
}

}  // namespace

Run add_cluster_recover(CLI::App& cluster) {
    auto options = std::make_shared<RecoverOptions>();
    auto* verb = cluster.add_subcommand("recover",
        "restart the cluster from one stopped member when a quorum of the cluster's disks is lost for "
        "good, or a quorum has restarted under durability `memory`");
    add_member_directory(*verb, options->dir, options->json);
    verb->add_option("--give-up", options->given_up,
            "carry out the recovery: the ids of all other members that are not kept, such as 0,2, or `none` if there is no "
            "other; their disks are refused from then on")
        ->delimiter(',')
        ->transform(id_or_none());
    verb->add_option("--keep", options->kept,
            "the ids of other members that are left, such as 4,5; they keep their logs, and become voters")
        ->delimiter(',')
        ->check(drivers::non_negative());
    verb->footer(
        "Without --give-up it changes nothing, and says what would be lost. Make sure first that the other disks\n"
        "are lost, and that nobody starts members with them: a quorum of them serves until it hears the recovered member.");
    return [options] {
        const Status done = recover(*options);
        return done ? kExitPass : report("cluster recover", done.error());
    };
}

}  // namespace fulmar::cli
