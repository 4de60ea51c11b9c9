// fulmar archive dump: the frames of recordings.
#include <algorithm>
#include <fmt/format.h>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>

#include "apps/fulmar/archive_directory.h"
#include "apps/fulmar/archive_verbs.h"
#include "apps/fulmar/stored/member_log.h"
#include "base/bytes.h"
#include "drivers/flags/number_flags.h"
#include "wire/frame.h"

namespace fulmar::cli {

namespace {

struct DumpOptions : ArchiveOptions {
    std::optional<std::int64_t> from;
    std::uint64_t count = 0;  ///< 0: no limit
    std::size_t bytes = 32;   ///< of each payload
};

std::string hex(std::span<const std::byte> bytes) {
    std::string text;
    for (const std::byte byte : bytes) {
        text += fmt::format("{:02x}", std::to_integer<unsigned>(byte));
    }
    return text;
}

std::string flags_text(std::uint8_t flags) {
    return fmt::format(
        "{}{}", (flags & wire::flag::kBegin) != 0 ? 'B' : '-', (flags & wire::flag::kEnd) != 0 ? 'E' : '-');
}

/// Prints the frames of recordings until the count is spent.
class Dump {
  public:
    Dump(const DumpOptions& options, bool is_one)
        : options_(options), is_one_(is_one), left_(options.count) {}

    Status recording(const ArchiveDirectory& directory, const archive::Recording& recording) {
        FULMAR_TRY(shape, archive::SegmentShape::of(recording));
        const auto ring = read_ring(options_.dir, directory);  // Only a cluster's member has one.
        const bool has_tail = ring && !ring->bytes.empty();
        const std::int64_t end = has_tail ? ring->begin : directory.end_position(recording);
        for (const SegmentFile& file : directory.segments(recording.id)) {
            const std::int64_t from = std::max(file.base, recording.start_position);
            if (done() || from >= end) {
                break;
            }
            FULMAR_TRY(mapping, directory.map(recording.id, file.base));
            FULMAR_TRY_VOID(check_begin(recording.id, shape, file.base, from, end, mapping->bytes()));
            segment(recording, shape, file.base, from, end, mapping->bytes());
        }
        if (!ring) {
            return Unexpected{ring.error()};
        }
        if (has_tail) {
            FULMAR_TRY_VOID(check_begin(recording.id, shape, end, end, ring->end(), ring->bytes));
            segment(recording, shape, end, end, ring->end(), ring->bytes);
        }
        return Done{};
    }

  private:
    /// errors: the frames are to begin where none does.
    [[nodiscard]] Status check_begin(std::int64_t id, const archive::SegmentShape& shape, std::int64_t base,
        std::int64_t from, std::int64_t end, std::span<const std::byte> bytes) const {
        const std::int64_t wanted = options_.from.value_or(from);
        const std::int64_t sound = std::min(end, archive::walk_segment(shape, base, from, bytes).position);
        // One position cannot stand at a frame of several recordings: there it means what lies behind it.
        if (!is_one_ || wanted <= from || wanted >= sound) {
            return Done{};
        }
        std::int64_t begin = from;
        std::int64_t next = from;
        while (next <= wanted) {
            begin = next;
            next += wire::align_frame(wire::read_data_header(bytes.data() + (begin - base)).frame_length);
        }
        if (begin == wanted) {
            return Done{};
        }
        return fail(ErrorCode::kGeneric,
            fmt::format(
                "position {} of recording {} lies within a frame; the nearest positions are {} and {}",
                wanted, id, begin, next));
    }

    [[nodiscard]] bool done() const { return options_.count != 0 && left_ == 0; }

    void segment(const archive::Recording& recording, const archive::SegmentShape& shape, std::int64_t base,
        std::int64_t from, std::int64_t end, std::span<const std::byte> bytes) {
        // What the walk finds sound may be read without looking at it again.
        const std::int64_t sound = std::min(end, archive::walk_segment(shape, base, from, bytes).position);
        for (std::int64_t at = from; at < sound && !done();) {
            const std::byte* frame = bytes.data() + (at - base);
            const wire::DataHeader header = wire::read_data_header(frame);
            if (at >= options_.from.value_or(0)) {
                const std::size_t payload =
                    header.type == wire::FrameType::kPad
                        ? 0
                        : static_cast<std::size_t>(header.frame_length - wire::kDataHeaderLength);
                print(recording.id, at, header, {frame + wire::kDataHeaderLength, payload});
                left_ -= options_.count != 0 ? 1 : 0;
            }
            at += base::align_up(header.frame_length, wire::kFrameAlignment);
        }
    }

    void print(std::int64_t id, std::int64_t position, const wire::DataHeader& header,
        std::span<const std::byte> payload) const {
        const bool padding = header.type == wire::FrameType::kPad;
        const std::string shown = hex(payload.first(std::min(payload.size(), options_.bytes)));
        if (options_.json) {
            print_json({{"recording_id", id}, {"position", position}, {"type", padding ? "PAD" : "DATA"},
                {"length", header.frame_length}, {"flags", flags_text(header.flags)},
                {"term_id", header.term_id}, {"term_offset", header.term_offset},
                {"session_id", header.session_id}, {"stream_id", header.stream_id},
                {"reserved_value", header.reserved_value}, {"payload_length", payload.size()},
                {"payload", shown}});
            return;
        }
        fmt::print("{:>6} {:>14} {:<4} {} {:>7} term {} + {:<9} session {} {}{}\n", id, position,
            padding ? "PAD" : "DATA", flags_text(header.flags), header.frame_length, header.term_id,
            header.term_offset, header.session_id, shown, shown.size() < 2 * payload.size() ? " ..." : "");
    }

    const DumpOptions& options_;
    const bool is_one_;
    std::uint64_t left_;
};

int run(const DumpOptions& options) {
    const auto directory = ArchiveDirectory::open(options.dir);
    if (!directory) {
        return report("archive dump", directory.error());
    }
    const auto selected = directory->select(options.ids);
    if (!selected) {
        return report("archive dump", selected.error());
    }
    Dump dump(options, selected->size() == 1);
    for (const std::size_t index : *selected) {
        if (const Status status = dump.recording(*directory, directory->catalog().at(index)); !status) {
            return report("archive dump", status.error());
        }
    }
    return kExitPass;
}

}  // namespace

Run add_archive_dump(CLI::App& archive) {
    auto options = std::make_shared<DumpOptions>();
    auto* verb = archive.add_subcommand("dump", "print the frames of recordings");
    add_archive_options(*verb, *options);
    verb->add_option("--from", options->from, "begin at this position")->check(drivers::non_negative());
    verb->add_option("--count", options->count, "frames to print; 0: all of them")->capture_default_str();
    drivers::add_size(*verb, "--bytes", options->bytes, "bytes to print of each payload")
        ->capture_default_str();
    verb->footer(
        "Frames after an invalid one are not printed; `fulmar archive verify` says what is wrong.\n"
        "`fulmar sbe decode --schema FILE.xml SEGMENT` prints typed messages.");
    return [options] { return run(*options); };
}

}  // namespace fulmar::cli
