// The index of a random log, as it is kept while entries are applied and as it is rebuilt from the files.
#include <map>
#include <string>
#include <vector>

#include "fulmar/sbe/dispatch.h"
#include "sequencer/places/history_verdict.h"
#include "sequencer/places/index_rebuild.h"
#include "tests/unit/cluster_log/log_rig.h"
#include "tests/unit/sequencer/order_log.h"

namespace sequencer_places_tests {

using namespace fulmar;
using namespace fulmar::sequencer;

namespace {

constexpr std::int64_t kSpacing = 8 * 1024;
constexpr std::size_t kLongest = 5'000;

std::string describe(const OrderState& order) {
    std::string text = std::to_string(order.index()) + " at " + std::to_string(order.time_ns());
    for (const SourceState& source : order.sources()) {
        text += "\n" + source.name + (source.is_gone ? " gone" : "") + (source.is_halted ? " halted" : "");
        std::vector<std::uint64_t> numbers{
            source.epoch, source.sequence, source.index, source.previous, source.previous_index};
        for (const Writer& writer : source.writers) {
            numbers.push_back(writer.open_id);
        }
        numbers.insert(numbers.end(), source.fenced.begin(), source.fenced.end());
        for (const std::uint64_t number : numbers) {
            text += " " + std::to_string(number);
        }
    }
    return text;
}

/// A member's log with random events in several terms, and the truth about each place in it.
class RandomLog {
  public:
    struct Truth {
        OrderState order;
        std::int64_t term = 0;
    };

    explicit RandomLog(std::uint64_t seed) : rig(seed), draws_(seed, 5) {
        options.on_error = [this](const Error& error) { errors.push_back(error.message); };
        REQUIRE(rig.start());
        truths[0] = {};
        (void)live.mark(order, 0, 0);
        for (term_ = 1; term_ < 8; term_ += 2) {
            rig.lead(term_);
            for (int i = 0; i < 250; ++i) {
                truths[rig.source->position()] = {order, term_};
                append(draw_event());
            }
            truths[rig.sync()] = {order, term_};
            last_indexes[term_] = order.index();
            (void)rig.end_source();
        }
        term_ -= 2;
    }

