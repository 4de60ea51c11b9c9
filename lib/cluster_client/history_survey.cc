#include "cluster_client/history_survey.h"

#include <algorithm>
#include <utility>

#include "cluster/history_notice.h"
#include "cluster_client/endpoints.h"
#include "fulmar/sbe/decoder.h"

namespace fulmar::cluster_client {
namespace {

/// A stream to a running member connects within this time, even if its first packet is lost.
constexpr Duration kSurveyConnectTimeout = milliseconds(200);
constexpr Duration kSurveyAnswerTimeout = seconds(1);
constexpr Duration kSurveyHandshakeMax = milliseconds(1500);
constexpr Duration kSurveyGreetInterval = milliseconds(50);
/// A member that no notice names is asked again after this time.
constexpr Duration kNoticeLife = seconds(1);

}  // namespace

void HistorySurvey::on_notice(std::int32_t member, std::span<const std::byte> bytes,
    const std::vector<MemberEndpoint>& listed, Instant now) {
    const auto notice = sbe::Decoder<cluster::HistoryNotice>::decode(bytes);
    if (!notice) {
        return;
    }
    Member told{.rank = notice->get<"isSuperseded">() != 0 ? Rank::kOutdated
                        : notice->get<"hasLeader">() != 0  ? Rank::kServing
                                                           : Rank::kIdle,
        .contact = Contact::kHeard,
        .since = now};
    for (const auto history : notice->group<"histories">()) {
        told.originals = history.get<"isRestored">() != 0 ? told.histories.size() : told.originals;
        told.histories.push_back({history.get<"high">(), history.get<"low">()});
    }
    // No notice tells of a member that has left, so its last word must not keep its history running.
    for (auto& [id, known] : members_) {
        if (known.contact == Contact::kHeard &&
            std::ranges::count(listed, id, &MemberEndpoint::member_id) == 0) {
            known.contact = Contact::kSilent;
            known.rank = std::min(known.rank, Rank::kIdle);
        }
    }
    const auto alike = parse_endpoints(notice->data<"alike">());
    for (const MemberEndpoint& each : listed) {
        const auto [entry, is_new] = members_.try_emplace(each.member_id);
        Member& known = entry->second;
        if (each.member_id == member || (alike && std::ranges::count(*alike, each) > 0)) {
            known = told;
        } else if (is_new || (known.contact == Contact::kHeard && now - known.since > kNoticeLife)) {
            known.contact = Contact::kAwaited;
            known.since = now;
        }
    }
    judge();
}

void HistorySurvey::on_greeted(std::int32_t member) {
    if (const auto found = members_.find(member);
        found != members_.end() && found->second.contact != Contact::kHeard) {
        found->second = {.contact = Contact::kHeard, .since = found->second.since};
        judge();
    }
}

void HistorySurvey::on_handshake(Instant now) {
    first_handshake_ = earlier(first_handshake_, now);
    const Duration length = now - first_handshake_;
    for (auto& [id, member] : members_) {
        // The stream's setup follows, and takes about half as long.
        if (member.contact == Contact::kAwaited && length < kSurveyHandshakeMax) {
            member.since = now + length / 2;
        }
    }
}

bool HistorySurvey::poll(std::int32_t member, bool is_connected, Instant now) {
    const auto found = members_.find(member);
    if (found == members_.end()) {
        return false;
    }
    Member& known = found->second;
    const Duration age = now - known.since;
    if (known.contact != Contact::kAwaited) {
        if (age > kNoticeLife && (known.contact == Contact::kSilent || shuns(member))) {
            known.contact = Contact::kAwaited;
            known.since = now;
        }
    } else if (age > (is_connected ? kSurveyAnswerTimeout : kSurveyConnectTimeout)) {
        known.contact = Contact::kSilent;
        known.since = now;
        if (!is_connected) {
            known.histories.clear();  // An operator may have stopped that cluster, to go on with the other.
        }
        judge();
    } else if (is_connected && now >= known.greet_at) {
        known.greet_at = now + kSurveyGreetInterval;
        return true;
    }
    return false;
}

/// A majority without a leader is in an election.
bool HistorySurvey::still_runs(const cluster::HistoryId& history) const {
    std::size_t count = 0;
    for (const auto& [id, member] : members_) {
        if (member.contact != Contact::kSilent && !member.histories.empty() &&
            member.histories.back() == history) {
            count += member.rank == Rank::kServing ? members_.size() : 1;
        }
    }
    return 2 * count > members_.size();
}

bool HistorySurvey::may_be_trial_of(const Member& member, const cluster::HistoryId& history) const {
    const auto at = std::ranges::find(member.histories, history) - member.histories.begin();
    return std::cmp_less(at, member.originals) && still_runs(history);
}

HistorySurvey::Rank HistorySurvey::rank_of(const cluster::HistoryId& history) const {
    Rank rank = Rank::kOutdated;
    for (const auto& [id, member] : members_) {
        if (!member.has(history)) {
            continue;
        }
        if (may_be_trial_of(member, history)) {
            rank = std::max(rank, Rank::kServing);
        } else if (member.histories.back() != history || member.rank == Rank::kOutdated) {
            return Rank::kOutdated;
        } else {
            const bool is_followed = member.has(followed_) && !may_be_trial_of(member, followed_);
            rank = std::max(rank, is_followed ? Rank::kFollowed : member.rank);
        }
    }
    return rank;
}

void HistorySurvey::judge() {
    is_settled_ = is_settled_ || std::ranges::none_of(members_, [](const auto& each) {
        return each.second.contact == Contact::kAwaited;
    });
    if (!is_settled_) {
        return;
    }
    std::map<std::int32_t, Rank> ranks;
    Rank best = Rank::kOutdated;
    for (const auto& [id, member] : members_) {
        if (!member.histories.empty()) {
            ranks[id] = rank_of(member.histories.back());
            best = std::max(best, ranks[id]);
        }
    }
    shunned_.clear();
    std::optional<std::int32_t> chosen;
    for (const auto& [id, rank] : ranks) {
        const cluster::HistoryId& history = members_.at(id).histories.back();
        if (rank < best) {
            shunned_.push_back(id);
        } else if (best >= Rank::kServing && !chosen) {
            chosen = id;
            followed_ = history;
        } else if (chosen && history != followed_) {
            const bool is_copy = members_.at(id).has(followed_) || members_.at(*chosen).has(history);
            conflict_ =
                "members " + std::to_string(*chosen) + " and " + std::to_string(id) +
                (is_copy ? " are of a cluster and its restored copy" : " are of two unrelated clusters") +
                " that both serve, with the histories " + to_string(followed_) + " and " +
                to_string(history) + ": stop one of them, or list only the members of one";
        }
    }
}

}  // namespace fulmar::cluster_client
