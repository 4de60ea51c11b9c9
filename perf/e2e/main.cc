// fulmar-perf: what the stack costs, beside the floor of the device it runs on.
#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <map>
#include <string>

#include "drivers/flags/number_flags.h"
#include "drivers/flags/parse.h"
#include "perf/e2e/archive.h"
#include "perf/e2e/channels.h"
#include "perf/e2e/cluster.h"
#include "perf/e2e/crowd.h"
#include "perf/e2e/echo.h"
#include "perf/e2e/ipc.h"
#include "perf/e2e/node.h"
#include "perf/e2e/options.h"
#include "perf/e2e/raw.h"
#include "perf/e2e/scale.h"
#include "perf/e2e/sequencer.h"
#include "perf/e2e/stream.h"

namespace {

using fulmar::perf::BodyCheck;
using fulmar::perf::Options;
using fulmar::perf::Role;
using fulmar::perf::Test;

constexpr double kCrowdSeconds = 5;

/// `288` or `32-4096`.
std::string parse_size(const std::string& text, Options& options) {
    const std::size_t dash = text.find('-');
    const auto min = fulmar::config::parse_size(text.substr(0, dash));
    const auto max = dash == std::string::npos ? min : fulmar::config::parse_size(text.substr(dash + 1));
    if (!min || !max) {
        return "size '" + text + "' is not a number of bytes or a range such as 32-4096";
    }
    options.size_min = static_cast<std::size_t>(*min);
    options.size_max = static_cast<std::size_t>(*max);
    if (options.size_min < fulmar::perf::kBodyLengthMin || options.size_max < options.size_min) {
        return "size '" + text + "' must be at least 32 bytes, and a range must not run backwards";
    }
    return "";
}

/// Returns messages per second, or 0 for `max`.
std::optional<double> rate_of(const std::string& text) {
    double rate = 0;
    return text == "max" || CLI::detail::lexical_cast(text, rate) ? std::optional(rate) : std::nullopt;
}

struct Arguments {
    Options options;
    std::string role;
    std::string size = "32";
    std::string rate = "max";
};

void add_common(CLI::App& app, Arguments& arguments) {
    Options& options = arguments.options;
    auto* dir = app.add_option("--dir", options.dir, "attach to the driver of this directory");
    app.add_flag("--inline", options.inline_driver, "an embedded driver, polled by the measuring thread")
        ->excludes(dir);
    app.add_option("--port", options.ports, "device of the inline driver, as fulmard --port");
    app.add_option("--hugepages", options.hugepages, "auto, on or off")
        ->check(CLI::IsMember({"auto", "on", "off"}));
    app.add_option("--channel", options.channel, "request channel; its endpoint is at pong or sub");
    app.add_option("--stream", options.stream, "stream id of the requests")->capture_default_str();
    app.add_option("--reply-channel", options.reply_channel, "default: ping's address, request port + 1");
    app.add_option("--reply-stream", options.reply_stream, "default: stream + 1");
    app.add_option("--size", arguments.size, "body bytes, or a range such as 32-4096")->capture_default_str();
    app.add_option("--rate", arguments.rate, "messages per second, or max")->capture_default_str();
    app.add_option("--messages", options.messages, "stop after this many messages");
    fulmar::drivers::add_time(app, "--duration", options.duration_s, "stop after this many seconds");
    app.add_option("--warmup", options.warmup, "messages before the measured ones")->capture_default_str();
    app.add_option("--in-flight", options.in_flight, "requests in flight at once")
        ->capture_default_str()
        ->check(fulmar::drivers::positive());
    app.add_option("--hdr", options.hdr, "write the histogram as an HdrHistogram log");
    app.add_option("--cpu", options.cpu, "pin the measuring thread to this core");
    app.add_option("-D", options.settings, "setting of the inline driver, key=value");
    app.add_flag("--json", options.json, "one JSON object on stdout");
    std::map<std::string, BodyCheck> checks{{"full", BodyCheck::kFull}, {"header", BodyCheck::kHeader}};
    app.add_option("--check", options.check, "what the checksum covers: full or header")
        ->transform(CLI::CheckedTransformer(checks, CLI::ignore_case).description(""))
        ->type_name("TEXT");
}

/// Of a cluster or a sequencer.
void add_members(CLI::App& app, fulmar::perf::ClusterOptions& options, std::vector<std::string>& rates) {
    auto* ingress = app.add_option("--ingress", options.ingress, "its members: 0=host:port,1=host:port,...");
    auto* members = app.add_option("--members", options.members,
                           "instead, run this many members in this process, polled by the measuring thread")
                        ->check(CLI::Range(1, 7))
                        ->excludes(ingress);
    app.add_flag("--memif", options.has_memif, "connect those members through shared memory")->needs(members);
    fulmar::drivers::add_size(app, "--mtu", options.mtu,
        "longest frame of those members and of us, a multiple of 32 bytes; 8192 needs jumbo frames on a real network [1408]")
        ->check(CLI::Range(1024, 8960))
        ->needs(members);
    app.add_option("--logs", options.logs,
           "folder for their logs, deleted at the end; on a disk, writing them takes part of the time")
        ->check(CLI::ExistingDirectory)
        ->needs(members)
        ->capture_default_str();
    app.add_option("--egress", options.egress, "our address, as members see it")->capture_default_str();
    app.add_option("--rates", rates, "messages per second, or max for --in-flight at once [max]")
        ->delimiter(',');
    app.add_option("--durability", options.durability,
           "quorum, all or memory; for external members this only labels the figures")
        ->check(CLI::IsMember({"quorum", "all", "memory"}));
}

CLI::App* add_scale(CLI::App& app, fulmar::perf::ScaleOptions& options) {
    auto* scale = app.add_subcommand("scale",
        "processor time and memory per item (a stream, a client ...) at two scales, a factor of ten "
        "apart");
    scale->add_option("kind", options.kind, "the kind of item; sessions are those of a cluster's clients")
        ->required()
        ->check(CLI::IsMember({"streams", "publications", "clients", "recordings", "sessions"}));
    scale
        ->add_option("--count", options.count,
            "items in the second run; the first has a tenth [1000 clients, 100000 recordings, else 10000]")
        ->check(CLI::Range(10, 1'000'000));
    scale->add_flag("--udp", options.is_udp, "streams go over loopback instead of IPC");
    fulmar::drivers::add_time(
        *scale, "--duration", options.duration_s, "seconds of idling, and of sending messages")
        ->check(CLI::Range(0.01, 60.0))
        ->capture_default_str();
    auto* dir = scale->add_option("--dir", options.dir, "attach to the driver of this directory");
    scale->add_option("-D", options.settings, "setting of the inline driver, key=value")->excludes(dir);
    scale->add_option("--logs", options.logs, "folder for recordings or a member's log, deleted at the end")
        ->check(CLI::ExistingDirectory)
        ->capture_default_str();
    scale->add_flag("--json", options.json, "one JSON object on stdout");
    scale->footer(
        "A stream takes 200 KiB of /dev/shm and a session 400 KiB, twice as much with --udp.\n"
        "A recording takes 70 KiB in --logs.");
    return scale;
}

int usage(const std::string& why) {
    fmt::print(stderr, "fulmar-perf: {}; see fulmar-perf --help\n", why);
    return 2;
}

}  // namespace

