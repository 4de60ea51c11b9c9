#include "tests/sim/history/history_lives.h"

#include <algorithm>
#include <cstring>
#include <stdexcept>
#include <utility>

#include "cluster/operator_schema.h"
#include "cluster/visit_schema.h"
#include "sequencer/leader/control/operator_wire.h"

namespace fulmar::sim {
namespace {

/// Loads each snapshot into a fresh Tally, and has the result at once.
class TallyChecker final : public sequencer::SnapshotChecker {
  public:
    std::unique_ptr<Check> begin(Request request) override {
        Fresh fresh;
        return std::make_unique<Finished>(load_and_compare(request, request.acts_as, fresh));
    }

  private:
    struct Fresh final : Application {
        void on_message(const Sequenced& /*message*/, Turn& /*turn*/) override {}
        bool take_snapshot(SnapshotWriter& /*writer*/, std::size_t /*bytes_wanted*/) override { return true; }
        Status load_snapshot(std::span<const std::byte> record, std::uint32_t /*version*/) override {
            std::memcpy(&state, record.data(), std::min(sizeof state, record.size()));
            return Done{};
        }
        [[nodiscard]] std::uint64_t state_hash() const override { return state.sum; }

        Tally state;
    };
    struct Finished final : Check {
        explicit Finished(Status checked) : status(std::move(checked)) {}
        std::optional<Status> result() override { return status; }
        void wait() override {}

