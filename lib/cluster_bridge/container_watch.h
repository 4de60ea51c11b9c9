/// Lets one container start, and then follows it by the driver's counters: whether it lives, and how far it
/// has read. Containers on one driver share their streams, so only the counters tell them apart.
/// threads: the member's thread.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "client/pending_counter.h"
#include "cluster_bridge/messages.h"
#include "cluster_member/layer.h"
#include "fulmar/sbe/decoder.h"
#include "health/member_health.h"

namespace fulmar::bridge {

/// A subscriber of one stream.
struct Reader {
    std::int64_t client_id = -1;
    std::int64_t registration_id = -1;
    std::int32_t position_counter = kNullCounterId;
};
/// This takes a pass over all counters.
[[nodiscard]] std::vector<Reader> readers_of(
    const ExclusivePublication& stream, const CountersReader& counters);
/// Returns a channel that subscribes to no other stream.
[[nodiscard]] std::string channel_of(const ExclusivePublication& stream);
/// Reports an error that the member outlives.
void report(const cluster::LayerPorts& member, std::string line);
void report_malformed(const cluster::LayerPorts& member, std::int32_t stream_id);

class ContainerWatch {
  public:
    explicit ContainerWatch(const cluster::LayerPorts& member);

    /// Tells containers where the member's state begins. Returns true once one has started, and no other is
    /// there.
    [[nodiscard]] Result<bool> await_start(const ExclusivePublication& orders);
    void on_started(const sbe::Decoder<ServiceAck>& ack);
    void on_joined(const ExclusivePublication& orders, const ExclusivePublication& log, Instant now);
    /// The container has sent something.
    void on_heard() { waited_ = {}; }
    /// The container will count the exception, which shows elsewhere.
    void on_snapshot_failed() { ++failed_snapshots_; }

    /// patience: for how long the container may make no progress, unless the election timeout is longer. It
    /// is empty if no work waits.
    /// errors: the container has ended.
    [[nodiscard]] Status poll(
        const ExclusivePublication& orders, std::optional<Duration> patience, Instant now);

    /// The container has handled the log up to here, and has sent all that follows from it.
    [[nodiscard]] std::int64_t position() const { return counters_.value(of_log_.position_counter); }
    [[nodiscard]] cluster::ContainerState state() const { return state_; }
    /// The container may stand still, so further requests might never be answered.
    [[nodiscard]] bool is_silent() const;
    /// The container has handled the term's event that ends at `end`, and has not ended over its version.
    [[nodiscard]] bool has_accepted(const ExclusivePublication& orders, std::int64_t end, Instant now);
    /// Counts the container's exceptions, and looks for a second container.
    void search(const ExclusivePublication& orders, Instant now);
    [[nodiscard]] std::int64_t errors() const {
        return std::max<std::int64_t>(seen_errors_ - failed_snapshots_, 0);
    }

  private:
    const cluster::LayerPorts& member_;
    const CountersReader counters_;
    cluster::ContainerState state_ = cluster::ContainerState::kAbsent;
    client::PendingCounter recovery_;
    std::vector<std::int64_t> started_;  // the ids of clients
    Reader of_orders_;
    Reader of_log_;
    std::int64_t seen_position_ = 0;
    std::int64_t seen_errors_ = 0;
    std::int64_t failed_snapshots_ = 0;
    std::int32_t heartbeat_ = kNullCounterId;
    std::int64_t seen_heartbeat_ = 0;
    Duration silent_{};
    bool has_second_ = false;
    Duration waited_{};
    Instant looked_at_{};
    Instant search_at_{};
    std::optional<Instant> threw_at_;  // since it has joined
};

}  // namespace fulmar::bridge
