#include "tests/sim/overload/overload_lives.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

namespace fulmar::sim::overload {

void JobLedger::note(std::uint64_t number, Fact fact) {
    std::uint8_t& known = facts_.at(number);
    if ((known & fact & kEnded) != 0) {
        verdict_.fail("request " + std::to_string(number) + " has ended twice");
    }
    known |= fact;
    if ((known & kRefused) != 0 && (known & kExecuted) != 0) {
        verdict_.fail("request " + std::to_string(number) + " was refused and executed");
    }
}

WorkerLife::WorkerLife(
    Client& client, FollowerOptions options, Worker& worker, JobLedger& ledger, std::uint64_t seed)
    : worker_(worker),
      ledger_(ledger),
      draws_(seed, 113),
      core_(client, std::move(options), std::make_unique<SnapshotShelf>(files_)) {
    core_.add(worker.name, 1, *this);
}

void WorkerLife::on_message(const Sequenced& message, Turn& turn) {
    Job job;
    std::memcpy(&job, message.bytes.data(), sizeof job);
    SimClock& clock = worker_.process->node().clock();
    clock.spend(worker_.cost * draws_.between(75, 125) / 100 + std::exchange(worker_.pause, {}));
    ledger_.note(job.number, JobLedger::kExecuted);
    ++worker_.executed;
    worker_.late += clock.busy_until() > job.deadline ? 1 : 0;
    for (std::int64_t i = 0; i < job.publishes; ++i) {
        turn.publish(std::array<std::byte, 1000>{});
    }
    turn.reply(bytes_of(job.number));
}

void Callers::add(RequesterOptions options) {
    if (options.reads == Reads::kInboxAndPublished) {
        options.on_message = [this](const Sequenced& /*message*/) { ++tally.published; };
    }
    gateways_.emplace_back(options).use(client_, options.sequencer.channel);
}

bool Callers::is_open() const {
    return std::ranges::all_of(gateways_, &sequencer::LastingGateway::has_opened);
}

void Callers::offer(Duration interval) {
    interval_ = interval;
    ask_at_ = stage_.now();
}

void Callers::ask(std::int64_t count, std::int64_t publishes) {
    for (; count > 0; --count) {
        ask_once(tries - 1, publishes);
    }
}

void Callers::ask_once(int tries_left, std::int64_t publishes) {
    const Job job{ledger_.add(), stage_.now() + timeout, publishes};
    const auto on_end = [this, number = job.number, began = stage_.now(), tries_left](const Answer& answer) {
        const Instant now = stage_.now();
        --open_;
        ledger_.note(number, JobLedger::kEnded);
        tally.longest = std::max(tally.longest, now - began);
        if (answer) {
            ++tally.answered;
            tally.longest_silence =
                std::max(tally.longest_silence, now - earlier(now, std::exchange(tally.answered_at, now)));
            return;
        }
        tally.last_failure = answer.text();
        if (answer.outcome == Answer::Outcome::kRefused) {
            ledger_.note(number, JobLedger::kRefused);
            ++tally.refused;
        } else {
            ++tally.timed_out;
        }
        if (tries_left > 0) {
            ask_once(tries_left - 1, 0);
        }
    };
    const Status taken = gateways_[asked_++ % gateways_.size()].request(
        bytes_of(job), client_.now() + timeout, on_end, awaits);
    ++(taken ? open_ : tally.refused);
}

int Callers::poll(Instant now) {
    constexpr std::size_t kPolledMax = 32;
    for (; interval_ > Duration{} && ask_at_ <= stage_.now(); ask_at_ = ask_at_ + interval_) {
        ask(1);
    }
    int work = 0;
    for (std::size_t left = std::min(gateways_.size(), kPolledMax); left > 0; --left) {
        sequencer::LastingGateway& gateway = gateways_[polled_++ % gateways_.size()];
        work += gateway.poll(now);
        if (gateway.error()) {
            end_ = gateway.error()->message;
        }
    }
    return gateways_.size() == 1 ? work : 0;  // Many are polled rarely, which saves real time.
}

}  // namespace fulmar::sim::overload
