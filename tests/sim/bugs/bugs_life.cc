#include "tests/sim/bugs/bugs_life.h"

#include <memory>
#include <ranges>
#include <stdexcept>
#include <utility>

namespace fulmar::sim {

using sequencer::Callback;

class FaultyLife::Memory final : public sequencer::EventMemory {
  public:
    explicit Memory(FaultyLife& life) : life_(life) {}

    Result<sequencer::EventPage*> attach(std::uint64_t key, sequencer::HangWatch::Subject subject) override {
        sequencer::EventPage& page = life_.home_.pages[key];
        subject.process = life_.process_;
        life_.watch_.emplace(page.mark(), std::move(subject));
        return &page;
    }

  private:
    FaultyLife& life_;
};

class FaultyLife::Checker final : public sequencer::SnapshotChecker {
  public:
    explicit Checker(FaultyLife& life) : life_(life) {}

    std::unique_ptr<Check> begin(Request request) override {
        const sequencer::VersionRange versions = life_.home_.versions;
        ChainEngine fresh(versions, 0, [](Callback, std::int64_t, std::uint32_t) { return std::nullopt; });
        Status result = load_and_compare(request, versions.newest, fresh);
        life_.world_.counts.add(result ? BugCount::kCheckPassed : BugCount::kCheckFailed);
        return std::make_unique<Slow>(std::move(result), life_.world_.draws.below(30));
    }

  private:
    class Slow final : public Check {
      public:
        Slow(Status result, std::uint64_t polls) : result_(std::move(result)), polls_(polls) {}

        std::optional<Status> result() override {
            polls_ -= polls_ > 0 ? 1 : 0;
            return polls_ == 0 ? std::optional(result_) : std::nullopt;
        }
        void wait() override { polls_ = 0; }

      private:
        const Status result_;
        std::uint64_t polls_;
    };

    FaultyLife& life_;
};

FaultyLife::FaultyLife(Client& client, Home& home, std::uint32_t process, const Surroundings& world)
    : home_(home),
      world_(world),
      process_(process),
      build_(world.bugs.newest_build()),
      haste_(world.draws.chance(0.1) ? 1 : 20),
      engine_(home.versions, process, std::bind_front(&FaultyLife::risk, this)),
      core_(client, own_options(), std::make_unique<SnapshotShelf>(home.files)) {
    known_files_.insert_range(std::views::keys(home.files.stored));
    engine_.set_hash_interval(home.hash_interval);
    core_.remember_in(std::make_unique<Memory>(*this));
    core_.check_snapshots_with(std::make_unique<Checker>(*this));
    core_.add(HistoryOracle::kRequired, home.versions.newest, engine_);
    only_replica(core_).states().compare_by_time(
        [this, &client] { return client.now() + home_.hash_cost * engine_.hashes(); });
}

FollowerOptions FaultyLife::own_options() {
    FollowerOptions options = home_.options;
    options.build = std::to_string(build_);
    options.sequencer.on_error = std::bind_front(&FaultyLife::on_error, this);
    options.on_progress = [this](std::string_view text) {
        world_.verdict.note(home_.options.replica + ": " + std::string(text));
    };
    return options;
}

void FaultyLife::on_error(const Error& error) {
    const std::string& replica = home_.options.replica;
    const auto says = [&](std::string_view words) { return error.message.find(words) != std::string::npos; };
    world_.verdict.note(replica + ": " + error.message);
    if (!says("is parked, because")) {
        return;
    }
    world_.counts.add(BugCount::kParked);
    for (const Callback each : {Callback::kMessage, Callback::kTimer, Callback::kSource, Callback::kVersion,
             Callback::kLive, Callback::kLoadSnapshot}) {
        if (says(name_of(each)) && world_.bugs.is_witness(replica, each)) {
            return;
        }
    }
    world_.verdict.fail(replica + " has neither thrown nor died twice there, and says: " + error.message);
}

std::optional<Harm> FaultyLife::risk(Callback callback, std::int64_t event, std::uint32_t version) {
    const std::optional<Harm> harm =
        world_.bugs.strike({callback, event, version, home_.options.replica, build_});
    if (!harm) {
        return harm;
    }
    world_.counts.add(static_cast<BugCount>(*harm));
    world_.verdict.note(
        home_.options.replica + " " + std::string(kBugCountNames[static_cast<std::size_t>(*harm)]) + " in " +
        std::string(name_of(callback)) + "; its last input is " + std::to_string(engine_.state().tally.last));
    if (harm == Harm::kThrows) {
        throw std::runtime_error("a bug");
    }
    if (harm <= Harm::kLacksMemory) {
        stopped_by_ = harm;
        std::longjmp(outside_, 1);  // NOLINT(cert-err52-cpp): the replica would catch an exception
    }
    return harm;
}

int FaultyLife::poll_core(Instant now) {
    if (setjmp(outside_) != 0) {  // NOLINT(cert-err52-cpp)
        return 0;
    }
    return core_.poll(now);
}

int FaultyLife::poll(Instant now) {
    if (watch_ && watch_->look(Instant{now.ns * haste_})) {
        watch_->report(now, core_.client());
    }
    const int work = stopped_by_ ? 0 : poll_core(now);
    if (home_.files.is_for_quick_starts) {
        watch_quick_starts();
    }
    if (core_.services().ahead_of) {
        world_.counts.add(BugCount::kReadAhead);  // The log may yet lose what this state has.
    } else if (std::exchange(judged_link_, link()) != link() &&
               !world_.oracle.is_cut_off(engine_.state().tally.last, engine_.last_weight(), started_)) {
        world_.oracle.on_state(
            {home_.options.replica, std::string(HistoryOracle::kRequired), engine_.state().tally});
    }
    return work;
}

void FaultyLife::toil(Duration time) {
    // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): only a simulation adds work from outside
    const_cast<sequencer::WorkMeter&>(core_.services().work).add(time);
}

void FaultyLife::watch_quick_starts() {
    const auto index_in = [](const std::string& text) {
        return std::stoull(text.substr(text.find_first_of("0123456789")));
    };
    for (const std::string& name : std::views::keys(home_.files.stored)) {
        if (known_files_.insert(name).second) {
            home_.quick_builds[index_in(name)] = build_;
        }
    }
    const std::string origin(core_.origin(HistoryOracle::kRequired));
    if (origin.ends_with("in its folder") && !std::exchange(has_begun_, true)) {
        world_.counts.add(BugCount::kQuickStarted);
        if (const int taker = home_.quick_builds[index_in(origin)]; taker != build_) {
            world_.verdict.fail(home_.options.replica + " of build " + std::to_string(build_) +
                                " has the state that build " + std::to_string(taker) + " has left in " +
                                origin);
        }
    }
}

std::string FaultyLife::end() const {
    if (stopped_by_) {
        return hangs() ? "" : "it has died";
    }
    return core_.error() ? core_.error()->message : "";
}

}  // namespace fulmar::sim
