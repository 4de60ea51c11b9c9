/// The members of a cluster as its clients know them: `0=host:port,1=host:port`.
/// threads: pure functions.  source: Aeron cluster ingress endpoints.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cluster_client/history_survey.h"
#include "fulmar/result.h"

namespace fulmar::cluster_client {

inline constexpr std::size_t kMembersMax = 64;

struct MemberEndpoint {
    std::int32_t member_id = -1;
    std::string endpoint;

    bool operator==(const MemberEndpoint&) const = default;
};

/// The membership as members have last told it to a visitor. Nothing is told until an operator changes the
/// members.
struct KnownMembers {
    std::uint64_t changes = 0;
    std::int64_t term = 0;
    std::int64_t position = 0;  ///< the end of the membership's entry in the log
    /// The voters, and the learners that the program's own list names. An address in that list overrides the
    /// members'.
    std::vector<MemberEndpoint> members;
    HistorySurvey survey{};
    /// Learners and leaders that the members in use do not include. They are asked when those fail.
    std::vector<MemberEndpoint> others{};
    /// The learner whose driver this program uses, or -1. The voters may be in another data centre, so the
    /// feed, replays and files come from this member while it can give them.
    std::int32_t own_learner = -1;

    /// Adds a member to `others`, unless it is in use. `listed` is the program's own list, which is in use
    /// while `members` is empty.
    void note(const MemberEndpoint& member, std::string_view listed);
    /// Does that for each member of `listed`. One that was removed may have joined again.
    void note_all(std::string_view listed);
    /// Returns the members in use and the others, as endpoints_text() does.
    [[nodiscard]] std::string endpoints(std::string_view listed) const;
};

/// The reverse of parse_endpoints().
[[nodiscard]] std::string endpoints_text(const std::vector<MemberEndpoint>& members);

/// Also of foreign text: what comes back can stand in a channel.
/// errors: kGeneric with what is wrong.
[[nodiscard]] Result<std::vector<MemberEndpoint>> parse_endpoints(std::string_view text);

}  // namespace fulmar::cluster_client
