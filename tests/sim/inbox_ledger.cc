#include "tests/sim/inbox_ledger.h"

#include <algorithm>
#include <tuple>

#include "base/digest.h"
#include "sequencer/order/batch.h"
#include "sequencer/order/sequenced.h"

namespace fulmar::sim {
namespace {

Sequenced without_bytes(Sequenced message) {
    message.bytes = {};
    return message;
}

/// A refusal's bytes are an explanation, which the log does not have.
std::uint64_t content_digest(const Sequenced& message) {
    return message.is_refused ? 0 : base::digest(message.bytes);
}

std::string describe_message(const Sequenced& message) {
    return "index " + std::to_string(message.index) + (message.is_refused ? " (the refusal of " : " (") +
           "message " + std::to_string(message.sequence) + " of source " + std::to_string(message.from) +
           " to " + std::to_string(message.to) + ", cause " + std::to_string(message.cause) + ", time " +
           std::to_string(message.time_ns) + ")";
}

}  // namespace

// ---- the log

void InboxLedger::on_entry(std::span<const std::byte> entry, std::int64_t position) {
    const auto header = sbe::read_header<sequencer::SequencerSchema>(entry);
    if (!header || verdict_.failed()) {
        return;
    }
    // Every event has its index where a Tick has it.
    log_.index = base::load_le<std::uint64_t>(
        entry.data(), sbe::header_length<sequencer::Tick> + sbe::offset_of<sequencer::Tick, "index">);
    if (const auto batch = sbe::Decoder<sequencer::Batch>::decode(entry)) {
        const bool is_of_timer = (header->version & sequencer::kOfTimers) != 0;
        sequencer::each_message(*batch, entry.subspan(batch->encoded_length()), [&](const Sequenced& each) {
            log_.messages.push_back({without_bytes(each), content_digest(each), position, is_of_timer});
            log_.index = each.index;
        });
    } else if (const auto refused = sbe::Decoder<sequencer::Refused>::decode(entry)) {
        for (std::uint16_t i = 0; i < refused->get<"count">(); ++i) {
            const Sequenced each{.index = log_.index,
                .time_ns = refused->get<"time">(),
                .from = refused->get<"source">(),
                .sequence = refused->get<"sequence">() + i,
                .is_refused = true};
            log_.messages.push_back({.fields = each, .position = position});
        }
    } else if (const auto opened = sbe::Decoder<sequencer::Opened>::decode(entry)) {
        add_opening(*opened);
    } else if (const auto gone = sbe::Decoder<sequencer::Gone>::decode(entry)) {
        Source& source = log_.sources.at(gone->get<"source">() - 1U);
        source.ends.push_back(log_.index);
        log_.holders.erase(source.open_id);
    }
    judge_reports();
}

void InboxLedger::add_opening(const sbe::Decoder<sequencer::Opened>& event) {
    const std::string name(event.data<"name">());
    const std::uint64_t open_id = event.get<"openId">();
    const auto [known, is_new] = log_.ids.try_emplace(name, static_cast<SourceId>(log_.sources.size() + 1));
    if (is_new) {
        log_.sources.push_back({name, event.get<"kind">() == sequencer::SourceKind::kGateway, open_id});
    }
    Source& source = log_.sources[known->second - 1U];
    if (!source.is_gateway) {
        return;
    }
    if (std::exchange(source.open_id, open_id) != open_id) {
        source.ends.push_back(log_.index);
    }
    const SourceId holder = log_.holders.try_emplace(open_id, known->second).first->second;
    if (holder != known->second) {
        verdict_.fail("index " + std::to_string(log_.index) + " opens '" + name + "' with the open id " +
                      std::to_string(open_id) + ", which has opened '" + log_.sources[holder - 1U].name +
                      "' already");
    }
}

void InboxLedger::on_cut(std::int64_t last_time_ns) {
    cut_times_ns_.push_back(last_time_ns);
    log_ = {};
    reports_.clear();
}

// ---- the gateways

InboxLedger::RunId InboxLedger::add(Run run) {
    readers_.push_back({std::move(run)});
    return readers_.size() - 1;
}

void InboxLedger::on_message(RunId run, const Sequenced& message) {
    const Run& gateway = readers_[run].run;
    if (gateway.cuts == cuts()) {
        reports_.push_back({run, {without_bytes(message), content_digest(message), committed_()}});
        judge_reports();
    } else if (message.time_ns > cut_times_ns_[static_cast<std::size_t>(gateway.cuts)]) {
        fail(gateway, "gets " + describe_message(message) + ", which is of a history after its own");
    }
}

void InboxLedger::on_bookmark(RunId run, std::uint64_t index) {
    if (readers_[run].run.cuts == cuts()) {
        reports_.push_back({run, {.fields = {.index = index}}, true});
        judge_reports();
    }
}

void InboxLedger::judge_reports() {
    for (; !reports_.empty() && !verdict_.failed(); reports_.pop_front()) {
        const Report& report = reports_.front();
        Reader& reader = readers_[report.run];
        const std::uint64_t reported = report.got.fields.index;
        if (std::max(reported, reader.run.opened_at) > log_.index) {
            return;
        }
        if (!report.is_bookmark) {
            judge_message(reader, report.got);
        } else if (const Message* owed = next_for(reader);
                   owed != nullptr && owed->fields.index <= reported) {
            fail(reader.run, "has a bookmark at index " + std::to_string(reported) +
                                 ", but its handler has not got " + describe_message(owed->fields));
        }
    }
}

void InboxLedger::judge_message(Reader& reader, const Message& got) {
    const Run& run = reader.run;
    const auto gets = [&got] { return "gets " + describe_message(got.fields); };
    if (got.fields.index > end_of(run)) {
        return fail(
            run, gets() + ", although it is fenced or gone since index " + std::to_string(end_of(run)));
    }
    const Message* owed = next_for(reader);
    if (owed == nullptr) {
        return fail(run, gets() + " twice, or although that is not in its selection");
    }
    if (owed->fields.index == got.fields.index && owed->position > got.position) {
        return fail(run, gets() + ", which ends at position " + std::to_string(owed->position) +
                             ", while the log is committed up to " + std::to_string(got.position));
    }
    const auto compared = [](const Sequenced& each) {
        return std::tuple(
            each.index, each.time_ns, each.from, each.to, each.sequence, each.cause, each.is_refused);
    };
    if (compared(owed->fields) != compared(got.fields)) {
        return fail(run, gets() + ", but the next of its selection is " + describe_message(owed->fields));
    }
    if (owed->digest != got.digest) {
        return fail(run, gets() + " with other bytes than the log has");
    }
    judge_answers(run, *owed, got.fields.answers);
    ++reader.next;
    from_inboxes_ += run.has_inbox ? 1 : 0;
}

void InboxLedger::judge_answers(const Run& run, const Message& logged, std::uint64_t answers) {
    const std::uint64_t cause = logged.fields.cause;
    const auto found = std::ranges::lower_bound(
        log_.messages, cause, {}, [](const Message& each) { return each.fields.index; });
    const bool is_own = !logged.is_of_timer && found != log_.messages.end() && found->fields.index == cause &&
                        found->fields.from == run.source && !found->fields.is_refused;
    const std::uint64_t right = is_own ? found->fields.sequence : 0;
    const bool must_know = cause > run.opened_at || (run.replays && is_log_whole_);
    if (answers != right && (answers != 0 || must_know)) {
        fail(run, "gets " + describe_message(logged.fields) + " with `answers` " + std::to_string(answers) +
                      " instead of " + std::to_string(right));
    }
}

const InboxLedger::Message* InboxLedger::next_for(Reader& reader) const {
    while (reader.next < log_.messages.size() && !selects(reader.run, log_.messages[reader.next].fields)) {
        ++reader.next;
    }
    const bool is_owed =
        reader.next < log_.messages.size() && log_.messages[reader.next].fields.index < end_of(reader.run);
    return is_owed ? &log_.messages[reader.next] : nullptr;
}

bool InboxLedger::selects(const Run& run, const Sequenced& message) const {
    if (message.index <= run.after) {
        return false;
    }
    if (message.from == run.source) {
        return true;
    }
    if (message.is_refused || (run.reads != Reads::kFeed && log_.sources.at(message.from - 1U).is_gateway)) {
        return false;
    }
    return message.to == run.source || (message.to == kEverybody && run.reads != Reads::kInbox);
}

std::uint64_t InboxLedger::end_of(const Run& run) const {
    const std::vector<std::uint64_t>& ends = log_.sources.at(run.source - 1U).ends;
    const auto end = std::ranges::upper_bound(ends, run.opened_at);
    return end == ends.end() ? UINT64_MAX : *end;
}

void InboxLedger::check_end() {
    if (!reports_.empty() && !verdict_.failed()) {
        const Report& report = reports_.front();
        fail(readers_[report.run].run, "has come to index " + std::to_string(report.got.fields.index) +
                                           ", but the log ends at index " + std::to_string(log_.index));
    }
}

void InboxLedger::fail(const Run& run, const std::string& what) {
    const char* reads = run.reads == Reads::kFeed    ? "the feed"
                        : run.reads == Reads::kInbox ? "its inbox"
                                                     : "its inbox and published messages";
    verdict_.fail("'" + run.who + "' (source " + std::to_string(run.source) + ", opened at index " +
                  std::to_string(run.opened_at) + ", reads " + reads + " after index " +
                  std::to_string(run.after) + ") " + what);
}

// ---- the witness

bool InboxWitness::begin(Instant now) {
    const bool has_begun = gateway_.begin(now);
    const auto& opening = gateway_.writer().opening();
    if (opening && !cuts_) {
        cuts_ = ledger_.cuts();
    }
    if (!has_begun) {
        return false;
    }
    const bool has_bookmark = options_.bookmark && *options_.bookmark != Bookmark{};
    const std::uint64_t after = options_.from != 0 ? options_.from - 1
                                : has_bookmark
                                    ? std::min(options_.bookmark->index, gateway_.survived()->index)
                                    : opening->index;
    const bool wants_feed = options_.reads == Reads::kDefault || options_.reads == Reads::kFeed;
    const bool reads_feed = wants_feed && (opening->log_term_length == 0 || !opening->is_tenant);
    run_ = ledger_.add({.who = options_.name,
        .source = opening->id,
        .reads = reads_feed   ? Reads::kFeed
                 : wants_feed ? Reads::kInboxAndPublished
                              : options_.reads,
        .opened_at = opening->index,
        .after = std::min(after, opening->index),
        .replays = has_bookmark || options_.from != 0,
        .cuts = *cuts_,
        .has_inbox = !reads_feed && opening->log_term_length != 0});
    report_bookmark();
    return true;
}

int InboxWitness::poll(Instant now, const Gateway::Handler& handler) {
    const int work = gateway_.poll(now, [this, &handler](const Sequenced& message) {
        ledger_.on_message(run_, message);
        report_bookmark();
        handler(message);
    });
    report_bookmark();
    return work;
}

void InboxWitness::report_bookmark() {
    if (const std::uint64_t index = gateway_.bookmark().index; std::exchange(bookmark_, index) != index) {
        ledger_.on_bookmark(run_, index);
    }
}

}  // namespace fulmar::sim
