/// Makes the leader take outputs only from replicas that act as their application's active version
/// (lib/decisions/0069).
///
/// Each replica declares its version in an ActsAs message. The gate compares that with the application's
/// rules, including the changes that this leader has appended and that are not committed yet.
/// threads: the member's thread. Nothing is allocated per batch.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "fulmar/time.h"
#include "sequencer/order/claims.h"

namespace fulmar::sequencer {

class VersionGate {
  public:
    enum class Verdict : std::uint8_t {
        kTake,
        kHold,  ///< A hand-over is open.
        kDrop,  ///< The replica does not follow the active rules, or has not said that it does.
    };

    void on_elected(const Claims& claims);
    void on_appended(const std::string& application, const RuleChange& change);
    void on_retired(const std::string& application);
    void on_declared(std::int64_t session, std::uint32_t version, std::int64_t position);
    /// Forgets the sessions for which `is_open(session)` is false.
    template <class IsOpen>
    void keep(IsOpen&& is_open) {
        std::erase_if(sessions_, [&](const auto& each) { return !is_open(each.first); });
    }

    [[nodiscard]] Verdict judge(const SourceState& application, std::int64_t session) {
        return rules_.empty() ? Verdict::kTake : look_up(application, session);
    }
    /// Call it for each report. Returns true if the replica has long failed to declare a version that the
    /// rules need.
    [[nodiscard]] bool is_outdated(const SourceState& application, std::int64_t session, Instant now);
    /// They are empty for most applications.
    [[nodiscard]] const Rules& rules_of(const SourceState& application) const;

  private:
    /// A replica sends ActsAs many times within this time and this number of reports.
    static constexpr Duration kDeclarationTimeout = seconds(2);
    static constexpr int kUndeclaredReportsMax = 10;

    struct Session {
        std::optional<std::uint32_t> version;
        std::int64_t position = 0;
        SourceId judged_for = 0;  ///< 0: `verdict` is stale
        Verdict verdict = Verdict::kTake;
        int undeclared_reports = 0;
        Instant undeclared_since;
    };

    [[gnu::noinline]] Verdict look_up(const SourceState& application, std::int64_t session);
    void forget_verdicts();

    std::map<std::string, Rules> rules_;
    std::map<std::int64_t, Session> sessions_;
    std::int64_t branched_at_ = INT64_MAX;
    Rules no_rules_;
};

}  // namespace fulmar::sequencer
