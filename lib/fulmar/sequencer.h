/// The clients of a sequencer. A sequencer is a cluster of `fulmar-node` with a [sequencer] table. It holds
/// one order of messages, which many gateways and applications write and follow.
///
/// A gateway brings in messages from outside. Each enters the order once, even when leaders fail. A follower
/// runs applications (fulmar/application.h), whose messages enter the order in the same way.
/// threads: one at a time for each object. The media driver's client must outlive the object.
/// errors: once error() and end_reason() are set, they stay, and the object does nothing more.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "fulmar/application.h"
#include "fulmar/bookmark.h"
#include "fulmar/client.h"
#include "fulmar/cluster/options.h"
#include "fulmar/cluster/send_result.h"
#include "fulmar/end_reason.h"
#include "fulmar/rehearsal.h"
#include "fulmar/result.h"
#include "fulmar/route.h"
#include "fulmar/time.h"

namespace fulmar {

/// The longest name of a gateway, an application or a replica.  units: bytes
inline constexpr std::size_t kSequencerNameMax = 255;

/// How a gateway or a follower reaches the members.
struct SequencerOptions {
    /// The members' client addresses: `id=host:port`, separated by commas. A member's feed uses that port
    /// plus 4.
    std::string members;
    /// The channel on which members reach this process; port 0 means any port. The default is on loopback. If
    /// the members are on other machines, open() and join() replace the default with the local address that
    /// has a route to them (fulmar/route.h).
    std::string channel{kLocalChannel};
    Duration connect_timeout = seconds(10);  ///< how long to wait for the cluster
    CredentialsSupplier credentials;         ///< the login; default: none
    /// Receives errors after which the operation is retried.
    std::function<void(const Error&)> on_error;
};

/// What the members send to a gateway. A tenant may not read the feed, and gets kInboxAndPublished instead.
enum class Reads : std::uint8_t {
    /// kInbox for a Requester without on_message, and otherwise kFeed.
    kDefault,
    /// The whole order, from which the gateway selects. An answer comes one hop sooner. The gateway also gets
    /// what other gateways send to everybody.
    kFeed,
    /// Only its own messages, their refusals, and what applications send to this gateway.
    kInbox,
    /// The inbox, and what applications send to everybody.
    kInboxAndPublished,
};

/// The options of Gateway::open().
struct GatewayOptions {
    SequencerOptions sequencer;  ///< how to reach the members
    /// The name under which the gateway writes. A newer gateway with the same name fences the older one.
    std::string name;
    /// Messages to this gateway are replayed from this index on, before new ones arrive. 0: no replay.
    /// An index beyond the end of the order replays nothing either, and is reported to on_error.
    std::uint64_t from = 0;
    /// To resume after a restart, pass the last Gateway::bookmark(). The replay begins after the bookmark's
    /// index. If the cluster has lost that index, the replay begins after Gateway::Survived::index instead.
    /// If `from` is not 0, the replay begins at `from`, even with a bookmark.
    std::optional<Bookmark> bookmark{};
    /// If true, connect_timeout limits only open(). An open gateway then keeps its messages for as long as
    /// the cluster is unreachable, and reports the outage to on_error.
    bool waits_for_cluster = false;
    /// If set, the gateway's messages go only to this application. Other applications then cannot delay them,
    /// unless the log is full. open() fails with EndReason::kRefused if the cluster has no application of
    /// this name.
    std::string application{};
    Reads reads = Reads::kDefault;  ///< what the members send to this gateway
};

/// Writes messages from outside into the order, each once, and receives the messages that are addressed to
/// it.
class Gateway {
  public:
    /// The last message that the previous gateway of this name got into the order. Whatever that gateway sent
    /// later is not in the order, and never will be. A gateway whose open() failed does not count.
    struct Previous {
        std::uint64_t sequence = 0;  ///< 0: there is no such message
        std::uint64_t index = 0;     ///< the message's index in the order
    };
    /// For a gateway that resumes from a bookmark: what the cluster still has from before the restart.
    struct Survived {
        /// The index up to which the order is still as the gateway read it. Normally this is the bookmark's
        /// index. After a loss of log it may be lower, and later messages may be delivered again.
        std::uint64_t index = 0;
        /// The sequence number of the last message that is still in the order, among those that the gateway
        /// sent in the bookmark's epoch. If that whole epoch is lost, the value is 0.
        std::uint64_t sequence = 0;
        /// True if the cluster was recovered or restored since the bookmark was taken. It is also true if the
        /// members held the bookmark's index or epoch only in memory, and have lost it.
        bool is_history_changed = false;
    };
    /// Receives the messages that poll() delivers. A handler may be slow, but the program must poll again
    /// within the members' `session-timeout`. Otherwise the cluster declares the gateway gone.
    using Handler = std::function<void(const Sequenced&)>;

