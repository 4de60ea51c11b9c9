/// The frames of a short run, which come on the control stream in place of a replay.
/// threads: one.  units: stream positions.
#pragma once

#include <bit>
#include <cstdint>
#include <memory>
#include <vector>

#include "archive/topic_state.h"
#include "fulmar/archive_client.h"
#include "fulmar/header.h"

namespace fulmar::archive_client {

class FetchedRun {
  public:
    FetchedRun(std::int64_t number, const archive::RunFacts& run)
        : number_(number), start_(run.start), end_(run.end), position_(run.start) {}

    /// Returns null if the request cannot be sent.
    [[nodiscard]] static std::shared_ptr<FetchedRun> ask(
        ArchiveClient& archive, std::int64_t number, const archive::RunFacts& run);
    void on_part(const sbe::Decoder<archive::FetchedPart>& part);
    /// Returns whether all has come that will. Call it or cancel() until then.
    [[nodiscard]] bool look(ArchiveClient& archive);
    void cancel(ArchiveClient& archive) { archive.cancel(std::exchange(request_, -1)); }

    [[nodiscard]] std::int64_t length() const { return end_ - start_; }
    [[nodiscard]] std::int64_t position() const { return position_; }
    [[nodiscard]] int position_bits_to_shift() const { return std::countr_zero(term_length_); }
    [[nodiscard]] const std::vector<archive::Slice>& slices() const { return slices_; }
    /// Returns whether a sound frame follows. A replay has to bring whatever else is left of the run.
    [[nodiscard]] bool has_frame() const;

    /// Does what Image::bounded_poll() does.
    template <class Handler>
    int poll(const Handler& handler, const Header::Stream& stream, std::int64_t limit, int frame_limit) {
        int frames = 0;
        while (frames < frame_limit && position_ < limit && has_frame()) {
            const std::byte* frame = frames_.data() + (position_ - start_);
            const std::int32_t length = wire::read_frame_header(frame).frame_length;
            position_ += wire::align_frame(length);
            if (!wire::is_padding(frame)) {
                ++frames;
                handler(std::span(frame + wire::kDataHeaderLength, frame + length),
                    Header(frame, length, position_, stream));
            }
        }
        return frames;
    }

  private:
    const std::int64_t number_;
    const std::int64_t start_;
    const std::int64_t end_;
    std::int64_t position_;
    std::int64_t request_ = -1;
    std::uint32_t term_length_ = 0;
    bool has_come_ = false;
    std::vector<std::byte> frames_;
    std::vector<archive::Slice> slices_;
};

}  // namespace fulmar::archive_client
