#include <algorithm>
#include <string>
#include <utility>

#include "base/assert.h"
#include "base/looks.h"
#include "base/plant.h"
#include "client/inherited.h"
#include "cluster/end_schema.h"
#include "sequencer/client/ends.h"
#include "sequencer/client/follower_core.h"
#include "sequencer/order/keeping_schema.h"

namespace fulmar {

using sequencer::Ending;
using sequencer::Replica;
using sequencer::ReplicaWriter;

void Follower::Core::add(std::string_view group, std::uint32_t version, Application& application) {
    FULMAR_ASSERT(!visitor_, "applications are added before the first poll");
    auto rehearsal = options_.canary
                         ? std::make_unique<sequencer::Rehearsal>(host_, group, version, application)
                         : nullptr;
    Replica& replica = options_.canary ? rehearsal->replica() : host_.add(group, version, application);
    replica.report_to(options_.sequencer.on_error);
    hosted_.push_back({.replica = &replica, .rehearsal = std::move(rehearsal)});
}

const Findings* Follower::Core::findings(std::string_view group) const {
    const auto found =
        std::ranges::find_if(hosted_, [&](const Hosted& hosted) { return hosted.replica->group() == group; });
    return found != hosted_.end() && options_.canary ? &found->rehearsal->comparison().findings() : nullptr;
}

std::string_view Follower::Core::origin(std::string_view group) const {
    const auto found =
        std::ranges::find_if(hosted_, [&](const Hosted& hosted) { return hosted.replica->group() == group; });
    return found != hosted_.end() ? std::string_view(found->origin) : "";
}

void Follower::Core::start_writing(Hosted& hosted) {
    FULMAR_ASSERT(hosted.writer == nullptr, "a replica has one writer");
    hosted.beacon.reset();
    hosted.writer = std::make_unique<ReplicaWriter>(client_, options_, *hosted.replica, host_.order());
    hosted.writer->set_max_length(max_length_);
    if (hosted.registration.active) {
        hosted.writer->on_rules();
    }
    announce_stored(hosted);
    hosted.writer->follow_members(visitor_->known());
}

int Follower::Core::poll(Instant now) {
    if (error_) {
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
    work += taking_ || error_ ? 1 : read(now);
    return error_ ? work : work + write(now);
}

Instant Follower::Core::next_due(Instant now) const {
    const bool has_snapshot_work = chores_at_ == Instant{} || storing_;
    Instant due = base::next_look(now, feed_ && feed_->is_live() && is_current_ && !has_snapshot_work);
    for (const Hosted& hosted : hosted_) {
        if (hosted.writer != nullptr) {
            due = earlier(due, hosted.writer->next_due(now));
        }
    }
    return due;
}

int Follower::Core::do_chores(Instant now) {
    for (Hosted& hosted : hosted_) {
        attend(hosted, now);
        hosted.is_promoted =
            hosted.is_promoted || (hosted.switching.opens_late && is_at_end_ && is_prepared_);
    }
    const int work = step_snapshots(now) + bulk_visitor_->poll(now);
    const bool is_busy = taking_ || std::ranges::any_of(hosted_, [](const Hosted& hosted) {
        return hosted.upload != nullptr || hosted.switching.upload != nullptr;
    });
    chores_at_ = is_busy ? Instant{} : now + kChoresInterval;
    return work;
}

int Follower::Core::read(Instant now) {
    FULMAR_SIM_ASSERT(!taking_, "no message is applied during a snapshot");
    Status applied = Done{};
    const int work = feed_->poll(
        now,
        [this, &applied](std::span<const std::byte> message, std::int64_t position) {
            if (!is_prepared_ && !prepare_message()) [[unlikely]] {
                return false;
            }
            applied = host_.apply(message, position);
            if (const auto header = sbe::read_header<sequencer::SequencerSchema>(message); !header)
                [[unlikely]] {
                on_unindexed(message);
            } else if (header->template_id == sequencer::Instruction::kId) [[unlikely]] {
                on_instruction(message);
            }
            return static_cast<bool>(applied);
        },
        kMessagesPerPoll);
    if (wait_.is_long() && has_connected_) [[unlikely]] {
        is_current_ = false;
        if (work > 0) {
            ask_for_end();  // The member that has ended the silence may be far behind.
        }
    }
    if (end_check_) [[unlikely]] {
        check_end(now, work == 0);
    }
    is_at_end_ = is_current_ && feed_->is_live() && work < kMessagesPerPoll;
    const Instant read_at = work > 0 ? client_.now() : now;
    counters_->on_round(now, read_at, host_.index(), is_at_end_);
    wait_.on_round(read_at, work == 0);
    if (!applied) {
        end({host_.has_missed_beginning() ? EndReason::kOtherHistory : EndReason::kLogUnreadable,
            applied.error()});
    } else if (feed_->error()) {
        end(explain(*feed_->error()));
    } else if (work > 0 && has_connected_) [[likely]] {
        wait_.reset();
    } else {
        watch_cluster();
    }
    if (is_at_end_ && is_prepared_ && !error_) {
        host_.on_live();
    }
    return work;
}

void Follower::Core::ask_for_end() {
    end_check_.emplace(*visitor_);
    end_wait_ = {};
}

void Follower::Core::check_end(Instant now, bool is_idle) {
    if (end_check_->poll(now, *feed_) && max_length_ != 0) {
        if (!end_check_->is_confirmed() && !std::exchange(has_told_unconfirmed_, true)) {
            report({ErrorCode::kGeneric, std::string(cluster::kEndUnconfirmed)});
        }
        end_check_.reset();
        is_current_ = true;
        return has_connected_ ? wait_.reset() : void();
    }
    // A replay that moves on is no wait.
    end_wait_.on_round(now, !end_check_->is_answered() || (is_idle && feed_->is_live()));
    if (has_connected_ && end_wait_.take_reminder()) {
        report_wait(end_wait_.waited(), "it has read up to index " + std::to_string(host_.index()) +
                                            ", but " + end_check_->why_waiting());
        if (end_check_->is_answered()) {
            end_check_.emplace(*visitor_);  // A restore may have cut that end off.
        }
    }
}

bool Follower::Core::prepare_message() {
    if (max_length_ == 0) {
        learn_max_length();
    }
    is_prepared_ =
        std::ranges::none_of(hosted_, [this](const Hosted& hosted) { return owes_hand_over(hosted); });
    return is_prepared_;
}

void Follower::Core::learn_max_length() {
    max_length_ = sequencer::max_length_in_log(feed_->term_length());
    for (const Hosted& hosted : hosted_) {
        hosted.replica->set_max_length(max_length_);
        if (hosted.writer != nullptr) {
            hosted.writer->set_max_length(max_length_);
        }
    }
}

void Follower::Core::watch_cluster() {
    const Duration timeout = options_.sequencer.connect_timeout;
    const bool keeps_waiting = has_connected_ || options_.waits_for_cluster;
    if (client_.is_closed()) {
        end(sequencer::without_driver(client_));
    } else if (!has_connected_ && max_length_ != 0 && unopened() == nullptr) {
        has_connected_ = true;
        wait_.reset();
    } else if (has_connected_ && host_.index() == 0 && !end_check_ &&
               wait_.waited() >= sequencer::FeedTiming::kTick) {
        ask_for_end();  // an order has no ticks before its first writer
    } else if (!keeps_waiting && wait_.waited() >= timeout) {
        end({EndReason::kTimedOut,
            "gave up after " + std::to_string(timeout.ns / 1'000'000) + " ms: " + describe_wait()});
    } else if (keeps_waiting && wait_.take_reminder()) {
        report_wait(wait_.waited(), describe_wait());
    }
}

void Follower::Core::report_wait(Duration waited, const std::string& why) const {
    report({ErrorCode::kResourceTemporarilyUnavailable,
        "waiting for the cluster for " + std::to_string(waited.ns / 1'000'000'000) + " s: " + why});
}

const ReplicaWriter* Follower::Core::unopened() const {
    const auto found = std::ranges::find_if(hosted_,
        [](const Hosted& hosted) { return hosted.writer != nullptr && !hosted.writer->has_opened(); });
    return found != hosted_.end() ? found->writer.get() : nullptr;
}

std::string Follower::Core::describe_wait() const {
    if (!feed_) {
        return describe_start();
    }
    if (const ReplicaWriter* writer = unopened(); writer != nullptr && max_length_ != 0 && !has_connected_) {
        return "the feed has arrived, but the replica is still waiting for " + std::string(writer->step()) +
               "; check that the cluster has a leader, and that each address has its member's id in " +
               options_.sequencer.members;
    }
    return "no feed has arrived at " + options_.sequencer.channel + " from " + options_.sequencer.members +
           "; check that the members have a [sequencer] table and a leader, were not removed, and can reach that address" +
           (feed_->driver_error().empty() ? "" : "; the driver reports: " + feed_->driver_error()) +
           (feed_->why_held().empty() ? "" : "; " + feed_->why_held());
}

void Follower::Core::on_instruction(std::span<const std::byte> message) {
    const auto instruction = sbe::Decoder<sequencer::Instruction>::decode(message);
    // Instructions from before this process joined are ignored. Its own options say how it starts.
    if (!instruction || !host_.is_live() || options_.canary) {
        return;
    }
    const std::string_view replica = instruction->data<"replica">();
    if (!replica.empty() && replica != options_.replica) {
        return;
    }
    for (Hosted& hosted : hosted_) {
        if (hosted.replica->group() != instruction->data<"application">()) {
            continue;
        }
        if (instruction->get<"verb">() == sequencer::ControlVerb::kSnapshot) {
            hosted.is_store_due = true;
            chores_at_ = {};
        } else if (instruction->get<"verb">() == sequencer::ControlVerb::kPromote) {
            // A follower without a name is an observer. It cannot be promoted, because it could not be told
            // from other observers.
            hosted.is_promoted = !options_.replica.empty();
        }
    }
}

void Follower::Core::on_unindexed(std::span<const std::byte> entry) {
    const auto changed = sbe::Decoder<sequencer::RuleChanged>::decode(entry);
    const auto retired = sbe::Decoder<sequencer::Retired>::decode(entry);
    for (Hosted& hosted : hosted_) {
        if (changed && changed->get<"application">() == hosted.registration.application) {
            is_prepared_ = false;
            chores_at_ = {};
            if (hosted.writer != nullptr) {
                hosted.writer->on_rules();
            }
            if (hosted.attendant != nullptr) {
                hosted.attendant->hurry();
            }
        }
        if (retired && hosted.writer != nullptr && hosted.writer->is_halted() &&
            hosted.replica->group() == retired->data<"name">()) {
            hosted.replica->retire(host_.index());
        }
    }
}

int Follower::Core::write(Instant now) {
    int work = 0;
    bool is_any_left = hosted_.empty();
    std::uint64_t waiting = 0;
    for (Hosted& hosted : hosted_) {
        if (hosted.is_promoted && hosted.writer == nullptr && hosted.replica->may_write()) [[unlikely]] {
            start_writing(hosted);
        }
        if (hosted.writer != nullptr && hosted.writer->is_halted()) {
            hosted.replica->halt();
            hosted.writer.reset();
        }
        FULMAR_SIM_ASSERT(
            hosted.writer == nullptr || hosted.beacon == nullptr, "a replica that writes is no standby");
        report_stop(hosted);
        is_any_left = is_any_left || !hosted.replica->error();
        if (hosted.writer != nullptr) {
            waiting += hosted.replica->outbox().size();
            work += hosted.writer->poll(
                now, host_.index(), feed_->trace().term, is_at_end_ && host_.is_live() && !taking_);
            if (hosted.writer->error()) {
                end({hosted.writer->end_reason(), *hosted.writer->error()});
            }
        } else if (hosted.beacon != nullptr) {
            hosted.beacon->poll(now, host_.is_live() ? host_.index() : 0);
        }
    }
    counters_->set_waiting(waiting);
    if (!is_any_left) [[unlikely]] {
        end_with_applications();
    }
    return work;
}

void Follower::Core::end_with_applications() {
    if (std::ranges::none_of(hosted_, [this](const Hosted& hosted) { return has_last_words(hosted); })) {
        end(ending_of(hosted_.front()));
    }
}

void Follower::Core::report_stop(Hosted& hosted) {
    const Replica& replica = *hosted.replica;
    if (replica.may_write()) [[likely]] {
        return;
    }
    if (replica.error() && replica.error()->reason == EndReason::kMustRestart) {
        return end(*replica.error());
    }
    if (std::exchange(hosted.has_reported, true)) {
        return;
    }
    if (replica.error()) {
        // The failure of a single application is reported by error().
        return hosted_.size() > 1 ? report(ending_of(hosted)) : void();
    }
    std::string text = replica.divergence()->summary();
    if (has_folder()) {
        const auto path = snapshots_->keep(
            replica.group() + "-diverged-" + std::to_string(replica.divergence()->index) + ".txt",
            replica.divergence()->text());
        text += path ? "; both versions are in " + *path : "; " + path.error().message;
    }
    if (const std::uint32_t active = hosted.registration.active.value_or(replica.version());
        active != replica.version()) {
        text +=
            "; version " + std::to_string(active) +
            " is active, so if the change is meant, start this replica with --await-switch and run `fulmar sequencer switch`";
    }
    report({ErrorCode::kGeneric, text});
}

void Follower::Core::close() {
    if (feed_ && !error_ && has_folder()) {
        take_last_snapshots();
    }
    end({EndReason::kClosed, "the follower was closed"});
    start_.reset();
    taking_.reset();
    storing_.reset();
    hosted_.clear();
    end_check_.reset();
    feed_.reset();
    bulk_visitor_.reset();
    visitor_.reset();
    snapshots_.reset();
}

/// Only the first reason is kept.
void Follower::Core::end(const Ending& ending) {
    FULMAR_SIM_ASSERT(ending.reason != EndReason::kNone, "every end has a reason");
    if (!error_) {
        error_ = static_cast<const Error&>(ending);
        end_reason_ = ending.reason;
    }
}

void Follower::Core::report(const Error& error) const {
    if (options_.sequencer.on_error) {
        options_.sequencer.on_error(error);
    }
}

Follower::Follower(std::unique_ptr<Core> core) : core_(std::move(core)) {}
Follower::~Follower() {
    client::leave_if_inherited(core_);
}

void Follower::add(std::string_view group, std::uint32_t version, Application& application) {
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
    return core_->is_live();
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
