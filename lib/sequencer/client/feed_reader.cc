#include "sequencer/client/feed_reader.h"

#include <algorithm>
#include <utility>

#include "base/plant.h"
#include "cluster/used_log.h"
#include "cluster_client/endpoints.h"
#include "cluster_client/ingress.h"
#include "config/text.h"
#include "connecting/links.h"
#include "sequencer/order/feed.h"

namespace fulmar::sequencer {
namespace {

constexpr std::size_t kFrameLengthMax = std::size_t{64} * 1024;
constexpr std::int32_t kSkippedAtOnce = 1 << 20;
constexpr std::int32_t kRequestTermLength = 64 * 1024;
/// An error about a purged position waits this long for a member to name its oldest index.
constexpr Duration kOldestTimeout = seconds(1);
constexpr Duration kFollowersDoubt = seconds(10);

/// A member's feed endpoint, derived from its ingress endpoint. Empty if the port is missing or too high.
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
    : client_(client),
      members_(options.members),
      channel_(options.channel),
      seed_(seed),
      spares_leader_(options.spares_leader),
      prefers_leader_(options.prefers_leader),
      own_visitor_(options.visitor != nullptr
                       ? nullptr
                       : std::make_unique<cluster_client::Visitor>(
                             client, cluster_client::Visitor::Options{.members = options.members,
                                         .channel = options.channel,
                                         .credentials = options.credentials})),
      visitor_(options.visitor != nullptr ? *options.visitor : *own_visitor_),
      guard_(visitor_, {options.history, options.term, options.position}, options.is_checked),
      position_(options.position),
      next_frame_(options.position) {
    message_.reserve(kFrameLengthMax);
    open(members_);
}

void FeedReader::open(const std::string& members) {
    shunned_ = visitor_.known()->survey.shunned();
    if (const Status opened = make_streams(members); !opened) {
        error_.emplace(EndReason::kInvalidOptions,
            Error{opened.error().code, "cannot follow the feed: " + opened.error().message});
    }
}

std::vector<cluster_client::MemberEndpoint> FeedReader::unshunned(
    const std::vector<cluster_client::MemberEndpoint>& members) const {
    std::vector<cluster_client::MemberEndpoint> left = members;
    std::erase_if(left, [this](const auto& each) { return visitor_.known()->survey.shuns(each.member_id); });
    return left.empty() ? members : left;
}

Status FeedReader::make_streams(const std::string& listed) {
    FULMAR_TRY(own, config::ChannelUri::parse(channel_));
    if (own.media() != config::Media::kUdp || own.is_spy() || !own.find("endpoint")) {
        return fail(ErrorCode::kInvalidChannel,
            "channel=" + channel_ +
                " must be aeron:udp?endpoint=host:port, an address that the members can reach");
    }
    own = connecting::to_members(client_, std::move(own));
    FULMAR_TRY(members, cluster_client::parse_endpoints(listed));
    members = unshunned(members);
    std::vector<FeedLive::Feed> feeds;
    for (const cluster_client::MemberEndpoint& member : members) {
        feeds.push_back({member.member_id, feed_endpoint(member.endpoint)});
        if (feeds.back().endpoint.empty()) {
            return fail(ErrorCode::kGeneric, "member " + member.endpoint +
                                                 " has no valid feed port, which is its own port plus " +
                                                 std::to_string(kFeedPortOffset));
        }
    }
    ClusterClientOptions to_members;
    to_members.ingress_endpoints = cluster_client::endpoints_text(members);
    to_members.term_length = kRequestTermLength;
    FULMAR_TRY(ingress, cluster_client::Ingress::create(client_, to_members));
    live_ = std::make_unique<FeedLive>(client_, own, feeds, seed_);
    replay_ = std::make_unique<FeedReplay>(client_, own, std::move(ingress), seed_++);
    replay_->log_in_with(visitor_);
    live_->set_pass(replay_->feed_pass());
    return Done{};
}

int FeedReader::poll(Instant now, const Handler& handler, int messages_max) {
    if (error_) {
        return 0;
    }
    if (!is_started_) {
        is_started_ = true;
        progress_at_ = live_progress_at_ = now;
    }
    live_->poll(now, next_frame_);
    const bool is_check_due = !has_joined_ || replay_->is_requested() || now >= check_at_;
    if (is_check_due) {
        check_at_ = now + FeedTiming::kCheckInterval;
        poll_visits(now);
        if (error_ || oldest_) [[unlikely]] {
            check_at_ = now;
            return 0;
        }
        if (const auto elapsed = replay_->poll(now)) [[unlikely]] {
            timing_.on_replay_started(*elapsed);
        }
        live_->set_pass(replay_->feed_pass());
    }
    is_refused_ = false;

    const std::int64_t before = next_frame_;
    int messages = read_live(now, handler, messages_max);
    if (is_overwritten_) [[unlikely]] {
        is_overwritten_ = false;
        leave_live(now);
    }
    if (replay_->is_requested() && !has_passed_cut_) {
        messages += read_replay(handler, messages_max - messages);
        if (messages > 0) {
            live_->poll(now, next_frame_);  // its image may have been freed while the handler ran
        }
    }
    if (next_frame_ != before || is_refused_) {
        progress_at_ = now;
        replay_->on_progress();
        live_->note_overruns();
        if (has_passed_cut_) [[unlikely]] {
            renew_streams(now);
        }
    }
    if (is_check_due) {
        check_timeouts(now);
    }
    FULMAR_SIM_ASSERT(next_frame_ >= before, "a reader never goes back");
    FULMAR_SIM_ASSERT(position_ <= next_frame_, "a delivered message ends at a frame that was read");
    FULMAR_SIM_ASSERT(position_ < next_frame_ || message_.empty(), "no fragment is kept between messages");
    FULMAR_SIM_ASSERT(messages <= std::max(messages_max, 0), "a poll keeps to its limit");
    return messages;
}

void FeedReader::poll_visits(Instant now) {
    (void)visitor_.poll(now);
    live_->keep_to(visitor_.known()->own_learner);
    live_->check_fallback(now);
    replay_->prefer(visitor_.known()->own_learner);
    if (shunned_ != visitor_.known()->survey.shunned()) [[unlikely]] {
        follow_survey();
    }
    const bool is_silent = now - progress_at_ > FeedTiming::kTick * 3 / 2;
    if (const cluster_client::KnownMembers& known = *visitor_.known(); news_.poll(now, is_silent))
        [[unlikely]] {
        follow_members(known.members);
    } else if (is_silent && known.members.empty() && known.others.size() > others_followed_) [[unlikely]] {
        // The list names only some of the members, and those are down. Leaders have named themselves.
        others_followed_ = known.others.size();
        if (const auto all = cluster_client::parse_endpoints(known.endpoints(members_))) {
            follow_members(*all);
        }
    }
    // The first fragments of a message may lie beyond a cut.
    guard_.poll(now, message_.empty() ? position_ : next_frame_);
    if (guard_.error()) {
        error_ = guard_.error();
    } else if (const std::string& conflict = visitor_.known()->survey.conflict(); !conflict.empty()) {
        error_.emplace(EndReason::kInvalidOptions, conflict);
    } else if (!replay_->refusal().empty()) {
        error_.emplace(EndReason::kAuthenticationRejected, std::string(replay_->refusal()));
    } else if (oldest_ && (oldest_->poll(now) || now - purged_at_ > kOldestTimeout)) {
        end_as_purged();
    }
}

/// The present streams may hold frames of a member that is shunned now.
void FeedReader::follow_survey() {
    const std::vector<cluster_client::MemberEndpoint>& known = visitor_.known()->members;
    replay_->stop();
    has_joined_ = is_probing_ = false;
    leader_mark_ = 0;
    others_followed_ = 0;
    open(known.empty() ? members_ : cluster_client::endpoints_text(known));
}

void FeedReader::follow_members(const std::vector<cluster_client::MemberEndpoint>& known) {
    const std::vector<cluster_client::MemberEndpoint> members = unshunned(known);
    std::vector<FeedLive::Feed> feeds;
    for (const cluster_client::MemberEndpoint& member : members) {
        if (std::string endpoint = feed_endpoint(member.endpoint); !endpoint.empty()) {
            feeds.push_back({member.member_id, std::move(endpoint)});
        }
    }
    if (!feeds.empty()) {
        live_->set_feeds(feeds);
    }
    replay_->learn(members);
}

void FeedReader::end_as_purged() {
    const Located& oldest = oldest_->result();
    const std::string begin =
        oldest.place.position > 0 && !oldest_->error()
            ? "the oldest index that is left is " + std::to_string(oldest.place.index + 1)
            : "it now starts at " + std::to_string(purged_until_);
    error_.emplace(EndReason::kLogPurged,
        "no member has the log from position " + std::to_string(next_frame_) + " any more: " + begin +
            "; begin with a newer snapshot, or look for older messages in the backup");
    oldest_.reset();
}

int FeedReader::read_live(Instant now, const Handler& handler, int messages_max) {
    Image* live = live_->image();
    constexpr std::int64_t kFrame = 256;
    const std::int64_t reached = FULMAR_PLANTED(kJoinsFrameLate) ? next_frame_ + kFrame : next_frame_;
    const bool has_joined = live != nullptr && live->position() <= reached;
    if (has_joined != has_joined_) {
        has_joined_ = has_joined;
        live_progress_at_ = joined_at_ = now;
        live_->note_overruns();
        if (has_joined) {
            ++counts_.joins;
            timing_.on_joined();
        }
    }
    if (!has_joined) {
        if (live != nullptr) {
            skip_ahead(*live);
        }
        return 0;
    }
    // The client frees no image of the subscription meanwhile, however long the handler takes.
    const client::ImageSet::PollScope scope(live_->subscription()->image_set());
    const std::int64_t before = live->position();
    const int messages = read(*live, live_->is_spying(), handler, messages_max);
    live_->forget_if_closed();
    if (live->position() != before || is_refused_) {
        live_progress_at_ = now;
        is_probing_ = false;
    }
    if (live->position() == next_frame_ && !is_probing_) {
        replay_->stop();  // everything from here on arrives live
    }
    return messages;
}

int FeedReader::read_replay(const Handler& handler, int messages_max) {
    Image* replay = replay_->image();
    if (replay == nullptr || replay->position() > next_frame_) {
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
        if (header.position() <= next_frame_) {
            return ControlledAction::kContinue;  // the other stream had it first
        }
        const bool is_end = header.is_end();
        const std::int64_t mark = header.reserved_value();
        const std::size_t gathered = message_.size();
        const bool is_begin = header.is_begin();
        std::span<const std::byte> message = payload;
        if (may_change || !is_begin || !is_end) {
            // The frame must not replace the collected fragments until it is known to be intact.
            message_.append_range(payload);
            message = std::span(message_).subspan(is_begin ? gathered : 0);
        }
        is_overwritten_ = may_change && !live_->is_intact(begin);
        const auto hand_out = [&] {
            if (!is_begin && gathered == 0 && !guard_.admits_fragment()) [[unlikely]] {
                return false;
            }
            try {
                return !is_end ||
                       (guard_.is_usual(message) ? handler(message, header.position())
                                                 : hand_out_unusual(message, header.position(), handler));
            } catch (...) {
                message_.resize(gathered);  // The frame comes again.
                throw;
            }
        };
        if (is_overwritten_ || !hand_out()) [[unlikely]] {
            is_refused_ = !is_overwritten_;
            message_.resize(gathered);
            return ControlledAction::kAbort;
        }
        next_frame_ = header.position();
        if (is_end) {
            position_ = next_frame_;
            message_.clear();
            ++messages;
        } else if (is_begin) {
            message_.erase(message_.begin(), message_.begin() + static_cast<std::ptrdiff_t>(gathered));
        }
        note_leader(mark);
        return messages == messages_max || has_passed_cut_ ? ControlledAction::kBreak
                                                           : ControlledAction::kContinue;
    };
    constexpr int kFragmentsMax = 4096;
    if (messages_max > 0) {
        (void)image.controlled_poll(on_fragment, kFragmentsMax);
    }
    if (image.position() > next_frame_ && image.position() != begin) [[unlikely]] {
        // The image has skipped padding. That counts only if the padding was not read from overwritten
        // memory.
        is_overwritten_ = may_change && !live_->is_intact(begin);
        next_frame_ = is_overwritten_ ? next_frame_ : image.position();
    }
    return messages;
}

bool FeedReader::hand_out_unusual(
    std::span<const std::byte> message, std::int64_t position, const Handler& handler) {
    if (!guard_.admits(message, position_) || !handler(message, position)) {
        return false;
    }
    const std::int64_t term = trace().term;
    guard_.on_taken(message);
    has_passed_cut_ = term != 0 && cluster::is_term_after_cut(term, trace().term);
    news_.on_entry(message, position);
    return true;
}

void FeedReader::note_leader(std::int64_t mark) {
    if (mark != leader_mark_ && mark > 0) [[unlikely]] {
        // Members of an earlier release leave the bit out, so during an upgrade it changes with each frame.
        if (leader_mark_ == (mark | kFollowersCommit)) {
            doubts_followers_until_ = progress_at_ + kFollowersDoubt;
        } else if (mark == (leader_mark_ | kFollowersCommit) && progress_at_ < doubts_followers_until_) {
            return;
        }
        leader_mark_ = mark;
        if (spares_leader_) {
            live_->spare(member_of_mark(mark));
        } else if (prefers_leader_ && (mark & kFollowersCommit) != 0) {
            live_->fall_back_on(member_of_mark(mark));
        } else if (prefers_leader_) {
            live_->prefer(member_of_mark(mark));
        }
    }
}

/// Drains a live image that starts after the reader's position. While the distance is large, live frames are
/// discarded. When it is small, they stay in the image until the replay reaches them.
void FeedReader::skip_ahead(Image& live) const {
    const std::int64_t held_max = live.term_length() / 8;
    while (live.position() - next_frame_ > held_max &&
           live.block_poll([](std::span<const std::byte>, const BlockInfo&) {}, kSkippedAtOnce) > 0) {
    }
}

void FeedReader::check_timeouts(Instant now) {
    const Duration silent = now - progress_at_;
    if (has_joined_ && now - joined_at_ > FeedTiming::kStableAfter) {
        gap_failures_ = 0;
    }
    if (has_joined_ && now - live_progress_at_ > timing_.gap(gap_failures_) &&
        (live_->has_gap_after(next_frame_) || progress_at_ > live_progress_at_ ||
            silent > FeedTiming::kSilenceMax)) {
        // The gap will not be repaired: the members are too far ahead, or gone.
        ++gap_failures_;
        return leave_live(now);
    }
    if (replay_->is_requested()) {
        if (replay_->has_failed() || is_replay_overdue(now)) {
            request_replay(now);
        } else if (live_->image() == nullptr && replay_->has_started() &&
                   now - replay_->waiting_since().value_or(now) > FeedTiming::kTick / 2) {
            live_->want_all();  // After a recovery, a minority of the reader's list may be the whole cluster.
        }
    } else if (!has_joined_ && (live_->image() != nullptr || silent > timing_.live_image())) {
        request_replay(now);
    } else if (has_joined_ && now - live_progress_at_ > timing_.probe() &&
               (is_behind_ || live_->has_overruns())) {
        is_probing_ = true;
        request_replay(now);
    }
}

bool FeedReader::is_replay_overdue(Instant now) const {
    const std::optional<Instant> since = replay_->waiting_since();
    if (!since) {
        return false;
    }
    const bool has_more = is_behind_ || (live_->image() != nullptr && !has_joined_);
    const Duration timeout = replay_->has_started() ? timing_.stall(has_more, replay_->attempts())
                                                    : timing_.answer(replay_->attempts());
    return now - std::max(progress_at_, *since) > timeout;
}

void FeedReader::leave_live(Instant now) {
    FULMAR_ASSERT(has_joined_, "only a joined image is abandoned");
    ++counts_.left_behind;
    FULMAR_ASSERT(counts_.left_behind <= counts_.joins, "each join is abandoned at most once");
    live_->resubscribe(now);
    has_joined_ = is_probing_ = false;
    progress_at_ = now;
    request_replay(now);
}

void FeedReader::renew_streams(Instant now) {
    has_passed_cut_ = has_joined_ = is_probing_ = false;
    live_->drop_images(now);
    replay_->stop();
    request_replay(now);
}

void FeedReader::request_replay(Instant now) {
    if (const auto begin = replay_->purged_until()) {
        purged_until_ = *begin;
        purged_at_ = now;
        oldest_.emplace(visitor_,
            Locator::Wanted{.by = LocateBy::kOldest, .needs_details = false, .needs_sources = false});
        return;
    }
    ++counts_.replays;
    replay_->request(next_frame_, now);
}

}  // namespace fulmar::sequencer
