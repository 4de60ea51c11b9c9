/// The simplest way to use streams: one call opens a Transport, and one poll() runs it.
///
///     auto transport = fulmar::Transport::open({.port = "af_xdp:eth1,ip=10.0.0.2/24", .cpu = 3}).value();
///     transport.subscribe("aeron:udp?endpoint=0.0.0.0:40123", 1001, on_message).value();
///     while (transport.is_open()) {
///         transport.poll(fulmar::seconds(1));
///     }
///
/// With a port, the driver runs inside the program, and a message goes from the device's queue to the handler
/// on one thread. That needs the library fulmar-driver, or fulmar-socket-driver for `udp`.
/// (drivers/client_runtime)
/// threads: only the thread that opens it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "fulmar/client.h"
#include "fulmar/cpu.h"
#include "fulmar/driver.h"
#include "fulmar/fragment_assembler.h"
#include "fulmar/topic.h"

namespace fulmar {

/// The options of Transport::open().
struct TransportOptions {
    /// The port of an embedded driver, as in fulmard's `--port`: `udp`, `memif:server:/path`,
    /// `af_xdp:eth1,ip=10.0.0.2/24`, `pci:...`. If empty, the transport attaches to the driver in `dir` or in
    /// the default directory. If no directory is named and no driver runs, it starts one on `udp`.
    std::string port{};
    /// Pins the calling thread to this core, and keeps the program's other threads off it.
    int cpu = kAnyCpu;
    /// How poll() waits: `wake`, `backoff`, `yield` or `spin`. If `cpu` is set, the default is `spin`.
    /// Otherwise it is `backoff` on a DPDK port, and `wake` (sleep until woken) elsewhere.
    std::string idle{};
    /// The directory of the driver to attach to. With a `port`, it is the embedded driver's directory.
    std::string dir{};
    /// Settings of the embedded driver, as in MediaDriverOptions.
    std::vector<std::string> settings{};
    /// Receives errors and warnings, such as a possible gap in a stream. It may be called on any thread. By
    /// default they go to stderr.
    ErrorHandler on_error{};
    /// If true, SIGINT and SIGTERM make is_open() false, so that the program can shut down cleanly. A second
    /// signal kills the program.
    bool ends_at_signal = false;
};

/// A client with its streams, its idle strategy and an optional driver, as fulmar/transport.h describes.
class Transport {
  public:
    /// Starts an embedded media driver, or attaches to a running one. See TransportOptions::port.
    /// errors: ErrorCode::kGeneric if the port does not open, the core does not exist, or no driver is found.
    [[nodiscard]] static Result<Transport> open(TransportOptions options = {});
    /// Like the overload above, but `--fulmar-port`, `--fulmar-cpu`, `--fulmar-idle` and `--dir` override the
    /// options. arguments() returns the rest of the command line.
    [[nodiscard]] static Result<Transport> open(int argc, char** argv, TransportOptions options = {});

    class Core;
    /// Internal: for Fulmar's own libraries; programs should not use it.
    explicit Transport(std::unique_ptr<Core> core);
    /// Takes over the other's driver and streams.
    Transport(Transport&& other) noexcept;
    Transport& operator=(Transport&& other) = delete;
    /// An embedded driver first delivers the messages that the publications have accepted, as
    /// MediaDriver::close() does.
    ~Transport();

    /// From now on poll() gives each whole message of the stream to the handler, as
    /// `handler(std::span<const std::byte> message, const Header& header)`. The transport owns the result.
    template <class Handler>
    [[nodiscard]] Result<Subscription*> subscribe(
        const std::string& channel, std::int32_t stream_id, Handler handler, StreamHandlers events = {}) {
        FULMAR_TRY(subscription, add_subscription(channel, stream_id, std::move(events)));
        Subscription* const result = subscription.get();
        adopt(std::make_unique<ReaderFor<Handler>>(std::move(subscription), std::move(handler)));
        return result;
    }
    /// Opens a stream for writing. The transport owns the result.
    [[nodiscard]] Result<ExclusivePublication*> publish(const std::string& channel, std::int32_t stream_id);

    /// From now on poll() gives each message of a topic to the handler. The call waits for the archive for up
    /// to `options.archive.message_timeout`. The transport owns the result.
    /// errors: there is no such archive or topic, or the start is refused.
    [[nodiscard]] Result<TopicReader*> read_topic(
        std::string name, const TopicStart& start, TopicHandler handler, TopicOptions options = {});
    /// Opens a topic for writing. It waits and fails as read_topic() does.
    [[nodiscard]] Result<TopicWriter*> publish_topic(std::string name, TopicOptions options = {});
    /// Like the overload below. It succeeds only while the archive records the topic.
    OfferResult send(TopicWriter& topic, std::span<const std::byte> message, Duration wait = seconds(10));
    /// Polls until all that was sent to the topic is durable.
    /// errors: the time is up, or messages were not recorded. The text says how far they are durable.
    [[nodiscard]] Status flush(TopicWriter& topic, Duration wait = seconds(10));

