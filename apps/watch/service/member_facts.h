/// Reads what a member says about itself, the other members and the backups.
/// threads: one.
#pragma once

#include <cstdint>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "apps/watch/service/status_source.h"
#include "health/member_status.h"
#include "sequencer/leader/control/operator_schema.h"

namespace fulmar::watch {

[[nodiscard]] inline cluster::MemberHealth health_in(const MemberStatus& status) {
    return cluster::decode_health(*status);
}
[[nodiscard]] health::Troubles troubles_in(const MemberStatus& status);

[[nodiscard]] bool is_led_by_another(const MemberStatus& status);
/// Whether the member follows a leader with which it has a session, so that it can pass on a question.
[[nodiscard]] bool relays_questions(const MemberStatus& status);

/// Returns `taken`, `held` or `refused`, and `unknown` without a leader.
[[nodiscard]] std::string_view inputs_word(
    sequencer::InputVerdict inputs, const cluster::MemberHealth& member);

struct BackupStanding {
    std::string name;  ///< It is printable.
    std::int64_t position = 0;
    std::int64_t bytes_behind = 0;
    std::int64_t report_age_ns = 0;
    std::string head;
};

[[nodiscard]] std::vector<BackupStanding> backup_standings(const MemberStatus& status);
[[nodiscard]] nlohmann::ordered_json backups_json(const MemberStatus& status);

/// The texts are printable. One that is not known is empty.
struct MemberFacts {
    std::string address{};  ///< where the other members reach it
    std::string zone{};
    std::vector<std::string> ports{};
    std::string release{};
    std::string certificate_name{};
    std::int64_t certificate_expiry_s = 0;  ///< since 1970, or 0 if it is not known
};

struct ClusterFacts {
    std::string name{};
    std::map<std::int32_t, MemberFacts> members{};  ///< by id
};

/// It is empty if the member declines.  errors: the line's.
[[nodiscard]] CallResult<ClusterFacts> view_cluster_facts(StatusSource& line);

}  // namespace fulmar::watch
