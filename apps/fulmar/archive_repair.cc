// fulmar archive repair: mends damaged blocks of a recording from another copy of it, and makes segments that
// are gone again.
#include <algorithm>
#include <filesystem>
#include <fmt/format.h>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <vector>

#include "apps/fulmar/archive_directory.h"
#include "apps/fulmar/archive_storage.h"
#include "apps/fulmar/archive_verbs.h"
#include "apps/fulmar/progress_line.h"
#include "archive/replica_bytes.h"
#include "archive/segment_check.h"
#include "archive/segment_rebuild.h"
#include "archive/segment_repair.h"
#include "backup/new_file.h"
#include "drivers/archive_runtime/directory_lock.h"
#include "drivers/files/whole_file.h"
#include "drivers/flags/number_flags.h"
#include "drivers/output/output.h"

namespace fulmar::cli {

namespace {

using archive::Damage;
using archive::kNullValue;
using archive::Recording;
using archive::SegmentCheck;
using archive::SegmentRepair;
using archive::SegmentShape;

struct RepairOptions {
    std::string dir;
    std::int64_t id = 0;
    std::string copy_dir;
    std::optional<std::int64_t> copy_id;
    bool checksum_frames = false;
    bool trusts_data = false;
    bool json = false;
};

struct Outcome {
    std::uint64_t segments = 0;  ///< that were gone
    std::uint64_t bytes = 0;
    std::uint64_t checksums = 0;
    std::vector<Damage> remaining;
};

/// A recording in one of the directories.
struct Copy {
    Recording recording;
    SegmentShape shape;
    std::int64_t end = 0;
};

Result<Copy> find(const ArchiveDirectory& directory, std::int64_t id) {
    FULMAR_TRY(selected, directory.select({id}));
    const Recording recording = directory.catalog().at(selected.front());
    FULMAR_TRY(shape, SegmentShape::of(recording));
    return Copy{recording, shape, directory.end_position(recording)};
}

Status check_same_stream(const Copy& damaged, const Copy& good) {
    if (damaged.shape.initial_term_id != good.shape.initial_term_id ||
        damaged.shape.term_length != good.shape.term_length) {
        return fail(ErrorCode::kGeneric,
            fmt::format("recording {} there is of another stream: its initial term id and term length are {} "
                        "and {}, not {} and {}; name the copy with --copy-id",
                good.recording.id, good.shape.initial_term_id, good.shape.term_length,
                damaged.shape.initial_term_id, damaged.shape.term_length));
    }
    return Done{};
}

/// Where the frames of a segment end: of a recording that was not stopped its checksums say it.
std::int64_t end_of(ArchiveStorage& storage, const Copy& copy, std::int64_t base) {
    const std::int64_t segment_end = base + copy.shape.segment_length;
    if (copy.recording.stop_position != kNullValue) {
        return std::min(segment_end, copy.recording.stop_position);
    }
    SegmentCheck check(storage.hub(), {.recording_id = copy.recording.id,
                                          .shape = copy.shape,
                                          .base = base,
                                          .from = std::max(base, copy.recording.start_position)});
    storage.run(check);
    return std::min(segment_end, std::max(check.end(), check.durable()));
}

/// Bases of segments that should be there and are not. Of a recording that was not stopped nobody knows what
/// was behind its last one.
std::vector<std::int64_t> missing_segments(const ArchiveDirectory& directory, const Copy& copy) {
    const std::vector<SegmentFile>& files = directory.segments(copy.recording.id);
    const std::int64_t start = copy.recording.start_position;
    std::int64_t end = copy.recording.stop_position;
    if (end == kNullValue) {
        end = files.empty() ? start : files.back().base;
    }
    std::vector<std::int64_t> missing;
    for (std::int64_t base =
             archive::segment_base(start, start, copy.shape.term_length, copy.shape.segment_length);
         base < end && start < end; base += copy.shape.segment_length) {
        const bool is_there = std::any_of(
            files.begin(), files.end(), [base](const SegmentFile& file) { return file.base == base; });
        if (!is_there) {
            missing.push_back(base);
        }
    }
    return missing;
}

SegmentRepair::Subject subject_of(
    const Copy& copy, const RepairOptions& options, std::int64_t base, std::int64_t until) {
    return {.recording_id = copy.recording.id,
        .shape = copy.shape,
        .session_id = copy.recording.session_id,
        .base = base,
        .from = std::max(base, copy.recording.start_position),
        .until = until,
        .checksum_frames = options.checksum_frames};
}

/// Why the copy cannot be trusted with a range that nothing of ours vouches for; empty: its own checksums do.
std::string why_not_sound(ArchiveStorage& storage, const Copy& copy, const RepairOptions& options,
    std::int64_t from, std::int64_t until) {
    const std::int64_t start = copy.recording.start_position;
    if (from < start || until > copy.end) {
        return fmt::format("the other copy has {} to {}", start, copy.end);
    }
    const std::int32_t length = copy.shape.segment_length;
    for (std::int64_t base = archive::segment_base(start, from, copy.shape.term_length, length); base < until;
         base += length) {
        SegmentCheck check(storage.hub(), {.recording_id = copy.recording.id,
                                              .shape = copy.shape,
                                              .base = base,
                                              .from = std::max(base, start),
                                              .until = std::min(base + length, copy.end),
                                              .checksum_frames = options.checksum_frames});
        storage.run(check);
        const std::string name = archive::segment_name(copy.recording.id, base);
        if (!check.is_there()) {
            return "the other copy has no " + name;
        }
        if (!check.faults().empty()) {
            return "the other copy is damaged: " + check.faults().front().why;
        }
        if (!check.has_sidecar() && !options.checksum_frames) {
            return "cannot verify " + name + " of the other copy: it has no checksums";
        }
    }
    return {};
}

/// True: the segment is there again, to be judged by its checksums.
bool rebuild_segment(ArchiveStorage& storage, ArchiveStorage& other, const RepairOptions& options,
    const Copy& copy, const Copy& good_copy, archive::GoodBytes& good, std::int64_t base, Outcome& outcome) {
    const std::int64_t stop = copy.recording.stop_position;
    const std::int64_t segment_end = base + copy.shape.segment_length;
    const auto subject =
        subject_of(copy, options, base, stop == kNullValue ? segment_end : std::min(segment_end, stop));
    std::string why = why_not_sound(other, good_copy, options, subject.from, subject.until);
    if (why.empty()) {
        archive::SegmentRebuild rebuild(storage.hub(), subject, good);
        storage.run(rebuild, &other);
        if (!rebuild.error()) {
            ++outcome.segments;
            outcome.bytes += rebuild.bytes();
            outcome.checksums += rebuild.checksums();
            return true;
        }
        why = rebuild.error()->message;
    }
    outcome.remaining.push_back({copy.recording.id, subject.from, subject.until,
        archive::segment_name(copy.recording.id, base) + " is missing: " + why});
    return false;
}

Status write_sidecar(ArchiveStorage& storage, const std::string& name, std::span<const std::byte> slots) {
    backup::NewFile file(storage.hub(), name + ".new", slots.size(), backup::NewFile::IfExists::kReplace);
    file.complete(name, slots);
    storage.run(file);
    return file.error() ? Status(Unexpected{*file.error()}) : Done{};
}

/// Takes a segment's file of checksums if the copy is a backup of this archive, since only that file has a
/// topic's order. Returns whether it has.
Result<bool> restore_sidecar(ArchiveStorage& storage, const RepairOptions& options, const Copy& copy,
    const Copy& good, std::int64_t base) {
    const std::string name = archive::sidecar_name(copy.recording.id, base);
    const bool is_backup = !options.trusts_data && good.recording.id == copy.recording.id &&
                           good.recording.start_timestamp == copy.recording.start_timestamp &&
                           good.shape.segment_length == copy.shape.segment_length;
    const auto kept = drivers::read_whole_file(
        options.copy_dir + "/" + name, {.limit = static_cast<std::size_t>(copy.shape.segment_length) * 2});
    if (!is_backup || !kept || kept->size() < archive::kSidecarSlotLength) {
        return false;
    }
    FULMAR_TRY_VOID(write_sidecar(storage, name, std::as_bytes(std::span(*kept))));
    return true;
}

bool lacks_sidecar(const RepairOptions& options, const Copy& copy, std::int64_t base) {
    std::error_code unknown;
    return !std::filesystem::exists(
               options.dir + "/" + archive::sidecar_name(copy.recording.id, base), unknown) &&
           !unknown;
}

Status repair_segment(ArchiveStorage& storage, ArchiveStorage& other, const RepairOptions& options,
    const Copy& copy, archive::GoodBytes& good, std::int64_t base, Outcome& outcome) {
    const auto subject = subject_of(copy, options, base, end_of(storage, copy, base));
    if (subject.from >= subject.until) {
        return Done{};
    }
    // A repair makes the checksums again, where the other copy has the same bytes.
    if (lacks_sidecar(options, copy, base)) {
        std::vector<std::byte> slots(archive::sidecar_length(copy.shape.segment_length));
        archive::write_sidecar_header(slots.data(), base, copy.shape.segment_length);
        FULMAR_TRY_VOID(write_sidecar(storage, archive::sidecar_name(copy.recording.id, base), slots));
    }
    SegmentRepair repair(storage.hub(), subject, good);
    storage.run(repair, &other);
    if (repair.error()) {
        return Unexpected{*repair.error()};
    }
    outcome.bytes += repair.repaired_bytes();
    outcome.checksums += repair.repaired_checksums();
    outcome.remaining.insert(outcome.remaining.end(), repair.remaining().begin(), repair.remaining().end());
    return Done{};
}

Result<Outcome> repair(const RepairOptions& options) {
    FULMAR_TRY(lock, drivers::DirectoryLock::take(options.dir));
    FULMAR_TRY(directory, ArchiveDirectory::open(options.dir));
    FULMAR_TRY(
        other_directory, ArchiveDirectory::open(options.copy_dir, "name an archive's directory with --copy"));
    FULMAR_TRY(copy, find(directory, options.id));
    FULMAR_TRY(good, find(other_directory, options.copy_id.value_or(options.id)));
    FULMAR_TRY_VOID(check_same_stream(copy, good));
    FULMAR_TRY(storage, ArchiveStorage::open(options.dir, false));
    FULMAR_TRY(other, ArchiveStorage::open(options.copy_dir, true));
    archive::ReplicaBytes bytes(
        other.hub(), good.recording.id, good.shape, good.recording.start_position, good.end);
    Outcome outcome;
    const auto missing = missing_segments(directory, copy);
    const auto& present = directory.segments(options.id);
    ProgressLine progress("repairing segment", missing.size() + present.size());
    const auto mend = [&](std::int64_t base, bool is_missing) -> Status {
        const Outcome before = outcome;
        if (!is_missing || rebuild_segment(storage, other, options, copy, good, bytes, base, outcome)) {
            FULMAR_TRY_VOID(repair_segment(storage, other, options, copy, bytes, base, outcome));
        }
        if (outcome.checksums == before.checksums) {
            return Done{};
        }
        const std::int64_t from = std::max(base, copy.recording.start_position);
        const bool is_same = outcome.remaining.size() == before.remaining.size() &&
                             why_not_sound(other, good, options, from, end_of(storage, copy, base)).empty();
        FULMAR_TRY(
            has_order, is_same ? restore_sidecar(storage, options, copy, good, base) : Result<bool>(false));
        if (!has_order) {
            drivers::print_error_line(
                archive::sidecar_name(copy.recording.id, base) +
                " has new checksums, so a topic's readers merge those messages by time");
        }
        return Done{};
    };
    for (const std::int64_t base : missing) {
        progress.next();
        FULMAR_TRY_VOID(mend(base, true));
    }
    for (const SegmentFile& file : present) {
        progress.next();
        if (file.base + copy.shape.segment_length > copy.recording.start_position) {
            FULMAR_TRY_VOID(mend(file.base, false));
        }
    }
    for (Damage& damage : outcome.remaining) {
        damage.why = options.trusts_data ? "new checksums cannot repair that: give --copy DIR" : damage.why;
    }
    return outcome;
}

int run(const RepairOptions& options) {
    const auto outcome = repair(options);
    if (!outcome) {
        return report("archive repair", outcome.error());
    }
    const bool pass = outcome->remaining.empty();
    if (options.json) {
        nlohmann::ordered_json remaining = nlohmann::ordered_json::array();
        for (const Damage& damage : outcome->remaining) {
            remaining.push_back({{"begin", damage.begin}, {"end", damage.end}, {"why", damage.why}});
        }
        print_json({{"recording_id", options.id}, {"rebuilt_segments", outcome->segments},
            {"repaired_bytes", outcome->bytes}, {"repaired_checksums", outcome->checksums},
            {"remaining", remaining}, {"pass", pass}});
    } else {
        fmt::print("recording {}: {} bytes and {} checksums repaired, {} segments rebuilt\n", options.id,
            outcome->bytes, outcome->checksums, outcome->segments);
        for (const Damage& damage : outcome->remaining) {
            fmt::print("  still damaged from {} to {}: {}\n", damage.begin, damage.end, damage.why);
        }
    }
    return pass ? kExitPass : kExitFailed;
}

}  // namespace

Run add_archive_repair(CLI::App& archive) {
    auto options = std::make_shared<RepairOptions>();
    auto* verb = archive.add_subcommand("repair", "repair a damaged recording from another copy of it");
    add_archive_directory(*verb, options->dir, options->json);
    verb->add_option("ID", options->id, "recording")->required()->check(drivers::non_negative());
    auto* copy = verb->add_option("--copy", options->copy_dir, "another archive's directory that has a copy");
    verb->add_flag("--new-checksums", options->trusts_data,
            "without a copy: trust the data whose checksums are lost, and write new ones, which lack a topic's order")
        ->excludes(copy);
    verb->add_option("--copy-id", options->copy_id, "the recording's id in that archive [the same]")
        ->needs(copy)
        ->check(drivers::non_negative());
    verb->add_flag("--record-checksum", options->checksum_frames, "frames carry Aeron's checksum");
    verb->footer(
        "No archive may run on the directory. A block is replaced only by one that matches its checksum.\n"
        "A missing segment is rebuilt if the copy matches the segment's checksums or its own.\n"
        "Exit status 1 when something remains damaged.");
    return [options, copy] {
        if (copy->count() == 0 && !options->trusts_data) {
            return report(
                "archive repair", {ErrorCode::kGeneric, "give --copy DIR, or --new-checksums"}, kExitUsage);
        }
        // A recording that is its own copy confirms all frames without a checksum, and repairs nothing else.
        options->copy_dir = options->trusts_data ? options->dir : options->copy_dir;
        return run(*options);
    };
}

}  // namespace fulmar::cli
