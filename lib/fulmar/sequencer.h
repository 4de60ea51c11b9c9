/// Taking part in a sequencer: one order of messages, held by a cluster of `fulmar-node` with a [sequencer]
/// table, that many gateways and applications write and follow.
///
/// A gateway brings the outside world in; each of its messages is in the order once, whatever becomes of
/// leaders. A follower runs applications (fulmar/application.h), whose messages enter the order the same way.
/// threads: one at a time for each object; the media driver's client outlives it.
/// errors: error() and end_reason() stay, and the object does nothing more.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "fulmar/application.h"
#include "fulmar/client.h"
#include "fulmar/cluster/options.h"
#include "fulmar/cluster/send_result.h"
#include "fulmar/end_reason.h"
#include "fulmar/result.h"
#include "fulmar/route.h"
#include "fulmar/time.h"

namespace fulmar {

/// The longest name of a gateway, an application or a replica.  units: bytes
inline constexpr std::size_t kSequencerNameMax = 255;

struct SequencerOptions {
    /// `id=host:port` of all members, by commas, as their clients have them. Their feeds are four ports on.
    std::string members;
    /// Where this process can be reached, with port 0 for any. If it is left as it is and the members are on
    /// other machines, open() and join() take the address that reaches them (fulmar/route.h).
    std::string channel{kLocalChannel};
    Duration connect_timeout = seconds(10);
    CredentialsSupplier credentials;
    /// Hears of what goes wrong and is tried again.
    std::function<void(const Error&)> on_error;
};

struct GatewayOptions {
    SequencerOptions sequencer;
    /// Under which it writes. One gateway at a time has a name: the newest.
    std::string name;
    /// Index from which messages to it are read again before those that are new. 0: only new ones.
    std::uint64_t from = 0;
};

class Gateway {
  public:
    /// The last message that the name's gateway before this one has in the order. Later ones are not there,
    /// and will not come. An open() that fails does not count as a gateway.
    struct Previous {
        std::uint64_t sequence = 0;  ///< 0: it has none
        std::uint64_t index = 0;
    };
    /// It may take as long as it needs. The cluster declares a gateway gone, though, that is not polled
    /// within the members' `session-timeout`.
    using Handler = std::function<void(const Sequenced&)>;

    /// So much may be under way, which is what comes at full rate while a leader is elected.
    static constexpr std::uint64_t kOpenMessagesMax = std::uint64_t{1} << 19;
    static constexpr std::size_t kOpenBytesMax = std::size_t{64} << 20;

    /// Waits up to connect_timeout.
    [[nodiscard]] static Result<std::unique_ptr<Gateway>> open(Client& client, GatewayOptions options);
    /// The same, and `reason` says why it failed. It is kNone after success.
    [[nodiscard]] static Result<std::unique_ptr<Gateway>> open(
        Client& client, GatewayOptions options, EndReason& reason);
    class Core;
    explicit Gateway(std::unique_ptr<Core> core);
    ~Gateway();
    Gateway(const Gateway&) = delete;
    Gateway& operator=(const Gateway&) = delete;

    [[nodiscard]] const Previous& previous() const;
    [[nodiscard]] SourceId id() const;
    /// To everybody. Its number, from 1 on; or why not: too many are under way, it is longer than
    /// max_length(), or error() is set.
    SendResult send(std::span<const std::byte> message);
    /// Messages are gathered until they fill a batch, or until the next poll() ends. This sends them now.
    void flush();
    /// The longest message that the log takes: an eighth of `log-term-length`, less 64.  units: bytes
    [[nodiscard]] std::size_t max_length() const;
    /// Sends what is due, and hands out in order: its own messages, those to it and to everybody, and
    /// refusals. Returns how much it did.
    int poll(Instant now, const Handler& handler);
    /// Messages that are not known to be in the order yet.
    [[nodiscard]] std::uint64_t open_messages() const;
    [[nodiscard]] const std::optional<Error>& error() const;
    /// It is kNone until error() is set.
    [[nodiscard]] EndReason end_reason() const;

  private:
    std::unique_ptr<Core> core_;
};

struct FollowerOptions {
    SequencerOptions sequencer;
    /// Tells replicas of one application apart. Needed where it writes or may be promoted.
    std::string replica;
    /// False: it computes the same and sends nothing: a standby, until `fulmar sequencer promote`; or,
    /// without a name, an observer.
    bool writes = true;
    /// This replica's folder for snapshots, from which it starts again. One is taken each minute and by
    /// close(). Empty: it is told the whole order each time.
    std::string snapshots;
    Duration snapshot_interval = seconds(60);
    /// True: connect_timeout does not end it. It waits until the cluster is there, and tells on_error so.
    bool waits_for_cluster = false;
};

/// Feeds one or several applications, in the order in which they were added, on the thread that polls.
class Follower {
  public:
    /// Reads nothing before the first poll. If nothing comes within connect_timeout then, error() says so.
    /// The time that applications take, to load a snapshot for example, does not count.
    /// errors: a folder for snapshots that cannot be used.
    [[nodiscard]] static Result<std::unique_ptr<Follower>> join(Client& client, FollowerOptions options);
    /// The same, and `reason` says why it failed. It is kNone after success.
    [[nodiscard]] static Result<std::unique_ptr<Follower>> join(
        Client& client, FollowerOptions options, EndReason& reason);
    class Core;
    explicit Follower(std::unique_ptr<Core> core);
    ~Follower();
    Follower(const Follower&) = delete;
    Follower& operator=(const Follower&) = delete;

    /// Before the first poll. group: the name under which its replicas write. The application outlives this.
    void add(std::string_view group, std::uint32_t version, Application& application);
    int poll(Instant now);
    /// The last that was handled.
    [[nodiscard]] std::uint64_t index() const;
    /// It has handled all that was in the order when it joined, and what it writes is taken. It is false
    /// again after an error, and while no member has been heard for three seconds.
    [[nodiscard]] bool is_live() const;
    /// Also when all its applications have failed.
    [[nodiscard]] const std::optional<Error>& error() const;
    /// It is kNone until error() is set.
    [[nodiscard]] EndReason end_reason() const;
    /// As Turn::max_length(). It is 0 until something has come from the log.  units: bytes
    [[nodiscard]] std::size_t max_length() const;
    /// Takes a last snapshot, and leaves.
    void close();

  private:
    std::unique_ptr<Core> core_;
};

/// The main() of a program that runs one application: `--help` says what it takes. It waits for its media
/// driver and for the cluster.
int follow(std::string_view group, std::uint32_t version, Application& application, int argc, char** argv);

}  // namespace fulmar
