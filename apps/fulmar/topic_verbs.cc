#include "apps/fulmar/topic_verbs.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "apps/fulmar/message_text.h"
#include "apps/fulmar/stream_options.h"
#include "archive_client/topic_reading.h"
#include "base/printable.h"
#include "base/units.h"
#include "fulmar/topic.h"

namespace fulmar::cli {
namespace {

Result<TopicOptions> topic_options(const ArchiveServer& server, std::string_view verb) {
    FULMAR_TRY(archive, client_options(server, verb));
    return TopicOptions{.archive = std::move(archive),
        .on_error = [verb = std::string(verb)](const Error& error) { (void)report(verb, error); }};
}

/// Polls a reader or a writer until `is_done`.  errors: what it waits for after the timeout, or a signal.
template <class End, class IsDone>
Status await_topic(Waiter& waiter, End& end, double timeout_s, IsDone&& is_done) {
    for (const Instant deadline = waiter.now() + nanoseconds(std::llround(timeout_s * 1e9)); !is_done();) {
        if (end.error() || waiter.now() >= deadline) {
            return fail(ErrorCode::kGeneric, end.obstacle());
        }
        if (!await_news(waiter)) {
            return fail(ErrorCode::kGeneric, "interrupted: " + end.obstacle());
        }
    }
    return Done{};
}

}  // namespace

Status print_topic(const ArchiveServer& server, const TopicReadOptions& options, std::string_view verb) {
    FULMAR_TRY(start, TopicStart::parse(options.from));
    FULMAR_TRY(topic, topic_options(server, verb));
    FULMAR_TRY(client, connect(server.common, verb));
    const bool json = server.common.json;
    LineOutput output;
    std::unique_ptr<TopicReader> reader;
    std::int64_t messages = 0;
    std::int64_t losses = 0;
    const auto wants_more = [&] { return options.count == 0 || messages < options.count; };
    topic.is_live = options.is_live;
    topic.on_error = [&, tell = topic.on_error](
                         const Error& error) { reader->error() ? void() : tell(error); };
    topic.events.on_gap = [&](const Gap& gap) {
        output.flush();
        losses += archive_client::is_loss(gap) && wants_more() ? 1 : 0;
        if (json) {
            print_json({{"event", "gap"}, {"cause", to_string(gap.cause)}, {"session_id", gap.session_id},
                {"position", gap.position}, {"length", gap.length}, {"text", gap.text}});
        } else {
            (void)report(verb, {ErrorCode::kGeneric, gap.text});
        }
    };
    const auto print = [&](std::span<const std::byte> message, const Header& header) {
        if (wants_more()) {
            ++messages;
            print_message(output, json, message, header, json ? reader->cursor() : "");
        }
    };
    FULMAR_TRY(opened, TopicReader::open(*client, options.name, start, print, std::move(topic)));
    reader = std::move(opened);
    Waiter waiter(*client);
    FULMAR_TRY_VOID(await_topic(
        waiter, *reader, server.timeout_s, [&] { return reader->poll() > 0 || reader->is_ready(); }));
    while (wants_more() && !stop_requested() && std::ferror(stdout) == 0 &&
           (options.follows || !reader->is_caught_up())) {
        const int frames = reader->poll();
        if (reader->error()) {
            return Unexpected{*reader->error()};
        }
        if (!options.follows && reader->reading().is_crowded()) {
            return fail(ErrorCode::kGeneric,
                "topic " + options.name +
                    " has more than 64 publishers at once, so not all was read: end some, or spread them over topics");
        }
        if (frames == 0) {
            output.flush();
        }
        waiter.idle(frames, reader->next_due(waiter.now()));
    }
    output.flush();
    if (json && !options.follows) {
        print_json({{"messages", messages}, {"pass", losses == 0}});
    }
    if (losses > 0) {
        return fail(ErrorCode::kGeneric,
            fmt::format("topic {} lacks messages at {} of the gaps above, which say why: start after them, "
                        "or see \"A topic's reader ends at a loss\" in CHANGELOG.md",
                options.name, losses));
    }
    return Done{};
}

Status publish_topic(const ArchiveServer& server, const std::string& name, const NextMessage& next) {
    FULMAR_TRY(options, topic_options(server, "pub"));
    FULMAR_TRY(client, connect(server.common, "pub"));
    std::unique_ptr<TopicWriter> writer;
    options.on_error = [&, tell = options.on_error](
                           const Error& error) { writer->error() ? void() : tell(error); };
    writer = TopicWriter::open(*client, name, options);
    Waiter waiter(*client);
    FULMAR_TRY_VOID(
        await_topic(waiter, *writer, server.timeout_s, [&] { return writer->poll(), writer->is_ready(); }));
    std::int64_t sent = 0;
    Status done = Done{};
    const auto take = [&] {
        const auto taken = next();
        if (!taken) {
            done = Unexpected{taken.error()};
        }
        return taken ? *taken : std::nullopt;
    };
    for (std::optional<std::string_view> message; done && (message = take()); sent += done ? 1 : 0) {
        OfferResult result = writer->offer(std::as_bytes(std::span(*message)));
        if (result) {
            continue;
        }
        done = await_topic(waiter, *writer, server.timeout_s, [&] {
            result = writer->offer(std::as_bytes(std::span(*message)));
            return result || result.is_bad_length();
        });
        if (result.is_bad_length()) {
            done = fail(ErrorCode::kGeneric,
                fmt::format("a message has {} bytes, and the topic takes {}: raise its channel's term-length",
                    message->size(), writer->publication()->max_message_length()));
        }
    }
    // A close has 5 s of patience, and a longer --timeout adds the rest.
    const std::int64_t position = writer->publication()->position();
    (void)await_topic(waiter, *writer, done ? server.timeout_s - 5 : 0, [&] {
        const Result<bool> is_durable = writer->poll_flush();
        done = is_durable ? done : Unexpected{is_durable.error()};
        return !is_durable || *is_durable;
    });
    if (const Status closed = writer->close(); !closed) {
        done =
            done ? closed : fail(ErrorCode::kGeneric, done.error().message + "; " + closed.error().message);
    }
    if (server.common.json) {
        print_json({{"sent", sent}, {"position", position}, {"durable_position", writer->durable_position()},
            {"pass", done.has_value()}});
    } else {
        fmt::print("{} messages sent{}\n", sent, done ? " and recorded" : "");
    }
    return done;
}

void print_topics(const std::vector<TopicSummary>& topics, bool json) {
    constexpr std::string_view kRow = "{:<20} {:>10} {:<23} {:<23} {:>7} {:>5}  {}\n";
    if (!json && !topics.empty()) {
        fmt::print(kRow, "topic", "size", "oldest", "newest", "readers", "gaps", "stream");
    }
    for (const TopicSummary& topic : topics) {
        if (json) {
            print_json({{"topic", topic.name}, {"channel", topic.channel}, {"stream_id", topic.stream_id},
                {"is_recorded", topic.is_recorded}, {"bytes", topic.bytes}, {"oldest_ms", topic.oldest_ms},
                {"newest_ms", topic.newest_ms}, {"readers", topic.readers}, {"gaps", topic.gaps}});
            continue;
        }
        const auto time = [](std::int64_t ms) { return ms < 0 ? "-" : time_text(ms); };
        fmt::print(kRow, base::printable(topic.name), base::size_text(topic.bytes), time(topic.oldest_ms),
            time(topic.newest_ms), topic.readers, topic.gaps,
            topic.channel.empty() ? "none: it has left the table"
                                  : fmt::format("{} of {}{}", topic.stream_id, base::printable(topic.channel),
                                        topic.is_recorded ? "" : ", NOT RECORDED: see `fulmar errors`"));
    }
    if (!json && !topics.empty()) {
        fmt::print("\n");
    }
}

}  // namespace fulmar::cli
