#include "apps/fulmar/backup/reporter.h"

#include <algorithm>
#include <filesystem>
#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <system_error>

#include "apps/fulmar/backup/text.h"
#include "base/hex.h"
#include "base/units.h"
#include "drivers/output/output.h"
#include "metrics/backup_exposition.h"

namespace fulmar::cli {
namespace {

void print_json_line(const nlohmann::ordered_json& object) {
    drivers::print_line(object.dump(-1, ' ', true, nlohmann::ordered_json::error_handler_t::replace));
}

}  // namespace

Status BackupReporter::serve(const watch::HttpOptions& http, const drivers::PageSecurity& security) {
    if (http.address.empty()) {
        return Done{};
    }
    const drivers::StatusServer::Pages pages{{"/metrics", [this] { return metrics_page(); }},
        {"/healthz", [] { return drivers::StatusPage{.text = "alive\n"}; }},
        {"/readyz", [this] { return readiness_page(); }}};
    FULMAR_TRY(server,
        drivers::StatusServer::start({.address = http.address,
                                         .token = http.token,
                                         .open_paths = {"/healthz", "/readyz"},
                                         .security = security,
                                         .on_warning = [this](const std::string& text) { warn(text); }},
            pages));
    server_ = std::move(server);
    notice(fmt::format("{}/metrics has what Prometheus reads", server_->url()));
    return Done{};
}

void BackupReporter::notice(const std::string& text) const {
    print_event("notice", text, false);
}

void BackupReporter::update(const backup::RunStatus& status, const backup::Catalog& catalog, Instant now) {
    {
        const std::scoped_lock lock(mutex_);
        status_ = status;
    }
    // A trouble's text may change with each attempt, so a change is printed only now and then.
    const std::string trouble = status.trouble ? status.trouble->message : "";
    if (trouble.empty() != trouble_.empty() ||
        (trouble != trouble_ && now - trouble_at_ >= kCatchUpInterval)) {
        print_event(trouble.empty() ? "recovered" : "trouble",
            trouble.empty() ? "the backup works again" : trouble + "; the backup keeps trying",
            !trouble.empty());
        trouble_ = trouble;
        trouble_at_ = now;
    }
    const bool is_catching_up =
        !status.trouble && (status.lag > kCatchUpInterval * 2 || status.snapshots_length > 0);
    const Duration interval =
        is_catching_up ? std::min(options_.interval, kCatchUpInterval) : options_.interval;
    printed_at_ = printed_at_.value_or(now);
    if (status.is_following && !has_followed_) {
        has_followed_ = true;
        printed_at_ = now;
        print_status("following", status, catalog);
    } else if (now - *printed_at_ >= interval) {
        printed_at_ = now;
        print_status("status", status, catalog);
    }
}

void BackupReporter::print_status(
    const char* event, const backup::RunStatus& status, const backup::Catalog& catalog) const {
    const std::string head = base::to_hex(status.head.hash);
    if (options_.json) {
        return print_json_line(
            {{"event", event}, {"end", backup_place_json(status.end)}, {"lag_bytes", status.lag_length},
                {"lag_s", base::in_seconds(status.lag)}, {"snapshot_bytes_wanted", status.snapshots_length},
                {"gaps", status.gaps}, {"manifest", status.head.number}, {"head", head},
                {"trouble", status.trouble ? status.trouble->message : ""}});
    }
    const std::string lag = status.lag_length == 0 && status.lag == Duration{}
                                ? "no lag"
                                : fmt::format("lag {} and {}", base::size_text(status.lag_length),
                                      base::duration_text(status.lag));
    drivers::print_line(fmt::format("{}: {}, {}{}{}", event,
        catalog.end() ? "at " + backup_place_text(catalog, status.end) : "no piece yet", lag,
        status.snapshots_length == 0
            ? ""
            : ", " + base::size_text(status.snapshots_length) + " of snapshots to copy",
        catalog.is_empty() ? "" : ", head " + head));
}

void BackupReporter::print_event(const char* event, const std::string& text, bool is_error) const {
    if (options_.json) {
        print_json_line({{"event", event}, {"text", text}});
    } else if (is_error) {
        drivers::print_error_line("fulmar backup run: " + text);
    } else {
        drivers::print_line(text);
    }
}

backup::RunStatus BackupReporter::last_status() const {
    const std::scoped_lock lock(mutex_);
    return status_;
}

drivers::StatusPage BackupReporter::metrics_page() const {
    const backup::RunStatus status = last_status();
    std::error_code failed;
    const std::uint64_t available = std::filesystem::space(options_.dir, failed).available;
    return {.type = "text/plain; version=0.0.4; charset=utf-8",
        .text = metrics::backup_exposition({.name = options_.name,
            .position = status.end.position,
            .index = status.end.index,
            .manifests = status.head.number,
            .lag_length = status.lag_length,
            .lag = status.lag,
            .snapshots_length = status.snapshots_length,
            .last_gap_ns = status.last_gap_ns,
            .disk_free = failed ? std::nullopt : std::optional(available),
            .is_disk_full = status.trouble && status.trouble->code == ErrorCode::kStorageSpace,
            .has_trouble = status.trouble.has_value()})};
}

drivers::StatusPage BackupReporter::readiness_page() const {
    const backup::RunStatus status = last_status();
    if (status.trouble) {
        return {.status = 503, .text = status.trouble->message + "\n"};
    }
    return status.is_following
               ? drivers::StatusPage{.text = "ready\n"}
               : drivers::StatusPage{.status = 503, .text = "the backup does not follow the log yet\n"};
}

}  // namespace fulmar::cli
