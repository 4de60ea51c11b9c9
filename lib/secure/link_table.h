/// The links of a driver: who is at each, which keys it has, and when they are renewed or dropped.
/// threads: the keeper.  bounds: kLinksMax links, and kPeersMax names in one run.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "secure/journal.h"
#include "secure/mail.h"
#include "secure/options.h"
#include "secure/roles.h"

namespace fulmar::secure {

/// What both ends of a handshake have agreed on.
struct Agreement {
    RunId run;
    Certificate certificate;
    port::Endpoint address;
    std::uint32_t own_number = 0;
    std::uint32_t peer_number = 0;
    Rank rank;
    /// The secrets of what this end seals, and then of what it opens. Each half is in the order of
    /// secret_index().
    std::array<std::byte, kSecretsPerHandshake * kSecretBytes> secrets{};
};

class LinkTable {
  public:
    static constexpr std::size_t kLinksMax = 4096;
    static constexpr std::size_t kPeersMax = 65'536;
    /// Replaced keys open packets for so long.
    static constexpr Duration kOverlap = seconds(2);
    /// A link ends if its keys are overdue for so long.
    static constexpr Duration kRenewalTimeout = seconds(30);
    static constexpr Duration kIdleTime = seconds(60);
    /// Keys are dropped if the peer does not show in this time that it has them.
    static constexpr Duration kConfirmationTimeout = seconds(10);

    LinkTable(const LinkOptions& options, const RunId& run, Crypto& crypto, Roles roles, Posts& posts,
        Journal& journal);

    [[nodiscard]] const Roles& roles() const { return roles_; }
    /// Ends the links of peers who have lost or changed their role.
    void use(Instant now, Roles roles);
    /// Asks for new keys on every link. `must`: a link that gets none ends.
    void renew_all(Instant now, bool must);
    void renew(Instant now, const RunId& run);

    /// Returns a key number that is not in use.
    [[nodiscard]] std::uint32_t new_number();
    /// Returns the highest generation of a link's keys, or 0.
    [[nodiscard]] std::uint64_t generation(const RunId& run) const;
    /// Returns whether the link has just got keys that are newer than `generation`.
    [[nodiscard]] bool has_just_renewed(Instant now, const RunId& run, std::uint64_t generation) const;

    /// Gives the agents keys that open packets, and wipes the secrets. Returns why not.
    [[nodiscard]] std::optional<LinkRefusal> add(Instant now, Agreement& agreement);
    /// The peer has the keys too. Returns its run, unless they were confirmed before or are gone.
    std::optional<RunId> confirm(Instant now, std::uint32_t key_number);

    void poll(Instant now);
    [[nodiscard]] Instant due() const { return due_; }

  private:
    struct KeySet {
        std::uint32_t number = 0;
        Rank rank;
        Certificate certificate;
        Instant drop_at;
        bool is_confirmed = false;
    };
    struct Entry {
        std::shared_ptr<LinkFacts> facts;
        port::Endpoint address;
        std::vector<KeySet> keys;
        std::optional<Rank> sealing;
        Instant renewed;
        Instant renew_at = Instant::never();
        Instant used;
    };
    using Entries = std::map<RunId, Entry>;

    [[nodiscard]] std::unique_ptr<Keys> make_keys(const Agreement& agreement, Side side);
    [[nodiscard]] const LinkPeer* intern(const LinkPeer& peer);
    [[nodiscard]] bool make_room(const LinkPeer* peer);
    void tend(Instant now, Entry& link);
    template <class Predicate>
    void drop_keys(Entry& link, Predicate is_over);
    void end(Entry& link, std::string_view why);
    void forget_ended();
    void tell_first_expiry();
    template <class Letter>
    void tell_sealers(const Letter& letter);

    const LinkOptions options_;
    const RunId run_;
    Crypto& crypto_;
    Roles roles_;
    Posts& posts_;
    Journal& journal_;

    std::set<LinkPeer> peers_;
    Entries links_;
    std::map<std::uint32_t, RunId> numbers_;
    Instant due_ = Instant::never();
    std::size_t links_told_ = 0;
    PeerExpiry expiry_told_;
};

}  // namespace fulmar::secure
