/// Finds the backups that have stopped reporting, or report gaps. Only a leader receives their reports.
/// threads: one owner.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>

#include "cluster/backup_claims.h"
#include "fulmar/time.h"

namespace fulmar::cluster {

class BackupSilences {
  public:
    /// A running backup reports every second.
    static constexpr Duration kSilenceMax = seconds(30);
    /// The timeout of a backup that this leader has not seen running. It may be a nightly one with `--once`.
    static constexpr Duration kClaimAgeMax = seconds(std::int64_t{26} * 3600);

    void on_report(std::string_view name, bool goes_on, Instant now, std::int64_t gaps = 0) {
        heard_[std::string(name)] = {now, goes_on ? kSilenceMax : kClaimAgeMax, gaps};
    }

    /// Returns the number of gaps of each backup that has any.
    [[nodiscard]] std::map<std::string, std::int64_t> gaps() const {
        std::map<std::string, std::int64_t> found;
        for (const auto& [name, heard] : heard_) {
            if (heard.gaps > 0) {
                found[name] = heard.gaps;
            }
        }
        return found;
    }

    /// Returns how long each overdue backup has been silent, and forgets backups that have no claim.
    /// branch: the history's newest.  time_ns: the cluster's time
    [[nodiscard]] std::map<std::string, Duration> look(
        std::span<const BackupClaim> claims, std::int64_t time_ns, Instant now, const Branch& branch = {}) {
        std::erase_if(heard_, [claims](const auto& each) {
            return std::ranges::count(claims, each.first, &BackupClaim::name) == 0;
        });
        std::map<std::string, Duration> silent;
        for (const BackupClaim& claim : claims) {
            if (claim.is_inherited_by(branch)) {
                // No backup has this history yet, not even a nightly one.
                heard_.try_emplace(claim.name, Heard{now, kSilenceMax});
            }
            const auto found = heard_.find(claim.name);
            const Heard heard =
                found != heard_.end() ? found->second : Heard{now - nanoseconds(time_ns - claim.time_ns)};
            if (now - heard.at > heard.timeout) {
                silent[claim.name] = now - heard.at;
            }
        }
        return silent;
    }

  private:
    struct Heard {
        Instant at;
        Duration timeout = kClaimAgeMax;
        std::int64_t gaps = 0;
    };

    std::map<std::string, Heard> heard_;
};

}  // namespace fulmar::cluster
