#include "tests/sim/raw/raw_account.h"

#include <algorithm>

#include "fulmar/raw_address.h"
#include "wire/frame.h"

namespace fulmar::sim::raw {
namespace {

/// It is longer than any pause of a driver.
constexpr Duration kToldWithin = milliseconds(10);

}  // namespace

Account::Account(Stage& stage, Datagrams& reached, Terms terms, Instant asked)
    : stage_(stage), reached_(reached), terms_(std::move(terms)) {
    cursors_.push_back({reached_.size(), reached_.size()});
    for (std::size_t first = reached_.size(); first-- > 0;) {
        const Datagram& datagram = reached_[first];
        if (!is_from_source(datagram)) {
            continue;  // The port may have dropped it.
        }
        if (datagram.waiting == 0 && datagram.last_handed < asked) {
            break;
        }
        cursors_.push_back({first, first});
    }
}

template <class Holds>
bool Account::keep(Holds&& holds) {
    std::size_t kept = 0;
    for (Cursor cursor : cursors_) {
        if (holds(cursor)) {
            cursors_[kept++] = cursor;
        }
    }
    cursors_.resize(kept);
    return kept > 0;
}

void Account::fail(const std::string& what) {
    stage_.verdict.fail("after " + std::to_string(messages_) + " messages and " + std::to_string(lost_) +
                        " lost ones, the reader of " + terms_.channel + " " + what);
}

bool Account::is_from_source(const Datagram& datagram) const {
    return terms_.source == 0 || terms_.source == datagram.source.ip.to_v4();
}

std::size_t Account::admitted_from(std::size_t index) const {
    while (index < reached_.size() && (!is_from_source(reached_[index]) || reached_[index].is_dropped ||
                                          reached_[index].bytes.size() > terms_.longest)) {
        ++index;
    }
    return index;
}

/// A port does not know whose datagrams it has dropped, so with `source` their count is an upper bound.
bool Account::has_told(Cursor& cursor, std::size_t end, bool is_exact) const {
    for (; cursor.counted < end; ++cursor.counted) {
        const Datagram& datagram = reached_[cursor.counted];
        cursor.dropped += is_from_source(datagram) && datagram.is_dropped ? 1 : 0;
        cursor.too_long += is_from_source(datagram) && datagram.bytes.size() > terms_.longest ? 1 : 0;
    }
    return told_dropped_ >= cursor.dropped && told_too_long_ >= cursor.too_long &&
           (!is_exact || (told_too_long_ == cursor.too_long &&
                             (told_dropped_ == cursor.dropped || terms_.source != 0)));
}

bool Account::has_value(const Datagram& datagram, std::int64_t reserved_value) const {
    if (!terms_.is_timed) {
        return reserved_value ==
               RawAddress{datagram.source.ip.to_v4(), datagram.source.port}.reserved_value();
    }
    const Instant stamp{reserved_value - SimClock::true_epoch_ns({})};
    return stamp >= datagram.first_handed && stamp <= datagram.last_handed;
}

std::int64_t Account::position_before(Instant time) const {
    const auto later = std::partition_point(
        positions_.begin() + 1, positions_.end(), [time](const auto& entry) { return entry.first < time; });
    return std::prev(later)->second;
}

void Account::on_message(std::span<const std::byte> bytes, std::int64_t reserved_value, int fragments) {
    stage_.trace.add(TraceKind::kDeliver, digest(bytes), static_cast<std::uint64_t>(reserved_value));
    if (!keep([&](Cursor& cursor) {
            const std::size_t index = admitted_from(cursor.next);
            cursor.next = index + 1;
            return index < reached_.size() && has_value(reached_[index], reserved_value) &&
                   std::ranges::equal(reached_[index].bytes, bytes) && has_told(cursor, index, true);
        })) {
        fail("got " + std::to_string(bytes.size()) +
             " bytes that are not the next datagram, or not after its gaps");
        return;
    }
    if ((fragments > 1) != (bytes.size() > terms_.frame_payload)) {
        fail("got " + std::to_string(bytes.size()) + " bytes in " + std::to_string(fragments) + " fragments");
    }
    ++messages_;
    const auto count_if = [this](bool is_seen, Seen what) { stage_.count(what, is_seen ? 1 : 0); };
    stage_.count(Seen::delivered);
    count_if(terms_.address.ip.is_multicast(), Seen::delivered_group);
    count_if(bytes.empty(), Seen::delivered_empty);
    count_if(bytes.size() == terms_.longest, Seen::delivered_longest);
    count_if(!bytes.empty() && wire::check_datagram(bytes) == wire::FrameFault::kNone, Seen::delivered_frame);
    count_if(fragments > 1, Seen::delivered_fragments);
    count_if(terms_.is_timed, Seen::delivered_timed);
}

void Account::on_gap(const Gap& gap, wire::Loss loss) {
    stage_.trace.add(TraceKind::kImage, static_cast<std::uint64_t>(gap.position),
        static_cast<std::uint64_t>(gap.datagrams()));
    const std::string got = "got a gap of " + std::to_string(gap.datagrams()) + " datagrams";
    const bool is_of_port = loss == wire::Loss::kSocket || loss == wire::Loss::kPort;
    if ((gap.cause == GapCause::kMissed) != (is_of_port && terms_.source != 0)) {
        return fail(got + " with the wrong cause");
    }
    if (loss != wire::Loss::kRing) {
        (is_of_port ? told_dropped_ : told_too_long_) += gap.datagrams();
        return stage_.count(Seen::gap_of_port, is_of_port ? 1 : 0);
    }
    if (!keep([&](Cursor& cursor) {
            for (std::int64_t i = 0; i < gap.datagrams(); ++i) {
                cursor.next = admitted_from(cursor.next) + 1;
            }
            return gap.datagrams() > 0 && cursor.next <= reached_.size();
        })) {
        fail(got + ", and so many have not come");
        return;
    }
    // The log has stood at the gap's position since the first loss, and the reader only moves on.
    if (!keep([&](const Cursor& cursor) {
            return gap.position - position_before(reached_[cursor.next - 1].first_handed) >=
                   terms_.term_length;
        })) {
        fail(got + ", but was less than a term behind when the last of them came");
        return;
    }
    lost_ += gap.datagrams();
    stage_.count(Seen::gap);
    stage_.count(Seen::gap_at_end, stage_.is_quiet && is_complete() ? 1 : 0);
    reached_[cursors_.front().next - 1].has_found_ring_full = true;
}

void Account::on_polled(std::int64_t position) {
    const Instant now = stage_.time.now;
    if (position != positions_.back().second) {
        positions_.emplace_back(now, position);
        idle_since_ = Instant::never();
        return;
    }
    if (idle_since_ != Instant::never()) {
        if (now < idle_since_ + kToldWithin) {
            return;
        }
        if (!keep([this](Cursor cursor) {
                return admitted_from(cursor.next) >= due_ && has_told(cursor, due_, false);
            })) {
            fail("is not told of a datagram that has come");
        }
    }
    idle_since_ = now;
    due_ = reached_.size();
}

bool Account::is_complete() const {
    return std::ranges::any_of(cursors_, [this](Cursor cursor) {
        return admitted_from(cursor.next) == reached_.size() && has_told(cursor, reached_.size(), true);
    });
}

void Account::check_counters(std::int64_t overruns, std::int64_t dropped) {
    const auto count_from = [this](const Cursor& cursor, const auto& is_meant) {
        return std::count_if(
            reached_.begin() + static_cast<std::ptrdiff_t>(cursor.first), reached_.end(), is_meant);
    };
    const auto is_too_long = [this](const Datagram& datagram) {
        return is_from_source(datagram) && datagram.bytes.size() > terms_.longest;
    };
    if (overruns != lost_ || !keep([&](const Cursor& cursor) {
            return admitted_from(cursor.next) == reached_.size() &&
                   count_from(cursor, is_too_long) == dropped;
        })) {
        fail("has the wrong counters raw-overruns " + std::to_string(overruns) + " and raw-dropped " +
             std::to_string(dropped));
        return;
    }
    const auto count = [&](Seen what, const auto& is_meant) {
        stage_.count(what, static_cast<std::uint64_t>(count_from(cursors_.front(), is_meant)));
    };
    count(Seen::too_long, is_too_long);
    count(Seen::other_source, [this](const Datagram& each) { return !is_from_source(each); });
    count(Seen::kept_up_beside_gap, [this](const Datagram& each) {
        return lost_ == 0 && terms_.source == 0 && each.has_found_ring_full;
    });
}

}  // namespace fulmar::sim::raw