int main(int argc, char** argv) {
    CLI::App app{"Measures Fulmar and the floor under it: round trips, streams, IPC, and the bare device."};
    app.require_subcommand(1);
    Arguments arguments;
    Options& options = arguments.options;

    auto* raw = app.add_subcommand("raw", "the device alone: same wire length, no protocol");
    auto* echo = app.add_subcommand("echo", "round trips through two publications");
    auto* stream = app.add_subcommand("stream", "one way at full or given rate");
    auto* ipc = app.add_subcommand("ipc", "round trips or a stream between two processes through one driver");
    fulmar::drivers::add_time(*stream, "--timeout", arguments.options.timeout_s,
        "seconds to wait for the next message, or for the subscriber to have all")
        ->capture_default_str()
        ->check(CLI::Range(0.001, 86400.0));
    for (auto* sub : {raw, echo, stream, ipc}) {
        add_common(*sub, arguments);
    }
    raw->add_option("--role", arguments.role, "ping, pong, pub or sub")->required();
    raw->add_option("--burst", options.burst, "frames handed over at once (pub)")->capture_default_str();
    raw->add_flag("--copy", options.copy, "one copy from and to a 48 MiB ring on each side");
    echo->add_option("--role", arguments.role, "ping or pong")->required();
    echo->add_option("--idle", options.idle_streams,
            "also open this many idle publications and subscriptions; both ends need the same number")
        ->check(CLI::Range(0, 10'000));
    stream->add_option("--role", arguments.role, "pub or sub")->required();
    ipc->add_option("--role", arguments.role, "ping, pong, pub or sub; without it both ends are started");
    for (auto* sub : {stream, ipc}) {
        sub->add_option("--batch", options.batch, "pub offers up to this many messages in one offer_many")
            ->check(CLI::Range(1, 1024))
            ->capture_default_str();
    }
    auto* crowd = app.add_subcommand(
        "crowd", "many streams through one driver that has too little time for them, and how they catch up");
    add_common(*crowd, arguments);
    int streams = 1000;
    crowd->add_option("--streams", streams, "at once")->check(CLI::Range(1, 100'000))->capture_default_str();
    fulmar::perf::ArchiveOptions archive_options;
    auto* archive =
        app.add_subcommand("archive", "recording and replaying, beside a plain writer with the same pattern");
    archive->add_option("--archive-dir", archive_options.directory,
        "directory for the recordings; default: below the working directory");
    archive->add_option("--sync", archive_options.sync, "none, batch or both")
        ->check(CLI::IsMember({"none", "batch", "both"}))
        ->capture_default_str();
    fulmar::drivers::add_size(*archive, "--size", archive_options.size, "message bytes")
        ->capture_default_str();
    fulmar::drivers::add_size(
        *archive, "--bytes", archive_options.bytes, "bytes of each pass at full rate: 1g, 256m")
        ->check(CLI::Range(std::int64_t{1} << 20, std::int64_t{1} << 40))
        ->capture_default_str();
    fulmar::drivers::add_time(
        *archive, "--duration", archive_options.seconds, "seconds of each pass at a fixed rate")
        ->capture_default_str();
    archive
        ->add_option("--live-rate", archive_options.live_rate,
            "messages per second of the live stream whose latency is measured")
        ->check(CLI::Range(1.0, 1e7))
        ->capture_default_str();
    archive->add_option("--rounds", archive_options.rounds, "alternations")->capture_default_str();
    archive->add_flag("--json", archive_options.json, "a JSON line for each policy");
    fulmar::perf::ClusterOptions cluster_options;
    std::vector<std::string> cluster_rates;
    auto* cluster =
        app.add_subcommand("cluster", "commands to a cluster's echo service, at one rate after the other");
    auto* sequencer = app.add_subcommand(
        "sequencer", "messages of a gateway to an application and back, by way of a sequencer's order");
    for (auto* sub : {cluster, sequencer}) {
        add_common(*sub, arguments);
        add_members(*sub, cluster_options, cluster_rates);
    }
    fulmar::drivers::add_time(*cluster, "--p99-max", cluster_options.p99_max_us,
        "then find the highest rate with a p99 below this many microseconds", fulmar::microseconds(1));
    sequencer
        ->add_option("--followers", cluster_options.followers,
            "applications that read the order: the first one answers, the others only follow")
        ->check(CLI::Range(1, 64))
        ->capture_default_str();
    sequencer
        ->add_flag("--beside", cluster_options.is_beside,
            "the applications run on the leader's machine, with its media driver, and read its memory")
        ->needs(sequencer->get_option("--members"));
    sequencer->add_flag("--commands", cluster_options.has_commands,
        "measure a cluster's commands first, and compare: of_commands in the figures");
    sequencer
        ->add_option("--replay", cluster_options.replay,
            "instead: how long a follower takes to catch up with this many messages")
        ->check(fulmar::drivers::positive());
    sequencer->add_flag("--flood", cluster_options.has_flood,
        "instead: how long messages of one gateway take, sent at the first of --rates [5000], while another "
        "one sends as fast as it can, and while the application is slow");
    fulmar::perf::ScaleOptions scale_options;
    const auto* scale = add_scale(app, scale_options);
    if (const auto status = fulmar::drivers::parse_flags(app, argc, argv)) {
        return *status;
    }
    if (*scale) {
        const bool records = scale_options.kind == "recordings";
        if ((records || scale_options.kind == "sessions") && !scale_options.dir.empty()) {
            return usage("scale " + scale_options.kind + " starts its own driver and takes no --dir");
        }
        if (records && scale_options.is_udp) {
            return usage("scale recordings records over IPC and takes no --udp");
        }
        fulmar::perf::watch_signals();
        return run_scale(scale_options);
    }
    if (*archive) {
        fulmar::perf::watch_signals();
        return fulmar::perf::run_archive(archive_options);
    }

    if (const std::string why = parse_size(arguments.size, options); !why.empty()) {
        return usage(why);
    }
    options.rate = rate_of(arguments.rate).value_or(-1);
    if (options.rate < 0) {
        return usage("rate '" + arguments.rate + "' is neither a number nor max");
    }
    if (*cluster || *sequencer) {
        if (cluster_options.members == 0 && cluster_options.ingress.empty()) {
            return usage("a cluster needs --ingress, or --members 3 to run them in this process");
        }
        for (const std::string& rate : cluster_rates) {
            cluster_options.rates.push_back(rate_of(rate).value_or(-1));
            if (cluster_options.rates.back() < 0) {
                return usage("rate '" + rate + "' is neither a number nor max");
            }
        }
        if (cluster_options.rates.empty() && cluster_options.p99_max_us == 0) {
            cluster_options.rates = {0};
        }
        options.inline_driver = options.inline_driver || options.dir.empty();
        if (options.ports.empty()) {
            options.ports = {"udp"};
        }
        fulmar::perf::watch_signals();
        return *cluster ? run_cluster(options, cluster_options) : run_sequencer(options, cluster_options);
    }
    if (*crowd) {
        if (options.dir.empty()) {
            return usage("crowd needs --dir of a driver that runs; start one with: fulmard --dir DIR");
        }
        options.channel =
            options.channel.empty()
                ? "aeron:udp?endpoint=localhost:" + std::to_string(fulmar::perf::kDefaultRequestPort) +
                      "|term-length=64k"
                : options.channel;
        options.duration_s = options.duration_s > 0 ? options.duration_s : kCrowdSeconds;
        fulmar::perf::watch_signals();
        return run_crowd(options, streams);
    }
    const std::map<std::string, Role> roles{
        {"ping", Role::kPing}, {"pong", Role::kPong}, {"pub", Role::kPub}, {"sub", Role::kSub}};
    const auto role = roles.find(arguments.role.empty() ? "ping" : arguments.role);
    if (role == roles.end()) {
        return usage("role '" + arguments.role + "' is not ping, pong, pub or sub");
    }
    options.role = role->second;
    if (options.batch > 1 && options.role != Role::kPub && options.role != Role::kSub) {
        return usage("--batch is for a stream, so it needs --role pub");
    }
    if (options.messages == 0 && options.duration_s == 0 &&
        (options.role == Role::kPing || options.role == Role::kPub)) {
        options.messages = 1'000'000;
    }
    fulmar::perf::watch_signals();
    if (*raw) {
        options.test = Test::kRaw;
        return run_raw_test(options);
    }
    if (*ipc) {
        options.test = Test::kIpc;
        return run_ipc(options, !arguments.role.empty());
    }
    const bool pair = options.role == Role::kPing || options.role == Role::kPong;
    if (pair != static_cast<bool>(*echo)) {
        return usage(*echo ? "echo has the roles ping and pong" : "stream has the roles pub and sub");
    }
    options.test = *echo ? Test::kEcho : Test::kStream;
    if (options.inline_driver && options.ports.empty()) {
        return usage("--inline needs a --port, such as --port memif:server:/tmp/fulmar.sock");
    }
    fill_channels(options);
    return *echo ? run_echo(options) : run_stream(options);
}
