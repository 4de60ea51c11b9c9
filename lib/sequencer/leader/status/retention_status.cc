#include "sequencer/leader/status/retention_status.h"

#include <algorithm>
#include <string_view>

#include "fulmar/sbe/encoder.h"
#include "sequencer/leader/control/operator_schema.h"

namespace fulmar::sequencer {
namespace {

/// With these limits, any one item fits into an answer.
constexpr std::size_t kAlarmTextMax = 2048;
constexpr std::size_t kSnapshotsToldMax = 64;

/// Numbers the items of all lists, and picks those of one answer.
class Page {
  public:
    Page(std::int32_t first, std::size_t room) : first_(first), room_(room) {}

    /// Returns whether the next item, which has this length, belongs into the answer.
    [[nodiscard]] bool takes(std::size_t length) {
        const std::int32_t number = count_++;
        if (number < first_ || next_ != 0) {
            return false;
        }
        if (length > room_) {
            next_ = number;
            return false;
        }
        room_ -= length;
        return true;
    }
    /// The first item that did not fit, or 0.
    [[nodiscard]] std::int32_t next() const { return next_; }

  private:
    const std::int32_t first_;
    std::size_t room_;
    std::int32_t count_ = 0;
    std::int32_t next_ = 0;
};

void add_alarms(sbe::Encoder<RetentionAnswer>& answer, const RetentionView& view, Page& page) {
    auto alarms = answer.group<"alarms">();
    for (const RetentionAlarm& alarm : view.alarms) {
        const auto text = std::string_view(alarm.text).substr(0, kAlarmTextMax);
        if (page.takes(sbe::element_length<RetentionAnswer, "alarms"> + alarm.name.size() + text.size())) {
            auto entry = alarms.add();
            entry.set<"kind">(static_cast<std::uint8_t>(alarm.kind));
            entry.data<"name">(alarm.name);
            entry.data<"text">(text);
        }
    }
}

void add_holders(sbe::Encoder<RetentionAnswer>& answer, const RetentionView& view, Page& page) {
    auto holders = answer.group<"holders">();
    for (const LogHolder& holder : view.holders) {
        if (page.takes(sbe::element_length<RetentionAnswer, "holders"> + holder.name.size() +
                       holder.detail.size())) {
            auto entry = holders.add();
            entry.set<"position">(holder.position)
                .set<"bytes">(holder.bytes)
                .set<"kind">(static_cast<std::uint8_t>(holder.kind))
                .set<"isLost">(holder.is_lost ? 1 : 0);
            entry.data<"name">(holder.name);
            entry.data<"detail">(holder.detail);
        }
    }
}

void add_applications(sbe::Encoder<RetentionAnswer>& answer, const RetentionView& view, Page& page) {
    auto applications = answer.group<"applications">();
    for (const ApplicationRetention& application : view.applications) {
        const auto told =
            std::span(application.snapshots).first(std::min(application.snapshots.size(), kSnapshotsToldMax));
        if (!page.takes(sbe::element_length<RetentionAnswer, "applications"> + application.name.size() +
                        told.size() * sbe::element_length<KeptApplicationGroup, "snapshots">)) {
            continue;
        }
        auto entry = applications.add();
        entry.set<"firstIndex">(application.first_index)
            .set<"id">(application.id)
            .set<"role">(application.role)
            .set<"isRequired">(application.is_required ? 1 : 0);
        auto snapshots = entry.group<"snapshots">();
        for (const KeptSnapshot& snapshot : told) {
            put_snapshot(snapshots.add(), snapshot);
        }
        entry.data<"name">(application.name);
    }
}

/// Returns the length of what it has written.
std::size_t append_quick_starts(const RetentionView& view, std::span<std::byte> buffer) {
    if (view.quick_starts.empty() || buffer.size() < sbe::encoded_length<QuickStartsAnswer>) {
        return 0;
    }
    sbe::Encoder<QuickStartsAnswer> answer(buffer);
    Page page(0, buffer.size() - sbe::encoded_length<QuickStartsAnswer>);
    auto snapshots = answer.group<"snapshots">();
    for (const QuickStart& each : view.quick_starts) {
        if (page.takes(sbe::element_length<QuickStartsAnswer, "snapshots"> + each.replica.size())) {
            auto entry = snapshots.add();
            entry.set<"index">(each.index).set<"application">(each.application).set<"version">(each.version);
            entry.data<"replica">(each.replica);
        }
    }
    const auto bytes = answer.finish();
    return bytes ? bytes->size() : 0;
}

}  // namespace

Result<std::span<const std::byte>> encode_retention(
    const RetentionView& view, const StatusQuestion& question, std::span<std::byte> buffer) {
    sbe::Encoder<RetentionAnswer> answer(buffer);
    answer.set<"correlationId">(question.correlation_id)
        .set<"oldestIndex">(view.oldest.index)
        .set<"oldestTime">(view.oldest.time_ns)
        .set<"timeKept">(view.time_kept.ns)
        .set<"retention">(view.retention.ns)
        .set<"logBytes">(view.log_bytes)
        .set<"limit">(view.limit)
        .set<"limitedBy">(view.limited_by.value_or(raft::kNobody))
        .set<"isActive">(view.is_active ? 1 : 0)
        .set<"isShortened">(view.is_shortened ? 1 : 0);
    Page page(question.first, buffer.size() - sbe::encoded_length<RetentionAnswer>);
    add_alarms(answer, view, page);
    add_holders(answer, view, page);
    add_applications(answer, view, page);
    answer.set<"nextItem">(page.next());
    const auto bytes = answer.finish();
    if (!bytes) {
        return fail(
            ErrorCode::kGeneric, "the retention's status is too long for one answer: use shorter names");
    }
    const std::size_t more = page.next() == 0 ? append_quick_starts(view, buffer.subspan(bytes->size())) : 0;
    return std::span<const std::byte>(buffer.first(bytes->size() + more));
}

}  // namespace fulmar::sequencer
