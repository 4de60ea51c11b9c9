#include "cluster/snapshot_search.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "archive/file_replacement.h"

namespace fulmar::cluster {

using Op = port::StorageRequest::Op;
using Code = port::StorageCompletion::Code;

namespace {

constexpr std::string_view kUnfinishedPrefix = "state-";

/// 0.5.0 has kept its last failed snapshot as `state.spare`.
bool is_unfinished(std::string_view name) {
    return name == "state.spare" ||
           (name.starts_with(kUnfinishedPrefix) && name.ends_with(archive::kUnfinishedSuffix));
}

}  // namespace

std::string unfinished_snapshot_name(std::string_view how) {
    return std::string(kUnfinishedPrefix) + std::string(how) + std::string(archive::kUnfinishedSuffix);
}

std::vector<std::int64_t> SnapshotSearch::positions() const {
    std::vector<std::int64_t> positions;
    for (const File& file : files_) {
        if (!file.is_set_aside) {
            positions.push_back(file.position);
        }
    }
    return positions;
}

std::string SnapshotSearch::set_aside() const {
    std::string names;
    for (const File& file : files_) {
        if (file.is_set_aside) {
            names += (names.empty() ? "" : ", ") + file.name;
        }
    }
    return names;
}

void SnapshotSearch::step() {
    if (!changes_.empty()) {
        ask(changes_.back());
    } else if (!is_listed_) {
        ask({.op = Op::kList});
    } else if (newest_ || unchecked_ == 0) {
        conclude();
    } else {
        check(files_[unchecked_ - 1]);
    }
}

void SnapshotSearch::on_answer(port::StorageCompletion& completion) {
    const bool is_gone = completion.op == Op::kRemove && completion.code == Code::kNotFound;
    if (!completion.ok() && !is_gone) {
        return fail(archive::storage_error(completion, "cannot look for snapshots"));
    }
    if (completion.op != Op::kList) {
        changes_.pop_back();
    } else if (const NameSteps steps = steps_to_settle(completion.entries); !steps.empty()) {
        changes_.assign(steps.rbegin(), steps.rend());
    } else {
        is_listed_ = true;
        marks_ = DirectoryMarks::of(completion.entries);
        sort_out(completion.entries);
    }
}

void SnapshotSearch::sort_out(const std::vector<port::DirectoryEntry>& entries) {
    for (const port::DirectoryEntry& entry : entries) {
        if (entry.name == kUnfinishedRestoreName) {
            return fail({ErrorCode::kGeneric,
                "a restore into this directory has not finished: run `fulmar backup restore` again"});
        }
        if (const auto position = snapshot_position(entry.name)) {
            files_.push_back({*position, false, entry.name, entry.length});
        } else if (const auto aside = set_aside_position(entry.name)) {
            files_.push_back({*aside, true, entry.name, entry.length});
        } else if (is_unfinished(entry.name)) {
            changes_.push_back({.op = Op::kRemove, .name = entry.name});
        }
    }
    std::sort(files_.begin(), files_.end(), [](const File& a, const File& b) {
        return std::tuple(a.position, !a.is_set_aside, a.name) <
               std::tuple(b.position, !b.is_set_aside, b.name);
    });
    unchecked_ = files_.size();
}

void SnapshotSearch::check(File& file) {
    if (input_ == nullptr) {
        input_ = std::make_unique<SnapshotInput>(hub(), file.name, taker_);
    }
    input_->poll();
    if (input_->is_done()) {
        judge(file, *std::exchange(input_, nullptr));
    }
}

void SnapshotSearch::judge(File& file, const SnapshotInput& input) {
    const bool is_another = !input.error() && input.head().position != file.position;
    if (input.error() && !input.is_unreadable()) {
        return fail(*input.error());
    }
    if ((input.error() || is_another) && ++attempts_ < archive::kReadAttempts) {
        return;  // once more
    }
    attempts_ = 0;
    --unchecked_;
    if (!input.error() && !is_another) {
        newest_ = input.head();
        history_ = input.history();
        if (file.is_set_aside) {
            notes_.push_back("the snapshot " + file.name + " was set aside, and can be read now: it is used");
            rename(file, snapshot_name(file.position));
        }
        return;
    }
    if (!file.is_set_aside) {
        std::string name = free_name(file.position);
        const std::string why = is_another ? "the snapshot " + file.name +
                                                 " cannot be read: it says that it is of position " +
                                                 std::to_string(input.head().position)
                                           : input.error()->message;
        if (tell_) {
            tell_({ErrorCode::kGeneric, why + "; it is kept as " + name});
        }
        rename(file, std::move(name));
    }
}

void SnapshotSearch::rename(File& file, std::string name) {
    changes_.push_back({.op = Op::kSyncDirectory});
    changes_.push_back({.op = Op::kRename, .name = file.name, .new_name = name});
    file.name = std::move(name);
    file.is_set_aside = !file.is_set_aside;
}

std::string SnapshotSearch::free_name(std::int64_t position) const {
    const auto is_taken = [this](const std::string& name) {
        return std::any_of(
            files_.begin(), files_.end(), [&name](const File& file) { return file.name == name; });
    };
    std::size_t number = 1;
    while (is_taken(set_aside_name(position, number))) {
        ++number;
    }
    return set_aside_name(position, number);
}

void SnapshotSearch::conclude() {
    std::uint64_t length = 0;
    for (const File& file : files_) {
        length += file.is_set_aside ? file.length : 0;
    }
    if (const std::string names = set_aside(); !names.empty()) {
        notes_.push_back("snapshots that could not be read were set aside and take " +
                         std::to_string(length) + " bytes: " + names +
                         ": remove them when no other version needs them");
    }
    finish();
}

}  // namespace fulmar::cluster
