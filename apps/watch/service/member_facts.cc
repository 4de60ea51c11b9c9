#include "apps/watch/service/member_facts.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>
#include <sstream>
#include <utility>

#include "base/printable.h"
#include "cluster/history_entries.h"
#include "cluster/view_schema.h"
#include "health/trouble_list.h"

namespace fulmar::watch {

health::Troubles troubles_in(const MemberStatus& status) {
    return health::decode_troubles(status->data<"troubles">());
}

bool is_led_by_another(const MemberStatus& status) {
    return status->get<"leaderId">() >= 0 && status->get<"leaderId">() != status->get<"memberId">();
}

bool relays_questions(const MemberStatus& status) {
    for (const auto member : status->group<"members">()) {
        if (member.get<"id">() == status->get<"leaderId">()) {
            return is_led_by_another(status) && member.get<"protocol">().value_or(0) != 0;
        }
    }
    return false;
}

std::string_view inputs_word(sequencer::InputVerdict inputs, const cluster::MemberHealth& member) {
    using sequencer::InputVerdict;
    if (!member.has_leader) {
        return "unknown";
    }
    if (inputs == InputVerdict::kTaken && member.failures_bearable < 0) {
        return "held";  // The leader admits them, but nothing is committed.
    }
    return inputs == InputVerdict::kTaken ? "taken" : inputs == InputVerdict::kHeld ? "held" : "refused";
}

std::vector<BackupStanding> backup_standings(const MemberStatus& status) {
    std::vector<BackupStanding> standings;
    for (const cluster::BackupClaim& claim : cluster::decode_backup_claims(status->data<"backups">())) {
        standings.push_back({.name = base::printable(claim.name),
            .position = claim.position,
            .bytes_behind = std::max<std::int64_t>(status->get<"commitPosition">() - claim.position, 0),
            .report_age_ns =
                std::max<std::int64_t>(status->get<"clusterTime">().value_or(0) - claim.time_ns, 0),
            .head = fmt::format("{:02x}", fmt::join(claim.head, ""))});
    }
    return standings;
}

nlohmann::ordered_json backups_json(const MemberStatus& status) {
    auto backups = nlohmann::ordered_json::array();
    for (const BackupStanding& backup : backup_standings(status)) {
        backups.push_back(
            {{"name", backup.name}, {"position", backup.position}, {"bytes_behind", backup.bytes_behind},
                {"report_age_ns", backup.report_age_ns}, {"head", backup.head}});
    }
    return backups;
}

CallResult<ClusterFacts> view_cluster_facts(StatusSource& line) {
    FULMAR_TRY(bytes, line.ask({StatusTopic::kMembers}));
    ClusterFacts all;
    const auto answer = sbe::Decoder<cluster::MembersAnswer>::decode(bytes);
    if (!answer) {
        return all;
    }
    all.name = base::printable(answer->data<"clusterName">());
    for (const auto entry : answer->group<"members">()) {
        MemberFacts member{.address = base::printable(entry.data<"address">()),
            .zone = base::printable(entry.data<"zone">()),
            .release = base::printable(entry.data<"release">()),
            .certificate_name = base::printable(entry.data<"certificateName">()),
            .certificate_expiry_s = entry.get<"certificateExpiry">()};
        std::istringstream ports(base::printable(entry.data<"ports">()));
        for (std::string port; std::getline(ports, port, ',');) {
            member.ports.push_back(port);
        }
        all.members.emplace(entry.get<"id">(), std::move(member));
    }
    return all;
}

}  // namespace fulmar::watch
