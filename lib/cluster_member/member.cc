// One turn of a member.
#include "cluster_member/member.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "base/plant.h"

namespace fulmar::cluster {
namespace {

constexpr int kCompletionsMax = 256;
/// Applied in one turn, so that a long log holds up no heartbeat.
constexpr int kMessagesMax = 256;

/// While the log flows, the chores are done this often, and at least once in this many turns.
constexpr Duration kChoreInterval = microseconds(100);
constexpr int kTurnsBetweenChores = 256;

/// A member reports so many distinct errors in kErrorsPeriod, and then no more, as they may fill a disk.
constexpr std::size_t kDistinctErrorsMax = 1024;
constexpr Duration kErrorsPeriod = seconds(600);

/// What fails is tried again, and would fill a log with the same line. A trouble that lasts or comes back is
/// reported again in the next period.
MemberOptions telling_once(MemberOptions options, port::Clock& clock) {
    if (options.on_error) {
        options.on_error = [tell = std::move(options.on_error), &clock, told = std::set<std::string>(),
                               forget_at = Instant{}](const Error& error) mutable {
            if (const Instant now = clock.now(); now >= forget_at) {
                told.clear();
                forget_at = now + kErrorsPeriod;
            }
            if (told.size() < kDistinctErrorsMax && told.insert(error.message).second) {
                tell(error);
            }
        };
    }
    return options;
}

std::uint64_t seed_of(const Secret& draw) {
    return base::load_le<std::uint64_t>(draw.data(), 0);
}

raft::Options consensus_options(const MemberOptions& options, const raft::DiskId& disk) {
    return {.id = options.id,
        .disk = disk,
        .durability = options.durability,
        .election_timeout = options.election_timeout,
        .heartbeat_interval = options.heartbeat_interval};
}

}  // namespace

Member::Member(Init init, const Ports& ports, MemberOpening& opening)
    : options_(telling_once(std::move(init.options), *ports.clock)),
      client_(*ports.client),
      storage_(*ports.storage),
      now_(ports.clock->now()),
      vote_file_(opening.log().take_vote_file()),
      log_(opening.log().take_store()),
      node_(consensus_options(options_, opening.log().disk()), opening.log().promised(),
          opening.log().facts(), seed_of(init.draw), now_),
      links_(options_, client_, init.draw, now_),
      former_(options_, node_, links_),
      comparison_(options_, node_, links_),
      publisher_(options_, client_),
      follower_(options_, client_, links_, seed_of(init.draw)),
      catchup_(options_, client_, storage_),
      state_({}, std::move(init.services), *this),
      reader_(storage_, *log_, opening.log().facts().commit),
      snapshots_(
          {options_, client_, storage_, links_, node_, catchup_, *log_, state_}, opening, seed_of(init.draw)),
      health_({options_, *ports.clock, storage_, links_, node_, former_, state_, snapshots_}),
      connects_(options_, client_, appender_),
      sessions_(options_, client_, appender_),
      sequencer_(sessions_, appender_, state_.order()),
      ingress_(options_, client_, connects_, sessions_, appender_, sequencer_, state_.order()),
      membership_(options_, node_, appender_, opening.log().disk()),
      desk_(client_, {options_, links_, leadership_, appender_, state_, sequencer_}),
      counters_(options_, client_),
      health_counters_(options_, client_) {
    if (options_.is_sequencer) {
        feed_.emplace(options_, client_, storage_, *log_);
        feed_replays_.emplace(options_, client_, storage_, *log_);
        ingress_.set_replays(*feed_replays_);
    }
}

Member::~Member() = default;

bool Member::is_ready() const {
    return links_.is_open() && follower_.is_open() && ingress_.is_open() && desk_.is_open();
}

int Member::poll(Instant now) {
    now_ = now;
    if (error_) {
        return 0;
    }
    is_chore_turn_ = are_chores_due();
    if (!is_chore_turn_) {
        return move_messages();
    }
    if (leave_by_ && !has_left_) {
        leave();
    }
    int work = client_.poll(now);
    const int completions = storage_.poll(kCompletionsMax);
    if (has_left_) {
        // Its log takes no orders any more: it votes for nobody and follows nobody.
        work += completions + log_->poll(now);
        check_errors();
        return work;
    }
    work += poll_snapshots();
    if (snapshots_.is_installing()) {
        chores_at_ = now;
        return work;
    }
    comparison_.poll(now);
    watch_health();
    publisher_.poll(now);
    work += follower_.poll();
    follower_.discard_abandoned(node_.term(), *log_, now);
    const int moved = move_messages();
    work += do_chores();
    // Chores that found work go on in the next turn.
    chores_at_ = work > 0 ? now : now + kChoreInterval;
    turns_until_chores_ = kTurnsBetweenChores;
    return work + completions + moved;
}

/// Chores are what no message waits for while the log flows: timers, snapshots, replays, operators, counters.
bool Member::are_chores_due() {
    return now_ >= chores_at_ || --turns_until_chores_ == 0 || source_ == nullptr || leave_by_.has_value();
}

/// Takes each message as far as it can go now: into the log, through the consensus, and to its readers.
int Member::move_messages() {
    const int completions = is_chore_turn_ ? 0 : storage_.poll(kCompletionsMax);
    int work = completions + links_.receive(now_, *this);
    work += take_log(is_chore_turn_ || completions > 0);
    work += run_consensus();
    work += publish_feed();
    work += apply();
    return work + serve_clients();
}

int Member::do_chores() {
    int work = links_.maintain(now_) + attend_clients();
    if (node_.is_leader_late() && links_.probe_unreachable(node_.leader(), now_)) {
        node_.on_leader_unreachable();
    }
    if (feed_replays_) {
        work += feed_replays_->poll(now_, feed_limit());
    }
    if (node_.lacks_terms()) [[unlikely]] {
        if (const OlderTerms* older = catchup_.read_terms(*log_, node_.terms().first().base, now_)) {
            node_.on_older_terms(older->begin(), older->terms());
        }
    }
    membership_.watch(now_);
    work += catchup_.poll(now_) + desk_.poll(now_, *this);
    counters_.set({node_.role(), node_.term(), log_->written(), log_->durable(), node_.commit(),
        links_.counts().refused, ingress_.counts().refused, comparison_.differences().size()});
    counters_.set_progress(now_, node_, links_, state_.position());
    if (options_.is_sequencer && sequencer_monitor_.is_due(now_, leadership_.is_ours)) {
        sequencer_monitor_.renew(now_, {leadership_.is_ours, state_.is_suspended(), log_extent()});
    }
    check_errors();
    return work;
}

sequencer::LogExtent Member::log_extent() const {
    return {log_->begin_position(), log_->end(), snapshots_.log_allowed(), snapshots_.newest() >= 0};
}

void Member::watch_health() {
    if (health_.poll(now_)) {
        health_counters_.set(health(), health_.time().at(now_));
        snapshots_.set_disk_free(health().disk_free);
    }
}

/// What has come of the log goes to its files, and the consensus hears of it.
int Member::take_log(bool polls_files) {
    int work = 0;
    source_ = nullptr;
    if (is_order_open_) {
        answer_order();
    } else if (order_.kind == raft::Order::Kind::kLead) {
        source_ = publisher_.image();
    } else if (order_.kind == raft::Order::Kind::kFollow) {
        if (is_chore_turn_ && log_->is_busy()) {
            follower_.on_disk_busy();
        }
        source_ = follower_.source(log_->end(), now_);
    }
    if (source_ != nullptr) {
        work += log_->take(*source_);
    }
    if (polls_files || log_->is_urgent()) {
        work += log_->poll(now_);
    } else if (work == 0) {
        return 0;
    }
    if (const auto update = log_->update()) {
        node_.on_log(*update);
        health_counters_.sync_times().watch(update->end, update->durable, now_);
        if (!update->memberships.empty() && order_.kind == raft::Order::Kind::kLead) {
            publisher_.set_members(node_.membership());
        }
        ++work;
    }
    // SYNC(recording.position): release; the bytes below are in the files.
    written_->position.store(log_->written(), std::memory_order_release);
    return work;
}

int Member::run_consensus() {
    int work = 0;
    if (is_chore_turn_) {
        work += vote_file_->poll();
        if (vote_file_->durable() > state_durable_) {
            state_durable_ = vote_file_->durable();
            node_.on_state_durable(state_durable_);
            send_waiting();
        }
        node_.tick(now_);
    }
    while (node_.ready(ready_)) {
        act(ready_);
        ++work;
    }
    if (leadership_.is_ours) {
        health_counters_.commit_times().watch(node_.log_end(), node_.commit(), now_);
    }
    return work;
}

void Member::act(raft::Ready& ready) {
    if (ready.state) {
        vote_file_->keep(ready.state->number, ready.state->state);
    }
    for (raft::Message& message : ready.messages) {
        if (message.after.state <= state_durable_) {
            links_.send(message);
        } else {
            waiting_.push_back(std::move(message));
        }
    }
    for (const raft::ReadAnswer& answer : ready.reads) {
        if (ClientRead* read = ingress_.find_read(answer.id)) {
            read->position = answer.position;
            read->is_answered = true;
        }
    }
    if (ready.order) {
        obey(*ready.order);
    }
}

void Member::send_waiting() {
    std::erase_if(waiting_, [this](const raft::Message& message) {
        const bool may_go = message.after.state <= state_durable_;
        if (may_go) {
            links_.send(message);
        }
        return may_go;
    });
}

/// Readers of a sequencer follow the log as this member knows it to be committed.
std::int64_t Member::feed_limit() const {
    return FULMAR_PLANTED(kFeedBeyondCommit) ? log_->end() : node_.commit();
}

int Member::publish_feed() {
    if (!feed_ || (!is_chore_turn_ && feed_->read_until() >= feed_limit())) {
        return 0;
    }
    feed_->set_leader(node_.leader());
    return feed_->poll(now_, feed_limit(), source_);
}

/// The replicated state follows the commit position.
int Member::apply() {
    const std::int64_t limit =
        FULMAR_PLANTED(kApplyBeyondCommit) ? log_->end() : comparison_.apply_until(node_.commit());
    const auto apply_one = [this](std::span<const std::byte> message, std::int64_t position) {
        if (is_state_held_) {
            chores_at_ = now_;
            return false;
        }
        const Status applied = state_.apply(message, position);
        if (!applied) {
            fail(applied.error());
        }
        return applied.has_value();
    };
    const bool is_due = is_chore_turn_ || reader_.position() < limit;
    is_state_held_ = is_due && snapshots_.holds_state();
    const int work = is_due ? reader_.poll(now_, limit, source_, kMessagesMax, apply_one) : 0;
    comparison_.on_applied(state_.position(), state_.hash());
    if (source_ != nullptr && source_->position() < log_->written()) {
        log_->release(*source_, std::min(reader_.position(), feed_ ? feed_->read_until() : INT64_MAX));
    }
    return work;
}

void Member::close() {
    if (leave_by_) {
        return;
    }
    leave_by_ = now_ + options_.election_timeout * 2;
    for (const raft::Member& member : node_.membership().members) {
        if (member.id != options_.id && links_.is_connected(member.id) && !comparison_.is_apart(member.id) &&
            node_.transfer(member.id)) {
            break;
        }
    }
}

void Member::leave() {
    const bool leads = node_.role() == raft::Role::kLeader && node_.membership().voters() > 1;
    if (!leads || now_ >= *leave_by_) {
        appender_.close();
        publisher_.stop();
        log_->close();
        has_left_ = true;
    }
}

void Member::check_errors() {
    const std::array errors{&log_->error(), &vote_file_->error(), &links_.error(), &former_.error(),
        &follower_.error(), &publisher_.error(), &ingress_.error(), &reader_.error(), &desk_.error(),
        &snapshots_.error()};
    for (const std::optional<Error>* error : errors) {
        if (*error) {
            return fail(**error);
        }
    }
    if (feed_ && feed_->error()) {
        return fail(*feed_->error());
    }
    if (const auto error = client_.terminal_error()) {
        fail(*error);
    }
}

void Member::fail(const Error& error) {
    if (!error_) {
        error_ = error;
        appender_.close();
    }
}

void Member::on_consensus(const raft::Message& message) {
    if (!former_.hears(message.from, message.disk)) {
        return;
    }
    if (const auto* heartbeat = std::get_if<raft::Heartbeat>(&message.body)) {
        follower_.on_leader_end(message.term, heartbeat->log_end);
    }
    membership_.on_heard(message.from, message.disk);
    node_.step(message, now_);
}

void Member::on_catchup(raft::MemberId from, const sbe::Decoder<CatchupRequest>& request) {
    const std::int64_t position = request.get<"position">();
    const bool is_ours = leadership_.term == request.get<"term">() && node_.role() == raft::Role::kLeader;
    if (is_ours && position < log_->begin_position()) {
        links_.send<CatchupRefusal>(from, [this](auto& refusal) {
            refusal.template set<"term">(leadership_.term).template set<"position">(log_->begin_position());
        });
    }
    if (!is_ours || position < log_->begin_position() || position > log_->written() ||
        position % wire::kFrameAlignment != 0) {
        return;
    }
    catchup_.start(from, request.get<"sessionId">(), position,
        {log_->shape(), log_->recording_id(), log_->begin_position(), written_});
}

void Member::on_catchup(raft::MemberId from, const sbe::Decoder<CatchupStop>& stop) {
    catchup_.stop(from, stop.get<"sessionId">());
}

}  // namespace fulmar::cluster
