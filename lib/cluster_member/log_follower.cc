#include "cluster_member/log_follower.h"

#include <algorithm>
#include <utility>

#include "base/plant.h"
#include "cluster_log/log_store.h"
#include "cluster_member/channels.h"
#include "fulmar/counters_reader.h"
#include "layout/counters.h"

namespace fulmar::cluster {
namespace {

/// A running leader repairs a loss in far less than this. If it does not, its stream has left us behind.
constexpr Duration kLivePatience = milliseconds(30);
/// The same when no packet is known to be missing. The leader then probably waits for a window.
constexpr Duration kUnprovenTimeout = milliseconds(500);
/// Of a catch-up, which waits for the leader's disk.
constexpr Duration kCatchupPatience = milliseconds(500);
/// A new catch-up begins with a full window, which overfills a thin line again.
constexpr Duration kLearnersPatience = seconds(3);
constexpr Duration kAskAgain = milliseconds(20);
/// Between two looks at what has come. A longer time in which we did not run says nothing about the leader.
constexpr Duration kLookMax = milliseconds(5);

/// The window of a distant follower may grow, since the leader waits only for a quorum. It also stays open
/// while the log waits for disks.
std::string with_open_window(const std::string& channel) {
    return channel + "|cc=cubic";
}

}  // namespace

LogFollower::LogFollower(
    const MemberOptions& options, Client& client, ConsensusLinks& links, std::uint64_t seed)
    : options_(options), client_(client), links_(links), draws_(seed, 31), live_(client), catchup_(client) {
    listen_live();
    for (const std::string& channel : own_channels(options, &MemberAddress::catchup)) {
        catchup_.listen_on(with_open_window(channel), options.log_stream_id, {});
    }
}

void LogFollower::listen_live() {
    if (!live_.is_listening()) {
        for (const std::string& channel : own_channels(options_, &MemberAddress::log)) {
            live_.listen_on(with_open_window(channel), options_.log_stream_id, {});
        }
    }
}

int LogFollower::poll() {
    return live_.open() + catchup_.open();
}

void LogFollower::follow(raft::Term term, raft::MemberId leader, Instant now) {
    FULMAR_SIM_ASSERT(
        leader_ == raft::kNobody && !is_catching_up(), "a follower stops before it follows another leader");
    FULMAR_SIM_ASSERT(leader != options_.id, "a member does not follow itself");
    term_ = term;
    leader_ = leader;
    leader_end_ = 0;
    read_from(0);
    end_seen_ = -1;
    looked_at_ = now;
    end_moved_ = watched_;
    listen_live();
}

void LogFollower::stop() {
    end_catchup();
    term_ = 0;
    leader_ = raft::kNobody;
    read_from(0);
}

void LogFollower::read_from(std::int64_t correlation_id) {
    if (reading_ != correlation_id && reading_ != 0) [[unlikely]] {
        left_at_[reading_] = end_seen_;
    }
    reading_ = correlation_id;
}

void LogFollower::discard(raft::Term term, const LogStore& log) {
    if (watched_ - end_moved_ < kLookMax) {
        overruns_ = overruns();
    }
    const std::int32_t oldest_needed = log_session_id(term_ == 0 ? term : term_);
    // Only the entries of images that are still there are put back.
    auto before = std::exchange(left_at_, {});
    const auto left_at = [&](const Image& image) {
        const auto kept = left_at_.insert(before.extract(image.correlation_id()));
        return kept.inserted ? kept.position->second : std::int64_t{0};
    };
    live_.for_each_image([&](Image& image) {
        const std::int64_t frame_at = left_at(image);
        if (image.session_id() < oldest_needed && !log.uses(image)) {
            discard_unread(image, frame_at);
        }
    });
    catchup_.for_each_image([&](Image& image) {
        const std::int64_t frame_at = left_at(image);
        const bool is_abandoned = image.session_id() != catchup_session_ && !log.uses(image);
        // The first request to stop may have been lost, and the leader would then go on for ever.
        if (is_abandoned && discard_unread(image, frame_at) && leader_ != raft::kNobody) {
            send_stop(image.session_id());
        }
    });
}

/// The live image, where it has the log from `end` on.
Image* LogFollower::join_live(std::int64_t end) {
    Image* image = live_.image_by_session_id(log_session_id(term_));
    if (image == nullptr || image->correlation_id() == reading_) {
        return image;
    }
    if (image->position() > end) {
        return nullptr;
    }
    read_from(image->correlation_id());
    end_moved_ = watched_;
    ++counts_.joins;
    end_catchup();
    return image;
}

Duration LogFollower::silence(std::int64_t end, Instant now) {
    FULMAR_SIM_ASSERT(end >= end_seen_, "the log only grows while one leader is followed");
    watched_ = watched_ + std::min(now - looked_at_, kLookMax);
    looked_at_ = now;
    if (end != end_seen_ || leader_end_ <= end) {
        end_seen_ = end;
        end_moved_ = watched_;
    }
    return watched_ - end_moved_;
}

std::int64_t LogFollower::overruns() const {
    return client_.counters().value(static_cast<std::int32_t>(layout::SystemCounter::kFlowControlOverRuns));
}

/// The driver has one count of overruns for all its streams.
bool LogFollower::has_missed_packets(const Image& live) {
    const CountersReader counters = client_.counters();
    if (evidence_.hwm_id == kNullCounterId) {
        const auto find = [&](std::int32_t type) {
            return counters.find(type, live.correlation_id()).value_or(kNullCounterId);
        };
        evidence_.hwm_id = find(layout::counter_type::kReceiverHwm);
        evidence_.position_id = find(layout::counter_type::kReceiverPosition);
    }
    return counters.value(evidence_.hwm_id) > counters.value(evidence_.position_id) ||
           overruns() != overruns_;
}

bool LogFollower::is_left_behind(const Image& live) {
    if (FULMAR_PLANTED(kLeavesSilentLeader)) {
        return watched_ - end_moved_ >= kLivePatience;
    }
    if (evidence_.since != end_moved_) {
        evidence_ = {.since = end_moved_, .until = watched_};
    }
    const Duration step = watched_ - std::exchange(evidence_.until, watched_);
    const Duration unheard = watched_ - heartbeat_at_;
    if (unheard > std::max(options_.heartbeat_interval, kLookMax)) {
        return false;
    }
    evidence_.leader_ran = evidence_.leader_ran + step;
    // However rare heartbeats are, the last one before a stall must not be enough.
    if (unheard <= kLivePatience / 2 && has_missed_packets(live)) {
        evidence_.missed = evidence_.missed + step;
    }
    return evidence_.missed >= kLivePatience || evidence_.leader_ran >= kUnprovenTimeout;
}

Image* LogFollower::source(std::int64_t end, Instant now) {
    if (term_ == 0) {
        return nullptr;
    }
    if (!live_.is_listening() && leader_end_ - end < options_.log_term_length / 4) {
        listen_live();
    }
    Image* live = join_live(end);
    const Duration silent = silence(end, now);
    if (live != nullptr) {
        if (silent < kLookMax || !is_left_behind(*live)) [[likely]] {
            return live;
        }
        ++counts_.left_behind;
        live_.close();
    }
    if (is_paused_) {
        end_catchup();
        read_from(0);
        return nullptr;
    }
    if (is_catching_up()) {
        Image* image = catchup_.image_by_session_id(catchup_session_);
        const Duration patience = (is_learner_ && image != nullptr ? kLearnersPatience : kCatchupPatience) +
                                  links_.patience_for(leader_);
        if (image != nullptr && !image->is_closed() && silent < patience) {
            read_from(image->correlation_id());
            return image;
        }
        // The leader's driver may still hold an ended replay's session id, so the next one needs another.
        const bool has_ended =
            (image != nullptr ? image->is_closed() : reading_ != 0) && now - catchup_asked_ > kAskAgain;
        if (silent < patience && !has_ended) {
            // Questions get lost.
            if (image == nullptr && now - catchup_asked_ > kAskAgain) {
                send_request(end, now);
            }
            return nullptr;
        }
        end_catchup();
    }
    // Nobody is asked for what may yet come live.
    live = live_.image_by_session_id(log_session_id(term_));
    if (silent > kLivePatience || (live != nullptr && live->position() > end)) {
        ask_for_catchup(end, now);
    }
    return nullptr;
}

void LogFollower::ask_for_catchup(std::int64_t end, Instant now) {
    FULMAR_SIM_ASSERT(!is_catching_up(), "a follower has one catch-up at a time");
    catchup_session_ = -1 - static_cast<std::int32_t>(draws_.below(0x7fff'fff0));
    end_moved_ = watched_;
    read_from(0);
    ++counts_.catchups;
    send_request(end, now);
}

void LogFollower::send_request(std::int64_t end, Instant now) {
    FULMAR_SIM_ASSERT(catchup_session_ < 0, "a catch-up's session id cannot be taken for a term's");
    catchup_asked_ = now;
    links_.send<CatchupRequest>(leader_, [&](auto& request) {
        request.template set<"term">(term_).template set<"position">(end).template set<"sessionId">(
            catchup_session_);
    });
}

void LogFollower::send_stop(std::int32_t session_id) {
    links_.send<CatchupStop>(leader_, [&](auto& stop) { stop.template set<"sessionId">(session_id); });
}

void LogFollower::end_catchup() {
    if (catchup_session_ != 0) {
        send_stop(catchup_session_);
        catchup_session_ = 0;
    }
}

}  // namespace fulmar::cluster
