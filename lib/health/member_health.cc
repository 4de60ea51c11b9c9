#include "health/member_health.h"

#include <algorithm>
#include <cstdlib>
#include <iterator>
#include <type_traits>

#include "base/units.h"
#include "cluster/export_advice.h"

namespace fulmar::cluster {
namespace {

using health::Kind;

bool is_far(const PeerHealth& peer) {
    return peer.clock_difference && std::abs(peer.clock_difference->ns) > kClockDifferenceMax.ns;
}

health::Trouble other_disk(const MemberHealth& of, raft::MemberId member) {
    const bool has_restarted = of.has_only_restarted(member);
    return health::Trouble{has_restarted ? Kind::kRestarted : Kind::kLostDisk, std::to_string(member)}
        .when("changed", has_restarted && !of.is_in_memory)
        .when("recover", of.needs_recovery)
        .when("leaderless", !of.has_leader);
}

class MemberJudge {
  public:
    explicit MemberJudge(const MemberHealth& of) : of_(of) {}

    health::Troubles judge() && {
        judge_service();
        // A member that was removed knows nothing about the others any more.
        if (of_.standing == Standing::kRemoved) {
            judge_standing(of_.id, of_.standing);
            judge_single_facts();
            judge_clocks();
            return std::move(found_);
        }
        judge_quorum();
        judge_outcome();
        judge_self();
        judge_single_facts();
        for (const PeerHealth& peer : of_.peers) {
            judge_peer(peer);
        }
        judge_clocks();
        for (const ZoneHealth& zone : of_.zones) {
            std::ranges::move(troubles_of(zone), std::back_inserter(found_));
        }
        for (const BackupHealth& backup : of_.backups) {
            judge_backup(backup);
        }
        for (const auto& [name, silence] : of_.silent_backups) {
            found_.push_back(health::Trouble{Kind::kBackupSilent, name}
                                 .with("it", "backup '" + name + "'")
                                 .with("time", base::duration_text(silence))
                                 .when("branched", of_.has_inherited_backup)
                                 .with("members", of_.addresses));
        }
        for (const auto& [name, gaps] : of_.backup_gaps) {
            found_.push_back(health::Trouble{Kind::kBackupGap, name}
                                 .with("it", "backup '" + name + "'")
                                 .with("gaps", base::count_text(static_cast<std::size_t>(gaps), "gap")));
        }
        return std::move(found_);
    }

  private:
    health::Trouble& add(Kind kind) { return add(kind, of_.id); }
    health::Trouble& add(Kind kind, raft::MemberId member) {
        const bool is_of_member = row_of(kind).about == health::About::kMember;
        return found_.emplace_back(health::Trouble{kind, is_of_member ? std::to_string(member) : ""});
    }
    /// A reader of counters is sent to the status for such long advice.
    [[nodiscard]] std::string export_advice(std::int64_t branch = 0) const {
        return of_.addresses.empty() ? "" : export_first(branch);
    }
    [[nodiscard]] std::ptrdiff_t peers_that_are(Standing standing) const {
        return std::ranges::count(of_.peers, standing, &PeerHealth::standing);
    }

    void judge_service() {
        if (of_.is_superseded) {
            add(Kind::kSuperseded)
                .with("export", export_advice(of_.superseded_at))
                .when("rival", of_.has_rival && !of_.addresses.empty())
                .when("second", of_.superseded_at < 0);
        } else if (of_.is_suspended) {
            add(Kind::kSuspended);
        }
        if (of_.needs_recovery) {
            add(Kind::kNeedsRecovery).when("memory", of_.is_in_memory).with("members", of_.addresses);
        }
    }

    void judge_outcome() {
        if (of_.is_stalled()) {
            const auto reason = static_cast<std::size_t>(of_.stall);
            add(Kind::kNoCommits)
                .when(reason < kStallNames.size() ? kStallNames.at(reason) : "unknown", true)
                .with("leading", of_.leads ? std::to_string(of_.id) : "");
        }
        if (of_.are_answers_lost) {
            add(Kind::kAnswersLost);
        }
    }

    void judge_quorum() {
        // Under durability `all` no voter is ever spare, and only there can a leader lack its quorum.
        const bool are_all_there =
            of_.voters >= 3 &&
            peers_that_are(Standing::kVoter) + (of_.standing == Standing::kVoter ? 1 : 0) >= of_.voters;
        if (of_.failures_bearable < 0 && !of_.is_new && !of_.needs_recovery) {
            add(Kind::kNoQuorum).when("all", of_.has_leader);
        } else if (of_.failures_bearable == 0 && !of_.needs_recovery && !are_all_there &&
                   std::ssize(of_.peers) - peers_that_are(Standing::kPermanentLearner) >= 2) {
            // A cluster that is configured with one or two voters never bears a failure, so that is no news.
            add(Kind::kNoSpareVoter)
                .when("removed", of_.voters < 3 && peers_that_are(Standing::kRemoved) > 0);
        }
        if (of_.leaving > raft::kNobody) {
            add(Kind::kVoterLeaving).with("member", of_.leaving);
        }
        // A learner that is being taken in changes the number by itself.
        const bool is_settled =
            of_.has_leader && of_.standing != Standing::kLearner && peers_that_are(Standing::kLearner) == 0;
        if (const auto even = even_voters(of_.voters); even && is_settled) {
            found_.push_back(*even);
        }
    }

