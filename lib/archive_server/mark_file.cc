#include "archive_server/mark_file.h"

#include <optional>

#include "archive/mark_file.h"
#include "base/bytes.h"
#include "fulmar/sbe/decoder.h"
#include "fulmar/sbe/encoder.h"

namespace fulmar::archive {
namespace {

/// Of the layout of the directory's files, packed.
constexpr std::int32_t kMarkFileVersion = 3 << 16 | 1 << 8 | 0;
constexpr std::size_t kBlock = sbe::header_length<MarkFileHeader>;
constexpr std::size_t kVersionAt = kBlock + sbe::offset_of<MarkFileHeader, "version">;
constexpr std::size_t kActivityAt = kBlock + sbe::offset_of<MarkFileHeader, "activityTimestamp">;
constexpr std::size_t kPidAt = kBlock + sbe::offset_of<MarkFileHeader, "pid">;
constexpr std::size_t kArchiveIdAt = kBlock + sbe::offset_of<MarkFileHeader, "archiveId">;
/// Of each text, so that all of them fit into the head.
constexpr std::size_t kTextMax = 1800;

}  // namespace

Status MarkFile::refuse_if_active(
    const std::string& directory, port::MemoryMap& memory, port::Clock& clock, const port::TellWait& tell) {
    const std::string path = directory + "/" + kMarkFileName;
    if (!memory.exists(path)) {
        return Done{};
    }
    const auto mapping = memory.open(path, false);
    if (!mapping || (*mapping)->bytes().size() < static_cast<std::size_t>(kMarkHeaderLength)) {
        return Done{};  // no archive's
    }
    const std::byte* head = (*mapping)->bytes().data();
    const auto read = [head]() -> std::optional<std::int64_t> {
        // SYNC(mark_file.activity): acquire; pairs with the owner's last store.
        const auto activity = base::load_acquire<std::int64_t>(head, kActivityAt);
        return activity > 0 ? std::optional(activity) : std::nullopt;
    };
    if (port::is_abandoned(memory, clock, port::kHeartbeatInterval, read, "the archive of " + path, tell)) {
        return Done{};
    }
    return fail(ErrorCode::kGeneric, path + ": an archive is active there (process " +
                                         std::to_string(base::load_le<std::int64_t>(head, kPidAt)) +
                                         "): stop it, or choose another --archive-dir");
}

Result<std::unique_ptr<MarkFile>> MarkFile::create(const std::string& directory, const ServerOptions& options,
    const Owner& owner, port::MemoryMap& memory, port::Clock& clock) {
    const std::string path = directory + "/" + kMarkFileName;
    if (memory.exists(path)) {
        FULMAR_TRY_VOID(memory.remove(path));
    }
    FULMAR_TRY(mapping, memory.create(path, kMarkHeaderLength + kMarkErrorsLength, true));
    const auto bytes = mapping->bytes();
    sbe::Encoder<MarkFileHeader> head(bytes.first(kMarkHeaderLength));
    head.set<"version">(0)
        .set<"activityTimestamp">(clock.epoch_ms())
        .set<"startTimestamp">(clock.epoch_ms())
        .set<"pid">(owner.pid)
        .set<"controlStreamId">(options.control_stream_id)
        .set<"localControlStreamId">(options.local_control_stream_id)
        .set<"eventsStreamId">(options.events_stream_id)
        .set<"headerLength">(kMarkHeaderLength)
        .set<"errorBufferLength">(kMarkErrorsLength)
        .set<"archiveId">(owner.archive_id);
    head.data<"controlChannel">(std::string_view(options.control_channel).substr(0, kTextMax));
    head.data<"localControlChannel">(std::string_view(options.local_control_channel).substr(0, kTextMax));
    head.data<"eventsChannel">(std::string_view(options.events_channel).substr(0, kTextMax));
    head.data<"aeronDirectory">(std::string_view(owner.aeron_directory).substr(0, kTextMax));
    if (const auto encoded = head.finish(); !encoded) {
        return fail(ErrorCode::kGeneric, path + ": channels are too long for its header");
    }
    // Release: readers, which are other programs, take the rest for whole once they see it.
    base::store_release<std::int32_t>(bytes.data(), kVersionAt, kMarkFileVersion);
    return std::unique_ptr<MarkFile>(new MarkFile(std::move(mapping)));
}

MarkFile::~MarkFile() {
    // SYNC(mark_file.activity): release.
    base::store_release<std::int64_t>(mapping_->bytes().data(), kActivityAt, -1);
}

std::int32_t MarkFile::activity_offset() {
    return kActivityAt;
}

void MarkFile::set_archive_id(std::int64_t archive_id) {
    base::store_release<std::int64_t>(mapping_->bytes().data(), kArchiveIdAt, archive_id);
}

}  // namespace fulmar::archive
