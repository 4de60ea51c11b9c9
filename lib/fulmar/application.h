/// What an application is to a sequencer: a deterministic state machine that is told one order of messages,
/// which many applications and gateways write together, and that writes into the same order.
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
/// Replicas of one application run in several processes, each told the same order, and compute the same
/// messages, of which each enters the order once. So whatever an application does may depend on nothing but
/// what it was told here: not on clocks, random numbers, addresses or the iteration order of a hash table.
/// SequencerBench (fulmar/sequencer_bench.h) finds where it does.
/// threads: all calls come from one. A call may take as long as it needs.
/// errors: an application that throws has lost its state, and is not called again. The exceptions are
/// take_snapshot and state_hash, which change no state: only that snapshot or that comparison fails.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <type_traits>

#include "fulmar/result.h"
#include "fulmar/snapshot_writer.h"

namespace fulmar {

/// Whoever writes into the order has a small number there.
using SourceId = std::uint16_t;
inline constexpr SourceId kEverybody = 0;

/// A message in the order. `bytes` are good during the call that has it, however long that takes.
struct Sequenced {
    std::uint64_t index = 0;   ///< 1, 2, 3 ...: the message's name in every tool
    std::int64_t time_ns = 0;  ///< since 1970; later than that of any index before
    SourceId from = 0;
    SourceId to = kEverybody;
    std::uint64_t sequence = 0;  ///< the writer's own number of it
    std::uint64_t cause = 0;     ///< index of the message that this one answers; 0: none
    std::uint64_t answers = 0;   ///< the reader's own number of that one; 0: the cause is not the reader's
    bool is_refused = false;     ///< a message of the reader's that is not in the order: bytes say why
    std::span<const std::byte> bytes{};
};

/// A writer, by the name that it came with.
struct SequencerSource {
    SourceId id = 0;
    std::string_view name;
};
enum class SourceEvent : std::uint8_t {
    kOpened,  ///< it writes for the first time
    kAgain,   ///< it came again: what it sent before and is not in the order will not come
    kGone,    ///< its connection has ended, or an operator has halted it
};

/// What an application can do while it handles something. Nothing else may leave it.
class Turn {
  public:
    /// Of what is being handled; in on_timer the timer's deadline, or the last message's time if that is
    /// later.
    [[nodiscard]] virtual std::int64_t time_ns() const = 0;
    /// To the writer of what is being handled. In on_timer, and for a refusal, it does nothing.
    virtual void reply(std::span<const std::byte> bytes) = 0;
    /// To one, such as the other side of a trade.
    virtual void send(SourceId to, std::span<const std::byte> bytes) = 0;
    /// To everybody.
    virtual void publish(std::span<const std::byte> bytes) = 0;
    /// Calls on_timer when the order's time has come to `at_ns`. The same timer again moves it.
    virtual void schedule(std::uint64_t timer, std::int64_t at_ns) = 0;
    virtual void cancel(std::uint64_t timer) = 0;
    /// The longest message that the log takes, which is the same on all replicas. A longer one is refused in
    /// the log, and comes back to on_message with `is_refused`.  units: bytes
    [[nodiscard]] virtual std::size_t max_length() const { return kDefaultMaxLength; }
    /// The limit at the default `log-term-length` of 16 MiB.
    static constexpr std::size_t kDefaultMaxLength = (std::size_t{2} << 20) - 64;

  protected:
    ~Turn() = default;
};

class Application {
  public:
    Application() = default;
    virtual ~Application() = default;
    Application(const Application&) = delete;
    Application& operator=(const Application&) = delete;

    /// A message to everybody or to this application, or one of its own that was refused. Its other own
    /// messages do not come back to it.
    virtual void on_message(const Sequenced& message, Turn& turn) = 0;
    virtual void on_timer(std::uint64_t timer, Turn& turn) {
        (void)timer;
        (void)turn;
    }
    virtual void on_source(const SequencerSource& source, SourceEvent event, Turn& turn) {
        (void)source;
        (void)event;
        (void)turn;
    }
    /// All that was in the order when this replica joined has been told: effects outside the order, such as
    /// an observer's market data, are new from here on. Differs between replicas, so that state must not
    /// depend on it.
    virtual void on_live(std::uint64_t index) { (void)index; }

    /// Writes a part of its state, about `bytes_wanted`; called again until it answers true, for all is
    /// written. Nothing else is called between. Replicas with equal states write equal records.
    /// errors: the snapshot fails if a record is empty or longer than SnapshotWriter::kRecordMax, or if this
    /// throws. Messages follow a throw, so drop any iterator first. Before the next snapshot it is called
    /// until it answers true, and those records are discarded.
    [[nodiscard]] virtual bool take_snapshot(SnapshotWriter& writer, std::size_t bytes_wanted) = 0;
    /// A new application gets the records of a snapshot, before anything else.
    /// version: of the application that wrote it.  errors: what is wrong with a record.
    [[nodiscard]] virtual Status load_snapshot(std::span<const std::byte> record, std::uint32_t version) = 0;
    /// Over all its state: replicas compare it.
    [[nodiscard]] virtual std::uint64_t state_hash() const = 0;
};

/// A value's bytes, for messages that are plain structs.
template <class T>
[[nodiscard]] std::span<const std::byte> bytes_of(const T& value) {
    static_assert(std::is_trivially_copyable_v<T> && std::has_unique_object_representations_v<T>,
        "padding differs from replica to replica");
    return std::as_bytes(std::span<const T, 1>(&value, 1));
}

}  // namespace fulmar
