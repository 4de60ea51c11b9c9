#include "archive_server/topic_resends.h"

#include <algorithm>

#include "base/plant.h"

namespace fulmar::archive {
namespace {

/// A remote driver cannot tell of a writer's end while the stream waits with a full window.
constexpr Duration kRemoteHoleWait = seconds(600);
constexpr Duration kHoleOverdue = seconds(5);

}  // namespace

bool TopicResends::holds(
    const Recording& recording, std::int64_t stored, bool is_run_open, const StreamNote& topic) {
    auto hole = holes_.find(recording.initial_term_id);
    const bool is_awaited = stored < recording.start_position && recordings_.has_publisher(recording.id) &&
                            (hole == holes_.end() || context_.now < hole->second.given_up_at) &&
                            !FULMAR_PLANTED(kNothingResent);
    if (hole != holes_.end() && !is_awaited) {
        (void)recordings_.stop_quietly(hole->second.subscription_id);
        if (hole->second.filling_id < 0) {
            close(hole);
        }
    } else if (hole == holes_.end() && is_awaited && !is_run_open) {
        // The ids lie beside those of the topics' own streams. A writer may still have the last one.
        const auto stream_id = static_cast<std::int32_t>(
            0x3000'0000 |
            ((context_.clock.epoch_ms() * 64 + context_.client.next_correlation_id()) & 0x0fff'ffff));
        const bool is_remote = topic.source == SourceLocation::kRemote;
        const auto started =
            recordings_.start_owned({.channel = is_remote ? std::string_view(topic.channel) : "aeron:ipc",
                .stream_id = stream_id,
                .source = topic.source,
                .owner = &owner_,
                .is_local = true});
        if (!started) {
            owner_.on_failure();
            return true;
        }
        holes_[recording.initial_term_id] = {{stream_id, recording.start_position}, recording.id, -1,
            *started, is_remote ? context_.now + kRemoteHoleWait : Instant::never(), context_.now};
        ++version_;
    }
    return is_awaited || is_run_open || holes_.contains(recording.initial_term_id);
}

bool TopicResends::adopt(const Recording& recording) {
    const auto hole = holes_.find(recording.initial_term_id);
    if (hole == holes_.end() || hole->second.wanted.stream_id != recording.stream_id) {
        return false;
    }
    hole->second.filling_id = recording.id;
    return true;
}

bool TopicResends::on_end(std::int64_t recording_id) {
    const auto hole = std::ranges::find_if(holes_, [recording_id](const auto& each) {
        return each.second.held_id == recording_id || each.second.filling_id == recording_id;
    });
    if (hole == holes_.end()) {
        return false;
    }
    const bool is_filling = hole->second.filling_id == recording_id;
    (void)recordings_.stop_quietly(hole->second.subscription_id);
    if (is_filling || hole->second.filling_id < 0) {
        close(hole);
    }
    return is_filling;
}

void TopicResends::close(Holes::iterator hole) {
    holes_.erase(hole);
    ++version_;
}

bool TopicResends::expects(std::int32_t writer_id) const {
    const auto hole = holes_.find(writer_id);
    return hole != holes_.end() && context_.now - hole->second.since < kHoleOverdue;
}

Resend TopicResends::of(std::int32_t writer_id) const {
    const auto hole = holes_.find(writer_id);
    return hole != holes_.end() ? hole->second.wanted : Resend{};
}

}  // namespace fulmar::archive
