/// An application of a sequencer is a deterministic state machine. It receives one order of messages, which
/// many applications and gateways write together, and it writes into the same order.
///
///     class Counter final : public fulmar::Application {
///       public:
///         void on_message(const fulmar::Sequenced& message, fulmar::Turn& turn) override {
///             ++count_;
///             turn.reply(fulmar::bytes_of(count_));
///         }
///         ...
///     };
///
/// A program's main() runs it with fulmar::follow() from fulmar/sequencer.h.
///
/// The replicas of an application run in several processes. They receive the same order and compute the same
/// messages, and each message enters the order once. So an application may depend only on what its callbacks
/// receive: not on clocks, random numbers, addresses or the iteration order of a hash table. SequencerBench
/// (fulmar/sequencer_bench.h) finds such dependencies.
/// threads: all calls come from one thread. A call may take as long as it needs.
/// errors: an application that throws has lost its state, and is not called again. This does not apply to
/// take_snapshot and the two hash functions, which change no state. If one of those throws, only its snapshot
/// or comparison fails.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <type_traits>

#include "fulmar/result.h"
#include "fulmar/snapshot_writer.h"

namespace fulmar {

/// The id of a source, which is a gateway or an application that writes into the order.
using SourceId = std::uint16_t;
/// The recipient of a message that goes to all sources.
inline constexpr SourceId kEverybody = 0;

/// A message in the order. `bytes` stay valid until the handler returns, however long that takes.
struct Sequenced {
    std::uint64_t index = 0;     ///< 1, 2, 3 ...; all tools identify a message by its index
    std::int64_t time_ns = 0;    ///< since 1970; later than the time of every earlier index
    SourceId from = 0;           ///< the source that wrote the message
    SourceId to = kEverybody;    ///< the source that the message is addressed to
    std::uint64_t sequence = 0;  ///< the writer's sequence number for this message
    std::uint64_t cause = 0;     ///< index of the message that this one answers; 0: none
    std::uint64_t answers = 0;   ///< if the reader wrote the cause, its sequence number for it; else 0
    bool is_refused = false;     ///< the reader's own message was refused; `bytes` say why
    std::span<const std::byte> bytes{};  ///< the content

    /// The same bytes as text. Nothing is copied or checked.
    [[nodiscard]] std::string_view text() const {
        return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
    }
};

/// A source, and the name under which it opened.
struct SequencerSource {
    SourceId id = 0;        ///< for Turn::send()
    std::string_view name;  ///< the gateway's or application's name
};
/// What has happened to a source. See Application::on_source().
enum class SourceEvent : std::uint8_t {
    kOpened,  ///< The source has opened for the first time.
    kAgain,   ///< The source has reopened. Its earlier messages that are not in the order yet are dropped.
    kGone,    ///< The source's connection has ended, or an operator has halted the source.
};

/// The actions that a handler can take. An application must have no other outputs.
class Turn {
  public:
    /// The time of the event that is being handled. In on_timer it is the timer's deadline, unless the
    /// previous message has a later time. So the time never goes back.
    [[nodiscard]] virtual std::int64_t time_ns() const = 0;
    /// Sends to the writer of the event being handled. It does nothing in on_timer, or for a refused message.
    virtual void reply(std::span<const std::byte> bytes) = 0;
    /// Sends to one source, such as the other side of a trade.
    virtual void send(SourceId to, std::span<const std::byte> bytes) = 0;
    /// Sends to everybody.
    virtual void publish(std::span<const std::byte> bytes) = 0;
    /// Replies with text.
    void reply(const std::convertible_to<std::string_view> auto& text) {
        reply(std::as_bytes(std::span(std::string_view(text))));
    }
    /// Sends text to one source.
    void send(SourceId to, const std::convertible_to<std::string_view> auto& text) {
        send(to, std::as_bytes(std::span(std::string_view(text))));
    }
    /// Sends text to everybody.
    void publish(const std::convertible_to<std::string_view> auto& text) {
        publish(std::as_bytes(std::span(std::string_view(text))));
    }
    /// Calls on_timer when the order's time reaches `at_ns`. Scheduling a timer again moves its deadline.
    virtual void schedule(std::uint64_t timer, std::int64_t at_ns) = 0;
    /// Cancels a timer. It does nothing if the timer is not scheduled.
    virtual void cancel(std::uint64_t timer) = 0;
    /// The longest message that the log accepts, which is the same on all replicas. A longer one is refused
    /// in the log, and comes back to on_message with `is_refused`.  units: bytes
    [[nodiscard]] virtual std::size_t max_length() const { return kDefaultMaxLength; }
    /// The limit at the default `log-term-length` of 16 MiB.
    static constexpr std::size_t kDefaultMaxLength = (std::size_t{2} << 20) - 64;
    /// The version that the application must act as for this event. See Application::oldest_version().
    [[nodiscard]] virtual std::uint32_t version() const { return 0; }

