/// What makes a world a sealed one. Each machine has a certificate, and two more hosts are on the network: an
/// intruder with a gateway's certificate, and a stranger whom everybody refuses. A meddler copies packets. An
/// operator renews certificates, replaces the authority and denies peers.
///
/// What must hold: an agent gets only what the packet's peer has sent to that port, and gets it once. No key
/// meets a nonce twice. A machine sends nothing in the clear. The stranger has no link, nor has a denied
/// peer.
/// threads: one.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "tests/sim/scheduler.h"
#include "tests/sim/sealed/meddler.h"
#include "tests/sim/sealed/sealed_counts.h"
#include "tests/sim/verdict.h"
#include "tests/stand_in/crypto.h"

namespace fulmar::sim {

class Outsider;
class SealedProcess;

class Sealing final : public PacketObserver, public Actor {
  public:
    static constexpr int kNobody = -1;

    struct Options {
        std::uint64_t seed = 0;
        int members = 0;       ///< The machines behind them are gateways.
        int tenant = kNobody;  ///< This one of them is the tenant `acme` instead.
        /// Of the world's drivers. All times of the links are shortened as this one is.
        Duration setup_interval{};
        bool spoils_handshakes = true;
        /// It sees the machines' frames in the clear, when their agents send and get them.
        PacketObserver* frames = nullptr;
        /// A datagram waits in that queue of a machine.
        std::function<void(int host, port::PacketQueue& queue)> on_arrival{};
        /// Two machines may have no link until then.
        std::function<void(int host, int other, Instant until)> on_outage{};
    };

    /// Returns the options of a network that has room for the outsiders, the seals and the handshakes.
    [[nodiscard]] static SimNet::Options widened(SimNet::Options net);

    /// `counts` are complete when it and all processes are gone.
    Sealing(Options options, const WorldTime& time, Scheduler& scheduler, SimNet& net, Verdict& verdict,
        SealedCounts& counts);
    ~Sealing() override;

    /// All others deny that machine until then, unless somebody is denied already.
    void deny(int host, Instant until);
    /// All others deny these machines until the next call.
    void shut_out(std::vector<int> hosts) {
        shut_out_ = std::move(hosts);
        ++files_;
    }
    /// The meddler, the outsiders and the operator stop. Keys go on changing.
    void calm();

    // For SealedProcess:
    [[nodiscard]] std::unique_ptr<secure::Links> join(int host, SealedProcess& process);
    void leave(int host, SealedProcess& process);
    /// Returns whether there were any.
    bool read_changed_files(int host, secure::Keeper& keeper, Instant now);
    [[nodiscard]] int denied_at(int host) const { return host == denied_ ? kNobody : denied_; }
    [[nodiscard]] std::int64_t haste() const { return haste_; }
    void on_offered(int host, const port::TxPacket& packet);
    void on_opened(int host, port::PacketQueue& queue, const port::RxPacket& packet);

    void on_sent(int host, const port::Endpoint& source, const port::Endpoint& to,
        std::span<const std::byte> bytes) override;
    void on_arrived(int host, port::PacketQueue& queue, std::span<const std::byte> bytes) override;
    /// The operator's turn.
    int poll() override;

  private:
    enum class Flaw : std::uint8_t { kForeign, kExpired, kNoRole, kDenied, kCount };
    struct Host {
        std::string name;
        SealedProcess* process = nullptr;  ///< the last one that has started
        std::uint64_t files_read = 0;
    };

    [[nodiscard]] int intruder() const { return machines_; }
    [[nodiscard]] int stranger() const { return machines_ + 1; }
    [[nodiscard]] Host& at(int host) { return hosts_[static_cast<std::size_t>(host)]; }
    [[nodiscard]] stand_in::Identity identity_of(int host);
    [[nodiscard]] std::string roles_at(int host);
    void draw_keys();
    void rotate();
    void tell_outage(int host, int other, Instant until) const;

    const Options options_;
    const WorldTime& time_;
    SimNet& net_;
    Verdict& verdict_;
    SealedCounts& counts_;
    const int machines_;
    const std::int64_t haste_;
    base::Prng draws_;
    stand_in::Crypto crypto_;
    Meddler meddler_;
    secure::LinkOptions links_;
    const Flaw flaw_;         ///< the stranger's
    const double intrusion_;  ///< the share of status messages that an outsider acts on
    const double rotation_;   ///< the chance of a step at each turn
    bool is_calm_ = false;

    std::vector<Host> hosts_;
    std::uint64_t files_ = 0;  ///< their version
    std::uint32_t rotation_steps_ = 0;
    int denied_ = kNobody;
    Instant denied_until_;
    std::vector<int> shut_out_;

    std::unordered_map<std::uint64_t, int> unopened_;  ///< how many were offered, by digest
    std::unordered_set<std::uint32_t> key_numbers_;
    std::vector<std::unique_ptr<Outsider>> outsiders_;
};

}  // namespace fulmar::sim
