#include "cluster_client/visit_log.h"

#include <algorithm>
#include <string>
#include <utility>

#include "cluster_client/visit_download.h"
#include "fulmar/sbe/decoder.h"
#include "wire/frame.h"

namespace fulmar::cluster_client {
namespace {

/// At the end of the log, it asks this often. Each answer then brings many messages.
constexpr Duration kTailInterval = milliseconds(10);
/// A member whose log has not grown for this long may be stuck, so another one is asked.
constexpr Duration kSecondOpinionAfter = seconds(2);
constexpr Duration kSecondOpinionFor = seconds(10);
constexpr Duration kSecondOpinionTimeout = seconds(1);
/// No term is longer, and a message with the padding before it fits into two.
constexpr std::int64_t kLogTermMax = std::int64_t{1} << 30;
/// It asks for no more while the sink has this much to take.
constexpr std::size_t kWholeBytesMax = kVisitWindow * cluster::kVisitChunkMax;

}  // namespace

LogDownload::LogDownload(
    Visitor& visitor, VisitTarget target, std::int64_t position, cluster::HistoryId history)
    : visitor_(visitor), target_(target), history_(history), position_(position) {}

LogDownload::~LogDownload() {
    cancel_open();
}

/// The sink gets each chunk while that is in the cache, and the next request leaves before the sink works.
int LogDownload::poll(Instant now, const Sink& sink) {
    int work = 0;
    for (std::size_t chunks = 0; chunks < kVisitWindow; ++chunks) {
        const bool has_taken = !failure_ && whole_ < kWholeBytesMax && take_next(now);
        int done = has_taken ? 1 : 0;
        if (!failure_) {
            ask_ahead(now);
            done += visitor_.poll(now);
        }
        if (whole_ > 0 && sink(position_, std::span(bytes_).first(whole_))) {
            bytes_.erase(bytes_.begin(), bytes_.begin() + static_cast<std::ptrdiff_t>(whole_));
            position_ += static_cast<std::int64_t>(whole_);
            scanned_ -= std::exchange(whole_, 0);
            ++done;
        }
        work += done;
        if (done == 0 || whole_ > 0) {
            break;
        }
    }
    return work;
}

void LogDownload::ask_ahead(Instant now) {
    if (now < ask_at_ || whole_ >= kWholeBytesMax) {
        return;
    }
    if (open_.empty()) {
        choose_member(now);
    }
    while (open_.empty() || (open_.size() < kVisitWindow && open_.back().until < commit_)) {
        const std::int64_t from = open_.empty() ? received() : open_.back().until;
        const auto request = encode_visit<cluster::ReadLog>(
            [&](sbe::Encoder<cluster::ReadLog>& read) {
                read.set<"position">(from).set<"framePosition">(
                    position_ + static_cast<std::int64_t>(scanned_));
                read.set<"historyHigh">(history_.high).set<"historyLow">(history_.low);
                read.set<"max">(visitor_.chunk_max());
            },
            sbe::encoded_length<cluster::ReadLog>);
        const VisitId id = other_ >= 0
                               ? visitor_.ask(VisitTarget::member(other_), request, kSecondOpinionTimeout)
                               : visitor_.ask(target_, request);
        open_.push_back({id, from + visitor_.chunk_max(), other_ >= 0});
    }
}

void LogDownload::choose_member(Instant now) {
    grown_at_ = grown_at_.value_or(now);
    if (other_ >= 0 && now >= other_until_) {
        other_ = -1;
    }
    if (target_.kind == VisitTarget::Kind::kAny && member_ >= 0 && now - *grown_at_ > kSecondOpinionAfter) {
        const std::vector<std::int32_t> ids = visitor_.member_ids();
        other_ = ids[++opinions_ % ids.size()];
        other_until_ = now + kSecondOpinionFor;
        grown_at_ = now;
        has_other_helped_ = false;
    }
}

/// Returns whether it has taken an answer.
bool LogDownload::take_next(Instant now) {
    std::optional<VisitResult> result = open_.empty() ? std::nullopt : visitor_.take(open_.front().id);
    if (!result) {
        return false;
    }
    const Open asked = open_.front();
    open_.pop_front();
    if (!result->is_ok() && asked.is_second_opinion) {
        other_ = -1;
        cancel_open();
        return true;
    }
    if (!result->is_ok()) {
        fail(*std::move(result));
        return true;
    }
    const auto chunk = sbe::Decoder<cluster::LogChunk>::decode(result->bytes);
    const std::int64_t from = received();
    const bool fits =
        chunk && chunk->get<"position">() == from && std::ssize(chunk->data<"bytes">()) <= asked.until - from;
    if (fits) {
        const std::span<const std::byte> bytes = chunk->data<"bytes">();
        bytes_.append_range(bytes);
    }
    if (!fits || !scan_frames()) {
        fail({VisitFault::kRefused,
            "member " + std::to_string(result->member) + " has not sent the log's frames at position " +
                std::to_string(from) + ": check its directory with `fulmar cluster verify`",
            result->member});
        return true;
    }
    commit_ = chunk->get<"commitPosition">();
    member_time_ns_ = chunk->get<"timeNs">();
    member_ = result->member;
    if (received() > from) {
        grown_at_ = now;
        has_other_helped_ = true;
    } else if (!has_other_helped_) {
        other_ = -1;
    }
    if (received() < asked.until) {
        cancel_open();  // They begin at the wrong position.
        ask_at_ = received() < commit_ ? now : now + kTailInterval;
    }
    return true;
}

/// Returns false if the bytes are no frames.
bool LogDownload::scan_frames() {
    while (bytes_.size() - scanned_ >= static_cast<std::size_t>(wire::kDataHeaderLength)) {
        const wire::FrameHeader header = wire::read_frame_header(bytes_.data() + scanned_);
        const bool is_data = header.type == wire::FrameType::kData;
        if (header.frame_length < wire::kDataHeaderLength || header.frame_length > kLogTermMax ||
            (!is_data && header.type != wire::FrameType::kPad) ||
            static_cast<std::int64_t>(scanned_ - whole_) > 2 * kLogTermMax) {
            return false;
        }
        const auto length = static_cast<std::size_t>(wire::align_frame(header.frame_length));
        if (length > bytes_.size() - scanned_) {
            break;
        }
        scanned_ += length;
        whole_ = is_data && (header.flags & wire::flag::kEnd) != 0 ? scanned_ : whole_;
    }
    return true;
}

void LogDownload::cancel_open() {
    for (const Open& open : std::exchange(open_, {})) {
        visitor_.cancel(open.id);
    }
}

void LogDownload::fail(VisitResult result) {
    failure_ = std::move(result);
    cancel_open();
}

}  // namespace fulmar::cluster_client