        Status status;
    };
};

}  // namespace

TallyLife::TallyLife(Client& client, Home& home, HistoryOracle& oracle, HistoryWorldResult& result)
    : home_(home),
      oracle_(oracle),
      result_(result),
      core_(client, home.options, std::make_unique<SnapshotShelf>(home.files)) {
    core_.check_snapshots_with(home.checks_snapshots ? std::make_unique<TallyChecker>() : nullptr);
    core_.add(home.application, home.build.newest, *this);
    only_replica(core_).states().compare_by_time([this, &client] { return client.now() + hashed_for_; });
}

Tally TallyLife::shown_state() const {
    Tally shown = state_;
    shown.sum += home_.drifts && only_replica(core_).rules().hand_over() ? 1 : 0;
    return shown;
}

std::uint64_t TallyLife::state_hash() const {
    hashed_for_ = hashed_for_ + home_.hash_cost;
    return shown_state().sum;
}

int TallyLife::poll(Instant now) {
    if (now < busy_until_) {
        return 0;
    }
    busy_until_ = core_.is_live() ? now : now + home_.start_pace;
    const int work = core_.poll(now);
    if (core_.error()) {
        home_.last_end = core_.end_reason();
        if (home_.last_end == EndReason::kOtherHistory) {
            result_.count(HistoryCount::kOtherHistory);
        }
    }
    return work;
}

void TallyLife::on_message(const Sequenced& message, Turn& turn) {
    if (message.is_refused) {
        return;
    }
    if (message.to != kEverybody) {
        return turn.reply(bytes_of(Tally::weight(message)));  // A requester's request changes no state.
    }
    if (message.index > home_.throws_after && Tally::weight(message) % 400 == 0) {
        oracle_.versions().on_throw(message.index);
        throw std::runtime_error("poison");
    }
    handle(message, turn, false);
}

void TallyLife::handle(const Sequenced& message, Turn& turn, bool is_skipped) {
    state_.first = state_.first == 0 ? message.index : state_.first;
    state_.last = message.index;
    state_.sum += Tally::weight(message);
    handled_live_ += core_.is_live() || handled_live_ > 0 ? 1 : 0;
    if (home_.sick_after == 0 || handled_live_ < home_.sick_after) {
        // A build of one version reads on while it hands over.
        const bool has_choice = home_.build.oldest != home_.build.newest;
        if (!core_.services().ahead_of && !oracle_.is_cut_off(message, started_)) {
            oracle_.on_state({name(), home_.application, state_, has_choice ? turn.version() : 0});
        }
    } else if (handled_live_ == home_.sick_after) {
        ++state_.sum;
        result_.count(HistoryCount::kStandbyDiverged);
    }
    if (home_.application == HistoryOracle::kRequired) {
        turn.reply(bytes_of(Tally::Answer{
            static_cast<std::uint32_t>(state_.sum), static_cast<std::uint16_t>(turn.version()), is_skipped}));
    }
}

void TallyLife::on_live(std::uint64_t index) {
    oracle_.on_live(name(), started_, index);
}

bool TallyLife::take_snapshot(SnapshotWriter& writer, std::size_t /*bytes_wanted*/) {
    const Tally shown = shown_state();
    writer.write(bytes_of(shown));
    return true;
}

Status TallyLife::load_snapshot(std::span<const std::byte> record, std::uint32_t /*version*/) {
    if (record.size() != sizeof state_) {
        return fail(ErrorCode::kGeneric, "a record has another length");
    }
    std::memcpy(&state_, record.data(), sizeof state_);
    if (home_.files.stored.empty()) {
        result_.count(HistoryCount::kStartedFromMembers);
    }
    oracle_.on_state({name(), home_.application, state_});
    return Done{};
}

int BookmarkLife::poll(Instant now) {
    if (is_held()) {
        return 0;
    }
    if (!is_begun_) {
        is_begun_ = witness_.begin(now);
        if (core_.error() && (core_.writer().end_reason() == EndReason::kLogPurged ||
                                 (options_.bookmark && oracle_.is_undone(*options_.bookmark)))) {
            options_.bookmark.reset();
        }
        if (!is_begun_) {
            return 0;
        }
        if (const auto& survived = core_.survived(); survived && options_.bookmark) {
            oracle_.on_survived(*options_.bookmark, *survived, core_.bookmark());
        }
    }
    if (!is_stopping_ && now >= next_send_ && core_.open_messages() < 32) {
        next_send_ = now + milliseconds(draws_.between(5, 25) * thinning_);
        for (std::int64_t left = draws_.between(1, 7); left > 0; --left) {
            (void)core_.send(std::vector(static_cast<std::size_t>(draws_.between(1, 500) * thinning_),
                static_cast<std::byte>(draws_.next())));
        }
    }
    const int work = witness_.poll(now, [](const Sequenced&) {});
    options_.bookmark = core_.bookmark();
    return work;
}

int SeekerLife::poll(Instant now) {
    if (!locator_ && now >= next_ && oracle_.index() > 0) {
        // Most questions are about the kept log, and about its beginning.
        const std::uint64_t released = std::min(oracle_.claims().released().index, oracle_.index() - 1);
        const std::uint64_t from = draws_.chance(0.2) ? 0 : released;
        wanted_ = from + 1 + (draws_.chance(0.2) ? 0 : draws_.below(oracle_.index() - from));
        locator_.emplace(visitor_, sequencer::Locator::Wanted{.by = sequencer::LocateBy::kIndex,
                                       .value = static_cast<std::int64_t>(wanted_)});
    }
    if (!locator_ || !locator_->poll(now)) {
        return visitor_.poll(now);
    }
    if (const auto& error = locator_->error(); !error) {
        oracle_.on_found(wanted_, locator_->result().place);
    } else if (error->reason == EndReason::kLogPurged) {
        oracle_.on_gone(wanted_);
    } else {
        end_ = error->message;
    }
    locator_.reset();
    next_ = now + milliseconds(draws_.between(20, 200));
    return 1;
}

int EndLife::poll(Instant now) {
    if (!check_.is_answered() && check_.poll(now)) {
        oracle_.on_end(asked_, check_.position());
    }
    return 0;
}

int BackupLife::poll(Instant now) {
    const int work = disk_.poll();
    if (run_) {
        return work + run_->poll(now);
    }
    load_.poll();
    if (load_.is_done() && !load_.error()) {
        run_.emplace(backup::RunOptions{.piece_size = 32 * 1024, .piece_interval = milliseconds(200)},
            backup::BackupRun::Ports{visitor_, disk_.hub, clock_}, std::move(load_.catalog()));
    }
    return work;
}

bool ends_restorable(const backup::Catalog& catalog) {
    const auto stretches = catalog.stretches();
    return !stretches.empty() && restores_required(stretches.back());
}

bool restores_required(const backup::Stretch& stretch) {
    return stretch.restorable_from && std::ranges::count(stretch.lacking, HistoryOracle::kRequired,
                                          &backup::ApplicationFacts::name) == 0;
}

std::string BackupLife::end() const {
    const std::optional<Error>& error = run_ ? run_->error() : load_.error();
    return error ? error->message : "";
}

std::vector<std::byte> sequencer_command(const sequencer::ControlCommand& command, Duration timeout) {
    return sequencer::encode_command(command, 0, timeout);
}

int CommandLife::poll(Instant now) {
    if (command_.empty() || now < next_) {
        return 0;
    }
    const auto is_open = requests_.await(client_, cluster::kOperatorChannel, cluster::kOperatorRequestStream);
    if (!is_open || !*is_open) {
        return 0;
    }
    next_ = now + milliseconds(requests_->offer(command_).is_ok() ? 200 : 10);
    return 1;
}

}  // namespace fulmar::sim
