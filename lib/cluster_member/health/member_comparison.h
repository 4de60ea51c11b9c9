/// Finds and describes differences between members that should be alike. A member that differs from a quorum
/// must not lead.
///
/// Members compare their addresses, their shared settings, their services, and the hashes of their states.
/// Several times a second, the leader asks for the hashes at the present end of its log. Each member sends
/// its hash when it has applied the log up to that position.
///
/// A member whose services or state differ from a quorum's is *apart*, and serves no clients. So is one
/// that is too lax (strictness.h). Members exchange their services and settings when they connect, so a
/// candidate has them before any vote.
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

    /// A new session with that member has begun.
    void on_session(raft::MemberId member);
    /// Returns false if the message is not part of the comparison.
    [[nodiscard]] bool on_message(const Direction& way, std::span<const std::byte> message);

    /// Does one of the periodic jobs. Returns false if none is due.
    bool take_slice(Instant now);
    /// Call this with the chores.
    void watch_membership();
    /// MemberOptions::members has changed.
    void on_members();

    /// Returns how far the log may be applied now: up to `commit`, or to the next requested hash.
    [[nodiscard]] std::int64_t apply_until(std::int64_t commit) const {
        return requests_.empty() || requests_.front().position > commit ? commit : requests_.front().position;
    }
    /// Call it after each applied message.
    void on_passed(std::int64_t position, std::uint64_t hash) { passed_.note(position, hash); }
    /// Call it at the end of a duty cycle, with the applied position and the state's hash.
    void on_applied(std::int64_t position, std::uint64_t hash) {
        if (!requests_.empty()) [[unlikely]] {
            answer_requests(position, hash);
        }
    }

    [[nodiscard]] bool is_apart() const { return is_apart_; }
    /// Whether this member is apart because it would admit clients that others refuse.
    [[nodiscard]] bool lacks_logins() const {
        return lack_ && lack_->setting <= Strictness::Setting::kAuthenticator;
    }
    /// Whether a member is known to be apart.
    [[nodiscard]] bool is_apart(raft::MemberId member) const;
    /// Whether a member is known to agree with a quorum or to be the strictest, and can be given the
    /// leadership.
    [[nodiscard]] bool is_with_quorum(raft::MemberId member) const;
    /// Returns a line of text for each present difference.
    [[nodiscard]] const std::vector<std::string>& differences() const { return differences_; }
    [[nodiscard]] const PeerSettings& settings() const { return settings_; }
    [[nodiscard]] PeerSettings& settings() { return settings_; }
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
    void note_services(raft::MemberId member, std::string_view names);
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
    std::map<raft::MemberId, std::string> services_;  // by member
    StateHashes hashes_;
    PassedHashes passed_;
    std::vector<Request> requests_;  // by position
    bool is_apart_ = false;
    std::optional<Strictness::Lack> lack_;

    Instant introduce_at_{};
    Instant request_at_{};
    Instant look_at_{};
    std::int64_t judged_membership_ = 0;      ///< its position in the log
    std::map<std::string, Instant> lasting_;  // when each difference that may be temporary began
    std::vector<std::string> differences_;
};

}  // namespace fulmar::cluster
