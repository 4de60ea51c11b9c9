#include "apps/fulmar/archive_directory.h"

#include <algorithm>
#include <cerrno>
#include <dirent.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <system_error>
#include <unistd.h>

#include "archive/mark_file.h"
#include "archive_server/mark_file.h"
#include "base/bytes.h"
#include "drivers/archive_runtime/mark_link.h"
#include "drivers/memory_map/file_memory_map.h"
#include "fulmar/sbe/layout.h"

namespace fulmar::cli {

namespace {

struct CloseDirectory {
    void operator()(DIR* directory) const { ::closedir(directory); }
};

/// When the last archive began there, ours or a stock one, as its mark file says; INT64_MAX: nothing says so.
std::int64_t last_start(const std::string& dir) {
    constexpr std::size_t kStartAt = sbe::header_length<archive::MarkFileHeader> +
                                     sbe::offset_of<archive::MarkFileHeader, "startTimestamp">;
    const std::string path = drivers::read_mark_link(dir).value_or(dir) + "/" + archive::kMarkFileName;
    const auto mapping = drivers::FileMemoryMap().open(path, false);
    if (!mapping || (*mapping)->bytes().size() < kStartAt + sizeof(std::int64_t)) {
        return INT64_MAX;
    }
    return base::load_le<std::int64_t>((*mapping)->bytes().data(), kStartAt);
}

/// Returns false if the disk refuses a page of the file's data. Touching that would end the process with
/// SIGBUS.
bool load_pages(const std::string& path, std::span<std::byte> mapped) {
    const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
    const off_t page = ::sysconf(_SC_PAGESIZE);
    bool is_readable = true;
    for (off_t at = ::lseek(fd, 0, SEEK_DATA); is_readable && at >= 0 && at < std::ssize(mapped);) {
        const off_t begin = at / page * page;
        const off_t end = std::min<off_t>(::lseek(fd, at, SEEK_HOLE), std::ssize(mapped));
        if (end <= at) {
            break;
        }
        is_readable = ::madvise(mapped.data() + begin, static_cast<std::size_t>(end - begin),
                          MADV_POPULATE_READ) == 0 ||
                      errno != EFAULT;
        at = ::lseek(fd, end, SEEK_DATA);
    }
    (void)::close(fd);
    return is_readable;
}

}  // namespace

Result<ArchiveDirectory> ArchiveDirectory::open(const std::string& dir, std::string_view advice) {
    const std::unique_ptr<DIR, CloseDirectory> directory(::opendir(dir.c_str()));
    if (!directory) {
        const std::string why = std::generic_category().message(errno);
        return fail(ErrorCode::kGeneric, fmt::format("cannot open {}: {}; {}", dir, why, advice));
    }
    drivers::FileMemoryMap files;
    const std::string path = dir + "/" + archive::kCatalogFileName;
    if (!files.exists(path)) {
        return fail(
            ErrorCode::kGeneric, fmt::format("{} holds no {}; {}", dir, archive::kCatalogFileName, advice));
    }
    FULMAR_TRY(mapping, files.open(path, false));
    // A copy: a server that is running may change the file while we read.
    const auto bytes = mapping->bytes();
    FULMAR_TRY(catalog, archive::Catalog::open({bytes.begin(), bytes.end()}));
    ArchiveDirectory opened(dir, std::move(catalog));
    opened.is_sealed_ = last_start(dir) <= opened.catalog_.sealed_since();
    while (const dirent* entry = ::readdir(directory.get())) {
        const auto name = archive::parse_segment_name(entry->d_name);
        struct stat status {};
        if (!name || ::fstatat(::dirfd(directory.get()), entry->d_name, &status, 0) != 0) {
            continue;  // no segment, or gone meanwhile
        }
        opened.segments_[name->recording_id].push_back({name->base,
            static_cast<std::uint64_t>(status.st_size), static_cast<std::uint64_t>(status.st_blocks) * 512});
    }
    for (auto& [id, files_of_it] : opened.segments_) {
        std::sort(files_of_it.begin(), files_of_it.end(),
            [](const SegmentFile& a, const SegmentFile& b) { return a.base < b.base; });
    }
    return opened;
}

Result<std::vector<std::size_t>> ArchiveDirectory::select(const std::vector<std::int64_t>& ids) const {
    std::vector<std::size_t> selected;
    if (ids.empty()) {
        for (std::size_t i = 0; i < catalog_.size(); ++i) {
            if (catalog_.find(catalog_.id_at(i)) == i) {
                selected.push_back(i);
            }
        }
        return selected;
    }
    for (const std::int64_t id : ids) {
        const std::size_t index = catalog_.find(id);
        if (index == catalog_.size()) {
            return fail(ErrorCode::kGeneric,
                fmt::format("{} has no recording {}; `fulmar archive ls` lists them", dir_, id));
        }
        selected.push_back(index);
    }
    return selected;
}

const std::vector<SegmentFile>& ArchiveDirectory::segments(std::int64_t recording_id) const {
    static const std::vector<SegmentFile> kNone;
    const auto found = segments_.find(recording_id);
    return found == segments_.end() ? kNone : found->second;
}

Result<std::unique_ptr<port::Mapping>> ArchiveDirectory::map(
    std::int64_t recording_id, std::int64_t base) const {
    const std::string path = dir_ + "/" + archive::segment_name(recording_id, base);
    auto mapping = drivers::FileMemoryMap().open(path, false);
    if (mapping && !load_pages(path, (*mapping)->bytes())) {
        return fail(
            ErrorCode::kGeneric, "the disk cannot read a part of " + path +
                                     ": keep the directory, fix the disk, and restart its member or archive");
    }
    return mapping;
}

std::int64_t ArchiveDirectory::end_position(const archive::Recording& recording) const {
    const auto& files = segments(recording.id);
    const auto shape = archive::SegmentShape::of(recording);
    if (recording.stop_position != archive::kNullValue || files.empty() || !shape) {
        return recording.stop_position == archive::kNullValue ? recording.start_position
                                                              : recording.stop_position;
    }
    const std::int64_t base = files.back().base;
    const std::int64_t from = std::max(base, recording.start_position);
    const auto mapping = map(recording.id, base);
    return mapping ? archive::walk_segment(*shape, base, from, (*mapping)->bytes()).position : from;
}

std::string ArchiveDirectory::entry_fault(std::size_t index) const {
    if (!is_sealed_ || catalog_.seal(index) == archive::Catalog::Seal::kWhole) {
        return "";
    }
    return fmt::format("{}: the entry of recording {} is not what was written: its checksum does not match",
        archive::kCatalogFileName, catalog_.id_at(index));
}

std::vector<std::string> ArchiveDirectory::hidden_faults() const {
    std::vector<std::string> faults;
    if (is_sealed_ && !catalog_.is_header_whole()) {
        faults.push_back(fmt::format("{}: its header is not what was written: its checksum does not match",
            archive::kCatalogFileName));
    }
    for (std::size_t index = 0; index < catalog_.size(); ++index) {
        const bool is_hidden = catalog_.find(catalog_.id_at(index)) != index;
        if (std::string why = is_hidden ? entry_fault(index) : std::string(); !why.empty()) {
            faults.push_back(std::move(why));
        }
    }
    return faults;
}

std::string_view state_text(archive::RecordingState state) {
    switch (state) {
        case archive::RecordingState::kInvalid: return "invalid";
        case archive::RecordingState::kValid: return "valid";
        case archive::RecordingState::kDeleted: return "deleted";
    }
    return "unknown";
}

}  // namespace fulmar::cli
