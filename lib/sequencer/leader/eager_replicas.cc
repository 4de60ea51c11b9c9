#include "sequencer/leader/eager_replicas.h"

#include <algorithm>
#include <array>

#include "client/offer_again.h"
#include "cluster/state_machine.h"

namespace fulmar::sequencer {
namespace {

/// The window holds what a slow disk syncs at once. The log of a replica on another machine stays empty.
constexpr std::string_view kTailShape = "|term-length=1m|mtu=16k|sparse=true";

}  // namespace

void EagerReplicas::on_request(const sbe::Decoder<ReadsAhead>& request, std::uint64_t last_index) {
    if (client_ == nullptr) {
        return;
    }
    const cluster::SessionId session = request.get<"clusterSessionId">();
    const std::int32_t tail_id = request.get<"tail">();
    auto replica = std::ranges::find_if(
        replicas_, [&](const Replica& each) { return each.session == session || each.tail_id == tail_id; });
    if (replica == replicas_.end()) {
        tails_.clear();  // They point into replicas_.
        replica = replicas_.insert(replica, {.tail_id = tail_id});
        replica->session = session;
        maintain();
    }
    replica->session = session;
    replica->source = request.get<"source">();
    if (!replica->tail.is_asked()) {
        check(replica->tail.ask(
            *client_, tail_channel(replica->tail_id) + std::string(kTailShape), kTailStreamId));
    }
    const std::uint64_t handled = request.get<"handled">();
    replica->keeps_up = handled >= std::min(last_index, applied_.index() + 1);
    if (replica->awaited != 0 && (handled == 0 || handled >= replica->awaited)) {
        replica->awaited = 0;
        if (std::ranges::none_of(tails_, &Replica::awaited)) {
            (void)log_.release();
        }
    }
}

void EagerReplicas::maintain() {
    tails_.clear();
    std::erase_if(replicas_, [this](const Replica& each) {
        const bool has_left = sessions_.find(each.session) == nullptr;
        if (has_left && each.tail != nullptr) {
            each.tail->revoke();
        }
        return has_left;
    });
    for (Replica& replica : replicas_) {
        check(replica.tail.look());
        if (replica.tail != nullptr && replica.tail->is_connected()) {
            tails_.push_back(&replica);
        }
    }
}

void EagerReplicas::clear() {
    (void)log_.release();
    for (const Replica& replica : replicas_) {
        if (replica.tail != nullptr) {
            replica.tail->revoke();
        }
    }
    tails_.clear();
    replicas_.clear();
    run_begin_ = run_end_ = 0;
}

void EagerReplicas::check(const Status& status) const {
    // The driver may still be ending the same replica's tail of an earlier term.
    if (!status && status.error().code != ErrorCode::kResourceTemporarilyUnavailable &&
        sessions_.options().on_error) {
        sessions_.options().on_error({status.error().code,
            "an eager replica acts as an ordinary one for now: " + status.error().message});
    }
}

bool EagerReplicas::append(std::span<const std::byte> head, std::span<const std::byte> rest, SourceId from,
    std::uint64_t index, Instant now) {
    const std::int64_t after = log_.end_with_deferred();
    const std::int64_t run_begin = after == run_end_ ? run_begin_ : after;
    // A replica reads nothing ahead while it waits for the commit of another kind of entry.
    const bool may_begin_wait = !log_.has_deferred() && state_->position() >= run_begin &&
                                sessions_.options().durability != raft::Durability::kMemory;
    const auto is_awaited = [&](const Replica* each) {
        return may_begin_wait && each->keeps_up && each->source != from;
    };
    std::array<std::byte, sbe::encoded_length<TailEntry>> prefix;
    const std::array<std::span<const std::byte>, 3> copy{prefix, head, rest};
    const auto entry = std::span(copy).subspan(1);
    const bool defers = log_.has_deferred() || std::ranges::any_of(tails_, is_awaited);
    if (!(defers ? log_.defer_event(entry) : log_.append_event(entry))) {
        return false;
    }
    if (client::gathered_length(copy) > tails_.front()->tail->max_payload_length()) {
        return true;
    }
    run_begin_ = run_begin;
    run_end_ = log_.end_with_deferred();
    for (Replica* replica : tails_) {
        const bool awaits = log_.has_deferred() && is_awaited(replica);
        sbe::Encoder<TailEntry>(prefix)
            .set<"leadershipTerm">(log_.term())
            .set<"after">(after)
            .set<"position">(run_end_)
            .set<"isAwaited">(awaits ? 1 : 0);
        const bool is_sent = client::offer_again([&] { return replica->tail->offer(copy); }).is_ok();
        replica->keeps_up = replica->keeps_up && is_sent;
        if (may_begin_wait) {
            replica->awaited = awaits && is_sent ? index : 0;
        }
    }
    if (may_begin_wait) {
        release_at_ = std::ranges::any_of(tails_, &Replica::awaited) ? now + kAnswerTimeout : now;
    }
    return true;
}

int EagerReplicas::give_up() {
    for (Replica* replica : tails_) {
        replica->keeps_up = replica->keeps_up && replica->awaited == 0;
        replica->awaited = 0;
    }
    if (log_.release()) {
        return 1;
    }
    release_at_ = release_at_ + kAnswerTimeout;
    return 0;
}

bool EagerReplicas::are_only_messages_open() const {
    return run_end_ != 0 && log_.end_with_deferred() == run_end_ && state_->position() >= run_begin_;
}

bool EagerReplicas::reads_ahead(cluster::SessionId session) const {
    return std::ranges::any_of(tails_, [session](const Replica* each) { return each->session == session; });
}

}  // namespace fulmar::sequencer