    /// Returns the index of a member that has just started with a snapshot at the end of the log.
    PlaceIndex restarted() {
        PlaceIndex index(kSpacing);
        (void)index.mark(order, rig.store->end(), term_);
        return index;
    }
    void poll(IndexRebuild& rebuild) {
        rig.turn();
        (void)rebuild.poll(rig.now, {});
    }
    void finish(IndexRebuild& rebuild) {
        poll(rebuild);
        for (int turns = 0; rebuild.is_busy() || (rebuild.bytes_left() > 0 && errors.empty()); ++turns) {
            REQUIRE(turns < 200'000);
            poll(rebuild);
        }
    }
    IndexRebuild::Parts parts(PlaceIndex& index) { return {options, rig.hub(), *rig.store, order, index}; }

    /// Every index and time after the first place is found close by, with the true order.
    void check_finds(const PlaceIndex& index, std::int64_t from, std::int64_t details_from = 0) const {
        for (auto each = truths.upper_bound(from); each != truths.end(); ++each) {
            const auto& [position, truth] = *each;
            for (const LocateBy by : {LocateBy::kIndex, LocateBy::kTime}) {
                const auto wanted = static_cast<std::int64_t>(truth.order.index());
                if (wanted <= static_cast<std::int64_t>(truths.at(from).order.index())) {
                    continue;
                }
                const auto hit =
                    index.find(by, by == LocateBy::kIndex ? wanted : truth.order.time_ns(), false);
                REQUIRE(hit);
                const Place& place = hit->checkpoint->place;
                const Truth& there = truths.at(place.position);
                REQUIRE(place.index < truth.order.index());
                REQUIRE(place.index == there.order.index());
                REQUIRE(hit->checkpoint->term == there.term);
                REQUIRE(position - place.position < kSpacing + 3 * static_cast<std::int64_t>(kLongest));
                REQUIRE(hit->run->has_details() == (place.position >= details_from));
                if (hit->run->has_details() && by == LocateBy::kIndex) {
                    REQUIRE(describe(hit->run->order_at(*hit->checkpoint, order)) == describe(there.order));
                }
            }
        }
    }

    cluster::test::LogRig rig;
    cluster::MemberOptions options;
    std::vector<std::string> errors;
    OrderState order;
    PlaceIndex live{kSpacing};
    std::map<std::int64_t, Truth> truths;
    std::map<std::pair<SourceId, std::uint32_t>, std::uint64_t> last_sequences;
    std::map<std::pair<SourceId, std::uint32_t>, std::int64_t> opening_terms;
    std::map<std::int64_t, std::uint64_t> last_indexes;  ///< by term

  private:
    test::Bytes draw_event() {
        const std::uint64_t draw = draws_.below(100);
        const SourceState* source = order.find(static_cast<SourceId>(1 + draws_.below(6)));
        if (draw < 8 || source == nullptr) {
            const std::uint64_t name = draws_.below(6);
            // Few ids, so that some requests are repeated and some are fenced.
            return name == 0 ? events_.open("engine", SourceKind::kGroup, 1 + draws_.below(4),
                                   "r" + std::to_string(draw % 2))
                             : events_.open("desk" + std::to_string(name), SourceKind::kGateway,
                                   events_.index / 100 + draws_.below(3),
                                   draw % 2 == 0 ? gateway_step::kTrial : "");
        }
        if (draw < 12) {
            return draw < 10 ? events_.gone(source->id, source->epoch)
                             : events_.halted(source->id, source->epoch);
        }
        if (draw < 20) {
            return events_.tick();
        }
        const std::string text(draws_.below(draw < 40 ? kLongest : 400), 'x');
        return text.size() > 400
                   ? events_.batch(source->id, source->sequence + 1, {{text}}, source->epoch)
                   : events_.batch(source->id, source->sequence + 1, {{text}, {"b"}, {"c"}}, source->epoch);
    }

    void append(test::Bytes event) {
        base::store_le(
            event.data(), sbe::header_length<Tick> + sbe::offset_of<Tick, "leadershipTerm">, term_);
        const std::int64_t position = rig.source->position();
        REQUIRE(rig.turn_until([&] { return rig.source->offer(event); }));
        (void)live.mark(order, position, term_);
        (void)sbe::dispatch<LogEvents>(event, [&]<class M>(const sbe::Decoder<M>& decoded) {
            if constexpr (std::is_same_v<M, Opened>) {
                live.note_opening(order, decoded, position);
                const SourceState* opened = nullptr;
                REQUIRE(order.apply(decoded, opened));
            } else {
                REQUIRE(order.apply(decoded));
            }
        });
        for (const SourceState& source : order.sources()) {
            last_sequences[{source.id, source.epoch}] = source.sequence;
            opening_terms.try_emplace({source.id, source.epoch}, term_);
        }
    }

    base::Prng draws_;
    test::OrderLog events_;
    std::int64_t term_ = 0;
};

void check_epochs(const RandomLog& log, const PlaceIndex& index) {
    for (const auto& [epoch, sequence] : log.last_sequences) {
        const SourceState& source = *log.order.find(epoch.first);
        const bool has_ended = source.kind == SourceKind::kGateway && epoch.second < source.epoch;
        CHECK(index.last_sequence(source.id, epoch.second) ==
              (has_ended ? std::optional(sequence) : std::nullopt));
    }
}

/// A bookmark may have any epoch, and any index of its term.
void check_lost_tails(const RandomLog& log, const PlaceIndex& index) {
    for (const auto& [epoch, opened_in] : log.opening_terms) {
        const SourceState& source = *log.order.find(epoch.first);
        for (std::int64_t term = 1; term < 7 && source.kind == SourceKind::kGateway; term += 2) {
            const std::uint64_t last = log.last_indexes.at(term);
            const auto within = find_lost_tail(index, source, {term, last, epoch.second}, INT64_MAX);
            REQUIRE(within.has_value() == (opened_in > term));
            const auto beyond = find_lost_tail(index, source, {term, last + 1, epoch.second}, INT64_MAX);
            REQUIRE(beyond);
            CHECK(beyond->index == last);
            CHECK(beyond->is_epoch_lost == (opened_in > term));
            // A branch there says itself what has survived.
            CHECK_FALSE(find_lost_tail(
                index, source, {term, last + 1, epoch.second}, index.term_end(term)->position));
        }
    }
    CHECK_FALSE(index.term_end(2));
    CHECK_FALSE(index.term_end(7));
    CHECK(index.live_term() == 7);
}

}  // namespace

TEST_CASE("place index: finds every index and time, as the log is applied and after a restart") {
    for (std::uint64_t seed = 1; seed <= 2; ++seed) {
        CAPTURE(seed);
        RandomLog log(seed);
        log.check_finds(log.live, 0);
        check_epochs(log, log.live);
        check_lost_tails(log, log.live);

        PlaceIndex index = log.restarted();
        const auto middle = std::next(log.truths.begin(), 400);
        index.add_anchor(middle->second.order, middle->first, middle->second.term);
        IndexRebuild rebuild(log.parts(index));
        log.poll(rebuild);
        CHECK(index.find(LocateBy::kIndex, 5, true)->unscanned_until == middle->first);
        CHECK(index.terms_before(middle->first - 64).lowest == 0);
        log.finish(rebuild);
        CHECK(log.errors.empty());
        log.check_finds(index, 0);
        check_epochs(log, index);
        check_lost_tails(log, index);
        for (const auto& [position, truth] : log.truths) {
            REQUIRE(index.terms_before(position).lowest == truth.term);
            REQUIRE(index.terms_before(position).highest == truth.term);
        }
    }
}

TEST_CASE("place index: a stretch that somebody waits for is scanned first, and the other one is continued") {
    RandomLog log(3);
    PlaceIndex index = log.restarted();
    const auto middle = std::next(log.truths.begin(), 500);
    index.add_anchor(middle->second.order, middle->first, middle->second.term);
    IndexRebuild rebuild(log.parts(index));
    for (int turns = 0; index.stretch(middle->first)->run.checkpoints().size() < 3; ++turns) {
        REQUIRE(turns < 100'000);
        log.poll(rebuild);
    }
    for (int turns = 0; rebuild.hurry(0); ++turns) {
        REQUIRE(turns < 100'000);
        log.poll(rebuild);
    }
    CHECK_FALSE(index.unscanned_until(0));
    CHECK(index.unscanned_until(middle->first));
    log.finish(rebuild);
    log.check_finds(index, 0);
}

TEST_CASE("place index: after a purge the log before the oldest snapshot is found without details") {
    RandomLog log(4);
    const auto snapshot = log.truths.lower_bound(3 * log.rig.options.segment_length + 40'000);
    REQUIRE(snapshot != log.truths.end());
    log.rig.store->purge(2 * log.rig.options.segment_length);
    REQUIRE(log.rig.turn_until([&] { return log.rig.store->begin_position() > 0; }));
    const std::int64_t begin = log.rig.store->begin_position();

    const std::size_t rows = log.live.stretches().begin()->second.run.rows();
    log.live.trim(begin);
    CHECK(log.live.stretches().begin()->second.run.rows() < rows);
    const Place oldest = log.live.find(LocateBy::kOldest, 0, true)->checkpoint->place;
    CHECK(oldest.position >= begin);
    CHECK_FALSE(log.live.find(LocateBy::kIndex, static_cast<std::int64_t>(oldest.index), true));
    CHECK_FALSE(log.live.find(LocateBy::kTime, oldest.time_ns, true));
    log.check_finds(log.live, oldest.position);

    PlaceIndex index = log.restarted();
    index.add_anchor(snapshot->second.order, snapshot->first, snapshot->second.term);
    IndexRebuild rebuild(log.parts(index));
    log.finish(rebuild);
    CHECK(log.errors.empty());
    CHECK(index.find(LocateBy::kOldest, 0, true)->checkpoint->place.position == snapshot->first);
    const Place first = index.find(LocateBy::kOldest, 0, false)->checkpoint->place;
    // The first message follows the padding at the end of the purged segment.
    const auto before = std::prev(log.truths.upper_bound(first.position));
    CHECK(first.position == begin);
    CHECK(first.index == before->second.order.index());
    log.truths[first.position] = before->second;
    log.check_finds(index, first.position, snapshot->first);
}

TEST_CASE("place index: a log that cannot be read is reported once, and nobody waits for it") {
    RandomLog log(5);
    PlaceIndex index = log.restarted();
    IndexRebuild rebuild(log.parts(index));
    log.rig.storage->failing = port::StorageRequest::Op::kRead;
    log.finish(rebuild);
    REQUIRE(log.errors.size() == 1);
    CHECK(log.errors[0].starts_with("this member cannot index its log after position 0"));
    CHECK_FALSE(rebuild.hurry(0));
    CHECK(index.find(LocateBy::kIndex, 500, true)->checkpoint->place == Place{});

    log.rig.storage->failing.reset();
    log.errors.clear();
    log.rig.now = log.rig.now + seconds(31);
    log.finish(rebuild);
    log.check_finds(index, 0);
}

}  // namespace sequencer_places_tests
