#include "cluster_member/egress.h"

#include <algorithm>
#include <utility>

#include "base/plant.h"
#include "client/offer_again.h"
#include "cluster/command_schema.h"
#include "cluster/messages.h"
#include "cluster/session_details.h"
#include "fulmar/sbe/decoder.h"

namespace fulmar::cluster {

void Egress::open(
    Client& client, const std::string& channel, std::int32_t stream_id, std::shared_ptr<Stream> shared) {
    client_ = &client;
    stream_ = shared != nullptr ? std::move(shared) : std::make_shared<Stream>();
    publication_ = stream_->get();
    is_broken_ = (!stream_->is_asked() && !stream_->ask(client, channel, stream_id)) || is_broken_;
}

void Egress::keep_only_last() {
    for (; waiting_.size() > 1; waiting_.pop_front()) {
        waiting_bytes_ -= waiting_.front().message.size();
    }
}

int Egress::poll() {
    if (publication_ == nullptr && stream_ != nullptr) {
        is_broken_ = !stream_->look() || !stream_->is_asked() || is_broken_;
        publication_ = stream_->get();
    }
    int work = 0;
    while (!waiting_.empty() && offer(waiting_.front().message, {})) {
        waiting_bytes_ -= waiting_.front().message.size();
        taken_bytes_ += std::ssize(waiting_.front().message);
        waiting_.pop_front();
        ++work;
    }
    FULMAR_SIM_ASSERT(!waiting_.empty() || waiting_bytes_ == 0, "only bytes that wait are counted");
    return work;
}

void Egress::post(std::span<const std::byte> head, std::span<const std::byte> payload) {
    if (is_broken_ || (waiting_.empty() && offer(head, payload))) {
        return;
    }
    if (waiting_bytes_ + head.size() + payload.size() > kHeldMax && !is_closing_) {
        is_broken_ = has_overflowed_ = true;
        return;
    }
    waiting_.push_back({client_ != nullptr ? client_->now() : Instant{}});
    if (waiting_.size() == 1) {
        paced_until_ = waiting_.front().since;
        taken_bytes_ = 0;
    }
    std::vector<std::byte>& message = waiting_.back().message;
    message.reserve(head.size() + payload.size());
    message.insert(message.end(), head.begin(), head.end());
    message.insert(message.end(), payload.begin(), payload.end());
    waiting_bytes_ += message.size();
}

bool Egress::deserves_wait(std::size_t length, std::int64_t rate, Instant now) {
    if (is_broken_ || is_clear() || waiting_bytes_ + length <= kHeldMax / 2) {
        return false;
    }
    static constexpr std::int64_t kCountedMax = std::int64_t{1} << 42;  // More would overflow.
    const auto time_for = [rate](std::int64_t bytes) {
        return microseconds(std::min(bytes, kCountedMax) * 1'000'000 / rate);
    };
    paced_until_ = earlier(paced_until_ + time_for(std::exchange(taken_bytes_, 0)), now);
    // A stream makes room in steps, of which none is longer than its longest message.
    const std::int64_t step = is_connected() ? publication_->max_message_length() : 0;
    return now < paced_until_ + kReaderPauseMax + time_for(step);
}

bool Egress::offer(std::span<const std::byte> head, std::span<const std::byte> payload) {
    if (publication_ == nullptr) {
        return false;
    }
    const std::array<std::span<const std::byte>, 2> pieces{head, payload};
    const OfferResult result = client::offer_again([&] { return publication_->offer(pieces); });
    if (result.is_bad_length()) [[unlikely]] {
        return offer_too_long(head, head.size() + payload.size());
    }
    is_broken_ = is_broken_ || result.is_max_position_exceeded() || result.is_closed();
    return result.is_ok();
}

bool Egress::offer_too_long(std::span<const std::byte> head, std::size_t length) {
    if (sbe::Decoder<Reply>::decode(head)) {
        return offer_failure<Reply>(head, length);
    }
    if (sbe::Decoder<ReadReply>::decode(head)) {
        return offer_failure<ReadReply>(head, length);
    }
    trouble_ = std::string(session_detail::kTooLong) +
               explain_length(length, sbe::encoded_length<SessionMessageHeader>);
    // A later message would hide the gap, so only the closing event follows. poll() removes the first one.
    is_broken_ = !is_closing_;
    while (waiting_.size() > (is_closing_ ? 2U : 1U)) {
        waiting_bytes_ -= waiting_[1].message.size();
        waiting_.erase(waiting_.begin() + 1);
    }
    return true;
}

template <class M>
bool Egress::offer_failure(std::span<const std::byte> head, std::size_t length) {
    std::array<std::byte, sbe::encoded_length<M>> failure;
    std::copy_n(head.begin(), failure.size(), failure.begin());
    failure[sbe::header_length<M> + sbe::offset_of<M, "code">] = static_cast<std::byte>(ReplyCode::kFailed);
    const std::string reason = explain_length(length, failure.size());
    return offer(failure, std::as_bytes(std::span(reason)));
}

std::string Egress::explain_length(std::size_t length, std::size_t header) const {
    const std::size_t room = static_cast<std::size_t>(publication_->max_message_length()) - header;
    return "an answer of " + std::to_string(length - header) +
           " bytes does not fit the response channel, which takes " + std::to_string(room) +
           ": give that a longer term-length";
}

}  // namespace fulmar::cluster
