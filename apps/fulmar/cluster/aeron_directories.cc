#include "apps/fulmar/cluster/aeron_directories.h"

#include <fmt/format.h>
#include <set>
#include <utility>

#include "apps/fulmar/archive_directory.h"
#include "apps/fulmar/archive_storage.h"
#include "apps/fulmar/work_progress.h"
#include "archive/checksum.h"
#include "archive/mark_file.h"
#include "archive/segment_check.h"
#include "archive_server/mark_file.h"
#include "base/units.h"
#include "cluster/mark_file.h"
#include "drivers/memory_map/file_memory_map.h"

namespace fulmar::cli {
namespace {

using AeronPart = bridge::AeronState::Part;

/// Aeron takes a mark file for alive so long.
constexpr std::int64_t kAeronMarkLivesMs = 10'000;

struct AeronMark {
    std::int32_t member = 0;
    std::int64_t active_ms = 0;
    std::string driver_dir;
};

/// The file may be elsewhere or of an older layout.
std::optional<AeronMark> mark_in(const std::string& cluster_dir) {
    const auto file = drivers::FileMemoryMap().open(cluster_dir + "/cluster-mark.dat", false);
    const auto header =
        sbe::Decoder<cluster::MarkFileHeader>::decode(file ? (*file)->bytes() : bridge::Bytes());
    if (!header) {
        return std::nullopt;
    }
    return AeronMark{header->get<"memberId">(), header->get<"activityTimestamp">(),
        std::string(header->data<"aeronDirectory">())};
}

/// A consensus module shares its driver with its archive. Nothing else ties their directories together.
Status check_one_member(const AeronDirectories& dirs) {
    const auto mark = mark_in(dirs.cluster);
    const auto file = drivers::FileMemoryMap().open(dirs.archive + "/" + archive::kMarkFileName, false);
    const auto header =
        sbe::Decoder<archive::MarkFileHeader>::decode(file ? (*file)->bytes() : bridge::Bytes());
    if (mark && header && mark->driver_dir != header->data<"aeronDirectory">()) {
        return fail(ErrorCode::kGeneric, "its member has used another media driver than the archive in " +
                                             dirs.archive + ": give both directories of one member");
    }
    return Done{};
}

/// Without a mark file, only the open term shows that the member runs.
Result<bridge::AeronSnapshot> snapshot_in(
    const std::string& cluster_dir, const char* flag, const std::optional<bridge::AeronSnapshot>& witness) {
    if (const auto mark = mark_in(cluster_dir);
        mark && mark->active_ms > drivers::SystemClock().epoch_ms() - kAeronMarkLivesMs) {
        return fail(ErrorCode::kGeneric,
            fmt::format("its member is running, or did so within the last 10 s: {}", bridge::kShutDownAgain));
    }
    const auto list = drivers::FileMemoryMap().open(cluster_dir + "/" + bridge::kRecordingLogName, false);
    if (!list) {
        return fail(ErrorCode::kGeneric,
            list.error().message + "; give the consensus module's clusterDir as " + flag);
    }
    return bridge::find_snapshot((*list)->bytes(), witness);
}

Result<bridge::AeronSnapshot> witnessed_snapshot(const AeronDirectories& dirs) {
    std::set<std::int32_t> members;
    if (const auto own = mark_in(dirs.cluster)) {
        members.insert(own->member);
    }
    auto found = snapshot_in(dirs.cluster, "--cluster-dir", {});
    for (const std::string& witness : dirs.witnesses) {
        const auto refuse = [&witness](const std::string& why) {
            return fail(ErrorCode::kGeneric, witness + " is no witness: " + why);
        };
        const auto seen = snapshot_in(witness, "--witness", {});
        if (!seen) {
            return refuse(seen.error().message);
        }
        const auto mark = mark_in(witness);
        if (!mark || !members.insert(mark->member).second) {
            return refuse(mark ? "its member is given twice: give the clusterDir of another member"
                               : "no cluster-mark.dat names its member: copy that file too");
        }
        found = snapshot_in(dirs.cluster, "--cluster-dir", *seen);
        if (!found) {
            break;
        }
    }
    return found;
}

/// A quorum that has gone on has a member in each half of the cluster.
Status check_witnesses(const AeronDirectories& dirs) {
    constexpr const char* kWhy =
        "its directories cannot show whether other members have taken later requests";
    if (dirs.member_count == 0) {
        return fail(ErrorCode::kGeneric,
            fmt::format(
                "{}: give the number of members as --member-count, and followers' clusterDirs as --witness",
                kWhy));
    }
    if (const auto mark = mark_in(dirs.cluster);
        mark && std::cmp_greater_equal(mark->member, dirs.member_count) && !dirs.takes_any_role) {
        return fail(ErrorCode::kGeneric,
            fmt::format(
                "its member has the id {}, so the cluster seems to have more members: correct --member-count, or add "
                "--any-role if the ids have gaps",
                mark->member));
    }
    if (const std::size_t needed = (dirs.member_count - 1) / 2; dirs.witnesses.size() < needed) {
        return fail(
            ErrorCode::kGeneric, fmt::format("{}: with {} members, give the clusterDir of {} as --witness",
                                     kWhy, dirs.member_count, base::count_text(needed, "follower")));
    }
    return Done{};
}

/// A follower's consensus module hears of a timer's end and of the service's requests in either order. So it
/// may keep a timer that has fired, or lack one.
Status check_role(const std::string& cluster_dir, std::optional<std::int32_t> leader) {
    const std::optional<AeronMark> mark = mark_in(cluster_dir);
    if (!mark || !leader) {
        return fail(ErrorCode::kGeneric,
            fmt::format(
                "{}, and only a leader's timers are exact: add --any-role if this member has led, or if the "
                "service has no timers",
                mark ? "the log no longer shows who has led" : "no cluster-mark.dat names its member"));
    }
    if (mark->member != *leader) {
        return fail(ErrorCode::kGeneric,
            fmt::format(
                "member {} was a follower, whose timers may fire twice or never: import the directories "
                "of member {}, and give this clusterDir as --witness",
                mark->member, *leader));
    }
    return Done{};
}

class AeronRecordings {
  public:
    AeronRecordings(ArchiveDirectory directory, ArchiveStorage storage, bridge::AeronState& state)
        : directory_(std::move(directory)), storage_(std::move(storage)), state_(state) {}

