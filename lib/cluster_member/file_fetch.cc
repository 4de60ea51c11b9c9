#include "cluster_member/file_fetch.h"

#include <utility>

#include "base/bytes.h"
#include "base/plant.h"
#include "cluster_member/channels.h"

namespace fulmar::cluster {
namespace {

/// Who has not begun after so many election time-outs has not heard, or is dead.
constexpr std::int64_t kBeginsWithin = 4;
/// In one turn, so that a file holds up no heartbeat.
constexpr int kFragmentsMax = 64;

}  // namespace

FileFetch::FileFetch(
    const MemberOptions& options, Client& client, archive::StorageHub& storage, Subject subject)
    : options_(options),
      storage_(storage),
      subject_(std::move(subject)),
      draws_(subject_.seed, 32),
      subscriptions_(client) {
    subscriptions_.listen(own_channels(options, &MemberAddress::catchup), subject_.stream_id);
}

std::int32_t FileFetch::start(Instant now, Duration patience, std::optional<std::int64_t> length) {
    FULMAR_SIM_ASSERT(
        state_ == State::kIdle && output_ == nullptr && received_ == 0, "one file is fetched at a time");
    session_id_ = -1 - static_cast<std::int32_t>(draws_.below(0x7fff'fff0));
    moved_ = now;
    patience_ = patience;
    expected_ = length;
    length_ = -1;
    state_ = State::kReceiving;
    return session_id_;
}

int FileFetch::poll(Instant now) {
    int work = subscriptions_.open();
    subscriptions_.for_each_image([this](Image& image) {
        if (state_ != State::kReceiving || image.session_id() != session_id_) {
            discard_unread(image);
        }
    });
    if (state_ == State::kReceiving) {
        work += receive(now);
    } else if (output_ != nullptr) {
        output_->poll();
        if (output_->is_done()) {
            const auto output = std::exchange(output_, nullptr);
            failure_ = state_ == State::kWriting ? output->error() : failure_;
            state_ = state_ == State::kWriting && !failure_ ? State::kWhole : State::kFailed;
        }
    }
    return work;
}

int FileFetch::receive(Instant now) {
    Image* image = subscriptions_.image_by_session_id(session_id_);
    const bool has_room = output_ == nullptr || output_->has_room();
    int fragments = 0;
    if (image != nullptr && has_room) {
        fragments = image->poll(
            [this](std::span<const std::byte> bytes, const Header& /*header*/) { take_bytes(bytes); },
            kFragmentsMax);
    }
    if (output_ != nullptr) {
        output_->poll();
        failure_ = output_->error();
    }
    if (fragments > 0 || !has_room) {
        moved_ = now;
    }
    FULMAR_SIM_ASSERT(
        length_ <= 0 || received_ <= length_, "no more is written than the sender has announced");
    const Duration timeout = length_ < 0 ? options_.election_timeout * kBeginsWithin : subject_.timeout;
    if (length_ == 0 || failure_ || now - moved_ > timeout + patience_) {
        cancel();
    } else if (received_ == length_) {
        output_->end();
        state_ = State::kWriting;
    }
    return fragments;
}

void FileFetch::take_bytes(std::span<const std::byte> bytes) {
    if (length_ < 0) {
        const std::int64_t told =
            bytes.size() == sizeof length_ ? base::load_le<std::int64_t>(bytes.data(), 0) : 0;
        length_ = told > 0 && told == expected_.value_or(told) ? told : 0;
    } else if (std::ssize(bytes) > length_ - received_) {
        length_ = 0;
    } else {
        if (output_ == nullptr) {
            output_ = std::make_unique<SnapshotOutput>(storage_, subject_.file_name);
        }
        received_ += std::ssize(bytes);
        output_->write(bytes);
        if (subject_.on_bytes) {
            subject_.on_bytes(bytes);
        }
    }
}

void FileFetch::cancel() {
    if (state_ != State::kReceiving) {
        return;
    }
    if (output_ != nullptr) {
        output_->abandon({ErrorCode::kGeneric, "the transfer has ended early"});
    }
    state_ = output_ != nullptr ? State::kDropping : State::kFailed;
}

void FileFetch::reset() {
    FULMAR_SIM_ASSERT((state_ == State::kWhole || state_ == State::kFailed) && output_ == nullptr,
        "a transfer is reset only after its file is closed");
    state_ = State::kIdle;
    received_ = 0;
    failure_.reset();
}

}  // namespace fulmar::cluster