    /// The most messages in flight. Both limits are high enough that a gateway can keep sending at full rate
    /// while the cluster elects a leader.
    static constexpr std::uint64_t kOpenMessagesMax = std::uint64_t{1} << 19;
    /// The most bytes in flight.
    static constexpr std::size_t kOpenBytesMax = std::size_t{64} << 20;

    /// Opens a gateway, and waits for up to connect_timeout until the cluster has accepted it.
    [[nodiscard]] static Result<std::unique_ptr<Gateway>> open(Client& client, GatewayOptions options);
    /// Like the overload above, and sets `reason` to why it failed, or to kNone after success.
    [[nodiscard]] static Result<std::unique_ptr<Gateway>> open(
        Client& client, GatewayOptions options, EndReason& reason);
    class Core;
    /// Internal: for Fulmar's own libraries; programs should not use it.
    explicit Gateway(std::unique_ptr<Core> core);
    /// Waits until all open_messages() are in the order, and gives up after 5 s without progress. Any that
    /// remain or were refused are reported to on_error, or else to stderr. No handler is called.
    ~Gateway();
    Gateway(const Gateway&) = delete;
    Gateway& operator=(const Gateway&) = delete;

    /// Says what the previous gateway of this name got into the order.
    [[nodiscard]] const Previous& previous() const;
    /// Returns how much of the earlier run the cluster still has. It is empty if open() had no bookmark.
    [[nodiscard]] const std::optional<Survived>& survived() const;
    /// Returns the place after the last message that the handler has received, for GatewayOptions::bookmark.
    [[nodiscard]] Bookmark bookmark() const;
    /// The id under which this gateway writes.
    [[nodiscard]] SourceId id() const;
    /// Sends to everybody, and returns the message's sequence number, from 1 on. It fails if too many
    /// messages are in flight, if the message is longer than max_length(), or if error() is set.
    SendResult send(std::span<const std::byte> message);
    /// Sends the collected messages now. Otherwise they wait until they fill a batch, or until the next
    /// poll() ends.
    void flush();
    /// The longest message that the log accepts: an eighth of `log-term-length`, less 64.  units: bytes
    [[nodiscard]] std::size_t max_length() const;
    /// Sends what is due. The handler receives, in order, the gateway's own messages, messages to it or to
    /// everybody, and refusals. Returns the amount of work done.
    int poll(Instant now, const Handler& handler);
    /// When the next poll() is due, unless the client receives something earlier. After a poll() that found
    /// no work, the thread may sleep until then (fulmar/waiter.h).
    [[nodiscard]] Instant next_due(Instant now) const;
    /// The number of sent messages that are not yet known to be in the order.
    [[nodiscard]] std::uint64_t open_messages() const;
    /// Why the gateway has ended, if it has.
    [[nodiscard]] const std::optional<Error>& error() const;
    /// Why the gateway has ended. It is kNone until error() is set.
    [[nodiscard]] EndReason end_reason() const;

