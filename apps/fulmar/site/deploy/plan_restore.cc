// A restore replaces named histories by another one. Old and restored members never both have a quorum.
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <span>

#include "apps/fulmar/site/deploy/plan.h"
#include "apps/fulmar/site/plant.h"

namespace fulmar::site {
namespace {

enum class Holding : std::uint8_t { kNothing, kOld, kNew, kThird };

/// A member that began empty passes through the old history while it catches up. Its log does not name it
/// then.
Holding holding_of(const LogFacts& log, const Restore& restore) {
    return contains(log.histories, restore.history)           ? Holding::kNew
           : !log.member || log.histories.empty()             ? Holding::kNothing
           : contains(restore.replaces, log.histories.back()) ? Holding::kOld
                                                              : Holding::kThird;
}

std::string third_history(const Target& target, const Part& host) {
    return fmt::format(
        "{} has the history {}, which the restore neither brings nor replaces: stop its member, move {} aside, and deploy again",
        target.machine, target.found().log.histories.back(), host.services.front().data_dir);
}

void plan_stop(const Situation& now, const Target& target, const Service& member, Plan& plan) {
    const UnitState& state = target.facts_of(member).state;
    if (state.is_running || state.is_enabled) {
        plan.add(now, target, Step::Kind::kStop, "stop " + member.unit, member.with_only({})).needs_look =
            true;
    }
}

void plan_set_aside(const Situation& now, const Target& target, const Service& member,
    const std::string& history, Plan& plan) {
    constexpr std::size_t kHistoryDigits = 12;
    if (target.found().log.has_files) {
        const std::string name = fmt::format("{}.before-{}",
            std::filesystem::path(member.data_dir).filename().string(), history.substr(0, kHistoryDigits));
        plan.add(now, target, Step::Kind::kSetAside, fmt::format("keep {} as {}", member.data_dir, name),
                member.with_only({}))
            .step.name = name;
    }
}

void plan_note(Plan& plan, std::string text, std::optional<Restore> restore) {
    plan.steps.push_back({.text = std::move(text),
        .action = Planned::Action::kNoteRestore,
        .needs_look = true,
        .restore = std::move(restore)});
}

class Placing {
  public:
    Placing(const Situation& now, const Copies& copies, Plan& plan)
        : now_(now), copies_(copies), plan_(plan) {
        for (const Part& part : now.wanted.parts) {
            if (const Target* const target = part.member ? now.target_of(*part.member) : nullptr) {
                hosts_.emplace_back(&part, target);
            }
        }
    }

    void plan() {
        for (const auto& [part, target] : hosts_) {
            if (const auto& moved = target->found().log.moved_to) {
                plan_.refusals.push_back(fmt::format(
                    "FULMAR_NODE_DIR on {} names {}, where a restore would not put the log: set `dir` in site.toml instead",
                    target->machine, *moved));
            }
        }
        note_what_is_replaced();
        if (std::ranges::none_of(hosts_, [this](const Host& host) { return has_started(host); })) {
            check_copies();
            check_quorums();
            replace_logs();
        }
        if (!now_.wanted.is_whole_site) {
            plan_.notes.emplace_back(
                "Remove the folders `restored` once the members run, since no member may get its copy twice");
            return;
        }
        restore_.is_placed = true;
        for (const Part& part : now_.wanted.parts) {
            const Target* const target = part.member ? now_.target_of(*part.member) : nullptr;
            const bool has_it =
                target != nullptr && holding_of(target->found().log, restore_) == Holding::kNew;
            restore_.waiting.insert(restore_.waiting.end(), part.member && !has_it ? 1 : 0, part.name);
        }
        plan_note(plan_, "take the restored logs out of the folder, and let the members start", restore_);
        plan_.steps.back().awaits.emplace_back();
    }

  private:
    using Host = std::pair<const Part*, const Target*>;

    [[nodiscard]] Holding holding(const Host& host) const {
        return holding_of(host.second->found().log, restore_);
    }
    [[nodiscard]] bool is_gone(int id) const {
        const Part* const part = now_.wanted.part(host_folder(id));
        return !FULMAR_SITE_PLANTED(kRestoreNeedsAll) &&
               (part != nullptr ? part->state == Part::State::kDenied
                                : std::ranges::count(now_.wanted.removed_members, id) > 0);
    }
    [[nodiscard]] bool gets_copy(const Part& part) const {
        return contains(copies_.parts, part.name) && part.state == Part::State::kSound;
    }

    /// From its first election on, another copy would have forgotten what its member has promised.
    [[nodiscard]] bool has_started(const Host& host) const {
        const auto& [part, target] = host;
        return !FULMAR_SITE_PLANTED(kSecondCopy) && holding(host) == Holding::kNew &&
               (target->found().log.term > copies_.log.term ||
                   (!now_.wanted.is_whole_site && target->runs(part->services.front().unit)));
    }

