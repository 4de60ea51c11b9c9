/// Answers backups' requests (cluster/backup_schema.h). On the leader it logs how far each backup has come,
/// so that the members keep the log after that.
/// threads: the member's thread.
/// bounds: it logs at most one report of a backup in kEntryInterval.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "cluster/backup_schema.h"
#include "fulmar/result.h"
#include "fulmar/sbe/decoder.h"
#include "fulmar/time.h"
#include "health/backup_silences.h"

namespace fulmar::cluster {

class LogAppender;
class StateMachine;
class Visit;
struct BackupClaim;
struct Leadership;
struct MemberOptions;

class BackupRequests {
  public:
    static constexpr Duration kEntryInterval = milliseconds(200);

    /// All outlive it.
    struct Parts {
        const MemberOptions& options;
        const StateMachine& state;
        const Leadership& leadership;
        LogAppender& appender;
    };

    explicit BackupRequests(const Parts& parts) : parts_(parts) {}

    /// Returns false if the request is not one of its own.
    bool on_visit(Visit& visit, Instant now);
    /// Ends a claim. Only a leader that serves may call this.
    [[nodiscard]] Status retire(std::string_view name);
    /// Returns MemberHealth::silent_backups.  time_ns: the cluster's time
    [[nodiscard]] std::map<std::string, Duration> silent(std::int64_t time_ns, Instant now);
    /// Returns MemberHealth::backup_gaps.
    [[nodiscard]] std::map<std::string, std::int64_t> gaps() const { return silences_.gaps(); }

  private:
    // Each of these three returns false if it has refused the visit.
    [[nodiscard]] bool admit(Visit& visit) const;
    [[nodiscard]] bool take(Visit& visit, const sbe::Decoder<ReportBackup>& report, Instant now);
    [[nodiscard]] bool take(Visit& visit, const sbe::Decoder<RetireBackup>& request);
    [[nodiscard]] const BackupClaim* find(std::string_view name) const;
    [[nodiscard]] bool may_log(std::string_view name, Instant now);
    void answer(Visit& visit) const;

    const Parts parts_;
    std::map<std::string, Instant, std::less<>> logged_at_;
    BackupSilences silences_;
};

}  // namespace fulmar::cluster
