/// A driver's sealed links: a keeper, and a sealer for each network agent (decisions/0116).
/// threads: each function names its own. It must outlive the driver and its ports.
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <vector>

#include "fulmar/result.h"
#include "port/packet_port.h"
#include "secure/keeper.h"
#include "secure/sealer.h"

namespace fulmar::secure {

class Links {
  public:
    /// `crypto` must outlive it. errors: kGeneric if the library makes no key.
    [[nodiscard]] static Result<std::unique_ptr<Links>> create(const LinkOptions& options, Crypto& crypto,
        std::shared_ptr<const Credentials> credentials, Roles roles);

    // Before any agent or the keeper is polled:
    /// Returns the port that the driver uses in place of `inner`. It must be destroyed before `inner`.
    [[nodiscard]] std::unique_ptr<port::PacketPort> seal(port::PacketPort& inner);
    /// The agents call it when the keeper has a letter.
    void wake_keeper_by(const std::function<void()>& wake);
    /// The keeper calls it when that agent has a letter. A driver with doorbells sets it itself.
    void wake_agent_by(Side side, std::function<void()> wake);

    [[nodiscard]] LinkMode mode() const { return mode_; }
    /// threads: the keeper's own.
    [[nodiscard]] Keeper& keeper() { return keeper_; }
    /// threads: that agent.
    [[nodiscard]] Sealer& sealer(Side side) { return side == Side::kSender ? sender_ : receiver_; }
    [[nodiscard]] Journal& journal() { return journal_; }

  private:
    using CookieCiphers = std::array<std::unique_ptr<Cipher>, kSides.size()>;

    Links(const LinkOptions& options, const RunId& run, Crypto& crypto,
        std::shared_ptr<const Credentials> credentials, Roles roles, CookieCiphers ciphers);

    const LinkMode mode_;
    Posts posts_;
    Journal journal_;
    Keeper keeper_;
    alignas(base::kCacheLineBytes) Sealer sender_;
    alignas(base::kCacheLineBytes) Sealer receiver_;
};

}  // namespace fulmar::secure