  private:
    std::unique_ptr<Core> core_;
};

/// Where a new application, which the cluster does not know yet, begins to read the order. The log records
/// this index, so all replicas of the application begin there.
enum class FirstIndex : std::uint8_t {
    kOldest,  ///< the oldest index that the members keep
    kNow,     ///< the end of the order
    /// The first index. If the members have removed it, the follower ends with EndReason::kLogPurged.
    kFirst,
};

/// The options of Follower::join().
struct FollowerOptions {
    SequencerOptions sequencer;  ///< how to reach the members
    /// The name that distinguishes this replica from the others. It is required if the replica writes or may
    /// be promoted.
    std::string replica;
    /// If false, the replica computes its outputs but sends none. With a `replica` name it is then a standby
    /// until `fulmar sequencer promote`. Without a name it is an observer.
    bool writes = true;
    /// This replica's own folder for snapshots, or empty for none. It caches the members' snapshots, so a
    /// restart is quicker. With a folder, a snapshot is also taken every `snapshot_interval` and by close().
    std::string snapshots;
    Duration snapshot_interval = seconds(60);  ///< between the snapshots in that folder
    /// If true, the follower ignores connect_timeout, and waits for the cluster without a time limit. It
    /// reports the wait to on_error.
    bool waits_for_cluster = false;
    /// If true, the follower neither loads snapshots from the members nor sends them any. Without a
    /// `snapshots` folder, it replays the order from the application's first index at every start.
    bool from_start = false;
    /// If true, an observer registers its applications with the cluster. The members then keep the
    /// applications' snapshots and the log after them. Replicas that have a name always register.
    bool registers = false;
    FirstIndex start = FirstIndex::kFirst;  ///< where a new application begins to read
    /// Receives a line every few seconds while a large snapshot is fetched or loaded.
    std::function<void(std::string_view)> on_progress{};
    /// If true, the follower rehearses on the live order (fulmar/rehearsal.h), and reports its findings to
    /// the leader. It never writes, regardless of `writes`. It needs a `replica` name, and `snapshots` must
    /// be empty.
    bool canary = false;
    /// A replica whose version is not the active one waits with an empty state, until `fulmar sequencer
    /// switch` hands the state over to it. If this is true, an observer waits too, and the follower ends if
    /// the cluster's level has no switches.
    bool awaits_switch = false;
    /// If true, gateways neither wait for the application nor are refused because of it. The log records this
    /// setting once all running replicas of the application agree on it.
    bool is_optional = false;
    /// The id of this build. If an event has crashed a replica, a replica with the same id parks (stops and
    /// waits) before that event. A replica with another id tries the event once. By default the id is derived
    /// from the program's binary and libraries. A replica with another id also ends a halt, unless the ids
    /// differ only after ` on `, where the default one has the libraries.
    std::string build{};
    /// If true, a writing replica handles messages before they are committed, so that a request and its
    /// answer share one disk sync. This works only on the leader's media driver. If a new leader drops such a
    /// message, the follower ends with EndReason::kMustRestart. The applications of an eager replica must
    /// therefore have no effects outside the order.
    bool is_eager = false;
    /// If true, a snapshot counts only after a fresh instance has loaded it and has the same state_hash().
    /// For that, add() forks the process, and sets error() if the application cannot load a snapshot in the
    /// fork, which has no other threads, open files or writable shared memory. If false, the members free the
    /// log behind snapshots that may be unloadable.
    bool checks_snapshots = true;
    /// If true, a replica does not wait for the application's first switch. It runs beside the active
    /// version, and takes over when the writers of that one are gone, or silent for two seconds.
    bool runs_beside = false;
};

/// Runs one or more applications on the thread that polls. They are called in the order in which they were
/// added.
class Follower {
  public:
    /// Creates a follower, which begins to read at its first poll. If nothing arrives within connect_timeout
    /// from then on, error() is set. Time spent in applications, such as loading a snapshot, does not count.
    /// errors: the folder for snapshots cannot be used, or another replica uses it.
    [[nodiscard]] static Result<std::unique_ptr<Follower>> join(Client& client, FollowerOptions options);
    /// Like the overload above, and sets `reason` to why it failed, or to kNone after success.
    [[nodiscard]] static Result<std::unique_ptr<Follower>> join(
        Client& client, FollowerOptions options, EndReason& reason);
    class Core;
    /// Internal: for Fulmar's own libraries; programs should not use it.
    explicit Follower(std::unique_ptr<Core> core);
    ~Follower();
    Follower(const Follower&) = delete;
    Follower& operator=(const Follower&) = delete;