    /// Without `from` it reads the whole recording, which must reach `least_end`.
    Status read(
        AeronPart part, std::int64_t id, std::optional<std::int64_t> from = {}, std::int64_t least_end = 0) {
        const std::size_t index = directory_.catalog().find(id);
        if (index == directory_.catalog().size()) {
            return fail(ErrorCode::kGeneric, "the catalog lacks it: give both directories of one member");
        }
        recording_ = directory_.catalog().at(index);
        FULMAR_TRY(shape, archive::SegmentShape::of(recording_));
        std::int64_t position = from.value_or(recording_.start_position);
        const std::int64_t end = directory_.end_position(recording_);
        if (position < recording_.start_position || position % wire::kFrameAlignment != 0 ||
            end < least_end) {
            return damaged("it lacks positions that recording.log names");
        }
        FULMAR_TRY_VOID(state_.begin(part, shape.mtu));
        has_frame_checksums_.reset();
        for (const std::int64_t first = position; position < end;) {
            progress_.show(fmt::format("reading recording {}", id),
                static_cast<std::uint64_t>(position - first), static_cast<std::uint64_t>(end - first));
            FULMAR_TRY(next, read_segment(shape, position, end));
            position = next;
        }
        return state_.end();
    }

    /// Returns who has led when the snapshot was taken, unless the log no longer has that term's first event.
    [[nodiscard]] std::optional<std::int32_t> leader_of(const bridge::AeronSnapshot& snapshot) const {
        const std::size_t index = directory_.catalog().find(snapshot.of_log);
        const archive::Recording log = directory_.catalog().at(index);
        const auto shape = archive::SegmentShape::of(log);
        std::int64_t position = snapshot.term_begin;
        if (!shape || position < log.start_position || position % wire::kFrameAlignment != 0) {
            return std::nullopt;
        }
        for (int frames = 0; frames < 2 && position < snapshot.log_end;
             ++frames) {  // Padding may come first.
            const std::int64_t base = archive::segment_base(
                log.start_position, position, shape->term_length, shape->segment_length);
            const auto mapping = directory_.map(log.id, base);
            const auto offset = static_cast<std::size_t>(position - base) + wire::kDataHeaderLength;
            if (!mapping || (*mapping)->bytes().size() < offset) {
                return std::nullopt;
            }
            const auto event =
                sbe::Decoder<cluster::NewLeadershipTermEvent>::decode((*mapping)->bytes().subspan(offset));
            if (event && event->get<"leadershipTermId">() == snapshot.term) {
                return event->get<"leaderMemberId">();
            }
            position += shape->term_length - position % shape->term_length;
        }
        return std::nullopt;
    }

