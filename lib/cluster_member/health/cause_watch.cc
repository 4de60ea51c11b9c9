#include "cluster_member/health/cause_watch.h"

#include "cluster_member/member_counters.h"
#include "health/cause_label.h"
#include "layout/counters.h"

namespace fulmar::cluster {
namespace {

constexpr Duration kCauseInterval = milliseconds(250);
/// The rest of a label has the counter's name and the ids.
constexpr std::size_t kCauseInLabelMax = layout::kCounterLabelMax - 60;

}  // namespace

void CauseWatch::look(Instant now, health::Troubles troubles) {
    const Onsets before = std::exchange(onsets_, {});
    for (const health::Trouble& each : troubles) {
        const auto known = before.find({each.kind, each.subject});
        onsets_[{each.kind, each.subject}] = known == before.end() ? now : known->second;
    }
    std::optional<health::Cause> cause = health::verdict_of(std::move(troubles)).cause;
    if (cause) {
        cause->age = now - onsets_[{cause->trouble.kind, cause->trouble.subject}];
    }
    set(now, std::move(cause));
}

void CauseWatch::adopt(Instant now, std::optional<health::Cause> cause) {
    onsets_.clear();
    // The cause keeps its age if this member leads next.
    if (cause) {
        onsets_[{cause->trouble.kind, cause->trouble.subject}] = now - cause->age.value_or(Duration{});
    }
    set(now, std::move(cause));
}

void CauseWatch::set(Instant now, std::optional<health::Cause> cause) {
    look_at_ = now + kCauseInterval;
    cause_ = std::move(cause);
    if (!cause_) {
        label_.clear();
        counter_ = {};
        successor_ = {};
        return;
    }
    since_ = now - cause_->age.value_or(Duration{});
    if (std::string label = label_of(*cause_, kCauseInLabelMax); label != label_) {
        label_ = std::move(label);
        successor_ =
            counter_about(options_.id, options_, client_, counter_type::kCause, "Cluster cause" + label_);
    }
}

void CauseWatch::publish(Instant now) {
    if (successor_.poll()) {
        successor_.set((now - since_).ns);
        counter_ = std::exchange(successor_, {});
    } else if (!successor_.is_asked()) {
        counter_.set((now - since_).ns);
    }
}

}  // namespace fulmar::cluster
