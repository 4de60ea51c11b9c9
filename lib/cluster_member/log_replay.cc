#include "cluster_member/log_replay.h"

#include <utility>

namespace fulmar::cluster {
namespace {

/// Two such pieces are read ahead, also for a reader that wants a single message.
constexpr std::int32_t kReadLength = 512 * 1024;
/// To come: the reader's driver may need long to set the stream up.
constexpr Duration kReplayConnectTimeout = seconds(2);

}  // namespace

void LogReplay::begin(Instant now) {
    if (const Status looked = publication_.look(); !looked) {
        trouble_ = looked.error().message;
        is_stopping_ = true;
    }
    if (publication_ == nullptr) {
        return;
    }
    archive::ReplaySession::Init init;
    init.recording_id = log_.recording_id;
    init.shape = log_.shape;
    init.start_position = log_.start_position;
    init.position = position_;
    init.end = INT64_MAX;
    init.live = log_.written;
    init.publication = publication_.get();
    init.read_length = kReadLength;
    init.connect_timeout = kReplayConnectTimeout;
    init.now = now;
    session_ = std::make_unique<archive::ReplaySession>(std::move(init), storage_);
}

void LogReplay::watch(Instant now) {
    // SYNC(recording.position): acquire; the bytes below are in the files.
    const std::int64_t end = log_.written->position.load(std::memory_order_acquire);
    if (session_->position() != reached_ || reached_ >= end ||
        session_->state() != archive::ReplaySession::State::kReplaying) {
        reached_ = session_->position();
        moved_ = now;
    } else if (now - moved_ > reader_timeout_) {
        session_->stop();
    }
}

int LogReplay::poll(Instant now) {
    if (session_ == nullptr && !is_stopping_) {
        begin(now);
    }
    if (session_ == nullptr) {
        return 0;
    }
    if (is_stopping_) {
        session_->stop();
    }
    const int work = session_->poll(now);
    watch(now);
    if (is_over()) {
        if (session_->outcome() == archive::ReplaySession::Outcome::kFailed) {
            trouble_ = session_->error();
        }
        publication_->revoke();
    }
    return work;
}

bool LogReplay::is_over() const {
    return session_ == nullptr ? is_stopping_ : session_->state() == archive::ReplaySession::State::kEnded;
}

}  // namespace fulmar::cluster
