/// Sends a replica's output into the order, and reports its progress to the leader. It starts only after the
/// replica has caught up once, because earlier output may be in the order already.
/// threads: single-threaded.
/// errors: error() is permanent. A replica that may no longer write is not an error here.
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
    /// `order` is the state of the order as far as the replica has read it.
    ReplicaWriter(Client& client, const FollowerOptions& options, Replica& replica, const OrderState& order)
        : replica_(replica),
          order_(order),
          name_(options.replica),
          writer_(client,
              {.sequencer = options.sequencer,
                  .name = replica.group(),
                  .kind = SourceKind::kGroup,
                  .replica = options.replica,
                  .waits_for_cluster = true,
                  .is_eager = options.is_eager},
              replica.outbox()) {}

    /// Sends outputs and reports, and returns the work done.
    /// applied: the last committed index that the replica has processed. An eager replica may be further.
    /// term: the log's leadership term at that index. No output is sent to the leader of a later term,
    /// because the output may answer messages that this leader's log has lost.
    int poll(Instant now, std::uint64_t applied, std::int64_t term, bool is_live);
    /// Sends a report if one is due, which also keeps the session alive. With the log's `term`, it sends
    /// outputs too.
    void send_inside_entry(Instant now, std::uint64_t applied, std::optional<std::int64_t> term);
    [[nodiscard]] Instant next_due(Instant now) const { return writer_.next_due(now); }
    /// The term of the leader that the replica writes to. It is -1 before the replica has caught up, and
    /// while it has no session.
    [[nodiscard]] std::int64_t declared_term() const { return declared_term_; }
    /// Sends a ReadsAhead. Returns false if that cannot be sent now.
    [[nodiscard]] bool report_ahead(std::int32_t tail, std::uint64_t handled);
    /// Queues a report that the replica can restart from this snapshot, and no longer needs the log before
    /// it.
    void on_snapshot(std::uint64_t index, std::int64_t position) { snapshot_ = SnapshotAt{index, position}; }
    void on_failed_snapshot(std::int64_t position, std::string_view why) {
        failure_ = SnapshotFailure{position, std::string(why.substr(0, kSnapshotReasonMax))};
    }

    /// Sets the longest message that the log accepts.  units: bytes
    void set_max_length(std::size_t length) { writer_.set_max_length(length); }
    /// See SourceWriter::follow_members().
    void follow_members(const std::shared_ptr<cluster_client::KnownMembers>& known) {
        writer_.follow_members(known);
    }

    /// Makes the writer declare the replica's version to the leader (ActsAs). Call this after each change of
    /// the rules.
    void on_rules() {
        report_version_at_ = {};
        declared_term_ = -1;
    }

    /// True once the order knows the replica and accepts its messages.
    [[nodiscard]] bool has_opened() const { return writer_.opening().has_value(); }
    /// True if an operator has halted the group since this replica opened.
    [[nodiscard]] bool is_halted() const {
        return writer_.opening() && replica_.halted_at() > writer_.opening()->index;
    }
    [[nodiscard]] const std::optional<Error>& error() const { return writer_.error(); }
    [[nodiscard]] EndReason end_reason() const { return writer_.end_reason(); }
    /// Describes what the writer is waiting for before it has opened.
    [[nodiscard]] std::string_view step() const { return writer_.step(); }

  private:
    /// The interval of progress reports. An earlier timer deadline is reported at once, because the leader
    /// schedules its tick by the earliest deadline that it knows.
    static constexpr Duration kReportInterval = milliseconds(10);
    static constexpr Duration kRepeatInterval = milliseconds(90);
    static constexpr std::uint64_t kReportMessages = 1024;
    /// A divergence is reported repeatedly, because the report is lost if the leader dies.
    static constexpr Duration kDivergenceInterval = seconds(1);
    /// The version is reported repeatedly, because a new leader does not know it.
    static constexpr Duration kVersionInterval = seconds(1);

    void report_progress(Instant now, std::uint64_t applied);
    void report_state(Instant now, std::uint64_t applied);
    void report_divergence(Instant now);
    void report_snapshot();
    void report_failed_snapshot();
    void report_version(Instant now);
    /// Tells the leader as which version the replica acts. Returns false if that cannot be sent now.
    [[gnu::cold]] bool declare(Instant now);

    const Replica& replica_;
    const OrderState& order_;
    const std::string name_;
    SourceWriter writer_;
    bool has_been_live_ = false;
    std::uint32_t numbering_ = 0;      ///< GroupAgreement::numbering() when the writer was last rewound
    std::int64_t declared_term_ = -1;  ///< the term of the leader that has got ActsAs on this session
    Instant declare_at_{};
    Instant report_at_{};
    std::uint64_t reported_applied_ = 0;
    std::int64_t reported_deadline_ = 0;
    StateAt unreported_;  ///< the next state hash to report; a newer one does not replace it
    std::uint64_t reported_hash_index_ = 0;  ///< the index of the last state hash
    Instant report_divergence_at_{};
    Instant report_version_at_{};
    struct SnapshotAt {
        std::uint64_t index = 0;
        std::int64_t position = 0;
    };
    std::optional<SnapshotAt> snapshot_;  ///< not yet reported to the log
    struct SnapshotFailure {
        std::int64_t position = 0;
        std::string reason;
    };
    std::optional<SnapshotFailure> failure_;  ///< not yet reported to the leader
};

}  // namespace fulmar::sequencer