    /// The logs that are replaced lie on one line of histories.
    void note_what_is_replaced() {
        const std::optional<Restore>& noted = now_.wanted.restore;
        restore_ = {copies_.log.histories.back()};
        if (noted && noted->history == restore_.history) {
            restore_.replaces = noted->replaces;
            return;
        }
        Words longest;
        for (const Host& host : hosts_) {
            const Words& own = host.second->found().log.histories;
            longest = holding(host) == Holding::kThird && own.size() > longest.size() ? own : longest;
        }
        std::set<std::string> all(longest.begin(), longest.end());
        all.insert(copies_.log.histories.begin(), copies_.log.histories.end() - 1);
        if (noted) {
            all.insert(noted->history);
            all.insert(noted->replaces.begin(), noted->replaces.end());
        }
        restore_.replaces.assign(all.begin(), all.end());
        if (now_.wanted.is_whole_site) {
            plan_note(plan_,
                fmt::format("replace {} by the history {}",
                    longest.empty() ? "nothing" : "the history " + longest.back(), restore_.history),
                restore_);
        }
    }

    void check_copies() {
        for (const std::string& build : now_.options.waits ? copies_.log.active_builds : Words()) {
            if (now_.wanted.lacks_build(build)) {
                plan_.refusals.push_back(fmt::format(
                    "{} is active in the restored log, and the site has no such build: add it by `fulmar site application`, or if a newer one can act as it, deploy with --no-wait",
                    build));
            }
        }
        for (const Host& host : hosts_) {
            if (holding(host) == Holding::kThird && host.first->state != Part::State::kDenied) {
                plan_.refusals.push_back(third_history(*host.second, *host.first));
            }
        }
        for (const Part& part :
            now_.wanted.is_whole_site ? std::span(now_.wanted.parts) : std::span<const Part>()) {
            const bool is_voter =
                part.member && (!part.is_learner || std::ranges::count(copies_.log.voters, *part.member) > 0);
            if (is_voter && !contains(copies_.parts, part.name) && !is_gone(*part.member)) {
                plan_.refusals.push_back(fmt::format(
                    "{0} votes, and has no folder `restored`: remove the others, and restore all voters in one run, or if it is gone, run `fulmar site remove` for {0}",
                    part.name));
            }
        }
    }

    void check_quorums() {
        if (!now_.wanted.is_whole_site) {
            return;
        }
        std::set<std::vector<int>> old_voters;
        std::vector<int> noted;
        for (const Part& part : now_.wanted.parts) {
            noted.insert(noted.end(), part.member && !part.is_learner ? 1 : 0, part.member.value_or(0));
        }
        old_voters.insert(noted);
        std::size_t ready = 0;
        for (const Host& host : hosts_) {
            old_voters.insert(holding(host) == Holding::kOld ? host.second->found().log.voters : noted);
            ready += gets_copy(*host.first) ? 1 : 0;
        }
        for (const std::vector<int>& voters : old_voters) {
            std::vector<int> away = voters;
            std::erase_if(away, [&](int id) { return now_.target_of(id) != nullptr || is_gone(id); });
            if (2 * away.size() > voters.size() && !FULMAR_SITE_PLANTED(kOldQuorumLeft)) {
                plan_.refusals.push_back(fmt::format(
                    "the old members {} do not answer, and could serve beside the restored ones: bring their hosts back, or declare them gone by `fulmar site remove`",
                    fmt::join(away, ", ")));
                return;
            }
        }
        if (2 * ready <= copies_.log.voters.size()) {
            plan_.refusals.push_back(fmt::format(
                "only {} of the {} restored voters can be installed, which is no quorum: bring their hosts back, or restore onto fewer",
                ready, copies_.log.voters.size()));
        }
    }

    void replace_logs() {
        for (const auto& [part, target] : hosts_) {
            plan_stop(now_, *target, part->services.front(), plan_);
        }
        const std::string unit = Places{now_.wanted.cluster}.member_unit();
        for (const Target& target : now_.targets) {
            if (target.answers() && now_.host_on(target) == nullptr && target.runs(unit) &&
                !contains(plan_.skipped, target.machine)) {
                plan_.add(now_, target, Step::Kind::kStop, "stop " + unit, {Service::Kind::kMember, unit});
            }
        }
        for (const Host& host : hosts_) {
            const auto& [part, target] = host;
            if (holding(host) == Holding::kNew || part->state != Part::State::kSound) {
                continue;
            }
            const Service member = part->services.front().with_only({});
            plan_set_aside(now_, *target, member, restore_.history, plan_);
            if (gets_copy(*part)) {
                Planned& sending = plan_.add(now_, *target, Step::Kind::kBeginLog,
                    "put the restored log into " + member.data_dir, member);
                sending.action = Planned::Action::kSendLog;
                sending.part = part->name;
            }
        }
    }

