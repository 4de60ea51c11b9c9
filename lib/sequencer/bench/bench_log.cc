#include "sequencer/bench/bench_log.h"

#include <algorithm>

#include "base/assert.h"
#include "fulmar/sbe/dispatch.h"
#include "fulmar/sbe/encoder.h"
#include "sequencer/order/keeping_entries.h"
#include "sequencer/order/sequenced.h"

namespace fulmar::sequencer {
namespace {

/// The longest event, not counting a batch's messages.
constexpr std::size_t kEventMax = 1024;
constexpr std::int64_t kFrameHeader = 32;

}  // namespace

template <class M, class Fill>
void BenchLog::append(Fill&& fill, std::uint16_t count, std::span<const std::byte> payload, int author) {
    const Stamp stamp = leader_.stamp(clock_ns_);
    std::vector<std::byte> bytes(kEventMax);
    sbe::Encoder<M> event(bytes);
    event.template set<"index">(stamp.index).template set<"time">(stamp.time_ns);
    fill(event);
    const auto encoded = event.finish();
    FULMAR_ASSERT(encoded, "the bench's names fit into an event");
    bytes.resize(encoded->size());
    bytes.insert(bytes.end(), payload.begin(), payload.end());
    const std::int64_t before = entries_.empty() ? 0 : entries_.back().position;
    const auto length = base::align_up(kFrameHeader + static_cast<std::int64_t>(bytes.size()), kFrameHeader);
    entries_.push_back({std::move(bytes), before + length, stamp.index + count - 1, author});
    leader_.on_appended(stamp, count);
}

const SourceState& BenchLog::open(
    std::string_view name, SourceKind kind, std::string_view replica, std::uint64_t open_id) {
    append<Opened>(
        [&](auto& to) {
            to.template set<"openId">(open_id)
                .template set<"kind">(kind)
                .template data<"name">(name)
                .template data<"replica">(replica);
        },
        1, {}, 0);
    leader_.on_opening(name, applied_.find(name));
    commit(entries_.size());
    return *applied_.find(name);
}

void BenchLog::leave(const SourceState& source) {
    append<Gone>([&](auto& to) { to.template set<"source">(source.id).template set<"epoch">(source.epoch); },
        1, {}, 0);
    leader_.on_gone(source.id);
}

void BenchLog::offer(
    const SourceState& source, std::uint64_t sequence, const BatchBuilder& batch, int author) {
    const LeaderOrder::Judged judged = leader_.judge(source.id, source.epoch, sequence, batch.count());
    if (judged.verdict != LeaderOrder::Verdict::kTake) {
        return;
    }
    if (batch.messages().size() > length_in_batch(Turn::kDefaultMaxLength) &&
        source.kind == SourceKind::kGroup) {
        return refuse_too_long(source, sequence, author);
    }
    BatchReader reader(batch.messages());
    for (std::uint16_t i = 0; i < judged.known; ++i) {
        (void)reader.next();
    }
    const auto taken = static_cast<std::uint16_t>(batch.count() - judged.known);
    append<Batch>(
        [&](auto& to) {
            to.template set<"sequence">(sequence + judged.known)
                .template set<"cause">(batch.cause())
                .template set<"source">(source.id)
                .template set<"count">(taken)
                .template set<"epoch">(source.epoch);
        },
        taken, reader.rest(), author);
    leader_.on_taken(source.id, taken);
    FULMAR_ASSERT(
        leader_.next(source.id) == sequence + batch.count(), "the source continues after the batch");
}

void BenchLog::refuse_too_long(const SourceState& source, std::uint64_t sequence, int author) {
    append<Refused>(
        [&](auto& to) {
            to.template set<"sequence">(sequence)
                .template set<"source">(source.id)
                .template set<"count">(1)
                .template set<"epoch">(source.epoch)
                .template set<"reason">(RefusalReason::kTooLong)
                .template data<"awaited">(std::string_view());
        },
        1, {}, author);
    leader_.on_taken(source.id, 1);
}

void BenchLog::tick() {
    if (clock_ns_ > leader_.time_ns()) {
        append<Tick>([](auto&) {}, 1, {}, 0);
    }
}

RuleChange BenchLog::change_rules(ApplicationId application, RuleChange change) {
    commit(SIZE_MAX);
    change.logged_at = entries_.back().position;
    if (change.position == 0) {
        change.position = change.logged_at;
        change.index = applied_.index();
    }
    entries_.push_back(
        {rule_entry({}, application, "", change), change.logged_at + kFrameHeader, applied_.index(), 0});
    ++committed_;
    return change;
}

void BenchLog::commit(std::size_t entries_max) {
    for (std::size_t i = 0; i < entries_max && committed_ < entries_.size(); ++i) {
        apply(entries_[committed_++]);
    }
}

void BenchLog::apply(const Entry& entry) {
    const auto apply = [this](const auto& event) {
        const Status applied = applied_.apply(event);
        FULMAR_ASSERT(applied, "the bench's leader appends only valid events");
    };
    const sbe::Error error =
        sbe::dispatch<LogEvents>(entry.bytes, [&]<class M>(const sbe::Decoder<M>& event) {
            if constexpr (std::is_same_v<M, Opened>) {
                const SourceState* source = nullptr;
                const Status applied = applied_.apply(event, source);
                FULMAR_ASSERT(
                    applied && source != nullptr, "the bench opens fewer sources than the order allows");
                leader_.on_opened(*source);
            } else {
                apply(event);
            }
            if constexpr (std::is_same_v<M, Batch>) {
                if (watch_) {
                    each_message(event, std::span(entry.bytes).subspan(event.encoded_length()), watch_);
                }
            }
        });
    FULMAR_ASSERT(error.fault == sbe::Fault::kNone, "the bench's leader appends only well-formed events");
}

void BenchLog::change_leader(std::int64_t clock_step_ns) {
    entries_.resize(committed_);
    FULMAR_ASSERT(applied_.index() == (entries_.empty() ? 0 : entries_.back().index),
        "exactly the committed entries are applied");
    leader_ = LeaderOrder(applied_);
    clock_ns_ += clock_step_ns;
}

const BenchLog::Entry* BenchLog::find(std::uint64_t index) const {
    const auto found = std::ranges::lower_bound(committed(), index, {}, &Entry::index);
    return index == 0 || found == committed().end() ? nullptr : &*found;
}

}  // namespace fulmar::sequencer
