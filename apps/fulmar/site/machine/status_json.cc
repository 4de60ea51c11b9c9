#include "apps/fulmar/site/machine/status_json.h"

#include <cstdint>
#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <vector>

#include "health/member_health.h"
#include "raft/given_up_disks.h"

namespace fulmar::site {
namespace {

/// A value in a status. Unlike the library's own accessors, these never throw.
class StatusValue {
  public:
    explicit StatusValue(const nlohmann::json* value) : value_(value) {}

    [[nodiscard]] StatusValue operator[](const char* key) const {
        return StatusValue(value_ != nullptr && value_->contains(key) ? &value_->at(key) : nullptr);
    }
    [[nodiscard]] bool is_there() const { return value_ != nullptr && !value_->is_null(); }
    [[nodiscard]] bool is_true() const { return is_there() && value_->is_boolean() && value_->get<bool>(); }
    [[nodiscard]] std::string text() const {
        return is_there() && value_->is_string() ? value_->get<std::string>() : "";
    }
    /// Returns -1 for no number.
    [[nodiscard]] std::int64_t number() const {
        return is_there() && value_->is_number_integer() ? value_->get<std::int64_t>() : -1;
    }
    [[nodiscard]] std::vector<StatusValue> list() const {
        std::vector<StatusValue> all;
        for (std::size_t i = 0; is_there() && value_->is_array() && i < value_->size(); ++i) {
            all.emplace_back(&value_->at(i));
        }
        return all;
    }

  private:
    const nlohmann::json* value_;
};

bool is_of_serving_leader(const StatusValue& status) {
    return status["serving"].is_true() && status["leader"].number() >= 0 &&
           status["leader"].number() == status["member"].number();
}

ClusterView::Member member_in_status(const StatusValue& told) {
    using enum ClusterView::Presence;
    using cluster::Standing;
    const auto is = [name = told["standing"].text()](Standing standing) {
        return name == cluster::kStandingNames.at(static_cast<std::size_t>(standing));
    };
    // One that has lost its disk, or waits for its vote, is a voter that the cluster misses.
    return {.id = static_cast<int>(told["id"].number()),
        .address = told["ingress"].text(),
        .is_voter = told["voter"].is_true() || is(Standing::kOtherDisk) || is(Standing::kLearner),
        .presence = is(Standing::kOtherDisk)                                  ? kOtherDisk
                    : !told["connected"].is_true()                            ? kAway
                    : is(Standing::kVoter) || is(Standing::kPermanentLearner) ? kPresent
                    : is(Standing::kCatchingUp) || is(Standing::kLearner)     ? kCatchingUp
                                                                              : kAway};
}

/// A replica tells no index before it has caught up.
ClusterView::Work work_in_status(const StatusValue& replica, ClusterView::Work if_sound) {
    return replica["differs"].is_there()                                     ? ClusterView::Work::kDiffers
           : replica["applied"].number() > 0 && !replica["parked"].is_true() ? if_sound
                                                                             : ClusterView::Work::kMissing;
}

ClusterView::Application application_in_status(const StatusValue& told) {
    using enum ClusterView::Work;
    ClusterView::Application application{.name = told["name"].text(), .is_halted = told["halted"].is_true()};
    if (const std::int64_t active = told["active_version"].number(); active >= 0) {
        application.active_build = fmt::format("{}.v{}", application.name, active);
    }
    for (const StatusValue& standby : told["standbys"].list()) {
        application.replicas[standby["name"].text()] = work_in_status(standby, kWaits);
    }
    for (const StatusValue& replica : told["replicas"].list()) {
        application.replicas[replica["name"].text()] = work_in_status(replica, kLive);
    }
    for (const char* of_other_versions : {"waiting", "inactive"}) {
        for (const StatusValue& replica : told[of_other_versions].list()) {
            ClusterView::Work& work = application.replicas[replica["name"].text()];
            work = replica["differs_at"].is_there() ? kDiffers : work == kMissing ? kWaits : work;
        }
    }
    return application;
}

}  // namespace

std::optional<ClusterView> view_in_status(const std::string& cluster_status) {
    const auto parsed = nlohmann::json::parse(cluster_status, nullptr, false);
    const StatusValue status(&parsed);
    if (!is_of_serving_leader(status)) {
        return std::nullopt;
    }
    ClusterView view{status["history"].text(), static_cast<int>(status["leader"].number())};
    for (const StatusValue& member : status["members"].list()) {
        if (const std::int64_t id = member["id"].number(); id >= 0 && id < raft::kGivenUpIds) {
            view.members.push_back(member_in_status(member));
        }
    }
    for (const StatusValue& backup : status["backups"].list()) {
        view.backups.push_back(backup["name"].text());
    }
    return view.member(view.leader) != nullptr ? std::optional(view) : std::nullopt;
}

std::optional<ClusterView> with_applications(ClusterView view, const std::string& sequencer_status) {
    const auto parsed = nlohmann::json::parse(sequencer_status, nullptr, false);
    const StatusValue status(&parsed);
    if (!is_of_serving_leader(status) || status["leader"].number() != view.leader) {
        return std::nullopt;
    }
    for (const StatusValue& application : status["applications"].list()) {
        view.applications.push_back(application_in_status(application));
    }
    return view;
}

}  // namespace fulmar::site
