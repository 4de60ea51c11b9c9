#include "health/member_status.h"

#include <algorithm>
#include <string>

#include "health/trouble_list.h"

namespace fulmar::cluster {
namespace {

/// The codec takes a field's name as a template argument, so the loops over the table are recursive
/// templates.
template <std::size_t kRow>
consteval auto status_field_of() {
    constexpr std::string_view kText = kHealthFacts[kRow].options.status_field;
    char name[kText.size() + 1]{};
    std::ranges::copy(kText, name);
    return sbe::Name<kText.size() + 1>(name);
}

template <std::size_t kRow = 0>
void encode_facts(sbe::Encoder<StatusAnswer>& answer, const MemberHealth& health) {
    if constexpr (!kHealthFacts[kRow].options.status_field.empty()) {
        constexpr auto kField = status_field_of<kRow>();
        using Number = decltype(sbe::Decoder<StatusAnswer>().get_raw<kField>());
        answer.set<kField>(static_cast<Number>(kHealthFacts[kRow].get(health)));
    }
    if constexpr (kRow + 1 < kHealthFacts.size()) {
        encode_facts<kRow + 1>(answer, health);
    }
}

template <std::size_t kRow = 0>
void decode_facts(const sbe::Decoder<StatusAnswer>& status, MemberHealth& health) {
    if constexpr (!kHealthFacts[kRow].options.status_field.empty()) {
        constexpr auto kField = status_field_of<kRow>();
        kHealthFacts[kRow].set(health, status.get<kField>());
    }
    if constexpr (kRow + 1 < kHealthFacts.size()) {
        decode_facts<kRow + 1>(status, health);
    }
}

}  // namespace

void encode_health(sbe::Encoder<StatusAnswer>& answer, const MemberHealth& health, bool is_apart) {
    encode_facts(answer, health);
    auto peers = answer.group<"peers">();
    for (const PeerHealth& peer : health.peers) {
        peers.add()
            .set<"id">(peer.id)
            .set<"standing">(static_cast<std::uint8_t>(peer.standing))
            .set<"hasClock">(peer.clock_difference ? 1 : 0)
            .set<"clockDifference">(peer.clock_difference.value_or(Duration{}).ns);
    }
    const std::string why = health.why_not_ready();
    answer.data<"whyNotReady">(
        why.empty() && is_apart ? "the member differs from a quorum" : std::string_view(why));
    answer.data<"snapshotFailure">(std::string_view(health.snapshot_failure).substr(0, kSnapshotFailureMax));
}

MemberHealth decode_health(const sbe::Decoder<StatusAnswer>& status) {
    MemberHealth health;
    decode_facts(status, health);
    health.id = status.get<"memberId">();
    health.has_leader = status.get<"leaderId">() >= 0;
    health.is_in_memory = status.get<"durability">() == static_cast<std::uint8_t>(raft::Durability::kMemory);
    health.has_differences = status.group<"differences">().size() > 0;
    health.snapshot_failure = status.data<"snapshotFailure">();
    health.is_snapshot_failing = !health.snapshot_failure.empty();
    for (const auto member : status.group<"members">()) {
        if (member.get<"isVoter">() != 0) {
            ++health.voters;
            health.is_new |=
                !health.has_leader && member.get<"diskHigh">() == 0 && member.get<"diskLow">() == 0;
        }
        if (!member.data<"ingress">().empty()) {
            health.addresses += (health.addresses.empty() ? "" : ",") + std::to_string(member.get<"id">()) +
                                "=" + std::string(member.data<"ingress">());
        }
    }
    const health::Troubles listed = health::decode_troubles(status.data<"troubles">());
    const auto has_restarted = [&listed](std::int32_t id) {
        return std::ranges::any_of(listed, [id](const health::Trouble& each) {
            return each.kind == health::Kind::kRestarted && each.subject == std::to_string(id);
        });
    };
    health.ran_in_memory = has_restarted(health.id);
    for (const auto peer : status.group<"peers">()) {
        const Duration difference = nanoseconds(std::max(peer.get<"clockDifference">(), -INT64_MAX));
        health.peers.push_back({peer.get<"id">(), static_cast<Standing>(peer.get<"standing">()),
            peer.get<"hasClock">() != 0 ? std::optional(difference) : std::nullopt});
        if (has_restarted(peer.get<"id">())) {
            health.peers.back().signs = kSignRanInMemory;
        }
    }
    return health;
}

}  // namespace fulmar::cluster
