/// Runs a build of an application on the log, and compares the build's outputs with the logged ones instead
/// of sending them. This class serves canaries, and replays of a stored log (fulmar/rehearsal.h).
///
/// The class wraps the build, so that the Comparison sees each input. It never calls the build's on_live(),
/// so the build has no effects outside the order.
/// threads: the host's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>

#include "sequencer/application/application_host.h"
#include "sequencer/application/comparison.h"

namespace fulmar::sequencer {

class Rehearsal final : private Application {
  public:
    /// Adds a replica to the host. The host must apply nothing once this object is destroyed. The build
    /// receives no index after `to`.
    Rehearsal(ApplicationHost& host, std::string_view group, std::uint32_t version, Application& build,
        std::uint64_t to = UINT64_MAX)
        : build_(build),
          to_(to),
          replica_(host.add(group, version, *this)),
          comparison_(replica_.outbox(), to) {
        replica_.agreement().rehearse(comparison_);
        replica_.states().find_hash_kinds(build);
    }

    /// Calls `pause` once, before the build receives this index or a later one.
    void break_at(std::uint64_t index, std::function<void(std::uint64_t index)> pause) {
        break_at_ = index;
        pause_ = std::move(pause);
    }

    [[nodiscard]] Replica& replica() const { return replica_; }
    [[nodiscard]] Comparison& comparison() { return comparison_; }
    [[nodiscard]] const Comparison& comparison() const { return comparison_; }

  private:
    /// Returns whether the build receives the current event. It pauses first if break_at() says so.
    [[nodiscard]] bool admit() {
        if (replica_.cause() >= break_at_ && replica_.cause() <= to_ && pause_) [[unlikely]] {
            std::exchange(pause_, nullptr)(replica_.cause());
        }
        return replica_.cause() <= to_;
    }

    // perf/instructions/crossing.py counts what happens in this function.
    [[gnu::noinline]] void on_message(const Sequenced& message, Turn& turn) override {
        if (admit()) {
            comparison_.on_input(message);
            build_.on_message(message, turn);
        }
    }
    void on_timer(std::uint64_t timer, Turn& turn) override {
        if (admit()) {
            build_.on_timer(timer, turn);
        }
    }
    void on_source(const SequencerSource& source, SourceEvent event, Turn& turn) override {
        if (admit()) {
            build_.on_source(source, event, turn);
        }
    }
    [[nodiscard]] bool take_snapshot(SnapshotWriter& writer, std::size_t bytes_wanted) override {
        return build_.take_snapshot(writer, bytes_wanted);
    }
    [[nodiscard]] Status load_snapshot(std::span<const std::byte> record, std::uint32_t version) override {
        return build_.load_snapshot(record, version);
    }
    [[nodiscard]] std::uint64_t state_hash() const override { return build_.state_hash(); }
    [[nodiscard]] std::optional<std::uint64_t> running_hash() const override { return build_.running_hash(); }
    [[nodiscard]] std::optional<std::uint64_t> hash_interval() const override {
        return build_.hash_interval();
    }
    [[nodiscard]] std::optional<std::uint32_t> oldest_version() const override {
        return build_.oldest_version();
    }
    void on_version(std::uint32_t version) override { build_.on_version(version); }
    void on_skipped(const Sequenced& message, Turn& turn) override {
        if (admit()) {
            comparison_.on_input(message);
            build_.on_skipped(message, turn);
        }
    }

    Application& build_;
    const std::uint64_t to_;
    Replica& replica_;
    Comparison comparison_;
    std::uint64_t break_at_ = UINT64_MAX;
    std::function<void(std::uint64_t)> pause_;
};

}  // namespace fulmar::sequencer
