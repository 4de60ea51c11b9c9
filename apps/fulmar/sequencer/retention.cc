#include "apps/fulmar/sequencer/retention.h"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <string>
#include <string_view>
#include <utility>

#include "base/units.h"
#include "base/utc_text.h"
#include "sequencer/leader/control/operator_wire.h"

namespace fulmar::cli {
namespace {

using Json = nlohmann::ordered_json;

using sequencer::RetentionAnswer;
using sequencer::RetentionView;

// These follow the numbers of HolderKind, RetentionAlarmKind and ReplicaRole.
constexpr std::array<std::string_view, 6> kHolderWords{
    "required", "optional", "observer", "old_replica", "backup", "reader"};
constexpr std::array<std::string_view, 6> kHolderTexts{
    "required application", "optional application", "observer", "sends no snapshots", "backup", "running"};
constexpr std::array<std::string_view, sequencer::kRetentionAlarmKinds> kAlarmWords{"half", "four_fifths",
    "lost", "full", "reserve", "shortened", "unusable", "snapshot_failed", "disputed", "source_ids",
    "snapshots_lacking", "doubted"};
constexpr std::array<std::string_view, 3> kReplicaRoleWords{"observer", "standby", "writer"};

/// A newer member may know more values.
template <class Enum>
std::string_view word_among(std::span<const std::string_view> words, Enum value) {
    const auto number = static_cast<std::size_t>(value);
    return number < words.size() ? words[number] : "unknown";
}

struct HolderWords {
    std::string_view key;
    std::string_view text;
};

/// The members call each claim optional that is not required. Users know that word from --optional alone.
HolderWords words_of_holder(const sequencer::LogHolder& holder, const OrderStatus& status) {
    if (holder.kind != sequencer::HolderKind::kOptional) {
        return {word_among(kHolderWords, holder.kind), word_among(kHolderTexts, holder.kind)};
    }
    const auto source = std::ranges::find(status.sources, holder.name, &SourceStatus::name);
    const VersionStatus* versions =
        source != status.sources.end() && source->versions ? &*source->versions : nullptr;
    const sequencer::ApplicationRetention* application = status.retention.find(holder.name);
    const auto active = versions != nullptr ? std::optional(versions->active) : std::nullopt;
    if ((application != nullptr && application->is_required) ||
        sequencer::names_inactive_version(holder.detail, active)) {
        return {"inactive_version", "inactive version"};
    }
    return versions != nullptr && versions->is_optional
               ? HolderWords{word_among(kHolderWords, holder.kind), word_among(kHolderTexts, holder.kind)}
               : HolderWords{"not_yet_written", "has not written yet"};
}

void take_items(const sbe::Decoder<RetentionAnswer>& answer, RetentionView& view) {
    for (const auto alarm : answer.group<"alarms">()) {
        view.alarms.push_back({static_cast<sequencer::RetentionAlarmKind>(alarm.get<"kind">()),
            std::string(alarm.data<"name">()), base::printable(alarm.data<"text">())});
    }
    for (const auto holder : answer.group<"holders">()) {
        view.holders.push_back({static_cast<sequencer::HolderKind>(holder.get<"kind">()),
            std::string(holder.data<"name">()), std::string(holder.data<"detail">()),
            holder.get<"position">(), holder.get<"bytes">(), holder.get<"isLost">() != 0});
    }
    for (const auto told : answer.group<"applications">()) {
        sequencer::ApplicationRetention application{.id = told.get<"id">(),
            .name = std::string(told.data<"name">()),
            .role = told.get<"role">(),
            .is_required = told.get<"isRequired">() != 0,
            .first_index = told.get<"firstIndex">()};
        for (const auto snapshot : told.group<"snapshots">()) {
            application.snapshots.push_back(sequencer::snapshot_of(snapshot));
        }
        view.applications.push_back(std::move(application));
    }
}

void take_quick_starts(std::span<const std::byte> tail, RetentionView& view) {
    if (const auto answer = sbe::Decoder<sequencer::QuickStartsAnswer>::decode(tail)) {
        for (const auto each : answer->group<"snapshots">()) {
            view.quick_starts.push_back({each.get<"application">(), each.get<"version">(),
                each.get<"index">(), base::printable(each.data<"replica">())});
        }
    }
}

nlohmann::ordered_json kept_application_json(
    const sequencer::ApplicationRetention& application, const RetentionView& view, std::int64_t now_ns) {
    Json quick_starts = Json::array();
    for (const sequencer::QuickStart& each : view.quick_starts) {
        if (each.application == application.id) {
            quick_starts.push_back(
                {{"index", each.index}, {"version", each.version}, {"replica", each.replica}});
        }
    }
    nlohmann::ordered_json snapshots = nlohmann::ordered_json::array();
    for (const sequencer::KeptSnapshot& snapshot : application.snapshots) {
        snapshots.push_back({{"index", snapshot.place.index}, {"position", snapshot.place.position},
            {"version", snapshot.version},
            {"age_ns", std::max(now_ns - snapshot.place.time_ns, std::int64_t{0})},
            {"bytes", snapshot.length}, {"state_hash", fmt::format("{:016x}", snapshot.state_hash)}});
    }
    return {{"name", application.name}, {"role", word_among(kReplicaRoleWords, application.role)},
        {"required", application.is_required}, {"first_index", application.first_index},
        {"snapshots", std::move(snapshots)}, {"quick_starts", std::move(quick_starts)}};
}

}  // namespace

Result<RetentionView> view_retention(StatusSource& line) {
    RetentionView view;
    for (std::int32_t first = 0;;) {
        FULMAR_TRY(bytes, line.ask({StatusTopic::kRetention, first}));
        FULMAR_TRY(answer, MemberAnswer<RetentionAnswer>::read(bytes));
        view.is_active = answer->get<"isActive">() != 0;
        view.oldest = {.index = answer->get<"oldestIndex">(), .time_ns = answer->get<"oldestTime">()};
        view.time_kept = nanoseconds(answer->get<"timeKept">());
        view.retention = nanoseconds(answer->get<"retention">());
        view.is_shortened = answer->get<"isShortened">() != 0;
        view.log_bytes = answer->get<"logBytes">();
        view.limit = answer->get<"limit">();
        if (answer->get<"limitedBy">() != raft::kNobody) {
            view.limited_by = answer->get<"limitedBy">();
        }
        take_items(*answer, view);
        if (answer->get<"nextItem">() <= first) {
            take_quick_starts(std::span(bytes).subspan(answer->encoded_length()), view);
            return view;
        }
        first = answer->get<"nextItem">();
    }
}

nlohmann::ordered_json retention_json(const OrderStatus& status) {
    const RetentionView& view = status.retention;
    Json holders = Json::array();
    for (const sequencer::LogHolder& holder : view.holders) {
        holders.push_back({{"name", holder.name}, {"kind", word_among(kHolderWords, holder.kind)},
            {"holder", words_of_holder(holder, status).key}, {"detail", holder.detail},
            {"position", holder.position}, {"bytes", holder.bytes}, {"lost", holder.is_lost}});
    }
    Json applications = Json::array();
    for (const sequencer::ApplicationRetention& application : view.applications) {
        applications.push_back(kept_application_json(application, view, status.time_ns));
    }
    Json alarms = Json::array();
    for (const sequencer::RetentionAlarm& alarm : view.alarms) {
        alarms.push_back(
            {{"kind", word_among(kAlarmWords, alarm.kind)}, {"name", alarm.name}, {"text", alarm.text}});
    }
    return {{"oldest_index", view.oldest.index + 1}, {"oldest_time_ns", view.oldest.time_ns},
        {"time_kept_ns", view.time_kept.ns}, {"retention_ns", view.retention.ns},
        {"shortened", view.is_shortened}, {"log_bytes", view.log_bytes}, {"limit_bytes", view.limit},
        {"limited_by_member", view.limited_by ? Json(*view.limited_by) : nullptr},
        {"holders", std::move(holders)}, {"applications", std::move(applications)},
        {"alarms", std::move(alarms)}};
}

void print_retention(const OrderStatus& status) {
    const RetentionView& view = status.retention;
    fmt::print("the oldest index is {}{}; {} of log cover {}{}; the limit is {}{}\n", view.oldest.index + 1,
        view.oldest.time_ns == 0 ? "" : ", from " + base::utc_text(view.oldest.time_ns),
        base::size_text(view.log_bytes),
        (view.oldest.time_ns == 0 ? "at least " : "") + base::duration_text(view.time_kept),
        view.is_shortened ? ", less than the retention of " + base::duration_text(view.retention) : "",
        base::size_text(view.limit),
        view.limited_by ? fmt::format(", by the disk of member {}", *view.limited_by) : "");
    for (const sequencer::LogHolder& holder : view.holders) {
        const std::string who = fmt::format("{}{}{}", words_of_holder(holder, status).text,
            holder.detail.empty() ? "" : ", ", base::printable(holder.detail));
        if (holder.is_lost) {
            fmt::print("{} needs the log from position {} on, which is removed ({})\n",
                base::printable(holder.name), holder.position, who);
        } else {
            fmt::print("{} holds the log from position {} on, which is {} ({})\n",
                base::printable(holder.name), holder.position, base::size_text(holder.bytes), who);
        }
    }
    for (const sequencer::ApplicationRetention& application : view.applications) {
        fmt::print("{} began at index {}, and has {} on the members\n", base::printable(application.name),
            application.first_index, base::count_text(application.snapshots.size(), "snapshot"));
        for (const sequencer::KeptSnapshot& snapshot : application.snapshots) {
            fmt::print("  at index {}: version {}, {}, {} old\n", snapshot.place.index, snapshot.version,
                base::size_text(snapshot.length),
                base::duration_text(
                    nanoseconds(std::max(status.time_ns - snapshot.place.time_ns, std::int64_t{0}))));
        }
        for (const sequencer::QuickStart& each : view.quick_starts) {
            if (each.application == application.id) {
                fmt::print("  at index {}: version {}, only in the folder of replica '{}'\n", each.index,
                    each.version, each.replica);
            }
        }
    }
}

}  // namespace fulmar::cli
