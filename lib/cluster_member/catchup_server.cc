#include "cluster_member/catchup_server.h"

#include <algorithm>
#include <utility>

#include "base/plant.h"
#include "cluster_member/channels.h"
#include "cluster_member/peers.h"

namespace fulmar::cluster {
namespace {

/// A log that could not be read was perhaps purged meanwhile.
constexpr Duration kReadTermsAgain = seconds(1);
/// A follower reads nothing while its disk syncs.
constexpr Duration kFollowerTimeout = seconds(60);

}  // namespace

void CatchupServer::start(raft::MemberId follower, std::int32_t session_id, std::int64_t position, Log log) {
    FULMAR_SIM_ASSERT(position >= log.start_position, "a replay begins in log that is kept");
    const MemberAddress* address = options_.find(follower);
    if (address == nullptr) {
        return;
    }
    for (const Replay& other : replays_) {
        if (other.follower == follower) {
            if (other.session_id == session_id) {
                return;  // asked again
            }
            other.replay->stop();
        }
    }
    auto replay = std::make_unique<LogReplay>(client_, storage_, std::move(log), position, kFollowerTimeout);
    const Status opened = replay->open(
        catchup_channel(options_, address->catchup, session_id, position) + between_members(options_),
        options_.log_stream_id);
    if (!opened) {
        return report(follower, position, opened.error().message);
    }
    replays_.push_back({follower, session_id, std::move(replay)});
}

void CatchupServer::stop(raft::MemberId follower, std::int32_t session_id) {
    for (const Replay& replay : replays_) {
        if (replay.follower == follower && replay.session_id == session_id) {
            replay.replay->stop();
        }
    }
}

void CatchupServer::stop_all() {
    for (const Replay& replay : replays_) {
        replay.replay->stop();
    }
}

int CatchupServer::poll(Instant now) {
    int work = 0;
    for (const Replay& replay : replays_) {
        work += replay.replay->poll(now);
    }
    return work + static_cast<int>(std::erase_if(replays_, [this](const Replay& replay) {
        const bool is_over = replay.replay->is_over();
        if (is_over && !replay.replay->trouble().empty()) {
            report(replay.follower, replay.replay->begin_position(), replay.replay->trouble());
        }
        return is_over;
    }));
}

const OlderTerms* CatchupServer::read_terms(const LogStore& log, std::int64_t until, Instant now) {
    if (terms_ != nullptr && terms_->is_done()) {
        terms_.reset();  // it was taken
    }
    if (terms_ == nullptr) {
        if (now < read_terms_at_ || log.begin_position() >= std::min(until, terms_from_)) {
            return nullptr;
        }
        terms_ = std::make_unique<OlderTerms>(storage_, log, until);
        read_terms_at_ = now + kReadTermsAgain;
    }
    terms_->poll(now);
    if (terms_->is_done() && terms_->error() && options_.on_error) {
        options_.on_error(*terms_->error());
    }
    if (!terms_->is_done() || terms_->error()) {
        return nullptr;
    }
    terms_from_ = terms_->begin();
    return terms_.get();
}

void CatchupServer::report(raft::MemberId follower, std::int64_t position, const std::string& why) const {
    if (options_.on_error) {
        options_.on_error(
            {ErrorCode::kGeneric, "member " + std::to_string(follower) + " cannot catch up from position " +
                                      std::to_string(position) + ": " + why});
    }
}

}  // namespace fulmar::cluster
