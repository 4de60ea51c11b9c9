#include "fulmar/sequencer_bench.h"

#include <algorithm>
#include <array>
#include <deque>
#include <utility>

#include "base/assert.h"
#include "base/prng.h"
#include "sequencer/bench/bench_group.h"

namespace fulmar {
namespace {

using sequencer::BatchBuilder;
using sequencer::BenchGroup;
using sequencer::BenchLog;
using sequencer::Outbox;
using sequencer::Replica;
using sequencer::SourceKind;

constexpr std::size_t kFrameLength = 1376;
constexpr std::uint64_t kGatewayAhead = 256;  // units: messages
/// The gateway waits while all replicas of a group have at least this many messages in their outboxes.
constexpr std::uint64_t kOutputsMax = 512;
/// Limits the final rounds, in case applications answer each other for ever.
constexpr int kRoundsMax = 1'000;

}  // namespace

class SequencerBench::Core {
  public:
    explicit Core(std::uint64_t seed) : seed_(seed), random_(seed) {}

    void add(std::string_view name, Factory factory, const GroupOptions& options) {
        FULMAR_ASSERT(log_.order().index() == 0, "groups are added before the first run");
        groups_.emplace_back(name, std::move(factory), options, random_.next(),
            static_cast<sequencer::ApplicationId>(groups_.size() + 1));
    }
    void upgrade(std::string_view name, Factory factory, const UpgradeOptions& options) {
        const auto group = std::ranges::find(groups_, name, &BenchGroup::name);
        if (group == groups_.end()) {
            mistake_ = "'" + std::string(name) + "' cannot be upgraded: add a group of that name first.\n";
            return;
        }
        group->upgrade(std::move(factory), options);
    }
    void watch(Watch watch) {
        log_.watch([this, watch = std::move(watch)](const Sequenced& message) {
            outputs_ += message.from == gateway_ ? 0 : 1;
            if (watch) {
                watch(message);
            }
        });
    }
    Outcome run(const Input& input, std::uint64_t inputs);
    Outcome run_timers(int deadlines);

  private:
    /// Allocates and frees blocks between the calls of applications, so that each replica gets different
    /// addresses. Otherwise all replicas would see their addresses in the same order.
    class Heap {
      public:
        void churn(base::Prng& random) {
            for (int i = 0; i < 32; ++i) {
                blocks_[random.below(blocks_.size())] = std::make_unique<std::byte[]>(16 + random.below(200));
            }
        }

      private:
        std::array<std::unique_ptr<std::byte[]>, 256> blocks_;
    };
    struct Member {
        BenchGroup* group = nullptr;
        std::size_t replica = 0;
    };

    void open_all();
    void make_inputs(const Input& input, std::uint64_t last);
    void step();
    void settle();
    void run_until(const Input& input, std::uint64_t last);
    void switch_all();
    void act(const Member& member);
    void start(const Member& member);
    void write(const Outbox& outbox, SourceId source, int author, bool all);
    void write_inputs(bool all);
    void reopen_gateway();
    [[nodiscard]] Member random_member();
    [[nodiscard]] bool has_room() const;
    template <class Each>
    void each_member(Each&& each);
    [[nodiscard]] const std::string* finding() const;
    [[nodiscard]] Outcome outcome() const;

