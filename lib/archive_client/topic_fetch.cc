#include "archive_client/topic_fetch.h"

#include "archive/turns.h"
#include "archive_client/session.h"

namespace fulmar::archive_client {

std::shared_ptr<FetchedRun> FetchedRun::ask(
    ArchiveClient& archive, std::int64_t number, const archive::RunFacts& run) {
    auto fetched = std::make_shared<FetchedRun>(number, run);
    const FetchedPartHandler keep = [fetched](const auto& part) { fetched->on_part(part); };
    const auto asked = archive.session().ask<archive::FetchRequest>(
        "fetch a run",
        [&](sbe::Encoder<archive::FetchRequest>& request) { request.set<"recordingId">(run.recording_id); },
        Listing{keep, INT64_MAX});
    fetched->request_ = asked ? *asked : -1;
    return asked ? fetched : nullptr;
}

void FetchedRun::on_part(const sbe::Decoder<archive::FetchedPart>& part) {
    if (has_come_) {
        return;
    }
    const std::span<const std::byte> frames = part.data<"frames">();
    term_length_ = static_cast<std::uint32_t>(part.get<"termLength">());
    if (part.get<"position">() != start_ || !std::has_single_bit(term_length_) ||
        std::ssize(frames_) + std::ssize(frames) > end_ - start_) {
        frames_.clear();
        has_come_ = true;
        return;
    }
    frames_.insert(frames_.end(), frames.begin(), frames.end());
    has_come_ = part.get<"isLast">() != 0;
    slices_ = archive::slices_of(part.data<"slices">());
    for (archive::Slice& slice : slices_) {
        slice.rank = archive::turn_origin(number_) + slice.rank % (std::int64_t{1} << 56);
    }
}

bool FetchedRun::look(ArchiveClient& archive) {
    if (has_come_) {
        cancel(archive);
    } else if (!archive.find_response(request_)) {
        has_come_ = true;
    }
    return has_come_;
}

bool FetchedRun::has_frame() const {
    const std::int64_t left = start_ + std::ssize(frames_) - position_;
    if (!has_come_ || left < wire::kDataHeaderLength) {
        return false;
    }
    const std::byte* frame = frames_.data() + (position_ - start_);
    const std::int32_t length = wire::read_frame_header(frame).frame_length;
    // Only the header of padding is stored.
    return length >= wire::kDataHeaderLength && length <= (wire::is_padding(frame) ? end_ - position_ : left);
}

}  // namespace fulmar::archive_client
