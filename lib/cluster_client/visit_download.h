/// Fetches a file from a member with several requests under way, and hands its bytes out in order.
/// cluster::ChunkServer is the other end. All bytes come from the member that has answered first.
/// threads: the visitor's.  errors: failure(), which stays.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "cluster_client/visitor.h"

namespace fulmar::cluster_client {

/// The number of chunks that a transfer should have under way.
inline constexpr std::size_t kVisitWindow = 8;

class ChunkDownload {
  public:
    /// Encodes a request that a member answers with a FileChunk.
    using Request = std::function<std::vector<std::byte>(std::int64_t offset, std::int32_t max)>;
    /// Takes the next bytes. If it returns false, the same bytes come again in a later poll.
    using Sink = std::function<bool(std::span<const std::byte> bytes)>;

    /// The visitor outlives the download, and should be a bulk one. `offset` is the first byte wanted.
    ChunkDownload(Visitor& visitor, VisitTarget target, Request request, std::int64_t offset = 0);
    ~ChunkDownload();
    ChunkDownload(const ChunkDownload&) = delete;
    ChunkDownload& operator=(const ChunkDownload&) = delete;

    /// Polls the visitor too. Returns the work done.
    int poll(Instant now, const Sink& sink);

    /// Whether the sink has taken the whole file.
    [[nodiscard]] bool is_done() const { return offset_ == length_; }
    [[nodiscard]] const std::optional<VisitResult>& failure() const { return failure_; }
    /// Returns the end of what the sink has taken.
    [[nodiscard]] std::int64_t offset() const { return offset_; }
    /// Returns the file's length, or -1 before the first answer.
    [[nodiscard]] std::int64_t length() const { return length_; }
    /// Returns the member that sends the file, or -1 before the first answer.
    [[nodiscard]] std::int32_t member() const { return length_ < 0 ? -1 : target_.member_id; }

  private:
    void ask_ahead();
    [[nodiscard]] bool take_next();
    void fail(VisitResult result);

    Visitor& visitor_;
    VisitTarget target_;
    const Request request_;
    const std::int32_t chunk_length_;
    std::int64_t offset_;
    std::int64_t asked_until_;
    std::int64_t length_ = -1;
    std::deque<VisitId> open_;
    std::vector<std::byte> answer_;
    std::span<const std::byte> waiting_;  // the bytes in answer_ that the sink has not taken
    std::optional<VisitResult> failure_;
};

}  // namespace fulmar::cluster_client
