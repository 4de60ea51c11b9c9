#include "archive/segment_move.h"

#include <algorithm>
#include <set>
#include <string_view>

#include "archive/segment.h"
#include "archive/sidecar.h"
#include "archive/time_marks.h"

namespace fulmar::archive {
namespace {

using Op = port::StorageRequest::Op;
using Code = port::StorageCompletion::Code;

}  // namespace

SegmentMove::SegmentMove(
    StorageHub& hub, const Recording& source, std::int64_t to_recording, std::int64_t until, bool goes_on)
    : StorageTask(hub),
      from_(source.id),
      to_(to_recording),
      step_(source.segment_file_length),
      first_(segment_base(source.start_position, source.start_position, source.term_buffer_length,
          source.segment_file_length)),
      until_(until),
      goes_on_(goes_on) {}

void SegmentMove::step() {
    if (!has_looked_) {
        ask({.op = Op::kList});
    } else if (!is_allowed_) {
        return;
    } else if (names_.empty()) {
        ask({.op = Op::kSyncDirectory});
    } else {
        ask({.op = Op::kRename, .name = names_.back().first, .new_name = names_.back().second});
    }
}

void SegmentMove::look(const std::vector<port::DirectoryEntry>& entries) {
    has_looked_ = true;
    for (const port::DirectoryEntry& entry : entries) {
        const auto segment = parse_segment_name(entry.name);
        const auto sidecar = parse_sidecar_name(entry.name);
        const auto file = segment ? segment : sidecar ? sidecar : parse_marks_name(entry.name);
        if (file && file->recording_id == from_ && file->base >= first_ && file->base < until_) {
            const auto name_of = segment ? segment_name : sidecar ? sidecar_name : marks_name;
            names_.emplace_back(entry.name, name_of(to_, file->base));
        }
    }
    // In an order that does not depend on the file system's.
    std::sort(names_.begin(), names_.end());
    if (!goes_on_) {
        check(entries);
    }
}

void SegmentMove::check(const std::vector<port::DirectoryEntry>& entries) {
    std::set<std::string_view> present;
    for (const port::DirectoryEntry& entry : entries) {
        present.insert(entry.name);
    }
    for (std::int64_t base = first_; base < until_; base += step_) {
        if (const std::string name = segment_name(from_, base); !present.contains(name)) {
            return fail(
                {ErrorCode::kGeneric, "missing src segment file " + name +
                                          "; put it back, or restore it with `fulmar archive repair " +
                                          std::to_string(from_) + " --copy DIR`"});
        }
    }
    for (const auto& [name, new_name] : names_) {
        if (present.contains(new_name)) {
            return fail({ErrorCode::kGeneric,
                "recording " + std::to_string(to_) + " has " + new_name +
                    " already, left over from earlier; delete its detached segments first"});
        }
    }
}

void SegmentMove::on_answer(port::StorageCompletion& completion) {
    if (completion.op == Op::kList && completion.ok()) {
        return look(completion.entries);
    }
    // A file that has both names is what an interrupted rename leaves where file systems know links alone.
    const bool has_moved = goes_on_ && completion.op == Op::kRename && completion.code == Code::kExists;
    if (!completion.ok() && !has_moved) {
        return fail(storage_error(
            completion, completion.op == Op::kRename
                            ? "cannot rename " + names_.back().first + " to " + names_.back().second
                            : std::string("cannot list or sync names of segments")));
    }
    if (completion.op == Op::kSyncDirectory) {
        return finish();
    }
    count_ += names_.back().first.ends_with(kSegmentSuffix) ? 1 : 0;
    names_.pop_back();
}

}  // namespace fulmar::archive