  protected:
    ~Turn() = default;
};

/// The base class of applications, which fulmar::follow() runs. fulmar/application.h has their rules.
class Application {
  public:
    Application() = default;
    virtual ~Application() = default;
    Application(const Application&) = delete;
    Application& operator=(const Application&) = delete;

    /// Receives messages to everybody and to this application. The application's own messages come back only
    /// if they were refused.
    virtual void on_message(const Sequenced& message, Turn& turn) = 0;
    /// Called when the order's time reaches the deadline that Turn::schedule() has set.
    virtual void on_timer(std::uint64_t timer, Turn& turn) {
        (void)timer;
        (void)turn;
    }
    /// Called when a source opens, reopens or is gone.
    virtual void on_source(const SequencerSource& source, SourceEvent event, Turn& turn) {
        (void)source;
        (void)event;
        (void)turn;
    }
    /// Called once the replica has caught up with the order. From then on, handlers may have effects outside
    /// the order, such as publishing market data. `index` is the last index handled. It differs between
    /// replicas, so the application's state must not depend on it.
    virtual void on_live(std::uint64_t index) { (void)index; }

    /// Writes the next part of the state, about `bytes_wanted` bytes, and returns true after the last part.
    /// No other callback runs between the parts. Replicas with equal states must write equal records.
    /// errors: an exception fails the snapshot, and so does a record that is empty or longer than
    /// SnapshotWriter::kRecordMax. Messages are handled again after a failure, so drop any saved iterator
    /// before throwing. Before the next snapshot, the library finishes the failed one: it calls this function
    /// until the result is true, and discards those records.
    [[nodiscard]] virtual bool take_snapshot(SnapshotWriter& writer, std::size_t bytes_wanted) = 0;
    /// Receives a snapshot's records, one in each call, before any event. `version` is the version of the
    /// application that wrote them.
    /// errors: return an error that says what is wrong with the record.
    [[nodiscard]] virtual Status load_snapshot(std::span<const std::byte> record, std::uint32_t version) = 0;
    /// A hash of the whole state, computed from scratch. The library uses it to verify snapshots. It also
    /// uses it to compare the replicas' states, unless the application has a running_hash().
    [[nodiscard]] virtual std::uint64_t state_hash() const = 0;

    // ---- switching versions and skipping messages, with `fulmar sequencer switch` and `skip`

    /// Override this if the build can also act as older versions, and return the oldest one. A switch between
    /// two versions that the build supports then needs no snapshot. The build must answer, hash its state and
    /// write its snapshots exactly as the active version does.
    [[nodiscard]] virtual std::optional<std::uint32_t> oldest_version() const { return std::nullopt; }
    /// Tells a build that has an oldest_version() which version to act as from now on. The first call
    /// precedes load_snapshot() and all events. Each later call is a switch in place, to a newer or an older
    /// version, and may convert the state.
    virtual void on_version(std::uint32_t version) { (void)version; }
    /// Like take_snapshot(), but writes records that the given older version can load. It is called when an
    /// operator goes back to that version by a hand-over. At least one record is required. If there is no
    /// state to save, write an empty record, which the older version does not receive.
    /// errors: return why these records cannot be written. The switch is then cancelled.
    [[nodiscard]] virtual Result<bool> take_older_snapshot(
        std::uint32_t /*version*/, SnapshotWriter& /*writer*/, std::size_t /*bytes_wanted*/) {
        return fail(
            ErrorCode::kNotSupported, "it cannot write an older layout without take_older_snapshot()");
    }
    /// Takes the place of on_message() for a message that an operator has skipped. It may answer the sender.
    virtual void on_skipped(const Sequenced& message, Turn& turn) {
        (void)message;
        (void)turn;
    }

    // ---- comparing the replicas' states. All replicas pause at the same index to compute a hash.

    /// Override this to make comparisons cheap. It returns a hash of the whole state, which the application
    /// updates with each change, also in load_snapshot(). RunningHash (fulmar/running_hash.h) maintains such
    /// a hash. It need not cover the timers. All replicas of one version that have a running hash must
    /// compute it in the same way.
    [[nodiscard]] virtual std::optional<std::uint64_t> running_hash() const { return std::nullopt; }
    /// The number of indexes between two comparisons of the replicas' states, 1,048,576 by default. The
    /// library reads it once, and rounds it up to a power of two.
    /// bounds: 1,024 to 2^40; other values are clamped.
    [[nodiscard]] virtual std::optional<std::uint64_t> hash_interval() const { return std::nullopt; }
};

/// A value's bytes, for messages that are plain structs.
template <class T>
[[nodiscard]] std::span<const std::byte> bytes_of(const T& value) {
    static_assert(std::is_trivially_copyable_v<T> && std::has_unique_object_representations_v<T>,
        "padding differs from replica to replica");
    return std::as_bytes(std::span<const T, 1>(&value, 1));
}

}  // namespace fulmar
