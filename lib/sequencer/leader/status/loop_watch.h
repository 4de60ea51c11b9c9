/// Detects applications that answer each other's messages in an endless loop (lib/decisions/0091). The result
/// is shown to operators, and the leader does not stop the loop.
///
/// The watch picks an index, and takes all messages up to that index as roots. It follows the answers to the
/// roots, then the answers to those answers, and so on. Normally this chain ends soon, and the watch picks a
/// new index. In a loop the chain keeps returning to the same applications.
/// threads: the member's thread. A batch outside the chain costs one comparison.
/// bounds: kRunsMax ranges of messages in the chain.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <span>
#include <vector>

#include "fulmar/time.h"
#include "sequencer/leader/replica_reports.h"
#include "sequencer/order/order_state.h"

namespace fulmar::sequencer {

class LoopWatch {
  public:
    /// A well-formed batch of an application, as it was appended.
    struct Output {
        SourceId source = 0;
        cluster::SessionId session = 0;
        std::uint64_t index = 0;  ///< of its first message
        std::int64_t time_ns = 0;
        std::uint64_t cause = 0;
        std::span<const std::byte> messages;
    };
    struct Loop {
        SourceId id = 0;       ///< the lowest source id in the loop, or 0 if there is no loop
        SourceId partner = 0;  ///< the application that this one answers
    };

    /// Both outlive it.
    LoopWatch(const OrderState& applied, const ReplicaReports& reports)
        : applied_(applied), reports_(reports) {}

    /// Whether on_output() needs a batch with this cause.
    [[nodiscard]] bool follows(std::uint64_t cause) const { return cause <= followed_until_ && cause != 0; }
    [[gnu::noinline]] void on_output(const Output& output, Instant now);
    /// Begins the next probe when this one has ended.
    void check(Instant now);
    void clear();

    [[nodiscard]] Loop loop_of(SourceId application) const;

  private:
    static constexpr std::size_t kRunsMax = 131'072;
    static constexpr std::size_t kPathLength = 6;
    static constexpr std::size_t kDepthsCounted = 64;

    /// The writers of a message, of its cause, and so on. 0 stands for an unknown one.
    using Path = std::array<SourceId, kPathLength>;
    /// Consecutive messages of the probe that have the same descent.
    struct Run {
        std::uint64_t first = 0;
        std::uint64_t last = 0;
        std::uint32_t depth = 0;
        Path path{};
    };
    /// How often the probe has come back to one application.
    struct Returns {
        std::uint64_t count = 0;
        std::uint32_t depth = 0;
        Instant last_at;
        Loop loop;
    };

    /// Returns a run of depth 0 for the probe's roots, and null outside the probe.
    [[nodiscard]] const Run* find(std::uint64_t index) const;
    void add(const Run& run);
    void note_return(SourceId application, const Run& cause, Instant now);
    [[nodiscard]] bool is_multiplying(std::uint32_t depth) const;
    [[nodiscard]] std::uint64_t requests_served() const;

    const OrderState& applied_;
    const ReplicaReports& reports_;
    Run roots_;
    std::vector<Run> runs_;
    std::uint64_t followed_until_ = 0;
    std::map<SourceId, Returns> returns_;
    std::array<std::uint64_t, kDepthsCounted> messages_at_depth_{};
    std::uint64_t to_gateways_ = 0;
    Instant now_;
    Instant began_at_;
    Instant answered_at_;
    Instant returned_at_;
};

}  // namespace fulmar::sequencer
