// fulmar archive replay: the messages of a recording, printed or published once more.
#include <fmt/format.h>
#include <memory>
#include <mutex>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "apps/fulmar/archive_session.h"
#include "apps/fulmar/archive_verbs.h"
#include "apps/fulmar/message_text.h"
#include "apps/fulmar/stream_options.h"
#include "apps/fulmar/topic_verbs.h"
#include "base/utc_text.h"
#include "client/link_state.h"
#include "drivers/flags/number_flags.h"
#include "fulmar/fragment_assembler.h"

namespace fulmar::cli {

namespace {

struct ReplayOptions : ArchiveServer {
    std::int64_t id = 0;
    std::string topic;
    std::string from_text;
    std::int64_t from = kNullPosition;
    std::int64_t length = kReplayAllAndStop;
    std::string channel;
    std::int32_t stream = 20'000;  // hardly one that is itself recorded
    std::string to;
    std::int64_t count = 0;
    bool follow = false;

    [[nodiscard]] ReplayParams params() const {
        ReplayParams params;
        params.position = from;
        params.length = follow ? kReplayAllAndFollow : length;
        return params;
    }
};

/// The archive publishes to where somebody else listens.
Status hand_on(ArchiveSession& session, const ReplayOptions& options) {
    FULMAR_TRY(
        replay_session_id, session->start_replay(options.id, options.to, options.stream, options.params()));
    const auto session_id = static_cast<std::int32_t>(replay_session_id);
    if (options.common.json) {
        print_json({{"replay_session_id", replay_session_id}, {"session_id", session_id}, {"pass", true}});
    } else {
        fmt::print("recording {} is replayed to {} stream {} as session {}\n", options.id, options.to,
            options.stream, session_id);
    }
    if (const auto role = client::own_link_role(session.client().counters());
        role == LinkRole::kReader || role == LinkRole::kGateway) {
        (void)report("archive replay",
            {ErrorCode::kGeneric,
                fmt::format(
                    "this driver is a {}, so an archive on another sends the replay only here: an operator may name any destination",
                    link_role_name(*role))});
    }
    return Done{};
}

/// How the replay's image ended. The client's thread tells it, and the verb's reads it.
class ReplayEnd {
  public:
    void tell(const Image& image) {
        const std::scoped_lock lock(mutex_);
        is_whole_ = image.is_end_of_stream() && !image.is_publication_revoked();
        join_position_ = image.join_position();
    }
    /// Returns where the image began, once it has ended.
    [[nodiscard]] std::optional<std::int64_t> join_position() const {
        const std::scoped_lock lock(mutex_);
        return join_position_;
    }
    /// Nothing was lost, and the archive said that this was all.
    [[nodiscard]] bool is_whole() const {
        const std::scoped_lock lock(mutex_);
        return is_whole_;
    }

