#include "sequencer/client/gateway/request_window.h"

#include <algorithm>
#include <utility>

#include "base/plant.h"

namespace fulmar::sequencer {
namespace {

/// By default all gateways of an application have a turn within this time.
constexpr Duration kRoundOfTurns = milliseconds(50);
/// A window that is not needed for so long is halved.
constexpr Duration kWindowHalfLife = seconds(1);
constexpr Duration kRestMax = seconds(30);

}  // namespace

void RequestWindow::update(const QueueNews& news, std::int64_t term, std::uint64_t taken, Instant now) {
    if (std::exchange(term_, term) != term) [[unlikely]] {
        probe_.reset();  // It would measure the election.
        forget_wait();
    }
    is_held_ = news.share != 0 && news.awaits_turn(now);
    is_shedding_ = is_shedding_ && is_held_;
    taken_ = std::min(taken, numbered_);
    if (probe_ && taken_ >= probe_->number) {
        on_probe(news, now);
    }
    for (; size_ > 1 && now >= halve_at_; halve_at_ = halve_at_ + kWindowHalfLife) {
        size_ /= 2;
    }
    const std::int64_t size = now < rests_until_ + round_ ? 1
                              : is_held_                  ? size_
                                                          : std::max<std::int64_t>(size_, news.share);
    limit_ = news.share == 0 ? UINT64_MAX : taken_ + static_cast<std::uint64_t>(size);
}

void RequestWindow::on_probe(const QueueNews& news, Instant now) {
    const Pace before = std::exchange(pace_, {probe_->ahead, now - probe_->sent_at});
    const Duration allowed = std::max(probe_->deadline - probe_->sent_at, Duration{});
    probe_.reset();
    // A pause lengthens only one probe, and says nothing about the next request.
    const Duration took = std::min(pace_.time, before.time);
    wait_ = took + news.wait;
    plan_rest(rest_ > Duration{} ? pace_.time + news.wait : wait_, allowed / 2, now);
    round_trip_ = is_held_ || before.time == Duration{} ? std::min(round_trip_, pace_.time) : took;
    const Duration target = round_trip_ * 2 + kRoundOfTurns;
    const std::int64_t wanted =
        is_held_ ? std::min(2 * pace_.messages, pace_.within(target)) : 2 * pace_.messages;
    if (2 * wanted > size_ || (is_held_ && pace_.time > target)) {
        size_ = is_held_ && pace_.time > target ? wanted : std::max(size_, wanted);
        halve_at_ = now + kWindowHalfLife + target;
    }
}

/// Each gateway in the leader's line has a request that cannot be withdrawn. Its wait and its rest add up to
/// one round of turns, so the waits shrink by as much as the rests grow.
void RequestWindow::plan_rest(Duration wait, Duration wanted, Instant now) {
    const bool has_failed = std::exchange(has_failed_, false);
    if (rest_ == Duration{} && !(is_held_ && has_failed && pace_.messages == 1 && wait > wanted)) [[likely]] {
        return;
    }
    // Long rests shrink by more than short ones, so all gateways get about the same.
    const double spare = static_cast<double>((wanted - wait).ns) / static_cast<double>(wanted.ns + 1) / 2;
    rest_ = wait > wanted
                ? std::min(rest_ + wait - wanted, kRestMax)
                : nanoseconds(static_cast<std::int64_t>(static_cast<double>(rest_.ns) * (1 - spare)));
    rest_ = rest_ > milliseconds(1) ? rest_ : Duration{};
    // The line may be empty while the rests are right, but the application's queue is then still long.
    if (wait > wanted || (has_failed && (is_held_ || wait > wanted / 2))) {
        rests_until_ = now + rest_;
        round_ = rest_ + wait;
    }
}

void RequestWindow::on_numbered(std::uint64_t number, Instant deadline, Instant now) {
    numbered_ = number;
    if (!probe_ || probe_->sent_at == now) {
        probe_ = {number, static_cast<std::int64_t>(number - taken_), now, deadline};
    }
}

bool RequestWindow::is_late(Instant deadline, Instant now) const {
    const Duration left = deadline - now;
    if (now < rests_until_) [[unlikely]] {
        return left < round_ * 2;
    }
    return is_held_ && left < (is_shedding_ ? wait_ * 3 / 2 : wait_ * 3 / 4) &&
           !FULMAR_PLANTED(kOnlyExpiredDropped);
}

bool RequestWindow::is_hopeless(Duration left, std::int64_t before, Instant now) const {
    const Duration standstill = probe_ ? now - probe_->sent_at : Duration{};
    return is_shedding_ && before > 0 && left < (std::max(wait_, standstill) + pace_.time_for(before)) * 2 &&
           !FULMAR_PLANTED(kOnlyExpiredDropped);
}

}  // namespace fulmar::sequencer
