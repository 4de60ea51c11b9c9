#include "cluster/log_scan.h"

#include <string>

#include "base/bytes.h"
#include "cluster/log_messages.h"
#include "cluster/membership_message.h"
#include "fulmar/sbe/decoder.h"
#include "wire/frame.h"

namespace fulmar::cluster {

namespace {

Unexpected<Error> no_log(std::int64_t position, const std::string& why) {
    return fail(ErrorCode::kGeneric, "the log holds " + why + " at position " + std::to_string(position));
}

template <class M>
bool is(const std::byte* message) {
    return base::load_le<std::uint16_t>(message, kSchemaIdAt) == M::Schema::kId &&
           base::load_le<std::uint16_t>(message, kTemplateIdAt) == M::kId;
}

/// The length of the frames at the front that are whole messages and tell nothing about terms or members.
/// Nearly all frames are such.
std::size_t ordinary_length(std::span<const std::byte> block) {
    constexpr std::size_t kHead = wire::kDataHeaderLength + sbe::header_length<NewLeadershipTermEvent>;
    std::size_t at = 0;
    while (block.size() - at >= kHead) {
        const std::byte* frame = block.data() + at;
        const std::size_t length = base::load_le<std::uint32_t>(frame, wire::field::kFrameLength);
        const std::size_t aligned = base::align_up<std::size_t>(length, wire::kFrameAlignment);
        if (length < kHead || aligned > block.size() - at || wire::is_padding(frame) ||
            base::load_le<std::uint8_t>(frame, wire::field::kFlags) != wire::flag::kUnfragmented ||
            is<NewLeadershipTermEvent>(frame + wire::kDataHeaderLength) ||
            is<MembershipMessage>(frame + wire::kDataHeaderLength)) {
            break;
        }
        at += aligned;
    }
    return at;
}

}  // namespace

Status LogScan::take(std::span<const std::byte> block) {
    if (!is_within_ && !block.empty() && ordinary_length(block) == block.size()) [[likely]] {
        end_ = position_ += std::ssize(block);
        return Done{};
    }
    LogScan next = *this;
    next.clear();
    while (!block.empty()) {
        const auto room = static_cast<std::int64_t>(block.size());
        const std::int64_t length = room < wire::kDataHeaderLength ? 0
                                                                   : base::load_le<std::int32_t>(block.data(),
                                                                         wire::field::kFrameLength);
        const std::int64_t aligned = length <= 0 ? 0 : wire::align_frame(static_cast<std::int32_t>(length));
        if (length < wire::kDataHeaderLength || aligned > room) {
            return no_log(next.position_, "an incomplete frame");
        }
        FULMAR_TRY_VOID(next.take_frame(block.first(static_cast<std::size_t>(length)), aligned));
        block = block.subspan(static_cast<std::size_t>(aligned));
    }
    next.terms_.insert(next.terms_.begin(), terms_.begin(), terms_.end());
    next.memberships_.insert(next.memberships_.begin(), memberships_.begin(), memberships_.end());
    *this = std::move(next);
    return Done{};
}

Status LogScan::take_frame(std::span<const std::byte> frame, std::int64_t length) {
    if (wire::is_padding(frame.data())) {
        position_ += length;
        return Done{};
    }
    const auto flags = base::load_le<std::uint8_t>(frame.data(), wire::field::kFlags);
    const bool begins = (flags & wire::flag::kBegin) != 0;
    const bool ends = (flags & wire::flag::kEnd) != 0;
    if (begins == is_within_) {
        return no_log(
            position_, begins ? "a message within another" : "the end of a message that did not begin");
    }
    position_ += length;
    is_within_ = !ends;
    if (begins && ends) {
        FULMAR_TRY_VOID(take_message(frame.subspan(wire::kDataHeaderLength)));
    }
    end_ = ends ? position_ : end_;
    return Done{};
}

Status LogScan::take_message(std::span<const std::byte> message) {
    if (message.size() < sbe::header_length<NewLeadershipTermEvent>) {
        return Done{};
    }
    if (is<NewLeadershipTermEvent>(message.data())) {
        const auto event = sbe::Decoder<NewLeadershipTermEvent>::decode(message);
        if (!event) {
            return no_log(end_, "a new leadership term that cannot be read");
        }
        const raft::Term term = event->get<"leadershipTermId">();
        if (term <= last_term_ || event->get<"termBaseLogPosition">() != end_ ||
            event->get<"logPosition">() != position_) {
            return no_log(end_, "leadership term " + std::to_string(term) + " after term " +
                                    std::to_string(last_term_) + " or for another position");
        }
        last_term_ = term;
        terms_.push_back({term, end_});
    } else if (is<MembershipMessage>(message.data())) {
        auto membership = decode_membership(message);
        if (!membership) {
            return no_log(end_, "an invalid membership");
        }
        memberships_.push_back({position_, *std::move(membership)});
    }
    return Done{};
}

}  // namespace fulmar::cluster
