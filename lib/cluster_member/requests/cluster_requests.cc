#include "cluster_member/requests/cluster_requests.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "cluster/snapshot_file.h"
#include "cluster/state_machine.h"
#include "cluster_member/health/health_watch.h"
#include "cluster_member/operators/operator_handler.h"
#include "cluster_member/snapshot_keeper.h"

namespace fulmar::cluster {
namespace {

constexpr std::size_t kDescribesMax = 256;
/// Of more snapshots, a description has the oldest and the newest ones.
constexpr std::size_t kDescribedSnapshotsMax = 512;

}  // namespace

ClusterRequests::ClusterRequests(const Parts& parts)
    : member_(parts), log_(parts.storage, parts.log), files_(parts.storage) {}

int ClusterRequests::poll(Instant now) {
    now_ = now;
    has_state_ = has_state_ || (member_.state.position() > 0 && !member_.snapshots.holds_state());
    int work = files_.poll(now) + (log_.is_idle() ? 0 : log_.poll(now, extent()));
    if (listing_ != nullptr) {
        listing_->poll();
        if (listing_->is_done()) {
            answer_listing();
            listing_.reset();
            describes_.clear();
            ++work;
        }
    }
    return work;
}

/// The first entries of a branch are held back until the state names their history.
LogChunks::Extent ClusterRequests::extent() const {
    return {std::min(member_.state.used_until(), member_.log.written()), member_.health.clock_ns(now_)};
}

bool ClusterRequests::on_visit(Visit& visit) {
    if (visit.schema_id() != VisitSchema::kId) {
        return false;
    }
    if (const auto read = sbe::Decoder<ReadLog>::decode(visit.request())) {
        if (admit(visit)) {
            read_log(visit, *read);
        }
    } else if (const auto part = sbe::Decoder<ReadSnapshot>::decode(visit.request())) {
        if (admit(visit)) {
            files_.serve(visit, snapshot_name(std::max<std::int64_t>(part->get<"position">(), 0)),
                part->get<"offset">(), part->get<"max">());
        }
    } else if (sbe::Decoder<Describe>::decode(visit.request()) && admit(visit)) {
        describe(visit);
    }
    return visit.is_taken();
}

bool ClusterRequests::admit(Visit& visit) const {
    if (!member_.options.allows_backups()) {
        visit.refuse(VisitFault::kRefused,
            name() +
                " gives out neither its log nor its snapshots: set `serve-backups = true` in the members' "
                "configuration");
    } else if (!has_state_) {
        visit.refuse(VisitFault::kAgain, name() + " is starting, and has applied nothing yet");
    }
    return !visit.is_taken();
}

void ClusterRequests::read_log(Visit& visit, const sbe::Decoder<ReadLog>& request) {
    const History& history = member_.state.history();
    const HistoryId wanted{request.get<"historyHigh">(), request.get<"historyLow">()};
    const bool has_leader = present_leader(member_.node) != raft::kNobody;
    if (wanted.is_set() && wanted != history.id()) {
        // A history that it does not know may begin in log that it has not applied yet.
        const bool is_sure =
            history.shared_until(wanted).has_value() ||
            (has_leader && history.id().is_set() &&
                member_.state.position() >= std::max(member_.node.commit(), member_.node.leader_commit()));
        return visit.refuse(is_sure ? VisitFault::kOtherHistory : VisitFault::kAgain,
            name() + " has the history " + to_string(history.id()) + ", and not " + to_string(wanted));
    }
    const LogChunks::Extent now = extent();
    if (!has_leader && request.get<"position">() >= now.commit) {
        return visit.refuse(
            VisitFault::kAgain, name() + " has no leader, so it does not know where the log ends");
    }
    if (request.get<"position">() >= now.commit && now.commit < member_.node.leader_commit() &&
        member_.health.health().standing == Standing::kCatchingUp) {
        return visit.refuse(VisitFault::kAgain, name() + " is catching up, and lacks the end of the log");
    }
    log_.serve(visit, request, now);
}

void ClusterRequests::describe(Visit& visit) {
    if (listing_ == nullptr) {
        listing_ = std::make_unique<archive::DirectoryListing>(member_.storage, "cannot list its directory");
    }
    if (describes_.size() == kDescribesMax) {
        return visit.refuse(VisitFault::kAgain, name() + " waits for its disk");
    }
    describes_.push_back(visit.defer());
}

void ClusterRequests::answer_listing() {
    if (const std::optional<Error>& error = listing_->error()) {
        for (VisitReply& reply : describes_) {
            reply.refuse(VisitFault::kAgain, name() + " " + error->message);
        }
        return;
    }
    const LogChunks::Extent now = extent();
    const LogOptions& log = member_.log.options();
    ClusterDescription description{.cluster_id = member_.options.cluster_id,
        .member_id = member_.options.id,
        .begin_position = member_.log.begin_position(),
        .commit_position = now.commit,
        .time_ns = now.time_ns,
        .stream_id = log.stream_id,
        .term_length = member_.log.shape().term_length,
        .mtu = log.mtu,
        .segment_length = member_.log.shape().segment_length,
        .is_sequencer = member_.options.layer.reads_log,
        .history = member_.state.history(),
        .services = member_.options.services};
    auto& all = description.snapshots;
    for (const port::DirectoryEntry& entry : listing_->entries()) {
        if (const auto position = snapshot_position(entry.name)) {
            all.push_back({*position, static_cast<std::int64_t>(entry.length)});
        }
    }
    std::ranges::sort(all, {}, &ClusterDescription::Snapshot::position);
    if (all.size() > kDescribedSnapshotsMax) {
        all.erase(all.begin() + kDescribedSnapshotsMax / 2, all.end() - kDescribedSnapshotsMax / 2);
    }
    std::vector<std::byte> buffer(kVisitBulkMessageMax);
    sbe::Encoder<Described> described(buffer);
    encode_description(description, described);
    const auto bytes = described.finish();
    for (VisitReply& reply : describes_) {
        if (bytes) {
            reply.answer(*bytes);
        } else {
            reply.refuse(VisitFault::kRefused, name() + " has more histories than a description takes");
        }
    }
}

}  // namespace fulmar::cluster
