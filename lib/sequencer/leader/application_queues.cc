#include "sequencer/leader/application_queues.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "base/digest.h"
#include "base/plant.h"
#include "cluster_member/tenants.h"

namespace fulmar::sequencer {
namespace {

constexpr std::int64_t kTurnsInBudgetMin = 8;
/// Room is kept this long for a gateway whose turn has come. It may have ended, or its stream may be read
/// late.
constexpr Duration kReservedFor = milliseconds(20);
/// An application is overloaded when gateways have waited for so long, with no break of kBreak.
constexpr Duration kOverloadedAfter = seconds(2);
constexpr Duration kBreak = milliseconds(100);
/// Slow handlers make gateways refuse in waves, so the trouble outlasts a report of refusals by this time.
constexpr Duration kOverloadedAfterRefusals = seconds(5);

/// Keeps only the first digit.
std::int64_t rounded_down(std::int64_t number) {
    std::int64_t unit = 1;
    while (number / unit >= 10) {
        unit *= 10;
    }
    return number / unit * unit;
}

}  // namespace

std::int64_t ApplicationQueues::Queue::turn_size(std::int64_t turns) const {
    return std::max<std::int64_t>(1, budget.size() / std::max(kTurnsInBudgetMin, 2 * turns));
}

void ApplicationQueues::clear() {
    queues_.clear();
    seats_.clear();
    called_.clear();
}

ApplicationQueues::Queue* ApplicationQueues::find(SourceId application) {
    const auto found = std::ranges::find(queues_, application, &Queue::application);
    return found != queues_.end() ? &*found : nullptr;
}

const WorkBudget* ApplicationQueues::budget_of(SourceId application) const {
    const auto found = std::ranges::find(queues_, application, &Queue::application);
    return found != queues_.end() ? &found->budget : nullptr;
}

void ApplicationQueues::update(SourceId application, bool is_required, Duration queue_time, Instant now) {
    Queue* queue = find(application);
    if (queue == nullptr) {
        queue = &queues_.emplace_back(Queue{application, WorkBudget(queue_time)});
    }
    queue->is_required = is_required;
    queue->budget.age(now);
    queue->offers.resize(applied_.sources().size() + 1);
    watch(*queue, now);
}

void ApplicationQueues::on_commit(Instant now) {
    committed_ = applied_.index();
    for (Queue& queue : queues_) {
        queue.budget.on_commit(committed_, now);
    }
}

void ApplicationQueues::end_turns(Instant now) {
    std::erase_if(called_, [&](SourceId gateway) {
        Seat& seat = seats_[gateway];
        if (seat.is_used || now - seat.granted_at > kReservedFor) {
            release(seat);
            seat = seat.is_used ? Seat{} : seat;  // It has sent all that it had.
        }
        return !seat.is_reserved;
    });
}

void ApplicationQueues::release(Seat& seat) {
    if (std::exchange(seat.is_reserved, false)) {
        find(seat.awaited)->reserved -= seat.granted;
    }
}

// ---- turns

std::int64_t ApplicationQueues::allowance(
    const SourceState& gateway, SourceId to, std::int64_t count, Instant now) {
    if (gateway.id >= seats_.size()) [[unlikely]] {
        seats_.resize(applied_.sources().size() + 1);
    }
    Seat& seat = seats_[gateway.id];
    Queue* awaited = nullptr;
    for (Queue& queue : queues_) {
        if (queue.counts(to)) {
            count = std::min(count, queue.budget.entry_max());
            const bool is_fuller = awaited == nullptr ||
                                   (awaited->application != seat.awaited && queue.room() < awaited->room());
            awaited = is_fuller || queue.application == seat.awaited ? &queue : awaited;
        }
    }
    if (seat.awaited != kEverybody && (awaited == nullptr || awaited->application != seat.awaited))
        [[unlikely]] {
        leave(gateway.id);  // It writes to another application now.
    }
    if (awaited == nullptr || FULMAR_PLANTED(kQueueUnlimited)) {
        return count;
    }
    if (seat.awaited == kEverybody) {
        if (awaited->line.empty() && (awaited->room() >= count || awaited->room() >= awaited->turn_size()))
            [[likely]] {
            return std::min(count, awaited->room());
        }
        join(*awaited, gateway);
    }
    call_next(*awaited, now);
    return std::min(count, seat.granted);
}

void ApplicationQueues::join(Queue& queue, const SourceState& gateway) {
    Principal& principal =
        queue.principals[FULMAR_PLANTED(kTenantHasManyTurns) ? 0 : base::digest(gateway.principal)];
    queue.principals_waiting += ++principal.waiting == 1 ? 1 : 0;
    const std::int64_t place = std::max(principal.next_place, queue.place);
    const std::int64_t size = queue.turn_size(queue.principals_waiting * principal.waiting);
    principal.next_place = place + size;
    seats_[gateway.id].awaited = queue.application;
    queue.line.push_back({place, ++tickets_, size, gateway.id, &principal});
    std::ranges::push_heap(queue.line, std::greater());
}

void ApplicationQueues::leave(SourceId gateway) {
    release(seats_[gateway]);
    Queue& queue = *find(std::exchange(seats_[gateway], {}).awaited);
    if (const auto ticket = std::ranges::find(queue.line, gateway, &Ticket::gateway);
        ticket != queue.line.end()) {
        queue.on_left(*ticket);
        queue.line.erase(ticket);
        std::ranges::make_heap(queue.line, std::greater());
    }
}

void ApplicationQueues::call_next(Queue& queue, Instant now) {
    while (!queue.line.empty()) {
        const Ticket next = queue.line.front();
        const std::int64_t size =
            std::min(next.size, queue.turn_size(queue.principals_waiting * next.principal->waiting));
        if (queue.room() < size) {
            return;
        }
        std::ranges::pop_heap(queue.line, std::greater());
        queue.line.pop_back();
        queue.on_left(next);
        queue.place = next.place;
        queue.reserved += size;
        seats_[next.gateway] = {
            .awaited = queue.application, .granted = size, .is_reserved = true, .granted_at = now};
        called_.push_back(next.gateway);
        on_turn_(next.gateway);
    }
}

void ApplicationQueues::on_taken(
    SourceId gateway, SourceId to, std::int64_t count, std::uint64_t index, Instant now) {
    for (Queue& queue : queues_) {
        if (queue.counts(to)) {
            queue.budget.on_taken(index, count, now);
            queue.offers_of(gateway).taken += count;
        }
    }
    if (Seat& seat = seats_[gateway]; seat.granted > 0) [[unlikely]] {
        find(seat.awaited)->reserved -= seat.is_reserved ? count : 0;
        seat.granted -= count;
        seat.is_used = true;
        seat = seat.granted > 0 ? seat : Seat{};
    }
}

void ApplicationQueues::on_handled(SourceId application, std::uint64_t index, Instant now) {
    if (Queue* queue = find(application)) {
        queue->budget.on_handled(index, now);
        call_next(*queue, now);
    }
}

// ---- for the status

void ApplicationQueues::on_refusals(
    SourceId gateway, SourceId to, std::int64_t count, bool shares_name, Instant now) {
    if (Queue* queue = find(to)) {
        Offers& offers = queue->offers_of(gateway);
        offers.refused += count;
        offers.shares_name = shares_name;
        queue->overloaded_until = now + kOverloadedAfterRefusals;
    }
}

void ApplicationQueues::watch(Queue& queue, Instant now) {
    // An application that handles nothing has a trouble of another kind.
    if (!queue.line.empty() && now - queue.budget.handled_at() < kOverloadedAfter / 2) {
        queue.full_since = earlier(queue.full_since, now);
        queue.full_at = now;
        if (now - queue.full_since >= kOverloadedAfter) {
            queue.overloaded_until = std::max(queue.overloaded_until, now + kOverloadedAfter);
        }
    } else if (now - queue.full_at > kBreak) {
        queue.full_since = Instant::never();
    }
    if (now >= queue.halve_at) {
        queue.halve_at = now + seconds(1);
        for (Offers& each : queue.offers) {
            each = {each.taken / 2, each.refused / 2, each.shares_name};
        }
    }
}

health::Trouble ApplicationQueues::trouble_of(const Queue& queue, Instant now) const {
    // Turns give all senders about the same, so only their refusals show who offers the most.
    std::map<std::string_view, Offers> sums;
    std::int64_t total = 0;
    for (const SourceState& source : applied_.sources()) {
        const Offers offers = source.id < queue.offers.size() ? queue.offers[source.id] : Offers{};
        if (offers.taken + offers.refused > 0) {
            const std::string_view tenant = cluster::tenant_label(source.principal);
            const std::string_view name = source.name;
            Offers& sum = sums[!tenant.empty()      ? tenant
                               : offers.shares_name ? name.substr(0, name.rfind('-'))
                                                    : name];
            sum.taken += offers.taken;
            sum.refused += offers.refused;
            total += offers.taken + offers.refused;
        }
    }
    const auto largest = std::ranges::max_element(
        sums, {}, [](const auto& each) { return each.second.taken + each.second.refused; });
    health::Trouble trouble{health::Kind::kOverloaded, applied_.find(queue.application)->name};
    if (largest != sums.end()) {
        const Offers& offers = largest->second;
        // A limit helps only others, only against a large sender, and only while the application works.
        const bool would_help = sums.size() > 1 && 3 * (offers.taken + offers.refused) > total &&
                                now - queue.budget.handled_at() < kOverloadedAfter / 2;
        // The sum covers one to two seconds, so this is at most half of what the sender gets.
        trouble.with("sender", largest->first)
            .with("rate", would_help ? std::to_string(rounded_down(offers.taken / 4 + 1)) : "");
    }
    return trouble;
}

bool ApplicationQueues::is_stuck(SourceId to, Instant now) const {
    return std::ranges::any_of(
        queues_, [&](const Queue& each) { return each.counts(to) && each.budget.is_stuck(now); });
}

bool ApplicationQueues::is_overloaded(SourceId application, Instant now) const {
    const auto found = std::ranges::find(queues_, application, &Queue::application);
    return found != queues_.end() && now < found->overloaded_until;
}

void ApplicationQueues::add_troubles(health::Troubles& troubles, Instant now) const {
    for (const Queue& queue : queues_) {
        if (now < queue.overloaded_until) {
            troubles.push_back(trouble_of(queue, now));
        }
    }
}

}  // namespace fulmar::sequencer
