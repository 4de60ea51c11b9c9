#include "cluster_member/snapshot_fetch.h"

#include <string>
#include <utility>

#include "base/bytes.h"
#include "cluster/snapshot_search.h"
#include "cluster_member/channels.h"

namespace fulmar::cluster {
namespace {

/// As long as this nothing more comes, and another one is asked.
constexpr Duration kFetchPatience = milliseconds(500);
/// Who has not begun after so many election time-outs has not heard, or is dead.
constexpr std::int64_t kBeginsWithin = 4;
/// In one turn, so that a snapshot holds up no heartbeat.
constexpr int kFragmentsMax = 64;

}  // namespace

SnapshotFetch::SnapshotFetch(const MemberOptions& options, Client& client, archive::StorageHub& storage,
    ConsensusLinks& links, std::uint64_t seed)
    : options_(options),
      storage_(storage),
      links_(links),
      draws_(seed, 32),
      file_name_(unfinished_snapshot_name("fetched")),
      subscriptions_(client) {
    subscriptions_.listen(own_addresses(options, &MemberAddress::catchup), options.snapshot_stream_id);
}

void SnapshotFetch::start(raft::MemberId from, Instant now) {
    session_id_ = -1 - static_cast<std::int32_t>(draws_.below(0x7fff'fff0));
    from_ = from;
    moved_ = now;
    length_ = -1;
    received_ = 0;
    output_ = std::make_unique<SnapshotOutput>(storage_, file_name_);
    state_ = State::kReceiving;
    links_.send<SnapshotRequest>(
        from, [this](auto& request) { request.template set<"sessionId">(session_id_); });
}

int SnapshotFetch::poll(Instant now) {
    int work = subscriptions_.open();
    subscriptions_.for_each_image([this](Image& image) {
        if (state_ != State::kReceiving || image.session_id() != session_id_) {
            discard_unread(image);
        }
    });
    switch (state_) {
        case State::kIdle:
        case State::kWhole: break;
        case State::kReceiving: work += receive(now); break;
        case State::kWriting:
        case State::kDropping:
            output_->poll();
            if (output_->is_done()) {
                const auto output = std::exchange(output_, nullptr);
                if (output->error() || state_ == State::kDropping) {
                    give_up(output->error());
                } else {
                    check_ = std::make_unique<SnapshotInput>(storage_, file_name_);
                    state_ = State::kChecking;
                }
            }
            break;
        case State::kChecking:
            check_->poll();
            if (check_->is_done()) {
                judge();
            }
            break;
    }
    return work;
}

int SnapshotFetch::receive(Instant now) {
    Image* image = subscriptions_.image_by_session_id(session_id_);
    int fragments = 0;
    if (image != nullptr && output_->has_room()) {
        fragments = image->poll(
            [this](std::span<const std::byte> bytes, const Header& /*header*/) { take_bytes(bytes); },
            kFragmentsMax);
    }
    output_->poll();
    if (fragments > 0 || !output_->has_room()) {
        moved_ = now;
    }
    const bool is_wrong = length_ == 0 || (length_ > 0 && received_ > length_);
    const Duration patience = length_ < 0 ? options_.election_timeout * kBeginsWithin : kFetchPatience;
    if (is_wrong || output_->error() || now - moved_ > patience) {
        output_->end();
        state_ = State::kDropping;
    } else if (received_ == length_) {
        output_->end();
        state_ = State::kWriting;
    }
    return fragments;
}

void SnapshotFetch::take_bytes(std::span<const std::byte> bytes) {
    if (length_ < 0) {
        const bool is_length = bytes.size() == sizeof length_;
        length_ = is_length ? base::load_le<std::int64_t>(bytes.data(), 0) : 0;
        length_ = length_ < 0 ? 0 : length_;
        return;
    }
    received_ += static_cast<std::int64_t>(bytes.size());
    output_->write(bytes);
}

void SnapshotFetch::judge() {
    if (!check_->error()) {
        state_ = State::kWhole;
    } else if (check_->is_unreadable()) {
        refuse(check_->error()->message);
    } else {
        give_up(check_->error());
    }
}

void SnapshotFetch::refuse(const std::string& why) {
    const int useless = useless_ + 1;
    give_up(Error{ErrorCode::kGeneric,
        "the snapshot that member " + std::to_string(from_) + " has sent is not used: " + why});
    useless_ = useless;
}

void SnapshotFetch::give_up(const std::optional<Error>& error) {
    if (error && options_.on_error) {
        options_.on_error(*error);
    }
    take();
}

void SnapshotFetch::take() {
    useless_ = 0;
    output_.reset();
    check_.reset();
    state_ = State::kIdle;
}

}  // namespace fulmar::cluster
