#include "apps/fulmar/site/deploy/wishes.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "apps/fulmar/site/deploy/deployment.h"
#include "apps/fulmar/site/plant.h"

namespace fulmar::site {
namespace {

Status choose_part(Description& site, const DeployOptions& options) {
    if (options.part.empty()) {
        return Done{};
    }
    if (!contains(site.parts(), options.part)) {
        return fail(ErrorCode::kGeneric, fmt::format("the site has no such folder to install: name one of {}",
                                             fmt::join(site.parts(), ", ")));
    }
    if (options.machine.empty()) {
        return site.machines_of(options.part).empty()
                   ? fail(ErrorCode::kGeneric, options.part + " has no machine yet: name one after it")
                   : Status(Done{});
    }
    if (is_host_folder(options.part)) {
        return fail(ErrorCode::kGeneric, "a member's machine is its `ssh` in site.toml: name none");
    }
    FULMAR_TRY_VOID(check_machine(options.machine));
    Words& machines = options.part == "backup" ? site.backup_machines : site.gateway(options.part)->machines;
    machines.insert(machines.end(), contains(machines, options.machine) ? 0 : 1, options.machine);
    return Done{};
}

void add_target(Situation& now, const std::string& machine, const std::string& part) {
    auto target = std::ranges::find(now.targets, machine, &Target::machine);
    target = target != now.targets.end() ? target : now.targets.insert(target, {machine, {machine}});
    target->parts.insert(target->parts.end(), part.empty() ? 0 : 1, part);
}

bool has_spoken(const Situation& now, const Target& target) {
    return target.answers() && now.wanted.generations.follows(target.found().generations);
}

}  // namespace

Status Wishes::read_copies(Wanted& wanted) {
    wanted.copies.reset();
    for (const Part& part : wanted.parts) {
        const std::string path = copy_of(part.name);
        if (!part.member || folder_.names_in(path).empty()) {
            continue;
        }
        FULMAR_TRY(log, fleet_.read_copy(folder_, path));
        if (log.histories.empty() || log.member.value_or(*part.member) != part.member ||
            (wanted.copies && wanted.copies->log.histories != log.histories)) {
            return fail(ErrorCode::kGeneric,
                fmt::format(
                    "{} is for another member, or from another restore than the others: remove the folders "
                    "`restored`, and restore all voters in one run, each into its own host's",
                    folder_.shown(path)));
        }
        wanted.copies = wanted.copies.value_or(Copies{{}, log});
        wanted.copies->parts.push_back(part.name);
    }
    return Done{};
}

void Wishes::drop_copies() {
    for (const std::string& part :
        FULMAR_SITE_PLANTED(kSecondCopy) ? Words() : site_->description().parts()) {
        folder_.remove(copy_of(part));
    }
}

Status Wishes::read(Situation& now) {
    Wanted& wanted = now.wanted;
    FULMAR_TRY_VOID(site_->save(fleet_.author()));
    Description& site = site_->description();
    wanted = {
        site.name, site_->generations(), site_->denials(), {}, {}, site.restore, std::move(wanted.copies)};
    wanted.is_unfounded = folder_.has(kUnfoundedFile);
    for (const std::string& name : site.parts()) {
        FULMAR_TRY(part, read_part(folder_, name + "/"));
        if (part.name != name || part.cluster != site.name) {
            return fail(ErrorCode::kGeneric,
                fmt::format(
                    "{} has the settings of {} of {}: leave `id` as it was, and keep other settings out of its `etc`",
                    folder_.shown(name), part.name, part.cluster));
        }
        part.machines = site.machines_of(name);
        part.zone = part.member ? site.member_of(name)->zone : "";
        part.was_deployed = folder_.has(name + kDeployedFile);
        part.is_learner = part.member && site.member_of(name)->is_learner;
        wanted.parts.push_back(std::move(part));
    }
    for (const Member& member : site.members) {
        wanted.undenied.insert(wanted.undenied.end(),
            member.to_deny.empty() || wanted.denials.contains(member.to_deny) ? 0 : 1, member.folder());
        wanted.removed_members.insert(wanted.removed_members.end(), member.is_removed ? 1 : 0, member.id);
    }
    return Done{};
}

Status Wishes::begin(Situation& now) {
    Wanted& wanted = now.wanted;
    if (site_ == nullptr) {
        FULMAR_TRY(part, read_part(folder_, ""));
        part.machines = {kThisMachine};
        wanted = {part.cluster, Generations::parse(folder_.text_of(kGenerationsFile)), part.denials, {part}};
        wanted.is_whole_site = false;
        now.options.part = part.name;
        if (wanted.generations.empty()) {
            return fail(ErrorCode::kGeneric,
                folder_.shown(kGenerationsFile) +
                    " is missing: run the subfolder's own `install`, or copy it from the site again");
        }
        add_target(now, kThisMachine, part.name);
        return read_copies(wanted);
    }
    FULMAR_TRY_VOID(choose_part(site_->description(), now.options));
    FULMAR_TRY_VOID(read(now));
    FULMAR_TRY_VOID(read_copies(wanted));
    if (wanted.copies && wanted.restore && wanted.restore->is_placed &&
        wanted.restore->history == wanted.copies->log.histories.back() && !FULMAR_SITE_PLANTED(kSecondCopy)) {
        drop_copies();
        wanted.copies.reset();
    }
    // A denied machine is asked only if its member has to stop.
    for (const Part& part : wanted.parts) {
        for (const std::string& machine : part.machines) {
            const bool is_named =
                now.is_in_scope(part.name) && (now.options.machine.empty() || now.options.machine == machine);
            if (part.state == Part::State::kDenied ? part.member && wanted.copies : part.member || is_named) {
                add_target(now, machine, part.name);
            }
        }
    }
    for (const std::string& machine :
        now.options.part.empty() ? site_->description().former_machines : Words()) {
        add_target(now, machine, "");
    }
    return Done{};
}

/// Only the members' hosts are believed, or whoever has a gateway's machine could shut everybody out.
Result<bool> Wishes::learn_denials(Situation& now) {
    Denials all = now.wanted.denials;
    for (const Target& target : now.targets) {
        const Part* const host = now.host_on(target);
        if (has_spoken(now, target) && host != nullptr && host->state != Part::State::kDenied &&
            !FULMAR_SITE_PLANTED(kDenialDropped)) {
            const Words ended = now.wanted.generations.denials_since(target.found().generations, '-');
            std::ranges::copy_if(target.found().denied_anywhere, std::inserter(all, all.end()),
                [&](const std::string& peer) { return !contains(ended, peer); });
        }
    }
    bool has_changed = false;
    for (const std::string& peer : all) {
        const auto has_it = [&](const Part& part) { return part.denials.contains(peer); };
        if (site_ != nullptr && site_->description().is_sealed() &&
            !std::ranges::all_of(now.wanted.parts, has_it)) {
            FULMAR_TRY(is_new, site_->keyring().set_denied(peer, true));
            has_changed = has_changed || is_new;
        }
    }
    now.wanted.denials = std::move(all);
    return has_changed;
}

/// A removed member is denied only once it has left, since the cluster may need it for that very step.
Result<bool> Wishes::learn_membership(const Situation& now) {
    const bool is_restoring = now.wanted.copies.has_value();
    const bool has_no_cluster =
        now.options.part.empty() && std::ranges::all_of(now.targets, [](const Target& each) {
            return each.answers() && !each.found().member_id;
        });
    // Until a restore is noted, the old cluster still says who votes.
    const bool is_known =
        now.cluster &&
        (!is_restoring ||
            (!now.wanted.restore && now.cluster->history != now.wanted.copies->log.histories.back()));
    bool has_changed = false;
    for (Member& member : site_->description().members) {
        const ClusterView::Member* const seen = is_known ? now.cluster->member(member.id) : nullptr;
        // A member that gets another disk loses its vote for a while.
        const bool is_settled = seen == nullptr || seen->presence == ClusterView::Presence::kPresent ||
                                (seen->is_voter && seen->presence != ClusterView::Presence::kOtherDisk);
        if (const bool is_learner = seen == nullptr || !seen->is_voter;
            is_known && is_settled && !member.is_removed && member.is_learner != is_learner) {
            member.is_learner = is_learner;

            has_changed = true;
        }
        // The founders would wait for a learner that they list.
        const bool is_founded_without = has_no_cluster && !is_restoring && member.is_learner;
        const bool is_newcomer = seen == nullptr && (member.is_newcomer || is_founded_without);
        has_changed = std::exchange(member.is_newcomer, is_newcomer) != is_newcomer || has_changed;
        if (!member.to_deny.empty() && (is_restoring || has_no_cluster || (is_known && seen == nullptr))) {
            FULMAR_TRY_VOID(site_->set_denied(std::exchange(member.to_deny, ""), true));
            has_changed = true;
        }
    }
    return has_changed;
}

/// A member that this folder has not installed may be one of a cluster that was founded without it.
void Wishes::learn_founding(Situation& now) {
    const auto may_have_served = [&](const Target& each) {
        const Part* const host = each.answers() ? now.host_on(each) : nullptr;
        return host != nullptr &&
               (!each.found().member.is_empty.value_or(true) || each.found().member.knows_leader ||
                   (each.found().member_id && !folder_.has(host->name + kDeployedFile)));
    };
    if (now.wanted.is_unfounded && (now.wanted.copies || std::ranges::any_of(now.targets, may_have_served))) {
        end_unfounded(now);
    }
}

void Wishes::end_unfounded(Situation& now) {
    folder_.remove(kUnfoundedFile);
    now.wanted.is_unfounded = false;
}

Status Wishes::learn(Situation& now) {
    bool has_changed = false;
    for (const Target& target : now.targets) {
        for (const std::string& id : target.answers() ? now.options.superseded : Words()) {
            if (now.wanted.generations.supersede(target.found().generations, id) && site_ != nullptr) {
                site_->generations() = now.wanted.generations;
                site_->begin_generation();
                has_changed = true;
            }
        }
    }
    learn_founding(now);
    FULMAR_TRY(has_denials, learn_denials(now));
    const auto is_newer = [&](const Target& each) {
        return each.answers() && now.host_on(each) != nullptr && !has_spoken(now, each);
    };
    if (site_ == nullptr || std::ranges::any_of(now.targets, is_newer)) {
        return Done{};
    }
    FULMAR_TRY(has_membership, learn_membership(now));
    return has_changed || has_denials || has_membership ? read(now) : Done{};
}

Status Wishes::note_restore(Situation& now, const std::optional<Restore>& restore) {
    Description& site = site_->description();
    site.restore = restore;
    if (const std::optional<Copies> copies = now.wanted.copies; copies && restore && restore->is_placed) {
        for (Member& member : site.members) {
            member.is_learner = !member.is_removed && std::ranges::count(copies->log.voters, member.id) == 0;
            member.is_newcomer = member.is_newcomer && member.is_learner;
        }
        drop_copies();
        now.wanted.copies.reset();
        now.cluster.reset();
    }
    FULMAR_TRY_VOID(read(now));
    return folder_.commit();
}

Status Wishes::commit(const Situation& now) {
    if (site_ == nullptr) {
        return Done{};
    }
    for (const Target& target : now.targets) {
        for (const std::string& part : target.answers() ? target.parts : Words()) {
            if (now.is_in_scope(part) && !folder_.has(part + kDeployedFile)) {
                folder_.write(part + kDeployedFile, "");
            }
        }
    }
    return folder_.commit();
}

Status Wishes::finish(Situation& now, const Plan& rest) {
    if (site_ == nullptr) {
        return Done{};
    }
    const auto is_done = [&](const std::string& machine) {
        const auto target = std::ranges::find_if(
            now.targets, [&](const Target& each) { return contains(each.names, machine); });
        return target != now.targets.end() && !contains(rest.skipped, target->machine) && rest.steps.empty();
    };
    bool is_everywhere = now.options.part.empty() && rest.failures.empty() && rest.steps.empty();
    for (const Part& part : now.wanted.parts) {
        const bool has_arrived = part.state == Part::State::kSound && now.is_in_scope(part.name) &&
                                 std::ranges::all_of(part.machines, is_done);
        if (has_arrived && !part.machines.empty()) {
            folder_.write(part.name + kDeployedFile,
                site_->keyring().changing_files(secure_dir_of(site_->description(), part.name)));
        }
        is_everywhere =
            is_everywhere && (has_arrived || part.state == Part::State::kDenied || part.machines.empty());
    }
    if (is_everywhere) {
        folder_.remove(kUndeployed);
    }
    std::erase_if(site_->description().former_machines, [&](const std::string& machine) {
        const auto target = std::ranges::find_if(
            now.targets, [&](const Target& each) { return contains(each.names, machine); });
        return now.options.part.empty() && is_done(machine) &&
               (!target->parts.empty() || target->found().units.empty());
    });
    FULMAR_TRY_VOID(site_->save(fleet_.author()));
    return commit(now);
}

}  // namespace fulmar::site
