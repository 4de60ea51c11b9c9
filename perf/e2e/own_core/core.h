/// The parties that one thread polls, and what the two threads of a run tell each other.
/// threads: a Core and its parties belong to one thread. Both threads use the Run.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "fulmar/result.h"
#include "perf/e2e/node.h"
#include "perf/e2e/own_core/own_core.h"

namespace fulmar::perf::own_core {

/// A run passes through these in turn. A thread that fails goes to kEnded at once.
enum class Phase : std::uint8_t {
    kBegun,

    kLed,  ///< Member 0 leads.
    kApplicationOpen,
    kLoaded,
    kDraining,  ///< The gateways send no more.
    kOthersProved,
    kEnded,
};

struct Run {
    struct alignas(64) Progress {
        std::atomic<std::uint64_t> index{0};  ///< of the core's slowest party
        std::atomic<std::int64_t> busy_ns{0};
    };

    /// The phase never goes back.
    void reach(Phase next) {
        for (Phase old = phase; old < next && !phase.compare_exchange_weak(old, next);) {
        }
    }
    [[nodiscard]] std::uint64_t slowest_index() const {
        return std::min<std::uint64_t>(subject.index, others.index);
    }

    Progress subject{};
    Progress others{};
    std::atomic<Phase> phase{Phase::kBegun};
    std::atomic<int> members_started{0};
    std::atomic<std::int64_t> log_end{0};  ///< The leader sets it when the load has ended.
    Settings settings;
    std::string dir;  ///< It holds the links' sockets and the members' small files.
};

class Party {
  public:
    Party() = default;
    virtual ~Party() = default;
    Party(const Party&) = delete;
    Party& operator=(const Party&) = delete;

    /// Returns the amount of work done.
    virtual int poll(Instant now) = 0;
    /// Returns the last index that the party has handled. The load never gets far ahead of it.
    [[nodiscard]] virtual std::uint64_t index() const { return UINT64_MAX; }
    /// Returns why the party cannot go on, or an empty string.
    [[nodiscard]] virtual std::string failure() const { return {}; }
    /// Returns which work of the run the party has not done yet, or an empty string.
    [[nodiscard]] virtual std::string lack() const { return {}; }
};

class Core {
  public:
    Core(Run& run, Run::Progress& progress) : run_(run), progress_(progress) {}
    ~Core() {
        while (!parties_.empty()) {
            parties_.pop_back();  // A later party may use an earlier one.
        }
    }
    Core(const Core&) = delete;
    Core& operator=(const Core&) = delete;

    template <class P>
    P& add(std::unique_ptr<P> party) {
        return static_cast<P&>(*parties_.emplace_back(std::move(party)));
    }

    /// Polls each party once. Only a turn that finds work counts as busy time.
    int turn() {
        int work = 0;
        std::uint64_t index = UINT64_MAX;
        for (const auto& party : parties_) {
            work += party->poll(now_);
            index = std::min(index, party->index());
        }
        const Instant begin = std::exchange(now_, Node::clock_now());
        if (work > 0) {
            busy_ = busy_ + (now_ - begin);
            progress_.index.store(index == UINT64_MAX ? 0 : index, std::memory_order_relaxed);
            progress_.busy_ns.store(busy_.ns, std::memory_order_relaxed);
        } else if (on_idle) {
            on_idle();
            now_ = Node::clock_now();
        }
        return work;
    }

    /// Polls until `is_done`, which it asks once a millisecond. The error says that `what` has not happened.
    Status await(
        const std::string& what, const std::function<bool()>& is_done, Duration limit = seconds(30)) {
        now_ = Node::clock_now();
        for (const Instant deadline = now_ + limit; !is_done();) {
            if (const std::string why = first_of(&Party::failure); !why.empty()) {
                return fail(ErrorCode::kGeneric, why);
            }
            if (stop_requested() || run_.phase == Phase::kEnded || now_ > deadline) {
                return fail(ErrorCode::kGeneric,
                    (now_ > deadline ? "timed out before " : "interrupted before ") + what);
            }
            for (const Instant end = now_ + milliseconds(1); now_ < end;) {
                (void)turn();
            }
        }
        return Done{};
    }
    Status await(const std::string& what, Phase phase, Duration limit = seconds(30)) {
        return await(
            what, [&] { return run_.phase >= phase; }, limit);
    }

    /// Succeeds once every party has done all its work.
    Status prove() {
        const Status done = await(
            "the proof", [this] { return run_.log_end > 0 && first_of(&Party::lack).empty(); }, seconds(20));
        return done ? done : fail(ErrorCode::kGeneric, done.error().message + ": " + first_of(&Party::lack));
    }

    /// It follows a turn without work.
    std::function<void()> on_idle;

  private:
    [[nodiscard]] std::string first_of(std::string (Party::*ask)() const) const {
        for (const auto& party : parties_) {
            if (std::string answer = (*party.*ask)(); !answer.empty()) {
                return answer;
            }
        }
        return {};
    }

    Run& run_;
    Run::Progress& progress_;
    std::vector<std::unique_ptr<Party>> parties_;
    Instant now_;
    Duration busy_;
};

}  // namespace fulmar::perf::own_core