    void judge_self() {
        if (!of_.has_leader) {
            health::Trouble& trouble = add(Kind::kNoLeader)
                                           .when("new", of_.is_new)
                                           .when("waits", of_.is_new && !of_.may_found)
                                           .with("members", of_.addresses);
            if (of_.is_new && of_.caller) {
                trouble.with("caller", *of_.caller)
                    .when("unlisted", std::ranges::count(of_.peers, *of_.caller, &PeerHealth::id) == 0);
            }
        }
        judge_standing(of_.id, of_.standing);
        judge_lag(of_.id, of_.behind);
        if (of_.lacks_ingress) {
            add(Kind::kIngressLost).when("leads", of_.leads);
        }
        if (of_.has_differences) {
            add(Kind::kMembersDiffer);
        }
        if (of_.no_space) {
            found_.push_back(*of_.no_space);
        }
        if (of_.has_lost_clients) {
            const auto other = std::ranges::find(of_.peers, Standing::kVoter, &PeerHealth::standing);
            add(Kind::kClientsLost).with("other", other == of_.peers.end() ? "" : std::to_string(other->id));
        }
    }

    void judge_peer(const PeerHealth& peer) {
        judge_standing(peer.id, peer.standing);
        if (const auto refused = of_.refusals.find(peer.id);
            (peer.is_outdated || refused != of_.refusals.end()) && peer.standing == Standing::kUnreachable) {
            // A new cluster's first election needs all voters.
            add(Kind::kMemberRefused, peer.id)
                .with("by", of_.id)
                .with("reason", peer.is_outdated
                                    ? "it runs a release before 0.4.0: upgrade it to 0.5.0 or to this release"
                                    : refused->second.line)
                .when("stops", of_.failures_bearable < 0 || (of_.is_new && !of_.has_leader));
        }
        judge_lag(peer.id, peer.behind);
        if (peer.has(kSignLacksIngress)) {
            add(Kind::kIngressLost, peer.id);
        }
        if (peer.has(kSignDiskLow)) {
            add(Kind::kDiskLow, peer.id);
        }
        if (peer.has(kSignFeedFull)) {
            add(Kind::kFeedFull, peer.id);
        }
        if (peer.has(kSignNoSpace)) {
            found_.push_back({Kind::kNoSpace, std::to_string(peer.id)});
        }
    }

    void judge_lag(raft::MemberId member, std::int64_t behind) {
        if (behind > 0) {
            add(Kind::kMemberBehind, member).with("size", base::size_text(behind));
        }
    }

    template <std::size_t kRow>
    void judge_fact() {
        constexpr const HealthFact& kFact = kHealthFacts[kRow];
        if constexpr (kFact.options.trouble.has_value()) {
            if (const auto value = of_.*std::get<kFact.field.index()>(kFact.field);
                value != decltype(value){}) {
                health::Trouble& trouble = add(*kFact.options.trouble);
                if (auto* add_figures = kFact.options.add_figures; add_figures != nullptr) {
                    add_figures(trouble, of_);
                }
            }
        }
    }

    /// Adds the troubles that kHealthFacts names, in the order of their kinds.
    void judge_single_facts() {
        const std::ptrdiff_t first = std::ssize(found_);
        // A leader does this inside a turn, so the table is read at compile time.
        [this]<std::size_t... kRow>(std::index_sequence<kRow...>) {
            (judge_fact<kRow>(), ...);
        }
        (std::make_index_sequence<kHealthFacts.size()>());
        std::ranges::sort(found_.begin() + first, found_.end(), {}, &health::Trouble::kind);
    }

    [[nodiscard]] std::string address_of(raft::MemberId member) const {
        const std::string list = "," + of_.addresses;
        const std::string start = "," + std::to_string(member) + "=";
        const std::size_t at = list.find(start);
        const std::size_t begin = at + start.size();
        return at == std::string::npos ? "ADDRESS" : list.substr(begin, list.find(',', begin) - begin);
    }

