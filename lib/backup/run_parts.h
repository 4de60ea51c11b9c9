/// The settings of a running backup, and what its parts share.
/// threads: values.  units: lengths in bytes.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "archive/storage_hub.h"
#include "backup/chain_writer.h"
#include "cluster_client/visitor.h"
#include "port/clock.h"

namespace fulmar::backup {

struct RunOptions {
    static constexpr std::uint64_t kPieceSizeMin = 4096;
    /// A piece ends with a whole message, so it may be longer than its size.
    static constexpr std::uint64_t kPieceSizeMax = kPieceLengthMax / 4;

    /// The members know the backup's claim by this name.
    std::string name = "backup";
    /// A piece is cut at this length, or when its first message has waited for `piece_interval`.
    std::uint64_t piece_size = std::uint64_t{16} << 20;
    Duration piece_interval = seconds(5);
    /// What an idle cluster writes waits this long instead.
    Duration idle_interval = seconds(600);
    /// The backup ends when it has all that was committed at its start.
    bool is_once = false;
    /// Hears a line for people about each gap and each snapshot.
    std::function<void(const std::string&)> on_notice{};
};

/// All outlive the part that has them.
struct RunParts {
    const RunOptions& options;
    cluster_client::Visitor& visitor;
    archive::StorageHub& hub;
    port::Clock& clock;
    ChainWriter& chain;
};

/// Takes the members in turn, for a request that the preferred one has answered badly.
class MemberTurns {
  public:
    [[nodiscard]] cluster_client::VisitTarget next(const cluster_client::Visitor& visitor) {
        const std::vector<std::int32_t> ids = visitor.member_ids();
        return ids.empty() ? cluster_client::VisitTarget::any()
                           : cluster_client::VisitTarget::member(ids[turn_++ % ids.size()]);
    }

  private:
    std::size_t turn_ = 0;
};

/// The code says whether waiting may help: it is kResourceTemporarilyUnavailable unless the members refuse.
[[nodiscard]] inline Error error_of(const cluster_client::VisitResult& result) {
    const bool is_refusal =
        result.fault == cluster::VisitFault::kRefused || result.fault == cluster::VisitFault::kNotLoggedIn;
    return {is_refusal ? ErrorCode::kNotSupported : ErrorCode::kResourceTemporarilyUnavailable, result.text};
}

[[nodiscard]] inline Error other_history_error() {
    return {ErrorCode::kGeneric,
        "the members are of another history than this backup, as they are after `restore` or `recover`: keep "
        "this directory, and run the backup into a new one"};
}

}  // namespace fulmar::backup
