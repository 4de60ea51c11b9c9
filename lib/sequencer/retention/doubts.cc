#include "sequencer/retention/doubts.h"

#include <algorithm>
#include <string>

#include "base/plant.h"
#include "sequencer/order/rebuild.h"
#include "sequencer/retention/wording.h"

namespace fulmar::sequencer {
namespace {

/// Returns the index at which the replica's own report or the log says that it has diverged, or 0.
std::uint64_t divergence_of(const SourceState* source, const ReplicaHeartbeat& replica) {
    if (replica.diverged_at != 0 || source == nullptr) {
        return replica.diverged_at;
    }
    const auto writer = std::ranges::find(source->writers, replica.replica, &Writer::replica);
    const Witness* witness =
        writer == source->writers.end() ? nullptr : source->dispute.find(writer->session);
    return witness == nullptr ? 0 : witness->at_index;
}

/// Returns the index of a hand-over whose vote the replica has tied or lost, or 0. It may end before it hears
/// that it has lost.
std::uint64_t dissent_of(
    const RetentionInputs& inputs, const ClaimedApplication& application, const ReplicaHeartbeat& replica) {
    const std::optional<StateVote>& vote = replica.build.vote;
    const auto has_beaten_it = [&](const KeptSnapshot& each) {
        const RuleChange* hand_over = vote ? inputs.hand_over_of(each) : nullptr;
        return hand_over != nullptr && vote->hand_over >= hand_over->position &&
               each.version == hand_over->outgoing() && each.state_hash != vote->state_hash;
    };
    const auto winner = std::ranges::find_if(application.snapshots, has_beaten_it);
    return winner != application.snapshots.end() ? winner->place.index : replica.build.tied_at;
}

/// A doubt ends when `continue` has sided with its replica, or when nobody can begin with its snapshot.
bool has_ended(const RetentionInputs& inputs, const ClaimedApplication& application, const Doubt& doubt) {
    const auto sides_with_it = [&doubt](const RuleChange& each) {
        return each.kind == ChangeKind::kAccepted && each.index >= doubt.shown_at &&
               each.revives() != doubt.is_outvoted;
    };
    const auto is_covered = [&doubt](const KeptSnapshot& each) { return doubt.covers(each); };
    return std::ranges::any_of(application.rules.changes(), sides_with_it) ||
           (doubt.index < inputs.claims.released().index &&
               std::ranges::none_of(application.snapshots, is_covered));
}

/// Whether a replica of this version can begin with one of the starts and reach the log's end.
bool has_start(const ClaimedApplication& application, const Stock& stock, std::uint32_t version) {
    return std::ranges::any_of(find_starts(application, stock), [&](const RebuildStart& each) {
        return application.rules.can_replay({version, version}, each.place.position);
    });
}

}  // namespace

void Doubts::on_sent(const KeptSnapshot& snapshot, const ReplicaHeartbeat& replica) {
    if (std::ranges::count(senders_, snapshot, &Sender::snapshot) > 0) {
        return;
    }
    if (senders_.size() == kSendersMax) {
        senders_.erase(senders_.begin());
    }
    senders_.push_back({snapshot, replica.instance, replica.replica});
}

void Doubts::clear() {
    senders_.clear();
    doubts_.clear();
}

void Doubts::review(const RetentionInputs& inputs, const ClaimedApplication& application) {
    std::erase_if(doubts_, [&](const KnownDoubt& each) {
        return each.application == application.id ? has_ended(inputs, application, each.doubt)
                                                  : inputs.claims.find(each.application) == nullptr;
    });
    const SourceState* source = inputs.source_of(application);
    const bool is_disputed = source != nullptr && source->dispute.verdict() == Dispute::Verdict::kOutnumbered;
    const auto outvoted =
        is_disputed ? outvoted_writers(inputs, application) : std::vector<const RegisteredReplica*>();
    for (const RegisteredReplica& replica : inputs.replicas.of(application.id)) {
        for (const Doubt& repeated : replica.said.build.doubts) {
            add(inputs, application, repeated);
        }
        const bool is_outvoted = std::ranges::count(outvoted, &replica) > 0;
        // The log knows a replica by its name, which an earlier process may have had too.
        const bool is_latest = inputs.replicas.find(application.id, replica.said.replica) == &replica;
        const std::uint64_t diverged_at = is_outvoted
                                              ? source->dispute.witnesses().front().at_index
                                              : divergence_of(is_latest ? source : nullptr, replica.said);
        if (const std::uint64_t shown_at =
                diverged_at != 0 ? diverged_at : dissent_of(inputs, application, replica.said)) {
            for (const Doubt& each : unagreed(inputs, application, replica.said)) {
                add(inputs, application, {each.index, each.state_hash, shown_at, is_outvoted});
            }
        }
    }
}

std::vector<Doubt> Doubts::unagreed(const RetentionInputs& inputs, const ClaimedApplication& application,
    const ReplicaHeartbeat& replica) const {
    std::vector<Doubt> found = replica.build.unagreed;
    // A replica of an older build lists none, and names only its last one.
    const auto note = [&](const KeptSnapshot& snapshot) {
        if (snapshot.place.index >= replica.build.doubted_from) {
            found.push_back({snapshot.place.index, snapshot.state_hash});
        }
    };
    if (const KeptSnapshot* last = application.find_snapshot(replica.version, replica.build.last_kept)) {
        note(*last);
    }
    // It may have restarted from its own snapshot. If no replica is sound, the operator judges that one.
    // One that has just ended still seems sound, so it must have been heard since this one began.
    const RegisteredReplica* own = inputs.replicas.find(application.id, replica.replica);
    const Instant since = own != nullptr ? own->taking_since : Instant{};
    const bool has_sound = std::ranges::any_of(inputs.replicas.of(application.id),
        [&](const RegisteredReplica& each) { return each.is_sound(inputs.now) && each.heard >= since; });
    for (const Sender& sender : senders_) {
        const bool is_its_start = has_sound && sender.replica == replica.replica &&
                                  sender.snapshot.place.index == replica.build.begun_at;
        if ((sender.instance == replica.instance || is_its_start) &&
            std::ranges::count(application.snapshots, sender.snapshot) > 0) {
            note(sender.snapshot);
        }
    }
    return found;
}

void Doubts::add(const RetentionInputs& inputs, const ClaimedApplication& application, const Doubt& doubt) {
    const auto is_known = [&](const KnownDoubt& each) {
        return each.application == application.id && each.doubt == doubt;
    };
    if (std::ranges::any_of(doubts_, is_known) || has_ended(inputs, application, doubt) ||
        FULMAR_PLANTED(kDivergedKept) || (FULMAR_PLANTED(kEarlierTrusted) && doubt.index < doubt.shown_at)) {
        return;
    }
    doubts_.push_back({application.id, doubt, inputs.now});
    const auto count = std::ranges::count(doubts_, application.id, &KnownDoubt::application);
    if (static_cast<std::size_t>(count) > kDoubtsMax) {
        // The snapshot with the lowest index is the least likely to be loaded.
        doubts_.erase(std::ranges::min_element(doubts_, {}, [&](const KnownDoubt& each) {
            return each.application == application.id ? each.doubt.index : UINT64_MAX;
        }));
    }
}

bool is_to_withdraw(
    const RetentionInputs& inputs, const ClaimedApplication& application, const KeptSnapshot& snapshot) {
    if (inputs.doubt_of(snapshot) == nullptr) {
        return false;
    }
    const auto is_trusted = [&](const KeptSnapshot& each) {
        return each.version == snapshot.version && !inputs.is_lost(each) && inputs.doubt_of(each) == nullptr;
    };
    const Stock trusted{.log_begin = inputs.safe_from(), .holds = is_trusted};
    // Going back, or a restore to before the last switch, would begin with the former version.
    const std::optional<RuleChange> undoing = undoing_of(application.rules);
    return has_start(application, trusted, snapshot.version) ||
           (undoing && undoing->to == snapshot.version &&
               start_after(*undoing, application, trusted, {snapshot.version, snapshot.version}));
}

std::optional<KeptSnapshot> doubted_start(
    const RetentionInputs& inputs, const ClaimedApplication& application, std::uint32_t version) {
    if (inputs.doubts.empty()) {
        return std::nullopt;
    }
    const auto is_offered = [&](const KeptSnapshot& each) {
        return !inputs.is_lost(each) && !is_to_withdraw(inputs, application, each);
    };
    const std::optional<RebuildStart> start =
        best_start(find_starts(application, {.log_begin = inputs.begin, .holds = is_offered}), version);
    return start && start->snapshot && inputs.doubt_of(*start->snapshot) != nullptr ? start->snapshot
                                                                                    : std::nullopt;
}

std::vector<KeptSnapshot> uncompared_starts(
    const RetentionInputs& inputs, const ClaimedApplication& application, const ReplicaHeartbeat& starting) {
    const std::span<const RegisteredReplica> replicas = inputs.replicas.of(application.id);
    // A replica that fails at an event may need a snapshot to get past it.
    const auto has_fault = [](const RegisteredReplica& each) {
        return each.said.build.threw_at != 0 || each.said.build.parked;
    };
    if (starting.is_live || starting.version != application.active_version() ||
        application.rules.hand_over() != nullptr || std::ranges::any_of(replicas, has_fault)) {
        return {};
    }
    // A writer that has ended stays present for a while.
    const auto is_running = [&, source = inputs.source_of(application)](const RegisteredReplica& each) {
        return each.is_sound(inputs.now) && source != nullptr &&
               (each.said.role != ReplicaRole::kWriter ||
                   std::ranges::count(source->writers, each.said.replica, &Writer::replica) > 0);
    };
    // Another running replica has agreed since, or is comparing the snapshot just now.
    const auto is_compared = [&](const RegisteredReplica& taker, const Place& place) {
        const bool is_new = inputs.order.time_ns() - place.time_ns < seconds(5).ns;
        return std::ranges::any_of(replicas, [&](const RegisteredReplica& other) {
            return &other != &taker && is_running(other) &&
                   (is_new || other.said.build.doubted_from > place.index);
        });
    };
    std::vector<KeptSnapshot> found;
    for (const RegisteredReplica& replica : replicas) {
        // One that has never agreed with another may be the application's first, and its snapshot the usual
        // way to add more.
        if (!is_running(replica) || replica.said.build.doubted_from <= 1 ||
            replica.said.replica == starting.replica) {
            continue;
        }
        for (const Doubt& each : replica.said.build.unagreed) {
            const KeptSnapshot* kept = application.find_snapshot(starting.version, each.index);
            if (kept != nullptr && each.covers(*kept) && each.index > starting.build.begun_at &&
                !is_compared(replica, kept->place)) {
                found.push_back(*kept);
            }
        }
    }
    const auto is_trusted = [&](const KeptSnapshot& each) {
        return each.version == starting.version && !inputs.is_lost(each) &&
               inputs.doubt_of(each) == nullptr && std::ranges::count(found, each) == 0;
    };
    if (!has_start(application, {.log_begin = inputs.safe_from(), .holds = is_trusted}, starting.version)) {
        found.clear();
    }
    return found;
}

std::vector<const RegisteredReplica*> outvoted_writers(
    const RetentionInputs& inputs, const ClaimedApplication& application) {
    const SourceState* source = inputs.source_of(application);
    if (source == nullptr || source->dispute.verdict() != Dispute::Verdict::kOutnumbered) {
        return {};
    }
    std::vector<const RegisteredReplica*> agreeing;
    std::size_t against = 0;
    std::uint64_t latest_start = 0;
    for (const Writer& writer : source->writers) {
        const RegisteredReplica* replica = inputs.replicas.find(application.id, writer.replica);
        if (replica == nullptr) {
            return {};
        }
        if (const Witness* witness = source->dispute.find(writer.session)) {
            const Witness& first = source->dispute.witnesses().front();
            if (witness->at_index != first.at_index || witness->own_digest != first.own_digest) {
                return {};
            }
            ++against;
            latest_start = std::max(latest_start, replica->said.build.begun_at);
        } else if (replica->is_sound(inputs.now)) {
            agreeing.push_back(replica);
        }
    }
    // Replicas that have loaded one wrong snapshot agree with each other too. So each must have begun with a
    // state that the outvoted ones have had.
    const auto shares_start = [latest_start](const RegisteredReplica* each) {
        const BuildReport& build = each->said.build;
        return latest_start <= build.begun_at || latest_start < build.doubted_from;
    };
    return against > agreeing.size() && std::ranges::all_of(agreeing, shares_start)
               ? agreeing
               : std::vector<const RegisteredReplica*>();
}

std::string tied_replicas(const RetentionInputs& inputs, const ClaimedApplication& application) {
    std::string names;
    for (const RegisteredReplica& each : inputs.replicas.of(application.id)) {
        if (each.said.build.tied_at != 0 && each.is_sound(inputs.now) &&
            each.said.version == application.active_version() &&
            inputs.replicas.find(application.id, each.said.replica) == &each) {
            names += (names.empty() ? "" : " and ") + quote(each.said.replica);
        }
    }
    return names;
}

std::optional<health::Trouble> explain_hold(
    const RetentionInputs& inputs, const ClaimedApplication& application) {
    std::string outvoted;
    for (const RegisteredReplica* each : outvoted_writers(inputs, application)) {
        outvoted += (outvoted.empty() ? "" : " and ") + quote(each->said.replica);
    }
    const bool is_doubted = doubted_start(inputs, application, application.active_version()).has_value();
    if (outvoted.empty() && !is_doubted) {
        return std::nullopt;
    }
    return health::Trouble{health::Kind::kHeld, application.name}
        .with("outvoted", outvoted)
        .when("doubted", is_doubted)
        .when("optional", application.rules.is_optional());
}

}  // namespace fulmar::sequencer
