#include "sequencer/client/feed_reader.h"

#include <algorithm>
#include <utility>

#include "base/plant.h"
#include "cluster_client/endpoints.h"
#include "cluster_client/ingress.h"
#include "config/text.h"
#include "sequencer/order/feed.h"

namespace fulmar::sequencer {
namespace {

/// As long as this nothing may come although there is more: a loss is repaired in far less. Where it is not,
/// because machines have too much to do, giving up soon would only add to that: the patience grows each time,
/// until the live feed has lasted for a while.
constexpr Duration kRepairPatience = milliseconds(30);
constexpr Duration kRepairPatienceMax = milliseconds(960);
constexpr Duration kLastingFeed = seconds(5);
/// After such a silence a member is asked whether there is more, if packets found no room. Most changes of
/// the leader take less.
constexpr Duration kDoubtAfter = milliseconds(150);
/// Of a replay, which waits for a member's disk.
constexpr Duration kReplayPatience = milliseconds(500);
/// So often it doubles while no member has helped.
constexpr std::size_t kDoublingsMax = 4;
/// Until a replay begins. A dead member never answers, and is taken to be there for some seconds more. Busy
/// machines need long to set a stream up, and each one that is given up only adds to their load.
constexpr Duration kAnswerPatience = milliseconds(30);
constexpr std::size_t kAnswerDoublingsMax = 7;
/// Of one that is known to have more.
constexpr Duration kMorePatience = milliseconds(100);
/// The log has something to say every second.
constexpr Duration kTickPatience = milliseconds(2'500);
/// Until a live image has come that may have what is wanted.
constexpr Duration kFirstPatience = milliseconds(200);
/// While the live feed serves, the ways to replays and the timers are looked at this often.
constexpr Duration kWatchInterval = milliseconds(1);
constexpr std::size_t kFrameLengthMax = std::size_t{64} * 1024;
constexpr std::int32_t kPassedAtOnce = 1 << 20;
constexpr std::int32_t kRequestTermLength = 64 * 1024;

/// Of a member, by where its clients send to; empty: that has no port which another may follow.
std::string feed_endpoint(const std::string& ingress) {
    const std::size_t colon = ingress.rfind(':');
    const auto port = config::parse_int32(std::string_view(ingress).substr(colon + 1));
    constexpr int kPortMax = 65'535;
    return port && *port > 0 && *port <= kPortMax - kFeedPortOffset
               ? ingress.substr(0, colon + 1) + std::to_string(*port + kFeedPortOffset)
               : "";
}

}  // namespace

FeedReader::FeedReader(Client& client, const Options& options, std::uint64_t seed)
    : spares_leader_(options.spares_leader),
      position_(options.position),
      next_(options.position),
      repair_patience_(kRepairPatience) {
    message_.reserve(kFrameLengthMax);
    if (const Status opened = open(client, options, seed); !opened) {
        error_.emplace(EndReason::kInvalidOptions,
            Error{opened.error().code, "the feed cannot be followed: " + opened.error().message});
    }
}

Status FeedReader::open(Client& client, const Options& options, std::uint64_t seed) {
    FULMAR_TRY(own, config::ChannelUri::parse(options.channel));
    if (own.media() != config::Media::kUdp || own.is_spy() || !own.find("endpoint")) {
        return fail(ErrorCode::kInvalidChannel,
            "channel=" + options.channel + " must be aeron:udp?endpoint=host:port, where members reach us");
    }
    FULMAR_TRY(members, cluster_client::parse_endpoints(options.members));
    std::vector<FeedLive::Feed> feeds;
    for (const cluster_client::MemberEndpoint& member : members) {
        feeds.push_back({member.member_id, feed_endpoint(member.endpoint)});
        if (feeds.back().endpoint.empty()) {
            return fail(ErrorCode::kGeneric, "member " + member.endpoint +
                                                 " has no port for its feed, which is " +
                                                 std::to_string(kFeedPortOffset) + " behind its own");
        }
    }
    ClusterClientOptions to_members;
    to_members.ingress_endpoints = options.members;
    to_members.term_length = kRequestTermLength;
    FULMAR_TRY(ingress, cluster_client::Ingress::create(client, to_members));
    live_ = std::make_unique<FeedLive>(client, own, feeds, seed);
    replay_ = std::make_unique<FeedReplay>(client, own, std::move(ingress), seed);
    return Done{};
}

int FeedReader::poll(Instant now, const Handler& handler, int messages_max) {
    if (error_) {
        return 0;
    }
    if (!is_started_) {
        is_started_ = true;
        moved_ = live_moved_ = now;
    }
    live_->poll(now, next_);
    const bool is_watch_due = !has_joined_ || replay_->is_asked() || now >= watch_at_;
    if (is_watch_due) {
        watch_at_ = now + kWatchInterval;
        replay_->poll(now);
    }
    is_refused_ = false;

    const std::int64_t before = next_;
    int messages = read_live(now, handler, messages_max);
    if (is_overtaken_) [[unlikely]] {
        is_overtaken_ = false;
        leave_live(now);
    }
    if (replay_->is_asked()) {
        messages += read_replay(handler, messages_max - messages);
        if (messages > 0) {
            live_->poll(now, next_);  // its image may have ended and gone while the handler ran
        }
    }
    if (next_ != before || is_refused_) {
        moved_ = now;
        replay_->on_progress();
        live_->note_overruns();
    }
    if (is_watch_due) {
        watch(now);
    }
    return messages;
}

int FeedReader::read_live(Instant now, const Handler& handler, int messages_max) {
    Image* live = live_->image();
    constexpr std::int64_t kFrame = 256;
    const std::int64_t reached = FULMAR_PLANTED(kJoinsFrameLate) ? next_ + kFrame : next_;
    const bool has_joined = live != nullptr && live->position() <= reached;
    if (has_joined != has_joined_) {
        has_joined_ = has_joined;
        live_moved_ = joined_at_ = now;
        live_->note_overruns();
        counts_.joins += has_joined ? 1 : 0;
    }
    if (!has_joined) {
        if (live != nullptr) {
            pass_over(*live);
        }
        return 0;
    }
    // The client frees no image of the subscription meanwhile, however long the handler takes.
    const client::ImageSet::PollScope scope(live_->subscription()->image_set());
    const std::int64_t before = live->position();
    const int messages = read(*live, live_->is_beside(), handler, messages_max);
    live_->forget_if_closed();
    if (live->position() != before || is_refused_) {
        live_moved_ = now;
        is_doubted_ = false;
    }
    if (live->position() == next_ && !is_doubted_) {
        replay_->stop();  // all that follows comes live
    }
    return messages;
}

int FeedReader::read_replay(const Handler& handler, int messages_max) {
    Image* replay = replay_->image();
    if (replay == nullptr || replay->position() > next_) {
        return 0;
    }
    const client::ImageSet::PollScope scope(replay_->subscription()->image_set());
    return read(*replay, false, handler, messages_max);
}

int FeedReader::read(Image& image, bool may_change, const Handler& handler, int messages_max) {
    term_length_ = image.term_length();
    const std::int64_t begin = image.position();
    int messages = 0;
    const auto on_fragment = [&](std::span<const std::byte> payload, const Header& header) {
        if (header.position() <= next_) {
            return ControlledAction::kContinue;  // the other stream had it first
        }
        const bool is_end = header.is_end();
        const std::int64_t mark = header.reserved_value();
        const std::size_t gathered = message_.size();
        const bool is_begin = header.is_begin();
        std::span<const std::byte> whole = payload;
        if (may_change || !is_begin || !is_end) {
            // Until the frame is known to be true, it must not replace what was gathered.
            message_.insert(message_.end(), payload.begin(), payload.end());
            whole = std::span(message_).subspan(is_begin ? gathered : 0);
        }
        is_overtaken_ = may_change && !live_->is_intact(begin);
        if (is_overtaken_ || (is_end && !handler(whole, header.position()))) [[unlikely]] {
            is_refused_ = !is_overtaken_;
            message_.resize(gathered);
            return ControlledAction::kAbort;
        }
        next_ = header.position();
        if (is_end) {
            position_ = next_;
            message_.clear();
            ++messages;
        } else if (is_begin) {
            message_.erase(message_.begin(), message_.begin() + static_cast<std::ptrdiff_t>(gathered));
        }
        note_leader(mark);
        return messages == messages_max ? ControlledAction::kBreak : ControlledAction::kContinue;
    };
    constexpr int kFragmentsMax = 4096;
    if (messages_max > 0) {
        (void)image.controlled_poll(on_fragment, kFragmentsMax);
    }
    if (image.position() > next_ && image.position() != begin) [[unlikely]] {
        // It has passed padding, unless that was read from overwritten memory.
        is_overtaken_ = may_change && !live_->is_intact(begin);
        next_ = is_overtaken_ ? next_ : image.position();
    }
    return messages;
}

void FeedReader::note_leader(std::int64_t mark) {
    if (spares_leader_ && mark != leader_mark_ && mark > 0) [[unlikely]] {
        leader_mark_ = mark;
        live_->spare(member_of_mark(leader_mark_));
    }
}

/// The live image begins behind what is missing yet. While that is much, what comes live is thrown away; the
/// rest of it waits in the image for the replay to reach it.
void FeedReader::pass_over(Image& live) const {
    const std::int64_t held_max = live.term_length() / 8;
    while (live.position() - next_ > held_max &&
           live.block_poll([](std::span<const std::byte>, const BlockInfo&) {}, kPassedAtOnce) > 0) {
    }
}

void FeedReader::watch(Instant now) {
    const Duration silent = now - moved_;
    if (has_joined_ && now - joined_at_ > kLastingFeed) {
        repair_patience_ = kRepairPatience;
    }
    if (has_joined_ && now - live_moved_ > repair_patience_ &&
        (live_->has_more(next_) || moved_ > live_moved_ || silent > kTickPatience)) {
        // What is missing there is not repaired any more: the members are too far ahead, or gone.
        repair_patience_ = std::min(repair_patience_ * 2, kRepairPatienceMax);
        return leave_live(now);
    }
    if (replay_->is_asked()) {
        const bool has_more = live_->image() != nullptr && !has_joined_;
        const bool has_begun = replay_->image() != nullptr;
        const Duration patience = !has_begun ? kAnswerPatience : has_more ? kMorePatience : kReplayPatience;
        const auto longer = std::int64_t{1}
                            << std::min(replay_->tries(), has_begun ? kDoublingsMax : kAnswerDoublingsMax);
        if (replay_->is_in_vain() || now - std::max(moved_, replay_->asked_at()) > patience * longer) {
            ask_for_replay(now);
        }
    } else if (!has_joined_ && (live_->image() != nullptr || silent > kFirstPatience)) {
        ask_for_replay(now);
    } else if (has_joined_ && now - live_moved_ > kDoubtAfter && live_->has_overruns()) {
        is_doubted_ = true;
        ask_for_replay(now);
    }
}

void FeedReader::leave_live(Instant now) {
    ++counts_.left_behind;
    live_->renew(now);
    has_joined_ = is_doubted_ = false;
    moved_ = now;
    ask_for_replay(now);
}

void FeedReader::ask_for_replay(Instant now) {
    if (const auto begin = replay_->gone_from()) {
        error_.emplace(EndReason::kLogPurged, "no member has the log from position " + std::to_string(next_) +
                                                  " on any more: it begins at " + std::to_string(*begin) +
                                                  "; begin with a newer snapshot");
        return;
    }
    ++counts_.replays;
    replay_->ask(next_, now);
}

}  // namespace fulmar::sequencer
