/// Copies the members' and the applications' snapshots into the backup, one at a time and the oldest first.
/// Each is checked as it arrives, and a damaged one is fetched from another member.
/// threads: the visitor's.  errors: trouble() while a snapshot fails, which it keeps trying.
/// bounds: a few MiB of memory, whatever the snapshot's length.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "backup/cluster_survey.h"

namespace fulmar::backup {

class SnapshotCopy {
  public:
    explicit SnapshotCopy(const RunParts& parts);
    /// It must be idle, or be destroyed together with the storage.
    ~SnapshotCopy();

    /// From now on it wants the snapshots that the survey lists at or after `floor`.
    void want(const ClusterSurvey& survey, std::int64_t floor);
    /// It begins no snapshot that lies after the position `until`. Returns the work done.
    int poll(Instant now, std::int64_t until);
    /// It gives up the snapshot that is under way, and begins no other.
    void stop() { is_stopped_ = true; }

    [[nodiscard]] bool is_idle() const { return transfer_ == nullptr; }
    /// Returns whether it wants a snapshot at or before this position that the backup lacks.
    [[nodiscard]] bool lacks_any_until(std::int64_t position) const;
    /// Returns how much it still has to copy.  units: bytes
    [[nodiscard]] std::uint64_t length_wanted() const;
    [[nodiscard]] std::optional<Error> trouble() const;

  private:
    class Transfer;
    struct Wanted {
        std::string label;  ///< for people, and unique
        std::int64_t position = 0;
        std::uint64_t length = 0;
        std::optional<ApplicationSnapshot> application{};  ///< It is empty for a member's snapshot.
    };
    struct Failure {
        Instant retry_at;
        cluster_client::VisitTarget target;
        std::optional<Error> trouble;
    };

    [[nodiscard]] bool is_in_catalog(const Wanted& wanted) const;
    void begin_next(Instant now, std::int64_t until);
    void end_transfer(Instant now);

    const RunParts parts_;
    bool is_sequencer_ = false;
    std::vector<Wanted> wanted_;               // in the order of their positions
    std::map<std::string, Failure> failures_;  // by label
    MemberTurns turns_;
    std::unique_ptr<Transfer> transfer_;
    bool was_too_slow_ = false;  // The members removed the last snapshot before it was copied.
    bool is_stopped_ = false;
};

}  // namespace fulmar::backup
