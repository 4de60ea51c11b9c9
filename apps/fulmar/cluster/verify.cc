// fulmar cluster verify: whether a member's log holds what its checksums say, and whether its snapshots can
// be read.
#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "apps/fulmar/archive_storage.h"
#include "apps/fulmar/archive_verbs.h"
#include "apps/fulmar/cluster/held_applications.h"
#include "apps/fulmar/cluster/member_line.h"
#include "apps/fulmar/cluster_verbs.h"
#include "apps/fulmar/stored/member_log.h"
#include "archive/directory_listing.h"
#include "base/units.h"
#include "cluster/snapshot_input.h"

namespace fulmar::cli {

namespace {

struct SnapshotFile {
    std::int64_t position = 0;
    bool is_set_aside = false;
    port::DirectoryEntry entry;
};

struct SnapshotCounts {
    std::size_t snapshots = 0;
    std::size_t bad = 0;  ///< of them
    std::size_t set_aside = 0;
};

std::vector<SnapshotFile> snapshot_files(const std::vector<port::DirectoryEntry>& entries) {
    std::vector<SnapshotFile> files;
    for (const port::DirectoryEntry& entry : entries) {
        if (const auto position = cluster::snapshot_position(entry.name)) {
            files.push_back({*position, false, entry});
        } else if (const auto aside = cluster::set_aside_position(entry.name)) {
            files.push_back({*aside, true, entry});
        }
    }
    std::sort(files.begin(), files.end(),
        [](const SnapshotFile& a, const SnapshotFile& b) { return a.position < b.position; });
    return files;
}

void print(
    const SnapshotFile& file, const cluster::SnapshotInput& input, const std::string& fault, bool json) {
    const cluster::SnapshotHead& head = input.head();
    const cluster::HistoryId history = input.history().id();
    if (json) {
        print_json({{"snapshot", file.entry.name}, {"position", file.position}, {"term", head.term},
            {"length", file.entry.length}, {"set_aside", file.is_set_aside},
            {"history", history.is_set() ? nlohmann::ordered_json(to_string(history)) : nullptr},
            {"faults", fault.empty() ? std::vector<std::string>() : std::vector<std::string>{fault}},
            {"pass", fault.empty()}});
        return;
    }
    fmt::print("snapshot {}: {} bytes{}{}\n", file.entry.name, file.entry.length,
        fault.empty()
            ? fmt::format(", term {}{}", head.term, history.is_set() ? ", history " + to_string(history) : "")
            : ", NOT readable",
        file.is_set_aside ? "; it is set aside, and no member uses it" : "");
    if (!fault.empty()) {
        fmt::print("  {}\n", fault);
    }
}

Result<SnapshotCounts> verify_snapshots(const ArchiveOptions& options) {
    FULMAR_TRY(storage, ArchiveStorage::open(options.dir, true));
    storage.hub().distrust_cache();
    archive::DirectoryListing listing(storage.hub(), "cannot list the directory");
    storage.run(listing);
    if (listing.error()) {
        return Unexpected{*listing.error()};
    }
    SnapshotCounts counts;
    for (const SnapshotFile& file : snapshot_files(listing.entries())) {
        cluster::SnapshotInput input(storage.hub(), file.entry.name);
        storage.run(input);
        std::string fault = input.error() ? input.error()->message : "";
        if (fault.empty() && input.head().position != file.position) {
            fault = fmt::format(
                "the snapshot {} says that it is of position {}", file.entry.name, input.head().position);
        }
        counts.set_aside += file.is_set_aside ? 1 : 0;
        counts.snapshots += file.is_set_aside ? 0 : 1;
        counts.bad += file.is_set_aside || fault.empty() ? 0 : 1;
        print(file, input, fault, options.json);
    }
    return counts;
}

struct ApplicationCounts {
    std::size_t snapshots = 0;
    std::size_t damaged = 0;
    std::size_t missing = 0;
    std::vector<std::string> lost;
};

void print(const std::string& application, const HeldSnapshot& held, bool json) {
    constexpr std::array kStates{"sound", "missing", "damaged"};
    const char* state = kStates.at(static_cast<std::size_t>(held.state));
    if (json) {
        print_json({{"application_snapshot", held.listed.file_name()}, {"application", application},
            {"index", held.listed.place.index}, {"length", held.listed.length}, {"state", state},
            {"pass", held.state != HeldSnapshot::State::kDamaged}});
    } else {
        fmt::print("snapshot {} of {}: {} bytes, {}\n", held.listed.file_name(), shell_word(application),
            held.listed.length, state);
    }
}

Result<ApplicationCounts> verify_applications(const ArchiveOptions& options) {
    ApplicationCounts counts;
    // A member that has never followed a leader lists nothing.
    const auto survivor = examine_survivor(options.dir);
    if (!survivor) {
        return counts;
    }
    FULMAR_TRY(applications, examine_applications(options.dir, *survivor));
    for (const HeldApplication& application : applications) {
        for (const HeldSnapshot& held : application.snapshots) {
            ++counts.snapshots;
            counts.damaged += held.state == HeldSnapshot::State::kDamaged ? 1 : 0;
            counts.missing += held.state == HeldSnapshot::State::kMissing ? 1 : 0;
            print(application.name, held, options.json);
        }
        if (application.is_lost) {
            counts.lost.push_back(application.name);
        }
    }
    return counts;
}

void print(const ApplicationCounts& counts) {
    for (const std::string& name : counts.lost) {
        fmt::print("the application {} cannot start from this directory: it has no usable snapshot here\n",
            shell_word(name));
    }
    if (counts.snapshots > 0) {
        fmt::print("{} of applications, {} of them damaged and {} missing{}\n",
            base::count_text(counts.snapshots, "snapshot"), counts.damaged, counts.missing,
            counts.damaged + counts.missing > 0 ? "; a running member fetches them from the others" : "");
    }
}

/// Returns whether the ring is sound. A member that was stopped in order needs none, and nothing is printed.
Result<bool> verify_ring(const ArchiveOptions& options) {
    FULMAR_TRY(directory, ArchiveDirectory::open(options.dir, kMemberAdvice));
    if (directory.catalog().ring_generation() == 0) {
        return true;
    }
    const auto ring = read_ring(options.dir, directory);
    if (options.json) {
        print_json({{"ring", cluster::kRingFileName}, {"ring_bytes", ring ? ring->bytes.size() : 0},
            {"log_end", ring ? nlohmann::ordered_json(ring->end()) : nullptr},
            {"faults", ring ? std::vector<std::string>() : std::vector<std::string>{ring.error().message}},
            {"pass", ring.has_value()}});
    } else if (ring) {
        fmt::print("ring {}: {} bytes that the segments lack; the log ends at {}\n", cluster::kRingFileName,
            ring->bytes.size(), ring->end());
    } else {
        fmt::print(
            "ring {}: the end of the log is NOT sound\n  {}\n", cluster::kRingFileName, ring.error().message);
    }
    return ring.has_value();
}

int verify_member(const ArchiveOptions& options) {
    auto log = verify_recordings(options, kMemberAdvice);
    if (!log) {
        return report("cluster verify", log.error());
    }
    const auto is_ring_sound = verify_ring(options);
    if (!is_ring_sound) {
        return report("cluster verify", is_ring_sound.error());
    }
    if (!*is_ring_sound && log->bad == 0) {
        log->bad = 1;
    }
    const auto snapshots = verify_snapshots(options);
    if (!snapshots) {
        return report("cluster verify", snapshots.error());
    }
    const auto applications = verify_applications(options);
    if (!applications) {
        return report("cluster verify", applications.error());
    }
    const bool is_sound = log->bad + snapshots->bad + applications->damaged + applications->lost.size() == 0;
    if (options.json) {
        nlohmann::ordered_json total = {
            {"recordings", log->recordings}, {"bad", log->bad}, {"pass", is_sound}};
        if (snapshots->snapshots + snapshots->set_aside > 0) {
            total["snapshots"] = snapshots->snapshots;
            total["bad_snapshots"] = snapshots->bad;
            total["set_aside"] = snapshots->set_aside;
        }
        if (applications->snapshots > 0) {
            total["application_snapshots"] = applications->snapshots;
            total["damaged_application_snapshots"] = applications->damaged;
            total["missing_application_snapshots"] = applications->missing;
            total["lost_applications"] = applications->lost;
        }
        print_json(total);
    } else {
        print(*applications);
        fmt::print("{}, {} of them not sound; {}, {} of them not readable; {} set aside\n",
            base::count_text(log->recordings, "recording"), log->bad,
            base::count_text(snapshots->snapshots, "snapshot"), snapshots->bad, snapshots->set_aside);
    }
    return is_sound ? kExitPass : kExitFailed;
}

}  // namespace

Run add_cluster_verify(CLI::App& cluster) {
    auto options = std::make_shared<ArchiveOptions>();
    auto* verb = cluster.add_subcommand("verify", "check a member's log and its snapshots");
    add_member_directory(*verb, options->dir, options->json);
    verb->footer(
        "Exit status 1 when the log is not sound, or when a snapshot cannot be read that the member would\n"
        "start from. It is also 1 when an application's snapshot is damaged, or when an application cannot start\n"
        "from the directory. Files that were set aside are listed; whether they can be read changes nothing.");
    return [options] { return verify_member(*options); };
}

}  // namespace fulmar::cli
