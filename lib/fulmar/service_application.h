/// Runs a cluster's service as an application of a sequencer, unchanged:
///
///     return fulmar::follow_checked<fulmar::ServiceApplication>(
///         "shop", 1, argc, argv, std::make_unique<Shop>());
///
/// Each source appears as a session whose id is the source's id. A message's position is its index.
/// These features of a cluster have no counterpart in a sequencer:
///   close_session()   returns false, because a service cannot end a source's connection
///   principal         sessions have none; the sequencer checks who may write before it sequences
///   query()           is never called, because nobody asks replicas directly
///   on_role()         is never called, because replicas have no roles
/// threads and errors: the same as for an Application.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <set>
#include <span>

#include "fulmar/application.h"
#include "fulmar/cluster_service.h"

namespace fulmar {

class ServiceApplication final : public Application {
  public:
    explicit ServiceApplication(std::unique_ptr<ClusterService> service) : service_(std::move(service)) {}

    void on_message(const Sequenced& message, Turn& turn) override;
    void on_timer(std::uint64_t timer, Turn& turn) override;
    void on_source(const SequencerSource& source, SourceEvent event, Turn& turn) override;

    [[nodiscard]] bool take_snapshot(SnapshotWriter& writer, std::size_t bytes_wanted) override;
    [[nodiscard]] Status load_snapshot(std::span<const std::byte> record, std::uint32_t version) override;
    /// Hashes a snapshot, so it takes as long as one.
    [[nodiscard]] std::uint64_t state_hash() const override;

  private:
    class Context;

    void write_own(SnapshotWriter& writer) const;
    [[nodiscard]] Status load_own(std::span<const std::byte> record);

    std::unique_ptr<ClusterService> service_;
    std::set<std::int64_t> sessions_;  ///< the open sessions
    std::set<std::int64_t> timers_;    ///< the timers that have not fired
    bool is_own_written_ = false;      ///< write_own() has run for the snapshot in progress
    bool is_own_loaded_ = false;
};

}  // namespace fulmar
