/// Decides whether a sequencer's leader puts a writer's opening into the log.
///
/// The newest writer of a name wins, so a process that is restarted never waits for its dead predecessor. The
/// writer that it replaces may still run. That one is denied, or the two would replace each other for ever.
/// threads: the member's.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "cluster_member/options.h"
#include "fulmar/sbe/decoder.h"
#include "sequencer/order/order_state.h"

namespace fulmar::sequencer {

/// Why a writer may not write, for its program and for its user.
struct WriterDenial {
    DenialCause cause = DenialCause::kNameTaken;
    std::string reason;
};

class Openings {
  public:
    explicit Openings(const cluster::MemberOptions& options) : options_(options) {}

    /// source: the one that has the opening's name. principal: who has logged in on the opening's session.
    [[nodiscard]] std::optional<WriterDenial> judge(const sbe::Decoder<Opened>& opening,
        const SourceState& source, std::span<const std::byte> principal) const;
    /// The opening was appended. Returns the replica that loses its name by it, or null.
    [[nodiscard]] const Writer* replace(const sbe::Decoder<Opened>& opening, const SourceState& source);
    [[nodiscard]] static WriterDenial replaced(std::string_view replica);

  private:
    static constexpr std::size_t kReplacedMax = 256;

    const cluster::MemberOptions& options_;
    /// The open ids of replaced replicas. If the next leader lets one of them in, it ends the other one.
    std::deque<std::uint64_t> replaced_;
};

}  // namespace fulmar::sequencer
