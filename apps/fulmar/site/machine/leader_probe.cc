// Asks the leader for what a deploy must know before it restarts anything.
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <utility>
#include <vector>

#include "apps/fulmar/site/machine/local_files.h"
#include "apps/fulmar/site/machine/probes.h"
#include "apps/watch/service/polled_line.h"
#include "apps/watch/service/service_view.h"
#include "cluster/history.h"
#include "config/credential_lines.h"
#include "drivers/client_runtime/route_search.h"
#include "drivers/secret_file/credentials.h"

namespace fulmar::site {
namespace {

std::vector<ClusterView::Member> members_in(const watch::MemberStatus& status) {
    using enum ClusterView::Presence;
    using cluster::Standing;
    const cluster::MemberHealth leader = watch::health_in(status);
    std::vector<ClusterView::Member> members;
    for (const auto told : status->group<"members">()) {
        const int id = told.get<"id">();
        const auto is = [standing = id == leader.id ? leader.standing : leader.peer(id).standing](
                            Standing wanted) { return standing == wanted; };
        // One that has lost its disk, or waits for its vote, is a voter that the cluster misses.
        members.push_back({.id = id,
            .address = std::string(told.data<"ingress">()),
            .is_voter = told.get<"isVoter">() != 0 || is(Standing::kOtherDisk) || is(Standing::kLearner),
            .presence = is(Standing::kOtherDisk)                                  ? kOtherDisk
                        : told.get<"isConnected">() == 0                          ? kAway
                        : is(Standing::kVoter) || is(Standing::kPermanentLearner) ? kPresent
                        : is(Standing::kCatchingUp) || is(Standing::kLearner)     ? kCatchingUp
                                                                                  : kAway});
    }
    return members;
}

ClusterView::Application application_in(const watch::SourceStatus& source) {
    using enum ClusterView::Work;
    ClusterView::Application application{.name = source.name, .is_halted = source.is_halted};
    const auto add = [&](const std::vector<watch::ReplicaStatus>& replicas, ClusterView::Work if_sound) {
        for (const watch::ReplicaStatus& each : replicas) {
            // A replica tells no index before it has caught up.
            application.replicas[each.name] = each.differs_at != 0                  ? kDiffers
                                              : each.applied > 0 && !each.is_parked ? if_sound
                                                                                    : kMissing;
        }
    };
    add(source.standbys, kWaits);
    add(source.replicas, kLive);
    if (source.versions) {
        application.active_build = fmt::format("{}.v{}", source.name, source.versions->active);
        for (const auto* of_other_versions : {&source.versions->waiting, &source.versions->inactive}) {
            for (const watch::ReplicaStatus& each : *of_other_versions) {
                ClusterView::Work& work = application.replicas[each.name];
                work = each.differs_at != 0 ? kDiffers : work == kMissing ? kWaits : work;
            }
        }
    }
    return application;
}

std::optional<ClusterView> view_if_complete(const watch::ServiceView& service) {
    if (!service.is_leaders || !service.member || !service.order) {
        return std::nullopt;
    }
    const watch::MemberStatus& status = *service.member;
    const cluster::HistoryId history{
        status->get<"historyHigh">().value_or(0), status->get<"historyLow">().value_or(0)};
    ClusterView view{
        history.is_set() ? to_string(history) : "", status->get<"leaderId">(), members_in(status)};
    if (status->get<"isServing">() == 0 || !service.order->is_serving ||
        service.order->member != view.leader || view.member(view.leader) == nullptr) {
        return std::nullopt;
    }
    for (const watch::SourceStatus& source : service.order->sources) {
        if (source.is_group) {
            view.applications.push_back(application_in(source));
        }
    }
    for (const watch::BackupStanding& backup : watch::backup_standings(status)) {
        view.backups.push_back(backup.name);
    }
    return view;
}

std::string members_for_clients(const Settings& settings) {
    Words members;
    for (const auto& entry : settings.below("members")) {
        const std::string ingress = settings.text("ingress." + entry.first);
        members.push_back(
            entry.first + "=" + (ingress.empty() ? settings.text("members." + entry.first) : ingress));
    }
    return fmt::format("{}", fmt::join(members, ","));
}

/// Returns the admin's logins, or else those of the first principal. A login in rotation has two, and the
/// leader may know only one.
std::vector<CredentialsSupplier> logins_to_try(const std::string& logins_file) {
    const auto lines = config::parse_credential_lines(logins_file.empty() ? "" : local::read(logins_file));
    if (!lines || lines->empty()) {
        return {CredentialsSupplier{}};
    }
    const bool has_admin = std::ranges::count(*lines, "admin", &config::CredentialLine::principal) > 0;
    std::vector<CredentialsSupplier> logins;
    for (const config::CredentialLine& line : *lines) {
        if (line.principal == (has_admin ? "admin" : lines->front().principal)) {
            logins.push_back(drivers::credentials_of(line));
        }
    }
    return logins;
}

watch::CallResult<Done> log_in_at_leader(watch::PolledLine& line, const Service& member) {
    const std::string file = main_file_of(member.unit);
    FULMAR_TRY(settings, read_settings(format_of(file), local::read(file), file));
    ClusterClientOptions options;
    options.ingress_endpoints = members_for_clients(settings);
    FULMAR_TRY(channel, drivers::channel_for_members(line.client(), options.ingress_endpoints));
    options.egress_channel = std::move(channel);
    watch::CallResult<Done> turned = Done{};
    for (CredentialsSupplier& login : logins_to_try(settings.text("credentials-file"))) {
        options.credentials = std::move(login);
        turned = line.turn_to_leader(options);
        if (turned) {
            break;
        }
    }
    return turned;
}

watch::CallResult<watch::ServiceView> view_through(const Service& member) {
    FULMAR_TRY(line, watch::PolledLine::open(member.driver_dir, {}));
    FULMAR_TRY(own, line->status());
    watch::RateMeter no_rate{[](Duration) { return true; }};
    if (own->get<"leaderId">() == own->get<"memberId">() || watch::relays_questions(own)) {
        const watch::LocalMember local{own->get<"memberId">(), member.driver_dir};
        return watch::view_service(*line, no_rate, &local);
    }
    // A newcomer knows no leader.
    FULMAR_TRY_VOID(log_in_at_leader(*line, member));
    return watch::view_service(*line, no_rate, nullptr);
}

}  // namespace

std::optional<ClusterView> ask_leader(const Service& member) {
    const auto service = view_through(member);
    return service ? view_if_complete(*service) : std::nullopt;
}

}  // namespace fulmar::site
