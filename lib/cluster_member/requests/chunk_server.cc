#include "cluster_member/requests/chunk_server.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "archive/storage_task.h"

namespace fulmar::cluster {
namespace {

/// An open file keeps its space on the disk after it is removed.
constexpr Duration kChunkFileIdleMax = seconds(2);

}  // namespace

/// Reads for one request after the other.
class ChunkServer::File final : public archive::StorageTask {
  public:
    struct Read {
        VisitReply reply;
        std::int64_t offset = 0;
        std::int32_t max = 0;
    };

    File(archive::StorageHub& hub, std::string name, std::int64_t length)
        : StorageTask(hub), name_(std::move(name)), is_growing_(length > 0), length_(length) {}

    [[nodiscard]] bool serves(std::string_view name) const { return !is_retired_ && name == name_; }
    [[nodiscard]] std::size_t reads() const { return reads_.size(); }
    void add(Read read) { reads_.push_back(std::move(read)); }
    /// It answers the requests that it has, and closes.
    void retire() { is_retired_ = true; }

    /// Returns the number of answers since the last turn.
    int turn(Instant now) {
        if (!reads_.empty() || answers_ > 0) {
            used_at_ = now;
        }
        is_retired_ = is_retired_ || now - used_at_ > kChunkFileIdleMax;
        poll();
        return std::exchange(answers_, 0);
    }

  private:
    using Op = port::StorageRequest::Op;

    void step() override {
        if (file_ == port::FileHandle::kNone) {
            return ask({.op = Op::kOpen, .name = name_});
        }
        while (!reads_.empty() && (!reads_.front().reply.is_awaited() || reads_.front().offset >= length_)) {
            answer({});
        }
        if (!reads_.empty()) {
            const Read& read = reads_.front();
            bytes_.resize(static_cast<std::size_t>(std::min<std::int64_t>(read.max, length_ - read.offset)));
            ask({.op = Op::kRead,
                .file = file_,
                .offset = static_cast<std::uint64_t>(read.offset),
                .into = bytes_});
        } else if (is_retired_) {
            ask({.op = Op::kClose, .file = file_});
        }
    }

    void on_answer(port::StorageCompletion& completion) override {
        if (completion.op == Op::kClose) {
            finish();
        } else if (completion.code == port::StorageCompletion::Code::kNotFound) {
            // A growing file has just been renamed or given up, and the next request will show which.
            refuse_all(
                is_growing_ ? VisitFault::kAgain : VisitFault::kGone, "the member does not have " + name_);
        } else if (!completion.ok()) {
            refuse_all(VisitFault::kRefused,
                archive::storage_error(completion, "the member cannot read " + name_).message);
        } else if (completion.op == Op::kOpen) {
            file_ = completion.file;
            length_ = is_growing_ ? length_ : static_cast<std::int64_t>(completion.value);
        } else if (completion.value != bytes_.size()) {
            refuse_all(VisitFault::kRefused, "the member's " + name_ + " is shorter than it was");
        } else {
            answer(bytes_);
        }
    }

    void answer(std::span<const std::byte> bytes) {
        Read& read = reads_.front();
        answer_.resize(sbe::encoded_length<FileChunk> + bytes.size());
        sbe::Encoder<FileChunk> chunk(answer_);
        chunk.set<"offset">(read.offset).set<"fileLength">(length_);
        chunk.data<"bytes">(bytes);
        read.reply.answer(*chunk.finish());
        reads_.pop_front();
        ++answers_;
    }

    void refuse_all(VisitFault fault, const std::string& text) {
        for (Read& read : reads_) {
            read.reply.refuse(fault, text);
        }
        reads_.clear();
        is_retired_ = true;
        fail({ErrorCode::kGeneric, text});
    }

    const std::string name_;
    const bool is_growing_;
    port::FileHandle file_ = port::FileHandle::kNone;
    std::int64_t length_;
    std::deque<Read> reads_;
    std::vector<std::byte> bytes_;
    std::vector<std::byte> answer_;
    int answers_ = 0;
    Instant used_at_;
    bool is_retired_ = false;
};

ChunkServer::ChunkServer(archive::StorageHub& hub) : hub_(hub) {}

ChunkServer::~ChunkServer() = default;

void ChunkServer::serve(Visit& visit, const std::string& name, std::int64_t offset, std::int32_t max) {
    queue(visit, name, 0, offset, max);
}

void ChunkServer::serve(Visit& visit, const GrowingFile& file, std::int64_t offset, std::int32_t max) {
    const auto written = static_cast<std::int64_t>(file.written);
    if (file.written < file.length && offset > written - std::max(max, 1)) {
        return visit.refuse(VisitFault::kAgain, "the member is still receiving that part of the file");
    }
    queue(visit, file.name, static_cast<std::int64_t>(file.length), offset, max);
}

void ChunkServer::queue(
    Visit& visit, const std::string& name, std::int64_t length, std::int64_t offset, std::int32_t max) {
    if (offset < 0 || max <= 0 || max > kVisitChunkMax) {
        return visit.refuse(
            VisitFault::kRefused, "a request for " + name + " has the offset " + std::to_string(offset) +
                                      " and the length " + std::to_string(max) + ": ask for 1 to " +
                                      std::to_string(kVisitChunkMax) + " bytes within the file");
    }
    std::size_t reads = 0;
    File* file = nullptr;
    for (const auto& each : files_) {
        reads += each->reads();
        file = each->serves(name) ? each.get() : file;
    }
    if (reads >= kReadsMax || (file == nullptr && files_.size() >= kFilesMax)) {
        return visit.refuse(VisitFault::kAgain, "the member is busy with other transfers");
    }
    if (file == nullptr) {
        file = files_.emplace_back(std::make_unique<File>(hub_, name, length)).get();
    }
    file->add({visit.defer(), offset, max});
}

void ChunkServer::forget(std::string_view name) {
    for (const auto& file : files_) {
        if (file->serves(name)) {
            file->retire();
        }
    }
}

int ChunkServer::poll(Instant now) {
    int work = 0;
    std::erase_if(files_, [&](const auto& file) {
        work += file->turn(now);
        return file->is_done();
    });
    return work;
}

}  // namespace fulmar::cluster
