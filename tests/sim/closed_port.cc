#include "tests/sim/closed_port.h"

#include <algorithm>
#include <array>
#include <string>

namespace fulmar::sim {
namespace {

class ClosedPort {
  public:
    ClosedPort(const ClosedPortStage& stage, std::uint64_t seed) : stage_(stage), draws_(seed, 41) {}

    bool run() {
        if (!await([this] { return is_whole(); })) {
            fail("the cluster does not become whole");
            return false;
        }
        draw();
        close_until(Instant::never());
        const bool has_stalled = watch();
        close_until(now());
        const std::int64_t before = commit();
        if (!await([&] { return commit() > before && !reports_stall() && is_whole(); })) {
            fail("the cluster does not go on although the port is open again");
        }
        return has_stalled;
    }

  private:
    static constexpr Duration kStep = milliseconds(10);
    static constexpr Duration kRecoveryTimeout = seconds(8);
    static constexpr Duration kStoppedWithin = seconds(10);
    /// The drivers' timeouts have passed by then, so commits that still flow will go on.
    static constexpr Duration kSettles = seconds(1);
    /// Those of the consensus, the log and the catch-up. The log's is drawn most often.
    static constexpr std::array<std::uint16_t, 5> kPorts{9002, 9003, 9003, 9003, 9004};

    [[nodiscard]] Instant now() const { return stage_.time.now; }
    template <class Predicate>
    [[nodiscard]] ClusterHost* find(Predicate&& predicate) const {
        const auto found = std::ranges::find_if(stage_.members,
            [&](const ClusterHost* host) { return host->member() != nullptr && predicate(*host->member()); });
        return found == stage_.members.end() ? nullptr : *found;
    }
    [[nodiscard]] ClusterHost* leader() const {
        return find([](const cluster::Member& each) { return each.is_serving(); });
    }
    [[nodiscard]] bool reports_stall() const {
        return find([](const cluster::Member& each) { return each.health().is_stalled(); }) != nullptr;
    }
    [[nodiscard]] bool is_whole() const {
        return leader() != nullptr && std::ranges::all_of(stage_.members, [](const ClusterHost* host) {
            return host->member() != nullptr && host->member()->health().is_current();
        });
    }
    [[nodiscard]] std::int64_t commit() const {
        std::int64_t most = 0;
        for (const ClusterHost* host : stage_.members) {
            most = std::max(most, host->committed());
        }
        return most;
    }
    template <class Done>
    bool await(Done&& is_done) {
        for (const Instant end = now() + kRecoveryTimeout; now() < end && !stage_.verdict.failed();) {
            if (is_done()) {
                return true;
            }
            stage_.run_for(kStep);
        }
        return false;
    }
    void fail(const std::string& what) {
        if (!stage_.verdict.failed()) {
            stage_.verdict.fail(what + " (" + text_ + ")");
        }
    }

    void draw() {
        port_ = kPorts.at(draws_.below(kPorts.size()));
        is_way_back_ = draws_.chance(0.3);
        text_ = "port " + std::to_string(port_) + (is_way_back_ ? " sends nothing" : " receives nothing");
        if (const double scope = draws_.unit(); scope < 0.3) {
            only_peer_ = leader()->id();
            text_ += ", for member " + std::to_string(only_peer_);
        } else if (scope < 0.45) {
            only_owner_ = stage_.members[draws_.below(stage_.members.size())]->id();
            text_ += ", at member " + std::to_string(only_owner_);
        }
        stage_.verdict.note(text_);
    }

    void close_until(Instant until) {
        const auto is_meant = [](const ClusterHost* host, raft::MemberId only) {
            return only == raft::kNobody || host->id() == only;
        };
        for (const ClusterHost* owner : stage_.members) {
            for (const ClusterHost* peer : stage_.members) {
                if (!is_meant(owner, only_owner_) || !is_meant(peer, only_peer_)) {
                    continue;
                }
                if (is_way_back_) {
                    stage_.net.cut_replies(owner->id(), peer->id(), until, port_);
                } else {
                    stage_.net.cut(peer->id(), owner->id(), until, port_);
                }
            }
        }
    }

    /// Returns whether a member has reported a stall.
    bool watch() {
        const Instant closed_at = now();
        Instant moved_at = closed_at;
        bool has_stalled = false;
        while (!stage_.verdict.failed() && moved_at - closed_at < kSettles) {
            const std::int64_t before = commit();
            stage_.run_for(kStep);
            moved_at = commit() > before ? now() : moved_at;
            has_stalled = has_stalled || reports_stall();
            // A leader's last look may lie a little before the port was closed.
            if (has_stalled && now() - closed_at < cluster::CommitWatch::kStallAfter - milliseconds(100)) {
                fail("a stall is reported too early");
            }
            if (now() - moved_at >= kStoppedWithin) {
                check_verdicts();
                break;
            }
        }
        return has_stalled;
    }

    void check_verdicts() {
        if (const ClusterHost* wrong =
                find([](const cluster::Member& each) { return !each.cause() || !each.cause()->stops; })) {
            fail("nothing has been committed for 10 s, and member " + std::to_string(wrong->id()) +
                 " says: " + line_of(health::Verdict{wrong->member()->cause()}, {}));
        }
    }

    const ClosedPortStage& stage_;
    base::Prng draws_;
    std::uint16_t port_ = 0;
    bool is_way_back_ = false;
    raft::MemberId only_owner_ = raft::kNobody;  // of the port
    raft::MemberId only_peer_ = raft::kNobody;   // that sends to it
    std::string text_ = "no port is closed yet";
};

}  // namespace

bool try_closed_port(const ClosedPortStage& stage, std::uint64_t seed) {
    return ClosedPort(stage, seed).run();
}

}  // namespace fulmar::sim
