/// Runs a cluster's service as an application of a sequencer, unchanged:
///
///     return fulmar::follow_checked<fulmar::ServiceApplication>(
///         "shop", 1, argc, argv, std::make_unique<Shop>());
///
/// Each source appears as a session whose id is the source's id. A message's position is its index.
/// These features of a cluster have no counterpart in a sequencer:
/// - close_session() returns false, because a service cannot end a source's connection.
/// - Sessions have no principal. The sequencer checks who may write before it sequences.
/// - query() is never called, because nobody asks replicas directly.
/// - on_role() is never called, because replicas have no roles.
///
/// Threads and errors are as for an Application.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <span>

#include "fulmar/application.h"
#include "fulmar/cluster_service.h"
#include "fulmar/running_hash.h"

namespace fulmar {

/// An Application that forwards the order to a ClusterService.
class ServiceApplication final : public Application {
  public:
    /// `interval` is the number of indexes between comparisons of the replicas' states (hash_interval()).
    explicit ServiceApplication(
        std::unique_ptr<ClusterService> service, std::optional<std::uint64_t> interval = std::nullopt)
        : service_(std::move(service)), interval_(interval) {}
    /// For a service that keeps a running hash: `ServiceApplication(std::move(shop), &Shop::running_hash)`.
    template <class Service, class Owner>
    ServiceApplication(std::unique_ptr<Service> service, std::uint64_t (Owner::*running)() const,
        std::optional<std::uint64_t> interval = std::nullopt)
        : running_([of = service.get(), running] { return (of->*running)(); }),
          service_(std::move(service)),
          interval_(interval) {}

    void on_message(const Sequenced& message, Turn& turn) override;
    void on_timer(std::uint64_t timer, Turn& turn) override;
    void on_source(const SequencerSource& source, SourceEvent event, Turn& turn) override;

    [[nodiscard]] bool take_snapshot(SnapshotWriter& writer, std::size_t bytes_wanted) override;
    [[nodiscard]] Status load_snapshot(std::span<const std::byte> record, std::uint32_t version) override;
    /// Hashes the records of a snapshot, so it takes as long as taking a snapshot.
    [[nodiscard]] std::uint64_t state_hash() const override;
    [[nodiscard]] std::optional<std::uint64_t> running_hash() const override;
    [[nodiscard]] std::optional<std::uint64_t> hash_interval() const override { return interval_; }

  private:
    class Context;

    void add_timer(std::int64_t id);
    [[nodiscard]] bool remove_timer(std::int64_t id);
    void write_own(SnapshotWriter& writer) const;
    [[nodiscard]] Status load_own(std::span<const std::byte> record);

    std::function<std::uint64_t()> running_;  ///< empty: the service has no running hash
    std::unique_ptr<ClusterService> service_;
    std::optional<std::uint64_t> interval_;
    RunningHash own_hash_;
    std::set<std::int64_t> sessions_;  ///< the open sessions
    std::set<std::int64_t> timers_;    ///< the timers that have not fired
    bool is_own_written_ = false;      ///< write_own() has run for the snapshot in progress
    bool is_own_loaded_ = false;
};

}  // namespace fulmar