    const std::uint64_t seed_;
    base::Prng random_;
    BenchLog log_;
    std::deque<BenchGroup> groups_;
    std::uint64_t inputs_made_ = 0;  // the number of inputs so far
    Outbox inputs_;                  // the inputs that are not yet known to be in the order
    BatchBuilder batch_{kFrameLength};
    SourceId gateway_ = 0;
    std::uint64_t outputs_ = 0;
    std::size_t crash_at_ = 32;  // entries of the log
    Heap heap_;
    std::string mistake_;  // in the calls before the run
};

template <class Each>
void SequencerBench::Core::each_member(Each&& each) {
    for (BenchGroup& group : groups_) {
        for (std::size_t replica = 0; replica < group.size(); ++replica) {
            each(Member{&group, replica});
        }
    }
}

const std::string* SequencerBench::Core::finding() const {
    if (!mistake_.empty()) {
        return &mistake_;
    }
    const auto found =
        std::ranges::find_if(groups_, [](const BenchGroup& each) { return !each.finding().empty(); });
    return found == groups_.end() ? nullptr : &found->finding();
}

void SequencerBench::Core::start(const Member& member) {
    heap_.churn(random_);
    member.group->start(member.replica, log_);
    log_.open(member.group->name(), SourceKind::kGroup, std::to_string(member.replica + 1), random_.next());
}

void SequencerBench::Core::open_all() {
    gateway_ = log_.open("gateway", SourceKind::kGateway, "", random_.next()).id;
    each_member([this](const Member& each) { start(each); });
}

SequencerBench::Core::Member SequencerBench::Core::random_member() {
    BenchGroup& group = groups_[random_.below(groups_.size())];
    return {&group, random_.below(group.size())};
}

void SequencerBench::Core::write(const Outbox& outbox, SourceId source, int author, bool all) {
    if (source == kEverybody) {
        return;  // the replica has not read its group's opening yet
    }
    // Sometimes resend messages that the leader already has.
    const std::uint64_t next = log_.next(source);
    std::uint64_t number = std::max(outbox.first(), next - std::min(next, random_.below(4)));
    while (number < outbox.next()) {
        const std::uint64_t first = number;
        const std::uint64_t count = 1 + random_.below(20);
        batch_.clear();
        while (number < outbox.next() && number - first < count) {
            const Outbox::Message message = outbox.at(number);
            if (!batch_.add(message.bytes, message.to, message.cause)) {
                break;
            }
            ++number;
        }
        log_.offer(*log_.order().find(source), first, batch_, author);
        if (!all && random_.chance(0.1)) {
            return;
        }
    }
}

bool SequencerBench::Core::has_room() const {
    return std::ranges::all_of(
        groups_, [](const BenchGroup& group) { return group.waiting() < kOutputsMax; });
}

void SequencerBench::Core::make_inputs(const Input& input, std::uint64_t last) {
    if (!has_room()) {
        return;
    }
    for (std::uint64_t i = random_.below(20); i > 0 && inputs_made_ < last && inputs_.size() < kGatewayAhead;
         --i) {
        const std::vector<std::byte> message = input(++inputs_made_);
        inputs_.add(message, kEverybody, 0);
    }
}

void SequencerBench::Core::write_inputs(bool all) {
    inputs_.release(log_.order().find(gateway_)->sequence);
    write(inputs_, gateway_, 0, all);
}

/// Disconnects the gateway and reopens it. Inputs that are not in the order by then get new sequence numbers.
void SequencerBench::Core::reopen_gateway() {
    if (random_.chance(0.5)) {
        log_.leave(*log_.order().find(gateway_));
    }
    const std::uint64_t last = log_.open("gateway", SourceKind::kGateway, "", random_.next()).previous;
    Outbox rest;
    for (std::uint64_t number = last + 1; number < inputs_.next(); ++number) {
        rest.add(inputs_.at(number).bytes, kEverybody, 0);
    }
    inputs_ = std::move(rest);
}

void SequencerBench::Core::act(const Member& member) {
    if (!member.group->is_up(member.replica)) {
        if (random_.chance(0.2)) {
            start(member);
        }
        return;
    }
    if (random_.chance(0.6)) {
        heap_.churn(random_);
        member.group->read(member.replica, log_, 1 + random_.below(random_.chance(0.3) ? 500 : 20));
    } else {
        write(member.group->replica(member.replica).outbox(), member.group->replica(member.replica).source(),
            member.group->author(member.replica), false);
    }
}

void SequencerBench::Core::step() {
    // Mostly microseconds; now and then nothing happens for seconds.
    log_.pass_time(random_.between(0, random_.chance(0.02) ? 3'000'000'000 : 100'000));
    act(random_member());
    log_.commit(random_.chance(0.2) ? SIZE_MAX : random_.below(8));
    if (random_.chance(0.02)) {
        log_.tick();
    }
    if (random_.chance(0.005)) {
        log_.change_leader(random_.between(-1'000'000, 1'000'000));
    }
    if (random_.chance(0.01)) {
        reopen_gateway();
    }
    for (BenchGroup& group : groups_) {
        group.draw_switch(log_);
    }
    // Crashes become rarer as the log grows, because a restarted replica may have to read all of it.
    if (log_.committed().size() >= crash_at_) {
        crash_at_ += 16 + log_.committed().size() / 8;
        if (const Member member = random_member(); member.group->is_up(member.replica)) {
            member.group->crash(member.replica);
        }
    }
}

void SequencerBench::Core::settle() {
    for (int round = 0; round < kRoundsMax && finding() == nullptr; ++round) {
        const std::size_t before = log_.committed().size();
        write_inputs(true);
        log_.commit(SIZE_MAX);
        each_member([this](const Member& each) {
            if (!each.group->is_up(each.replica)) {
                start(each);
            }
            if (!each.group->is_up(each.replica)) {
                return;  // its factory has failed
            }
            each.group->read(each.replica, log_, SIZE_MAX);
            const Replica& replica = each.group->replica(each.replica);
            write(replica.outbox(), replica.source(), each.group->author(each.replica), true);
        });
        log_.commit(SIZE_MAX);
        if (log_.committed().size() == before) {
            break;
        }
    }
    if (finding() != nullptr) {
        return;  // some replicas may be down
    }
    each_member([this](const Member& each) { each.group->read(each.replica, log_, SIZE_MAX); });
    each_member([this](const Member& each) { each.group->finish(each.replica, log_); });
}

void SequencerBench::Core::run_until(const Input& input, std::uint64_t last) {
    while (inputs_made_ < last && finding() == nullptr) {
        make_inputs(input, last);
        write_inputs(false);
        step();
    }
}

void SequencerBench::Core::switch_all() {
    write_inputs(true);
    for (BenchGroup& group : groups_) {
        const std::uint64_t before = group.switches();
        while (group.switches() == before && group.can_switch() && finding() == nullptr) {
            group.hurry_switch();
            step();
        }
    }
}

SequencerBench::Outcome SequencerBench::Core::run(const Input& input, std::uint64_t inputs) {
    FULMAR_ASSERT(!groups_.empty(), "there is a group to run");
    if (log_.order().index() == 0) {
        open_all();
    }
    const std::uint64_t last = inputs_made_ + inputs;
    // A short run draws no switch by chance, so there is one after each of the first two thirds.
    for (int third = 0; third < 2 && std::ranges::any_of(groups_, &BenchGroup::can_switch); ++third) {
        run_until(input, inputs_made_ + inputs / 3);
        switch_all();
    }
    run_until(input, last);
    if (finding() == nullptr) {
        settle();
    }
    return outcome();
}

SequencerBench::Outcome SequencerBench::Core::run_timers(int deadlines) {
    constexpr std::int64_t kYearNs = std::int64_t{366} * 86'400 * 1'000'000'000;
    for (; deadlines > 0 && finding() == nullptr && log_.order().index() > 0; --deadlines) {
        std::int64_t earliest = INT64_MAX;
        for (BenchGroup& group : groups_) {
            const std::int64_t deadline = group.replica(0).deadline();
            earliest = deadline == 0 ? earliest : std::min(earliest, deadline);
        }
        if (earliest > log_.order().time_ns() + kYearNs) {
            break;
        }
        log_.pass_time_until(earliest);
        log_.tick();
        log_.commit(SIZE_MAX);
        settle();
    }
    return outcome();
}

SequencerBench::Outcome SequencerBench::Core::outcome() const {
    Outcome outcome{.index = log_.order().index(), .outputs = outputs_};
    for (const BenchGroup& group : groups_) {
        outcome.crashes += group.crashes();
        outcome.snapshots += group.snapshots();
        outcome.switches += group.switches();
    }
    if (const std::string* found = finding()) {
        outcome.is_equal = false;
        outcome.text = *found + "Found with seed " + std::to_string(seed_) + ".\n";
    }
    return outcome;
}

SequencerBench::SequencerBench(std::uint64_t seed) : core_(std::make_unique<Core>(seed)) {
    core_->watch({});
}
SequencerBench::~SequencerBench() = default;

void SequencerBench::group(std::string_view name, Factory factory, GroupOptions options) {
    core_->add(name, std::move(factory), options);
}
void SequencerBench::upgrade(std::string_view name, Factory factory, UpgradeOptions options) {
    core_->upgrade(name, std::move(factory), options);
}

void SequencerBench::watch(Watch watch) {
    core_->watch(std::move(watch));
}
SequencerBench::Outcome SequencerBench::run(const Input& input, std::uint64_t inputs) {
    return core_->run(input, inputs);
}
SequencerBench::Outcome SequencerBench::run_timers(int deadlines) {
    return core_->run_timers(deadlines);
}

}  // namespace fulmar
