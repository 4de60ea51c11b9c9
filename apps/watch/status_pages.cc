#include "apps/watch/status_pages.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <unistd.h>
#include <utility>

#include "apps/watch/driver_view.h"
#include "apps/watch/monitor.h"
#include "apps/watch/watch_page.h"
#include "base/printable.h"
#include "base/units.h"
#include "client/link_state.h"
#include "drivers/client_runtime/sealing.h"
#include "drivers/memory_map/user_path.h"
#include "drivers/output/output.h"
#include "metrics/exposition.h"
#include "metrics/member_reading.h"

namespace fulmar::watch {
namespace {

using drivers::StatusPage;
using metrics::Exposition;
using metrics::Family;

constexpr std::string_view kTextFormat = "text/plain; version=0.0.4; charset=utf-8";

constexpr Family kUp{"fulmar_up", "1 while the driver is alive. Its counters are left out otherwise."};
constexpr Family kHeartbeatAge{
    "fulmar_heartbeat_age_seconds", "Time since the driver's last heartbeat; -1 after it has shut down."};
constexpr Family kStreamBacklog{
    "fulmar_stream_backlog_bytes", "Data that is not sent yet, or that the slowest subscriber has not read."};
constexpr Family kStreamDelay{
    "fulmar_stream_queueing_delay_seconds", "How long a stream's backlog has been waiting."};
constexpr Family kStreamMissing{"fulmar_stream_missing_bytes",
    "Data that a stream has lost for good. It is shown for ten minutes after a loss."};
constexpr Family kMemberLag{"fulmar_cluster_member_lag_bytes", "Committed log that a member lacks."};
constexpr Family kMemberDelay{
    "fulmar_cluster_member_lag_seconds", "How long a member has lacked a part of the committed log."};
constexpr Family kArchiveDiskLow{
    "fulmar_archive_disk_low", "1 while an archive refuses new recordings because its disk is nearly full."};
constexpr Family kTroubles{
    "fulmar_troubles", "1 for each trouble that `fulmar top` shows, with the rule that alerts on it."};

/// Answers a probe with what `judge` makes of the driver's counters, unless the driver is dead.
StatusPage probe(const std::string& dir, const std::function<StatusPage(const metrics::Look&)>& judge) {
    const auto driver = DriverView::open(dir);
    if (!driver) {
        return {.status = 503, .text = driver.error().message + "\n"};
    }
    const std::int64_t age = driver->heartbeat_age_ms();
    if (age < 0 || age > kDriverSilenceMax) {
        return {.status = 503,
            .text = age < 0 ? fmt::format("the driver in {} has shut down\n", dir)
                            : fmt::format("the driver in {} has been silent for {} ms\n", dir, age)};
    }
    return judge(look_at(*driver));
}

/// Anybody may read an answer with the status 200, so only a trusted reader gets its details.
StatusPage verdict_page(const metrics::Look& look, bool is_trusted) {
    const std::optional<health::Verdict> verdict = verdict_at(look);
    if (!verdict) {
        const std::string why = metrics::why_member_is_not_ready(look);
        return {
            .status = 503, .text = (why.empty() ? "no member of a cluster uses this driver" : why) + "\n"};
    }
    const bool is_brief = !is_trusted && !verdict->is_stopped();
    return {.status = verdict->is_stopped() ? 503 : 200,
        .text = (is_brief ? headline_of(*verdict) : line_of(*verdict, {})) + "\n"};
}

/// Such a cluster still commits, since it has kept a reserve for that.
bool has_no_room_for_messages(const metrics::MemberReading& member) {
    return member.cause && member.cause->trouble.kind == health::Kind::kDiskAtReserve &&
           (member.cause->stops || member.cause->trouble.figures.contains("holds"));
}

StatusPage readiness_of(const metrics::Look& look, const WhyNotReady& why_not_ready) {
    std::string why = metrics::why_member_is_not_ready(look);
    if (why.empty() && why_not_ready) {
        why = why_not_ready();
    }
    if (why.empty() && std::ranges::any_of(metrics::read_members(look), has_no_room_for_messages)) {
        why = "the cluster takes no messages, because a disk is full: `fulmar status` names it";
    }
    return why.empty() ? StatusPage{.text = "ready\n"} : StatusPage{.status = 503, .text = why + "\n"};
}

/// A follower's counters have only its leader's cause. The leader's view has the other troubles.
void add_leaders_troubles(nlohmann::ordered_json& verdict, const nlohmann::ordered_json& service) {
    if (verdict.is_null() || verdict.at("cause").is_null() || service.is_null() ||
        service.at("view").at("of") == service.at("view").at("asked")) {
        return;
    }
    // The view may be a second older than the counters, and so have another cause.
    nlohmann::ordered_json troubles = service.at("verdict").at("others");
    troubles.insert(troubles.begin(), service.at("verdict").at("cause"));
    const nlohmann::ordered_json& cause = verdict.at("cause");
    verdict.at("others").clear();
    for (nlohmann::ordered_json& each : troubles) {
        if (!each.is_null() &&
            (each.at("name") != cause.at("name") || each.at("subject") != cause.at("subject"))) {
            verdict.at("others").push_back(std::move(each));
        }
    }
}

/// Answers with what `select` makes of the overview, unless the driver is dead.
StatusPage api_page(
    Monitor& monitor, const std::function<nlohmann::ordered_json(nlohmann::ordered_json)>& select) {
    const auto overview = monitor.look();
    if (!overview) {
        return {.status = 503, .text = overview.error().message + "\n"};
    }
    return json_page(select(to_json(**overview)));
}

/// A trouble of a process or a device has no subject, since its row names that.
std::string subject_of(const health::Trouble& trouble, const auto& row) {
    if constexpr (requires { row.name; }) {
        return trouble.subject.empty() ? row.name : trouble.subject;
    } else if constexpr (requires { row.recording; }) {
        return std::to_string(row.recording);
    } else {
        return trouble.subject;
    }
}

/// Adds the figures that no single counter has.
void add_derived(Exposition& exposition, const Overview& overview) {
    const auto label = &Exposition::label;
    overview.for_each_trouble([&](const health::Trouble& each, const auto& row) {
        exposition.add(kTroubles, 1,
            label("trouble", row_of(each.kind).name) + "," + label("subject", subject_of(each, row)) + "," +
                label("severity", to_string(each.severity())) + "," + label("rule", row_of(each.kind).alert));
    });
    for (const metrics::StreamRow& row : overview.streams) {
        const std::string labels = label("channel", row.channel) + "," +
                                   label("stream", std::to_string(row.stream)) + "," +
                                   label("session", std::to_string(row.session)) + "," +
                                   label("direction", row.is_receiving ? "in" : "out");
        exposition.add(kStreamBacklog, static_cast<double>(row.backlog), labels);
        exposition.add(kStreamDelay, base::in_seconds(row.delay), labels);
        if (row.missing > 0) {
            exposition.add(kStreamMissing, row.missing, labels);
        }
    }
    for (const metrics::MemberRow& row : overview.members) {
        if (row.member && row.position) {
            const std::string labels = label("cluster", std::to_string(row.cluster)) + "," +
                                       label("member", std::to_string(*row.member));
            exposition.add(kMemberLag, static_cast<double>(row.lag), labels);
            exposition.add(kMemberDelay, base::in_seconds(row.delay), labels);
        }
    }
    for (const metrics::ArchiveRow& row : overview.archives) {
        if (row.disk_free && !row.is_silent) {
            exposition.add(
                kArchiveDiskLow, row.is_disk_low ? 1 : 0, label("archive", std::to_string(row.archive)));
        }
    }
}

drivers::PageSecurity security_by_variables() {
    const auto told = drivers::Sealing::of();
    return {.secure_dir = told.dir,
        .takes_plain = told.dir.empty() || told.round == "accept" || told.round == "send"};
}

bool can_read_key(const std::string& secure_dir) {
    return ::access((secure_dir + "/key.pem").c_str(), R_OK) == 0;
}

void warn(const std::string& text) {
    drivers::print_error_line("warning: " + text);
}

/// The pages stay up while plain requests are allowed.
drivers::PageSecurity usable(drivers::PageSecurity security) {
    if (security.secure_dir.empty() || !security.takes_plain || can_read_key(security.secure_dir)) {
        return security;
    }
    warn(base::printable(
        "the pages are served in the clear, because " + security.secure_dir +
        "/key.pem cannot be read: before the round require, run as the driver's user or set FULMAR_SECURE_DIR"));
    return {};
}

}  // namespace

void add_settings(config::SettingTable& table, HttpOptions& options) {
    table
        .add({"http"}, options.address, config::Text{},
            "Serve the live page, /metrics, /api/overview, /healthz, /readyz and /statusz at this host:port. "
            "A port alone, such as 9464, listens on loopback. With a secure-dir it serves TLS")
        .defaults_to("nowhere");
    table
        .add({"http-token-file"}, options.token_file, drivers::ProtectingPath{"the pages may be open to all"},
            "File with the token that readers of these pages have to send as `Authorization: Bearer "
            "TOKEN`. Off loopback they need one. The probes /healthz, /readyz and /statusz need none")
        .defaults_to("none; with a secure-dir and off loopback, its file `token`");
}

Status read_token(HttpOptions& options) {
    if (!options.token_file.empty()) {
        FULMAR_TRY(token, drivers::read_token_file(options.token_file));
        options.token = std::move(token);
    }
    return Done{};
}

drivers::PageSecurity page_security(const CountersReader& counters) {
    drivers::PageSecurity own = security_by_variables();
    const auto folder = counters.find(layout::counter_type::kLinkFolder, 0);
    if (!folder) {
        return own;
    }
    const std::string dir = counters.label(*folder).erase(0, layout::kLinkLabelStart.size());
    return {.secure_dir = can_read_key(dir) || own.secure_dir.empty() ? dir : own.secure_dir,
        .takes_plain = client::link_mode(counters) != layout::LinkMode::kRequire};
}

drivers::PageSecurity page_security(const std::string& dir) {
    const auto driver = DriverView::open(dir);
    return driver ? page_security(driver->counters()) : security_by_variables();
}

/// Opens the driver's files for each answer, since a driver that restarts makes new ones.
std::string metrics_text(Monitor& monitor) {
    Exposition exposition;
    const auto driver = DriverView::open(monitor.dir());
    const std::int64_t age = driver ? driver->heartbeat_age_ms() : -1;
    const bool is_up = age >= 0 && age <= kDriverSilenceMax;
    exposition.add(kUp, is_up ? 1 : 0);
    if (driver) {
        exposition.add(kHeartbeatAge, age < 0 ? -1 : static_cast<double>(age) / 1e3);
    }
    // A dead driver's file still has its last counters, which would pass for current ones.
    if (is_up) {
        exposition.add(look_at(*driver));
    }
    if (const auto overview = monitor.look()) {
        add_derived(exposition, **overview);
    }
    return exposition.text();
}

StatusPage json_page(const nlohmann::ordered_json& json) {
    return {.type = "application/json",
        .text = json.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace)};
}

