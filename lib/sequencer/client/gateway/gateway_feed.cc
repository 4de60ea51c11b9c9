#include "sequencer/client/gateway/gateway_feed.h"

#include <algorithm>
#include <utility>

#include "base/plant.h"

namespace fulmar::sequencer {
namespace {

/// The feed goes back at most this far from its first place, and only until it is this far past the opening.
/// An application that starts from the oldest index thus cannot make every gateway read the log again.
constexpr std::int64_t kCauseDistanceMax = std::int64_t{256} << 20;

}  // namespace

GatewayFeed::GatewayFeed(Client& client, cluster_client::Visitor& visitor, const GatewayOptions& options,
    SourceWriter& writer, const GatewayStart& start, Inbox::OnLongAnswer on_long_answer)
    : client_(client),
      visitor_(visitor),
      options_(options),
      opening_(*writer.opening()),
      seed_(writer.open_id()),
      first_position_(start.trace().position),
      guard_(writer.open_id(), opening_.index, opening_.term),
      inbox_({options.name, opening_.id, opening_.epoch, writer.open_id(), opening_.index,
                 std::move(on_long_answer), &writer.why_unsent()},
          start.from()) {
    if (!takes_inbox(options.reads, opening_)) {
        read_from(start.trace(), start.index());
        return;
    }
    guard_.trust_opening();
    causes_until_ = opening_.epoch > 1 ? std::min(start.index(), opening_.previous_index) : 0;
    const bool replays = start.from() != 0 && start.from() < opening_.index;
    selected_.emplace(
        writer, visitor, options.reads != Reads::kInbox, replays ? start.index() : opening_.index);
}

void GatewayFeed::read_from(const Trace& trace, std::uint64_t index) {
    causes_until_ = opening_.epoch > 1 ? std::min(index, opening_.previous_index) : 0;
    if (selected_) {
        return selected_->seek(index);
    }
    reader_.emplace(client_,
        FeedReader::Options{.members = options_.sequencer.members,
            .channel = options_.sequencer.channel,
            .position = trace.position,
            .prefers_leader = true,
            .history = trace.history,
            .term = trace.term,
            .is_checked = true,
            .visitor = &visitor_},
        seed_++);
}

bool GatewayFeed::await(Instant now) {
    bool has_message = false;
    (void)read(
        now,
        [&has_message](auto) {
            has_message = true;
            return false;
        },
        1);
    return selected_ ? selected_->has_begun() : has_message;
}

int GatewayFeed::poll_for_causes(Instant now, const Gateway::Handler& handler, int messages_max) {
    if (locator_) {
        if (locator_->poll(now)) {
            is_overtaken() ? evade_purge() : go_back();
        }
        return 0;
    }
    if (is_overtaken()) {
        locate_oldest();
        return 0;
    }
    std::uint64_t cause = 0;
    const int work = read(
        now,
        [&](std::span<const std::byte> message) {
            cause = inbox_.first_cause(message, causes_until_);
            return cause == 0 && take(message, handler);
        },
        messages_max);
    turned_at_ = progress() < turned_at_ ? turned_at_ : 0;
    if (cause != 0) {
        locator_.emplace(visitor_, Locator::Wanted{.by = LocateBy::kIndex,
                                       .value = static_cast<std::int64_t>(cause),
                                       .needs_details = false,
                                       .needs_sources = false});
    } else if ((selected_ ? selected_->live_position() : reader_->position()) - opening_.position >
               kCauseDistanceMax) {
        causes_until_ = 0;
    }
    return work;
}

void GatewayFeed::locate_oldest() {
    is_locating_oldest_ = true;
    locator_.emplace(
        visitor_, Locator::Wanted{.by = LocateBy::kOldest, .needs_details = false, .needs_sources = false});
}

void GatewayFeed::go_back() {
    const std::optional<Ending>& error = locator_->error();
    if (error && error->reason == EndReason::kLogPurged && !is_locating_oldest_) {
        locate_oldest();  // Later answers may have causes that are still there.
        return;
    }
    const Located& found = locator_->result();
    const bool is_useful = !error && found.place.index < causes_until_ &&
                           first_position_ - found.place.position <= kCauseDistanceMax;
    if (is_useful) {
        turned_at_ = std::max(turned_at_, progress());
        inbox_.rewind();
        read_from(found.trace, found.place.index);
    }
    causes_until_ = is_useful && !is_locating_oldest_ ? causes_until_ : 0;
    locator_.reset();
}

void GatewayFeed::evade_purge() {
    const Located& found = locator_->result();
    const std::int64_t oldest =
        selected_ ? static_cast<std::int64_t>(found.place.index) : found.trace.position;
    if (!locator_->error() && oldest > progress() && oldest <= turned_at_) {
        inbox_.rewind();
        read_from(found.trace, found.place.index);
    } else {
        turned_at_ = 0;  // The purge has taken what the handler needs, so the reader's error holds.
    }
    causes_until_ = 0;
    locator_.reset();
}

Bookmark GatewayFeed::bookmark() const {
    // The epoch belongs to the history of the opening, even while older ones are replayed.
    const Trace trace = selected_ ? Trace{} : reader_->trace();
    const cluster::HistoryId history =
        trace.position > opening_.position && trace.history.is_set() ? trace.history : opening_.history;
    return {.history_high = history.high,
        .history_low = history.low,
        .index = FULMAR_PLANTED(kBookmarkAhead) && selected_
                     ? std::max(inbox_.handled(), selected_->previous())
                     : inbox_.handled(),
        .epoch = opening_.epoch,
        .term = guard_.term()};
}

}  // namespace fulmar::sequencer
