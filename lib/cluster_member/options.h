/// How a member of a cluster is to be: who the others are, how its log travels and how clients are treated.
/// Names and defaults are Aeron's where it has them and they are safe (`aeron.cluster.*`).
/// threads: values.  units: lengths in bytes.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "archive/auth.h"
#include "cluster/history.h"
#include "cluster/mac.h"
#include "fulmar/error.h"
#include "fulmar/time.h"
#include "raft/types.h"

namespace fulmar::layout {
enum class LinkMode : std::uint8_t;
}

namespace fulmar::cluster {

/// Where a member is reached, as `host:port` each.
struct MemberAddress {
    raft::MemberId id = raft::kNobody;
    std::string ingress;    ///< clients send here
    std::string consensus;  ///< members talk to it here
    std::string log;        ///< a leader publishes the log to here
    std::string catchup;    ///< and repeats here what a follower has missed
    std::string feed;       ///< a layer publishes the committed log here; empty without one

    bool operator==(const MemberAddress&) const = default;
};

enum class TimeUnit : std::uint8_t { kNanoseconds, kMicroseconds, kMilliseconds };
/// As users write them, in the order of the values.
inline constexpr std::array<std::string_view, 3> kTimeUnitNames{"ns", "us", "ms"};

[[nodiscard]] constexpr std::int64_t in_unit(TimeUnit unit, std::int64_t ns) {
    return unit == TimeUnit::kNanoseconds    ? ns
           : unit == TimeUnit::kMicroseconds ? ns / 1'000
                                             : ns / 1'000'000;
}

inline constexpr std::int32_t kIngressStream = 101;

class ExternalService;
class Layer;
struct LayerPorts;

/// Describes the layer on top of the cluster (layer.h). All members have the same layer.
struct LayerOptions {
    /// It is called each time that the member opens its directory. Empty: there is no layer.
    std::function<std::unique_ptr<Layer>(const LayerPorts&)> make;
    /// The layer reads the log after the state has applied it, so the log stays in memory for longer.
    bool reads_log = false;
    /// The member keeps at most this much log for the layer's sake.
    std::int64_t log_max = 0;
    /// The names that may write. It is empty if all may.
    std::vector<std::string> writers{};
    /// The login to which each of these names belongs.
    std::map<std::string, std::string, std::less<>> logins{};
    /// Members compare this digest of both. It is 0 if both are empty.
    std::uint64_t writers_digest = 0;
};

struct MemberOptions {
    std::int32_t cluster_id = 0;
    raft::MemberId id = 0;
    /// As this member reaches them; of itself, where it listens. Who counts is said by the log.
    /// In a running member's own copy, AddressBook adds and drops the members that the log has named.
    std::vector<MemberAddress> members;
    /// Where this member listens besides: on point-to-point devices each peer has an address of its own.
    std::vector<MemberAddress> further_own;

    /// The view of the service shows these two. They may be empty.
    std::string cluster_name{};
    std::string release{};
    /// The data centre in which it runs (is_zone_name()). It may be empty.
    std::string zone{};
    /// Members compare their logins by these. Each has their count above a hash. A 0 means no logins, or is
    /// not told.
    struct LoginDigests {
        static constexpr int kHashBits = 40;
        std::uint64_t names = 0;
        std::uint64_t secrets = 0;
    };
    LoginDigests login_digests{};

    /// The names of its services, by which members find out that one runs others. Empty: nobody is told.
    /// It is the text of a ServiceNames.
    std::string services;

    LayerOptions layer;
    /// Makes the only service, each time that the member opens its directory. Empty: the services run inside.
    std::function<std::unique_ptr<ExternalService>(const LayerPorts&)> make_external{};
    /// A snapshot counts only if each of these services, by index, has written state to it (StateJudge).
    std::vector<std::size_t> services_with_state{};
    /// Returns whether a record of the ExternalService holds state. Any record of another service does.
    bool (*holds_state)(std::span<const std::byte> record) = nullptr;

    /// A new cluster starts at the lowest level that one of its members names here, but not below
    /// kOldestServedLevel. Later it has no effect.
    Level first_level = kNewestLevel;
    /// Whether it takes part in founding a new cluster without an operator's command.
    bool may_found = false;