  private:
    static Unexpected<Error> damaged(const std::string& why) {
        return fail(ErrorCode::kGeneric, why + ": " + bridge::kImportAnother);
    }

    /// Returns the position after it.
    Result<std::int64_t> read_segment(
        const archive::SegmentShape& shape, std::int64_t position, std::int64_t end) {
        const std::int64_t base = archive::segment_base(
            recording_.start_position, position, shape.term_length, shape.segment_length);
        const std::int64_t until = std::min(end, base + shape.segment_length);
        const std::string name = archive::segment_name(recording_.id, base);
        const auto mapping = directory_.map(recording_.id, base);
        if (!mapping) {
            return damaged(mapping.error().message);
        }
        // Only our own archive has left checksums beside the segment.
        archive::SegmentCheck check(storage_.hub(), {.recording_id = recording_.id,
                                                        .shape = shape,
                                                        .base = base,
                                                        .from = position,
                                                        .until = until,
                                                        .session_id = recording_.session_id});
        storage_.run(check);
        if (check.has_sidecar() && !check.faults().empty()) {
            return damaged(check.faults().front().why);
        }
        const std::span<const std::byte> bytes = (*mapping)->bytes();
        if (std::ssize(bytes) < shape.segment_length ||
            archive::walk_segment(shape, base, position, bytes).position < until) {
            return damaged(name + " is damaged or cut short");
        }
        while (position < until) {
            const wire::DataHeader header = wire::read_data_header(bytes.data() + (position - base));
            const auto frame = bytes.subspan(static_cast<std::size_t>(position - base),
                static_cast<std::size_t>(wire::align_frame(header.frame_length)));
            if (header.type == wire::FrameType::kData) {
                const bool matches = archive::frame_checksum_matches(frame);
                has_frame_checksums_ = has_frame_checksums_.value_or(matches);
                if (*has_frame_checksums_ && !matches) {
                    return damaged(fmt::format(
                        "the frame at position {} of {} does not match its checksum", position, name));
                }
                FULMAR_TRY_VOID(state_.take(frame));
            }
            position += std::ssize(frame);
        }
        return position;
    }

    const ArchiveDirectory directory_;
    ArchiveStorage storage_;
    bridge::AeronState& state_;
    archive::Recording recording_;
    std::optional<bool> has_frame_checksums_;  // The recording's first frame tells.
    WorkProgress progress_;
};

}  // namespace

Result<AeronMember> read_aeron_member(const AeronDirectories& dirs) {
    const std::string& archive_dir = dirs.archive;
    const auto refuse = [&dirs](const Error& why) {
        return fail(ErrorCode::kGeneric, "cannot import " + dirs.cluster + ": " + why.message);
    };
    const auto found = witnessed_snapshot(dirs);
    if (!found) {
        return refuse(found.error());
    }
    auto directory = ArchiveDirectory::open(archive_dir, "give the member's archiveDir as --archive-dir");
    if (!directory) {
        return fail(ErrorCode::kGeneric, "cannot import " + archive_dir + ": " + directory.error().message +
                                             ", or " + bridge::kImportAnother);
    }
    FULMAR_TRY(storage, ArchiveStorage::open(archive_dir, true));
    AeronMember member{*found, std::make_unique<bridge::AeronState>(*found)};
    AeronRecordings recordings(*std::move(directory), std::move(storage), *member.state);
    const auto named = [&](const char* what, std::int64_t id, const Status& read) -> Status {
        return read ? read
                    : fail(ErrorCode::kGeneric, fmt::format("cannot import {}, recording {} of {}: {}", what,
                                                    id, archive_dir, read.error().message));
    };
    FULMAR_TRY_VOID(named("the consensus module's snapshot", found->of_module,
        recordings.read(AeronPart::kModule, found->of_module)));
    FULMAR_TRY_VOID(named("the service's snapshot", found->of_service,
        recordings.read(AeronPart::kService, found->of_service)));
    FULMAR_TRY_VOID(named("the log", found->of_log,
        recordings.read(AeronPart::kLog, found->of_log, found->position, found->log_end)));
    const Status is_one = check_one_member(dirs);
    const Status led = is_one ? check_role(dirs.cluster, recordings.leader_of(*found)) : is_one;
    if (!led && !dirs.takes_any_role) {
        return refuse(led.error());
    }
    if (const Status witnessed = check_witnesses(dirs); !witnessed) {
        return refuse(witnessed.error());
    }
    member.has_led = led.has_value();
    return member;
}

}  // namespace fulmar::cli
