// fulmar pub and sub: the messages of a stream, by hand.
#include <fmt/format.h>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>

#include "apps/fulmar/line_input.h"
#include "apps/fulmar/message_text.h"
#include "apps/fulmar/stream_options.h"
#include "apps/fulmar/topic_verbs.h"
#include "drivers/client_runtime/stream_events.h"
#include "drivers/flags/number_flags.h"
#include "fulmar/fragment_assembler.h"

namespace fulmar::cli {

namespace {

struct MessageOptions : StreamOptions {
    TopicReadOptions topic{.name = "", .from = "now"};
    ArchiveServer archive;

    [[nodiscard]] ArchiveServer server() const {
        ArchiveServer server = archive;
        server.common = common;
        server.timeout_s = timeout_s;
        return server;
    }
};

CLI::Option* add_topic_options(CLI::App& verb, MessageOptions& options, const char* what) {
    auto* topic = verb.add_option("--topic", options.topic.name, what);
    for (const char* other : {"--channel", "--stream", "--destination"}) {
        topic->excludes(other);
    }
    add_archive_address(verb, options.archive);
    return topic;
}

struct PubOptions : MessageOptions {
    std::string message;
    bool from_stdin = true;
};

/// A subscriber that is away gets as much time as the first one had.
Status send_one(const PubOptions& options, ExclusivePublication& publication, std::string_view message) {
    for (;;) {
        Status offered = offer_all(publication, std::as_bytes(std::span(message)));
        if (offered || publication.is_connected() || publication.is_closed()) {
            return offered;
        }
        const auto waiting =
            fmt::format("{}; waiting up to {} s for it", offered.error().message, options.timeout_s);
        (void)report("pub", {ErrorCode::kGeneric, waiting});
        if (!wait_for([&] { return publication.is_connected(); }, options.timeout_s)) {
            return offered;
        }
    }
}

/// Returns each message that was asked for, and then nothing.
NextMessage messages_of(const PubOptions& options) {
    if (options.from_stdin) {
        return [input = LineInput()]() mutable { return input.next(); };
    }
    return [&options, left = std::max<std::int64_t>(1, options.count)]() mutable {
        return !stop_requested() && left-- > 0 ? std::optional<std::string_view>(options.message)
                                               : std::nullopt;
    };
}

/// `sent` counts also when it fails half way.
Status send_all(const PubOptions& options, ExclusivePublication& publication, std::int64_t& sent) {
    for (const NextMessage next = messages_of(options);; ++sent) {
        FULMAR_TRY(message, next());
        if (!message) {
            return Done{};
        }
        FULMAR_TRY_VOID(send_one(options, publication, *message));
    }
}

int run_topic_pub(const PubOptions& options) {
    const Status done = publish_topic(options.server(), options.topic.name, messages_of(options));
    return done ? kExitPass : report("pub", done.error());
}

int run_pub(const PubOptions& options) {
    auto client = connect(options.common, "pub");
    if (!client) {
        return report("pub", client.error());
    }
    auto publication = (*client)->add_exclusive_publication(options.channel, options.stream);
    if (!publication) {
        return report("pub", publication.error());
    }
    if (const Status added = add_destinations(options, **publication); !added) {
        return report("pub", added.error());
    }
    if (!wait_for([&] { return (*publication)->is_connected(); }, options.timeout_s)) {
        if (stop_requested()) {
            return report("pub", {ErrorCode::kGeneric, "interrupted while waiting for a subscriber"});
        }
        return report("pub",
            {ErrorCode::kGeneric, fmt::format("no subscriber on {} stream {} within {} s{}", options.channel,
                                      options.stream, options.timeout_s,
                                      refusal_or(**client, options.timeout_s,
                                          fmt::format("start one with: fulmar sub --channel '{}' --stream {}",
                                              options.channel, options.stream)))});
    }
    std::int64_t sent = 0;
    const Status done = send_all(options, **publication, sent);
    const bool all = done.has_value();
    if (options.common.json) {
        print_json({{"sent", sent}, {"position", (*publication)->position()}, {"pass", all}});
    } else {
        fmt::print("{} messages sent\n", sent);
    }
    return all ? kExitPass : report("pub", done.error());
}

int run_sub(const StreamOptions& options) {
    auto client = connect(options.common, "sub");
    if (!client) {
        return report("sub", client.error());
    }
    bool has_lost = false;
    const auto warn = [](const Error& gap) { fmt::print(stderr, "fulmar sub: {}\n", gap.message); };
    LineOutput output;
    const auto on_gap = [&](const Gap& gap) {
        output.flush();
        has_lost = has_lost || gap.cause == GapCause::kOverrun;
        warn({ErrorCode::kGeneric, gap.text});
    };
    const auto events = std::make_shared<drivers::StreamEvents>(StreamHandlers{on_gap}, warn);
    auto subscription =
        (*client)->add_subscription(options.channel, options.stream, events->image_handlers());
    if (!subscription) {
        return report("sub", subscription.error());
    }
    if (const Status added = add_destinations(options, **subscription); !added) {
        return report("sub", added.error());
    }
    std::int64_t received = 0;
    const auto wants_more = [&] { return options.count == 0 || received < options.count; };
    FragmentAssembler assembler([&](std::span<const std::byte> message, const Header& header) {
        if (wants_more()) {
            ++received;
            print_message(output, options.common.json, message, header);
        }
    });
    Waiter waiter(**client);
    while (wants_more() && !stop_requested() && std::ferror(stdout) == 0) {
        events->deliver();
        if ((*subscription)->poll(assembler, kFragmentLimit) > 0) {
            continue;
        }
        output.flush();
        if (const Status alive = check_client(**client); !alive) {
            return report("sub", alive.error());
        }
        if (!await_news(waiter, Waiter::kSleepMax)) {
            break;
        }
    }
    events->deliver();
    return has_lost ? kExitFailed : kExitPass;
}

}  // namespace

Run add_pub(CLI::App& app) {
    auto options = std::make_shared<PubOptions>();
    auto* verb = app.add_subcommand("pub", "publish the lines of stdin, or --message");
    add_stream_options(*verb, *options);
    auto* message = verb->add_option("--message", options->message, "this text instead of stdin");
    verb->add_option("--count", options->count, "how often to send --message")
        ->needs(message)
        ->check(drivers::positive());
    add_timeout_option(*verb, *options, "seconds to wait for a subscriber, at first and whenever it is away");
    add_destination_option(
        *verb, *options, "a destination to send to, if --channel has control-mode=manual; may be repeated");
    auto* topic = add_topic_options(
        *verb, *options, "publish to this topic of an archive, and wait until all is durable");
    return [options, message, topic] {
        watch_signals();
        options->from_stdin = message->count() == 0;
        return topic->count() > 0 ? run_topic_pub(*options) : run_pub(*options);
    };
}

Run add_sub(CLI::App& app) {
    auto options = std::make_shared<MessageOptions>();
    auto* verb = app.add_subcommand("sub", "print the messages of a stream until interrupted");
    add_stream_options(*verb, *options);
    verb->add_option("--count", options->count, "stop after so many messages")->check(drivers::positive());
    add_destination_option(*verb, *options,
        "a destination to receive on, if --channel has control-mode=manual; may be repeated");
    auto* topic = add_topic_options(*verb, *options, "read this topic of an archive");
    verb->add_option("--from", options->topic.from,
            "beginning, now, a time such as 2026-01-31T12:34:56Z, or a cursor of --json")
        ->capture_default_str()
        ->needs(topic);
    verb->add_flag("--live", options->topic.is_live, "join the topic's own stream after catching up")
        ->needs(topic);
    return [options, topic] {
        watch_signals();
        if (topic->count() == 0) {
            return run_sub(*options);
        }
        options->topic.count = options->count;
        const Status done = print_topic(options->server(), options->topic, "sub");
        return done ? kExitPass : report("sub", done.error());
    };
}

}  // namespace fulmar::cli
