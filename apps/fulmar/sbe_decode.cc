// fulmar sbe decode: messages as JSON by a schema that is read when the program runs.
#include <filesystem>
#include <fmt/format.h>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>

#include "apps/fulmar/line_input.h"
#include "apps/fulmar/line_output.h"
#include "apps/fulmar/recording_file.h"
#include "apps/fulmar/sbe_json.h"
#include "apps/fulmar/sbe_schema.h"
#include "apps/fulmar/sbe_verbs.h"
#include "apps/fulmar/stream_options.h"
#include "base/parse.h"
#include "base/text_encoding.h"
#include "drivers/files/whole_file.h"
#include "drivers/flags/number_flags.h"
#include "fulmar/fragment_assembler.h"

namespace fulmar::cli {

namespace {

constexpr std::string_view kVerb = "sbe decode";

struct DecodeOptions : StreamOptions {
    std::string schema;
    std::vector<std::string> files;
    bool is_hex = false;
    bool is_live = false;
};

/// Prints what it decodes and complains about what it cannot.
class Decoder {
  public:
    Decoder(sbe::ResolvedSchema schema, std::int64_t count) : schema_(std::move(schema)), count_(count) {}

    /// Prints the first message, and returns its length, or nothing after a complaint. If the bytes are one
    /// whole message, those behind what the schema describes are counted.
    std::optional<std::size_t> decode(const std::string& source, std::int64_t position,
        std::span<const std::byte> bytes, bool is_whole = true) {
        const auto walked = sbe::walk(schema_, bytes, visitor_);
        if (!walked) {
            complain(source, position, walked.error().text());
            return std::nullopt;
        }
        begin_message().key("position").number(position);
        if (is_whole && *walked < bytes.size()) {
            line().key("bytes_behind").number(bytes.size() - *walked);
        }
        end_line();
        return *walked;
    }

    /// Prints exactly one line, so that a program can pair it with its message.
    void decode_hex(std::string_view digits) {
        digits.remove_prefix(digits.starts_with(base::kUtf8Mark) ? base::kUtf8Mark.size() : 0);
        digits.remove_suffix(digits.ends_with('\r') ? 1 : 0);
        std::vector<unsigned char> bytes(digits.size() / 2);
        bool is_hex = digits.size() % 2 == 0;
        for (std::size_t at = 0; is_hex && at < bytes.size(); ++at) {
            is_hex = base::parse_into(digits.substr(2 * at, 2), bytes[at], 16);
        }
        const auto walked = sbe::walk(schema_, std::as_bytes(std::span(bytes)), visitor_);
        if (is_hex && walked) {
            (void)begin_message();
            return end_line();
        }
        ++bad_;
        line().raw('{');
        line()
            .key("undecoded")
            .text(is_hex ? walked.error().text() : "the line is not pairs of hexadecimal digits");
        end_line();
    }

    /// It comes before each wait for input.
    void flush() { output_.flush(); }

    void complain(const std::string& source, std::int64_t position, const std::string& why) {
        ++bad_;
        flush();
        report(kVerb, {ErrorCode::kGeneric, fmt::format("{} at {}: {}", source, position, why)});
    }

    [[nodiscard]] bool wants_more() const { return (count_ == 0 || decoded_ < count_) && !stop_requested(); }

    /// The last line, and what the process ends with.
    int finish(bool json) const {
        if (json) {
            print_json({{"messages", decoded_}, {"bad", bad_}, {"pass", bad_ == 0}});
        }
        return bad_ == 0 ? kExitPass : kExitFailed;
    }

  private:
    [[nodiscard]] drivers::JsonText line() { return drivers::JsonText(output_.text()); }
    [[nodiscard]] drivers::JsonText begin_message() {
        ++decoded_;
        line().raw(visitor_.open_message());
        return line();
    }
    void end_line() {
        line().raw('}');
        output_.end_line();
    }

