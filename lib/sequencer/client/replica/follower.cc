#include <algorithm>
#include <string>
#include <utility>

#include "base/assert.h"
#include "base/digest.h"
#include "base/looks.h"
#include "base/plant.h"
#include "client/inherited.h"
#include "client/shortage_state.h"
#include "sequencer/client/ends.h"
#include "sequencer/client/replica/follower_core.h"
#include "sequencer/order/keeping_schema.h"

namespace fulmar {

using sequencer::Ending;
using sequencer::ReplicaWriter;

void sequencer::FollowerServices::end(const Ending& ending) {
    FULMAR_SIM_ASSERT(ending.reason != EndReason::kNone, "every end has a reason");
    if (!error) {
        error = static_cast<const Error&>(ending);
        end_reason = ending.reason;
    }
}

void Follower::Core::add(std::string_view group, std::uint32_t version, Application& application) {
    FULMAR_ASSERT(!shared_.visitor, "applications are added before the first poll");
    hosted_.emplace_back(shared_, group, version, application);
}

void Follower::Core::prepare_checks(std::string_view group, std::uint32_t version, Application& fresh) {
    if (shared_.checker && shared_.options.checks_snapshots && !shared_.error) {
        if (const Status prepared = shared_.checker->prepare(std::string(group), version, fresh); !prepared) {
            shared_.end({EndReason::kInvalidOptions, prepared.error()});
        }
    }
}

const Follower::Core::Hosted* Follower::Core::find(std::string_view group) const {
    const auto found =
        std::ranges::find_if(hosted_, [&](const Hosted& each) { return each.replica().group() == group; });
    return found != hosted_.end() ? &*found : nullptr;
}

const Findings* Follower::Core::findings(std::string_view group) const {
    const Hosted* hosted = find(group);
    return hosted != nullptr ? hosted->findings() : nullptr;
}

std::string_view Follower::Core::origin(std::string_view group) const {
    const Hosted* hosted = find(group);
    return hosted != nullptr ? std::string_view(hosted->begun().origin) : "";
}

int Follower::Core::poll(Instant now) {
    if (shared_.error) {
        return 0;
    }
    if (!feed_) [[unlikely]] {
        return start(now);
    }
    int work = 0;
    if (now >= chores_at_) [[unlikely]] {
        work += do_chores(now);
    }
    // No message is applied while a snapshot is being taken.
    work += taker_->is_taking() || shared_.error ? 1 : read(now);
    return shared_.error ? work : work + write(now);
}

Instant Follower::Core::next_due(Instant now) const {
    const bool is_quiet = feed_ && (shared_.parked || (feed_->is_live() && is_current_)) &&
                          chores_at_ != Instant{} && !taker_->is_storing();
    Instant due = base::next_look(now, is_quiet);
    for (const Hosted& hosted : hosted_) {
        if (hosted.writer() != nullptr) {
            due = earlier(due, hosted.writer()->next_due(now));
        }
    }
    return due;
}

int Follower::Core::start(Instant now) {
    if (!shared_.visitor) {
        if (awaits_vote_ && !await_member(now)) {
            return 0;
        }
        prepare(now);
    }
    follow_member(now);
    // The leader hands over only to a writer, so a replica that awaits a switch must know its role already.
    shared_.writes = shared_.options.writes || (awaits_vote_ && shared_.member.votes());
    for (Hosted& hosted : hosted_) {
        hosted.poll_heartbeat(now, progress());
    }
    taker_->poll_store();
    if (shared_.error) {
        return 0;
    }
    if (loading_ == hosted_.end()) {
        open_feed(now);
        return 1;
    }
    const int work = load_next(now);
    if (!shared_.error) {
        wait_.on_round(shared_.client.now(), work == 0);
        watch_cluster();
    }
    return work;
}

bool Follower::Core::await_member(Instant now) {
    member_due_ = member_due_.value_or(now + shared_.options.sequencer.connect_timeout);
    shared_.member.poll(now, shared_.client);
    if (shared_.client.is_closed()) {
        shared_.end(sequencer::without_driver(shared_.client));
    } else if (!shared_.member.id() && now >= *member_due_) {
        shared_.end({EndReason::kInvalidOptions,
            "--standby-until-vote needs the driver of one member, and that in " + shared_.client.dir() +
                " has none or several: name a member's driver with --dir, or use --standby"});
    }
    return !shared_.error && shared_.member.id().has_value();
}

void Follower::Core::follow_member(Instant now) {
    sequencer::OwnMember& member = shared_.member;
    member.poll(now, shared_.client);
    shared_.visitor->known()->own_learner = member.is_learner() ? member.id().value_or(-1) : -1;
}

void Follower::Core::prepare(Instant now) {
    shared_.seed = base::digest(
        static_cast<std::uint64_t>(shared_.client.next_correlation_id()), static_cast<std::uint64_t>(now.ns));
    cluster_client::Visitor::Options visits{.members = shared_.options.sequencer.members,
        .channel = shared_.options.sequencer.channel,
        .credentials = shared_.options.sequencer.credentials};
    shared_.visitor.emplace(shared_.client, visits);
    attach_memory(visits);
    visits.is_bulk = true;
    visits.known = shared_.visitor->known();
    shared_.bulk_visitor.emplace(shared_.client, visits);
    progress_at_ = now + kProgressInterval;
    std::string name = shared_.options.replica;
    for (const Hosted& hosted : hosted_) {
        name = hosted.replica().group() + (name.empty() ? "" : "/" + name);
    }
    taker_.emplace(shared_, counters_.emplace(shared_.client, name));
    for (Hosted& hosted : hosted_) {
        hosted.prepare(*taker_);
    }
    loading_ = hosted_.begin();
}

void Follower::Core::attach_memory(const cluster_client::Visitor::Options& visits) {
    sequencer::HangWatch::Subject subject{{}, shared_.replica_name(), shared_.seed, visits};
    std::uint64_t key = base::digest(std::as_bytes(std::span(shared_.options.build)));
    bool has_heartbeats = false;
    for (const auto& replica : shared_.host.replicas()) {
        subject.applications.push_back(replica->group());
        key = base::digest(std::as_bytes(std::span(replica->group())),
            base::digest(replica->rules().versions().newest, key));
        has_heartbeats = has_heartbeats || sequencer::sends_heartbeats(shared_.options, replica->group());
    }
    if (shared_.memory && has_heartbeats && !shared_.options.canary) {
        if (const auto page = shared_.memory->attach(key, std::move(subject))) {
            shared_.page = *page;
            shared_.page->recover(shared_.memory->memory_kills());
        } else {
            shared_.report(page.error());
        }
    }
    for (std::size_t number = 0; const auto& replica : shared_.host.replicas()) {
        replica->guard().mark_in(shared_.page->mark(), shared_.page->exhausted(), number++);
    }
}

bool Follower::Core::parks_before(std::optional<std::span<const std::byte>> entry) {
    const auto stops = [&entry](Hosted& each) {
        return entry ? each.parking().stops_before(*entry) : each.parking().stops_before_live();
    };
    if (!shared_.parked && std::ranges::any_of(hosted_, stops)) {
        shared_.parked = {shared_.host.position(), shared_.host.index(), shared_.host.order().time_ns()};
        is_current_ = is_at_end_ = keeps_up_ = false;
        end_check_.reset();
    }
    return shared_.parked.has_value();
}

void Follower::Core::review_parking() {
    const auto waits = [](Hosted& each) { return each.parking().obstacle() && !each.replica().error(); };
    is_wary_ = std::ranges::any_of(hosted_, [](Hosted& each) { return each.parking().is_wary(); });
    if (!shared_.parked) {
        return;
    }
    wait_.reset();
    if (std::ranges::none_of(hosted_, waits)) {
        shared_.parked.reset();
        ask_for_end();  // It must read a skip's entry before it is live.
    }
}

int Follower::Core::load_next(Instant now) {
    if (taker_->is_storing()) {
        wait_.reset();  // The disk is slow, and not the cluster.
        return 0;
    }
    const int work = loading_->load(now, *taker_, wait_);
    if (loading_->state() == Hosted::State::kLoaded) {
        if (loading_ == hosted_.begin() || loading_->begun().trace.position < first_trace_.position) {
            first_trace_ = loading_->begun().trace;
        }
        FULMAR_ASSERT(
            first_trace_.position == shared_.host.position(), "the host begins where the feed does");
        ++loading_;
    } else if (loading_->state() == Hosted::State::kLoading && now >= progress_at_ &&
               shared_.options.on_progress) {
        progress_at_ = now + kProgressInterval;
        if (const std::string text = loading_->describe_load(); !text.empty()) {
            shared_.options.on_progress(text);
        }
    }
    return work;
}

void Follower::Core::open_feed(Instant now) {
    // The feed checks its trace again, because a long load may have passed since.
    feed_.emplace(shared_.client,
        sequencer::FeedReader::Options{.members = shared_.options.sequencer.members,
            .channel = shared_.options.sequencer.channel,
            .position = shared_.host.position(),
            .spares_leader = !shared_.writes,
            .prefers_leader = shared_.writes,
            .history = first_trace_.history,
            .term = first_trace_.term,
            .credentials = shared_.options.sequencer.credentials,
            .visitor = &*shared_.visitor},
        shared_.seed);
    if (shared_.options.is_eager && !shared_.options.canary && !hosted_.empty()) {
        tail_.emplace(shared_);
    }
    ask_for_end();
    std::ranges::for_each(hosted_, &Hosted::on_feed_opened);
    taker_->schedule(now);
    shared_.host.on_look([this](std::uint64_t index) { on_look(index); });
}

/// Outputs leave an unfinished entry only when it takes far longer than the leader has expected. If a later
/// message of it then ends the replica, no switch can begin before that entry (lib/decisions/0087).
void Follower::Core::on_look(std::uint64_t index) {
    constexpr Duration kLongEntry = milliseconds(100);
    const Instant now = shared_.client.now();
    shared_.host.turn().look(now);
    if (!shared_.host.turn().is_over() || index == shared_.host.index()) {
        return;
    }
    const bool sends = now - read_began_ >= kLongEntry && !shared_.ahead_of;
    for (Hosted& hosted : hosted_) {
        hosted.send_inside_entry(now, std::min(index, shared_.committed_index()),
            sends ? std::optional(feed_->trace().term) : std::nullopt);
    }
}

bool Follower::Core::awaits_release() const {
    return std::ranges::any_of(hosted_, &Hosted::awaits_release);
}

Follower::Core::Hosted::Progress Follower::Core::progress() const {
    return {.position = loading_ != hosted_.begin() ? shared_.committed_position() : -1,
        .is_live = is_live(),
        .is_held = feed_ && feed_->is_held() && !taker_->is_taking(),
        .read = feed_ ? feed_->trace() : sequencer::Trace{}};
}

int Follower::Core::do_chores(Instant now) {
    shared_.work.mark(shared_.host.index());
    follow_member(now);
    for (Hosted& hosted : hosted_) {
        hosted.poll_heartbeat(now, progress());
        if (hosted.state() == Hosted::State::kTakingOver && is_at_end_ && is_prepared_) {
            hosted.promote();
        } else if (awaits_vote_ && shared_.member.votes() && is_at_end_ && is_prepared_) {
            hosted.promote_for_vote();
        }
    }
    review_parking();
    int work = taker_->poll(now, feed_->trace());
    if (!taker_->is_taking()) {
        std::ranges::for_each(hosted_, &Hosted::learn_switches);
    }
    work += shared_.bulk_visitor->poll(now);
    if (const cluster_client::KnownMembers& known = *shared_.visitor->known();
        shared_.memory && std::exchange(members_changes_, known.changes) != known.changes) [[unlikely]] {
        shared_.memory->on_members(cluster_client::endpoints_text(known.members));
    }
    chores_at_ = taker_->is_taking() || taker_->is_uploading() ? Instant{} : now + kChoresInterval;
    return work;
}

int Follower::Core::read(Instant now) {
    FULMAR_SIM_ASSERT(!taker_->is_taking(), "no message is applied during a snapshot");
    Status applied = Done{};
    shared_.host.turn().begin(now);
    read_began_ = now;
    const int work = feed_->poll(
        now,
        [this, &applied](std::span<const std::byte> message, std::int64_t position) {
            if (shared_.ahead_of) [[unlikely]] {
                return tail_->confirm(message, position);
            }
            if (shared_.host.turn().is_over() && !FULMAR_PLANTED(kLongReplicaTurn)) [[unlikely]] {
                return false;
            }
            if (!is_prepared_ && !prepare_message()) [[unlikely]] {
                return false;
            }
            if (is_wary_ && parks_before(message)) [[unlikely]] {
                return false;
            }
            applied = shared_.host.apply(message, position);
            if (const auto header = sbe::read_header<sequencer::SequencerSchema>(message); !header)
                [[unlikely]] {
                on_unindexed(message);
            } else if (header->template_id == sequencer::Instruction::kId) [[unlikely]] {
                on_instruction(message);
            }
            return static_cast<bool>(applied);
        },
        kMessagesPerPoll);
    shared_.page->mark().clear();
    if (wait_.is_long() && has_connected_) [[unlikely]] {
        is_current_ = false;
        if (work > 0) {
            ask_for_end();  // The member that has ended the silence may be far behind.
        }
    }
    if (end_check_) [[unlikely]] {
        check_end(now, work == 0);
    }
    keeps_up_ = is_current_ && feed_->is_live() && work < kMessagesPerPoll;
    is_at_end_ = keeps_up_ && !shared_.host.turn().is_over();
    const Instant read_at = work > 0 ? shared_.client.now() : now;
    shared_.work.add(read_at - now);
    counters_->on_round(now, read_at, shared_.host.index(), is_at_end_);
    wait_.on_round(read_at, work == 0);
    if (!applied) {
        shared_.end(
            {shared_.host.has_missed_beginning() ? EndReason::kOtherHistory : EndReason::kLogUnreadable,
                applied.error()});
    } else if (feed_->error()) {
        shared_.end(explain(*feed_->error()));
    } else if (work > 0 && has_connected_) [[likely]] {
        wait_.reset();
    } else {
        watch_cluster();
    }
    if (keeps_up_ && is_prepared_ && !shared_.error && !(is_wary_ && parks_before(std::nullopt))) {
        shared_.host.on_live();
    }
    return tail_ && !shared_.error ? work + read_ahead(read_at) : work;
}

int Follower::Core::read_ahead(Instant now) {
    const bool may_apply = shared_.host.is_live() && is_current_ && is_prepared_ && !is_wary_ &&
                           !feed_->is_held() && std::ranges::all_of(hosted_, &Hosted::may_read_ahead);
    const int work = tail_->poll(now, feed_->trace().term, may_apply);
    shared_.work.add(work > 0 ? shared_.client.now() - now : Duration{});
    return work;
}

void Follower::Core::ask_for_end() {
    end_check_.emplace(*shared_.visitor);
    end_wait_ = {};
}

void Follower::Core::check_end(Instant now, bool is_idle) {
    if (end_check_->poll(now, *feed_) && shared_.max_length != 0) {
        end_check_.reset();
        is_current_ = true;
        return has_connected_ ? wait_.reset() : void();
    }
    // A replay that moves on is no wait.
    end_wait_.on_round(now, !end_check_->is_answered() || (is_idle && feed_->is_live()));
    if (has_connected_ && end_wait_.take_reminder()) {
        report_wait(end_wait_.waited(), "it has read up to index " + std::to_string(shared_.host.index()) +
                                            ", but " + end_check_->why_waiting());
        if (end_check_->is_answered()) {
            end_check_.emplace(*shared_.visitor);  // A restore may have cut that end off.
        }
    }
}

bool Follower::Core::prepare_message() {
    if (shared_.max_length == 0) {
        shared_.max_length = sequencer::max_length_in_log(feed_->term_length());
        std::ranges::for_each(hosted_, &Hosted::on_max_length);
    }
    const bool owes = taker_->owes_hand_over();
    is_prepared_ = !owes && std::ranges::none_of(hosted_, &Hosted::approaches_hand_over);
    return !owes;
}

void Follower::Core::watch_cluster() {
    const Duration timeout = shared_.options.sequencer.connect_timeout;
    const bool keeps_waiting = has_connected_ || shared_.options.waits_for_cluster;
    if (shared_.client.is_closed()) {
        shared_.end(sequencer::without_driver(shared_.client));
    } else if (!has_connected_ && shared_.max_length != 0 && unopened() == nullptr) {
        has_connected_ = true;
        wait_.reset();
    } else if (has_connected_ && shared_.host.index() == 0 && !end_check_ &&
               wait_.waited() >= sequencer::FeedTiming::kTick) {
        ask_for_end();  // an order has no ticks before its first writer
    } else if (!keeps_waiting && wait_.waited() >= timeout) {
        shared_.end({EndReason::kTimedOut,
            "gave up after " + std::to_string(timeout.ns / 1'000'000) + " ms: " + describe_wait()});
    } else if (keeps_waiting && wait_.take_reminder()) {
        report_wait(wait_.waited(), describe_wait());
    }
}

void Follower::Core::report_wait(Duration waited, const std::string& why) const {
    shared_.report({ErrorCode::kResourceTemporarilyUnavailable,
        "waiting for the cluster for " + std::to_string(waited.ns / 1'000'000'000) + " s: " + why});
}

const ReplicaWriter* Follower::Core::unopened() const {
    const auto found = std::ranges::find_if(hosted_,
        [](const Hosted& hosted) { return hosted.writer() != nullptr && !hosted.writer()->has_opened(); });
    return found != hosted_.end() ? found->writer() : nullptr;
}

std::string Follower::Core::describe_wait() const {
    if (std::string lack = client::own_lack_of_space(shared_.client.counters()); !lack.empty()) {
        return lack;
    }
    if (!feed_) {
        return loading_ != hosted_.end() ? loading_->describe_wait() : shared_.describe_missing("answer");
    }
    if (const ReplicaWriter* writer = unopened();
        writer != nullptr && shared_.max_length != 0 && !has_connected_) {
        return "the feed has arrived, but the replica is still waiting for " + std::string(writer->step()) +
               "; check that the cluster has a leader, and that each address has its member's id in " +
               shared_.options.sequencer.members;
    }
    return shared_.describe_missing("feed") +
           (feed_->driver_error().empty() ? "" : "; the driver reports: " + feed_->driver_error()) +
           (feed_->why_held().empty() ? "" : "; " + feed_->why_held());
}

void Follower::Core::on_instruction(std::span<const std::byte> message) {
    const auto instruction = sbe::Decoder<sequencer::Instruction>::decode(message);
    // Instructions from before this process joined are ignored. Its own options say how it starts.
    if (!instruction || !shared_.host.is_live() || shared_.options.canary) {
        return;
    }
    const std::string_view replica = instruction->data<"replica">();
    if (!replica.empty() && replica != shared_.options.replica) {
        return;
    }
    for (Hosted& hosted : hosted_) {
        if (hosted.replica().group() != instruction->data<"application">()) {
            continue;
        }
        if (instruction->get<"verb">() == sequencer::ControlVerb::kSnapshot) {
            hosted.request_snapshot();
            chores_at_ = {};
        } else if (instruction->get<"verb">() == sequencer::ControlVerb::kPromote &&
                   !shared_.options.replica.empty()) {
            // A follower without a name is an observer. It cannot be promoted, because it could not be told
            // from other observers.
            hosted.promote();
        }
    }
}

void Follower::Core::on_unindexed(std::span<const std::byte> entry) {
    const auto changed = sbe::Decoder<sequencer::RuleChanged>::decode(entry);
    const auto retired = sbe::Decoder<sequencer::Retired>::decode(entry);
    for (Hosted& hosted : hosted_) {
        if (changed && changed->get<"application">() == hosted.registration().application) {
            is_prepared_ = false;
            chores_at_ = {};
            hosted.on_rules_changed();
        } else if (retired && retired->data<"name">() == hosted.replica().group()) {
            hosted.on_retired();
        }
    }
}

int Follower::Core::write(Instant now) {
    int work = 0;
    bool is_any_left = hosted_.empty();
    std::uint64_t waiting = 0;
    for (Hosted& hosted : hosted_) {
        work += hosted.write(now, feed_->trace().term, keeps_up_ && !taker_->is_taking());
        waiting += hosted.state() == Hosted::State::kWriting ? hosted.replica().outbox().size() : 0;
        is_any_left = is_any_left || !hosted.replica().error();
    }
    counters_->set_waiting(waiting);
    if (ReplicaWriter* writer = tail_ ? hosted_.back().eager_writer() : nullptr) [[unlikely]] {
        tail_->report(now, *writer);
    }
    if (!is_any_left && !shared_.ahead_of) [[unlikely]] {
        end_with_applications();
    }
    return work;
}

void Follower::Core::end_with_applications() {
    if (std::ranges::none_of(hosted_, &Hosted::owes_final_report)) {
        shared_.end(hosted_.front().ending());
    }
}

Ending Follower::Core::explain(const Ending& of_feed) const {
    const auto is_served = [this](const Hosted& each) { return shared_.uses_members(each.registration()); };
    if (of_feed.reason != EndReason::kLogPurged || !std::ranges::any_of(hosted_, is_served)) {
        return of_feed;
    }
    // A replica that has read nothing would begin at the same place again, unless a newer snapshot has come.
    const auto has_newer = [this](const Hosted& hosted) {
        return hosted.registration().kept_until() > std::max(shared_.host.position(), hosted.offered_until());
    };
    if (shared_.host.position() > first_trace_.position || std::ranges::all_of(hosted_, has_newer)) {
        return {EndReason::kMustRestart,
            "the members have purged the log after index " + std::to_string(shared_.host.index()) +
                ", which this replica has not read; start it again, and it loads "
                "their newest snapshot"};
    }
    const auto has_passed_over = [this](const Hosted& hosted) {
        return hosted.offered_until() > shared_.host.position();
    };
    if (std::ranges::all_of(hosted_, has_passed_over)) {
        return {EndReason::kLogPurged,
            "the members have purged the log after index " + std::to_string(shared_.host.index()) +
                ", and this replica could use none of their later snapshots; start the members that are down and "
                "may have the files, run the version that has written them, or restore the cluster from its backup"};
    }
    const auto oldest =
        std::ranges::min_element(hosted_, {}, [](const Hosted& each) { return each.begun().trace.position; });
    return {EndReason::kLogPurged, of_feed.message + sequencer::advise_retiring(oldest->replica().group(),
                                                         shared_.options.sequencer.members)};
}

void Follower::Core::close() {
    if (feed_ && !shared_.error && shared_.has_folder() && !shared_.ahead_of) {
        taker_->finish(feed_->trace());
    }
    shared_.end({EndReason::kClosed, "the follower was closed"});
    taker_.reset();
    hosted_.clear();
    end_check_.reset();
    tail_.reset();
    feed_.reset();
    shared_.bulk_visitor.reset();
    shared_.visitor.reset();
    shared_.store.reset();
    shared_.page = &shared_.own_page;
    shared_.memory.reset();
}

Follower::Follower(std::unique_ptr<Core> core) : core_(std::move(core)) {}
Follower::~Follower() {
    client::leave_if_inherited(core_);
}

void Follower::add(std::string_view group, std::uint32_t version, Application& application) {
    core_->prepare_checks(group, version, application);
    core_->add(group, version, application);
}
int Follower::poll(Instant now) {
    return core_->poll(now);
}
Instant Follower::next_due(Instant now) const {
    return core_->next_due(now);
}
std::uint64_t Follower::index() const {
    return core_->index();
}
bool Follower::is_live() const {
    return core_->is_live() && !core_->awaits_release();
}
const std::optional<Error>& Follower::error() const {
    return core_->error();
}
EndReason Follower::end_reason() const {
    return core_->end_reason();
}
std::size_t Follower::max_length() const {
    return core_->max_length();
}
std::string_view Follower::origin(std::string_view group) const {
    return core_->origin(group);
}
const Findings* Follower::findings(std::string_view group) const {
    return core_->findings(group);
}
void Follower::close() {
    core_->close();
}

}  // namespace fulmar
