#include "sequencer/snapshots/copies.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/backoff.h"
#include "cluster_member/consensus_links.h"
#include "raft/node.h"

namespace fulmar::sequencer {
namespace {

using FetchState = cluster::FileFetch::State;

/// A transfer may stand still for so long. A large file is expensive to begin again, and disks stall.
constexpr Duration kCopyTimeout = seconds(10);
constexpr base::Backoff kCopyBackoff(milliseconds(20), seconds(2));
/// After a whole transfer in vain, or a failure of this member's disk.
constexpr base::Backoff kCopyErrorBackoff(milliseconds(250), seconds(30));
/// A snapshot that is missing for so long is an alarm.
constexpr Duration kLackingMax = seconds(20);

}  // namespace

Copies::Copies(
    const cluster::LayerPorts& member, KeptFiles& files, const Uploads& uploads, const PeerHoldings& peers)
    : member_(member),
      files_(files),
      uploads_(uploads),
      peers_(peers),
      server_(member.options, member.client, member.storage, kCopyStreamId, kCopyTimeout),
      fetch_(member.options, member.client, member.storage,
          {kCopyStreamId, unfinished_file_name("fetched"), kCopyTimeout, member.seed,
              [this](std::span<const std::byte> bytes) { checksum_.add(bytes); }}) {}

int Copies::poll(Instant now) {
    review_relays();
    const int work = server_.poll(now) + fetch_.poll(now);
    if (fetch_.error() && !std::exchange(has_told_error_, true) && member_.options.on_error) {
        member_.options.on_error(*fetch_.error());
    }
    if (fetch_.state() == FetchState::kReceiving && peers_.find(source_, now) == nullptr) {
        fetch_.cancel();
    } else if (fetch_.state() == FetchState::kFailed) {
        end_fetch(false, fetch_.failure(), now);
    } else if (fetch_.state() == FetchState::kWhole) {
        if (arrival_ == nullptr) {
            arrival_ = files_.take_in(fetch_.file_name(), fetched_, FileContent::of(checksum_));
        } else if (arrival_->is_done) {
            end_fetch(!arrival_->error, arrival_->error, now);
        }
    }
    return work;
}

void Copies::end_fetch(bool is_held, const std::optional<Error>& error, Instant now) {
    if (is_held) {
        attempts_.erase(SnapshotKey::of(fetched_));
    } else {
        note_failure(fetched_, error, now);
    }
    arrival_.reset();
    fetch_.reset();
}

Copies::Attempts& Copies::attempts_for(const KeptSnapshot& snapshot, Instant now) {
    return attempts_.try_emplace(SnapshotKey::of(snapshot), Attempts{.since = now}).first->second;
}

void Copies::note_failure(const KeptSnapshot& snapshot, const std::optional<Error>& error, Instant now) {
    Attempts& attempts = attempts_for(snapshot, now);
    attempts.next_at = now + (error ? kCopyErrorBackoff : kCopyBackoff).wait_after(attempts.failures++);
    attempts.lacks_room = error && error->code == ErrorCode::kStorageSpace;
    if (error && member_.options.on_error) {
        member_.options.on_error({error->code,
            "this member has not fetched " + snapshot.file_name() + ", and tries again: " + error->message});
    }
}

void Copies::fetch(std::span<const KeptSnapshot> wanted, std::int64_t room, Instant now) {
    if (fetch_.state() != FetchState::kIdle) {
        return;
    }
    std::erase_if(attempts_, [wanted](const auto& each) {
        return std::ranges::find(wanted, each.first, &SnapshotKey::of) == wanted.end();
    });
    for (const KeptSnapshot& snapshot : wanted) {
        if (files_.holding(snapshot) != KeptFiles::Holding::kMissing) {
            continue;
        }
        Attempts& attempts = attempts_for(snapshot, now);
        const raft::MemberId source = next_source(attempts, now);
        if (now < attempts.next_at || source == raft::kNobody) {
            continue;
        }
        if (snapshot.length > static_cast<std::uint64_t>(std::max<std::int64_t>(room, 0))) {
            note_failure(snapshot,
                Error{ErrorCode::kStorageSpace,
                    "its disk has no room for " + std::to_string(snapshot.length) + " bytes: make room"},
                now);
            continue;
        }
        attempts.source = source_ = source;
        attempts.lacks_room = false;
        fetched_ = snapshot;
        checksum_ = {};
        const std::int32_t session_id =
            fetch_.start(now, member_.links.patience_for(source), static_cast<std::int64_t>(snapshot.length));
        return member_.links.send<CopyRequest>(source, [&](auto& request) {
            put_snapshot(request, snapshot);
            request.template set<"sessionId">(session_id);
        });
    }
}

/// The leader comes first, because only it holds a new snapshot. Then each member has its turn.
raft::MemberId Copies::next_source(const Attempts& attempts, Instant now) const {
    const raft::MemberId leader = member_.consensus.leader();
    if (attempts.source == raft::kNobody && peers_.find(leader, now) != nullptr) {
        return leader;
    }
    const auto turn = [&](raft::MemberId id) { return std::pair(id <= attempts.source, id); };
    raft::MemberId next = raft::kNobody;
    for (const cluster::MemberAddress& other : member_.options.members) {
        if (peers_.find(other.id, now) != nullptr && (next == raft::kNobody || turn(other.id) < turn(next))) {
            next = other.id;
        }
    }
    return next;
}

bool Copies::lacks_room_for(const KeptSnapshot& snapshot) const {
    const auto found = attempts_.find(SnapshotKey::of(snapshot));
    return found != attempts_.end() && found->second.lacks_room;
}

bool Copies::has_long_lacked(const KeptSnapshot& snapshot, Instant now) const {
    const auto found = attempts_.find(SnapshotKey::of(snapshot));
    if (found == attempts_.end() || files_.holding(snapshot) != KeptFiles::Holding::kMissing) {
        return false;
    }
    // A transfer that is under way explains the delay only until every member has had its turn.
    const bool is_waiting = fetch_.received() > 0 && found->second.failures < member_.options.members.size();
    return now - found->second.since > kLackingMax && !is_waiting;
}

void Copies::on(raft::MemberId from, const sbe::Decoder<CopyRequest>& request, Instant now) {
    const KeptSnapshot snapshot = snapshot_of(request);
    const std::int32_t session_id = request.get<"sessionId">();
    const SnapshotKey key = SnapshotKey::of(snapshot);
    relays_.erase(from);
    if (files_.holds(snapshot)) {
        // A member that asks twice may have met damage, so the file is checked again.
        if (std::exchange(last_sent_[from], snapshot) == snapshot) {
            (void)files_.use(key, now);
        }
        server_.start(from, session_id, snapshot.file_name());
    } else if (const auto file = uploads_.arriving(key);
               file != nullptr && *uploads_.under_way(key) == snapshot && uploads_.may_relay(*file)) {
        relays_[from] = {session_id, file};
        server_.start(from, session_id, file->name, file);
    } else {
        refuse(from, session_id);
    }
}

void Copies::review_relays() {
    std::erase_if(relays_, [this](const auto& each) {
        const auto& [to, relay] = each;
        if (uploads_.may_relay(*relay.file)) {
            return false;
        }
        server_.stop(to);
        refuse(to, relay.session_id);
        return true;
    });
}

void Copies::refuse(raft::MemberId to, std::int32_t session_id) {
    member_.links.send<CopyRefusal>(
        to, [session_id](auto& refusal) { refusal.template set<"sessionId">(session_id); });
}

void Copies::on(raft::MemberId from, const sbe::Decoder<CopyRefusal>& refusal) {
    if (from == source_ && refusal.get<"sessionId">() == fetch_.session_id()) {
        fetch_.cancel();
    }
}

}  // namespace fulmar::sequencer
