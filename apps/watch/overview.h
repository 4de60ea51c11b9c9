/// What `fulmar top`, the live page and `/api/` show of a driver at one moment, and its form as JSON.
/// threads: any.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "health/verdict.h"
#include "metrics/application_watch.h"
#include "metrics/archive_rows.h"
#include "metrics/cluster_watch.h"
#include "metrics/link_rows.h"
#include "metrics/member_watch.h"
#include "metrics/path_rows.h"
#include "metrics/port_rows.h"
#include "metrics/recording_watch.h"
#include "metrics/source_rows.h"
#include "metrics/stream_watch.h"

namespace fulmar::watch {

struct Overview {
    std::string dir;
    std::int64_t pid = 0;
    std::int64_t time_ms = 0;  ///< since the epoch
    std::vector<metrics::StreamRow> streams;
    std::vector<metrics::MemberRow> members;
    std::vector<metrics::RecordingRow> recordings;
    std::vector<metrics::ApplicationRow> applications;  ///< the replicas and gateways that use this driver
    std::vector<metrics::ClusterRow> clusters;
    std::vector<metrics::SourceRow> sources;  ///< the applications and gateways that a member here knows
    std::vector<metrics::ArchiveRow> archives;
    std::vector<metrics::TopicRow> topics;
    std::vector<metrics::PortRow> ports;
    std::vector<metrics::PathRow> paths;
    std::vector<metrics::LinkRow> links;
    std::optional<health::Verdict> verdict;  ///< It is empty unless a member works on this driver.

    /// Calls `visit(trouble, row)` for each trouble. Streams have a diagnosis of their own instead.
    void for_each_trouble(const auto& visit) const {
        const auto visit_rows = [&visit](const auto& rows) {
            for (const auto& row : rows) {
                for (const health::Trouble& trouble : row.troubles) {
                    visit(trouble, row);
                }
            }
        };
        [&](const auto&... lists) { (visit_rows(lists), ...); }(
            clusters, members, sources, applications, archives, topics, recordings, ports, paths, links);
    }
};

/// Says which of the verdict's troubles is this one, or explains it: 0 for the cause, and N for
/// `others[N - 1]`. `row_name` is the name of the row that has the trouble, if it has a name.
[[nodiscard]] std::optional<std::size_t> root_of(
    const health::Verdict& verdict, const health::Trouble& trouble, std::string_view row_name);

template <class Row>
[[nodiscard]] std::optional<std::size_t> root_in_row(
    const health::Verdict& verdict, const health::Trouble& trouble, const Row& row) {
    if constexpr (requires { row.name; }) {
        return root_of(verdict, trouble, row.name);
    } else {
        return root_of(verdict, trouble, "");
    }
}

/// Whether the row has troubles, and the verdict's cause is or explains each of them.
template <class Row>
[[nodiscard]] bool follows_cause(const health::Verdict& verdict, const Row& row) {
    return !row.troubles.empty() && std::ranges::all_of(row.troubles, [&](const health::Trouble& each) {
        return root_in_row(verdict, each, row) == std::size_t{0};
    });
}
/// Only Fulmar's own streams follow a cause.
[[nodiscard]] bool follows_cause(const health::Verdict& verdict, const metrics::StreamRow& row);

/// The keys of an overview's JSON that hold a list of rows.
inline constexpr const char* kOverviewLists[] = {"streams", "members", "recordings", "applications",
    "clusters", "sources", "archives", "topics", "ports", "paths", "links"};

[[nodiscard]] nlohmann::ordered_json to_json(const Overview& overview);
[[nodiscard]] nlohmann::ordered_json to_json(const health::Troubles& troubles, const health::Reader& reader);
[[nodiscard]] nlohmann::ordered_json to_json(const health::Verdict& verdict, const health::Reader& reader);

}  // namespace fulmar::watch
