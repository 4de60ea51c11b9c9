/// Says why the cluster cannot do without a member or a replica now. An empty text lets a deploy stop it.
/// threads: pure functions.
#pragma once

#include <string>

#include "apps/fulmar/site/deploy/situation.h"

namespace fulmar::site {

inline constexpr const char* kNoLeader = "the cluster has no leader";

/// Judges the live replicas of this member's host, or `only` among them.
[[nodiscard]] std::string why_replicas_are_needed(
    const Situation& now, int member, const std::string& only = "");
/// Judges the member's vote and its host's replicas. One or two voters cannot be restarted without a pause.
[[nodiscard]] std::string why_member_is_needed(const Situation& now, int member);

}  // namespace fulmar::site
