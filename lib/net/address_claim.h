/// Decides when a port may use its address, and notices another machine that has the same one
/// (lib/decisions/0132).
///
/// It counts rounds instead of time where it waits for an answer, since its owner reads the device between
/// two rounds. So a thread that was paused does not mistake an unread answer for silence.
/// threads: one owner.  source: RFC 5227, with much shorter times.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "fulmar/time.h"
#include "wire/arp.h"

namespace fulmar::net {

class AddressClaim {
  public:
    enum class Start : std::uint8_t {
        kAtOnce,       ///< for a link that has no third party
        kWhenAllowed,  ///< without probes
        kAfterProbes,
    };
    enum class Step : std::uint8_t { kNothing, kProbe, kAnnounce };

    explicit AddressClaim(Start start)
        : probes_(start == Start::kAfterProbes), is_claimed_(start == Start::kAtOnce) {}

    /// Call it every 10 ms while the link is up. may_claim: the program has started.
    [[nodiscard]] Step next_round(Instant now, bool may_claim);
    /// The packet is another machine's, and it says that it has our address.
    void on_claim(Instant now, const wire::MacAddress& other, wire::ArpOperation operation);
    /// Another machine has answered for the second address too, so it is a router with proxy ARP.
    void on_proxy(const wire::MacAddress& other);
    /// Another machine has asked everybody whether our address is free.
    void on_probe(Instant now, const wire::MacAddress& other, const wire::MacAddress& own);

    /// Until then the port sends only probes.
    [[nodiscard]] bool is_claimed() const { return is_claimed_; }
    /// The machine that claims our address. With each probe, the owner asks it for a second address.
    [[nodiscard]] const std::optional<wire::MacAddress>& suspect() const { return rival_; }
    /// The suspect, once it has had the time to turn out a proxy.
    [[nodiscard]] std::optional<wire::MacAddress> rival() const {
        return suspect_rounds_ == kRounds ? rival_ : std::nullopt;
    }

  private:
    static constexpr int kProbeRounds = 3;
    static constexpr int kRounds = 4;
    static constexpr Duration kConflictProbeInterval = milliseconds(200);
    static constexpr Duration kDefenceInterval = seconds(1);
    /// A conflict ends after so long without a sign of the other machine.
    static constexpr Duration kMemory = seconds(3);

    /// Routers often come in pairs.
    static constexpr std::size_t kProxiesMax = 4;

    [[nodiscard]] bool is_proxy(const wire::MacAddress& other) const;
    void forget_rival();

    const bool probes_;
    bool is_claimed_;
    bool owes_defence_ = false;
    int rounds_ = 0;
    std::optional<wire::MacAddress> rival_;
    Instant rival_until_;
    int suspect_rounds_ = 0;
    std::array<std::optional<wire::MacAddress>, kProxiesMax> proxies_;
    std::size_t proxies_found_ = 0;
    wire::MacAddress prober_;
    Instant prober_until_;
    Instant probe_at_;
    Instant defend_at_;
};

}  // namespace fulmar::net
