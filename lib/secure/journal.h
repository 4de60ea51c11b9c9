/// Collects what the conductor shows of a driver's links: counts, state, and lines for the log.
/// threads: each function names its own. The conductor never waits for the keeper.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "fulmar/link_peer.h"
#include "fulmar/time.h"
#include "port/endpoint.h"
#include "secure/crypto.h"

namespace fulmar::secure {

struct PeerExpiry {
    std::int64_t at = INT64_MAX;  ///< units: seconds since 1970
    std::string name{};
    std::int64_t due_at = INT64_MAX;

    bool operator==(const PeerExpiry&) const = default;
};

struct LinkReport {
    std::string name;
    std::optional<LinkRole> role;
    std::string folder;
    std::int64_t expires_at = 0;  ///< units: seconds since 1970
    std::int64_t due_at = 0;
    PeerExpiry first_peer_expiry;
    std::size_t links = 0;
    std::uint64_t handshakes = 0;
    std::uint64_t denials = 0;
    std::size_t open_handshakes = 0;  ///< that this driver has begun
    std::string heard_notice;         ///< of the last member that has denied this driver with one
    std::string rejected_files;       ///< why; empty while the files are in force

    // These are since the last report.
    std::string last_refusal;
    std::vector<std::string> lines;
    std::map<port::Endpoint, std::string> unlinked;  ///< the lines of refusals that leave no link
};

/// Returns what has happened, why, and how to fix it.
[[nodiscard]] std::string refusal_line(const port::Endpoint& address, const Refusal& refusal);

class Journal {
  public:
    /// threads: any.
    void count(LinkRefusal reason) {
        // relaxed: a statistic.
        refusals_[static_cast<std::size_t>(reason)].fetch_add(1, std::memory_order_relaxed);
    }
    [[nodiscard]] std::uint64_t refusals(LinkRefusal reason) const {
        return refusals_[static_cast<std::size_t>(reason)].load(std::memory_order_relaxed);
    }

    // The keeper's:
    template <class Change>
    void change(Change change) {
        const std::lock_guard lock(mutex_);
        change(report_);
        // relaxed: the mutex orders the report.
        has_news_.store(true, std::memory_order_relaxed);
    }
    void say(std::string line);
    /// Logs a refusal that was counted. One host's refusals for one reason get a line every ten seconds.
    void tell(Instant now, const port::Endpoint& address, const Refusal& refusal);
    /// Reports a refusal as the reason why this address has no link. It is neither counted nor logged.
    void explain(const port::Endpoint& address, const Refusal& refusal);
    void refuse(Instant now, const port::Endpoint& address, const Refusal& refusal) {
        count(refusal.reason);
        tell(now, address, refusal);
    }

    /// Returns what denied peers are told.
    [[nodiscard]] std::string own_notice() {
        const std::lock_guard lock(mutex_);
        return own_notice_;
    }

    /// Returns false if the keeper is in the way. threads: the conductor.
    [[nodiscard]] bool try_set_own_notice(const std::string& notice) {
        const std::unique_lock lock(mutex_, std::try_to_lock);
        if (lock) {
            own_notice_ = notice.substr(0, layout::kLinkNoticeMax);
        }
        return lock.owns_lock();
    }
    /// relaxed: the mutex orders the report. threads: any.
    [[nodiscard]] bool has_news() const { return has_news_.load(std::memory_order_relaxed); }
    /// Returns nothing unless something has changed. threads: the conductor.
    [[nodiscard]] std::optional<LinkReport> take_report();

  private:
    std::array<std::atomic<std::uint64_t>, layout::kLinkRefusalCount> refusals_{};
    std::atomic<bool> has_news_{false};
    std::mutex mutex_;
    LinkReport report_;
    std::string own_notice_;
    std::map<std::tuple<LinkRefusal, port::IpAddress, std::string>, Instant> quiet_until_;  ///< the keeper's
};

}  // namespace fulmar::secure
