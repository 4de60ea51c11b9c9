/// Runs a driver's handshakes, and keeps its links. It has a thread of its own, because a handshake takes
/// milliseconds.
/// threads: one.  bounds: kHandshakesMax are open, and it keeps nothing for an address that has no cookie.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "secure/handshake.h"

namespace fulmar::secure {

class Keeper {
  public:
    static constexpr std::size_t kHandshakesMax = 64;
    /// A handshake is forgotten so long after its start.
    static constexpr Duration kHandshakeTimeout = seconds(8);

    Keeper(const LinkOptions& options, const RunId& run, Crypto& crypto,
        std::shared_ptr<const Credentials> credentials, Roles roles, Posts& posts, Journal& journal);

    /// Returns the work done.
    int poll(Instant now);
    /// When poll() has work, unless a letter comes earlier.
    [[nodiscard]] Instant due() const;

    /// Denials take effect at once. Links go on while they get keys from other credentials.
    /// errors: kGeneric if the certificate has another name, and nothing is changed then.
    [[nodiscard]] Status use(Instant now, std::shared_ptr<const Credentials> credentials, Roles roles);

  private:
    /// A handshake's number, and whether this end is its server.
    using Key = std::pair<std::uint64_t, bool>;
    /// A host, and the run that it says it is. A false claim holds up no handshake with another host.
    using Claim = std::pair<port::IpAddress, RunId>;
    struct Open {
        std::unique_ptr<Handshake> handshake;
        Instant began;
        std::string own_fingerprint;  ///< of the certificate that it shows
    };
    struct Pause {
        Instant until;
        Refusal refusal;
    };

    void read(Instant now, const Piece& piece);
    void read(Instant now, const Reach& reach);
    void read(Instant now, const Confirm& confirmed);
    void read(Instant now, const Refused& refused);
    void read(Instant now, const TookPlain& plain);
    void link_with_self(Instant now, const Reach& reach);
    [[nodiscard]] Open* begin(Instant now, const Handshake::Start& start);
    [[nodiscard]] bool make_room(Instant now, const port::IpAddress& host);
    [[nodiscard]] Handshake* find_own(const Claim& claim) const;
    void settle(Instant now, Open& open);
    void confirm(Instant now, std::uint32_t key_number);
    void show_credentials();

    Journal& journal_;
    std::shared_ptr<const Credentials> credentials_;
    LinkTable links_;
    const Handshake::Context context_;
    std::map<Key, Open> handshakes_;
    std::map<Claim, Pause> pauses_;  ///< after a failure
    Instant last_poll_;
    std::size_t open_told_ = 0;
};

}  // namespace fulmar::secure
