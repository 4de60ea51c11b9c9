#include "sequencer/client/replica/snapshot_upload.h"

#include <algorithm>
#include <utility>

#include "cluster_client/visit_download.h"
#include "fulmar/sbe/decoder.h"
#include "sequencer/order/transfer_schema.h"

namespace fulmar::sequencer {
namespace {

constexpr auto kUploadPartMax = static_cast<std::size_t>(cluster::kVisitChunkMax);
/// Room for a request without its part of the file.
constexpr std::size_t kUploadRequestRoom = 512;

static_assert(cluster_client::kVisitWindow * kUploadPartMax <= kUploadWindow);

}  // namespace

SnapshotUpload::SnapshotUpload(cluster_client::Visitor& visitor, std::shared_ptr<const SnapshotFile> file,
    const KeptSnapshot& snapshot, std::string replica, Duration pause)
    : visitor_(visitor),
      file_(std::move(file)),
      snapshot_(snapshot),
      replica_(std::move(replica)),
      pause_(pause) {}

int SnapshotUpload::poll(Instant now) {
    if (result_) {
        return 0;
    }
    if (progress_at_ == Instant{}) {
        progress_at_ = now;
    }
    if (is_held_ && open_.empty() && received_ + 1 == snapshot_.length && now >= remind_at_) {
        is_offered_ = false;  // Another offer keeps the leader from dropping a silent upload.
        remind_at_ = now + kUploadPause;
        progress_at_ = now;
    }
    int work = now >= ask_at_ ? ask() : 0;
    work += visitor_.poll(now);
    while (!open_.empty() && !result_) {
        const Open first = open_.front();
        const auto answer = visitor_.take(first.id);
        if (!answer) {
            break;
        }
        open_.pop_front();
        on_result(*answer, first.end, now);
        ++work;
    }
    if (!result_ && now - progress_at_ > kStallMax) {
        give_up("the members have made no progress with it for ten minutes" +
                (last_fault_.empty() ? "" : ": " + last_fault_));
    }
    return work;
}

int SnapshotUpload::ask() {
    const auto send = [this](const std::vector<std::byte>& request, std::uint64_t end) {
        open_.push_back({visitor_.ask(cluster_client::VisitTarget::leader(), request), end});
    };
    if (open_.empty() && !is_offered_) {
        const auto fill = [this](auto& offer) {
            put_snapshot(offer, snapshot_);
            offer.template data<"replica">(replica_);
        };
        send(cluster::encode_visit<SnapshotOffer>(fill, kUploadRequestRoom), 0);
        return 1;
    }
    if (open_.empty() && received_ == snapshot_.length) {
        const auto fill = [this](auto& finish) { put_snapshot_key(finish, snapshot_); };
        send(cluster::encode_visit<SnapshotFinish>(fill, kUploadRequestRoom), 0);
        return 1;
    }
    const std::uint64_t until = snapshot_.length - (is_held_ ? 1 : 0);
    int parts = 0;
    for (;
         is_offered_ && parts < kPartsPerPoll && next_ < until && open_.size() < cluster_client::kVisitWindow;
         ++parts) {
        part_.resize(std::min<std::uint64_t>(kUploadPartMax, until - next_));
        if (const auto count = file_->read(next_, part_); !count || *count != part_.size()) {
            give_up(count ? "its file has become shorter" : count.error().message);
            break;
        }
        const auto fill = [this](auto& part) {
            put_snapshot_key(part, snapshot_);
            part.template set<"offset">(next_).template data<"bytes">(std::span<const std::byte>(part_));
        };
        send(cluster::encode_visit<SnapshotPart>(fill, part_.size() + kUploadRequestRoom),
            next_ + part_.size());
        next_ += part_.size();
    }
    return parts;
}

void SnapshotUpload::on_result(const cluster_client::VisitResult& answer, std::uint64_t end, Instant now) {
    using cluster::VisitFault;
    if (!answer.is_ok()) {
        const bool may_pass = answer.fault == VisitFault::kAgain || answer.fault == VisitFault::kNotLeader ||
                              answer.fault == VisitFault::kGone || answer.fault == VisitFault::kUnreachable;
        if (!may_pass) {
            return give_up(answer.text);
        }
        // The answer to a new offer says how much the present leader has.
        cancel();
        is_offered_ = false;
        ask_at_ = now + pause_;
        last_fault_ = answer.text;
        return;
    }
    const auto progress = sbe::Decoder<SnapshotProgress>::decode(answer.bytes);
    if (!progress || progress->get<"received">() > snapshot_.length) {
        return give_up("the leader's answer is malformed");
    }
    if (progress->get<"isKept">() != 0) {
        cancel();
        result_.emplace(Done{});
        return;
    }
    // The answer to a repeated part may be newer than the answers to the parts after it.
    const std::uint64_t received = std::max(progress->get<"received">(), end == 0 ? 0 : received_);
    if (received < received_ && ++setbacks_ > kSetbacksMax) {
        return give_up("the leader has lost its copy " + std::to_string(setbacks_) + " times" +
                       (last_fault_.empty() ? "" : ": " + last_fault_));
    }
    progress_at_ = received > received_ ? now : progress_at_;
    received_ = received;
    is_offered_ = true;
    if (end == 0 || received < end) {
        cancel();
        next_ = received;
    }
}

void SnapshotUpload::cancel() {
    for (const Open& each : open_) {
        visitor_.cancel(each.id);
    }
    open_.clear();
}

void SnapshotUpload::give_up(const std::string& why) {
    cancel();
    result_.emplace(fail(ErrorCode::kGeneric, why));
}

}  // namespace fulmar::sequencer
