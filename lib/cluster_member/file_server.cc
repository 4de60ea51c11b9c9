#include "cluster_member/file_server.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "archive/storage_task.h"
#include "base/bytes.h"
#include "base/plant.h"
#include "client/offer_again.h"
#include "client/requested.h"
#include "cluster_member/channels.h"

namespace fulmar::cluster {

using Op = port::StorageRequest::Op;

namespace {

constexpr std::size_t kChunkRead = 256 * 1024;
constexpr std::size_t kMessageLength = 16 * 1024;
/// In one turn, so that a file holds up no heartbeat.
constexpr int kChunksPerPoll = 4;
/// A transfer that waits for its file sends so many empty messages within the timeout.
constexpr std::int64_t kKeepAlivesPerTimeout = 10;

}  // namespace

class FileServer::Transfer final : public archive::StorageTask {
  public:
    Transfer(archive::StorageHub& hub, raft::MemberId to, std::int32_t session_id, std::string name,
        std::shared_ptr<const GrowingFile> growing, Duration timeout,
        client::Requested<ExclusivePublication> publication)
        : StorageTask(hub),
          to_(to),
          session_id_(session_id),
          name_(std::move(name)),
          growing_(std::move(growing)),
          timeout_(timeout),
          publication_(std::move(publication)) {}

    int turn(Instant now) {
        now_ = now;
        moved_ = moved_ == Instant{} ? now : moved_;
        is_stopping_ = !publication_.look() || is_stopping_ || (growing_ != nullptr && growing_->is_given_up);
        const std::uint64_t before = sent_;
        poll();
        return sent_ > before ? 1 : 0;
    }
    void stop() { is_stopping_ = true; }
    [[nodiscard]] raft::MemberId to() const { return to_; }
    [[nodiscard]] std::int32_t session_id() const { return session_id_; }

  private:
    enum class State : std::uint8_t { kOpen, kGreet, kSend, kClose };

    void step() override;
    void on_answer(port::StorageCompletion& completion) override;
    void open();
    void send();
    [[nodiscard]] bool offer(std::span<const std::byte> bytes);

    const raft::MemberId to_;
    const std::int32_t session_id_;
    std::string name_;
    const std::shared_ptr<const GrowingFile> growing_;  // may be null
    bool is_renamed_ = false;                           // name_ is gone
    const Duration timeout_;
    client::Requested<ExclusivePublication> publication_;
    bool is_stopping_ = false;
    Instant now_;
    Instant moved_;
    State state_ = State::kOpen;
    port::FileHandle file_ = port::FileHandle::kNone;
    std::uint64_t length_ = 0;
    std::uint64_t read_ = 0;
    std::uint64_t sent_ = 0;
    std::vector<std::byte> bytes_;     // read
    std::span<const std::byte> left_;  // of them
};

void FileServer::Transfer::step() {
    if (is_stopping_ || now_ - moved_ > timeout_) {
        if (state_ == State::kOpen) {
            return finish();
        }
        state_ = State::kClose;
    }
    switch (state_) {
        case State::kOpen: return open();
        case State::kGreet: {
            std::array<std::byte, sizeof length_> bytes;
            base::store_le(bytes.data(), 0, length_);
            state_ = offer(bytes) ? State::kSend : state_;
            return;
        }
        case State::kSend: return send();
        case State::kClose: return ask({.op = Op::kClose, .file = file_});
    }
}

void FileServer::Transfer::open() {
    if (growing_ != nullptr) {
        if (growing_->written == 0 || (is_renamed_ && growing_->name == name_)) {
            return;
        }
        name_ = growing_->name;
    }
    ask({.op = Op::kOpen, .name = name_});
}

void FileServer::Transfer::send() {
    for (int i = 0; i < kChunksPerPoll && !left_.empty(); ++i) {
        const auto message = left_.first(std::min(kMessageLength, left_.size()));
        if (!offer(message)) {
            return;
        }
        sent_ += message.size();
        left_ = left_.subspan(message.size());
    }
    FULMAR_SIM_ASSERT(sent_ + left_.size() == read_, "each byte that was read is sent once");
    const std::uint64_t readable = growing_ != nullptr ? growing_->written : length_;
    if (sent_ == length_) {
        state_ = State::kClose;
    } else if (left_.empty() && read_ < readable) {
        bytes_.resize(kChunkRead);
        const auto into = std::span(bytes_).first(std::min<std::uint64_t>(kChunkRead, readable - read_));
        ask({.op = Op::kRead, .file = file_, .offset = read_, .into = into});
    } else if (left_.empty() && now_ - moved_ > timeout_ / kKeepAlivesPerTimeout) {
        (void)offer({});
    }
}

bool FileServer::Transfer::offer(std::span<const std::byte> bytes) {
    if (publication_ == nullptr) {
        return false;
    }
    const OfferResult result = client::offer_again([&] { return publication_->offer(bytes); });
    moved_ = result.is_ok() ? now_ : moved_;
    return result.is_ok();
}

void FileServer::Transfer::on_answer(port::StorageCompletion& completion) {
    is_renamed_ = growing_ != nullptr && completion.code == port::StorageCompletion::Code::kNotFound;
    if (is_renamed_) {
        return;
    }
    if (!completion.ok()) {
        return fail(archive::storage_error(completion, "cannot read " + name_));
    }
    switch (state_) {
        case State::kOpen:
            file_ = completion.file;
            length_ = growing_ != nullptr ? growing_->length : completion.value;
            state_ = State::kGreet;
            return;
        case State::kSend:
            if (completion.value == 0) {
                return fail({ErrorCode::kGeneric, name_ + " is shorter than it was"});
            }
            read_ += completion.value;
            left_ = std::span<const std::byte>(bytes_).first(completion.value);
            return;
        case State::kClose: return finish();
        case State::kGreet: return;
    }
}

FileServer::FileServer(const MemberOptions& options, Client& client, archive::StorageHub& storage,
    std::int32_t stream_id, Duration timeout)
    : options_(options), client_(client), storage_(storage), stream_id_(stream_id), timeout_(timeout) {}

FileServer::~FileServer() = default;

void FileServer::start(raft::MemberId to, std::int32_t session_id, const std::string& name,
    std::shared_ptr<const GrowingFile> growing) {
    const MemberAddress* address = options_.find(to);
    if (address == nullptr) {
        return;
    }
    for (const auto& transfer : transfers_) {
        if (transfer->to() == to && transfer->session_id() == session_id) {
            return;  // asked again
        }
    }
    stop(to);
    client::Requested<ExclusivePublication> publication;
    const Status asked =
        publication.ask(client_, snapshot_channel(options_, address->catchup, session_id), stream_id_);
    if (asked) {
        transfers_.push_back(std::make_unique<Transfer>(
            storage_, to, session_id, name, std::move(growing), timeout_, std::move(publication)));
    } else if (options_.on_error) {
        options_.on_error(asked.error());
    }
}

void FileServer::stop(raft::MemberId to) {
    for (const auto& transfer : transfers_) {
        if (transfer->to() == to) {
            transfer->stop();
        }
    }
}

int FileServer::poll(Instant now) {
    int work = 0;
    for (const auto& transfer : transfers_) {
        work += transfer->turn(now);
    }
    std::erase_if(transfers_, [this](const auto& transfer) {
        if (!transfer->is_done()) {
            return false;
        }
        if (transfer->error() && options_.on_error) {
            options_.on_error(*transfer->error());
        }
        return true;
    });
    return work;
}

}  // namespace fulmar::cluster