    raft::Durability durability = raft::Durability::kQuorum;
    Duration election_timeout = milliseconds(75);
    Duration heartbeat_interval = milliseconds(15);
    /// Key by which members authenticate each other; all zeros: no authentication.
    Secret key{};
    /// Other members may use this one instead, while the key is being changed.
    std::optional<Secret> other_key;
    /// A member sets this in its own copy, from its driver.
    layout::LinkMode link_mode{};

    std::int32_t log_stream_id = 100;
    std::int32_t ingress_stream_id = kIngressStream;
    std::int32_t snapshot_stream_id = 106;
    std::int32_t consensus_stream_id = 108;
    std::int32_t feed_stream_id = 110;
    std::int32_t log_term_length = 16 * 1024 * 1024;
    std::int32_t log_mtu = 1408;
    /// The MTU of inboxes and of answers to visits, or 0 for the driver's. Their readers may be on any path.
    std::int32_t answer_mtu = 0;
    std::int32_t segment_length = 64 * 1024 * 1024;
    /// After this many bytes of log the leader asks for a snapshot, so that older log can go. 0: only
    /// operators ask.
    std::int64_t snapshot_interval = std::int64_t{1} << 30;

    /// A client that is silent for longer has left.
    Duration session_timeout = seconds(10);
    /// Told to clients, which give a session up after twice this time without a leader.
    Duration announced_leader_timeout = seconds(5);
    /// The unit of the timestamps that Aeron's clients get. The log and C++ services always have nanoseconds.
    TimeUnit time_unit = TimeUnit::kNanoseconds;
    /// A leader opens no more sessions than this.
    std::size_t sessions_max = 4096;
    /// One turn takes at most this many frames from clients.
    int ingress_turn_max = 256;
    /// Of clients; null: everybody may come. Outlives the member.
    archive::Authenticator* authenticator = nullptr;
    /// Whom it has to have accepted a client as, for the client to ask for a snapshot, or to command the
    /// layer. None: nobody may, as at a stock member.
    std::vector<std::string> admins;
    /// Whether admins may give the commands of OperatorVerb over the network.
    bool remote_commands = false;

    /// Whether a plain cluster serves backups. See allows_backups().
    bool serves_backups = false;
    /// Who may run a backup besides the admins. See may_run_backups().
    std::vector<std::string> backup_clients;
    /// A plain cluster keeps at most this much log for a backup that is behind.
    std::int64_t backup_log_max = std::int64_t{16} << 30;

    /// Hears of what went wrong, once for each distinct thing.
    std::function<void(const Error&)> on_error;
    /// Hears of what an operator should know although nothing is wrong, a line each. It may be empty.
    std::function<void(const std::string&)> on_notice;

    /// Whom the authenticator has accepted under this name may command members over the network.
    [[nodiscard]] bool is_admin(std::span<const std::byte> principal) const {
        const std::string_view name(reinterpret_cast<const char*>(principal.data()), principal.size());
        return !name.empty() && std::find(admins.begin(), admins.end(), name) != admins.end();
    }
    /// A backup holds the log, and names the head that the members attest. Where the configuration gives no
    /// client a role, every client may do that.
    [[nodiscard]] bool may_run_backups(std::span<const std::byte> principal) const {
        const std::string_view name(reinterpret_cast<const char*>(principal.data()), principal.size());
        return (admins.empty() && backup_clients.empty()) || is_admin(principal) ||
               (!name.empty() && std::ranges::find(backup_clients, name) != backup_clients.end());
    }
    /// A layer that publishes its log always serves backups.
    [[nodiscard]] bool allows_backups() const { return serves_backups || layer.reads_log; }
    /// Returns the free space below which the disk is low, and applications lose their claims on the log.
    [[nodiscard]] std::int64_t disk_reserve() const { return std::int64_t{segment_length} * 8; }
    [[nodiscard]] const MemberAddress* find(raft::MemberId member) const {
        for (const MemberAddress& address : members) {
            if (address.id == member) {
                return &address;
            }
        }
        return nullptr;
    }
};

}  // namespace fulmar::cluster
