#include "cluster_member/requests/visit_log.h"

#include <algorithm>
#include <deque>
#include <string>
#include <utility>

#include "cluster_log/frame_reader.h"
#include "wire/frame.h"

namespace fulmar::cluster {
namespace {

constexpr std::int32_t kChunkReadAhead = 256 * 1024;
constexpr Duration kChunkReaderIdleMax = seconds(2);
/// A turn answers at most this many requests of one reader.
constexpr int kChunksInTurnMax = 2;
/// A request may lie this far beyond the end of the frame that it names, which is at most a term long.
constexpr std::int64_t kChunkLeadMax = std::int64_t{64} * kVisitChunkMax;

void answer_log_chunk(VisitReply& reply, std::int64_t position, std::span<const std::byte> bytes,
    const LogChunks::Extent& extent, std::vector<std::byte>& buffer) {
    buffer.resize(sbe::encoded_length<LogChunk> + bytes.size());
    sbe::Encoder<LogChunk> chunk(buffer);
    chunk.set<"position">(position).set<"commitPosition">(extent.commit).set<"timeNs">(extent.time_ns);
    chunk.data<"bytes">(bytes);
    reply.answer(*chunk.finish());
}

std::string explain_purged(std::int64_t position, const LogStore& log) {
    return "the log from position " + std::to_string(position) + " is gone: the member's log starts at " +
           std::to_string(log.begin_position());
}

}  // namespace

/// Answers requests that follow one another in the log.
class LogChunks::Reader {
  public:
    struct Read {
        VisitReply reply;
        std::int64_t frame_position = 0;
        std::int64_t position = 0;
        std::int64_t end = 0;
    };

    Reader(archive::StorageHub& hub, const LogStore& log) : hub_(hub), log_(log), cuts_(log.cuts()) {}

    [[nodiscard]] bool continues_at(std::int64_t position) const {
        return !is_retired_ && position == asked_until_;
    }
    [[nodiscard]] bool is_retired() const { return is_retired_; }
    [[nodiscard]] bool is_unused() const { return !is_retired_ && reads_.empty(); }
    [[nodiscard]] Instant used_at() const { return used_at_; }
    void add(Read read) {
        asked_until_ = read.end;
        reads_.push_back(std::move(read));
    }
    /// Its visitors are told kAgain.
    void retire() {
        is_retired_ = true;
        reads_.clear();
    }
    /// Returns true when a retired reader may be destroyed.
    [[nodiscard]] bool close() { return is_retired_ && (frames_ == nullptr || frames_->close()); }

    int poll(Instant now, const Extent& extent) {
        used_at_ = reads_.empty() ? used_at_ : now;
        // What it has read ahead may be cut off.
        if (log_.is_cutting() || log_.cuts() != cuts_ || now - used_at_ > kChunkReaderIdleMax) {
            retire();
        }
        if (reads_.empty()) {
            return 0;
        }
        if (frames_ == nullptr) {
            if (reads_.front().frame_position < log_.begin_position()) {
                return refuse_all("");
            }
            frames_ =
                std::make_unique<FrameReader>(hub_, FrameReader::Subject{.recording_id = log_.recording_id(),
                                                        .shape = log_.shape(),
                                                        .session_id = 0,
                                                        .start_position = log_.begin_position(),
                                                        .position = reads_.front().frame_position,
                                                        .read_length = kChunkReadAhead});
        }
        int work = 0;
        for (; work < kChunksInTurnMax && !reads_.empty() && fill(reads_.front(), extent.commit); ++work) {
            answer_log_chunk(reads_.front().reply, reads_.front().position, bytes_, extent, answer_);
            bytes_.clear();
            reads_.pop_front();
        }
        work += frames_->poll(now, {.until = extent.commit, .recorded = log_.written(), .may_grow = true});
        const std::optional<Error>& error = frames_->error();
        return error ? refuse_all(error->message) : work;
    }

