/// Shows a member's health and its histograms in counters (member_counters.h has their types).
/// threads: the member's.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "client/pending_counter.h"
#include "cluster_member/health/time_histogram.h"
#include "cluster_member/options.h"
#include "health/member_health.h"

namespace fulmar::cluster {

class HealthCounters {
  public:
    HealthCounters(const MemberOptions& options, Client& client) : options_(options), client_(client) {}

    /// The first call asks for the counters.  time_ns: the cluster's time
    void set(const MemberHealth& health, std::int64_t time_ns);

    [[nodiscard]] TimeHistogram& commit_times() { return commit_times_; }
    [[nodiscard]] TimeHistogram& sync_times() { return sync_times_; }

  private:
    /// Sets the next counter, in the order of the first call.
    template <class Make>
    void set_next(std::int64_t value, Make&& make);
    void set_about(raft::MemberId member, std::int32_t type_id, const char* name, std::int64_t value);
    void set_backups(const MemberHealth& health);
    void set_peers(const MemberHealth& health);
    void set_of_backup(client::PendingCounter& counter, const std::string& backup, std::int32_t type_id,
        const char* what, std::int64_t value);
    void set_histogram(
        std::int32_t bucket_type, std::int32_t sum_type, const char* name, const TimeHistogram& times);

    const MemberOptions& options_;
    Client& client_;
    TimeHistogram commit_times_;
    TimeHistogram sync_times_;
    std::vector<client::PendingCounter> counters_;
    std::size_t next_ = 0;
    struct BackupCounters {
        client::PendingCounter bytes;
        client::PendingCounter state;
    };
    std::map<std::string, BackupCounters> backups_;
    std::map<std::string, client::PendingCounter> silent_backups_;
    struct PeerCounters {
        client::PendingCounter standing;
        client::PendingCounter clock_difference;
        client::PendingCounter signs;
        client::PendingCounter refusal;  ///< It exists only during one.
    };
    std::map<raft::MemberId, PeerCounters> peers_;
};

}  // namespace fulmar::cluster
