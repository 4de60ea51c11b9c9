#include "cluster_client/visit_download.h"

#include <algorithm>
#include <string>
#include <utility>

#include "fulmar/sbe/decoder.h"

namespace fulmar::cluster_client {

ChunkDownload::ChunkDownload(Visitor& visitor, VisitTarget target, Request request, std::int64_t offset)
    : visitor_(visitor),
      target_(target),
      request_(std::move(request)),
      chunk_length_(visitor.chunk_max()),
      offset_(std::max<std::int64_t>(offset, 0)),
      asked_until_(offset_) {
    if (offset < 0) {
        fail({VisitFault::kRefused, "a download cannot begin at the offset " + std::to_string(offset)});
    }
}

ChunkDownload::~ChunkDownload() {
    for (const VisitId id : open_) {
        visitor_.cancel(id);
    }
}

int ChunkDownload::poll(Instant now, const Sink& sink) {
    if (failure_ || is_done()) {
        return 0;
    }
    ask_ahead();
    int work = visitor_.poll(now);
    while ((!waiting_.empty() || take_next()) && sink(waiting_)) {
        offset_ += std::ssize(std::exchange(waiting_, {}));
        ++work;
    }
    return work;
}

void ChunkDownload::ask_ahead() {
    // The first answer says how long the file is, and who has it.
    while (length_ < 0 ? open_.empty() : asked_until_ < length_ && open_.size() < kVisitWindow) {
        open_.push_back(visitor_.ask(target_, request_(asked_until_, chunk_length_)));
        asked_until_ += chunk_length_;
    }
}

/// Returns whether there are new bytes for the sink.
bool ChunkDownload::take_next() {
    std::optional<VisitResult> result = open_.empty() ? std::nullopt : visitor_.take(open_.front());
    if (!result) {
        return false;
    }
    open_.pop_front();
    if (!result->is_ok()) {
        fail(*std::move(result));
        return false;
    }
    answer_ = std::move(result->bytes);
    const auto chunk = sbe::Decoder<cluster::FileChunk>::decode(answer_);
    const std::int64_t length = chunk ? chunk->get<"fileLength">() : -1;
    if (length < offset_ || (length_ >= 0 && length != length_) || chunk->get<"offset">() != offset_ ||
        std::ssize(chunk->data<"bytes">()) != std::min<std::int64_t>(chunk_length_, length - offset_)) {
        fail({VisitFault::kRefused,
            "member " + std::to_string(result->member) + " has not sent the bytes at offset " +
                std::to_string(offset_) + " of the same file: fetch it again from its start",
            result->member});
        return false;
    }
    length_ = length;
    target_ = VisitTarget::member(result->member);
    waiting_ = chunk->data<"bytes">();
    return !waiting_.empty();
}

void ChunkDownload::fail(VisitResult result) {
    failure_ = std::move(result);
    for (const VisitId id : std::exchange(open_, {})) {
        visitor_.cancel(id);
    }
}

}  // namespace fulmar::cluster_client
