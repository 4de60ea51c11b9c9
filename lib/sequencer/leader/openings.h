/// Decides whether a gateway or a replica may open under the name that it asks for.
///
/// The newest writer of a name wins, so a restarted process never waits for its dead predecessor. If the
/// replaced writer is still running, it may not open again. Otherwise the two would replace each other for
/// ever.
/// threads: the member's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "cluster/history.h"
#include "cluster_member/client_sessions.h"
#include "cluster_member/options.h"
#include "fulmar/sbe/decoder.h"
#include "sequencer/order/order_state.h"

namespace fulmar::sequencer {

/// Why a writer may not write: a cause for its program, and a line for its user.
struct WriterDenial {
    DenialCause cause = DenialCause::kNameTaken;
    std::string reason;
};

class Openings {
  public:
    explicit Openings(const cluster::MemberOptions& options) : options_(options) {}

    /// Returns nothing if the opening may be appended.
    /// source: the source with the opening's name, or null for a new name.
    /// principal: the identity that the opening's session has logged in with.
    [[nodiscard]] std::optional<WriterDenial> judge(const sbe::Decoder<Opened>& opening,
        const SourceState* source, std::span<const std::byte> principal) const;
    /// The same for the terms that follow an opening. `source` is null for a new name.
    [[nodiscard]] static std::optional<WriterDenial> judge_terms(const sbe::Decoder<OpenFor>& terms,
        std::uint64_t open_id, const SourceState* source, cluster::HistoryId history);
    /// The opening was appended. Returns the replica that loses its name by it, or null.
    [[nodiscard]] const Writer* replace(const sbe::Decoder<Opened>& opening, const SourceState& source);
    [[nodiscard]] static WriterDenial halted();
    [[nodiscard]] static WriterDenial replaced(std::string_view replica);

  private:
    static constexpr std::size_t kReplacedMax = 256;

    [[nodiscard]] std::optional<WriterDenial> judge_known(
        const sbe::Decoder<Opened>& opening, const SourceState& source, bool is_owner) const;

    const cluster::MemberOptions& options_;
    /// The open ids of replaced replicas. Only this member knows them. If another leader admits one of these
    /// replicas, it ends the newer one.
    std::deque<std::uint64_t> replaced_;
};

/// The writer ends with EndReason::kRefused, unless a Denial has preceded this.
void refuse_opening(cluster::ClientSessions& sessions, cluster::SessionId session, std::uint64_t open_id,
    std::string_view reason);

}  // namespace fulmar::sequencer
