/// Reads a simulated member's directory directly, so that an oracle depends on no reader that it judges.
/// threads: one.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "archive/segment.h"
#include "cluster/snapshot_file.h"
#include "drivers/storage_memory/memory_disk.h"
#include "wire/frame.h"

namespace fulmar::sim {

class MemberDirectory {
  public:
    static constexpr std::int32_t kSegmentLength = 64 * 1024;

    struct Message {
        std::int64_t begin = 0;
        std::int64_t end = 0;
        std::vector<std::byte> bytes{};

        bool operator==(const Message&) const = default;
    };

    /// Each snapshot that a member begins to install starts a new recording. The last one is its log.
    explicit MemberDirectory(drivers::MemoryDisk& disk, std::string_view folder = "")
        : disk_(disk), folder_(folder) {
        for (const port::DirectoryEntry& entry : disk.list()) {
            const std::string name = entry.name.starts_with(folder) ? entry.name.substr(folder.size()) : "";
            if (const auto segment = archive::parse_segment_name(name)) {
                recording_ = std::max(recording_, segment->recording_id);
            }
            newest_snapshot_ = std::max(newest_snapshot_, cluster::snapshot_position(name).value_or(0));
        }
    }

    /// Returns the position of the member's own newest snapshot, or 0.
    [[nodiscard]] std::int64_t newest_snapshot() const { return newest_snapshot_; }

    /// Returns nothing if there is no such file.
    [[nodiscard]] std::optional<std::vector<std::byte>> file(const std::string& name) {
        const auto opened = disk_.open(folder_ + name);
        if (opened.code != drivers::MemoryDisk::Code::kOk) {
            return std::nullopt;
        }
        std::vector<std::byte> bytes(disk_.length(opened.file));
        (void)disk_.read(opened.file, 0, bytes);
        disk_.close(opened.file);
        return bytes;
    }

    /// Whether the log has a frame at this position.
    [[nodiscard]] bool has_frame(std::int64_t position) { return header_at(position).frame_length > 0; }

    /// Returns the first message from `position` on, if it ends at or before `limit`.
    [[nodiscard]] std::optional<Message> message_at(std::int64_t position, std::int64_t limit) {
        Message message{position, position};
        while (message.end < limit) {
            const wire::FrameHeader header = header_at(message.end);
            if (header.frame_length < wire::kDataHeaderLength) {
                break;
            }
            const std::int64_t payload_at = message.end + wire::kDataHeaderLength;
            message.end += wire::align_frame(header.frame_length);
            if (header.type == wire::FrameType::kPad) {
                continue;
            }
            const std::size_t held = message.bytes.size();
            message.bytes.resize(
                held + static_cast<std::size_t>(header.frame_length - wire::kDataHeaderLength));
            read_log(payload_at, std::span(message.bytes).subspan(held));
            if ((header.flags & wire::flag::kEnd) != 0 && message.end <= limit) {
                return message;
            }
        }
        return std::nullopt;
    }

  private:
    [[nodiscard]] wire::FrameHeader header_at(std::int64_t position) {
        alignas(wire::kFrameAlignment) std::array<std::byte, wire::kDataHeaderLength> bytes{};
        read_log(position, bytes);
        return wire::read_frame_header(bytes.data());
    }

    /// A segment that is not there leaves `into` as it is.
    void read_log(std::int64_t position, std::span<std::byte> into) {
        const std::int64_t offset = position % kSegmentLength;
        const auto opened = disk_.open(folder_ + archive::segment_name(recording_, position - offset));
        if (opened.code == drivers::MemoryDisk::Code::kOk) {
            (void)disk_.read(opened.file, static_cast<std::uint64_t>(offset), into);
            disk_.close(opened.file);
        }
    }

    drivers::MemoryDisk& disk_;
    const std::string folder_;
    std::int64_t recording_ = 0;
    std::int64_t newest_snapshot_ = 0;
};

}  // namespace fulmar::sim
