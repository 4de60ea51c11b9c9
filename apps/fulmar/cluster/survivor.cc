#include "apps/fulmar/cluster/survivor.h"

#include <filesystem>
#include <fmt/format.h>
#include <optional>
#include <utility>

#include "apps/fulmar/archive_directory.h"
#include "apps/fulmar/archive_storage.h"
#include "apps/fulmar/cluster_verbs.h"
#include "apps/fulmar/stored/member_log.h"
#include "cluster/command_schema.h"
#include "cluster/history_scan.h"
#include "cluster/log_scan.h"
#include "cluster/messages.h"
#include "cluster/snapshot_schema.h"
#include "cluster/snapshot_search.h"
#include "cluster_log/frame_reader.h"
#include "drivers/files/whole_file.h"
#include "fulmar/sbe/dispatch.h"
#include "wire/frame.h"

namespace fulmar::cli {

namespace {

/// Returns the time of the cluster's entry that begins in this frame, or 0.
std::int64_t time_in_frame(std::span<const std::byte> frame) {
    std::int64_t time_ns = 0;
    if ((std::to_integer<std::uint8_t>(frame[wire::field::kFlags]) & wire::flag::kBegin) != 0) {
        const auto message = frame.subspan(wire::kDataHeaderLength);
        const auto take = [&time_ns](const auto& entry) { time_ns = entry.template get<"timestamp">(); };
        (void)sbe::dispatch<sbe::Messages<cluster::Command>>(message, take);
        (void)sbe::dispatch<cluster::LogMessages>(message, take);
    }
    return time_ns;
}

/// Scans the frames of a log up to `end`. It is a job for ArchiveStorage::run.
class SurvivorScan {
  public:
    SurvivorScan(archive::StorageHub& hub, const cluster::FrameReader::Subject& subject,
        const Survivor& before, std::int64_t end)
        : reader_(hub, subject, before.ring),
          scan_(subject.position, before.last_term),
          history_(before.history, subject.position, before.last_term),
          end_(end) {}

    void poll(Instant now) {
        if (error_ || scan_.position() == end_) {
            is_done_ = reader_.close();
            return;
        }
        reader_.poll(now, end_);
        for (auto frame = reader_.peek(end_); !frame.bytes.empty(); frame = reader_.peek(end_)) {
            if (frame.is_padding) {
                scan_.skip_padding(frame.length);
            } else if (const Status taken = scan_.take(frame.bytes); !taken) {
                error_ = taken.error();
                return;
            } else {
                history_.take(frame.bytes, scan_.position());
                begun_ns_ = std::max(begun_ns_, time_in_frame(frame.bytes));
                time_ns_ = scan_.end() == scan_.position() ? begun_ns_ : time_ns_;
            }
            reader_.pass(frame);
        }
        error_ = reader_.error() ? reader_.error() : history_.error();
    }
    [[nodiscard]] bool is_done() const { return is_done_; }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }
    [[nodiscard]] const cluster::LogScan& found() const { return scan_; }
    [[nodiscard]] const cluster::History& history() const { return history_.lineage().history; }
    [[nodiscard]] std::int64_t time_ns() const { return time_ns_; }

