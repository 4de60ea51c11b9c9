/// The machines of the worlds that try gateways' inboxes: three members, a machine with the application and
/// an observer of the log, and machines for gateways. The drivers have their default timers. Nothing goes
/// wrong unless a world asks for it.
///
/// What must hold: inbox_ledger.h and request_ledger.h. On sealed links the first gateways' machine is a
/// tenant's, and no packet that it opens has kOthersMark.
/// threads: one.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "sequencer/order/order_state.h"
#include "tests/sim/cluster_host.h"
#include "tests/sim/inbox_ledger.h"
#include "tests/sim/profiles.h"
#include "tests/sim/request_ledger.h"
#include "tests/sim/sealed/sealing.h"
#include "tests/sim/sim_process.h"
#include "tests/sim/trace.h"

namespace fulmar::sim::inboxes {

inline constexpr int kMembers = 3;
inline constexpr int kServiceMachine = 3;
inline constexpr int kGatewaysMachine = 4;  ///< the first of them
inline constexpr const char* kApplication = "engine";

/// The orders of the gateways' machine begin with the first, and all other orders with the second.
inline constexpr std::uint64_t kTenantsMark = 0xac3e'51d7'0c4f'92b6;
inline constexpr std::uint64_t kOthersMark = 0x07e4'b91a'6d35'c8f2;

/// A request that tells the application what to write. Any other request gets its own digest as the answer.
struct Order {
    enum class Publishes : std::uint16_t { kNothing, kBefore, kAfter };

    std::uint64_t mark = 0;           ///< The answer repeats it.
    std::uint32_t answer_length = 0;  ///< It is cut to the longest message.  units: bytes
    SourceId informs = kEverybody;    ///< If set, that gateway gets a message too.
    Publishes publishes = Publishes::kNothing;
};

/// Returns whether a message is an Order, or the answer to one.
[[nodiscard]] bool is_marked(std::span<const std::byte> message);

class Stage final : private PacketObserver {
  public:
    struct Options {
        std::uint64_t seed = 0;
        bool verbose = false;
        int gateway_machines = 1;
        cluster::MemberOptions member{};
        bool allows_ends = true;         ///< Otherwise no process may end by itself.
        SealedCounts* sealed = nullptr;  ///< null: packets are plain
        /// Each member shares a thread with its driver, its work takes time, and it has the default timeouts.
        bool takes_time = false;
    };
    struct Totals {
        std::uint64_t sessions = 0;  ///< that the log has opened
        std::uint64_t gone = 0;
        std::uint64_t messages = 0;
        /// The rest is about the gateways' machines.
        std::uint64_t bytes_to_gateways = 0;
        std::uint64_t fetches = 0;  ///< packets with a ReadInbox, which is what makes a member read its files
        /// The most that a member has sent there in one turn. Only Options::takes_time counts these.
        std::uint64_t datagrams_in_turn = 0;
        std::uint64_t bytes_in_turn = 0;
    };

    explicit Stage(const Options& options);
    ~Stage() override;
    Stage(const Stage&) = delete;
    Stage& operator=(const Stage&) = delete;

    /// Returns once the cluster has a leader and the application is live, or false if the world has failed.
    [[nodiscard]] bool start();
    SimProcess& add(std::string name, int machine, SimProcess::Begin begin);
    /// The same for a process that shares a thread with its machine's driver, and may spend() its clock's
    /// time.
    SimProcess& add_inline(std::string name, int machine, SimProcess::Begin begin);
    [[nodiscard]] Node& node(int machine) { return *nodes_[static_cast<std::size_t>(machine)]; }
    [[nodiscard]] SequencerOptions options_at(int machine, const std::string& who);

    /// Runs the world until missing() returns nothing. After `bound` the world fails with that text. These
    /// three return false if the world has failed.
    bool await(Duration bound, const std::function<std::string()>& missing);
    bool await_leader();
    bool run_for(Duration duration);

    /// Null if no member leads.
    [[nodiscard]] ClusterHost* leader() const;
    /// The leader's applied order. There must be a leader.
    [[nodiscard]] const sequencer::OrderState& order() const;
    [[nodiscard]] ClusterHost& member(int id) const { return *hosts_[static_cast<std::size_t>(id)]; }
    void kill(int member_id, Duration absence);
    void kill_all(Duration absence);
    /// The members are down, and their disks have lost the log's tail. The application and the observer begin
    /// again.
    void on_tail_lost();
    /// The network, and the operator of sealed links, make no more trouble.
    void mend();

    [[nodiscard]] Instant now() const { return time_.now; }
    [[nodiscard]] Verdict& verdict() { return verdict_; }
    [[nodiscard]] SimNet& net() { return net_; }
    [[nodiscard]] InboxLedger& inboxes() { return inboxes_; }
    [[nodiscard]] RequestLedger& requests() { return requests_; }
    [[nodiscard]] const Totals& totals() const { return totals_; }
    /// Its counts are left to the world.
    [[nodiscard]] RunResult result() const;

  private:
    class Observer;

    void add_machines();
    void add_members(const cluster::MemberOptions& member_options);
    void step();
    int run_timed_turn(int member_id);
    void on_entry(std::span<const std::byte> entry, std::int64_t position);

    void on_sent(int host, const port::Endpoint& source, const port::Endpoint& to,
        std::span<const std::byte> bytes) override;
    void on_arrived(int host, port::PacketQueue& queue, std::span<const std::byte> bytes) override;

    const bool allows_ends_;
    const bool takes_time_;
    const int machines_;
    base::Prng draws_;
    WorldTime time_;
    Trace trace_;
    Counts transport_counts_;
    Verdict verdict_;
    SimNet net_;
    Scheduler scheduler_;
    InboxLedger inboxes_;
    RequestLedger requests_{verdict_};
    Totals totals_;
    /// What the present turn of a member has sent.
    struct Traffic {
        std::uint64_t datagrams = 0;
        std::uint64_t bytes = 0;
    };
    Traffic sent_;
    Traffic sent_to_gateways_;
    std::int64_t observed_ = 0;  // the observer's position
    std::string members_;
    std::unique_ptr<Sealing> sealing_;
    std::vector<std::unique_ptr<Node>> nodes_;
    std::vector<std::unique_ptr<ClusterHost>> hosts_;
    std::vector<Instant> back_at_;
    std::vector<std::unique_ptr<SimProcess>> processes_;
    SimProcess* replica_ = nullptr;
    SimProcess* observer_ = nullptr;
};

}  // namespace fulmar::sim::inboxes
