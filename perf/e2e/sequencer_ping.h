/// A gateway's messages to an application that answers each with the same bytes.
/// threads: the measuring thread.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/histogram.h"
#include "fulmar/sequencer.h"
#include "perf/e2e/inside_members.h"
#include "perf/e2e/path_trace.h"
#include "perf/e2e/round_trips.h"

namespace fulmar::perf {

/// Answers each message with the same bytes.
class EchoApplication final : public Application {
  public:
    void on_message(const Sequenced& message, Turn& turn) override {
        if (trace != nullptr) {
            trace->on_handled();
        }
        turn.reply(message.bytes);
    }
    [[nodiscard]] bool take_snapshot(SnapshotWriter& writer, std::size_t /*bytes_wanted*/) override {
        writer.write(bytes_of(std::byte{}));  // Without a record it would count as a stub.
        return true;
    }
    [[nodiscard]] Status load_snapshot(std::span<const std::byte> /*record*/, std::uint32_t) override {
        return Done{};
    }
    [[nodiscard]] std::uint64_t state_hash() const override { return 0; }

    PathTrace* trace = nullptr;
};

class SequencerPing final : public RoundTrips {
  public:
    struct Names {
        std::string application = "echo";
        std::string gateway = "fulmar-perf";
        /// The cluster has other uses. So the application is optional and begins at the order's end, and the
        /// gateway writes only to it.
        bool is_guest = false;
    };

    SequencerPing(ClusterStage& stage, const SequencerOptions& sequencer, Names names);

    /// Waits until the replicas are live.
    [[nodiscard]] Status start_application();
    [[nodiscard]] Status open_gateway();
    /// Runs the application until it ends, or until a signal.
    void serve();
    /// Measures at each of the stage's rates and with each of its `reads`, and then looks for the highest
    /// rate within its limit. Returns whether all messages came back.
    [[nodiscard]] bool measure_all();
    /// Returns the highest rate within the limit, if measure_all() has searched for one.
    [[nodiscard]] std::optional<double> highest_rate() const { return highest_rate_; }

    /// Why the gateway or the application has ended, or did not start.
    [[nodiscard]] EndReason end_reason() const;
    [[nodiscard]] std::optional<Error> error() const;
    /// The figures are compared with these of a cluster's commands.
    void set_commands(const Found& commands) { commands_ = commands; }

  private:
    /// The client of the applications.
    [[nodiscard]] Result<Client*> open_beside();
    [[nodiscard]] bool measure_rates();
    [[nodiscard]] bool reads_inbox() const {
        return !stage_.cluster.reads.empty() && stage_.cluster.reads[way_] == "inbox";
    }
    int poll() override;
    bool send(std::span<const std::byte> body) override { return gateway_->send(body).is_ok(); }
    [[nodiscard]] bool is_open() const override {
        return (gateway_ == nullptr || !gateway_->error()) &&
               (followers_.empty() || !followers_.front()->error());
    }
    void reset() override;
    void describe(nlohmann::ordered_json& extra) override;
    void describe_members(nlohmann::ordered_json& extra);
    [[nodiscard]] nlohmann::ordered_json trace_path();
    void on_sequenced(const Sequenced& message);

    ClusterStage& stage_;
    const SequencerOptions& sequencer_;
    const Names names_;
    std::optional<Found> commands_;
    EchoApplication echo_;
    std::unique_ptr<Node> beside_;  // on the leader's machine
    std::vector<std::unique_ptr<Follower>> followers_;
    std::unique_ptr<Gateway> gateway_;
    std::size_t way_ = 0;                   // which of the stage's `reads` the gateway has
    EndReason refusal_ = EndReason::kNone;  // of the start
    base::Histogram sequenced_;             // until the gateway reads its message in the order
    Instant reset_at_;
    Duration members_busy_;  // until then
    std::optional<double> highest_rate_;
    bool has_lost_trace_ = false;
};

}  // namespace fulmar::perf
