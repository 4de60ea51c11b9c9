/// Publishes a member's health and its latency histograms in its driver's counters. kHealthFacts and
/// member_counters.h have the counters' type ids.
/// threads: the member's.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "client/pending_counter.h"
#include "cluster_member/health/time_histogram.h"
#include "cluster_member/options.h"
#include "health/member_health.h"

namespace fulmar::cluster {

class HealthCounters {
  public:
    HealthCounters(const MemberOptions& options, Client& client) : options_(options), client_(client) {}

    /// The first call only asks the driver for the counters.
    void set(const MemberHealth& health);

    [[nodiscard]] TimeHistogram& commit_times() { return commit_times_; }
    [[nodiscard]] TimeHistogram& sync_times() { return sync_times_; }

  private:
    /// Each call of set() goes through counters_ in the same order.
    [[nodiscard]] client::PendingCounter& next_counter();
    void set_of_member(client::PendingCounter& counter, raft::MemberId member, std::int32_t type_id,
        std::string_view name, std::int64_t value);
    void set_backups(const MemberHealth& health);
    void set_peers(const MemberHealth& health);
    void set_zones(const MemberHealth& health);
    /// Asks for a counter whose key has a name, such as a backup's.
    [[nodiscard]] client::PendingCounter named_counter(
        raft::MemberId member, const std::string& subject, std::int32_t type_id, const char* what);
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
    std::map<std::string, client::PendingCounter> backup_gaps_;
    struct PeerCounters {
        client::PendingCounter standing;
        client::PendingCounter clock_difference;
        client::PendingCounter signs;
        client::PendingCounter refusal;  ///< It exists only while the link is refused.
    };
    std::map<raft::MemberId, PeerCounters> peers_;
    /// By zone, member and type id.
    std::map<std::tuple<std::string, raft::MemberId, std::int32_t>, client::PendingCounter> zones_;
};

}  // namespace fulmar::cluster
