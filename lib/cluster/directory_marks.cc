#include "cluster/directory_marks.h"

#include <algorithm>
#include <charconv>
#include <string_view>

#include "archive/catalog.h"
#include "archive/segment.h"
#include "archive/sidecar.h"
#include "cluster/snapshot_file.h"

namespace fulmar::cluster {
namespace {

using NameOp = port::StorageRequest::Op;

constexpr const char* kMarkSuffix = ".mark";
constexpr const char* kErasingMark = "erasing.mark";
constexpr const char* kReturningMark = "returning.mark";
/// An older build removes such a snapshot as unfinished. So it cannot replace a log that has grown since.
constexpr const char* kJoiningPrefix = "state-joining-";
constexpr const char* kJoiningSuffix = ".new";

struct NumberedName {
    std::int64_t number = 0;
    std::string_view rest;  ///< after the number and a dash
};

std::optional<NumberedName> parse_numbered(
    std::string_view name, std::string_view prefix, std::string_view suffix) {
    if (!name.starts_with(prefix) || !name.substr(prefix.size()).ends_with(suffix)) {
        return std::nullopt;
    }
    const char* const end = name.data() + name.size() - suffix.size();
    NumberedName parts;
    const auto [next, error] = std::from_chars(name.data() + prefix.size(), end, parts.number);
    if (error != std::errc() || (next != end && *next != '-')) {
        return std::nullopt;
    }
    parts.rest = {next == end ? end : next + 1, end};
    return parts;
}

std::string old_copy_mark(std::int64_t end) {
    return "old-copy-" + std::to_string(end) + kMarkSuffix;
}

/// The vote is no part of a copy, because a promise never goes back.
bool is_part_of_copy(std::string_view name) {
    return !name.starts_with(port::kOldCopyFolder) &&
           (name == archive::kCatalogFileName || name.ends_with(".ring") || name.ends_with(".snapshot") ||
               archive::parse_segment_name(name) || archive::parse_sidecar_name(name));
}

port::StorageRequest moving(std::string from, std::string to) {
    return {.op = NameOp::kReplace, .name = std::move(from), .new_name = std::move(to)};
}

port::StorageRequest removing(std::string name) {
    return {.op = NameOp::kRemove, .name = std::move(name)};
}

/// A power cut may keep any of the changes between two syncs.
NameSteps in_two_stages(NameSteps first, const NameSteps& second) {
    const port::StorageRequest sync{.op = NameOp::kSyncDirectory};
    first.insert(first.begin(), sync);
    first.push_back(sync);
    first.insert(first.end(), second.begin(), second.end());
    first.push_back(sync);
    return first;
}

}  // namespace

std::string TakeoverMark::name() const {
    return "takeover-" + std::to_string(term) + "-" + std::to_string(survivor) + kMarkSuffix;
}

std::string zone_mark_name(raft::MemberId member, const std::string& zone) {
    return "zone-" + std::to_string(member) + "-" + zone + kMarkSuffix;
}

DirectoryMarks DirectoryMarks::of(std::span<const port::DirectoryEntry> entries) {
    DirectoryMarks marks;
    for (const auto& [name, length] : entries) {
        if (name.starts_with(port::kOldCopyFolder)) {
            marks.old_files.push_back(name);
        } else if (const auto old = parse_numbered(name, "old-copy-", kMarkSuffix);
                   old && name == old_copy_mark(old->number)) {
            marks.old_copy_end = old->number;
        } else if (const auto zone = parse_numbered(name, "zone-", kMarkSuffix)) {
            marks.zones[static_cast<raft::MemberId>(zone->number)] = zone->rest;
        } else if (const auto term = parse_numbered(name, "takeover-", kMarkSuffix)) {
            if (const auto survivor = parse_numbered(term->rest, "", "")) {
                marks.takeover = {term->number, static_cast<raft::MemberId>(survivor->number)};
            }
        }
    }
    return marks;
}

NameSteps DirectoryMarks::steps_to_drop() const {
    NameSteps files;
    std::ranges::transform(old_files, std::back_inserter(files), removing);
    return in_two_stages({removing(old_copy_mark(old_copy_end.value_or(0)))}, files);
}

NameSteps DirectoryMarks::steps_to_return() const {
    return {moving(old_copy_mark(old_copy_end.value()), kErasingMark)};
}

NameSteps steps_to_keep(std::int64_t usable_end, const std::string& fetched, std::int64_t position) {
    return in_two_stages({{.op = NameOp::kCreate, .name = old_copy_mark(usable_end)}},
        {moving(fetched, kJoiningPrefix + std::to_string(position) + kJoiningSuffix)});
}

NameSteps steps_to_settle(std::span<const port::DirectoryEntry> entries) {
    const DirectoryMarks marks = DirectoryMarks::of(entries);
    const auto for_each_part = [entries](auto step_for) {
        NameSteps steps;
        for (const port::DirectoryEntry& entry : entries) {
            if (is_part_of_copy(entry.name)) {
                steps.push_back(step_for(entry.name));
            }
        }
        return steps;
    };
    for (const auto& [name, length] : entries) {
        if (const auto joining = parse_numbered(name, kJoiningPrefix, kJoiningSuffix)) {
            const auto put_aside = [](const std::string& each) {
                return moving(each, std::string(port::kOldCopyFolder) + each);
            };
            return in_two_stages(for_each_part(put_aside), {moving(name, snapshot_name(joining->number))});
        }
        if (name == kErasingMark) {
            return in_two_stages(for_each_part(removing), {moving(name, kReturningMark)});
        }
        if (name == kReturningMark) {
            NameSteps back;
            for (const std::string& each : marks.old_files) {
                back.push_back(moving(each, each.substr(port::kOldCopyFolder.size())));
            }
            return in_two_stages(std::move(back), {removing(name)});
        }
    }
    // A crash has left a mark without files, or files without their mark.
    return marks.old_copy_end.has_value() == marks.old_files.empty() ? marks.steps_to_drop() : NameSteps();
}

}  // namespace fulmar::cluster
