/// A topic is a stream that an archive records under a name. Its readers and writers outlive restarts of that
/// archive. Most programs get them from Transport::read_topic() and Transport::publish_topic().
///
///     transport.read_topic("quotes", fulmar::TopicStart::beginning(), on_message).value();
///
/// threads: one for each reader or writer. Its Client outlives it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "fulmar/archive/options.h"
#include "fulmar/archive/topic_summary.h"
#include "fulmar/client.h"
#include "fulmar/stream_event.h"

namespace fulmar {

/// Where a reader begins in a topic.
struct TopicStart {
    /// The oldest message that is kept.
    [[nodiscard]] static TopicStart beginning() { return {INT64_MIN}; }
    /// Only messages that come from now on.
    [[nodiscard]] static TopicStart now() { return {INT64_MAX}; }
    /// No message is skipped that has reached the archive since then. Up to 10 ms of earlier ones may come.
    /// units: nanoseconds since 1970
    [[nodiscard]] static TopicStart at(std::int64_t time_ns) { return {time_ns}; }
    /// Takes a result of TopicReader::cursor(). An empty text means the beginning.
    [[nodiscard]] static TopicStart after(std::string cursor) { return {INT64_MIN, std::move(cursor)}; }
    /// Reads `beginning`, `now`, a time such as 2026-01-31T12:34:56Z, or a cursor.
    [[nodiscard]] static Result<TopicStart> parse(std::string_view text);

    std::int64_t time_ns = INT64_MIN;  ///< the time to begin at, unless there is a cursor
    std::string cursor{};              ///< the place to continue after
};

/// The options of a topic's reader or writer.
struct TopicOptions {
    /// By default, the archive is the one on the program's media driver. For another, set
    /// `control_request_channel`, as in `aeron:udp?endpoint=archive:8010`. Its handlers are not called.
    ArchiveClientOptions archive{};
    /// A reader that has caught up joins the publishers' own stream. It then gets messages before they are
    /// durable. If it holds a publisher back for two seconds, it goes back to the archive and loses nothing.
    bool is_live = false;
    /// The handlers of gaps and of publishers that come or go. Without `on_gap`, a certain loss ends a
    /// reader.
    StreamHandlers events{};
    /// Hears of troubles from which the reader or writer tries to recover, and of its end.
    ErrorHandler on_error{};
};

/// Receives a topic's message. The header has the publisher's session id and position.
using TopicHandler = std::function<void(std::span<const std::byte> message, const Header& header)>;

/// Reads a topic's messages in its one order, and reports what is missing as gaps.
class TopicReader {
  public:
    /// Opens a reader. It returns at once, and connects while it is polled.  errors: the cursor is damaged.
    /// (drivers/client_runtime)
    [[nodiscard]] static Result<std::unique_ptr<TopicReader>> open(Client& client, std::string name,
        const TopicStart& start, TopicHandler handler, TopicOptions options = {});

    class Core;
    /// Internal: for Fulmar's own libraries; programs should not use it.
    explicit TopicReader(std::unique_ptr<Core> reading);
    ~TopicReader();
    TopicReader(const TopicReader&) = delete;
    TopicReader& operator=(const TopicReader&) = delete;

    /// Calls the handlers, and returns the number of frames read. If the handler of messages throws, it gets
    /// that message again.
    int poll(int frame_limit = 256);
    /// After a poll without frames, the thread may sleep until then (fulmar/waiter.h).
    [[nodiscard]] Instant next_due(Instant now) const;

    /// The archive has accepted the name and the start.
    [[nodiscard]] bool is_ready() const;
    /// It has delivered all that the archive had a moment ago.
    [[nodiscard]] bool is_caught_up() const;
    /// The place after the last message, which inside the handler is the message at hand. Store it with the
    /// message's effects. Before is_ready() it is the cursor of the start, or empty.
    [[nodiscard]] std::string cursor() const;
    /// Why it has ended for good.
    [[nodiscard]] const std::optional<Error>& error() const;
    /// Says what it waits for while it is not ready.
    [[nodiscard]] std::string obstacle() const;

    /// Internal: for Fulmar's own libraries; programs should not use it.
    [[nodiscard]] Core& reading() const { return *reading_; }

  private:
    std::unique_ptr<Core> reading_;
};

/// Writes messages to a topic, and repeats those that the archive has lost.
class TopicWriter {
  public:
    /// Opens a writer. It returns at once, and connects while it is polled. It uses only `archive` and
    /// `on_error` of the options.  (drivers/client_runtime)
    [[nodiscard]] static std::unique_ptr<TopicWriter> open(
        Client& client, std::string name, const TopicOptions& options = {});

    class Core;
    /// Internal: for Fulmar's own libraries; programs should not use it.
    explicit TopicWriter(std::unique_ptr<Core> writing);
    /// Calls close(), and gives its error to `on_error`.
    ~TopicWriter();
    TopicWriter(const TopicWriter&) = delete;
    TopicWriter& operator=(const TopicWriter&) = delete;

    /// Offers a message. The result is "not connected" while the topic is not recorded, and "closed" after
    /// error(). The call polls as much as the writer needs. The writer keeps up to 32 MiB that are not
    /// durable yet, and sends them again if the archive has lost them. Beyond that, the result is "back
    /// pressured".
    OfferResult offer(std::span<const std::byte> message);
    /// Returns whether all that was offered is as durable as the archive's `sync` makes it. Call it until it
    /// is. It is not while the archive is away.  errors: some messages were not recorded or a restore has
    /// removed them, which is said once; the writer has ended.
    [[nodiscard]] Result<bool> poll_flush();
    /// Waits until all that was offered is durable, and ends the writer. It gives up after 5 s without
    /// progress.
    /// errors: messages may be lost. The text says how many bytes.
    [[nodiscard]] Status close();
    /// Connects, and receives the archive's confirmations. Call it while there is nothing to offer.
    void poll();
    /// When the next poll() is due. The thread may sleep until then (fulmar/waiter.h).
    [[nodiscard]] Instant next_due(Instant now) const;

    /// The archive has the topic, and has had time to begin recording this writer.
    [[nodiscard]] bool is_ready() const;
    /// Each message whose offer has returned this position or a lower one is durable, or a flush reports it
    /// as lost.
    [[nodiscard]] std::int64_t durable_position() const;
    /// The underlying publication, which may be null before is_ready(). Do not offer to it.
    [[nodiscard]] const ExclusivePublication* publication() const;
    /// Why it has ended for good.
    [[nodiscard]] const std::optional<Error>& error() const;
    /// Says why an offer or a flush has to wait.
    [[nodiscard]] std::string obstacle() const;

  private:
    std::unique_ptr<Core> writing_;
};

}  // namespace fulmar
