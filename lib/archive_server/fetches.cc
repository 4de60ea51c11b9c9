#include "archive_server/fetches.h"

#include <algorithm>

#include "archive/catalog_file.h"
#include "archive_server/control_sessions.h"
#include "config/raw_keys.h"

namespace fulmar::archive {
namespace {

/// A part and its padding leave room for an answer in half the window of the shortest term.
constexpr std::size_t kPartLength = 4000;
constexpr std::size_t kFetchedSlicesMax = 32;

}  // namespace

void Fetches::start(Asker asker, std::int64_t recording_id) {
    const auto open = std::ranges::count(fetches_, asker.control_session_id,
        [](const Fetch& fetch) { return fetch.asker.control_session_id; });
    if (static_cast<std::size_t>(open) >= kOpenRunsMax + kFetchesAhead) {
        return context_.sessions.error(asker, ArchiveErrorCode::kMaxReplays,
            "the session has " + std::to_string(open) + " open fetches: take their answers first");
    }
    fetches_.push_back({asker, recording_id});
}

void Fetches::open(Fetch& fetch) {
    const Catalog& catalog = context_.catalog.catalog();
    const std::size_t index = catalog.find(fetch.recording_id);
    fetch.is_read = true;
    if (index == catalog.size() ||
        context_.obstacle(fetch.recording_id, RecordingUse::kReplay) != Obstacle::kNone) {
        return;
    }
    const Recording recording = context_.recording_at(index);
    const auto shape = SegmentShape::of(recording);
    const std::int64_t length = recording.stop_position - recording.start_position;
    // Only a replay brings the marks of a raw channel's losses.
    if (!shape || length <= 0 || length > kShortRunMax ||
        config::is_raw_channel(recording.stripped_channel)) {
        return;
    }
    fetch.is_read = false;
    fetch.start = recording.start_position;
    fetch.stop = recording.stop_position;
    fetch.shape = *shape;
    fetch.reader = std::make_unique<ReplayReader>(ReplayReader::Subject{.recording_id = recording.id,
                                                      .shape = *shape,
                                                      .session_id = recording.session_id,
                                                      .start_position = fetch.start,
                                                      .position = fetch.start,
                                                      .read_length = static_cast<std::int32_t>(length),
                                                      .needs_checksums = true},
        context_.storage);
    ++reading_;
}

int Fetches::read(Fetch& fetch) {
    ReplayReader& reader = *fetch.reader;
    const ReplayReader::Piece& piece = reader.front();
    if (!fetch.is_read && !piece.is_ready() && !reader.failure()) {
        const int work = reader.poll(context_.now, {.until = fetch.stop, .recorded = fetch.stop});
        return reader.is_busy() ? work : 1;
    }
    // The checksums do not show files that belong to another recording, but the frames' terms do.
    const auto has_own_frames = [&] {
        const auto frames = std::span<const std::byte>(piece.memory).first(piece.end).subspan(piece.begin);
        return walk_segment(fetch.shape, fetch.start, fetch.start, frames).fault == FrameFault::kNone;
    };
    if (!std::exchange(fetch.is_read, true) && piece.is_ready() && has_own_frames()) {
        fetch.frames.assign(piece.memory.data() + piece.begin, piece.memory.data() + piece.end);
        std::int64_t until = fetch.start;
        for (const ReplayReader::Piece::Block& block : piece.blocks()) {
            if (block.turn == 0 || fetch.slices.size() == kFetchedSlicesMax) {
                break;
            }
            if (fetch.slices.empty() || fetch.slices.back().rank != block.turn) {
                fetch.slices.push_back({.rank = block.turn});
            }
            fetch.slices.back().until = until += block.length;
        }
    }
    if (!reader.close()) {
        return 0;
    }
    fetch.reader.reset();
    --reading_;
    return 1;
}

bool Fetches::send_part(Fetch& fetch, Responder& responder) {
    const std::size_t length = std::min(fetch.frames.size() - fetch.sent, kPartLength);
    const bool is_last = fetch.sent + length == fetch.frames.size();
    sbe::Encoder<FetchedPart> part(responder.scratch());
    part.set<"controlSessionId">(fetch.asker.control_session_id)
        .set<"correlationId">(fetch.asker.correlation_id);
    part.set<"position">(fetch.start)
        .set<"termLength">(fetch.shape.term_length)
        .set<"isLast">(is_last ? 1 : 0);
    part.data<"frames">(std::span<const std::byte>(fetch.frames).subspan(fetch.sent, length));
    part.data<"slices">(std::as_bytes(std::span(fetch.slices).first(is_last ? fetch.slices.size() : 0)));
    if (!responder.try_post(*part.finish())) {
        return false;
    }
    fetch.sent += length;
    fetch.is_sent = is_last;
    return true;
}

int Fetches::poll() {
    int work = 0;
    for (Fetch& fetch : fetches_) {
        ControlSession* session = context_.sessions.find(fetch.asker.control_session_id);
        if (session == nullptr || session->is_done()) {
            fetch.is_read = fetch.is_sent = true;
        }
        const auto has_room = [&] { return session->responder().has_spare_room(); };
        if (!fetch.is_read && fetch.reader == nullptr && reading_ < kReadingMax && has_room()) {
            open(fetch);
        }
        if (fetch.reader != nullptr) {
            work += read(fetch);
        }
        while (fetch.is_read && !fetch.is_sent && has_room() && send_part(fetch, session->responder())) {
            ++work;
        }
    }
    fetches_.remove_if([](const Fetch& fetch) { return fetch.is_sent && fetch.reader == nullptr; });
    return work;
}

}  // namespace fulmar::archive
