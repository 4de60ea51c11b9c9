#include "sequencer/client/gateway_feed.h"

#include <algorithm>

namespace fulmar::sequencer {
namespace {

/// The feed goes back at most this far from its first place, and only until it is this far past the opening.
/// An application that starts from the oldest index thus cannot make every gateway read the log again.
constexpr std::int64_t kCauseDistanceMax = std::int64_t{256} << 20;

}  // namespace

GatewayFeed::GatewayFeed(Client& client, cluster_client::Visitor& visitor, const GatewayOptions& options,
    const SourceWriter& writer, const GatewayStart& start)
    : client_(client),
      visitor_(visitor),
      options_(options),
      opening_(*writer.opening()),
      seed_(writer.open_id()),
      first_position_(start.trace().position),
      guard_(writer.open_id(), opening_.index, opening_.term),
      inbox_({options.name, opening_.id, opening_.epoch, writer.open_id(), opening_.index}, start.from()) {
    read_from(start.trace(), start.index());
}

void GatewayFeed::read_from(const Trace& trace, std::uint64_t index) {
    causes_until_ = opening_.epoch > 1 ? std::min(index, opening_.previous_index) : 0;
    reader_.emplace(client_,
        FeedReader::Options{.members = options_.sequencer.members,
            .channel = options_.sequencer.channel,
            .position = trace.position,
            .history = trace.history,
            .term = trace.term,
            .is_checked = true,
            .visitor = &visitor_},
        seed_++);
}

bool GatewayFeed::await(Instant now) {
    bool has_message = false;
    (void)reader_->poll(
        now,
        [&has_message](auto, std::int64_t) {
            has_message = true;
            return false;
        },
        1);
    return has_message;
}

int GatewayFeed::poll_for_causes(Instant now, const Gateway::Handler& handler, int messages_max) {
    if (locator_) {
        if (locator_->poll(now)) {
            go_back();
        }
        return 0;
    }
    std::uint64_t cause = 0;
    const int read = reader_->poll(
        now,
        [&](std::span<const std::byte> message, std::int64_t) {
            cause = inbox_.first_cause(message, causes_until_);
            return cause == 0 && take(message, handler);
        },
        messages_max);
    if (cause != 0) {
        locator_.emplace(visitor_, Locator::Wanted{.by = LocateBy::kIndex,
                                       .value = static_cast<std::int64_t>(cause),
                                       .needs_details = false,
                                       .needs_sources = false});
    } else if (reader_->position() - opening_.position > kCauseDistanceMax) {
        causes_until_ = 0;
    }
    return read;
}

void GatewayFeed::go_back() {
    const std::optional<Ending>& error = locator_->error();
    if (error && error->reason == EndReason::kLogPurged && !is_locating_oldest_) {
        is_locating_oldest_ = true;  // Later answers may have causes that are still there.
        locator_.emplace(visitor_,
            Locator::Wanted{.by = LocateBy::kOldest, .needs_details = false, .needs_sources = false});
        return;
    }
    const Located& found = locator_->result();
    const bool is_useful = !error && !found.is_fallback && found.place.index < causes_until_ &&
                           first_position_ - found.place.position <= kCauseDistanceMax;
    if (is_useful) {
        inbox_.rewind();
        read_from(found.trace, found.place.index);
    }
    causes_until_ = is_useful && !is_locating_oldest_ ? causes_until_ : 0;
    locator_.reset();
}

Bookmark GatewayFeed::bookmark() const {
    // The epoch belongs to the history of the opening, even while older ones are replayed.
    const Trace trace = reader_->trace();
    const cluster::HistoryId history =
        trace.position > opening_.position && trace.history.is_set() ? trace.history : opening_.history;
    return {.history_high = history.high,
        .history_low = history.low,
        .index = inbox_.handled(),
        .epoch = opening_.epoch,
        .term = guard_.term()};
}

}  // namespace fulmar::sequencer
