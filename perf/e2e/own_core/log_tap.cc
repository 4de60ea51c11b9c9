#include "perf/e2e/own_core/log_tap.h"

#include <map>
#include <vector>

#include "archive/checksum.h"
#include "archive/sidecar.h"
#include "cluster_log/ring_format.h"
#include "cluster_member/options.h"
#include "wire/frame.h"

namespace fulmar::perf::own_core {
namespace {

class LogTap final : public port::Storage {
  public:
    LogTap(std::unique_ptr<port::Storage> files, LogWrites& writes)
        : files_(std::move(files)), writes_(writes) {}

    bool submit(port::StorageRequest& request) override {
        const File file = request.name.empty() ? open_[request.file] : file_named(request.name);
        const bool is_write = request.op == Op::kWrite;
        const std::uint64_t offset = request.offset;
        const auto data = request.data;
        if (request.op == Op::kCreate) {
            created_[request.token] = file;
        }
        writes_.has_read_dropped |= writes_.drops && request.op == Op::kOpen && file.kind != Kind::kOther;
        if (writes_.drops && is_droppable(request.op, file)) {
            dropped_.push_back({.op = request.op,
                .token = request.token,
                .file = request.op == Op::kCreate ? port::FileHandle{--last_handle_} : request.file});
        } else if (!files_->submit(request)) {
            return false;
        }
        if (is_write && file.kind == Kind::kSegment) {
            on_block(file.base + static_cast<std::int64_t>(offset), data);
        } else if (is_write && file.kind == Kind::kSidecar) {
            on_checksums(file.base, offset, data);
        }
        return true;
    }

    int poll(std::vector<port::StorageCompletion>& completions, int limit) override {
        if (files_->poll(completions, limit) == 0) {
            completions.swap(dropped_);
        }
        for (const port::StorageCompletion& each : completions) {
            if (each.op == Op::kCreate) {
                open_[each.file] = created_[each.token];
            }
        }
        return static_cast<int>(completions.size());
    }

    [[nodiscard]] std::size_t under_way() const override { return files_->under_way() + dropped_.size(); }

  private:
    using Op = port::StorageRequest::Op;
    enum class Kind : std::uint8_t { kOther, kSegment, kSidecar, kRing };
    struct File {
        Kind kind = Kind::kOther;
        std::int64_t base = 0;  // the position at which it begins
    };
    /// One checksum in so many bytes is computed again. More would add to the subject's time.
    static constexpr std::int64_t kSampleInterval = 8 << 20;

    static bool is_droppable(Op op, const File& file) {
        return file.kind == Kind::kOther ? op == Op::kSync || op == Op::kSyncDirectory
                                         : op != Op::kOpen && op != Op::kRead;
    }

    static File file_named(std::string_view name) {
        if (const auto sidecar = archive::parse_sidecar_name(name)) {
            return {Kind::kSidecar, sidecar->base};
        }
        // A segment has a further suffix while it is new.
        const std::size_t end = name.find('.') + archive::kSegmentSuffix.size();
        if (const auto segment = archive::parse_segment_name(name.substr(0, end))) {
            return {Kind::kSegment, segment->base};
        }
        return {name.starts_with(cluster::kRingFileName) ? Kind::kRing : Kind::kOther};
    }

    void on_block(std::int64_t position, std::span<const std::byte> block) {
        const std::int32_t first_length = wire::read_frame_header(block.data()).frame_length;
        if (position != writes_.stored || first_length <= 0) {
            return;
        }
        const bool is_padding = wire::is_padding(block.data());  // Only its header is written.
        writes_.stored += is_padding ? wire::align_frame(first_length) : std::ssize(block);
        const bool continues = block.data() == recent_.data() + recent_.size();
        recent_ = is_padding  ? block.first(0)
                  : continues ? std::span(recent_.data(), recent_.size() + block.size())
                              : block;
        if (writes_.on_frames && !is_padding) {
            writes_.on_frames(block);
        }
    }

    void on_checksums(std::int64_t base, std::uint64_t offset, std::span<const std::byte> slots) {
        for (std::size_t at = 0; at < slots.size(); at += archive::kSidecarSlotLength) {
            const auto [state, entry] = archive::read_sidecar_slot(
                slots.subspan(at), base, (offset + at) / archive::kSidecarSlotLength, segment_length_);
            if (state != archive::SidecarSlot::State::kEntry || entry.length == 0) {
                continue;
            }
            // The first checksums of a segment may overtake the last ones of its predecessor.
            early_[entry.position] = entry.end();
            while (const auto next = early_.extract(writes_.summed)) {
                writes_.summed = next.mapped();
            }
            // The member keeps these bytes in memory until their checksum is written.
            const auto age = static_cast<std::size_t>(writes_.stored - entry.position);
            if (entry.kind == archive::SidecarKind::kData && entry.position >= sample_at_ &&
                age <= recent_.size()) {
                sample_at_ = entry.position + kSampleInterval;
                const auto bytes = recent_.last(age).first(static_cast<std::size_t>(entry.length));
                ++(archive::crc32c(bytes) == entry.checksum ? writes_.right_sums : writes_.wrong_sums);
            }
        }
    }

    const std::unique_ptr<port::Storage> files_;
    LogWrites& writes_;

    const std::int32_t segment_length_ = cluster::MemberOptions().segment_length;
    std::map<std::uint64_t, File> created_;  // by the request's token
    std::map<port::FileHandle, File> open_;
    std::map<std::int64_t, std::int64_t> early_;  // where checksums begin and end that follow a gap
    std::vector<port::StorageCompletion> dropped_;
    std::span<const std::byte> recent_;  // the log's memory that ends at `stored`
    std::int64_t sample_at_ = 0;
    std::uint32_t last_handle_ = UINT32_MAX;  // of a file that was not created
};

}  // namespace

std::unique_ptr<port::Storage> tap(std::unique_ptr<port::Storage> files, LogWrites& writes) {
    return std::make_unique<LogTap>(std::move(files), writes);
}

}  // namespace fulmar::perf::own_core
