/// Tells how a running backup is: in lines on its output, and over HTTP.
/// threads: one owner. The pages are made on the server's threads, from a copy of the last status.
#pragma once

#include <memory>
#include <mutex>
#include <string>

#include "apps/watch/status_pages.h"
#include "backup/backup_run.h"

namespace fulmar::cli {

class BackupReporter {
  public:
    struct Options {
        std::string dir;
        std::string name;
        bool json = false;
        Duration interval;  ///< between two lines of status while all is well
    };

    explicit BackupReporter(Options options) : options_(std::move(options)) {}

    /// Serves /metrics, /healthz and /readyz if `http` has an address.  errors: the address cannot be had.
    [[nodiscard]] Status serve(const watch::HttpOptions& http, const drivers::PageSecurity& security);
    void notice(const std::string& text) const;
    void warn(const std::string& text) const { print_event("warning", text, true); }
    /// Takes the newest status, and prints what has changed or is due.
    void update(const backup::RunStatus& status, const backup::Catalog& catalog, Instant now);
    /// event: the key `event` of the JSON line, and the first word of the text.
    void print_status(
        const char* event, const backup::RunStatus& status, const backup::Catalog& catalog) const;

  private:
    /// A backup that catches up prints its status at least this often.
    static constexpr Duration kCatchUpInterval = seconds(5);

    void print_event(const char* event, const std::string& text, bool is_error) const;
    [[nodiscard]] backup::RunStatus last_status() const;
    [[nodiscard]] drivers::StatusPage metrics_page() const;
    [[nodiscard]] drivers::StatusPage readiness_page() const;

    const Options options_;
    mutable std::mutex mutex_;
    backup::RunStatus status_;  // guarded by mutex_
    std::string trouble_;       // as it was last printed
    Instant trouble_at_{};
    bool has_followed_ = false;
    std::optional<Instant> printed_at_;
    std::unique_ptr<drivers::StatusServer> server_;  // It ends first.
};

}  // namespace fulmar::cli