    sbe::ResolvedSchema schema_;
    LineOutput output_;
    JsonVisitor visitor_;
    std::int64_t count_;
    std::int64_t decoded_ = 0;
    std::int64_t bad_ = 0;
};

Result<drivers::Descriptor> open_input(const std::string& path) {
    return path == "-" ? drivers::Descriptor(::dup(STDIN_FILENO)) : drivers::open_input(path);
}

/// Messages back to back: where one is bad, nobody knows where the next begins. The input may have any
/// length, since only enough for the longest message is read ahead.
Status decode_file(const std::string& path, Decoder& decoder) {
    constexpr std::size_t kAhead = wire::kMessageLengthMax;
    FULMAR_TRY(input, open_input(path));
    const std::string name = path == "-" ? "stdin" : path;
    std::string content;
    std::size_t begin = 0;
    bool has_ended = false;
    for (std::int64_t position = 0; decoder.wants_more();) {
        if (!has_ended && content.size() - begin < kAhead) {
            decoder.flush();
            FULMAR_TRY(
                more, drivers::read_to_end(input.get(), path, {.limit = kAhead, .is_interruptible = true}));
            has_ended = more.size() <= kAhead;
            content.erase(0, std::exchange(begin, 0)).append(more);
        }
        const std::string_view rest = std::string_view(content).substr(begin, kAhead);
        const auto length = rest.empty()
                                ? std::nullopt
                                : decoder.decode(name, position, std::as_bytes(std::span(rest)), false);
        if (!length) {
            break;
        }
        begin += *length;
        position += static_cast<std::int64_t>(*length);
    }
    return Done{};
}

Status decode_hex_lines(const std::string& path, Decoder& decoder) {
    FULMAR_TRY(input, open_input(path));
    for (LineInput lines(input.get(), 2); decoder.wants_more();) {
        if (!lines.has_line()) {
            decoder.flush();
        }
        FULMAR_TRY(line, lines.next());
        if (!line) {
            break;
        }
        decoder.decode_hex(*line);
    }
    return Done{};
}

Status decode_files(const DecodeOptions& options, Decoder& decoder) {
    std::string segment;  // the one being read
    RecordingReader recording(
        [&](std::int64_t position, std::span<const std::byte> message) {
            decoder.decode(segment, position, message);
            return decoder.wants_more();
        },
        [&](std::int64_t position, const std::string& why) { decoder.complain(segment, position, why); });
    for (const std::string& path : options.files) {
        if (!decoder.wants_more()) {
            return Done{};
        }
        if (options.is_hex) {
            FULMAR_TRY_VOID(decode_hex_lines(path, decoder));
        } else if (std::filesystem::path(path).extension() == ".rec") {
            segment = path;
            FULMAR_TRY_VOID(recording.read(path));
        } else {
            FULMAR_TRY_VOID(decode_file(path, decoder));
        }
    }
    if (decoder.wants_more()) {
        recording.finish();
    }
    return Done{};
}

Status decode_stream(const DecodeOptions& options, Decoder& decoder) {
    FULMAR_TRY(client, connect(options.common, "sbe-decode"));
    FULMAR_TRY(subscription, client->add_subscription(options.channel, options.stream));
    const std::string name = fmt::format("{} stream {}", options.channel, options.stream);
    FragmentAssembler assembler([&](std::span<const std::byte> message, const Header& header) {
        if (decoder.wants_more()) {
            decoder.decode(name, header.position(), message);
        }
    });
    Waiter waiter(*client);
    while (decoder.wants_more()) {
        if (subscription->poll(assembler, kFragmentLimit) > 0) {
            continue;
        }
        decoder.flush();
        FULMAR_TRY_VOID(check_client(*client));
        if (!await_news(waiter, Waiter::kSleepMax)) {
            break;
        }
    }
    return Done{};
}

int run_decode(const DecodeOptions& options) {
    auto schema = read_schema(options.schema);
    if (!schema) {
        return report(kVerb, schema.error());
    }
    auto resolved = sbe::ResolvedSchema::resolve(std::move(*schema));
    if (!resolved) {
        return report(kVerb, resolved.error());
    }
    Decoder decoder(std::move(*resolved), options.count);
    const Status done = options.is_live ? decode_stream(options, decoder) : decode_files(options, decoder);
    decoder.flush();
    if (!done) {
        return report(kVerb, done.error());
    }
    return decoder.finish(options.common.json);
}

}  // namespace

Run add_sbe_decode(CLI::App& app) {
    auto options = std::make_shared<DecodeOptions>();
    auto* verb = app.add_subcommand("decode", "print messages as JSON, one per line, using their schema");
    add_stream_options(*verb, *options);
    verb->add_option("--schema", options->schema, "the schema's XML")->required();
    auto* files = verb->add_option("FILE", options->files,
        "messages back to back, or segments of a recording in order (.rec); none, or -: stdin");
    auto* channel = verb->get_option("--channel")->excludes(files);
    auto* stream = verb->get_option("--stream")->excludes(files);
    verb->add_flag("--hex", options->is_hex,
            "each line is one message in hexadecimal; a bad one is printed as `undecoded`")
        ->excludes(channel)
        ->excludes(stream);
    verb->add_option("--count", options->count, "stop after so many messages")->check(drivers::positive());
    verb->footer(
        "With --channel or --stream it subscribes as `fulmar sub` does, until interrupted. A bad message\n"
        "is reported on stderr with its position, and the exit status is 1. Decoding continues after it in\n"
        "streams and recordings, but stops in a file, where the start of the next message is unknown.\n"
        "position: where the message starts in a file or recording, or where it ends in a stream.\n"
        "bytes_behind: bytes of the message after the end that the schema describes.\n"
        "null: an optional field that is absent, or a field that the sender's version lacks.\n"
        "Data without a characterEncoding is hexadecimal. With --json a last line counts all messages and\n"
        "the bad ones.");
    return [options, channel, stream] {
        watch_signals();
        options->is_live = channel->count() + stream->count() > 0;
        if (options->files.empty()) {
            options->files = {"-"};
        }
        return run_decode(*options);
    };
}

}  // namespace fulmar::cli
