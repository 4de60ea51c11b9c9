#include "apps/fulmar/stored/order_notes.h"

#include <fmt/format.h>

#include "cluster/history_entries.h"
#include "fulmar/sbe/dispatch.h"
#include "sequencer/order/keeping_schema.h"

namespace fulmar::cli {

namespace {

template <class M>
std::string snapshot_in(const sbe::Decoder<M>& entry) {
    const std::uint32_t version = entry.template get<"version">();
    return fmt::format("the snapshot of application {} {} at index {}", entry.template get<"application">(),
        version == sequencer::kVersionInTransit ? "for its hand-over" : fmt::format("version {}", version),
        entry.template get<"atIndex">());
}

std::string note_of(const sbe::Decoder<sequencer::Registered>& entry) {
    return fmt::format("{} is registered as application {} version {}", entry.data<"name">(),
        entry.get<"application">(), entry.get<"version">());
}

std::string note_of(const sbe::Decoder<sequencer::SnapshotKept>& entry) {
    return snapshot_in(entry) + " is kept";
}

std::string note_of(const sbe::Decoder<sequencer::SnapshotDropped>& entry) {
    const bool is_withdrawn = entry.get<"cause">() == sequencer::DropCause::kWithdrawn;
    return snapshot_in(entry) + (is_withdrawn ? " is withdrawn" : " is dropped");
}

std::string note_of(const sbe::Decoder<sequencer::SnapshotsUnusable>& entry) {
    return fmt::format("application {} version {} has no usable snapshots ({})", entry.get<"application">(),
        entry.get<"version">(), entry.data<"reason">());
}

std::string note_of(const sbe::Decoder<sequencer::Retired>& entry) {
    return fmt::format("{} is retired", entry.data<"name">());
}

std::string note_of(const sbe::Decoder<sequencer::RuleChanged>& entry) {
    const std::string_view reason = entry.data<"reason">();
    return fmt::format("{} {}{}{}", entry.data<"name">(), sequencer::change_of(entry).text(),
        reason.empty() ? "" : ", because ", reason);
}

std::string note_of(const sbe::Decoder<sequencer::Limited>& entry) {
    return fmt::format(
        "{} {}", entry.data<"name">(), limit_text(entry.get<"rate">(), entry.data<"application">()));
}

std::string note_of(const sbe::Decoder<sequencer::CautionChanged>& entry) {
    const sequencer::Caution caution = sequencer::caution_in(entry);
    return fmt::format("application {} has {} halted builds, and {}", entry.get<"application">(),
        caution.halted_builds.size(),
        caution.doubted_by.empty() ? "no doubted hand-over"
                                   : fmt::format("'{}' doubts its hand-over after index {}",
                                         caution.doubted_by, caution.doubted_at));
}

std::string note_of(const sbe::Decoder<sequencer::Released>& entry) {
    return fmt::format("the log is released up to index {}", entry.get<"atIndex">());
}

}  // namespace

std::string limit_text(std::int64_t rate, std::string_view application) {
    const std::string to = application.empty() ? "" : fmt::format(" to '{}'", application);
    if (rate < 0) {
        return "no longer has its limit on messages" + to;
    }
    return rate == 0 ? "may send no messages" + to : fmt::format("may send {} messages a second{}", rate, to);
}

std::string subject_of_entry(std::span<const std::byte> message) {
    if (const auto limited = sbe::Decoder<sequencer::Limited>::decode(message)) {
        return std::string(limited->data<"name">());
    }
    if (const auto changed = sbe::Decoder<sequencer::RuleChanged>::decode(message)) {
        return std::string(changed->data<"name">());
    }
    const auto retired = sbe::Decoder<sequencer::Retired>::decode(message);
    return retired ? std::string(retired->data<"name">()) : "";
}

std::string note_of_entry(std::span<const std::byte> message) {
    if (cluster::is_history_entry(message)) {
        const auto entry = cluster::decode_history_entry(message);
        return entry ? fmt::format("history {} begins ({})", to_string(entry->branch.id),
                           to_string(entry->branch.cause))
                     : "a history of an unknown kind begins";
    }
    std::string note;
    if (sbe::read_header<sequencer::KeepingSchema>(message)) {
        note = "an entry of an unknown kind about what is kept";
        (void)sbe::dispatch<sequencer::KeepingEntries>(
            message, [&](const auto& entry) { note = note_of(entry); });
    }
    return note;
}

}  // namespace fulmar::cli
