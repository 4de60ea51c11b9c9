#include "perf/e2e/sequencer_replay.h"

#include <algorithm>
#include <filesystem>
#include <fmt/format.h>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <unistd.h>

#include "perf/e2e/report.h"

namespace fulmar::perf {

namespace {

/// Behind the snapshot of the one that joins again.
constexpr std::int64_t kBehindSnapshot = 100'000;
constexpr std::uint64_t kWrittenAtOnce = 8'192;

class EmptyApplication final : public Application {
  public:
    void on_message(const Sequenced& /*message*/, Turn& /*turn*/) override { ++told_; }
    [[nodiscard]] bool take_snapshot(SnapshotWriter& writer, std::size_t /*bytes_wanted*/) override {
        writer.write(bytes_of(told_));
        return true;
    }
    [[nodiscard]] Status load_snapshot(std::span<const std::byte> record, std::uint32_t) override {
        std::copy_n(record.begin(), std::min(record.size(), sizeof told_),
            std::as_writable_bytes(std::span(&told_, 1)).begin());
        return Done{};
    }
    [[nodiscard]] std::uint64_t state_hash() const override { return told_; }

  private:
    std::uint64_t told_ = 0;
};

class ReplayRun {
  public:
    ReplayRun(ClusterStage& stage, const SequencerOptions& sequencer)
        : stage_(stage),
          sequencer_(sequencer),
          folder_(fmt::format("{}/fulmar-perf-{}-snapshots", stage.cluster.logs, ::getpid())) {}
    ~ReplayRun() {
        std::error_code ignored;
        std::filesystem::remove_all(folder_, ignored);
    }
    ReplayRun(const ReplayRun&) = delete;
    ReplayRun& operator=(const ReplayRun&) = delete;

    Status open();
    /// Until the order has so many more.
    Status write(std::int64_t messages);
    /// How long a follower takes until it has been told everything.  units: seconds
    Result<double> join();
    /// Messages that it was told.
    [[nodiscard]] std::uint64_t told() const { return told_; }

  private:
    ClusterStage& stage_;
    const SequencerOptions& sequencer_;
    const std::string folder_;
    std::unique_ptr<Gateway> gateway_;
    std::uint64_t told_ = 0;
};

Status ReplayRun::open() {
    FULMAR_TRY(gateway,
        Gateway::open(stage_.node->client(), {.sequencer = sequencer_, .name = "fulmar-perf replay"}));
    gateway_ = std::move(gateway);
    return Done{};
}

Status ReplayRun::write(std::int64_t messages) {
    const std::vector<std::byte> message(stage_.options.size_min);
    Progress progress(Node::clock_now(), "messages written", stage_.options.json);
    for (std::int64_t sent = 0; sent < messages || gateway_->open_messages() > 0;) {
        while (sent < messages && gateway_->open_messages() < kWrittenAtOnce &&
               gateway_->send(message).is_ok()) {
            ++sent;
        }
        stage_.node->poll();
        (void)gateway_->poll(stage_.node->now(), [](const Sequenced&) {});
        progress.show(stage_.node->now(), sent, messages);
        if (gateway_->error() || stop_requested()) {
            return gateway_->error() ? Unexpected{*gateway_->error()}
                                     : fail(ErrorCode::kGeneric, "it was stopped");
        }
    }
    return Done{};
}

Result<double> ReplayRun::join() {
    EmptyApplication application;
    FULMAR_TRY(follower, Follower::join(stage_.node->client(), {.sequencer = sequencer_,
                                                                   .replica = "replay",
                                                                   .writes = false,
                                                                   .snapshots = folder_,
                                                                   .from_start = true,
                                                                   .checks_snapshots = false}));
    follower->add("replay", 1, application);
    const Instant start = Node::clock_now();
    Progress progress(start, "messages read", stage_.options.json);
    while (!follower->is_live()) {
        stage_.node->poll();
        (void)follower->poll(stage_.node->now());
        progress.show(stage_.node->now(), static_cast<std::int64_t>(follower->index()), 0);
        if (follower->error() || stop_requested()) {
            return follower->error() ? Unexpected{*follower->error()}
                                     : fail(ErrorCode::kGeneric, "it was stopped");
        }
    }
    const Instant end = Node::clock_now();
    told_ = application.state_hash();
    follower->close();
    return static_cast<double>((end - start).ns) / 1e9;
}

}  // namespace

Result<bool> measure_replay(ClusterStage& stage, const SequencerOptions& sequencer) {
    ReplayRun run(stage, sequencer);
    FULMAR_TRY_VOID(run.open());
    const std::int64_t messages = stage.cluster.replay;
    FULMAR_TRY_VOID(run.write(messages));
    FULMAR_TRY(whole_s, run.join());
    const std::uint64_t first = run.told();
    FULMAR_TRY_VOID(run.write(kBehindSnapshot));
    FULMAR_TRY(rest_s, run.join());
    const bool is_whole = std::cmp_greater_equal(first, messages) &&
                          run.told() == first + static_cast<std::uint64_t>(kBehindSnapshot);
    const double rate = static_cast<double>(first) / whole_s;
    if (stage.options.json) {
        const nlohmann::ordered_json figures{{"test", "sequencer replay"}, {"pass", is_whole},
            {"device", stage.node->device()}, {"size", stage.options.size_min}, {"messages", first},
            {"seconds", whole_s}, {"rate_msgs_per_s", rate}, {"behind_snapshot", kBehindSnapshot},
            {"behind_snapshot_s", rest_s}, {"durability", stage.cluster.durability},
            {"logs", stage.cluster.logs}, {"env", environment()}};
        fmt::print("{}\n", figures.dump());
    } else {
        fmt::print(
            "a follower that joined after {} messages read them in {:.2f} s, {:.2f} M/s\n"
            "  from its snapshot, {} messages old, it was at the end in {:.3f} s\n",
            first, whole_s, rate / 1e6, kBehindSnapshot, rest_s);
    }
    return is_whole;
}

}  // namespace fulmar::perf
