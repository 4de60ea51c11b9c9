/// Finds out where members differ and should not, names each difference, and says whether this member may
/// lead.
///
/// Compared are their addresses and shared settings, the services that they run, and the hashes of their
/// states at equal positions of the log. For these the leader names the end of its log several times a
/// second. Each member stops there once, tells its hash and goes on. A follower that commits by itself may
/// have passed the position already, and then looks the hash up.
///
/// Who runs other services than a quorum, or has come to another state, does not serve clients. Services are
/// told first in each session, so that a candidate knows those of all who vote for it.
///
/// threads: the member's.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/comparison_schema.h"
#include "cluster_member/consensus_links.h"
#include "cluster_member/health/peer_settings.h"
#include "cluster_member/health/state_hashes.h"
#include "cluster_member/membership/member_addresses.h"
#include "cluster_member/options.h"
#include "raft/node.h"

namespace fulmar::cluster {

class MemberComparison {
  public:
    MemberComparison(const MemberOptions& options, const raft::Node& node, ConsensusLinks& links);

    // What others say.
    void on_session(raft::MemberId member);
    /// False: no message that members compare by.
    [[nodiscard]] bool on_message(const Direction& way, std::span<const std::byte> message);

    void poll(Instant now);
    /// MemberOptions::members has changed.
    void on_members();

    /// How far the log may be applied in this turn, of what is committed.
    [[nodiscard]] std::int64_t apply_until(std::int64_t commit) const {
        return requests_.empty() || requests_.front().position > commit ? commit : requests_.front().position;
    }
    /// After each message that was applied.
    void on_passed(std::int64_t position, std::uint64_t hash) { passed_.note(position, hash); }
    /// At the end of a turn: how far it is, and the state's hash.
    void on_applied(std::int64_t position, std::uint64_t hash) {
        if (!requests_.empty()) [[unlikely]] {
            answer_requests(position, hash);
        }
    }

    /// A quorum agrees on something else than what this member has: it does not serve clients.
    [[nodiscard]] bool is_apart() const { return is_apart_; }
    /// Whether a member is known to be apart.
    [[nodiscard]] bool is_apart(raft::MemberId member) const;
    /// Whether a member is known to have what a quorum has, and can be given the leadership.
    [[nodiscard]] bool is_with_quorum(raft::MemberId member) const;
    /// What differs now, a line each.
    [[nodiscard]] const std::vector<std::string>& differences() const { return differences_; }
    [[nodiscard]] const PeerSettings& settings() const { return settings_; }
    /// errors: the member's settings or services differ from this one's, or are not known yet.
    [[nodiscard]] Status check_alike(raft::MemberId member) const;

  private:
    struct Request {
        raft::Term term = 0;
        std::int64_t position = 0;
    };

    void on(raft::MemberId from, const sbe::Decoder<ListedMember>& listed);
    void on(raft::MemberId from, const sbe::Decoder<RunningServices>& running);
    void on(raft::MemberId from, const sbe::Decoder<HashRequest>& request);
    void on(raft::MemberId from, const sbe::Decoder<StateHash>& state);

    void introduce(raft::MemberId to);
    void request_hashes();
    void answer_requests(std::int64_t position, std::uint64_t hash);
    template <class M, class Fill>
    void tell_all(Fill&& fill);
    void judge();
    [[nodiscard]] bool is_outside(raft::MemberId member) const;
    void find_differences(Instant now);
    void describe_links(std::vector<std::string>& lines, Instant now) const;
    void describe_services(std::vector<std::string>& lines) const;
    void describe_settings(std::vector<std::string>& lines) const;
    void describe_states(std::vector<std::string>& lines) const;

    const MemberOptions& options_;
    const raft::Node& node_;
    ConsensusLinks& links_;

    MemberAddresses addresses_;
    PeerSettings settings_;
    std::map<raft::MemberId, std::string> services_;  // by whoever has told
    StateHashes hashes_;
    PassedHashes passed_;
    std::vector<Request> requests_;  // by position
    bool is_apart_ = false;

    Instant introduce_at_{};
    Instant request_at_{};
    Instant look_at_{};
    std::int64_t judged_membership_ = 0;      ///< its position in the log
    std::map<std::string, Instant> lasting_;  // what may yet pass, since when
    std::vector<std::string> differences_;
};

}  // namespace fulmar::cluster
