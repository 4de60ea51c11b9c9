// A follower's start: the leader says where each application begins, each gets its state, and the feed opens.
#include <algorithm>
#include <string>
#include <utility>

#include "base/digest.h"
#include "sequencer/client/follower_core.h"

namespace fulmar {

int Follower::Core::start(Instant now) {
    if (!visitor_) {
        prepare(now);
    }
    for (Hosted& hosted : hosted_) {
        attend(hosted, now);
    }
    if (storing_ && !snapshots_->is_busy()) {
        on_stored();
    }
    if (error_) {
        return 0;
    }
    if (started_ == hosted_.size()) {
        begin(now);
        return 1;
    }
    const int work = start_next(now);
    if (!error_) {
        wait_.on_round(client_.now(), work == 0);
        watch_cluster();
    }
    return work;
}

void Follower::Core::prepare(Instant now) {
    seed_ = base::digest(
        static_cast<std::uint64_t>(client_.next_correlation_id()), static_cast<std::uint64_t>(now.ns));
    cluster_client::Visitor::Options visits{.members = options_.sequencer.members,
        .channel = options_.sequencer.channel,
        .credentials = options_.sequencer.credentials};
    visitor_.emplace(client_, visits);
    visits.is_bulk = true;
    visits.known = visitor_->known();
    bulk_visitor_.emplace(client_, visits);
    progress_at_ = now + kProgressInterval;
    std::string name = options_.replica;
    for (Hosted& hosted : hosted_) {
        const std::string& group = hosted.replica->group();
        hosted.is_answered = !sequencer::attends(options_, group);
        if (hosted.is_answered ? has_folder() && group.size() > kSequencerNameMax
                               : !sequencer::has_valid_names(options_, group)) {
            end({group.empty() ? EndReason::kInvalidOptions : EndReason::kTooLong,
                "a source's name must have 1 to 255 characters, and a replica's name at most 255"});
        }
        name = group + (name.empty() ? "" : "/" + name);
        if (!hosted.is_answered) {
            hosted.attendant = std::make_unique<sequencer::Attendant>(*visitor_);
        }
    }
    counters_.emplace(client_, name);
}

int Follower::Core::start_next(Instant now) {
    Hosted& hosted = hosted_[started_];
    if (storing_) {
        wait_.reset();  // The disk is slow, and not the cluster.
        return 0;
    }
    if (const auto& failure = hosted.replica->error()) {
        fail_start(hosted, *failure);
        return 0;
    }
    if (!hosted.is_answered) {
        return 0;
    }
    if (!start_) {
        for (const sequencer::KeptSnapshot& kept : hosted.registration.kept) {
            hosted.offered_until = std::max(hosted.offered_until, kept.place.position);
        }
        start_.emplace(sequencer::ReplicaStart::Parts{options_, host_, *hosted.replica, hosted.registration,
            snapshots_.get(), *visitor_, *bulk_visitor_});
    }
    const std::uint64_t before = start_->bytes_done();
    const int work = start_->poll(now);
    if (start_->bytes_done() != before) {
        wait_.reset();
    }
    if (const auto& failure = start_->error()) {
        fail_start(hosted, *failure);
    } else if (start_->is_waiting()) {
        on_waiting(hosted);
    } else if (start_->is_done()) {
        on_started(hosted, start_->begun());
        start_.reset();
    } else if (now >= progress_at_ && options_.on_progress) {
        progress_at_ = now + kProgressInterval;
        if (const std::string progress = start_->progress(); !progress.empty()) {
            options_.on_progress(progress);
        }
    }
    return work;
}

void Follower::Core::fail_start(Hosted& hosted, const sequencer::Ending& why) {
    if (hosted.replica->is_taking_over() && hosted.switching.failed_in == 0) {
        fail_hand_over(hosted, why);
    }
    if (!has_last_words(hosted)) {
        end(why);
    }
}

void Follower::Core::on_started(Hosted& hosted, sequencer::ReplicaStart::Begun& begun) {
    hosted.switching.awaited.clear();
    if (started_++ == 0 || begun.trace.position < first_trace_.position) {
        first_trace_ = begun.trace;
    }
    FULMAR_ASSERT(first_trace_.position == host_.position(), "the host begins where the feed does");

    hosted.origin = std::move(begun.origin);
    hosted.unseen = begun.unseen;
    hosted.is_from_zero = begun.is_from_zero;
    if (options_.canary && begun.snapshot.index != 0) {
        // The outputs that wait in the snapshot are not this build's.
        hosted.rehearsal->comparison().begin_at(begun.snapshot.index + 1);
    }
    if (begun.fetched == nullptr) {
        hosted.stored = begun.snapshot;
    } else if (has_folder() && !hosted.replica->hand_over()) {
        store({&hosted, 1}, std::move(begun.fetched), begun.snapshot);
    }
}

void Follower::Core::begin(Instant now) {
    // The feed checks its trace again, because a long load may have passed since.
    feed_.emplace(client_,
        sequencer::FeedReader::Options{.members = options_.sequencer.members,
            .channel = options_.sequencer.channel,
            .position = host_.position(),
            .spares_leader = !options_.writes,
            .prefers_leader = options_.writes,
            .history = first_trace_.history,
            .term = first_trace_.term,
            .credentials = options_.sequencer.credentials,
            .visitor = &*visitor_},
        seed_);
    ask_for_end();
    for (Hosted& hosted : hosted_) {
        if (options_.writes && hosted.replica->is_taking_over()) {
            hosted.switching.opens_late = true;
        } else if (options_.writes) {
            start_writing(hosted);
        } else if (hosted.attendant != nullptr && !options_.replica.empty() && !options_.canary) {
            hosted.beacon = std::make_unique<sequencer::StandbyBeacon>(
                client_, options_, *hosted.replica, visitor_->known());
        }
    }
    // The jitter keeps replicas that start together from pausing for their snapshots together.
    snapshot_at_ = now + options_.snapshot_interval / 2 +
                   nanoseconds(static_cast<std::int64_t>(
                       seed_ % static_cast<std::uint64_t>(options_.snapshot_interval.ns)));
}

std::string Follower::Core::describe_start() const {
    std::string why;
    if (start_) {
        why = start_->why_waiting();
    } else if (started_ < hosted_.size() && hosted_[started_].attendant != nullptr) {
        why = hosted_[started_].attendant->why_waiting();
    }
    if (start_ && hosted_[started_].attendant != nullptr && !why.empty()) {
        return "the leader has answered, but '" + hosted_[started_].replica->group() +
               "' has no state yet: " + why;
    }
    return "no answer has arrived at " + options_.sequencer.channel + " from " + options_.sequencer.members +
           "; check that the members have a [sequencer] table and a leader, were not removed, and can reach that address" +
           (why.empty() ? "" : "; " + why);
}

}  // namespace fulmar
