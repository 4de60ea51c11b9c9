#include "backup/cluster_survey.h"

#include <algorithm>
#include <string>
#include <utility>

#include "sequencer/order/application_list.h"

namespace fulmar::backup {

ClusterSurvey::~ClusterSurvey() {
    parts_.visitor.cancel(describe_);
    parts_.visitor.cancel(list_);
}

int ClusterSurvey::poll(Instant now) {
    const int work = poll_description(now);
    return work + (description_ && description_->is_sequencer ? poll_applications(now) : 0);
}

std::optional<ClusterFacts> ClusterSurvey::facts() const {
    const std::optional<ClusterFacts>& known = parts_.chain.catalog().cluster();
    if (!description_ || (!applications_ && !known)) {
        return std::nullopt;
    }
    const cluster::ClusterDescription& from = *description_;
    ClusterFacts facts{from.cluster_id, from.stream_id, from.term_length, from.mtu, from.segment_length,
        from.is_sequencer, from.services, from.history.branches};
    if (applications_) {
        facts.applications = applications_->facts;
        facts.listed_at = applications_->position;
    } else if (known) {
        facts.applications = known->applications;
        facts.listed_at = known->listed_at;
    }
    return facts;
}

int ClusterSurvey::poll_description(Instant now) {
    if (describe_ == 0 && now >= describe_at_) {
        describe_at_ = now;
        describe_ = parts_.visitor.ask(target_,
            cluster::encode_visit<cluster::Describe>([](auto&) {}, sbe::encoded_length<cluster::Describe>));
    }
    const auto result = describe_ == 0 ? std::nullopt : parts_.visitor.take(describe_);
    if (!result) {
        return 0;
    }
    const Status taken = take_description(*result, now);
    const bool is_starting = unused_since_ && now - *unused_since_ < kStartTimeout;
    describe_trouble_ = taken || is_starting ? std::nullopt : std::optional(taken.error());
    described_at_ = taken ? describe_at_ : described_at_;
    if (!taken) {
        target_ = result->is_ok() ? turns_.next(parts_.visitor) : cluster_client::VisitTarget::any();
    } else if (const auto& members = parts_.visitor.known()->members;
               !members.empty() &&
               std::ranges::count(members, result->member, &cluster_client::MemberEndpoint::member_id) == 0) {
        target_ = cluster_client::VisitTarget::any();  // A removed member lists no new snapshots.
    }
    describe_ = 0;
    describe_at_ = now + kInterval;
    return 1;
}

Status ClusterSurvey::take_description(const cluster_client::VisitResult& result, Instant now) {
    const Instant unused_since = std::exchange(unused_since_, std::nullopt).value_or(now);
    if (!result.is_ok()) {
        return Unexpected{error_of(result)};
    }
    const auto unusable = [&](const std::string& why) {
        return fail(
            ErrorCode::kResourceTemporarilyUnavailable, "member " + std::to_string(result.member) + why);
    };
    auto description = cluster::decode_description(result.bytes);
    const auto is_known = [](const cluster::Branch& each) {
        return each.cause <= cluster::BranchCause::kRestored;
    };
    if (!description || !std::ranges::all_of(description->history.branches, is_known)) {
        return unusable(" has sent a description that this version cannot read: upgrade fulmar");
    }
    const cluster::HistoryId history = description->history.id();
    if (!history.is_set() && description->commit_position == 0) {
        unused_since_ = unused_since;
        return unusable(
            " has an empty log: a new cluster begins when all its members run, and one at level 1 needs `fulmar cluster upgrade`");
    }
    if (!history.is_set()) {
        // A member of an upgraded cluster passes through level 1 when it replays its log.
        return unusable(
            history_.is_set()
                ? " has not reached the backup's history: unless it is still starting, check --members"
                : " is at level 1, which has no backups: unless it is still starting, run `fulmar cluster upgrade`");
    }
    const std::optional<ClusterFacts> known = facts() ? facts() : parts_.chain.catalog().cluster();
    if (history_.is_set() && history != history_) {
        // A member passes through the earlier histories when it replays its log.
        has_met_other_history_ = !known || std::ranges::find(known->branches, history,
                                               &cluster::Branch::id) == known->branches.end();
        return unusable(" is of another history than the backup");
    }
    if (known && known->is_sequencer != description->is_sequencer) {
        return unusable(" differs from the backup in `[sequencer] enabled`: correct its configuration");
    }
    history_ = history;
    if (!description->is_sequencer) {
        applications_ = Applications{.position = description->commit_position};
    }
    description_ = std::move(description);
    return Done{};
}

int ClusterSurvey::poll_applications(Instant now) {
    using sequencer::ListApplications;
    if (list_ == 0 && now >= list_at_) {
        const auto fill = [&](sbe::Encoder<ListApplications>& request) {
            request.set<"historyHigh">(history_.high)
                .set<"historyLow">(history_.low)
                .set<"first">(list_from_);
        };
        list_ = parts_.visitor.ask(cluster_client::VisitTarget::leader(),
            cluster::encode_visit<ListApplications>(fill, sbe::encoded_length<ListApplications>));
    }
    const auto result = list_ == 0 ? std::nullopt : parts_.visitor.take(list_);
    if (!result) {
        return 0;
    }
    const Result<std::uint32_t> next = take_page(*result);
    list_trouble_ = next ? std::nullopt : std::optional(next.error());
    list_ = 0;
    list_from_ = next ? *next : 0;
    if (list_from_ == 0) {
        if (next) {
            applications_ = std::move(pages_);
        }
        pages_ = {};
        list_at_ = now + kInterval;
    }
    return 1;
}

Result<std::uint32_t> ClusterSurvey::take_page(const cluster_client::VisitResult& result) {
    if (!result.is_ok()) {
        return Unexpected{error_of(result)};
    }
    const auto page = sbe::Decoder<sequencer::ApplicationList>::decode(result.bytes);
    if (!page || (page->get<"next">() != 0 && page->get<"next">() <= list_from_)) {
        return fail(ErrorCode::kResourceTemporarilyUnavailable,
            "the leader has sent a list of applications that this version cannot read: upgrade fulmar");
    }
    pages_.position = page->get<"appliedPosition">();
    for (const auto& each : page->group<"applications">()) {
        pages_.facts.push_back({each.get<"id">(), std::string(each.data<"name">()),
            {each.get<"firstPosition">(), each.get<"firstIndex">(), each.get<"firstTime">()},
            each.get<"isRequired">() != 0, each.get<"takesSnapshots">() != 0});
    }
    for (const auto& each : page->group<"snapshots">()) {
        const sequencer::KeptSnapshot kept = sequencer::snapshot_of(each);
        const auto owner = std::ranges::find(pages_.facts, kept.application, &ApplicationFacts::id);
        // No restore starts from the snapshot that a parked replica hands over.
        if (owner != pages_.facts.end() && kept.version != sequencer::kVersionInTransit) {
            pages_.snapshots.push_back({.name = owner->name, .kept = kept});
        }
    }
    return page->get<"next">();
}

}  // namespace fulmar::backup
