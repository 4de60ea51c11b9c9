/// Definitions for the appends of many messages in append.h.
///
/// Messages that fit one frame each are written in runs. A run is claimed and committed like one frame: its
/// first word shows the negative length of the whole run until all its frames are written. Readers stop there
/// meanwhile. If the producer dies, any driver turns the whole run into padding, so nobody reads a frame that
/// is half written or left from an earlier lap.
#pragma once

#include <algorithm>

#include "term/append.h"

namespace fulmar::term {

namespace detail {

/// All frames of a run begin within so many bytes. Readers wait for no more than that, and a run claims about
/// as much as the longest message of the shortest term.
inline constexpr std::int64_t kRunSpan = 8 * 1024;

/// The first messages of a batch that go into one claim.
struct Run {
    std::size_t count = 0;
    std::int32_t length = 0;  ///< in the log
};

/// Each message of the run would be taken by an append of its own: it begins below the limit, and it is one
/// frame that ends in this term.  window: from the run's start to the limit.  room: to the term's end.
[[nodiscard]] inline Run measure_run(
    const layout::LogBuffer& log, Buffers messages, std::int64_t window, std::int32_t room) {
    const auto payload_max = static_cast<std::size_t>(std::min(log.payload_max(), log.message_max()));
    const std::int64_t begin_max = std::min(window, kRunSpan);
    auto message = messages.begin();
    std::int32_t length = 0;
    for (; message != messages.end() && length < begin_max && message->size() <= payload_max; ++message) {
        const std::int32_t end =
            length + wire::align_frame(static_cast<std::int32_t>(message->size()) + wire::kDataHeaderLength);
        if (end > room) {
            break;
        }
        length = end;
    }
    return {static_cast<std::size_t>(message - messages.begin()), length};
}

/// Writes a run into its claim; false when the hook died in it.  run: the claim's place and length.
template <class Hook>
bool write_run(std::byte* term, const FrameSpec& run, Buffers messages, Hook& hook) {
    std::byte* const first = term + run.term_offset;
    store_negative_length(first, run);
    if (hook.dies(KillPoint::kAfterNegativeLength)) {
        return false;
    }
    FrameSpec spec = run;
    const auto write_rest = [&spec, term](std::span<const std::byte> message) {
        std::byte* const frame = term + spec.term_offset;
        prefetch_ahead(frame);
        store_header_rest(frame, spec);
        copy_payload(frame + wire::kDataHeaderLength, message.data(), message.size());
        spec.term_offset +=
            wire::align_frame(static_cast<std::int32_t>(message.size()) + wire::kDataHeaderLength);
    };
    const auto frame_length = [](std::span<const std::byte> message) {
        return static_cast<std::int32_t>(message.size()) + wire::kDataHeaderLength;
    };
    constexpr std::int32_t kTypeAndFlags =
        (static_cast<std::int32_t>(wire::FrameType::kData) << 16) | (wire::flag::kUnfragmented << 8);
    write_rest(messages.front());
    for (const std::span<const std::byte> message : messages.subspan(1)) {
        if (hook.dies(KillPoint::kBeforeCommit)) {
            return false;
        }
        // Relaxed: the release of the run's first length takes this store along.
        base::store_relaxed<std::uint64_t>(term, static_cast<std::size_t>(spec.term_offset),
            two_words(frame_length(message), kTypeAndFlags));
        write_rest(message);
    }
    if (hook.dies(KillPoint::kBeforeCommit)) {
        return false;
    }
    // SYNC(term.frame): release; pairs with wire::frame_length_acquire in read and scan.
    wire::frame_length_release(first, frame_length(messages.front()));
    return true;
}

/// Calls `step` with the messages that are left, until all are taken or it refuses. A step answers how many
/// it took, and its result.
template <class Step>
Appended append_in_steps(Buffers messages, std::int64_t position, Step&& step) {
    Appended all{0, position};
    while (all.count < messages.size()) {
        const Appended next = step(messages.subspan(all.count));
        // A term's end is passed. A second admin action is another producer's, which may have died in it.
        const bool goes_on = next.result >= 0 || (next.result == kAdminAction && all.result >= 0);
        all.result = next.result;
        if (!goes_on) {
            break;
        }
        all.count += next.result >= 0 ? next.count : 0;
    }
    return all;
}

}  // namespace detail

template <class Hook>
Appended append_many_concurrent(const layout::LogBuffer& log, StreamIds ids, std::int64_t limit,
    Buffers messages, std::int64_t reserved_value, Hook hook) {
    const auto step = [&](Buffers left) -> Appended {
        const std::int64_t seen = log.producer_position();
        const std::int32_t room = log.term_length() - base::compute_term_offset(seen, log.term_length());
        const detail::Run run = detail::measure_run(log, left, limit - seen, room);
        if (run.count == 0) {
            const auto length = static_cast<std::int32_t>(
                std::min(left.front().size(), static_cast<std::size_t>(wire::kMessageLengthMax) + 1));
            return {
                1, append_concurrent<Hook&>(log, ids, limit, left.first(1), length, reserved_value, hook)};
        }
        detail::Claim claim;
        const std::int64_t position = detail::claim_space(log, ids, limit, run.length, claim, hook);
        if (position < 0) {
            return {0, position};
        }
        const detail::FrameSpec spec{.ids = ids,
            .term_id = claim.term_id,
            .term_offset = claim.term_offset,
            .frame_length = run.length,
            .reserved_value = reserved_value};
        return {
            run.count, detail::write_run(claim.term, spec, left.first(run.count), hook) ? position : kClosed};
    };
    return detail::append_in_steps(messages, messages.empty() ? log.producer_position() : 0, step);
}

template <class Hook>
Appended ExclusiveAppender::append_many(
    std::int64_t limit, Buffers messages, std::int64_t reserved_value, Hook hook) {
    const auto step = [&](Buffers left) -> Appended {
        const auto room = static_cast<std::int32_t>(log_.term_length() - term_offset_);
        const detail::Run run = detail::measure_run(log_, left, limit - position(), room);
        if (run.count == 0) {
            return {1, append(limit, left.front(), reserved_value)};
        }
        std::int32_t offset = 0;
        const std::int64_t end = take(limit, run.length, offset);
        if (hook.dies(KillPoint::kAfterTail)) {
            return {0, kClosed};
        }
        const detail::FrameSpec spec{.ids = ids_,
            .term_id = term_id_,
            .term_offset = offset,
            .frame_length = run.length,
            .reserved_value = reserved_value};
        return {run.count, detail::write_run(term_, spec, left.first(run.count), hook) ? end : kClosed};
    };
    return detail::append_in_steps(messages, position(), step);
}

}  // namespace fulmar::term
