#include "sequencer/client/gateway/inbox_reader.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/plant.h"
#include "sequencer/order/place_schema.h"

namespace fulmar::sequencer {
namespace {

constexpr Duration kInboxWatchInterval = milliseconds(250);
/// The leader sends a Tick about every second. A pause of this process counts as one interval.
constexpr int kSilentWatchesMax = 12;
/// During a pause of this length the leader may have ended the session. It cannot say so if the gateway's
/// driver has paused too, and the session would notice the silence only after ten seconds.
constexpr Duration kInboxPause = seconds(1);
/// The first probes may still be followed by deliveries from before the pause.
constexpr int kProbesAfterPause = 4;
constexpr int kUnansweredProbesMax = 2;

}  // namespace

InboxReader::InboxReader(
    SourceWriter& writer, cluster_client::Visitor& visitor, bool wants_published, std::uint64_t index)
    : writer_(writer),
      selection_{writer.opening()->id, writer.open_id(), wants_published},
      held_max_(InboxQueue::backlog_max(writer.opening()->log_term_length) +
                2 * max_length_in_log(writer.opening()->log_term_length)),
      index_(index),
      // Any position inside the opening's entry stands for that entry.
      seen_{writer.opening()->history, writer.opening()->term, writer.opening()->position + 1},
      question_(visitor) {
    writer_.on_delivery([this](const auto& delivery, auto bytes) { on_delivery(delivery, bytes); });
}

void InboxReader::seek(std::uint64_t index) {
    previous_ = std::max(previous_, index_);
    started_ = seen_;
    index_ = index;
    error_.reset();
    forget_fetched();
}

// ---- what the leader pushes

void InboxReader::detach() {
    is_attached_ = false;
    ++request_;
    silent_watches_ = probes_left_ = 0;
    watch_at_ = {};
}

void InboxReader::watch(Instant now) {
    silent_watches_ = std::exchange(has_heard_, false) || is_full() ? 0 : silent_watches_ + 1;
    if (!writer_.is_open()) {
        is_attached_ = false;
        return;
    }
    if (!is_asked_leader() || (is_attached_ && silent_watches_ > kSilentWatchesMax)) {
        session_ = writer_.session_id();
        term_ = writer_.leader_term();
        detach();
    } else if (is_attached_ && now - watch_at_ > kInboxPause) {
        silent_watches_ = 0;
        probes_left_ = kProbesAfterPause;
    } else if (probes_left_ > 0 && --probes_left_ > 0 && silent_watches_ >= kUnansweredProbesMax) {
        writer_.replace_session(
            "the leader does not answer after a pause of this program, which connects again");
        return detach();
    }
    const bool is_sent = (!is_attached_ || probes_left_ > 0 || asked_receipts_ != receipts_) && ask();
    if (is_attached_ || is_sent) {
        watch_at_ = now + kInboxWatchInterval;
    }
}

void InboxReader::want(Receipts receipts) {
    if (std::exchange(receipts_, receipts) != receipts && is_asked_leader()) {
        ask();
    }
}

bool InboxReader::ask() {
    const auto fill = [this](sbe::Encoder<WantInboxAfter>& request) {
        request.set<"openId">(selection_.open_id)
            .set<"historyHigh">(seen_.history.high)
            .set<"historyLow">(seen_.history.low)
            .set<"leadershipTerm">(seen_.term)
            .set<"position">(seen_.position)
            .set<"request">(request_)
            .set<"receipts">(static_cast<std::uint8_t>(receipts_))
            .set<"after">(std::max(index_, previous_))
            .set<"wantsPublished">(static_cast<std::uint8_t>(selection_.wants_published));
    };
    const bool is_sent = writer_.send_control<WantInboxAfter>(fill);
    asked_receipts_ = is_sent ? receipts_ : asked_receipts_;
    return is_sent;
}

std::span<const std::byte> InboxReader::complete(std::span<const std::byte> event) {
    const auto batch = sbe::Decoder<Batch>::decode(event);
    if (!batch || batch->get<"source">() != selection_.gateway) {
        return event;
    }
    const auto messages = writer_.outbox().kept(batch->get<"sequence">(), batch->get<"count">());
    if (messages.empty() || batch->get<"epoch">() != writer_.opening()->epoch) [[unlikely]] {
        pushed_.clear();
        detach();
        return {};
    }
    const std::size_t length = kBatchHeader + messages.size();
    completed_.resize(std::max(completed_.size(), length));
    std::memcpy(completed_.data(), event.data(), kBatchHeader);
    std::memcpy(completed_.data() + kBatchHeader, messages.data(), messages.size());
    return std::span(completed_).first(length);
}

void InboxReader::on_delivery(const sbe::Decoder<Delivery>& delivery, std::span<const std::byte> bytes) {
    if (delivery.get<"request">() != request_ || !is_asked_leader()) {
        return;
    }
    const bool starts = delivery.get<"number">() == 0;
    const bool continues = is_attached_ && delivery.get<"number">() == next_delivery_;
    if (!starts && (!continues || pushed_.size() > held_max_)) [[unlikely]] {
        return detach();
    }
    seen_.term = term_;
    seen_.position = delivery.get<"position">();
    if (starts) [[unlikely]] {
        // The new start's gap covers the events that were not taken.
        pushed_.clear();
        previous_ = std::max(previous_, delivery.get<"previous">());
        if (FULMAR_PLANTED(kFetchOverlaps) && has_begun_ && has_gap() && index_ > 0) {
            --index_;
        }
        started_ = seen_;
        is_attached_ = has_begun_ = true;
    }
    next_delivery_ = delivery.get<"number">() + 1;
    has_heard_ = true;
    pushed_.add_bytes(bytes);
}

// ---- gaps

int InboxReader::fetch(Instant now) {
    const auto result = question_.poll(now);
    if (result) [[unlikely]] {
        on_chunk(*result);
    }
    if (fetched_until_ != 0 && fetched_.size() == 0) [[unlikely]] {
        index_ = std::max(index_, std::exchange(fetched_until_, 0));
    }
    if (has_gap() && !fetched_.has_event() && !question_.is_open() && !error_) {
        const auto fill = [this](sbe::Encoder<ReadInbox>& request) {
            request.set<"historyHigh">(started_.history.high)
                .set<"historyLow">(started_.history.low)
                .set<"term">(started_.term)
                .set<"position">(started_.position)
                .set<"after">(index_)
                .set<"until">(previous_)
                .set<"openId">(selection_.open_id)
                .set<"offset">(static_cast<std::uint32_t>(fetched_.size()))
                .set<"source">(selection_.gateway)
                .set<"wantsPublished">(static_cast<std::uint8_t>(selection_.wants_published));
        };
        question_.ask(
            {.backs_off = true}, cluster::encode_visit<ReadInbox>(fill, sbe::encoded_length<ReadInbox>));
        return 1;
    }
    return result ? 1 : 0;
}

void InboxReader::on_chunk(const cluster_client::VisitResult& result) {
    const auto chunk = sbe::Decoder<InboxChunk>::decode(result.bytes);
    if (!result.is_ok()) {
        error_ = question_.ending_of(result);
    } else if (!chunk || fetched_.size() > held_max_) {
        error_.emplace(EndReason::kOther,
            "member " + std::to_string(result.member) + " has sent a malformed part of the inbox");
    } else {
        fetched_.add_bytes(std::span(result.bytes).subspan(chunk->encoded_length()));
        fetched_until_ = chunk->get<"index">();
    }
}

void InboxReader::forget_fetched() {
    question_.cancel();
    fetched_ = {};
    fetched_until_ = 0;
}

}  // namespace fulmar::sequencer
