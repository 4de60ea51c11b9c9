/// The ways between this member and each other one: an ordinary stream in either direction, and what vouches
/// for who speaks on it (cluster/member_auth.h). What cannot be sent at once is lost, as the network may lose
/// it: the consensus says everything again.
///
/// threads: the member's. Nothing is allocated per message.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "base/assert.h"
#include "client/requested.h"
#include "cluster/catchup_messages.h"
#include "cluster/consensus_messages.h"
#include "cluster/member_auth.h"
#include "cluster_member/options.h"
#include "cluster_member/requests/backup_refusals.h"
#include "cluster_member/subscription_group.h"
#include "fulmar/client.h"

namespace fulmar::cluster {

/// What has arrived, for the member to act on.
class ConsensusHandler {
  public:
    /// A session to this member has begun, of the latest protocol that both know. What is sent now is heard
    /// before all else that is said in it.
    virtual void on_session(raft::MemberId member) = 0;
    virtual void on_consensus(const raft::Message& message) = 0;
    virtual void on_catchup(raft::MemberId from, const sbe::Decoder<CatchupRequest>& request) = 0;
    virtual void on_catchup(raft::MemberId from, const sbe::Decoder<CatchupStop>& stop) = 0;
    virtual void on_catchup(raft::MemberId from, const sbe::Decoder<CatchupRefusal>& refusal) = 0;
    virtual void on_catchup(raft::MemberId from, const sbe::Decoder<SnapshotHeld>& held) = 0;
    virtual void on_catchup(raft::MemberId from, const sbe::Decoder<SnapshotRequest>& request) = 0;
    /// A message of ComparisonMessages. False: it is none.
    [[nodiscard]] virtual bool on_comparison(const Direction& way, std::span<const std::byte> message) = 0;
    /// A datagram outside any session, which nothing has checked. Returns false if it is refused.
    [[nodiscard]] virtual bool on_unsealed(std::span<const std::byte> /*datagram*/) { return false; }

  protected:
    ~ConsensusHandler() = default;
};

class ConsensusLinks {
  public:
    struct Counts {
        std::uint64_t refused = 0;  ///< datagrams that nobody vouches for, or that say what cannot be
        std::uint64_t lost = 0;     ///< messages that found no way
    };

    /// `draw`: from the system's randomness, new at each start.
    ConsensusLinks(const MemberOptions& options, Client& client, const Secret& draw, Instant now);

    /// MemberOptions::members has changed.
    void on_members(Instant now);
    /// The keys of MemberOptions may have changed.
    void on_keys();

    /// Hands out what has arrived.
    int receive(Instant now, ConsensusHandler& handler);
    /// Opens what is not open yet, and keeps sessions alive.
    int maintain(Instant now);
    /// Returns whether the network reports that the member cannot be reached. Only a packet brings such a
    /// report, so this sends padding now and then.
    [[nodiscard]] bool probe_unreachable(raft::MemberId member, Instant now);

    /// Gives up what still waits for a member that has disconnected. It would look like a delayed stream.
    void drop_unsent(raft::MemberId member);

    void send(const raft::Message& message);
    /// Any other message between members; `fill(encoder)` sets what comes behind the direction. A member that
    /// could not read it, since its release is older, is not sent it.
    template <class M, class Fill>
    void send(raft::MemberId to, Fill&& fill) {
        if (Link* link = find(to); link != nullptr && link->auth.protocol() >= kProtocolOf<M>) {
            sbe::Encoder<M> encoder(std::span<std::byte>(buffer_).subspan(kSealFront));
            put_direction(encoder, link->way);
            fill(encoder);
            const auto bytes = encoder.finish();
            FULMAR_ASSERT(bytes.has_value(), "the buffer has room for any message between members");
            seal_and_offer(*link, bytes->size());
        }
    }

    /// Sends a datagram that has its own MAC, and so needs no session.
    void send_unsealed(raft::MemberId to, std::span<const std::byte> datagram);

