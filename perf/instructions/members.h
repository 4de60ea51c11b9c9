/// Members of a cluster on virtual drivers, each with its log on a disk in memory.
/// threads: one.  errors: exceptions that end the program.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "archive/storage_hub.h"
#include "cluster_member/member.h"
#include "cluster_services/builtin.h"
#include "drivers/storage_memory/memory_disk.h"
#include "drivers/storage_memory/memory_storage.h"
#include "perf/instructions/machine.h"
#include "sequencer/leader/options.h"

namespace fulmar::instructions {

inline constexpr int kMembers = 3;
/// As clients have them.
inline constexpr const char* kIngress = "0=10.77.0.1:20000,1=10.77.0.2:20000,2=10.77.0.3:20000";

struct MemberSetup {
    std::int32_t mtu = Machine::kMtu;
    /// Member::Ports::flush, for the member with this id. It may be empty.
    std::function<void(int id)> flush{};
};

/// On driver `id` of the machine.
class MemberHost {
  public:
    MemberHost(Machine& machine, int id, bool is_sequencer, const MemberSetup& setup)
        : clock_(machine.clock),
          client_(machine.connect(id)),
          storage_(disk_, {.seed = static_cast<std::uint64_t>(id) + 1, .capacity = 1024}),
          hub_(storage_),
          opening_(hub_, options_of(id, is_sequencer, setup), {static_cast<std::uint64_t>(id) + 1, 1},
              clock_.epoch_ms()) {
        while (!opening_.is_done()) {
            (void)hub_.poll(kCompletionsMax);
            opening_.poll(clock_.now());
        }
        cluster::Member::Init init{
            .options = options_of(id, is_sequencer, setup), .services = {}, .draw = {}};
        init.draw.fill(static_cast<std::byte>(id + 1));
        init.services.push_back(value_of(cluster_services::make_builtin_service("echo")));
        cluster::Member::Ports ports{&client_, &clock_, &hub_};
        if (setup.flush) {
            ports.flush = [flush = setup.flush, id] { flush(id); };
        }
        member_ = std::make_unique<cluster::Member>(std::move(init), ports, opening_);
    }

    void poll(bool has_driver_worked = false) {
        member_->poll(clock_.now(), has_driver_worked);
        if (const auto& error = member_->error()) {
            value_of(Result<int>(Unexpected{*error}));
        }
    }
    [[nodiscard]] bool leads() const { return member_->is_serving(); }

  private:
    static constexpr int kCompletionsMax = 256;

    static cluster::MemberOptions options_of(int id, bool is_sequencer, const MemberSetup& setup) {
        cluster::MemberOptions options;
        options.id = id;
        options.may_found = true;
        options.log_mtu = setup.mtu;
        if (is_sequencer) {
            sequencer::install(options, {});
        }
        // What is under way stays in memory, and a sync costs a system's instructions, not ours.
        options.log_term_length = 4 << 20;
        options.segment_length = 16 << 20;
        options.durability = raft::Durability::kMemory;
        for (int other = 0; other < kMembers; ++other) {
            const auto at = [other](int port) {
                return "10.77.0." + std::to_string(other + 1) + ":" + std::to_string(port);
            };
            options.members.push_back({.id = other,
                .ingress = at(20'000),
                .consensus = at(20'001),
                .log = at(20'002),
                .catchup = at(20'003),
                .feed = at(20'004)});
        }
        return options;
    }

    VirtualClock& clock_;
    Client& client_;
    drivers::MemoryDisk disk_;
    drivers::MemoryStorage storage_;
    archive::StorageHub hub_;
    cluster::MemberOpening opening_;
    std::unique_ptr<cluster::Member> member_;
};

// A turn of a member's process, by what the member is: callgrind tells them apart by their names alone.
#if __has_cpp_attribute(gnu::no_icf)
#define FULMAR_MEASURED [[gnu::noinline, gnu::no_icf]]
#else
#define FULMAR_MEASURED [[gnu::noinline]]  // clang merges no functions.
#endif

FULMAR_MEASURED inline void measured_leader(agent::DriverCore& driver, Instant now, MemberHost& member) {
    member.poll(driver.poll_inline(now) > 0);
}
FULMAR_MEASURED inline void measured_other_member(
    agent::DriverCore& driver, Instant now, MemberHost& member) {
    member.poll(driver.poll_inline(now) > 0);
}

/// All members of a cluster, on the machine's first drivers.
class Members {
  public:
    Members(Machine& machine, bool is_sequencer, const MemberSetup& setup = {}) : machine_(machine) {
        for (int id = 0; id < kMembers; ++id) {
            members_.push_back(std::make_unique<MemberHost>(machine, id, is_sequencer, setup));
        }
    }

    void poll() {
        for (const auto& member : members_) {
            member->poll();
        }
    }
    [[nodiscard]] MemberHost& at(int id) { return *members_[static_cast<std::size_t>(id)]; }
    /// With their drivers, counted.
    void turn() {
        for (int id = 0; id < kMembers; ++id) {
            MemberHost& member = *members_[static_cast<std::size_t>(id)];
            (member.leads() ? measured_leader : measured_other_member)(
                machine_.driver(id), machine_.clock.now(), member);
        }
    }

  private:
    Machine& machine_;
    std::vector<std::unique_ptr<MemberHost>> members_;
};

}  // namespace fulmar::instructions
