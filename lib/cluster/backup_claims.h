/// How far each backup has come. A backup claims the log from there on. This is a part of the replicated
/// state.
/// threads: one owner.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/history.h"

namespace fulmar::cluster {

/// The SHA-256 of a backup's last manifest.
using BackupHead = std::array<std::byte, 32>;

struct BackupClaim {
    std::string name;
    std::int64_t position = 0;  ///< The backup has the log before it.
    std::int64_t time_ns = 0;   ///< The cluster's time of its last report.
    BackupHead head{};

    /// Whether it is left from before a recovery or a restore, which has ended its backup.
    [[nodiscard]] bool is_inherited_by(const Branch& branch) const {
        return branch.has_cut() && time_ns <= branch.time_ns;
    }
    bool operator==(const BackupClaim&) const = default;
};

class BackupClaims {
  public:
    /// What the log means depends on these limits, so no setting changes them.
    static constexpr std::size_t kBackupsMax = 16;
    static constexpr std::size_t kNameMax = 64;

    /// Returns whether the name has 1 to kNameMax bytes and no control character.
    [[nodiscard]] static bool is_valid_name(std::string_view name);

    /// Adds a claim, or replaces the one of that name. Returns false if the name is new and there is no room.
    bool put(BackupClaim claim);
    void retire(std::string_view name);
    void clear() { claims_.clear(); }

    /// In the order of their names.
    [[nodiscard]] std::span<const BackupClaim> all() const { return claims_; }
    [[nodiscard]] const BackupClaim* find(std::string_view name) const;

  private:
    std::vector<BackupClaim> claims_;
};

/// Returns the refusal for a name that none of these claims has.
[[nodiscard]] std::string explain_unknown_backup(std::string_view name, std::span<const BackupClaim> claims);

}  // namespace fulmar::cluster