Result<std::unique_ptr<drivers::StatusServer>> serve_pages(
    const HttpOptions& options, const std::string& dir, WhyNotReady why_not_ready, MorePages more) {
    if (options.address.empty()) {
        return std::unique_ptr<drivers::StatusServer>();
    }
    const auto monitor = std::make_shared<Monitor>(dir);
    const drivers::PageSecurity security = usable(page_security(dir));
    const auto with_service = [service = std::move(more.service),
                                  has_messages = more.pages.contains("/api/messages")](
                                  nlohmann::ordered_json all) {
        all["service"] = service ? service() : nlohmann::ordered_json();
        all["has_messages"] = has_messages;
        add_leaders_troubles(all.at("verdict"), all.at("service"));
        return all;
    };
    drivers::StatusServer::Pages pages{
        {"/",
            [] { return StatusPage{.type = "text/html; charset=utf-8", .text = std::string(watch_page())}; }},
        {"/api/overview", [monitor, with_service] { return api_page(*monitor, with_service); }},
        {"/metrics",
            [monitor] {
                return StatusPage{.type = std::string(kTextFormat), .text = metrics_text(*monitor)};
            }},
        {"/healthz", [] { return StatusPage{.text = "alive\n"}; }},
        {"/readyz",
            [dir, why = std::move(why_not_ready)] {
                return probe(dir, [&why](const metrics::Look& look) { return readiness_of(look, why); });
            }},
        {"/statusz", [dir](const drivers::PageRequest& request) {
             return probe(
                 dir, [&](const metrics::Look& look) { return verdict_page(look, request.is_trusted); });
         }}};
    for (const char* list : kOverviewLists) {
        pages[std::string("/api/") + list] = [monitor, list] {
            return api_page(*monitor, [list](nlohmann::ordered_json all) { return std::move(all[list]); });
        };
    }
    pages.merge(more.pages);
    const drivers::StatusServerOptions settings{.address = options.address,
        .token = options.token,
        .open_paths = {"/", "/healthz", "/readyz", "/statusz"},
        .security = security,
        .on_warning = warn};
    FULMAR_TRY(server, drivers::StatusServer::start(settings, pages));
    if (options.is_announced) {
        drivers::print_line(fmt::format("{0}/ has a page, {0}/metrics what Prometheus reads", server->url()));
    }
    return server;
}

}  // namespace fulmar::watch
