/// Obeys the mark of a takeover, and keeps the directory's marks up to date (cluster/directory_marks.h).
/// threads: the member's.  errors: told to on_error; the next start tries again.
#pragma once

#include <memory>
#include <utility>

#include "cluster/directory_marks.h"
#include "cluster/name_changes.h"
#include "cluster_member/health/peer_settings.h"

namespace fulmar::cluster {

class MarkKeeper {
  public:
    MarkKeeper(const MemberOptions& options, archive::StorageHub& storage, const raft::Node& node,
        DirectoryMarks marks)
        : options_(options), storage_(storage), node_(node), marks_(std::move(marks)) {}

    void poll(const PeerSettings& settings);

    /// Returns whether the term is of a history that an operator's takeover has left.
    [[nodiscard]] bool has_left(raft::Term term) const { return marks_.takeover && precedes_takeover(term); }
    /// The log is still of that history, so the member must not campaign.
    [[nodiscard]] bool awaits_takeover() const {
        return marks_.takeover && precedes_takeover(node_.terms().last_term());
    }

  private:
    [[nodiscard]] bool precedes_takeover(raft::Term term) const;
    [[nodiscard]] NameSteps renew(const PeerSettings& settings);

    const MemberOptions& options_;
    archive::StorageHub& storage_;
    const raft::Node& node_;
    DirectoryMarks marks_;
    std::unique_ptr<NameChanges> changes_;
};

}  // namespace fulmar::cluster