  private:
    /// Returns whether bytes_ has all that the request asks for. A frame that reaches beyond it is not
    /// passed.
    [[nodiscard]] bool fill(const Read& read, std::int64_t commit) {
        for (std::int64_t at = read.position + std::ssize(bytes_); at < read.end;
             at = read.position + std::ssize(bytes_)) {
            const std::int64_t begin = frames_->position();
            const FrameReader::Frame frame = frames_->peek(commit);
            if (frame.bytes.empty()) {
                return false;
            }
            const std::int64_t until = std::min(read.end, begin + frame.length);
            const std::int64_t stored = std::min(until, begin + std::ssize(frame.bytes));
            if (at < stored) {
                bytes_.insert(
                    bytes_.end(), frame.bytes.begin() + (at - begin), frame.bytes.begin() + (stored - begin));
            }
            if (at < until) {
                bytes_.resize(static_cast<std::size_t>(until - read.position));
            }
            if (until == begin + frame.length) {
                frames_->pass(frame);
            }
        }
        return true;
    }

    int refuse_all(const std::string& trouble) {
        for (Read& read : reads_) {
            if (read.frame_position < log_.begin_position()) {
                read.reply.refuse(VisitFault::kGone, explain_purged(read.frame_position, log_));
            } else if (!trouble.empty()) {
                read.reply.refuse(VisitFault::kAgain, trouble);
            }
        }
        retire();
        return 1;
    }

    archive::StorageHub& hub_;
    const LogStore& log_;
    const std::uint64_t cuts_;
    std::unique_ptr<FrameReader> frames_;
    std::deque<Read> reads_;
    std::int64_t asked_until_ = -1;
    std::vector<std::byte> bytes_;  // of the first request
    std::vector<std::byte> answer_;
    Instant used_at_;
    bool is_retired_ = false;
};

LogChunks::LogChunks(archive::StorageHub& hub, const LogStore& log) : hub_(hub), log_(log) {}

LogChunks::~LogChunks() = default;

void LogChunks::serve(Visit& visit, const sbe::Decoder<ReadLog>& request, const Extent& extent) {
    const std::int64_t position = request.get<"position">();
    const std::int64_t frame = request.get<"framePosition">();
    const std::int32_t max = request.get<"max">();
    if (max <= 0 || max > kVisitChunkMax || frame < 0 || frame % wire::kFrameAlignment != 0 ||
        position < frame || position - frame > log_.shape().term_length + kChunkLeadMax) {
        return visit.refuse(
            VisitFault::kRefused, "a request for " + std::to_string(max) + " bytes of log at position " +
                                      std::to_string(position) + " is not valid: ask for 1 to " +
                                      std::to_string(kVisitChunkMax) + " bytes at or shortly after a frame");
    }
    if (frame < log_.begin_position()) {
        return visit.refuse(VisitFault::kGone, explain_purged(frame, log_));
    }
    if (position > extent.commit) {
        return visit.refuse(VisitFault::kAgain, "the member has the committed log only up to position " +
                                                    std::to_string(extent.commit) + ", which is before " +
                                                    std::to_string(position));
    }
    if (position == extent.commit) {
        VisitReply reply = visit.defer();
        std::vector<std::byte> buffer;
        return answer_log_chunk(reply, position, {}, extent, buffer);
    }
    Reader* reader = reader_at(position);
    if (reader == nullptr) {
        return visit.refuse(VisitFault::kAgain, "the member is busy with other readers of its log");
    }
    reader->add({visit.defer(), frame, position, std::min(position + max, extent.commit)});
}

LogChunks::Reader* LogChunks::reader_at(std::int64_t position) {
    Reader* quietest = nullptr;
    std::size_t alive = 0;
    for (const auto& reader : readers_) {
        if (reader->continues_at(position)) {
            return reader.get();
        }
        alive += reader->is_retired() ? 0 : 1;
        if (reader->is_unused() && (quietest == nullptr || reader->used_at() < quietest->used_at())) {
            quietest = reader.get();
        }
    }
    // Retired readers count until their files are closed.
    if (readers_.size() >= 2 * kReadersMax || (alive >= kReadersMax && quietest == nullptr)) {
        return nullptr;
    }
    if (alive >= kReadersMax) {
        quietest->retire();
    }
    return readers_.emplace_back(std::make_unique<Reader>(hub_, log_)).get();
}

int LogChunks::poll(Instant now, const Extent& extent) {
    int work = 0;
    std::erase_if(readers_, [&](const auto& reader) {
        work += reader->poll(now, extent);
        return reader->close();
    });
    return work;
}

}  // namespace fulmar::cluster
