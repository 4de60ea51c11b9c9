// What the directories of a member and of a backup say. Nothing in them is made, locked or changed.
#include <algorithm>
#include <cerrno>
#include <chrono>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <sys/stat.h>
#include <thread>
#include <unistd.h>
#include <utility>

#include "apps/fulmar/cluster/held_applications.h"
#include "apps/fulmar/cluster/survivor.h"
#include "apps/fulmar/site/machine/probes.h"
#include "backup/manifest.h"
#include "cluster/snapshot_file.h"
#include "cluster/used_log.h"
#include "drivers/archive_runtime/directory_lock.h"
#include "drivers/files/whole_file.h"
#include "raft/given_up_disks.h"

namespace fulmar::site {
namespace {

Result<Words> sorted_entries_of(const std::string& dir) {
    Words names;
    std::error_code error;
    for (std::filesystem::directory_iterator entry(dir, error), end; !error && entry != end;
         entry.increment(error)) {
        names.push_back(entry->path().filename());
    }
    if (error) {
        return fail(ErrorCode::kGeneric, fmt::format("cannot read {}: {}", dir, error.message()));
    }
    std::ranges::sort(names);
    return names;
}

/// Under durability `memory` each start names a new disk, so the vote file names its member instead. One that
/// has promised a term of a later history than its log's is still catching up from an empty directory.
bool is_own_entry(const raft::Member& member, const cli::Survivor& log) {
    const cluster::Promise& promise = log.promise;
    return (member.disk.is_set() && member.disk == promise.disk) ||
           (member.id == promise.owner && promise.state.term - log.last_term < cluster::kRecoveryTermStep);
}

Result<LogFacts> examine_log(const std::string& dir) {
    FULMAR_TRY(log, cli::examine_survivor(dir));
    LogFacts facts{.has_files = true, .term = log.promise.state.term};
    for (const cluster::Branch& branch : log.history.branches) {
        facts.histories.push_back(to_string(branch.id));
    }
    for (const raft::Member& member : log.membership().members) {
        if (raft::stands_for_given_up(member)) {
            continue;
        }
        if (member.is_voter) {
            facts.voters.push_back(member.id);
        }
        if (is_own_entry(member, log)) {
            facts.member = member.id;
        }
    }
    std::ranges::sort(facts.voters);
    return facts;
}

/// Sends the blocks of `chunk` that are not all zeros. Neighbours share a piece.
Status each_filled_part(const Piece& chunk, const std::function<Status(Piece)>& take) {
    constexpr std::size_t kBlock = std::size_t{64} << 10;
    const std::string_view bytes = chunk.bytes;
    const auto is_filled = [&](std::size_t at) {
        return at < bytes.size() && bytes.substr(at, kBlock).find_first_not_of('\0') != std::string::npos;
    };
    for (std::size_t end = 0; end < bytes.size(); end += kBlock) {
        const std::size_t begin = end;
        while (is_filled(end)) {
            end += kBlock;
        }
        if (end > begin) {
            FULMAR_TRY_VOID(take({chunk.file, chunk.length, chunk.offset + begin,
                std::string(bytes.substr(begin, end - begin))}));
        }
    }
    return Done{};
}

Status each_piece_of_file(
    const std::string& dir, const std::string& name, const std::function<Status(Piece)>& take) {
    constexpr off_t kPieceMax = off_t{4} << 20;
    const std::string path = dir + "/" + name;
    const drivers::Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
    struct stat status {};
    if (!file.is_open() || ::fstat(file.get(), &status) != 0) {
        return drivers::cannot_read(path);
    }
    if (!S_ISREG(status.st_mode)) {
        return fail(ErrorCode::kGeneric, path + " is not a file that a restore writes: move it elsewhere");
    }
    Piece chunk{name, static_cast<std::uint64_t>(status.st_size)};
    bool has_piece = false;
    const auto take_and_note = [&](Piece piece) {
        has_piece = true;
        return take(std::move(piece));
    };
    for (off_t at = 0; at < status.st_size;) {
        const off_t data = ::lseek(file.get(), at, SEEK_DATA);
        if (data < 0 && errno == ENXIO) {
            break;  // The rest is a hole.
        }
        at = std::max(at, data);
        chunk.offset = static_cast<std::uint64_t>(at);
        chunk.bytes.resize(static_cast<std::size_t>(std::clamp<off_t>(status.st_size - at, 0, kPieceMax)));
        const ssize_t length = ::pread(file.get(), chunk.bytes.data(), chunk.bytes.size(), at);
        if (length < 0) {
            return drivers::cannot_read(path);
        }
        if (length == 0) {
            return fail(ErrorCode::kGeneric, path + " has changed while it was sent: deploy again");
        }
        chunk.bytes.resize(static_cast<std::size_t>(length));
        FULMAR_TRY_VOID(each_filled_part(chunk, take_and_note));
        at += length;
    }
    return has_piece ? Status(Done{}) : take({name, chunk.length});
}

}  // namespace

LogFacts log_in(const std::string& dir) {
    // A member that runs may remove a snapshot or a segment while it is read.
    constexpr int kAttempts = 4;
    constexpr std::chrono::milliseconds kPause(100);
    const auto listed = sorted_entries_of(dir);
    const Words names = listed ? *listed : Words();
    const bool may_start =
        contains(names, cluster::kVoteFileName) && !contains(names, cluster::kUnfinishedRestoreName);
    for (int attempt = 0; may_start && attempt < kAttempts; ++attempt) {
        std::this_thread::sleep_for(attempt * kPause);
        if (auto facts = examine_log(dir)) {
            return *std::move(facts);
        }
    }
    return {.has_files = !names.empty()};
}

std::string history_of_backup(const std::string& dir) {
    // All manifests are of one history. A pruning removes the oldest, so the search begins with the newest.
    const auto listed = sorted_entries_of(dir);
    Words names = listed ? *listed : Words();
    std::ranges::reverse(names);
    for (const std::string& name : names) {
        if (!backup::manifest_number(name)) {
            continue;
        }
        const auto text = drivers::read_whole_file(dir + "/" + name, {.limit = backup::kManifestLengthMax});
        if (const auto manifest = backup::decode_manifest(text ? *text : "");
            manifest && manifest->history.is_set()) {
            return to_string(manifest->history);
        }
    }
    return "";
}

Result<LogFacts> read_restored_log(const std::string& dir) {
    FULMAR_TRY(names, sorted_entries_of(dir));
    const bool is_unfinished = contains(names, cluster::kUnfinishedRestoreName);
    if (auto facts = examine_log(dir); facts && !is_unfinished) {
        FULMAR_TRY(survivor, cli::examine_survivor(dir));
        FULMAR_TRY(applications, cli::examine_applications(dir, survivor));
        for (const cli::HeldApplication& each : applications) {
            facts->active_builds.push_back(fmt::format("{}.v{}", each.name, each.active_version));
        }
        return facts;
    }
    return fail(ErrorCode::kGeneric,
        fmt::format("{} {}: remove the folders `restored`, and restore all voters in one run", dir,
            is_unfinished ? "is from an unfinished restore"
                          : "holds no readable log from which a member could start"));
}

Status each_piece_of(const std::string& dir, const std::function<Status(Piece)>& take) {
    FULMAR_TRY(names, sorted_entries_of(dir));
    for (const std::string& name : names) {
        if (name != drivers::DirectoryLock::kFileName) {
            FULMAR_TRY_VOID(each_piece_of_file(dir, name, take));
        }
    }
    return Done{};
}

}  // namespace fulmar::site