  private:
    MemberFrames reader_;
    cluster::LogScan scan_;
    cluster::HistoryScan history_;
    const std::int64_t end_;
    std::int64_t time_ns_ = 0;   // of the last whole entry
    std::int64_t begun_ns_ = 0;  // of the last one that has begun
    std::optional<Error> error_;
    bool is_done_ = false;
};

Unexpected<Error> unusable_log(const std::string& why) {
    return fail(ErrorCode::kGeneric, "the member cannot start from this log: " + why +
                                         "; go on from another member, or from a copy that was "
                                         "made while the member was stopped");
}

Status read_newest_snapshot(ArchiveStorage& storage, const std::string& dir, Survivor& survivor) {
    std::vector<std::int64_t> positions;
    for (const auto& entry : std::filesystem::directory_iterator(dir)) {
        if (const auto position = cluster::snapshot_position(entry.path().filename().string())) {
            positions.push_back(*position);
        }
    }
    std::sort(positions.begin(), positions.end());
    for (; !positions.empty() && survivor.snapshot == 0; positions.pop_back()) {
        std::int64_t time_ns = 0;
        cluster::SnapshotInput input(storage.hub(), cluster::snapshot_name(positions.back()),
            [&time_ns](std::span<const std::byte> record) -> Status {
                if (const auto begin = sbe::Decoder<cluster::SnapshotBegin>::decode(record)) {
                    time_ns = begin->get<"timestamp">();
                }
                return Done{};
            });
        storage.run(input);
        if (!input.error()) {
            survivor.snapshot = input.head().position;
            survivor.last_term = input.head().term;
            survivor.time_ns = time_ns;
            survivor.history = input.history();
            survivor.memberships.push_back({input.head().position, input.head().membership});
        }
    }
    return Done{};
}

/// Reads the log after the snapshot, since the member itself begins there.
Status read_surviving_log(
    ArchiveStorage& storage, const std::string& dir, std::int64_t until, Survivor& survivor) {
    FULMAR_TRY(directory, ArchiveDirectory::open(dir, kMemberAdvice));
    FULMAR_TRY(recordings, directory.select({}));
    if (recordings.empty()) {
        return fail(ErrorCode::kGeneric, dir + " holds no log: is it a member's directory?");
    }
    const archive::Recording& log = survivor.log = directory.catalog().at(recordings.front());
    if (survivor.snapshot < log.start_position) {
        return unusable_log(
            fmt::format("it begins at {}, and no snapshot reaches that far", log.start_position));
    }
    FULMAR_TRY(shape, archive::SegmentShape::of(log));
    auto tail = read_log_tail(storage, directory, log, shape);
    if (!tail) {
        return unusable_log(tail.error().message);
    }
    survivor.ring = *std::move(tail);
    const std::int64_t end = std::min(survivor.ring.end(), until);
    survivor.frames_end = std::min(std::max(directory.end_position(log), end), until);
    survivor.log_end = survivor.snapshot;
    if (end <= survivor.snapshot) {
        return Done{};
    }
    SurvivorScan scan(storage.hub(),
        {.recording_id = log.id,
            .shape = shape,
            .session_id = log.session_id,
            .start_position = log.start_position,
            .position = survivor.snapshot,
            .read_length = 1 << 20},
        survivor, end);
    storage.run(scan);
    if (scan.error()) {
        return unusable_log(scan.error()->message);
    }
    const cluster::LogScan& found = scan.found();
    survivor.log_end = found.end();
    survivor.last_term = found.last_term();
    survivor.time_ns = std::max(survivor.time_ns, scan.time_ns());
    survivor.history = scan.history();
    survivor.memberships.insert(
        survivor.memberships.end(), found.memberships().begin(), found.memberships().end());
    return Done{};
}

}  // namespace

Result<cluster::Promise> read_promise(const std::string& dir) {
    const std::string path = dir + "/" + std::string(cluster::kVoteFileName);
    const auto text = drivers::read_whole_file(path, {.limit = 2 * std::size_t{cluster::kVoteSlotSpacing}});
    const auto bytes = text ? std::as_bytes(std::span(*text)) : std::span<const std::byte>();
    std::optional<cluster::Promise> latest;
    for (const std::size_t at : {std::size_t{0}, std::size_t{cluster::kVoteSlotSpacing}}) {
        const auto promise = at < bytes.size() ? cluster::decode_promise(bytes.subspan(at)) : std::nullopt;
        if (promise && (!latest || promise->sequence > latest->sequence)) {
            latest = promise;
        }
    }
    if (!latest) {
        return fail(ErrorCode::kGeneric,
            path + " cannot be read: " + std::string(kMemberAdvice) + ", of a member that has run");
    }
    return *latest;
}

Result<Survivor> examine_survivor(const std::string& dir) {
    return examine_survivor(dir, dir, INT64_MAX);
}

Result<Survivor> examine_survivor(const std::string& dir, const std::string& files, std::int64_t until) {
    Survivor survivor;
    FULMAR_TRY(promise, read_promise(dir));
    survivor.promise = promise;
    FULMAR_TRY(storage, ArchiveStorage::open(files, true));
    FULMAR_TRY_VOID(read_newest_snapshot(storage, files, survivor));
    FULMAR_TRY_VOID(read_surviving_log(storage, files, until, survivor));
    if (survivor.memberships.empty()) {
        return fail(ErrorCode::kGeneric,
            "the log names no members: this member has never followed a leader, so go on from another one, or "
            "start all with empty directories and run `fulmar cluster found`");
    }
    return survivor;
}

}  // namespace fulmar::cli