    void judge_standing(raft::MemberId member, Standing standing) {
        switch (standing) {
            case Standing::kVoter:
            case Standing::kPermanentLearner: break;
            case Standing::kCatchingUp:
            case Standing::kLearner:
                if (of_.has_leader) {
                    add(Kind::kCatchingUp, member)
                        .when("learner", standing == Standing::kLearner)
                        .when("slows", member == of_.slows_for)
                        .with("member", member);
                }
                break;
            case Standing::kOtherDisk: found_.push_back(other_disk(of_, member)); break;
            case Standing::kUnreachable: add(Kind::kUnreachable, member); break;
            case Standing::kRemoved:
                // A member that was removed hears no leader, so it cannot pass a command on.
                add(Kind::kRemoved, member)
                    .with("export", of_.needs_recovery ? "" : export_advice())
                    .when("own", member == of_.id)
                    .with("address", of_.zones.empty() ? "" : address_of(member))
                    .when("mild", member != of_.id);
                break;
        }
    }

    /// A difference is a peer's fault only if the own clock agrees with a quorum.
    void judge_clocks() {
        std::string own;
        for (const PeerHealth& peer : of_.peers) {
            if (!is_far(peer)) {
                continue;
            }
            const std::int64_t ns = peer.clock_difference.value_or(Duration{}).ns;
            const std::string size = base::duration_text(nanoseconds(std::abs(ns)));
            own += (own.empty() ? "" : " and ") + size + (ns < 0 ? " ahead of member " : " behind member ") +
                   std::to_string(peer.id) + "'s";
            if (!of_.is_clock_wrong && peer.standing != Standing::kUnreachable) {
                add(Kind::kClockWrong, peer.id).with("difference", size + (ns > 0 ? " ahead" : " behind"));
            }
        }
        if (of_.is_clock_wrong) {
            add(Kind::kClockWrong).with("difference", own);
        }
        if (of_.time_ahead > kTimeAheadMax) {
            add(Kind::kTimeAhead).with("time", base::duration_text(of_.time_ahead));
        }
    }

    void judge_backup(const BackupHealth& backup) {
        if (backup.state == BackupClaimState::kFine) {
            return;
        }
        health::Trouble& trouble = add(backup.state == BackupClaimState::kLost   ? Kind::kClaimLost
                                       : backup.state == BackupClaimState::kHalf ? Kind::kClaimHigh
                                                                                 : Kind::kClaimNearLimit);
        trouble.subject = backup.name;
        trouble.with("it", "backup '" + backup.name + "'")
            .when("backup", true)
            .when("no_room", of_.is_disk_low)
            .with("size", base::size_text(backup.bytes))
            .with("members", of_.addresses);
        if (backup.limit > 0) {
            trouble.with(
                "limit", base::size_text(backup.limit) + " (`backup-log-max`, or the room on the disk)");
        }
    }

    const MemberHealth& of_;
    health::Troubles found_;
};

std::int64_t fact_as_number(Duration value) {
    return value.ns;
}
std::int64_t fact_as_number(auto value) {
    return static_cast<std::int64_t>(value);
}

template <class T>
void set_from_number(T& value, std::int64_t number) {
    if constexpr (std::is_same_v<T, bool>) {
        value = number > 0;
    } else if constexpr (std::is_same_v<T, Duration>) {
        value = nanoseconds(number);
    } else {
        value = static_cast<T>(std::is_enum_v<T> && (number < 0 || number > UINT8_MAX) ? 0 : number);
    }
}

}  // namespace

std::int64_t HealthFact::get(const MemberHealth& health) const {
    return std::visit([&health](auto member) { return fact_as_number(health.*member); }, field);
}

void HealthFact::set(MemberHealth& health, std::optional<std::int64_t> number) const {
    std::visit(
        [&](auto member) { set_from_number(health.*member, number.value_or(options.if_absent)); }, field);
}

std::string MemberHealth::why_not_ready(const health::Reader& reader) const {
    if (is_superseded) {
        return std::string(kSupersededText);
    }
    if (standing == Standing::kOtherDisk) {
        return needs_recovery
                   ? "too few members have a vote to elect a leader: `fulmar cluster status` says how to recover"
                   : words_for(other_disk(*this, id).with("it", "the member"), reader).text;
    }
    if (standing == Standing::kRemoved) {
        return "the member is not in the cluster's membership";
    }
    if (container != ContainerState::kFine) {
        return "the member's Java container does not work: `fulmar status` says why";
    }
    if (is_stalled()) {
        return "the cluster commits nothing: `fulmar status` says why";
    }
    if (!is_current()) {
        return has_leader ? "the member is catching up with the log" : "the member knows no leader";
    }
    // The others' standings count here, and never their readiness, so no two members wait for each other.
    return failures_bearable < 0 ? "the cluster commits nothing, because a voter that it needs is missing"
                                 : "";
}

health::Troubles troubles_of(const MemberHealth& health) {
    return MemberJudge(health).judge();
}

std::optional<health::Trouble> even_voters(int voters) {
    if (voters <= 0 || voters % 2 != 0) {
        return std::nullopt;
    }
    return health::Trouble{Kind::kEvenVoters}
        .with("voters", voters)
        .with("fewer", voters - 1)
        .when("mild", voters == 2);
}

}  // namespace fulmar::cluster
