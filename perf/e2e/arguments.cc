#include "perf/e2e/arguments.h"

#include <cstdlib>
#include <fmt/format.h>
#include <map>

#include "config/size.h"
#include "config/text.h"
#include "perf/e2e/channels.h"
#include "perf/e2e/echo.h"
#include "perf/e2e/stream.h"

namespace fulmar::perf {
namespace {

/// `288` or `32-4096`.
std::string parse_size(const std::string& text, Options& options) {
    const std::size_t dash = text.find('-');
    const auto min = config::parse_size(text.substr(0, dash));
    const auto max = dash == std::string::npos ? min : config::parse_size(text.substr(dash + 1));
    if (!min || !max) {
        return "size '" + text + "' is not a number of bytes or a range such as 32-4096";
    }
    options.size_min = static_cast<std::size_t>(*min);
    options.size_max = static_cast<std::size_t>(*max);
    if (options.size_min < kBodyLengthMin || options.size_max < options.size_min) {
        return "size '" + text + "' must be at least 32 bytes, and a range must not run backwards";
    }
    return "";
}

}  // namespace

void add_common(drivers::Flags& app, Arguments& arguments) {
    Options& options = arguments.options;
    app.add_option("--dir", options.dir, "attach to the driver of this directory");
    app.add_flag("--inline", options.inline_driver, "an embedded driver, polled by the measuring thread")
        ->excludes({"--dir"});
    app.add_option("--port", options.ports, "device of the inline driver, as fulmard --port");
    app.add_option("--hugepages", options.hugepages, "auto, on or off")->one_of({"auto", "on", "off"});
    app.add_option("--channel", options.channel,
        "request channel; its endpoint is at pong or sub; raw=true measures plain UDP");
    app.add_option("--stream", options.stream, "stream id of the requests")->capture_default_str();
    app.add_option("--reply-channel", options.reply_channel,
        "default: the address of ping or of a raw pub, request port + 1");
    app.add_option("--reply-stream", options.reply_stream, "default: stream + 1");
    app.add_option("--size", arguments.size, "body bytes, or a range such as 32-4096")->capture_default_str();
    app.add_option("--rate", arguments.rate, "messages per second, or max")->capture_default_str();
    app.add_option(
        "--messages", options.messages, "stop after this many messages (not cluster, sequencer or crowd)");
    app.add_time("--duration", options.duration_s, "stop after this many seconds");
    app.add_option("--warmup", options.warmup, "messages before the measured ones")->capture_default_str();
    app.add_option("--in-flight", options.in_flight, "requests in flight at once")
        ->capture_default_str()
        ->positive();
    app.add_option("--hdr", options.hdr, "write the histogram as an HdrHistogram log");
    app.add_option("--cpu", options.cpu, "pin the measuring thread to this core");
    app.add_option("-D", options.settings, "setting of the inline driver, key=value");
    app.add_flag("--json", options.json, "one JSON object on stdout");
    app.add_option("--check", arguments.check, "what the checksum covers: full or header");
}

void add_batch(drivers::Flags& app, Options& options) {
    app.add_option("--batch", options.batch, "pub offers up to this many messages in one offer_many")
        ->in_range(1, 1024)
        ->capture_default_str();
}

drivers::Flags* add_echo(drivers::Flags& app, Arguments& arguments) {
    auto* echo = app.add_subcommand("echo", "round trips through two publications");
    add_common(*echo, arguments);
    echo->add_option("--role", arguments.role, "ping or pong")->required();
    echo->add_option("--idle", arguments.options.idle_streams,
            "also open this many idle publications and subscriptions; both ends need the same number")
        ->in_range(0, 10'000);
    return echo;
}

void add_stream(drivers::Flags& app, Arguments& arguments) {
    auto* stream = app.add_subcommand("stream", "one way at full or given rate");
    stream
        ->add_time("--timeout", arguments.options.timeout_s,
            "seconds to wait for the next message, or for the subscriber to have all")
        ->capture_default_str()
        ->in_range(0.001, 86400.0);
    add_common(*stream, arguments);
    stream->add_option("--role", arguments.role, "pub or sub")->required();
    add_batch(*stream, arguments.options);
}

std::string read_load(Arguments& arguments) {
    Options& options = arguments.options;
    options.rate = rate_of(arguments.rate).value_or(-1);
    if (options.rate < 0) {
        return "rate '" + arguments.rate + "' is neither a number nor max";
    }
    const std::string check = config::to_lower(arguments.check);
    if (check != "full" && check != "header") {
        return "--check '" + arguments.check + "' is neither full nor header";
    }
    options.check = check == "full" ? BodyCheck::kFull : BodyCheck::kHeader;
    return parse_size(arguments.size, options);
}

std::string read_role(Arguments& arguments) {
    Options& options = arguments.options;
    const std::map<std::string, Role> roles{
        {"ping", Role::kPing}, {"pong", Role::kPong}, {"pub", Role::kPub}, {"sub", Role::kSub}};
    const auto role = roles.find(arguments.role.empty() ? "ping" : arguments.role);
    if (role == roles.end()) {
        return "role '" + arguments.role + "' is not ping, pong, pub or sub";
    }
    options.role = role->second;
    if (options.batch > 1 && options.role != Role::kPub && options.role != Role::kSub) {
        return "--batch is for a stream, so it needs --role pub";
    }
    if (options.messages == 0 && options.duration_s == 0 &&
        (options.role == Role::kPing || options.role == Role::kPub)) {
        options.messages = 1'000'000;
    }
    return "";
}

std::optional<double> rate_of(const std::string& text) {
    char* end = nullptr;
    const double rate = std::strtod(text.c_str(), &end);
    return text == "max" || (!text.empty() && *end == '\0') ? std::optional(rate) : std::nullopt;
}

int usage(const std::string& why) {
    fmt::print(stderr, "fulmar-perf: {}; see fulmar-perf --help\n", why);
    return 2;
}

int run_link(Options& options, Test test) {
    const bool is_echo = test == Test::kEcho;
    const bool pair = options.role == Role::kPing || options.role == Role::kPong;
    if (pair != is_echo) {
        return usage(is_echo ? "echo has the roles ping and pong" : "stream has the roles pub and sub");
    }
    options.test = test;
    if (options.inline_driver && options.ports.empty()) {
        return usage("--inline needs a --port, such as --port memif:server:/tmp/fulmar.sock");
    }
    fill_channels(options);
    if (options.is_raw_channel && options.idle_streams > 0) {
        return usage("--idle needs a channel without raw=true, as each raw subscription gets all datagrams");
    }
    if (options.is_raw_channel && options.channel.find("rcv-ts-offset") != std::string::npos) {
        return usage(
            "a raw channel's replies need the sender's address, so leave out the keys of receive times");
    }
    return is_echo ? run_echo(options) : run_stream(options);
}

}  // namespace fulmar::perf
