// fulmar archive verify: whether the segments hold what the catalog and their checksums say, frame by frame.
#include <algorithm>
#include <fmt/format.h>
#include <memory>
#include <nlohmann/json.hpp>
#include <set>
#include <vector>

#include "apps/fulmar/archive_directory.h"
#include "apps/fulmar/archive_storage.h"
#include "apps/fulmar/archive_verbs.h"
#include "apps/fulmar/progress_line.h"
#include "archive/segment_check.h"
#include "archive_server/topic_notes.h"
#include "base/units.h"
#include "drivers/files/whole_file.h"

namespace fulmar::cli {

namespace {

using archive::kNullValue;
using archive::Recording;

/// What a recording's segments hold, and what is wrong with them.
struct Verdict {
    std::int64_t end = 0;
    std::uint64_t frames = 0;
    std::uint64_t sidecars = 0;  ///< segments that have one
    std::vector<std::string> faults;
};

/// Only our archive records a topic, so each of these had checksums.
std::set<std::int64_t> recordings_of_topics(const std::string& dir) {
    std::set<std::int64_t> ids;
    const auto text = drivers::read_whole_file(dir + "/" + archive::kTopicsFileName);
    if (const auto notes = text ? archive::Notes::parse(*text) : std::nullopt) {
        for (const auto& [name, topic] : notes->topics) {
            for (const auto& [number, run] : topic.runs) {
                if (run.state != archive::RunState::kOutage) {
                    ids.insert(run.recording_id);
                }
            }
        }
    }
    return ids;
}

/// Holds each block against the checksum beside it. Of a recording that was not stopped only what was durable
/// counts: behind it lies what is on its way, or what the next start of its archive cuts.
void verify_checksums(ArchiveStorage& storage, const ArchiveDirectory& directory, const Recording& recording,
    const archive::SegmentShape& shape, bool is_of_topic, Verdict& verdict) {
    const bool stopped = recording.stop_position != kNullValue;
    std::int64_t durable = stopped ? recording.stop_position : recording.start_position;
    std::vector<archive::SegmentCheck::Fault> faults;
    const auto& segments = directory.segments(recording.id);
    ProgressLine progress(
        fmt::format("recording {}: checking the checksums of segment", recording.id), segments.size());
    for (const SegmentFile& file : segments) {
        progress.next();
        const std::int64_t from = std::max(file.base, recording.start_position);
        const std::int64_t until = std::min(file.base + shape.segment_length, recording.stop_position);
        if (file.base + shape.segment_length <= from || (stopped && from >= until)) {
            continue;  // detached, or behind the end
        }
        // A running writer may fill slots of the sidecar that were just read as empty, which looks like
        // damage.
        std::unique_ptr<archive::SegmentCheck> check;
        for (int left = stopped ? 1 : archive::kReadAttempts;
             left > 0 && (!check || !check->faults().empty()); --left) {
            check = std::make_unique<archive::SegmentCheck>(
                storage.hub(), archive::SegmentCheck::Subject{.recording_id = recording.id,
                                   .shape = shape,
                                   .base = file.base,
                                   .from = from,
                                   .until = stopped ? until : kNullValue,
                                   .session_id = recording.session_id,
                                   .covered = is_of_topic && stopped});
            storage.run(*check);
        }
        durable = std::max(durable, check->durable());
        verdict.sidecars += check->has_sidecar() ? 1 : 0;
        if (check->has_sidecar()) {  // verify() judges the frames alone
            faults.insert(faults.end(), check->faults().begin(), check->faults().end());
        } else if (is_of_topic && check->end() > from) {
            verdict.faults.push_back(archive::sidecar_name(recording.id, file.base) +
                                     ": is missing, so the topic's messages there cannot be checked");
        }
    }
    for (const auto& fault : faults) {
        if (fault.begin < durable) {
            verdict.faults.push_back(fmt::format("{}: from {} to {}", fault.why, fault.begin, fault.end));
        }
    }
}

/// Walks one segment; returns the position up to which it is sound.
std::int64_t verify_segment(const ArchiveDirectory& directory, const Recording& recording,
    const archive::SegmentShape& shape, const SegmentFile& file, std::int64_t end, Verdict& verdict) {
    const std::string name = archive::segment_name(recording.id, file.base);
    const std::int64_t from = std::max(file.base, recording.start_position);
    const auto fault = [&](std::string what) { verdict.faults.push_back(name + ": " + std::move(what)); };
    if (file.length != static_cast<std::uint64_t>(shape.segment_length)) {
        fault(fmt::format(
            "has {} bytes, a segment of this recording has {}", file.length, shape.segment_length));
    }
    const auto mapping = directory.map(recording.id, file.base);
    if (!mapping) {
        fault(mapping.error().message);
        return from;
    }
    const archive::SegmentWalk walk = archive::walk_segment(shape, file.base, from, (*mapping)->bytes());
    verdict.frames += walk.frames;
    const std::int64_t due = std::min(end, file.base + shape.segment_length);
    if (walk.fault != archive::FrameFault::kNone) {
        fault(fmt::format("at position {}: {}", walk.position, to_string(walk.fault)));
    } else if (end != kNullValue && walk.position < due) {
        fault(
            fmt::format("frames end at {}, {} bytes before they should", walk.position, due - walk.position));
    } else if (end != kNullValue && walk.position > due) {
        fault(fmt::format(
            "frames go on to {0}, beyond the stop position {1}; if the disk had failed there, remove them with `fulmar archive truncate {2} {1}`",
            walk.position, end, recording.id));
    }
    return walk.position;
}

Verdict verify(const ArchiveDirectory& directory, const Recording& recording) {
    Verdict verdict{.end = recording.start_position, .frames = 0, .sidecars = 0, .faults = {}};
    const auto shape = archive::SegmentShape::of(recording);
    if (!shape) {
        verdict.faults.push_back(shape.error().message);
        return verdict;
    }
    std::int64_t expected = archive::segment_base(
        recording.start_position, recording.start_position, shape->term_length, shape->segment_length);
    const auto& segments = directory.segments(recording.id);
    ProgressLine progress(
        fmt::format("recording {}: checking the frames of segment", recording.id), segments.size());
    for (const SegmentFile& file : segments) {
        progress.next();
        const std::string name = archive::segment_name(recording.id, file.base);
        if (file.base < expected) {
            continue;  // detached from the front, and kept
        }
        if (recording.stop_position != kNullValue && file.base >= recording.stop_position &&
            file.base != expected) {
            verdict.faults.push_back(name + ": lies beyond the stop position");
            continue;
        }
        if (file.base != expected) {
            verdict.faults.push_back(archive::segment_name(recording.id, expected) + ": is missing");
        }
        verdict.end = verify_segment(directory, recording, *shape, file, recording.stop_position, verdict);
        expected = file.base + shape->segment_length;
    }
    if (recording.stop_position != kNullValue && verdict.end < recording.stop_position &&
        verdict.faults.empty()) {
        verdict.faults.push_back(archive::segment_name(recording.id, expected) +
                                 ": is missing, and so are all segments from " + std::to_string(verdict.end));
    }
    return verdict;
}

void print(const Recording& recording, const Verdict& verdict, bool json) {
    if (json) {
        print_json({{"recording_id", recording.id}, {"start_position", recording.start_position},
            {"stop_position", recording.stop_position}, {"end_position", verdict.end},
            {"frames", verdict.frames}, {"sidecars", verdict.sidecars}, {"faults", verdict.faults},
            {"pass", verdict.faults.empty()}});
        return;
    }
    fmt::print("recording {}: {} frames from {} to {}{}{}\n", recording.id, verdict.frames,
        recording.start_position, verdict.end,
        verdict.frames > 0 && verdict.sidecars == 0 ? ", without checksums" : "",
        verdict.faults.empty() ? "" : ", NOT sound");
    for (const std::string& fault : verdict.faults) {
        fmt::print("  {}\n", fault);
    }
}

int run_verify(const ArchiveOptions& options) {
    const auto counts = verify_recordings(options, kArchiveAdvice);
    if (!counts) {
        return report("archive verify", counts.error());
    }
    const bool is_sound = counts->bad == 0 && counts->catalog_faults.empty();
    if (options.json) {
        nlohmann::ordered_json line{
            {"recordings", counts->recordings}, {"bad", counts->bad}, {"pass", is_sound}};
        if (!counts->catalog_faults.empty()) {
            line["catalog_faults"] = counts->catalog_faults;
        }
        print_json(line);
    } else {
        for (const std::string& fault : counts->catalog_faults) {
            fmt::print("{}\n", fault);
        }
        fmt::print(
            "{}, {} of them not sound\n", base::count_text(counts->recordings, "recording"), counts->bad);
    }
    return is_sound ? kExitPass : kExitFailed;
}

}  // namespace

Result<VerifyCounts> verify_recordings(const ArchiveOptions& options, std::string_view advice) {
    auto opened = ArchiveStorage::open(options.dir, true);
    if (opened) {
        opened->drop_cached(archive::kCatalogFileName);
    }
    FULMAR_TRY(directory, ArchiveDirectory::open(options.dir, advice));
    FULMAR_TRY(selected, directory.select(options.ids));
    FULMAR_TRY(storage, std::move(opened));
    VerifyCounts counts{.recordings = selected.size()};
    const std::set<std::int64_t> of_topics = recordings_of_topics(options.dir);
    for (const std::size_t index : selected) {
        const Recording recording = directory.catalog().at(index);
        // The checksums come first, since their check replaces the cached pages with the disk's.
        Verdict of_checksums;
        if (const auto shape = archive::SegmentShape::of(recording)) {
            verify_checksums(
                storage, directory, recording, *shape, of_topics.contains(recording.id), of_checksums);
        }
        Verdict verdict = verify(directory, recording);
        verdict.sidecars = of_checksums.sidecars;
        verdict.faults.insert(verdict.faults.end(), of_checksums.faults.begin(), of_checksums.faults.end());
        if (std::string fault = directory.entry_fault(index); !fault.empty()) {
            verdict.faults.push_back(std::move(fault));
        }
        counts.bad += verdict.faults.empty() ? 0 : 1;
        print(recording, verdict, options.json);
    }
    counts.catalog_faults = directory.hidden_faults();
    return counts;
}

Run add_archive_verify(CLI::App& archive) {
    auto options = std::make_shared<ArchiveOptions>();
    auto* verb =
        archive.add_subcommand("verify", "check the segments against the catalog and their checksums");
    add_archive_options(*verb, *options);
    verb->footer(
        "Exit status 1 when a recording is not sound. A recording that is active, or whose archive died, is\n"
        "checked up to the end of its last segment.");
    return [options] { return run_verify(*options); };
}

}  // namespace fulmar::cli