    /// Adds an application. Call this before the first poll. `group` is the name under which the
    /// application's replicas write. The application must outlive the follower.
    void add(std::string_view group, std::uint32_t version, Application& application);
    /// Reads the order, calls the applications, and sends their messages. Returns the amount of work done.
    int poll(Instant now);
    /// When the next poll() is due. See Gateway::next_due().
    [[nodiscard]] Instant next_due(Instant now) const;
    /// The last index that was handled.
    [[nodiscard]] std::uint64_t index() const;
    /// True once the follower has handled everything that was in the order when it joined, and the cluster
    /// accepts its messages. It is false again after an error, and after three seconds without a message from
    /// any member.
    [[nodiscard]] bool is_live() const;
    /// Why the follower has ended. It is also set when all its applications have failed.
    [[nodiscard]] const std::optional<Error>& error() const;
    /// The cause of error(), for programs to branch on. It is kNone until error() is set.
    [[nodiscard]] EndReason end_reason() const;
    /// The same as Turn::max_length(). It is 0 until something has arrived from the log.  units: bytes
    [[nodiscard]] std::size_t max_length() const;
    /// Describes where the application's state came from, such as `the snapshot at index 700 from member 1`.
    /// The text is empty in two cases: the application has not started yet, or it has started at the
    /// beginning of the order.
    [[nodiscard]] std::string_view origin(std::string_view group) const;
    /// What a canary has found so far. It is null unless this is a canary of that application, and is valid
    /// until close().
    [[nodiscard]] const Findings* findings(std::string_view group) const;
    /// Leaves the cluster. With a `snapshots` folder the follower first takes a last snapshot. An eager
    /// replica skips that snapshot if its state includes uncommitted messages.
    void close();

  private:
    std::unique_ptr<Core> core_;
};

/// The exit status that follow() returns after EndReason::kOtherHistory and EndReason::kMustRestart. An
/// Application's state cannot be reset, so a supervisor must start the program again.
inline constexpr int kRestartStatus = 75;

/// The main() of a program that runs one application; `--help` lists its flags. It waits for the media driver
/// and the cluster. It checks snapshots as FollowerOptions::checks_snapshots describes. The result is:
/// - 0 after SIGINT or SIGTERM, 1 after a failure, and kRestartStatus if the state must be discarded;
/// - the value of `--halt-status` after an operator's halt or retire. The default is 1, but a retired replica
///   with a cluster file waits for a signal, so that no supervisor starts it again with an empty state;
/// - with `--replay`, the verdict of replay() (fulmar/rehearsal.h).
int follow(std::string_view group, std::uint32_t version, Application& application, int argc, char** argv);

/// Like follow(), but forks nothing. To check a snapshot, the program is started again as a child process,
/// which runs main() up to this call. So the application may use threads and files in load_snapshot().
/// `make` creates the application, once per process. If `make` throws, the cluster's status shows the error.
int follow_checked(std::string_view group, std::uint32_t version,
    const std::function<std::unique_ptr<Application>()>& make, int argc, char** argv);

/// Like the overload above, for an `App` that is constructed from `arguments`.
template <class App, class... Arguments>
int follow_checked(
    std::string_view group, std::uint32_t version, int argc, char** argv, Arguments&&... arguments) {
    return follow_checked(
        group, version, [&] { return std::make_unique<App>(std::forward<Arguments>(arguments)...); }, argc,
        argv);
}

/// Whether this process only checks a snapshot. If so, main() and the application's constructor must skip
/// anything that only one process may do, such as binding a port or pinning a thread.
[[nodiscard]] bool is_snapshot_check();

}  // namespace fulmar