    /// Sends a message at once, which costs a packet each time. While the stream has no subscriber or is
    /// back-pressured, the call polls and retries for up to `wait`. Inside a handler it polls only the
    /// driver, so no handler is re-entered. Returns the result of the last offer.
    [[gnu::always_inline]] OfferResult send(
        ExclusivePublication& publication, std::span<const std::byte> message, Duration wait = seconds(10)) {
        return finish_send(publication, message, wait, publication.offer(message));
    }

    /// Sends each of `messages` as send() does, but lets them share packets. `wait` bounds each pause. If one
    /// is not taken, the result says why, and how many were sent before it.
    OfferManyResult send_many(ExclusivePublication& publication,
        std::span<const std::span<const std::byte>> messages, Duration wait = seconds(10));

    /// Runs the driver, calls the handlers, and sends what was offered. If no message has arrived, it keeps
    /// polling for up to `wait`. Returns the number of frames read. A handler's exception propagates to the
    /// caller, and the handler then gets that message again, but none that it has completed.
    int poll(Duration wait = {});
    /// Polls once, without waiting. This overload suits a loop that has already read client().now().
    int poll(Instant now) { return round_->run(now).frames; }

    /// Whether the program should keep polling. The result becomes false when the media driver ends. If
    /// `ends_at_signal` is set, SIGINT and SIGTERM also make it false.
    [[nodiscard]] bool is_open() const;
    /// The underlying client, for features that Transport lacks, such as counters and archives.
    [[nodiscard]] Client& client() const;
    /// The words of the command line that were not for the transport, without the program's name.
    [[nodiscard]] const std::vector<std::string>& arguments() const;

  private:
    static constexpr int kFramesPerPoll = 64;

    struct Polled {
        Polled() = default;
        virtual ~Polled() = default;
        Polled(const Polled&) = delete;
        Polled& operator=(const Polled&) = delete;
        virtual int poll() = 0;
        [[nodiscard]] virtual Instant next_due(Instant /*now*/) const { return Instant::never(); }

        std::unique_ptr<Polled> next;
    };
    struct Events;
    template <class End>
    struct TopicEnd;
    struct Reader : Polled {
        explicit Reader(std::unique_ptr<Subscription> stream);
        /// Returns whether the fragment completes a message. If so, `whole` and `whole_header` hold that
        /// message.
        bool assemble(std::span<const std::byte> fragment, const Header& header);

        std::unique_ptr<Subscription> subscription;
        ControlledFragmentAssembler<
            std::function<ControlledAction(std::span<const std::byte>, const Header&)>>
            assembler;
        std::span<const std::byte> whole;
        std::optional<Header> whole_header;
    };
    template <class Handler>
    struct ReaderFor final : Reader {
        ReaderFor(std::unique_ptr<Subscription> stream, Handler given)
            : Reader(std::move(stream)), handler(std::move(given)) {}
        int poll() override {
            // The handler is called in one place, so that the compiler inlines it.
            const auto on_frame = [this](std::span<const std::byte> bytes, const Header& header) {
                const bool is_whole = header.is_unfragmented();
                if (is_whole || assemble(bytes, header)) [[likely]] {
                    handler(is_whole ? bytes : whole, is_whole ? header : *whole_header);
                }
            };
            return subscription->poll(on_frame, kFramesPerPoll);
        }

        Handler handler;
    };

    struct InHandler {
        explicit InHandler(bool& flag) : is_set(flag) { is_set = true; }
        ~InHandler() { is_set = false; }
        InHandler(const InHandler&) = delete;
        InHandler& operator=(const InHandler&) = delete;
        bool& is_set;
    };
    /// The part of Core that each poll needs, defined here so that it is inlined.
    struct Round {
        struct Work {
            int frames = 0;
            int other = 0;
        };

        [[gnu::always_inline]] Work run(Instant now) {
            if (is_in_handler) [[unlikely]] {
                return {};
            }
            int other = driver != nullptr ? driver->poll(now) : 0;
            int frames = 0;
            {
                const InHandler scope(is_in_handler);
                for (Polled* reader = readers.get(); reader != nullptr; reader = reader->next.get()) {
                    frames += reader->poll();
                }
            }
            if (frames > 0 || now >= client_due) {
                other += finish(now, frames);
            }
            return {frames, other};
        }
        int finish(Instant now, int frames);

        std::unique_ptr<Polled> readers;
        MediaDriver* driver = nullptr;
        Instant client_due;
        bool is_in_handler = false;
    };

    Result<std::unique_ptr<Subscription>> add_subscription(
        const std::string& channel, std::int32_t stream_id, StreamHandlers events);
    void adopt(std::unique_ptr<Polled> polled);
    /// Polls until `is_done`, the time's end, or the transport's.
    void poll_until(Duration wait, const std::function<bool()>& is_done);
    void after_send(const ExclusivePublication* too_short, std::size_t length, const std::string& trouble);
    /// Gives the options the transport's error handler.  errors: no archive can be on this driver.
    [[nodiscard]] Status prepare(const std::string& topic, TopicOptions& options) const;
    template <class End>
    [[nodiscard]] Result<End*> await_topic(std::unique_ptr<End> end, Duration wait);
    OfferResult finish_send(ExclusivePublication& publication, std::span<const std::byte> message,
        Duration wait, OfferResult result);

    std::unique_ptr<Core> core_;
    Round* round_;
};

}  // namespace fulmar
