/// A replica's way into the order: what its application writes, and what the leader has to know of it. It
/// writes only at the log's end, since before that all it could say may be there already.
/// threads: one.  errors: error() stays. A replica that may not write any more is no error here.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "fulmar/client.h"
#include "fulmar/sequencer.h"
#include "sequencer/application/replica.h"
#include "sequencer/client/source_writer.h"
#include "sequencer/order/order_state.h"

namespace fulmar::sequencer {

class ReplicaWriter {
  public:
    /// order: as the replica has read it.
    ReplicaWriter(Client& client, const FollowerOptions& options, Replica& replica, const OrderState& order)
        : replica_(replica),
          order_(order),
          name_(options.replica),
          writer_(client,
              {.sequencer = options.sequencer,
                  .name = replica.group(),
                  .kind = SourceKind::kGroup,
                  .replica = options.replica,
                  .waits_for_cluster = true},
              replica.outbox()) {}

    /// applied: the last index that the replica was told.
    int poll(Instant now, std::uint64_t applied, bool is_live);
    /// It can begin from here, so that the members need to keep no log before it.
    void on_snapshot(std::uint64_t index, std::int64_t position) { snapshot_ = SnapshotAt{index, position}; }

    /// The log takes messages of this length.  units: bytes
    void set_max_length(std::size_t length) { writer_.set_max_length(length); }

    /// The order knows it, so that its messages are taken.
    [[nodiscard]] bool has_opened() const { return writer_.opening().has_value(); }
    /// An operator has halted the group since this replica came.
    [[nodiscard]] bool is_halted() const {
        return writer_.opening() && replica_.halted_at() > writer_.opening()->index;
    }
    [[nodiscard]] const std::optional<Error>& error() const { return writer_.error(); }
    [[nodiscard]] EndReason end_reason() const { return writer_.end_reason(); }
    /// What it waits for before it has opened.
    [[nodiscard]] std::string_view step() const { return writer_.step(); }

  private:
    /// A leader ticks for the earliest deadline that it knows of, so that an earlier one is told at once.
    static constexpr Duration kReportInterval = milliseconds(10);
    static constexpr Duration kRepeatInterval = milliseconds(90);
    static constexpr std::uint64_t kReportMessages = 1024;
    /// A leader that dies may take with it what it was told.
    static constexpr Duration kDivergenceInterval = seconds(1);
    /// A new leader does not know the replica's version.
    static constexpr Duration kVersionInterval = seconds(1);

    void report(Instant now, std::uint64_t applied);
    void compare(Instant now);
    void tell_divergence(Instant now);
    void tell_snapshot();
    void tell_version(Instant now);

    const Replica& replica_;
    const OrderState& order_;
    const std::string name_;
    SourceWriter writer_;
    bool has_been_live_ = false;
    Instant report_at_{};
    std::uint64_t told_applied_ = 0;
    std::int64_t told_deadline_ = 0;
    std::uint64_t told_state_ = 0;  ///< the index of the last state hash
    Instant tell_divergence_at_{};
    Instant tell_version_at_{};
    struct SnapshotAt {
        std::uint64_t index = 0;
        std::int64_t position = 0;
    };
    std::optional<SnapshotAt> snapshot_;  ///< which the log is to be told of
};

}  // namespace fulmar::sequencer
