/// Replays a stored log through a build of an application, and reports where its results differ from the log.
/// The log arrives as a tape (tape.h), which is not trusted.
/// threads: one owner.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string_view>
#include <vector>

#include "sequencer/application/host_load.h"
#include "sequencer/application/rehearsal.h"
#include "sequencer/application/tape.h"

namespace fulmar::sequencer {

class TapePlayer {
  public:
    /// It uses only `from`, `to` and `act_as` of the options.
    TapePlayer(std::string_view group, std::uint32_t version, Application& build,
        const ReplayOptions& options, const ApplicationHost::Options& of_host = {});

    [[nodiscard]] Rehearsal& rehearsal() { return rehearsal_; }
    [[nodiscard]] ApplicationHost& host() { return host_; }
    /// Call it before take() if a snapshot of the host is to follow.
    void expect_snapshot() { expects_snapshot_ = true; }

    /// Calls `look` once, when the build has handled this index. A replay that begins later never calls it.
    void look_at(std::uint64_t index, std::function<void()> look) {
        look_at_ = index;
        look_ = std::move(look);
    }
    /// Plays the next bytes of the tape, in pieces of any length.
    void take(std::span<const std::byte> bytes);
    [[nodiscard]] bool wants_more() const {
        return !has_ended_ && !error_ && !rehearsal_.replica().error() &&
               !rehearsal_.comparison().is_finished();
    }
    /// Ends the replay with this error.
    void abort(Error why) { error_ = std::move(why); }
    /// The replay's result. Call it once wants_more() is false.
    [[nodiscard]] ReplayOutcome outcome() const;

  private:
    [[nodiscard]] Status play(tape::FrameKind kind, std::span<const std::byte> bytes);
    [[nodiscard]] Status begin(std::span<const std::byte> bytes);
    [[nodiscard]] Status load(std::span<const std::byte> bytes);
    [[nodiscard]] Status finish_load();
    [[nodiscard]] Status take_rule(std::span<const std::byte> bytes);
    [[nodiscard]] Status apply(std::span<const std::byte> entry);
    void choose_version();
    /// Returns an error if the replay has compared nothing, or the log has ended before the wanted index.
    [[nodiscard]] std::optional<Error> shortfall() const;

    std::uint64_t from_;
    const std::uint64_t to_;
    const std::optional<std::uint32_t> act_as_;
    std::set<std::uint32_t> acted_as_;
    ApplicationHost host_;
    Rehearsal rehearsal_;
    tape::Begin begin_;
    Rules rules_;
    ApplicationHost order_only_;  // loads the snapshot if the application begins empty
    std::optional<HostLoad> load_;
    bool expects_snapshot_ = false;
    bool is_loaded_ = false;
    std::vector<std::byte> unread_;
    bool has_ended_ = false;
    std::uint64_t look_at_ = 0;
    std::function<void()> look_;
    std::optional<Error> error_;
};

}  // namespace fulmar::sequencer
