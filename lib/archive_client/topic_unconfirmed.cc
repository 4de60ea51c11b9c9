#include "archive_client/topic_unconfirmed.h"

#include "base/assert.h"

namespace fulmar::archive_client {
namespace {

constexpr std::size_t kUnconfirmedChunk = 64 * 1024;

}  // namespace

void Unconfirmed::grow(std::size_t length) {
    Chunk chunk{
        .capacity = std::max(length, kUnconfirmedChunk), .begin = end_, .end = end_, .looked_begin = end_};
    if (!spare_.empty() && spare_.back().capacity >= chunk.capacity) {
        chunk.capacity = spare_.back().capacity;
        chunk.bytes = std::move(spare_.back().bytes);
    } else {
        chunk.bytes =
            std::make_unique_for_overwrite<std::byte[]>(chunk.capacity);  // NOLINT(*-avoid-c-arrays)
    }
    spare_.resize(spare_.empty() ? 0 : spare_.size() - 1);
    chunks_.push_back(std::move(chunk));
}

void Unconfirmed::confirm(std::int64_t position) {
    for (; !chunks_.empty() && chunks_.front().end <= position; chunks_.pop_front()) {
        spare_.push_back(std::move(chunks_.front()));
    }
}

std::optional<Unconfirmed::Message> Unconfirmed::after(std::int64_t position) {
    const auto chunk = std::ranges::upper_bound(chunks_, position, {}, &Chunk::end);
    if (chunk == chunks_.end()) {
        return std::nullopt;
    }
    if (position < chunk->looked_begin) {
        chunk->looked_at = 0;
        chunk->looked_begin = chunk->begin;
    }
    for (Head head;; chunk->looked_at += sizeof head + head.length, chunk->looked_begin = head.end) {
        FULMAR_ASSERT(chunk->looked_at < chunk->used, "a chunk's last message ends where the chunk does");
        const std::byte* at = chunk->bytes.get() + chunk->looked_at;
        std::memcpy(&head, at, sizeof head);
        if (head.end > position) {
            return Message{chunk->looked_begin, head.end, {at + sizeof head, head.length}};
        }
    }
}

}  // namespace fulmar::archive_client
