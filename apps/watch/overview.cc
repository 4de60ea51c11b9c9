#include "apps/watch/overview.h"

#include <algorithm>
#include <array>
#include <initializer_list>
#include <nlohmann/json.hpp>

#include "base/units.h"

namespace fulmar::watch {
namespace {

using base::in_seconds;
using nlohmann::ordered_json;

template <class T>
ordered_json or_null(const std::optional<T>& value) {
    return value ? ordered_json(*value) : ordered_json();
}

ordered_json or_null(const std::optional<Duration>& value) {
    return value ? ordered_json(in_seconds(*value)) : ordered_json();
}

ordered_json fields_of(const metrics::StreamRow& row) {
    return {{"kind", "stream"}, {"direction", row.is_receiving ? "in" : "out"}, {"channel", row.channel},
        {"stream_id", row.stream}, {"session_id", row.session}, {"clients", row.clients},
        {"bytes_per_s", row.bytes_per_s}, {"backlog", row.backlog}, {"delay_s", in_seconds(row.delay)},
        {"losses_per_s", row.losses_per_s}, {"round_trip_s", in_seconds(row.round_trip)},
        {"window", row.window}, {"waits_for", row.waits_for}, {"purpose", row.purpose}};
}

ordered_json fields_of(const metrics::MemberRow& row) {
    return {{"kind", "member"}, {"cluster_id", row.cluster}, {"member_id", or_null(row.member)},
        {"local", row.is_local}, {"role", row.role}, {"term", or_null(row.term)},
        {"position", or_null(row.position)}, {"backlog", row.lag}, {"delay_s", in_seconds(row.delay)},
        {"standing", row.standing}, {"clock_difference_s", or_null(row.clock_difference)},
        {"disk_free", or_null(row.disk_free)}, {"snapshot_age_s", or_null(row.snapshot_age)}};
}

ordered_json fields_of(const metrics::ClusterRow& row) {
    return {{"kind", "cluster"}, {"cluster_id", row.cluster}, {"leader", or_null(row.leader)},
        {"leaders_view", row.is_leaders_view}, {"failures_bearable", or_null(row.failures_bearable)},
        {"inputs", row.inputs}, {"index", or_null(row.index)}, {"messages_per_s", row.messages_per_s},
        {"refused", or_null(row.refused)}, {"gateways", or_null(row.gateways)}};
}

ordered_json fields_of(const metrics::SourceRow& row) {
    return {{"kind", "source"}, {"cluster_id", row.cluster}, {"name", row.name},
        {"role", row.is_gateway ? "gateway" : "application"}, {"state", row.state},
        {"replicas", or_null(row.replicas)}, {"standbys", or_null(row.standbys)},
        {"diverged", or_null(row.diverged)}, {"lowest_version", or_null(row.lowest_version)},
        {"highest_version", or_null(row.highest_version)}, {"lag", or_null(row.lag)},
        {"snapshot_age_s", or_null(row.snapshot_age)}, {"canaries", or_null(row.canaries)},
        {"canary_outputs", or_null(row.canary_outputs)},
        {"canary_differences", or_null(row.canary_differences)},
        {"active_version", or_null(row.active_version)}, {"parked", row.parked}};
}

ordered_json fields_of(const metrics::ArchiveRow& row) {
    return {{"kind", "archive"}, {"archive_id", row.archive}, {"control_sessions", row.clients},
        {"recordings", row.recordings}, {"replays", row.replays}, {"errors", row.errors},
        {"disk_free", or_null(row.disk_free)}};
}

ordered_json fields_of(const metrics::TopicRow& row) {
    return {{"kind", "topic"}, {"archive_id", row.archive}, {"name", row.name}, {"bytes", or_null(row.bytes)},
        {"span_s", or_null(row.span)}, {"last_message_age_s", or_null(row.age)}, {"readers", row.readers},
        {"gaps", row.gaps}};
}

ordered_json fields_of(const metrics::RecordingRow& row) {
    return {{"kind", "recording"}, {"archive_id", row.archive}, {"recording_id", row.recording},
        {"channel", row.channel}, {"stream_id", row.stream}, {"session_id", row.session},
        {"position", row.position}, {"bytes_per_s", row.bytes_per_s}, {"backlog", row.backlog},
        {"delay_s", in_seconds(row.delay)}};
}

ordered_json fields_of(const metrics::ApplicationRow& row) {
    return {{"kind", "application"}, {"name", row.name}, {"index", row.index},
        {"messages_per_s", row.messages_per_s}, {"delay_s", in_seconds(row.lag)},
        {"service_time_s", in_seconds(row.service_time)}, {"waiting", row.waiting}};
}

ordered_json fields_of(const metrics::PortRow& row) {
    return {{"kind", "port"}, {"name", row.name}, {"link", row.has_link}, {"received", row.received},
        {"sent", row.sent}, {"missed", row.missed}};
}

ordered_json fields_of(const metrics::PathRow& row) {
    return {{"kind", "path"}, {"name", row.name}};
}

ordered_json fields_of(const metrics::LinkRow& row) {
    const health::LinkFacts& facts = row.facts;
    return {{"kind", "links"}, {"name", row.name}, {"role", facts.role},
        {"mode", layout::link_mode_name(facts.mode)}, {"links", facts.links},
        {"plain_packets", facts.plain_packets},
        {"expires_at_s", facts.expires_at > 0 ? ordered_json(facts.expires_at) : ordered_json()}};
}

template <class Row>
ordered_json list_of(const std::vector<Row>& rows, const Overview& overview) {
    ordered_json list = ordered_json::array();
    for (const Row& row : rows) {
        ordered_json& fields = list.emplace_back(fields_of(row));
        fields["severity"] = to_string(row.severity);
        fields["matter"] = row.matter;
        fields["follows_cause"] = overview.verdict && follows_cause(*overview.verdict, row);
        if constexpr (requires { row.troubles; }) {
            fields["troubles"] = to_json(row.troubles, {.dir = overview.dir, .row = Row::kAbout});
        }
    }
    return list;
}

bool has_kind_among(const health::Trouble& trouble, std::initializer_list<health::Kind> kinds) {
    return std::ranges::count(kinds, trouble.kind) > 0;
}

bool is_same_trouble(const health::Trouble& one, const health::Trouble& other) {
    return one.kind == other.kind && one.subject == other.subject;
}

/// The verdict may never have seen the trouble, since only a driver's counters show some.
bool is_explained_by(const health::Cause& cause, const health::Trouble& trouble, std::string_view row_name) {
    using enum health::Kind;
    const bool is_of_application = row_of(cause.trouble.kind).about == health::About::kApplication;
    if (has_kind_among(trouble, {kInputsRefused, kInputsHeld, kGatewayHeld, kGatewayRefused, kWriterStuck})) {
        return cause.stops;
    }
    if (has_kind_among(trouble, {kReaderBehind, kReaderStopped})) {
        return cause.stops && is_of_application && row_name.starts_with(cause.trouble.subject + "/");
    }
    // A follower knows only that an application is away, and its leader knows why.
    if (trouble.kind == kAway && cause.stops && is_of_application &&
        trouble.subject == cause.trouble.subject) {
        return true;
    }
    const health::Verdict of_both = verdict_of({trouble}, cause);
    return trouble.severity() >= health::Severity::kWarning && of_both.others.empty() && of_both.cause &&
           is_same_trouble(of_both.cause->trouble, cause.trouble);
}

}  // namespace

std::optional<std::size_t> root_of(
    const health::Verdict& verdict, const health::Trouble& trouble, std::string_view row_name) {
    if (!verdict.cause) {
        return std::nullopt;
    }
    if (is_same_trouble(verdict.cause->trouble, trouble)) {
        return 0;
    }
    for (std::size_t i = 0; i < verdict.others.size(); ++i) {
        if (is_same_trouble(verdict.others[i], trouble)) {
            return i + 1;
        }
    }
    for (const health::Consequence& each : verdict.consequences) {
        if (is_same_trouble(each.trouble, trouble)) {
            return each.root;
        }
    }
    return is_explained_by(*verdict.cause, trouble, row_name) ? std::optional<std::size_t>(0) : std::nullopt;
}

bool follows_cause(const health::Verdict& verdict, const metrics::StreamRow& row) {
    using enum health::Kind;
    return verdict.cause && !row.purpose.empty() && row.severity >= health::Severity::kWarning &&
           (verdict.cause->stops || has_kind_among(verdict.cause->trouble,
                                        {kUnreachable, kMemberRefused, kCatchingUp, kMemberBehind,
                                            kReplicaParked, kHangs, kLossyPath}));
}

ordered_json to_json(const health::Troubles& troubles, const health::Reader& reader) {
    ordered_json list = ordered_json::array();
    for (const health::Trouble& trouble : troubles) {
        const health::Words words = words_for(trouble, reader);
        list.push_back({{"name", row_of(trouble.kind).name}, {"severity", to_string(trouble.severity())},
            {"subject", trouble.subject}, {"text", words.text}, {"commands", words.commands}});
    }
    return list;
}

ordered_json to_json(const health::Verdict& verdict, const health::Reader& reader) {
    ordered_json cause;
    if (verdict.cause) {
        const health::Trouble& trouble = verdict.cause->trouble;
        cause = to_json(health::Troubles{trouble}, reader).front();
        if (const auto name = trouble.figures.find("kind"); name != trouble.figures.end()) {
            cause["name"] = name->second;
        }
        cause["age_s"] = or_null(verdict.cause->age);
    }
    return {{"state", !verdict.cause         ? "ok"
                      : verdict.is_stopped() ? "stopped"
                                             : "at_risk"},
        {"headline", headline_of(verdict)}, {"cause", std::move(cause)},
        {"others", to_json(verdict.others, reader)}};
}

ordered_json to_json(const Overview& overview) {
    return {{"dir", overview.dir}, {"pid", overview.pid}, {"time_ms", overview.time_ms},
        {"verdict", overview.verdict ? to_json(*overview.verdict,
                                           {.dir = overview.dir, .where = " on this member's machine"})
                                     : ordered_json()},
        {"clusters", list_of(overview.clusters, overview)}, {"sources", list_of(overview.sources, overview)},
        {"archives", list_of(overview.archives, overview)}, {"members", list_of(overview.members, overview)},
        {"topics", list_of(overview.topics, overview)},
        {"recordings", list_of(overview.recordings, overview)},
        {"applications", list_of(overview.applications, overview)},
        {"ports", list_of(overview.ports, overview)}, {"paths", list_of(overview.paths, overview)},
        {"links", list_of(overview.links, overview)}, {"streams", list_of(overview.streams, overview)}};
}

}  // namespace fulmar::watch
