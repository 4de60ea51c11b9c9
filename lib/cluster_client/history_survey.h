/// Finds out whether a program's members are of one cluster, and which of them to use if they are not
/// (lib/decisions/0076).
///
/// A history wins over those that it descends from. A restored one may be a trial, so it counts as unrelated
/// to an original that still runs. Among unrelated ones a program stays with the one that it follows, and
/// otherwise takes the one that serves. A member names the others that have its history, so nobody else is
/// asked in a sound cluster.
/// threads: one owner.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "cluster/history.h"
#include "fulmar/time.h"

namespace fulmar::cluster_client {

struct MemberEndpoint;

class HistorySurvey {
  public:
    /// Takes a member's HistoryNotice, and ignores other bytes. `listed` are the members that the program
    /// uses.
    void on_notice(std::int32_t member, std::span<const std::byte> bytes,
        const std::vector<MemberEndpoint>& listed, Instant now);
    /// The member has answered a greeting. A member without a history sends no notice before that.
    void on_greeted(std::int32_t member);
    /// The driver is making a sealed link, perhaps with an awaited member. That time does not count as
    /// silence.
    void on_handshake(Instant now);
    /// Gives up on a member that stays silent. Returns true when it is to be greeted.
    [[nodiscard]] bool poll(std::int32_t member, bool is_connected, Instant now);

    /// Whether the first verdict still waits for a member. No member's answer may be used until then.
    [[nodiscard]] bool is_pending() const { return !is_settled_ && !members_.empty(); }
    /// Returns the members that have another history than the one to follow, in the order of their ids.
    [[nodiscard]] const std::vector<std::int32_t>& shunned() const { return shunned_; }
    [[nodiscard]] bool shuns(std::int32_t member) const {
        return std::ranges::binary_search(shunned_, member);
    }
    /// Says which two clusters serve, or is empty.
    [[nodiscard]] const std::string& conflict() const { return conflict_; }

  private:
    enum class Rank : std::uint8_t { kOutdated, kIdle, kServing, kFollowed };
    enum class Contact : std::uint8_t { kSilent, kAwaited, kHeard };
    struct Member {
        std::vector<cluster::HistoryId> histories{};  ///< The last one is its present one. Empty: unknown.
        std::size_t originals = 0;                    ///< So many of them precede its last restore.
        Rank rank = Rank::kIdle;                      ///< as it reports itself
        Contact contact = Contact::kSilent;
        Instant since{};  ///< of `contact`
        Instant greet_at{};

        [[nodiscard]] bool has(const cluster::HistoryId& id) const {
            return std::ranges::count(histories, id) > 0;
        }
    };

    [[nodiscard]] bool still_runs(const cluster::HistoryId& history) const;
    [[nodiscard]] bool may_be_trial_of(const Member& member, const cluster::HistoryId& history) const;
    [[nodiscard]] Rank rank_of(const cluster::HistoryId& history) const;
    void judge();

    std::map<std::int32_t, Member> members_;
    Instant first_handshake_ = Instant::never();
    bool is_settled_ = false;
    cluster::HistoryId followed_;
    std::vector<std::int32_t> shunned_;
    std::string conflict_;
};

}  // namespace fulmar::cluster_client
