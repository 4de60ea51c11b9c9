#include "apps/fulmar/cluster/best_copy.h"

#include "apps/fulmar/cluster/held_applications.h"
#include "apps/fulmar/command.h"
#include "archive/directory_listing.h"
#include "cluster/name_changes.h"
#include "cluster/snapshot_search.h"

namespace fulmar::cli {
namespace {

template <class Job>
Status run_to_end(ArchiveStorage& storage, Job&& job) {
    storage.run(job);
    return job.error() ? Status(Unexpected{*job.error()}) : Done{};
}

Result<std::vector<port::DirectoryEntry>> entries_in(ArchiveStorage& storage) {
    archive::DirectoryListing listing(storage.hub(), "cannot list the member's directory");
    FULMAR_TRY_VOID(run_to_end(storage, listing));
    return std::move(listing.entries());
}

std::optional<Survivor> usable_part(
    const std::string& dir, const std::string& folder, const Result<Survivor>& whole) {
    if (!whole) {
        return std::nullopt;
    }
    const auto found = usable_end(folder, *whole);
    const auto end = found ? *found : std::nullopt;
    if (!end) {
        return std::nullopt;
    }
    auto part = *end == whole->log_end ? whole : examine_survivor(dir, folder, *end);
    return part && part->own() != nullptr ? std::optional(*std::move(part)) : std::nullopt;
}

/// As the log was made.
cluster::LogOptions options_of(const archive::Recording& log) {
    cluster::LogOptions options;
    options.stream_id = log.stream_id;
    options.term_length = log.term_buffer_length;
    options.mtu = log.mtu_length;
    options.segment_length = log.segment_file_length;
    return options;
}

struct LogClosing {
    std::unique_ptr<cluster::LogStore> log;

    void poll(Instant now) const { (void)log->poll(now); }
    [[nodiscard]] bool is_done() const { return log->is_closed() || log->error(); }
    [[nodiscard]] const std::optional<Error>& error() const { return log->error(); }
};

}  // namespace

Result<cluster::DirectoryMarks> read_marks(const std::string& dir) {
    FULMAR_TRY(storage, ArchiveStorage::open(dir, true));
    FULMAR_TRY(entries, entries_in(storage));
    return cluster::DirectoryMarks::of(entries);
}

Result<BestCopy> find_best_copy(const std::string& dir) {
    Result<Survivor> whole = examine_survivor(dir);
    FULMAR_TRY(marks, read_marks(dir));
    // A voter's log may have the only copy of an answered message.
    if (!whole || whole->own() == nullptr || !whole->own()->is_voter) {
        if (auto part = usable_part(dir, dir, whole)) {
            const bool is_shorter = part->log_end < whole->log_end;
            return BestCopy{*std::move(part), dir, marks, is_shorter};
        }
        const std::string folder = dir + "/" + std::string(port::kOldCopyFolder);
        if (auto part = marks.old_copy_end
                            ? usable_part(dir, folder, examine_survivor(dir, folder, INT64_MAX))
                            : std::nullopt) {
            return BestCopy{*std::move(part), folder, marks, true, true};
        }
    }
    FULMAR_TRY(log, std::move(whole));
    return BestCopy{std::move(log), dir, marks};
}

Status settle_directory(const std::string& dir) {
    FULMAR_TRY(storage, ArchiveStorage::open(dir, false));
    while (true) {
        FULMAR_TRY(entries, entries_in(storage));
        cluster::NameSteps steps = cluster::steps_to_settle(entries);
        if (steps.empty()) {
            return Done{};
        }
        FULMAR_TRY_VOID(run_to_end(storage, cluster::NameChanges(storage.hub(), std::move(steps))));
    }
}

Result<std::unique_ptr<cluster::LogOpening>> open_copy(ArchiveStorage& storage, const BestCopy& copy) {
    if (copy.is_old_copy) {
        FULMAR_TRY_VOID(
            run_to_end(storage, cluster::NameChanges(storage.hub(), copy.marks.steps_to_return())));
    }
    cluster::SnapshotSearch search(
        storage.hub(), [](const Error& error) { (void)report("cluster recover", error); });
    FULMAR_TRY_VOID(run_to_end(storage, search));
    // The disk has its name: no other is drawn.
    cluster::LogOpening::Subject subject{.options = options_of(copy.log.log),
        .begin = {},
        .fresh_disk = copy.log.promise.disk,
        .epoch_ms = drivers::SystemClock().epoch_ms(),
        .until = copy.is_older ? copy.log.log_end : INT64_MAX};
    if (const auto& snapshot = search.newest()) {
        subject.begin = {snapshot->position, snapshot->term, snapshot->membership, search.history()};
    }
    auto opening = std::make_unique<cluster::LogOpening>(storage.hub(), std::move(subject));
    FULMAR_TRY_VOID(run_to_end(storage, *opening));
    return opening;
}

Status go_back_to(const std::string& dir, const BestCopy& copy) {
    FULMAR_TRY(storage, ArchiveStorage::open(dir, false));
    FULMAR_TRY(opening, open_copy(storage, copy));
    const LogClosing closing{opening->take_store()};
    closing.log->close();
    return run_to_end(storage, closing);
}

}  // namespace fulmar::cli
