#include "apps/fulmar/cluster/zone_hosts.h"

#include <algorithm>
#include <chrono>
#include <fmt/format.h>

#include "apps/fulmar/command.h"
#include "config/text.h"

namespace fulmar::cli {
namespace {

Result<site::ZoneHost> host_in_answer(Result<site::MachineAnswer> reply) {
    FULMAR_TRY(answer, std::move(reply));
    if (!answer.host) {
        return fail(ErrorCode::kGeneric,
            answer.error.value_or(
                "its Fulmar is too old: install this release there, or use `fulmar cluster recover`"));
    }
    return *std::move(answer.host);
}

}  // namespace

Status ZoneHosts::ask(
    site::TakeoverStep step, std::vector<Host*> hosts, const std::function<bool(const Host&)>& is_awaited) {
    constexpr int kPollMs = 100;
    step.cluster = cluster_;
    for (Host* host : hosts) {
        host->line.ask({.takeover = step});
    }
    while (std::ranges::any_of(hosts, [&](const Host* host) { return is_awaited(*host); })) {
        // The members start again when a signal has ended the question.
        if (stop_requested() && step.kind != site::TakeoverStep::Kind::kAbort) {
            return fail(ErrorCode::kGeneric, "it was interrupted");
        }
        std::vector<pollfd> events;
        const std::size_t answered = std::erase_if(hosts, [&events](Host* host) {
            const auto answer = host->line.advance();
            answer ? void(host->seen = host_in_answer(*answer)) : host->line.add_events(events);
            return answer.has_value();
        });
        (void)::poll(events.data(), events.size(), answered > 0 ? 0 : kPollMs);
    }
    for (Host* host : hosts) {
        host->line.hang_up();
    }
    return Done{};
}

bool ZoneHosts::is_near(const Host& host) const {
    return host.seen && config::to_lower(host.seen->zone) == config::to_lower(zone_);
}

bool ZoneHosts::is_far(int member) const {
    return std::ranges::any_of(all_, [&](const Host& host) {
        return is_near(host) ? std::ranges::count(host.seen->far_members, member) > 0
                             : host.seen && host.seen->id == member;
    });
}

ZoneHosts::Host* ZoneHosts::near(int member) const {
    const auto found =
        std::ranges::find_if(near_, [member](const Host* host) { return host->seen->id == member; });
    return found != near_.end() ? *found : nullptr;
}

Status ZoneHosts::find(const std::vector<int>& left_out) {
    std::vector<Host*> hosts;
    std::ranges::transform(all_, std::back_inserter(hosts), [](Host& host) { return &host; });
    const auto began = std::chrono::steady_clock::now();
    FULMAR_TRY_VOID(ask({}, hosts, [&](const Host& host) {
        const auto has_answered_for_it = [&](const Host& other) {
            return other.seen && other.seen->id == host.listed;
        };
        // Only the zone with the votes is expected to be lost. Another standby may have taken over.
        const auto has_it_as_learner = [&](const Host& other) {
            return is_near(other) && other.seen->log &&
                   std::ranges::count(other.seen->log->learners, *host.listed) > 0;
        };
        const bool is_learner = host.listed && std::ranges::any_of(all_, has_it_as_learner);
        return !host.listed ||
               std::chrono::steady_clock::now() - began < std::chrono::seconds(is_learner ? 10 : 2) ||
               !(is_far(*host.listed) || std::ranges::any_of(all_, has_answered_for_it));
    }));
    std::string findings;
    for (Host& host : all_) {
        if (is_near(host) && near(host.seen->id) == nullptr &&
            std::ranges::count(left_out, host.seen->id) == 0) {
            near_.push_back(&host);
        }
        findings += fmt::format("{}{}: {}", findings.empty() ? "" : "; ", host.machine,
            !host.seen                ? host.seen.error().message
            : host.seen->zone.empty() ? "it has no zone"
                                      : "it is in the zone " + host.seen->zone);
    }
    std::ranges::sort(near_, {}, [](const Host* host) { return host->seen->id; });
    if (near_.empty()) {
        return fail(ErrorCode::kGeneric,
            fmt::format("no host of a zone {} answers ({}): correct --to{}, or name its hosts by --ssh",
                config::in_quotes(zone_), findings, left_out.empty() ? "" : " or --give-up"));
    }
    return Done{};
}

void ZoneHosts::describe(operator_client::TakeoverView& view) const {
    view.near.clear();
    view.far.clear();
    for (const Host* host : near_) {
        view.near.push_back({*host->seen, host->machine});
    }
    for (const Host& host : all_) {
        if (host.seen && !is_near(host)) {
            view.far.push_back({*host.seen, host.machine});
        }
    }
}

Status ZoneHosts::take(site::TakeoverStep step, const std::vector<int>& members) {
    std::vector<Host*> hosts;
    for (const int id : members) {
        hosts.emplace_back(near(id))->listed = id;
    }
    FULMAR_TRY_VOID(ask(std::move(step), hosts, [](const Host&) { return true; }));
    for (const Host* host : hosts) {
        if (!host->seen) {
            return fail(ErrorCode::kGeneric,
                fmt::format("{}: {}; repair that host, or switch it off and add --give-up {}", host->machine,
                    host->seen.error().message, host->listed.value_or(0)));
        }
    }
    return Done{};
}

}  // namespace fulmar::cli
