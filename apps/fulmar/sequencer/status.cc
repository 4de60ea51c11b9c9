// fulmar sequencer status: who writes the order, how far each is, and what an operator can do about it.
#include <algorithm>
#include <array>
#include <cmath>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "apps/fulmar/cluster/member_troubles.h"
#include "apps/fulmar/cluster/status_history.h"
#include "apps/fulmar/sequencer/retention.h"
#include "apps/fulmar/sequencer/verbs.h"
#include "apps/fulmar/sequencer/versions.h"
#include "apps/fulmar/sequencer/view.h"
#include "apps/watch/service/order_troubles.h"
#include "base/printable.h"
#include "base/units.h"
#include "cluster/history.h"

namespace fulmar::cli {

namespace {

using sequencer::ApplicationState;
using sequencer::InputVerdict;
using watch::inputs_word;

std::string_view state_word(sequencer::ApplicationState state) {
    switch (state) {
        case sequencer::ApplicationState::kRunning: return "running";
        case sequencer::ApplicationState::kStarting: return "starting";
        case sequencer::ApplicationState::kBehind: return "behind";
        case sequencer::ApplicationState::kAway: return "away";
        case sequencer::ApplicationState::kHeld: return "held";
        case sequencer::ApplicationState::kHalted: return "halted";
        case sequencer::ApplicationState::kStalled: return "stalled";
    }
    return "unknown";
}

/// Returns the name of a gateway's application. The status does not list a retired one.
std::string recipient_name(const SourceStatus& gateway, const OrderStatus& status) {
    const auto found = std::ranges::find(status.sources, gateway.recipient, &SourceStatus::id);
    return found == status.sources.end() ? "(retired)" : found->name;
}

template <class T>
nlohmann::ordered_json or_null(const std::optional<T>& value) {
    return value ? nlohmann::ordered_json(*value) : nullptr;
}

nlohmann::ordered_json replicas_json(const std::vector<ReplicaStatus>& replicas, const OrderStatus& status) {
    nlohmann::ordered_json list = nlohmann::ordered_json::array();
    for (const ReplicaStatus& replica : replicas) {
        const bool is_known = replica.applied != 0;
        nlohmann::ordered_json told{{"name", replica.name},
            {"applied", is_known ? nlohmann::ordered_json(replica.applied) : nullptr},
            {"behind", is_known ? nlohmann::ordered_json(status.behind(replica.applied)) : nullptr},
            {"version", or_null(replica.version)}};
        if (replica.is_eager) {
            told["eager"] = true;
        }
        if (replica.is_parked) {
            told["parked"] = true;
        }
        if (replica.differs_at != 0) {
            told["differs"] = {{"at", replica.differs_at}, {"own", fmt::format("{:016x}", replica.own)},
                {"order", fmt::format("{:016x}", replica.logged)}};
        }
        list.push_back(std::move(told));
    }
    return list;
}

nlohmann::ordered_json canaries_json(const SourceStatus& application, const OrderStatus& status) {
    nlohmann::ordered_json list = nlohmann::ordered_json::array();
    for (const sequencer::CanaryReport& canary : application.canaries) {
        list.push_back({{"name", canary.replica}, {"applied", canary.applied},
            {"behind", status.behind(canary.applied)}, {"version", canary.version}, {"live", canary.is_live},
            {"outputs", canary.outputs}, {"states", canary.states}, {"differences", canary.differences},
            {"first_difference",
                canary.differences > 0 ? nlohmann::ordered_json(canary.first_difference) : nullptr},
            {"threw_at", canary.threw_at != 0 ? nlohmann::ordered_json(canary.threw_at) : nullptr}});
    }
    return list;
}

nlohmann::ordered_json source_json(const SourceStatus& source, const OrderStatus& status) {
    nlohmann::ordered_json entry{{"name", source.name}, {"kind", source.is_group ? "group" : "gateway"},
        {"role", source.is_group ? "application" : "gateway"}, {"gone", source.is_gone},
        {"epoch", source.epoch}, {"sequence", source.sequence}, {"index", source.index},
        {"uncommitted", source.taken - source.sequence}};
    if (source.is_group) {
        entry["held"] = source.is_held;
        entry["replicas"] = replicas_json(source.replicas, status);
    }
    entry["halted"] = source.is_halted;
    if (source.is_group) {
        entry["snapshot_age_ns"] =
            source.snapshot_age ? nlohmann::ordered_json(source.snapshot_age->ns) : nullptr;
        entry["recovery_ns"] = source.recovery ? nlohmann::ordered_json(source.recovery->ns) : nullptr;
        entry["log_kept_from"] = or_null(source.kept_from);
        entry["log_lost"] = source.log_claim == sequencer::LogClaim::kLost;
    }
    if (source.versions) {
        entry.update(versions_json(*source.versions));
    }
    if (source.counts) {
        entry["state"] = state_word(source.counts->state);
        entry["live"] = source.counts->live;
        entry["parked"] = source.counts->parked;
        entry["diverged"] = source.counts->diverged;
        entry["standbys"] = replicas_json(source.standbys, status);
        entry["canaries"] = canaries_json(source, status);
    }
    return entry;
}

nlohmann::ordered_json json_of(const OrderStatus& status, const MemberStatus& member) {
    nlohmann::ordered_json sources = nlohmann::ordered_json::array();
    nlohmann::ordered_json applications = sources;
    nlohmann::ordered_json gateways = sources;
    for (const SourceStatus& source : status.sources) {
        sources.push_back(source_json(source, status));
        if (source.recipient != 0) {
            sources.back()["application"] = recipient_name(source, status);
            sources.back()["inputs"] = inputs_word(source.inputs, health_in(member));
        }
        (source.is_group ? applications : gateways).push_back(sources.back());
    }
    nlohmann::ordered_json object{{"member", status.member}, {"leader", status.leader},
        {"serving", status.is_serving}, {"index", status.index}, {"time_ns", status.time_ns},
        {"rate", std::llround(status.rate)}, {"inputs", inputs_word(status.inputs, health_in(member))},
        {"awaited", status.awaited}, {"sources", std::move(sources)},
        {"applications", std::move(applications)}, {"gateways", std::move(gateways)}};
    const SourceStatus* holder = status.log_holder();
    object.update({{"suspended", status.is_suspended}, {"refused", status.refused},
        {"log_begin", status.log_begin}, {"log_end", status.log_end},
        {"log_held_by", holder != nullptr ? nlohmann::ordered_json(holder->name) : nullptr}});
    if (status.retention.is_active) {
        object["retention"] = retention_json(status);
    }
    return object;
}

void print_replica(
    const ReplicaStatus& replica, bool is_standby, const SourceStatus& source, const OrderStatus& status) {
    const auto is_it_differing = [&](const ReplicaStatus& each) {
        return each.name == replica.name && each.differs_at != 0;
    };
    std::string text;
    if (replica.differs_at != 0) {
        text = fmt::format("differs: {:016x} at index {}, where the order has {:016x}", replica.own,
            replica.differs_at, replica.logged);
    } else if (replica.is_parked) {
        text = "is parked";
    } else if (replica.applied != 0) {
        text = fmt::format("at index {}, {} behind{}", replica.applied, status.behind(replica.applied),
            replica.is_eager ? ", eager" : "");
    } else if (source.versions && std::ranges::any_of(source.versions->inactive, is_it_differing)) {
        text = "differs from the active version";
    } else if (source.counts && source.counts->state == ApplicationState::kAway && !is_standby) {
        text = "is not live";
    } else if (status.is_serving) {
        text = is_standby ? "is catching up, or has diverged" : "is catching up";
    }
    fmt::print("    {:<10} {:<24} {}{}\n", is_standby ? "standby" : "replica", base::printable(replica.name),
        text, replica.version ? fmt::format(", version {}", *replica.version) : "");
}

/// Returns the state, the replicas and the snapshot of an application, as far as the member knows them.
std::string summary_of(const SourceStatus& application) {
    std::vector<std::string> parts;
    if (const auto& counts = application.counts) {
        parts.push_back(fmt::format("{}: {} live, {} diverged, {} standby", state_word(counts->state),
            counts->live, counts->diverged, counts->standbys));
        parts.back() += counts->parked > 0 ? fmt::format(", {} parked", counts->parked) : "";
    }
    parts.push_back(application.snapshot_age
                        ? fmt::format("snapshot {} old", base::duration_text(*application.snapshot_age))
                        : "no snapshot");
    if (application.recovery >= seconds(1)) {
        parts.push_back("a restart takes about " + base::duration_text(*application.recovery));
    }
    return fmt::format("{}", fmt::join(parts, "; "));
}

void print_source(const SourceStatus& source, const OrderStatus& status) {
    const std::uint64_t uncommitted = source.taken - source.sequence;
    fmt::print("  {:<12} {:<24} epoch {}, {}{}{}\n", source.is_group ? "application" : "gateway",
        base::printable(source.name), source.epoch, base::count_text(source.sequence, "message"),
        uncommitted == 0 ? "" : fmt::format(", {} more not committed", uncommitted),
        source.is_halted ? ", gone, halted"
        : source.is_gone ? ", gone"
        : source.is_held ? ", held"
                         : "");
    if (source.is_group) {
        fmt::print("    {}\n", summary_of(source));
    }
    for (const ReplicaStatus& replica : source.replicas) {
        print_replica(replica, false, source, status);
    }
    for (const ReplicaStatus& standby : source.standbys) {
        print_replica(standby, true, source, status);
    }
    if (source.versions) {
        print_versions(*source.versions);
    }
    for (const sequencer::CanaryReport& canary : source.canaries) {
        fmt::print("    {:<10} {:<24} at index {}, {} behind, version {}: {} in {}{}{}{}\n", "canary",
            base::printable(canary.replica), canary.applied, status.behind(canary.applied), canary.version,
            base::count_text(canary.differences, "difference"), base::count_text(canary.outputs, "output"),
            canary.differences > 0 ? fmt::format(", first at index {}", canary.first_difference) : "",
            canary.threw_at != 0 ? fmt::format("; it threw at index {} and has ended", canary.threw_at) : "",
            canary.states == 0 ? "; no state was compared" : "");
    }
}

void print_order(const OrderStatus& status, const MemberStatus& member, const health::Reader& reader) {
    fmt::print("index {}, {} a second; {}\n", status.index,
        base::count_text(std::llround(status.rate), "message"),
        status.leader < 0 ? std::string("no leader known")
                          : fmt::format("leader is member {}", status.leader));
    for (const SourceStatus& source : status.sources) {
        print_source(source, status);
        if (source.recipient != 0) {
            fmt::print("    only for {}; its messages are {}\n",
                base::printable(recipient_name(source, status)),
                status.is_suspended ? "held" : inputs_word(source.inputs, health_in(member)));
        }
    }
    print_history(member, reader);
    if (status.retention.is_active) {
        print_retention(status);
    } else if (const SourceStatus* holder = status.log_holder()) {
        const std::int64_t from = std::max(holder->kept_from.value_or(0), status.log_begin);
        fmt::print("{} holds the log from position {} on, which is {}\n", base::printable(holder->name), from,
            base::size_text(status.log_end - from));
    }
    if (status.refused > 0) {
        fmt::print("member {} has refused {} since it started\n", status.member,
            base::count_text(status.refused, "message"));
    }
    print_troubles(order_troubles(status, troubles_in(member)), reader);
}

/// Names the command that shows the leader's view, which alone has the applications' states.
void point_to_leader(const MemberStatus& member) {
    const std::int32_t leader = member->get<"leaderId">();
    fmt::print("member {} leads, and knows how far the replicas are: {}\n", leader,
        "see " + config::advised({"sequencer status", {}, {"--members", health_in(member).addresses}}));
}

Status show_order(const StatusOptions& options) {
    FULMAR_TRY(line, open_line(options, "sequencer"));
    watch::RateMeter rate = tool_rate_meter();
    FULMAR_TRY(status, view_order(*line, &rate));
    FULMAR_TRY(member, line->status());
    mark_parked(status, troubles_in(member));
    if (member->get<"level">().value_or(0) >= static_cast<int>(cluster::Level::kHistory)) {
        FULMAR_TRY(retention, view_retention(*line));
        status.retention = std::move(retention);
    }
    line.reset();  // A closed pipe must not leave a driver's directory behind.
    health::Reader reader = reader_of(options, member);
    reader.verb = "sequencer status";
    if (options.common.json) {
        nlohmann::ordered_json object = json_of(status, member);
        object.update(troubles_json(order_troubles(status, troubles_in(member)), reader));
        object.update(history_json(member));
        print_json(object);
        return Done{};
    }
    print_order(status, member, reader);
    if (!status.is_serving && options.is_remote()) {
        fmt::print("{}\n", own_view_note(member));
    } else if (!status.is_serving && member->get<"leaderId">() >= 0) {
        point_to_leader(member);
    } else if (!status.is_serving) {
        fmt::print("this is the view of member {}, which has no leader, so the order may have gone on\n",
            status.member);
    }
    return Done{};
}

}  // namespace

Run add_sequencer_status(CLI::App& sequencer) {
    auto* verb = sequencer.add_subcommand("status",
        "show the index, the rate, the gateways, each application with its replicas and snapshots, and who "
        "holds the log");
    return [options = add_status_options(*verb)] {
        watch_signals();
        const Status done = show_order(*options);
        return done ? kExitPass : report("sequencer status", done.error());
    };
}

}  // namespace fulmar::cli
