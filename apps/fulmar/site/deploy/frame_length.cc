#include "apps/fulmar/site/deploy/frame_length.h"

#include <algorithm>
#include <fmt/format.h>
#include <iterator>
#include <set>

#include "apps/fulmar/site/hosts.h"

namespace fulmar::site {
namespace {

/// Has the machine probe its path to each member.
Survey probe_from(const Target& target, const Wanted& wanted, Fleet& fleet) {
    std::set<std::string> hosts;
    for (const std::string& name : target.parts) {
        std::ranges::transform(wanted.part(name)->addresses, std::inserter(hosts, hosts.end()), host_in);
    }
    const SurveyRequest request{.cluster = wanted.cluster, .probed_hosts = Words(hosts.begin(), hosts.end())};
    const std::vector<Result<Survey>> answers = fleet.survey({{target.machine, request}});
    return answers.front() ? *answers.front() : Survey{};
}

}  // namespace

Result<std::string> check_frame_length(Situation& now, Fleet& fleet) {
    const auto is_empty = [](const Target& each) { return each.answers() && each.found().units.empty(); };
    bool is_new =
        now.wanted.is_whole_site && !now.wanted.copies && std::ranges::all_of(now.targets, is_empty);
    std::int64_t log_mtu = 0;
    for (const Part& part : now.wanted.parts) {
        is_new = is_new && !(part.member && part.was_deployed);
        log_mtu = std::max(log_mtu, part.log_mtu);
    }
    for (Target& target : now.targets) {
        const auto host = log_mtu >= kLongFrame && is_empty(target)
                              ? probe_from(target, now.wanted, fleet).loses_long_frames_to
                              : std::nullopt;
        if (!host) {
            continue;
        }
        target.failure = fmt::format(
            "its path to {} loses the frames of log-mtu = {}, since only short pings are answered: raise the MTU of each "
            "interface and switch on it",
            *host, log_mtu);
        if (is_new) {
            return fail(
                ErrorCode::kGeneric, fmt::format("{}: {}, or take log-mtu and mtu-length out of site.toml",
                                         target.machine, target.failure));
        }
    }
    const auto passes = [&](const Target& each) {
        return probe_from(each, now.wanted, fleet).passes_long_frames.value_or(false);
    };
    if (!is_new || log_mtu != 0 || !now.options.is_dry_run || now.targets.size() < 2 ||
        !std::ranges::all_of(now.targets, passes)) {
        return std::string();
    }
    return fmt::format(
        "all paths take long frames, which raise the highest rate: if those of all later machines and of your own will too, "
        "put `log-mtu = {0}` below [settings] in site.toml, and `mtu-length = {0}` below each "
        "[gateway.NAME.driver]; `log-mtu` cannot change after the first deploy",
        kLongFrame);
}

}  // namespace fulmar::site
