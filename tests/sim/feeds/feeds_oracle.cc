#include "tests/sim/feeds/feeds_oracle.h"

#include <algorithm>
#include <utility>

#include "layout/counters.h"
#include "observe/counters.h"
#include "transport/destination_tracker.h"
#include "wire/frame.h"

namespace fulmar::sim::feeds {
namespace {

/// A member knows of a reader's coming or going within this time.
constexpr Duration kNotice = milliseconds(10);
/// A driver forgets a silent receiver between these two times.
constexpr Duration kRemembered = transport::DestinationTracker::kTimeout - kNotice;
constexpr Duration kForgotten = transport::DestinationTracker::kTimeout + milliseconds(1'500);
/// An image sends status messages at least this often.
constexpr Duration kImageSilence = milliseconds(250);

std::string feed_name(std::size_t member) {
    return "the feed of member " + std::to_string(member);
}

}  // namespace

FeedsOracle::FeedsOracle(scenario::FeedStage& stage)
    : stage_(stage),
      feeds_(stage.member_list.size()),
      fed_at_(static_cast<std::size_t>(stage.net().options().hosts)) {}

void FeedsOracle::on_sent(int /*host*/, const port::Endpoint& /*source*/, const port::Endpoint& to,
    std::span<const std::byte> bytes) {
    if (to.port == kFeedPort &&
        wire::read_frame_header(bytes.data()).type == wire::FrameType::kStatusMessage) {
        const wire::StatusMessage message = wire::read_status_message(bytes.data());
        if (message.session_id == sequencer::kFeedSessionId &&
            (message.flags & wire::flag::kSendSetup) == 0) {
            receivers_[message.receiver_id].has_image_until = stage_.now() + kImageSilence;
        }
    }
}

void FeedsOracle::on_arrived(int host, port::PacketQueue& queue, std::span<const std::byte> /*bytes*/) {
    stage_.node(static_cast<std::size_t>(host)).wake(queue);
}

void FeedsOracle::on_reached(const Arrival& arrival) {
    const auto host = static_cast<std::size_t>(arrival.host);
    const wire::FrameHeader header = wire::read_frame_header(arrival.bytes.data());
    if (arrival.source.port == kFeedPort && header.type == wire::FrameType::kData &&
        header.frame_length > 0) {
        fed_at_[host] = stage_.now();
    }
    if (arrival.copies == 0 || arrival.to.port != kFeedPort || host >= feeds_.size()) {
        return;
    }
    Feed& feed = feeds_[host];
    if (header.type == wire::FrameType::kStatusMessage) {
        on_status_message(feed, arrival);
    } else if (header.type == wire::FrameType::kNak) {
        const wire::Nak nak = wire::read_nak(arrival.bytes.data());
        const std::int64_t position =
            std::int64_t{nak.term_id} * stage_.member(host).options().log_term_length + nak.term_offset;
        count(Seen::nak_while_dormant, feed.is_dormant ? 1 : 0);
        count(Seen::nak_before_start, !feed.is_dormant && feed.is_woken && position < feed.start ? 1 : 0);
    }
}

void FeedsOracle::on_status_message(Feed& feed, const Arrival& arrival) {
    const Instant now = stage_.now();
    const wire::StatusMessage message = wire::read_status_message(arrival.bytes.data());
    const std::string address = port::to_string(arrival.source);
    feed.maybe_read_at = now;  // A reader may come and go between two turns of the member.
    if ((message.flags & transport::kSmLeaves) != 0) {
        feed.askers.erase(address);
        return;
    }
    Asker& asker = feed.askers[address];
    asker.receiver_id = message.receiver_id;
    asker.heard_at = now;
    if ((message.flags & wire::flag::kSendSetup) != 0) {
        asker.first_request =
            now - asker.last_request < kRemembered ? earlier(asker.first_request, now) : now;
        asker.last_request = now;
    }
}

std::vector<std::int64_t> FeedsOracle::spy_positions(std::size_t member) const {
    std::vector<std::int64_t> positions;
    const auto& cnc = stage_.node(member).driver().cnc();
    observe::for_each_counter(
        cnc.counter_metadata(), cnc.counter_values(), [&](const observe::CounterView& counter) {
            // The member's own spy is tethered.
            if (counter.type_id == layout::counter_type::kSubscriberPosition &&
                counter.label.find("aeron-spy:") != std::string_view::npos &&
                counter.label.find("tether=false") != std::string_view::npos) {
                positions.push_back(counter.value);
            }
        });
    return positions;
}

std::size_t FeedsOracle::spies_at(std::size_t member, std::int64_t position) const {
    return static_cast<std::size_t>(std::ranges::count(spy_positions(member), position));
}

void FeedsOracle::on_turn(std::size_t member) {
    const Instant now = stage_.now();
    const sequencer::FeedPublisher& publisher = *stage_.member(member).feed;
    Feed& feed = feeds_[member];
    const bool has_changed = feed.is_dormant != publisher.is_dormant();
    if (has_changed || now >= feed.next_look_for_spies) {
        feed.next_look_for_spies = now + milliseconds(2);
        const bool is_spied = now < feed.spy_possible_until && !spy_positions(member).empty();
        feed.spied_since = is_spied ? earlier(feed.spied_since, now) : Instant::never();
        std::erase_if(feed.askers, [&](const auto& each) { return now - each.second.heard_at > kForgotten; });
    }
    if (has_changed) {
        feed.is_dormant = publisher.is_dormant();
        feed.is_dormant ? on_dormant(member) : on_woken(member);
    }
    if (std::exchange(feed.begins, publisher.begins()) != publisher.begins()) {
        feed.is_woken = feed.start < 0;
        count(Seen::restarted, !feed.is_woken && feed.begins > 1 ? 1 : 0);
        feed.start = std::max<std::int64_t>(publisher.position(), 0);
        feed.maybe_read_at = now;
        stage_.verdict().note(feed_name(member) + " begins at " + std::to_string(feed.start));
    }
    check_unread(member);
}

void FeedsOracle::on_dormant(std::size_t member) {
    Feed& feed = feeds_[member];
    const Instant now = stage_.now();
    count(Seen::dormant);
    stage_.verdict().note(feed_name(member) + " is dormant");
    feed.start = -1;
    const auto is_known = [&](Instant since) { return std::max(since, feed.excused_until) < now - kNotice; };
    if (is_known(feed.spied_since)) {
        stage_.verdict().fail(feed_name(member) + " has ended although a reader on its driver reads it");
    }
    for (const auto& [address, asker] : feed.askers) {
        if (is_known(asker.first_request) && now - asker.last_request < kRemembered) {
            stage_.verdict().fail(feed_name(member) + " has ended although " + address + " asks for it");
        }
    }
}

void FeedsOracle::on_woken(std::size_t member) {
    const Feed& feed = feeds_[member];
    const Instant now = stage_.now();
    stage_.verdict().note(feed_name(member) + " wakes");
    bool is_asked = false;
    for (const auto& [address, asker] : feed.askers) {
        if (now - asker.heard_at > kRemembered) {
            continue;
        }
        is_asked = true;
        if (Receiver& receiver = receivers_[asker.receiver_id]; now < receiver.has_image_until) {
            count(Seen::woken_under_image);
            const bool is_second = receiver.woke != SIZE_MAX && receiver.woke != member &&
                                   now - receiver.woke_at < kImageSilence;
            count(Seen::both_woken_under_image, is_second ? 1 : 0);
            receiver.woke = member;
            receiver.woke_at = now;
        }
    }
    count(Seen::woken_by_network, is_asked ? 1 : 0);
    count(Seen::woken_by_spy, !is_asked && now < feed.spy_possible_until ? 1 : 0);
}

void FeedsOracle::check_unread(std::size_t member) {
    Feed& feed = feeds_[member];
    const Instant now = stage_.now();
    const std::int64_t position = stage_.member(member).feed->position();
    if (!feed.askers.empty() || now < feed.spy_possible_until) {
        feed.maybe_read_at = now;
    }
    if (feed.is_dormant || position < 0 || now - std::max(feed.maybe_read_at, feed.excused_until) < kNotice) {
        feed.unread_from = -1;
    } else if (feed.unread_from < 0) {
        feed.unread_from = position;
    } else if (position - feed.unread_from > stage_.member(member).options().log_term_length) {
        stage_.verdict().fail(feed_name(member) + " goes on after a term without a reader");
    }
}

}  // namespace fulmar::sim::feeds