    /// Whether a message to this member would go out now.
    [[nodiscard]] bool is_connected(raft::MemberId to) const;
    void set_round_trip(raft::MemberId to, Duration round_trip) {
        if (Link* link = find(to)) {
            link->round_trip = round_trip;
        }
    }
    /// Returns how much longer a transfer from this member may pause than on a local network. A request, a
    /// sealed link, a stream's setup and a repair each take one or two round trips.
    [[nodiscard]] Duration patience_for(raft::MemberId member) const {
        const Link* link = find(member);
        return link != nullptr ? link->round_trip * 8 + disk_patience_ : Duration{};
    }
    /// A transfer also waits for its sender's disk, which is probably as slow as this member's.
    void set_disk_patience(Duration patience) { disk_patience_ = patience; }
    /// Returns how many bytes the stream to this member would take now.
    [[nodiscard]] std::int64_t room(raft::MemberId to) const;
    /// Whether the member hears this one and answers, as far as either has asked.
    [[nodiscard]] bool has_session(raft::MemberId with) const;
    /// When the member last asked for a session or granted one.
    [[nodiscard]] std::optional<Instant> last_handshake(raft::MemberId of) const;
    /// Returns the name in the certificate that the member last had, or nothing.
    [[nodiscard]] std::string_view name_of(raft::MemberId member) const;
    /// The latest protocol that both know, or kNone before the member has granted a session.
    [[nodiscard]] ProtocolVersion protocol(raft::MemberId with) const;
    /// Whether the member has granted a session. Unlike has_session(), it also holds while a new one is asked
    /// for.
    [[nodiscard]] bool has_met(raft::MemberId member) const {
        return protocol(member) != ProtocolVersion::kNone;
    }
    [[nodiscard]] bool is_outdated(raft::MemberId member) const {
        const Link* link = find(member);
        return link != nullptr && link->auth.is_other_outdated();
    }
    [[nodiscard]] bool is_open() const { return subscriptions_.is_open(); }
    /// Of where this member listens. Who cannot be reached by its name is told to on_error and tried again.
    [[nodiscard]] const std::optional<Error>& error() const { return subscriptions_.error(); }
    [[nodiscard]] const Counts& counts() const { return counts_; }

  private:
    struct Link {
        Link(const Direction& direction, const MemberAuth::Options& auth_options, Instant now)
            : way(direction), auth(auth_options, now) {}

        Direction way;
        MemberAuth auth;
        client::Requested<ExclusivePublication> publication;
        Instant retry_at{};
        Instant probe_at{};
        std::uint64_t session = 0;  // that was told to the handler
        std::optional<Instant> last_handshake{};
        std::string address;
        std::string name;
        Duration round_trip{};
    };
    /// No datagram is longer on a network with an MTU of 1500.
    static constexpr std::size_t kMessageMax = 1280;
    static constexpr int kFragmentsMax = 64;

    [[nodiscard]] Link* find(raft::MemberId member);
    [[nodiscard]] const Link* find(raft::MemberId member) const;
    void open(Link& link, Instant now);
    void take(
        std::span<const std::byte> datagram, const Header& header, Instant now, ConsensusHandler& handler);
    void take_message(const Link& link, std::span<const std::byte> message, ConsensusHandler& handler);
    void seal_and_offer(Link& link, std::size_t length);
    [[nodiscard]] bool offer(Link& link, std::size_t length);

    const MemberOptions& options_;
    Client& client_;
    std::vector<std::unique_ptr<Link>> links_;
    SubscriptionGroup subscriptions_;
    BackupRefusals backups_{options_, client_};
    std::array<std::byte, kMessageMax> buffer_{};
    Counts counts_;
    const Secret draw_;
    /// Of members that have no address now. A link is made only once, since a second one would repeat its
    /// draws.
    std::map<raft::MemberId, std::unique_ptr<Link>> unused_;
    Duration disk_patience_{};
};

}  // namespace fulmar::cluster