  private:
    mutable std::mutex mutex_;
    bool is_whole_ = false;
    std::optional<std::int64_t> join_position_;
};

/// Whether it ended where it was to end. An archive tells what went wrong before it answers what is asked
/// afterwards.
Status check_end(ArchiveSession& session, const ReplayOptions& options, const ReplayEnd& end) {
    const auto answered = session->start_position(options.id);
    FULMAR_TRY_VOID(session.poll());
    if (end.is_whole()) {
        return Done{};
    }
    if (!answered) {
        return Unexpected{answered.error()};
    }
    return fail(ErrorCode::kGeneric, "the archive ended it, or its stream was lost");
}

/// The messages that have come, printed.
struct Printed {
    std::int64_t messages = 0;
    std::int64_t position = kNullPosition;  ///< behind the last one; kNullPosition: the replay has not begun
    std::int64_t lost = 0;                  ///< units: datagrams
    LineOutput output;
};

/// errors: the replay did not come, or ended early.
Status print_all(ArchiveSession& session, const ReplayOptions& options, Printed& printed) {
    const auto end = std::make_shared<ReplayEnd>();
    SubscriptionHandlers handlers;
    // Gaps come only inside this function's polls.
    handlers.on_available_image = [&printed](Image& image) {
        image.expect_overruns();
        image.on_gap([&printed](const Gap& gap) {
            printed.output.flush();
            printed.lost += gap.cause == GapCause::kOverrun ? gap.length : 0;
            fmt::print(
                stderr, "fulmar archive replay: at position {}, the archive's {}\n", gap.position, gap.text);
        });
    };
    handlers.on_unavailable_image = [end](Image& image) { end->tell(image); };
    const std::string& channel = options.channel.empty() ? session.own_channel() : options.channel;
    FULMAR_TRY(subscription,
        session->replay(options.id, channel, options.stream, options.params(), std::move(handlers)));
    const auto wants_more = [&] { return options.count == 0 || printed.messages < options.count; };
    FragmentAssembler assembler([&](std::span<const std::byte> message, const Header& header) {
        if (wants_more()) {
            ++printed.messages;
            printed.position = header.position();
            print_message(printed.output, options.common.json, message, header);
        }
    });
    const Instant patience = session.client().now() + session->options().message_timeout;
    Status heard = Done{};
    while (wants_more() && !stop_requested()) {
        if (const auto images = subscription->images();
            printed.position == kNullPosition && !images.empty()) {
            printed.position = images.front()->join_position();
        }
        if (subscription->poll(assembler, kFragmentLimit) > 0) {
            (void)session->poll();  // pings
            continue;
        }
        printed.output.flush();
        if (!heard) {
            return heard;  // and what came before it is printed
        }
        const bool has_begun = printed.position != kNullPosition;
        // The image leaves the list before its handler runs, and an empty one may never be seen there.
        if (const auto joined = end->join_position()) {
            printed.position = has_begun ? printed.position : *joined;
            return check_end(session, options, *end);
        }
        if (!has_begun && session.client().now() >= patience) {
            return fail(ErrorCode::kGeneric,
                fmt::format("the replay did not come to {} within {} s; can the archive send there?", channel,
                    options.timeout_s));
        }
        heard = session.poll();
    }
    return Done{};
}

Status print(ArchiveSession& session, const ReplayOptions& options) {
    Printed printed;
    Status done = print_all(session, options, printed);
    printed.output.flush();
    if (done) {
        if (options.common.json) {
            print_json({{"messages", printed.messages}, {"pass", printed.lost == 0}});
        }
        return printed.lost == 0
                   ? done
                   : fail(ErrorCode::kGeneric,
                         fmt::format(
                             "recording {} lacks datagrams, and each gap above says why", options.id));
    }
    if (printed.position == kNullPosition) {
        return done;
    }
    if (options.common.json) {
        print_json({{"messages", printed.messages}, {"position", printed.position}, {"pass", false}});
    }
    return fail(
        done.error().code, fmt::format("the replay of recording {} ended early, at {} after {} messages: {}",
                               options.id, printed.position, printed.messages, done.error().message));
}

/// Returns false if the recording has nothing from that time on.
Result<bool> find_time(ArchiveSession& session, ReplayOptions& options, std::int64_t time_ns) {
    FULMAR_TRY(position, session->position_at(options.id, time_ns));
    options.from = position;
    if (position == kNullPosition) {
        fmt::print(stderr,
            "fulmar archive replay: recording {} has no marks of time, so it begins at its start\n",
            options.id);
        return true;
    }
    FULMAR_TRY(recording, session->list_recording(options.id));
    FULMAR_TRY(end, session->max_recorded_position(options.id));
    return position < end || (options.follow && recording.is_active());
}

Status replay(ReplayOptions options) {
    FULMAR_TRY(session, ArchiveSession::open(options, "archive-replay"));
    if (const auto time_ns = base::parse_utc(options.from_text)) {
        FULMAR_TRY(has_messages, find_time(session, options, *time_ns));
        if (!has_messages) {
            options.common.json ? print_json({{"messages", 0}, {"pass", true}}) : void();
            return Done{};
        }
    }
    return options.to.empty() ? print(session, options) : hand_on(session, options);
}

int run_replay(ReplayOptions& options, bool has_id) {
    const auto misuse = [](const std::string& why) {
        return report("archive replay", {ErrorCode::kGeneric, why}, kExitUsage);
    };
    if (!has_id && options.topic.empty()) {
        return misuse("say what to replay: a recording's ID, or --topic NAME");
    }
    const std::string& from = options.from_text;
    if (has_id && !from.empty() && !base::parse_utc(from) &&
        !(CLI::detail::lexical_cast(from, options.from) && options.from >= 0)) {
        return misuse(
            fmt::format("--from: '{}' is neither a position nor a time such as 2026-01-31T12:34:56Z", from));
    }
    watch_signals();
    const Status done = has_id ? replay(options)
                               : print_topic(options,
                                     {.name = options.topic,
                                         .from = from.empty() ? "beginning" : from,
                                         .count = options.count,
                                         .follows = options.follow},
                                     "archive replay");
    return done ? kExitPass : report("archive replay", done.error());
}

}  // namespace

Run add_archive_replay(CLI::App& archive) {
    auto options = std::make_shared<ReplayOptions>();
    auto* verb = archive.add_subcommand("replay", "print what a running archive recorded");
    auto* id = verb->add_option("ID", options->id, "recording")->check(drivers::non_negative());
    auto* topic = verb->add_option("--topic", options->topic, "this topic in place of a recording");
    verb->add_option("--from", options->from_text,
        "a time such as 2026-01-31T12:34:56Z, a recording's position, or a topic's cursor [the start]");
    auto* length =
        drivers::add_size(*verb, "--length", options->length, "bytes to replay [all that is there now]")
            ->check(drivers::positive());
    verb->add_flag("--follow", options->follow, "keep following an active recording")->excludes(length);
    auto* count = verb->add_option("--count", options->count, "stop after this many messages")
                      ->check(drivers::positive());
    verb->add_option("--channel", options->channel,
        "where to receive it [aeron:ipc, or a free port of the address that reaches the archive]");
    verb->add_option("--stream", options->stream, "stream id of the replay")->capture_default_str();
    verb->add_option("--to", options->to, "publish it to this channel instead of printing it")
        ->excludes(count);
    add_server_options(*verb, *options);
    for (const char* other : {"ID", "--length", "--channel", "--stream", "--to"}) {
        topic->excludes(other);
    }
    return [options, id] { return run_replay(*options, id->count() > 0); };
}

}  // namespace fulmar::cli