    const Situation& now_;
    const Copies& copies_;
    Plan& plan_;
    std::vector<Host> hosts_;  // those that answer
    Restore restore_;
};

/// Returns whether a member that had not joined the old cluster yet has a part of its log, and is not heard
/// for that.
bool was_catching_up(const Situation& now, const LogFacts& log, int member) {
    return now.cluster && now.wanted.restore && !log.histories.empty() &&
           contains(now.wanted.restore->replaces, log.histories.back()) &&
           now.presence_of(member) == ClusterView::Presence::kAway;
}

/// The operator has removed the copies before they were all in place.
void plan_going_back(const Situation& now, const Restore& restore, Plan& plan) {
    for (const Target& target : now.targets) {
        const Part* const host = target.answers() ? now.host_on(target) : nullptr;
        if (host != nullptr && holding_of(target.found().log, restore) == Holding::kNew) {
            plan.refusals.push_back(fmt::format(
                "{} has its restored log already, and the folders `restored` are gone: restore again, or put its former log back in place of {}",
                target.machine, host->services.front().data_dir));
        }
    }
    plan_note(plan, "give the restore up", std::nullopt);
}

}  // namespace

bool plan_restore(const Situation& now, Plan& plan) {
    const std::optional<Restore>& restore = now.wanted.restore;
    if (now.wanted.copies) {
        if (!now.options.part.empty() && now.wanted.is_whole_site) {
            plan.refusals.emplace_back(
                "a restore is waiting, and needs all members: deploy without a folder");
        }
        const std::size_t steps = plan.steps.size();
        Placing(now, *now.wanted.copies, plan).plan();
        return plan.steps.size() == steps;
    }
    if (restore && !restore->is_placed) {
        plan_going_back(now, *restore, plan);
        return false;
    }
    for (const Target& target : restore ? std::span(now.targets) : std::span<const Target>()) {
        const Part* const host = target.answers() ? now.host_on(target) : nullptr;
        if (host == nullptr || !contains(restore->waiting, host->name) ||
            host->state != Part::State::kSound || !now.is_in_scope(host->name)) {
            continue;
        }
        if (const Holding holding = holding_of(target.found().log, *restore); holding == Holding::kThird) {
            plan.failures.push_back(third_history(target, *host));
            plan.skipped.push_back(target.machine);
        } else if (holding == Holding::kOld || was_catching_up(now, target.found().log, *host->member)) {
            plan_stop(now, target, host->services.front(), plan);
            plan_set_aside(now, target, host->services.front(), restore->history, plan);
        }
    }
    return true;
}

void plan_rejoining(const Situation& now, Plan& plan) {
    if (!now.wanted.restore || !now.wanted.restore->is_placed) {
        return;
    }
    Restore rest = *now.wanted.restore;
    for (const std::string& name : now.wanted.restore->waiting) {
        const Part* const host = now.wanted.part(name);
        const int id = host != nullptr ? host->member.value_or(0) : 0;
        const Target* const target = host != nullptr ? now.target_of(id) : nullptr;
        const bool is_listed = now.cluster && now.cluster->member(id) != nullptr;
        const ClusterView::Presence presence = now.presence_of(id);
        const bool is_gone = host == nullptr || host->state == Part::State::kDenied;
        if (!is_gone && (target == nullptr || contains(plan.skipped, target->machine) ||
                            host->state != Part::State::kSound || !now.is_in_scope(name) ||
                            now.has_former_member(*target))) {
            continue;
        }
        if (is_gone || (presence >= ClusterView::Presence::kCatchingUp &&
                           holding_of(target->found().log, rest) != Holding::kOld)) {
            std::erase(rest.waiting, name);
        } else {
            const bool is_added = now.cluster ? !is_listed : host->is_learner;
            const Target& contact = now.contact() != nullptr ? *now.contact() : *target;
            Planned& command =
                plan.add(now, contact, is_added ? Step::Kind::kAddMember : Step::Kind::kReplaceMember,
                    fmt::format(
                        "take member {} in {}", id, is_added ? "as a learner" : "with its empty directory"),
                    now.host_on(contact)->services.front().with_only({}));
            command.step.member = id;
            command.step.name = host->address;
            command.needs_look = true;
            command.waits_for = !now.cluster ? "the cluster has no leader"
                                : is_listed && presence != ClusterView::Presence::kOtherDisk
                                    ? fmt::format("the leader does not hear member {}", id)
                                    : "";
        }
    }
    if (rest != *now.wanted.restore || rest.waiting.empty()) {
        plan_note(plan,
            rest.waiting.empty() ? "note that the restore is complete" : "note who has the restored history",
            rest.waiting.empty() ? std::nullopt : std::optional(rest));
    }
}

}  // namespace fulmar::site
