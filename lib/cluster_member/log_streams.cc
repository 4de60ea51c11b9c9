#include "cluster_member/log_streams.h"

#include <algorithm>

#include "base/plant.h"
#include "wire/frame.h"

namespace fulmar::cluster {

LogStreams::LogStreams(const Parts& parts, std::uint64_t seed)
    : links_(parts.links),
      node_(parts.node),
      log_(parts.log),
      publisher_(parts.options, parts.client),
      follower_(parts.options, parts.client, parts.links, seed),
      catchup_(parts.options, parts.client, parts.storage) {}

void LogStreams::execute(const raft::Order& order, std::int64_t published, Instant now) {
    using Kind = raft::Order::Kind;
    FULMAR_SIM_ASSERT(!is_order_open_, "the consensus gives an order only after the answer to the last one");
    const bool has_led = is_leading();
    order_ = order;
    switch (order.kind) {
        case Kind::kStop:
            is_order_open_ = true;
            if (node_.owes_tail() && log_.end() < published) {
                tail_end_ = published;
            } else {
                stop(has_led);
            }
            break;
        case Kind::kTruncate:
            is_order_open_ = true;
            log_.truncate(order.position);
            break;
        case Kind::kLead:
            FULMAR_SIM_ASSERT(order.position == log_.end(), "a leader publishes from the end of its log");
            log_.begin();
            publisher_.start(order.term, order.position, node_.membership());
            break;
        case Kind::kFollow:
            FULMAR_SIM_ASSERT(order.position == log_.end(), "a follower goes on from the end of its log");
            log_.begin();
            follower_.follow(order.term, order.leader, now);
            break;
        case Kind::kInstall: break;  // SnapshotKeeper carries this one out.
    }
}

void LogStreams::stop(bool has_led) {
    if (has_led) {
        publisher_.stop();
        catchup_.stop_all();
    }
    follower_.stop();
    log_.stop();
}

void LogStreams::finish_order() {
    if (tail_end_ != 0) {
        FULMAR_SIM_ASSERT(
            publisher_.is_started(), "a former leader keeps its stream until it has recorded the tail");
        if (log_.end() < tail_end_) {
            source_ = publisher_.image();
            return;
        }
        tail_end_ = 0;
        stop(true);
    }
    if (!log_.is_still()) {
        return;
    }
    FULMAR_SIM_ASSERT(log_.durable() == log_.end(), "an order is answered when all of the log is durable");
    const bool is_stop = order_.kind == raft::Order::Kind::kStop;
    if (const auto update = log_.update(); update && is_stop) {
        node_.on_log(*update);
    }
    is_order_open_ = false;
    if (is_stop) {
        node_.on_stopped(log_.end());
    } else {
        node_.on_truncated();
    }
}

int LogStreams::maintain(Instant now) {
    publisher_.poll(now);
    const int work = follower_.poll();
    follower_.discard_abandoned(node_.term(), log_, now);
    return work;
}

void LogStreams::watch_disk() {
    if (is_order_open_ || order_.kind != raft::Order::Kind::kFollow) {
        return;
    }
    // The image holds what is not committed yet, so a slow sync closes the window too.
    const bool awaits_sync =
        log_.options().durability != raft::Durability::kMemory && log_.durable() < log_.end();
    // So do the other members' syncs. Within the leader's term, the commit reaches this end without more log.
    const bool awaits_quorum = log_.end() - node_.commit() >= log_.shape().term_length / 16 &&
                               node_.terms().last_term() == node_.term() && !follower_.is_catching_up();
    if (awaits_sync || awaits_quorum || log_.is_busy()) {
        follower_.on_disk_busy();
    }
}

void LogStreams::read_older_terms(Instant now) {
    const std::optional<raft::TermEntry>& wanted = catchup_.terms_wanted_from();
    if (node_.lacks_terms() || wanted) [[unlikely]] {
        if (const OlderTerms* older = catchup_.read_terms(log_, node_.terms().first().base, now)) {
            node_.on_older_terms(older->begin(), older->terms());
        }
        if (wanted) {
            add_first_term(*wanted);
        }
    }
}

/// The files say where terms begin, but not which term wrote the bytes before the first of them. The head of
/// a snapshot says that.
void LogStreams::add_first_term(raft::TermEntry start) {
    const raft::TermEntry first = node_.terms().first();
    if (first.term > start.term && start.base >= log_.begin_position()) {
        if (!catchup_.has_read_terms_from(start.base)) {
            return;
        }
        // The next term may begin right at the snapshot. A follower refuses a position that is not aligned.
        const std::int64_t begin = std::min(start.base, first.base - wire::kFrameAlignment);
        node_.on_older_terms(begin, {{start.term, begin}, first});
    }
    catchup_.want_terms_from({});
}

void LogStreams::on_catchup(
    raft::MemberId from, const sbe::Decoder<CatchupRequest>& request, raft::Term term) {
    if (term != request.get<"term">() || node_.role() != raft::Role::kLeader) {
        return;
    }
    const std::int64_t position = request.get<"position">();
    if (position < log_.begin_position()) {
        links_.send<CatchupRefusal>(from, [&](auto& refusal) {
            refusal.template set<"term">(term).template set<"position">(log_.begin_position());
        });
    } else if (position <= log_.written() && position % wire::kFrameAlignment == 0) {
        catchup_.start(from, request.get<"sessionId">(), position,
            {log_.shape(), log_.recording_id(), log_.begin_position(), written_});
    }
}

}  // namespace fulmar::cluster
