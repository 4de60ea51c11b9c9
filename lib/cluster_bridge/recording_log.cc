#include "cluster_bridge/recording_log.h"

#include <algorithm>
#include <string>
#include <tuple>
#include <vector>

#include "base/bytes.h"

namespace fulmar::bridge {
namespace {

/// An invalid entry has the sign bit set.
enum EntryType : std::int32_t { kTermEntry = 0, kSnapshotEntry = 1, kStandbyEntry = 2 };
constexpr std::int32_t kRemovedEntry = -1;
constexpr std::int32_t kModuleId = -1;
constexpr std::size_t kEntryLength = 48;
constexpr std::size_t kEntryAlignment = 64;

struct LogEntry {
    explicit LogEntry(const std::byte* at)
        : recording(base::load_le<std::int64_t>(at, 0)),
          term(base::load_le<std::int64_t>(at, 8)),
          term_begin(base::load_le<std::int64_t>(at, 16)),
          position(base::load_le<std::int64_t>(at, 24)),
          time(base::load_le<std::int64_t>(at, 32)),
          service(base::load_le<std::int32_t>(at, 40)),
          type(base::load_le<std::int32_t>(at, 44)) {}

    std::int64_t recording;
    std::int64_t term;
    std::int64_t term_begin;
    std::int64_t position;  // A term has -1 until it has ended.
    std::int64_t time;
    std::int32_t service;
    std::int32_t type;
};

Unexpected<Error> refuse_log(const std::string& why) {
    return fail(ErrorCode::kGeneric, why + ": " + kShutDownAgain);
}

Result<std::vector<LogEntry>> valid_entries(Bytes file) {
    std::vector<LogEntry> entries;
    for (std::size_t at = 0; at + kEntryLength <= file.size();) {
        const LogEntry entry(file.data() + at);
        const std::int32_t type = entry.type & INT32_MAX;
        if (type > kStandbyEntry && entry.type != kRemovedEntry) {
            return fail(ErrorCode::kGeneric,
                std::string(kRecordingLogName) + " has an entry of the unknown type " + std::to_string(type) +
                    ", so it is damaged or newer than Aeron 1.53: use a newer Fulmar, or " + kImportAnother);
        }
        if (entry.type >= 0) {
            entries.push_back(entry);
        }
        at += kEntryLength;
        if (type == kStandbyEntry && at + sizeof(std::uint32_t) <= file.size()) {
            at += sizeof(std::uint32_t) + base::load_le<std::uint32_t>(file.data(), at);  // an endpoint
        }
        at = base::align_up(at, kEntryAlignment);
    }
    return entries;
}

}  // namespace

Result<AeronSnapshot> find_snapshot(Bytes recording_log, const std::optional<AeronSnapshot>& witness) {
    FULMAR_TRY(entries, valid_entries(recording_log));
    std::ranges::stable_sort(
        entries, {}, [](const LogEntry& each) { return std::tuple(each.term, each.position); });
    const auto term = std::ranges::find(entries.rbegin(), entries.rend(), kTermEntry, &LogEntry::type);
    if (term == entries.rend() || (term->position < 0 && !witness)) {
        return fail(ErrorCode::kGeneric,
            std::string(
                "that member has noted no shutdown, so it may lack later requests: give a follower that has noted one as --witness; if none has, start Aeron's members again, ") +
                kShutDownAgain);
    }
    const auto module = std::ranges::find_if(entries.rbegin(), entries.rend(),
        [](const LogEntry& each) { return each.type == kSnapshotEntry && each.service == kModuleId; });
    if (module == entries.rend() || module->position <= 0 ||
        (term->position >= 0 && module->position > term->position) || module->term < 0) {
        return refuse_log("this member has no valid snapshot");
    }
    AeronSnapshot found{.position = module->position,
        .term = module->term,
        .term_begin = module->term_begin,
        .time = module->time,
        .of_module = module->recording,
        .of_log = term->recording,
        .last_term = term->term,
        .log_end = witness && term->position < 0 ? witness->log_end : term->position};
    const auto end_of = [](const AeronSnapshot& each) {
        return std::tuple(each.position, each.time, each.last_term, each.log_end);
    };
    if (witness && end_of(*witness) != end_of(found)) {
        const auto told = [](const AeronSnapshot& each) {
            return "position " + std::to_string(each.position) + " and Aeron's timestamp " +
                   std::to_string(each.time) + ", and the last term " + std::to_string(each.last_term);
        };
        return fail(ErrorCode::kGeneric,
            "it has its last snapshot at " + told(found) + ", but the witness at " + told(*witness) +
                ": give the leader and a follower of this cluster's last shutdown");
    }
    for (const LogEntry& each : entries) {
        const bool is_part = each.type == kSnapshotEntry && each.position == found.position;
        if (is_part && each.service > 0) {
            return fail(ErrorCode::kGeneric,
                "the cluster has several services, and a member runs only one: combine them first, or keep Aeron's consensus module on fulmar-archive");
        }
        found.of_service = is_part && each.service == 0 ? each.recording : found.of_service;
    }
    if (found.of_service < 0) {
        return refuse_log("the last snapshot lacks the service's part");
    }
    return found;
}

}  // namespace fulmar::bridge
