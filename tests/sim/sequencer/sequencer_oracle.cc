#include "tests/sim/sequencer/sequencer_oracle.h"

#include <algorithm>

#include "base/digest.h"
#include "cluster/log_messages.h"
#include "sequencer/order/batch.h"
#include "sequencer/order/keeping_schema.h"
#include "sequencer/order/sequenced.h"
#include "sequencer/order/state_at.h"

namespace fulmar::sim {

using sequencer::Batch;
using sequencer::SourceKind;

namespace {

/// Of all that every reader of a message is told.
std::uint64_t digest_of(const Sequenced& message) {
    std::uint64_t mixed = base::digest(message.bytes);
    for (const std::uint64_t each : {static_cast<std::uint64_t>(message.time_ns),
             std::uint64_t{message.from} << 16 | message.to, message.sequence, message.cause}) {
        mixed = base::digest(each, mixed);
    }
    return mixed | 1;  // 0 says that nobody was told
}

std::string name_of(SourceId source, std::uint32_t epoch) {
    return "source " + std::to_string(source) + " in epoch " + std::to_string(epoch);
}

}  // namespace

void SequencerOracle::fail(const std::string& what) {
    verdict_.fail("the log, up to " + std::to_string(log_.back().position) + ": " + what);
}

void SequencerOracle::on_log(
    const std::string& who, std::size_t entry, std::span<const std::byte> message, std::int64_t position) {
    if (verdict_.failed()) {
        return;
    }
    if (position > committed_()) {
        return verdict_.fail(who + " reads the log up to " + std::to_string(position) + ", and " +
                             std::to_string(committed_()) + " is committed");
    }
    const Entry told{position, base::digest(message), index_};
    if (entry == log_.size()) {
        judge_forgotten(position);
        judge_commands(position);
        log_.push_back(told);
        judge(message);
        return inboxes_.on_entry(message, position);
    }
    const Entry& known = log_[entry];
    if (known.position != told.position || known.digest != told.digest) {
        verdict_.fail(who + " reads another message up to " + std::to_string(position) +
                      " than was read before, which ended at " + std::to_string(known.position));
    }
}

void SequencerOracle::judge(std::span<const std::byte> message) {
    if (const auto term = sbe::Decoder<cluster::NewLeadershipTermEvent>::decode(message)) {
        term_ = term->get<"leadershipTermId">();
        return;
    }
    if (const auto closed = sbe::Decoder<cluster::SessionCloseEvent>::decode(message)) {
        return votes_.on_session_end(closed->get<"clusterSessionId">());
    }
    if (const auto kept = sbe::Decoder<sequencer::SnapshotKept>::decode(message)) {
        kept_index_ = std::max(kept_index_.value_or(0), kept->get<"atIndex">());
        return;
    }
    if (const auto changed = sbe::Decoder<sequencer::RuleChanged>::decode(message)) {
        note("the engine " + sequencer::change_of(*changed).text());
        if (sequencer::change_of(*changed).kind == sequencer::ChangeKind::kAccepted) {
            answer_length_ = 0;  // Either build may write from here on.
        }
        const std::string wrong = versions_.on_change(sequencer::change_of(*changed), index_);
        return wrong.empty() ? void() : fail(wrong);
    }
    if (const auto registered = sbe::Decoder<sequencer::Registered>::decode(message)) {
        versions_.on_registered(registered->get<"version">());
    }
    const auto is_canarys = [](const auto& entry) {
        return entry && entry->template data<"replica">() == kCanary;
    };
    if (is_canarys(sbe::Decoder<sequencer::Opened>::decode(message)) ||
        is_canarys(sbe::Decoder<sequencer::Registered>::decode(message))) {
        return fail("a canary has written something that has an index");
    }
    const auto header = sbe::read_header<sequencer::SequencerSchema>(message);
    if (!header) {
        return;  // a cluster's own
    }
    switch (header->template_id) {
        case Batch::kId: return judge_event<Batch>(message);
        case sequencer::Opened::kId: return judge_event<sequencer::Opened>(message);
        case sequencer::Gone::kId: return judge_event<sequencer::Gone>(message);
        case sequencer::Refused::kId: return judge_event<sequencer::Refused>(message);
        case sequencer::Tick::kId: return judge_event<sequencer::Tick>(message);
        case sequencer::StateHash::kId: return judge_event<sequencer::StateHash>(message);
        case sequencer::Diverged::kId: return judge_event<sequencer::Diverged>(message);
        case sequencer::Snapshot::kId: return judge_event<sequencer::Snapshot>(message);
        case sequencer::Instruction::kId: return judge_event<sequencer::Instruction>(message);
        default: return fail("it has an event of kind " + std::to_string(header->template_id));
    }
}

template <class M>
void SequencerOracle::judge_event(std::span<const std::byte> message) {
    const auto event = sbe::Decoder<M>::decode(message);
    if (!event) {
        return fail("an event cannot be read");
    }
    if (event->template get<"leadershipTerm">() != term_) {
        return fail("an event says that it is of term " +
                    std::to_string(event->template get<"leadershipTerm">()) + ", and stands in term " +
                    std::to_string(term_));
    }
    if (event->template get<"index">() != index_ + 1) {
        return fail(
            "index " + std::to_string(event->template get<"index">()) + " follows " + std::to_string(index_));
    }
    if (event->template get<"time">() <= time_ns_) {
        return fail(
            "the time of index " + std::to_string(index_ + 1) + " is not behind that of the one before");
    }
    ++index_;
    time_ns_ = event->template get<"time">();
    judge(
        *event, std::is_same_v<M, sequencer::StateHash> ? message : message.subspan(event->encoded_length()));
}

bool SequencerOracle::take(SourceId id, std::uint32_t epoch, std::uint64_t sequence, std::uint64_t count) {
    if (id == 0 || id > sources_.size()) {
        fail("it has messages of source " + std::to_string(id) + ", which nobody has opened");
        return false;
    }
    Source& source = sources_[id - 1U];
    if (source.epoch != epoch || source.is_gone) {
        fail(name_of(id, epoch) + " writes, and " +
             (source.is_gone ? "is gone" : "epoch " + std::to_string(source.epoch) + " has begun"));
        return false;
    }
    if (sequence != source.sequence + 1) {
        fail("message " + std::to_string(sequence) + " of " + name_of(id, epoch) + " follows message " +
             std::to_string(source.sequence));
        return false;
    }
    source.sequence += count;
    sequenced_[{id, epoch}] = source.sequence;
    return true;
}

void SequencerOracle::judge(const sbe::Decoder<Batch>& batch, std::span<const std::byte> messages) {
    const std::uint16_t count = batch.get<"count">();
    if (count == 0 || !sequencer::is_sound(messages, count)) {
        return fail("a batch is malformed");
    }
    const std::uint32_t epoch = batch.get<"epoch">();
    if (!take(batch.get<"source">(), epoch, batch.get<"sequence">(), count)) {
        return;
    }
    const Source& source = sources_[batch.get<"source">() - 1U];
    sequencer::each_message(
        batch, messages, [&](const Sequenced& message) { judge_message(message, source, epoch); });
    index_ += count - 1U;
    time_ns_ += count - 1;
}

void SequencerOracle::judge_message(const Sequenced& message, const Source& source, std::uint32_t epoch) {
    on_message("the log", message);
    if (message.cause >= message.index) {
        return fail("index " + std::to_string(message.index) + " answers index " +
                    std::to_string(message.cause) + ", which comes later");
    }
    if (source.kind == SourceKind::kGateway) {
        ++counts_.inputs;
        inputs_.emplace(message.index, false);
        if (message.to != kEverybody) {
            return requests_.on_request(message);  // Only requesters write to one application.
        }
        const auto sent = sent_.find({message.from, epoch});
        const bool is_known = sent != sent_.end() && message.sequence <= sent->second.size();
        if (!is_known || sent->second[message.sequence - 1] != base::digest(message.bytes)) {
            fail("message " + std::to_string(message.sequence) + " of " + name_of(message.from, epoch) +
                 " is none that it wrote under that number");
        }
        return;
    }
    if (options_.switches) {
        const std::string wrong = versions_.on_output(
            message.cause, std::to_integer<std::uint32_t>(message.bytes[0]), message.bytes[1] != std::byte{});
        if (!wrong.empty()) {
            return fail(wrong);
        }
    }
    if (is_held() && message.cause > votes_.held_at()) {
        return fail("index " + std::to_string(message.index) + " answers index " +
                    std::to_string(message.cause) + ", and the application is held since index " +
                    std::to_string(votes_.held_at()));
    }
    if (message.to == kEverybody) {
        ++counts_.published;
        return;
    }
    ++counts_.answers;
    (void)requests_.on_reply(message);
    judge_answer(message);
    const auto input = inputs_.find(message.cause);
    if (input == inputs_.end() || input->second) {
        return fail("index " + std::to_string(message.index) + " answers index " +
                    std::to_string(message.cause) +
                    (input == inputs_.end() ? ", which asked for nothing" : ", which was answered before"));
    }
    input->second = true;
}

void SequencerOracle::judge(const sbe::Decoder<sequencer::Opened>& event, std::span<const std::byte>) {
    ++counts_.opened;
    const std::string_view name = event.data<"name">();
    auto source = std::ranges::find(sources_, name, &Source::name);
    if (source == sources_.end()) {
        sources_.push_back({.name = std::string(name), .kind = event.get<"kind">()});
        source = sources_.end() - 1;
    }
    const std::uint64_t open_id = event.get<"openId">();
    if (source->kind == SourceKind::kGroup) {
        const std::string replica(event.data<"replica">());
        opened_.insert(replica);
        votes_.on_opened(event.get<"clusterSessionId">(), open_id, replica);
    }
    if (source->fenced.contains(open_id)) {
        return;  // it comes late, and changes nothing
    }
    // A gateway fences the one before. Replicas write beside each other, from the first one's epoch on.
    const bool is_gateway = source->kind == SourceKind::kGateway;
    if (is_gateway ? source->is_gone || source->open_id != open_id : source->epoch == 0) {
        if (is_gateway && source->epoch > 0 && !source->is_gone) {
            source->fenced.insert(source->open_id);
        }
        ++source->epoch;
        source->sequence = 0;
    }
    source->open_id = open_id;
    source->is_gone = false;
}

void SequencerOracle::judge(const sbe::Decoder<sequencer::Gone>& event, std::span<const std::byte>) {
    ++counts_.gone;
    const SourceId id = event.get<"source">();
    if (id == 0 || id > sources_.size()) {
        return fail("source " + std::to_string(id) + " is gone, and nobody has opened it");
    }
    if (sources_[id - 1U].epoch == event.get<"epoch">()) {
        sources_[id - 1U].is_gone = true;
    }
}

void SequencerOracle::judge(const sbe::Decoder<sequencer::Refused>& event, std::span<const std::byte>) {
    ++counts_.refused;
    (void)take(event.get<"source">(), event.get<"epoch">(), event.get<"sequence">(), event.get<"count">());
}

void SequencerOracle::judge(const sbe::Decoder<sequencer::Tick>& /*event*/, std::span<const std::byte>) {
    ++counts_.ticks;
}

void SequencerOracle::judge(
    const sbe::Decoder<sequencer::StateHash>& event, std::span<const std::byte> entry) {
    ++counts_.hashes;
    const auto [index, hash, version, is_running, is_named] = sequencer::state_of(event, entry);
    if (options_.differs_from == 0 &&
        hashes_.try_emplace({event.get<"source">(), index, version, is_running}, hash).first->second !=
            hash) {
        fail("replicas of source " + std::to_string(event.get<"source">()) +
             " have other states behind index " + std::to_string(index));
    }
}

void SequencerOracle::judge(const sbe::Decoder<sequencer::Diverged>& event, std::span<const std::byte>) {
    ++counts_.diverged;
    votes_.on_diverged(index_, event.get<"clusterSessionId">(), event.get<"atIndex">());
    if (options_.differs_from == 0) {
        fail("replica '" + std::string(event.data<"replica">()) +
             "' says that it differs from its group at index " + std::to_string(event.get<"atIndex">()));
    }
}

void SequencerOracle::judge(const sbe::Decoder<sequencer::Snapshot>& event, std::span<const std::byte>) {
    std::int64_t& newest = snapshots_[std::string(event.data<"replica">())];
    newest = std::max(newest, event.get<"position">());
}

void SequencerOracle::judge(const sbe::Decoder<sequencer::Instruction>& event, std::span<const std::byte>) {
    if (event.get<"verb">() == sequencer::ControlVerb::kContinue) {
        votes_.on_continue(index_);
        if (event.data<"replica">() == "*") {
            votes_.on_revived();
        }
    }
}

void SequencerOracle::judge_answer(const Sequenced& message) {
    if (options_.differs_from == 0 || message.cause < options_.differs_from) {
        return;
    }
    if (answer_length_ == 0) {
        answer_length_ = message.bytes.size();
    } else if (answer_length_ != message.bytes.size()) {
        fail("index " + std::to_string(message.index) +
             " is of a replica that differs from the one that wrote the answers before it");
    }
}

void SequencerOracle::on_done(const Command& command) {
    done_.emplace_back(committed_(), command);
}

/// The log is about to go on behind what was committed when operators heard that these were done.
void SequencerOracle::judge_commands(std::int64_t until) {
    for (; !done_.empty() && done_.front().first < until; done_.pop_front()) {
        judge_done(done_.front().second);
    }
}

bool SequencerOracle::has_snapshot_for(const Command& command) {
    const auto next = std::ranges::upper_bound(log_, command.committed, {}, &Entry::position);
    const std::uint64_t index = next == log_.end() ? index_ : next->index;
    return snapshots_[command.given.replica] > command.committed || (kept_index_ && *kept_index_ >= index);
}

void SequencerOracle::judge_done(const Command& command) {
    const std::string& replica = command.given.replica;
    switch (command.given.verb) {
        case sequencer::ControlVerb::kPromote:
            ++counts_.promoted;
            if (replica.empty() ? opened_.empty() : !opened_.contains(replica)) {
                verdict_.fail("an operator was told that replica '" + replica + "' writes, and it does not");
            }
            break;
        case sequencer::ControlVerb::kSnapshot:
            ++counts_.snapshots;
            if (!replica.empty() && !has_snapshot_for(command)) {
                verdict_.fail("an operator was told that replica '" + replica +
                              "' has a new snapshot, and the log has none of it");
            }
            break;
        default: break;
    }
}

void SequencerOracle::on_message(const std::string& who, const Sequenced& message) {
    if (message.is_refused || verdict_.failed()) {
        return;
    }
    if (message.index >= messages_.size()) {
        messages_.resize(message.index + 1);
    }
    const std::uint64_t digest = digest_of(message);
    std::uint64_t& known = messages_[message.index];
    if (known != 0 && known != digest) {
        verdict_.fail(
            who + " is told another message at index " + std::to_string(message.index) + " than others are");
    }
    known = digest;
}

void SequencerOracle::on_state(const std::string& who, std::uint64_t index, std::uint64_t state) {
    const auto& [known, by] = states_.try_emplace(index, state, who).first->second;
    if (known != state) {
        verdict_.fail(who + " and " + by + " have other states behind index " + std::to_string(index));
    }
}

void SequencerOracle::on_snapshot(const std::string& who, std::int64_t position) {
    if (position > committed_()) {
        verdict_.fail(who + " takes a snapshot at " + std::to_string(position) + ", and " +
                      std::to_string(committed_()) + " is committed");
    }
}

void SequencerOracle::on_sent(
    SourceId source, std::uint32_t epoch, std::uint64_t number, std::span<const std::byte> bytes) {
    std::vector<std::uint64_t>& sent = sent_[{source, epoch}];
    if (number != sent.size() + 1) {
        return verdict_.fail(name_of(source, epoch) + " gives a message the number " +
                             std::to_string(number) + " behind " + std::to_string(sent.size()));
    }
    sent.push_back(base::digest(bytes));
    if (options_.true_time_ns) {
        sent_ns_[{source, epoch}].push_back(options_.true_time_ns());
    }
}

void SequencerOracle::on_confirmed(const Sequenced& message, std::uint32_t epoch) {
    constexpr std::int64_t kToleranceNs = 100'000;
    const std::vector<std::int64_t>& sent = sent_ns_[{message.from, epoch}];
    if (message.is_refused || message.sequence == 0 || message.sequence > sent.size()) {
        return;
    }
    ++counts_.true_times;
    const std::int64_t early = sent[message.sequence - 1] - message.time_ns;
    const std::int64_t late = message.time_ns - options_.true_time_ns();
    if (std::max(early, late) > kToleranceNs) {
        verdict_.fail(
            "the time of index " + std::to_string(message.index) + " is " +
            std::to_string(std::max(early, late)) +
            (early > late ? " ns before its message was sent" : " ns after its message was confirmed"));
    }
}

void SequencerOracle::on_forgotten(
    const std::string& who, SourceId source, std::uint32_t epoch, std::uint64_t number) {
    if (number > sequence(source, epoch)) {
        forgotten_.push_back({committed_(), {source, epoch}, number, who});
    }
}

/// The log is about to go on behind what was committed when they forgot their messages.
void SequencerOracle::judge_forgotten(std::int64_t until) {
    while (!forgotten_.empty() && forgotten_.front().committed < until) {
        const Forgotten& each = forgotten_.front();
        if (each.number > sequence(each.tenure.first, each.tenure.second)) {
            return verdict_.fail(each.who + " has forgotten its messages up to " +
                                 std::to_string(each.number) + ", and the log has them up to " +
                                 std::to_string(sequence(each.tenure.first, each.tenure.second)));
        }
        forgotten_.pop_front();
    }
}

std::uint64_t SequencerOracle::sequence(SourceId source, std::uint32_t epoch) const {
    const auto found = sequenced_.find({source, epoch});
    return found == sequenced_.end() ? 0 : found->second;
}

std::uint64_t SequencerOracle::unanswered() const {
    const auto open = std::ranges::find_if(inputs_, [](const auto& input) { return !input.second; });
    return open == inputs_.end() ? 0 : open->first;
}

void SequencerOracle::check_end() {
    judge_forgotten(INT64_MAX);
    judge_commands(INT64_MAX);
    requests_.check_end();
    inboxes_.check_end();
    if (const std::uint64_t open = unanswered(); open != 0) {
        verdict_.fail("nobody has answered index " + std::to_string(open) + " of " + std::to_string(index_) +
                      " although nothing is wrong");
    }
}

}  // namespace fulmar::sim
