#include "apps/fulmar/site/machine/zone_host.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "apps/fulmar/cluster/best_copy.h"
#include "apps/fulmar/cluster/held_applications.h"
#include "apps/fulmar/site/deploy/installed.h"
#include "apps/fulmar/site/machine/program_run.h"
#include "config/text.h"
#include "drivers/archive_runtime/directory_lock.h"
#include "drivers/cluster_file/cluster_file.h"
#include "raft/given_up_disks.h"

namespace fulmar::site {
namespace {

Result<HostLog> read_host_log(const std::string& dir) {
    FULMAR_TRY(copy, cli::find_best_copy(dir));
    const cli::Survivor& own = copy.log;
    if (own.own() == nullptr || raft::stands_for_given_up(*own.own())) {
        return fail(ErrorCode::kGeneric, "its log does not name it as a member");
    }
    FULMAR_TRY(end, cli::end_of_order(copy.folder, own));
    FULMAR_TRY(applications, cli::examine_applications(copy.folder, own));
    HostLog log{own.last_term, own.log_end, end.index, end.time_ns};
    log.is_older = copy.is_older;
    for (const cluster::Branch& branch : own.history.branches) {
        log.branch = branch.cause == cluster::BranchCause::kRecovered ? branch.position : 0;
    }
    for (const raft::Member& member : own.membership().members) {
        if (!raft::stands_for_given_up(member)) {
            (member.is_voter ? log.voters : log.learners).push_back(member.id);
            if (own.can_keep() && member.disk.is_set()) {
                log.keepable.push_back(member.id);
            }
        }
    }
    for (const cli::HeldApplication& each : applications) {
        if (each.is_lost) {
            log.lost_applications.push_back(each.name);
            log.can_start = log.can_start && !each.is_required;
        }
    }
    return log;
}

class HostOfMember {
  public:
    HostOfMember(Machine& machine, const std::string& cluster)
        : machine_(machine),
          unit_(Places{cluster}.member_unit()),
          settings_(Installed(machine, cluster).settings_of(unit_)),
          dir_(Installed(machine, cluster).moved_dir_of(unit_)) {
        dir_ = dir_.empty() ? data_dir_of(unit_, settings_) : dir_;
    }

    Result<ZoneHost> take(const TakeoverStep& step) {
        const auto id = config::parse_int32(settings_.text("id"));
        if (!id) {
            return fail(ErrorCode::kGeneric, "it has no member of the cluster " + step.cluster);
        }
        FULMAR_TRY_VOID(change(step));
        const cluster::DirectoryMarks found = marks();
        ZoneHost host{*id, settings_.text("zone"), settings_.text(fmt::format("members.{}", *id)), runs(),
            found.takeover};
        for (const auto& [member, zone] : found.zones) {
            if (config::to_lower(zone) != config::to_lower(host.zone)) {
                host.far_members.push_back(member);
            }
        }
        // A member that runs may remove a snapshot or a segment while it is read.
        for (int attempts = host.runs ? 4 : 1;
             attempts > 0 && !host.log && step.kind < TakeoverStep::Kind::kJoin; --attempts) {
            auto log = read_host_log(dir_);
            log ? void(host.log = *std::move(log)) : void(host.why_no_log = log.error().message);
        }
        return host;
    }

  private:
    [[nodiscard]] bool runs() const { return machine_.state_of(unit_).is_running; }
    [[nodiscard]] cluster::DirectoryMarks marks() const {
        const auto found = cli::read_marks(dir_);
        return found ? *found : cluster::DirectoryMarks{};
    }
    [[nodiscard]] std::string path_of(const cluster::TakeoverMark& mark) const {
        return dir_ + "/" + mark.name();
    }

    Status change(const TakeoverStep& step) {
        using enum TakeoverStep::Kind;
        switch (step.kind) {
            case kLook: return Done{};
            case kStop: return stop();
            case kMark: FULMAR_TRY_VOID(stop()); return put_mark(step.mark);
            case kRecover: return recover(step);
            case kJoin: FULMAR_TRY_VOID(marks().takeover ? go_back() : Done{}); break;
            case kAbort: FULMAR_TRY_VOID(remove_mark()); break;
            default:
                return fail(ErrorCode::kNotSupported,
                    "its Fulmar is too old for this step: install this release there");
        }
        return machine_.control(Control::kStart, unit_);
    }

    Status stop() {
        FULMAR_TRY_VOID(machine_.control(Control::kStop, unit_));
        FULMAR_TRY(lock, drivers::DirectoryLock::take(dir_));
        return cli::settle_directory(dir_);
    }

    Status put_mark(const cluster::TakeoverMark& mark) {
        if (const auto former = marks().takeover) {
            return *former == mark ? machine_.sync(dir_) : machine_.replace(path_of(*former), path_of(mark));
        }
        FULMAR_TRY_VOID(
            machine_.write_like(path_of(mark), "", dir_ + "/" + drivers::DirectoryLock::kFileName));
        return machine_.sync(dir_);
    }

    /// A member reads its marks only when it starts.
    Status remove_mark() {
        const auto mark = marks().takeover;
        FULMAR_TRY_VOID(mark ? stop() : Done{});
        return mark ? machine_.remove(path_of(*mark)) : Done{};
    }

    [[nodiscard]] Status recover(const TakeoverStep& step) const {
        Words words{own_program(), "cluster", "recover", dir_, "--give-up",
            step.lost.empty() ? "none" : fmt::format("{}", fmt::join(step.lost, ","))};
        if (!step.kept.empty()) {
            words.insert(words.end(), {"--keep", fmt::format("{}", fmt::join(step.kept, ","))});
        }
        const ProgramEnd end = run_program({.words = std::move(words), .timeout = {}});
        return end.status == 0 ? Status(Done{}) : fail(ErrorCode::kGeneric, end.reason());
    }

    /// The part of its log that is not usable may lie beyond the branch.
    Status go_back() {
        FULMAR_TRY_VOID(stop());
        FULMAR_TRY(lock, drivers::DirectoryLock::take(dir_));
        const auto copy = cli::find_best_copy(dir_);
        return copy && copy->is_older && copy->marks.takeover ? cli::go_back_to(dir_, *copy) : Done{};
    }

    Machine& machine_;
    const std::string unit_;
    const Settings settings_;
    std::string dir_;
};

}  // namespace

Result<ZoneHost> take_step(Machine& machine, const TakeoverStep& step) {
    FULMAR_TRY_VOID(drivers::check_name("a cluster's name", step.cluster));
    ZoneHost host;
    FULMAR_TRY_VOID(machine.locked(step.cluster, [&]() -> Status {
        FULMAR_TRY(found, HostOfMember(machine, step.cluster).take(step));
        host = std::move(found);
        return Done{};
    }));
    return host;
}

}  // namespace fulmar::site
