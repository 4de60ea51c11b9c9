/// The simulator's own count of an application's replicas that differ from the order, and whether it may
/// write.
/// threads: one.
#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace fulmar::sim {

class SequencerVotes {
  public:
    /// holds_even: members hold an application of which as many replicas differ as agree.
    explicit SequencerVotes(bool holds_even) : holds_even_(holds_even) {}

    void on_opened(std::int64_t session, std::uint64_t open_id, const std::string& replica);
    void on_session_end(std::int64_t session) { sessions_.erase(session); }
    /// At this index of the log a replica says that it differs, and has done so from `at` on.
    void on_diverged(std::uint64_t index, std::int64_t session, std::uint64_t at);
    void on_continue(std::uint64_t index);
    void on_revived() {
        for (auto& each : sessions_) {
            each.second.differs_at = 0;
        }
    }

    /// The index by which it is held; 0: it is not.
    [[nodiscard]] std::uint64_t held_at() const { return held_at_; }
    [[nodiscard]] std::uint64_t times_held() const { return times_held_; }
    [[nodiscard]] std::uint64_t times_continued() const { return times_continued_; }

  private:
    struct Replica {
        std::uint64_t open_id = 0;
        std::string name;
        std::uint64_t differs_at = 0;
    };

    const bool holds_even_;
    std::map<std::int64_t, Replica> sessions_;
    std::uint64_t settled_ = 0;
    std::uint64_t held_at_ = 0;
    std::uint64_t times_held_ = 0;
    std::uint64_t times_continued_ = 0;
};

}  // namespace fulmar::sim
