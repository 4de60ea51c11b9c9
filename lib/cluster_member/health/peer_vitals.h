/// Asks the other members for their *vitals*, and reports this member's. Vitals are a member's wall clock,
/// its Standing (voter, catching up and so on), and the state of its media driver's sealed links.
/// threads: the member's.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "cluster/vitals_schema.h"
#include "cluster_member/consensus_links.h"
#include "cluster_member/health/quorum_clock.h"
#include "cluster_member/options.h"
#include "health/member_health.h"
#include "port/clock.h"

namespace fulmar::cluster {

class PeerVitals {
  public:
    /// A member's report about itself.
    struct Told {
        Standing standing = Standing::kCatchingUp;
        bool is_snapshot_failing = false;
        std::uint8_t signs = 0;
        std::uint8_t layer_state = 0;
        std::int32_t placement = 0;
    };
    /// A member's report about its driver's sealed links.
    struct ToldLinks {
        layout::LinkMode mode = layout::LinkMode::kOff;
        std::vector<std::byte> troubles{};
    };

    PeerVitals(const MemberOptions& options, ConsensusLinks& links, port::Clock& clock);

    /// Asks the other members when that is due. If `is_urgent`, it asks once per heartbeat interval.
    void poll(Instant now, bool is_urgent);
    /// Answers a question with `own`, or stores an answer.
    /// Returns false if the message is not of vitals_schema.h.
    [[nodiscard]] bool on_message(const Direction& way, std::span<const std::byte> message, Told own);

    [[nodiscard]] const QuorumClock& clocks() const { return clocks_; }
    [[nodiscard]] bool answers(raft::MemberId member, Instant now) const;
    /// Returns a member's last report.
    [[nodiscard]] std::optional<Told> told(raft::MemberId member) const;
    /// Returns the time that a member's answers take. It falls at once and rises slowly, so that a late
    /// answer counts little.
    [[nodiscard]] std::optional<Duration> round_trip(raft::MemberId member) const;
    /// Returns nothing for a silent member. One that answers without this report has unsealed links.
    [[nodiscard]] std::optional<ToldLinks> told_links(raft::MemberId member, Instant now) const;
    void tell_links(ToldLinks own) { own_links_ = std::move(own); }

  private:
    struct Peer {
        Instant heard{};
        std::optional<Told> told;
        std::optional<Duration> round_trip{};
    };

    void read_own_clock();
    void on(raft::MemberId from, const sbe::Decoder<VitalsQuestion>& question, Told own);
    void on(raft::MemberId from, const sbe::Decoder<VitalsAnswer>& answer, Told own);

    const MemberOptions& options_;
    ConsensusLinks& links_;
    port::Clock& clock_;
    QuorumClock clocks_;
    std::map<raft::MemberId, Peer> peers_;
    ToldLinks own_links_;
    std::map<raft::MemberId, std::pair<Instant, ToldLinks>> peers_links_;
    std::optional<Instant> asked_;
};

}  // namespace fulmar::cluster
