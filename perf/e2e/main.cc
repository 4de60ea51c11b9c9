// fulmar-perf: what the stack costs, beside the floor of the device it runs on.
#include <algorithm>
#include <cstdio>
#include <fmt/format.h>
#include <string>

#include "drivers/flags/flags.h"
#include "perf/e2e/archive.h"
#include "perf/e2e/arguments.h"
#include "perf/e2e/channels.h"
#include "perf/e2e/cluster.h"
#include "perf/e2e/crowd.h"
#include "perf/e2e/deployed.h"
#include "perf/e2e/ipc.h"
#include "perf/e2e/node.h"
#include "perf/e2e/options.h"
#include "perf/e2e/own_core/own_core.h"
#include "perf/e2e/raw.h"
#include "perf/e2e/scale.h"
#include "perf/e2e/sequencer.h"

namespace {

using fulmar::perf::Arguments;
using fulmar::perf::Options;
using fulmar::perf::rate_of;
using fulmar::perf::Test;
using fulmar::perf::usage;

constexpr double kCrowdSeconds = 5;

/// Of a cluster or a sequencer.
void add_members(
    fulmar::drivers::Flags& app, fulmar::perf::ClusterOptions& options, std::vector<std::string>& rates) {
    app.add_option("--ingress", options.ingress, "its members: 0=host:port,1=host:port,...");
    app.add_option("--members", options.members,
           "instead, run this many members in this process, polled by the measuring thread")
        ->in_range(1, 7)
        ->excludes({"--ingress"});
    app.add_flag("--memif", options.has_memif, "connect those members through shared memory")
        ->needs("--members");
    app.add_flag("--apart", options.is_apart,
           "poll those members on a thread of their own, and give each thread a core")
        ->needs("--members");
    app.add_size("--mtu", options.mtu,
           "longest frame of those members and of us, a multiple of 32 bytes; 8192 needs jumbo frames on a real network [1408]")
        ->in_range(1024, 8960)
        ->needs("--members");
    app.add_option("--logs", options.logs,
           "folder for their logs, deleted at the end; on a disk, writing them takes part of the time")
        ->existing_directory()
        ->needs("--members")
        ->capture_default_str();
    app.add_option("--egress", options.egress, "our address, as members see it")->capture_default_str();
    app.add_option("--rates", rates, "messages per second, or max for --in-flight at once [max]")
        ->delimiter(',');
    app.add_option("--durability", options.durability,
           "quorum, all or memory; for external members this only labels the figures")
        ->one_of({"quorum", "all", "memory"});
}

void add_deployed(fulmar::drivers::Flags& sequencer, fulmar::perf::DeployedOptions& options) {
    sequencer.group("A deployed cluster");
    sequencer
        .add_option("--cluster", options.cluster,
            "measure the cluster of this file, or of this folder of `fulmar init`; the messages stay in its log and backups")
        ->type_name("FILE")
        ->excludes({"--ingress", "--members", "--durability", "--commands", "--replay", "--flood", "--floor",
            "--followers", "--hdr", "--messages"});
    sequencer
        .add_option(
            "--role", options.role, "run only one end here; start the application first, on its own machine")
        ->one_of({"both", "gateway", "application"})
        ->capture_default_str()
        ->needs("--cluster");
    sequencer
        .add_option("--admin", options.admin,
            "an operator's cluster file, with which the names are retired; by default --cluster")
        ->type_name("FILE")
        ->needs("--cluster");
    sequencer
        .add_flag(
            "--beside-others", options.allows_others, "measure although the cluster has other applications")
        ->needs("--cluster");
    sequencer.add_option("--out", options.out, "folder for the page and the JSON")
        ->type_name("DIR")
        ->capture_default_str()
        ->needs("--cluster");
    sequencer
        .add_option("--machines", options.machines,
            "where ssh runs `fulmar doctor`, or none; by default the members' hosts")
        ->delimiter(',')
        ->needs("--cluster");
    sequencer.footer(
        "With --cluster, the rates are 1000, 10000 and 100000 unless --rates or --limit is given. The driver is that of\n"
        "the file if it runs, and else an inline one. With --cpu the thread spins.");
}

fulmar::drivers::Flags* add_scale(fulmar::drivers::Flags& app, fulmar::perf::ScaleOptions& options) {
    auto* scale = app.add_subcommand("scale",
        "processor time and memory per item (a stream, a client ...) at two scales, a factor of ten "
        "apart");
    scale->add_option("kind", options.kind, "the kind of item; sessions are those of a cluster's clients")
        ->required()
        ->one_of({"streams", "publications", "clients", "recordings", "sessions"});
    scale
        ->add_option("--count", options.count,
            "items in the second run; the first has a tenth [1000 clients, 100000 recordings, else 10000]")
        ->in_range(10, 1'000'000);
    scale->add_flag("--udp", options.is_udp, "streams go over loopback instead of IPC");
    scale->add_time("--duration", options.duration_s, "seconds of idling, and of sending messages")
        ->in_range(0.01, 60.0)
        ->capture_default_str();
    scale->add_option("--dir", options.dir, "attach to the driver of this directory");
    scale->add_option("-D", options.settings, "setting of the inline driver, key=value")->excludes({"--dir"});
    scale->add_option("--logs", options.logs, "folder for recordings or a member's log, deleted at the end")
        ->existing_directory()
        ->capture_default_str();
    scale->add_flag("--json", options.json, "one JSON object on stdout");
    scale->footer(
        "A stream takes 200 KiB of /dev/shm and a session 400 KiB, twice as much with --udp.\n"
        "A recording takes 70 KiB in --logs.");
    return scale;
}

}  // namespace

int main(int argc, char** argv) {
    fulmar::drivers::Flags app{
        "Measures Fulmar and the floor under it: round trips, streams, IPC, and the bare device."};
    Arguments arguments;
    Options& options = arguments.options;

    auto* raw = app.add_subcommand(
        "raw", "the device alone: same wire length, no protocol; with --port udp, a kernel socket");
    const auto* echo = add_echo(app, arguments);
    add_stream(app, arguments);
    auto* ipc = app.add_subcommand("ipc", "round trips or a stream between two processes through one driver");
    for (auto* sub : {raw, ipc}) {
        add_common(*sub, arguments);
    }
    raw->add_option("--role", arguments.role, "ping, pong, pub or sub")->required();
    raw->add_option("--burst", options.burst, "frames handed over at once (pub)")->capture_default_str();
    raw->add_flag("--copy", options.copy, "one copy from and to a 48 MiB ring on each side");
    ipc->add_option("--role", arguments.role, "ping, pong, pub or sub; without it both ends are started");
    add_batch(*ipc, options);
    auto* crowd = app.add_subcommand(
        "crowd", "many streams through one driver that has too little time for them, and how they catch up");
    add_common(*crowd, arguments);
    int streams = 1000;
    crowd->add_option("--streams", streams, "at once")->in_range(1, 100'000)->capture_default_str();
    fulmar::perf::ArchiveOptions archive_options;
    auto* archive =
        app.add_subcommand("archive", "recording and replaying, beside a plain writer with the same pattern");
    archive->add_option("--archive-dir", archive_options.directory,
        "directory for the recordings; default: below the working directory");
    archive->add_option("--sync", archive_options.sync, "none, batch or both")
        ->one_of({"none", "batch", "both"})
        ->capture_default_str();
    archive->add_size("--size", archive_options.size, "message bytes")->capture_default_str();
    archive->add_size("--bytes", archive_options.bytes, "bytes of each pass at full rate: 1g, 256m")
        ->in_range(std::int64_t{1} << 20, std::int64_t{1} << 40)
        ->capture_default_str();
    archive->add_time("--duration", archive_options.seconds, "seconds of each pass at a fixed rate")
        ->capture_default_str();
    archive
        ->add_option("--live-rate", archive_options.live_rate,
            "messages per second of the live stream whose latency is measured")
        ->in_range(1.0, 1e7)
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
    cluster->add_time("--p99-max", cluster_options.p99_max_us,
        "then find the highest rate with a p99 below this many microseconds", fulmar::microseconds(1));
    sequencer
        ->add_option("--followers", cluster_options.followers,
            "applications that read the order: the first one answers, the others only follow")
        ->in_range(1, 64)
        ->capture_default_str();
    sequencer
        ->add_flag("--beside", cluster_options.is_beside,
            "the applications run on the leader's machine, with its media driver, and read its memory")
        ->needs("--members");
    sequencer
        ->add_flag("--eager", cluster_options.is_eager,
            "the same, and the first one answers before the request is committed")
        ->needs("--members");
    sequencer->add_flag("--commands", cluster_options.has_commands,
        "measure a cluster's commands first, and compare: of_commands in the figures");
    sequencer
        ->add_option("--replay", cluster_options.replay,
            "instead: how long a follower takes to catch up with this many messages")
        ->positive();
    sequencer->add_flag("--flood", cluster_options.has_flood,
        "instead: how long messages of one gateway take, sent at the first of --rates [5000], while another "
        "one sends as fast as it can, and while the application is slow; each phase takes --duration, "
        "and at least 1 s");
    sequencer
        ->add_time("--limit", cluster_options.limit_us,
            "then find the highest rate whose p99.9 stays under this time, such as 100us",
            fulmar::microseconds(1))
        ->excludes({"--flood", "--replay", "--rate", "--messages"});
    sequencer
        ->add_flag("--trace", cluster_options.has_trace,
            "also trace lone requests: `path` in the figures has their hops, and the time of the turns that carry them")
        ->needs("--members")
        ->excludes({"--apart", "--beside", "--eager", "--flood", "--replay"});
    sequencer
        ->add_flag("--floor", cluster_options.has_floor,
            "then time plain arithmetic as long as the median round trip; its tail is the machine's")
        ->excludes({"--flood", "--replay", "--limit"});
    sequencer
        ->add_option("--reads", cluster_options.reads,
            "what the members send to the gateway: feed or inbox; inbox,feed measures one after the other [feed]")
        ->delimiter(',')
        ->excludes({"--flood", "--replay"});
    fulmar::perf::DeployedOptions deployed;
    deployed.program = argv[0];
    add_deployed(*sequencer, deployed);
    fulmar::perf::ScaleOptions scale_options;
    const auto* scale = add_scale(app, scale_options);
    fulmar::perf::own_core::Settings own_core_settings;
    const auto* own_core = add_verb(app, own_core_settings);
    if (const auto status = app.parse(argc, argv)) {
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
    if (*own_core) {
        fulmar::perf::watch_signals();
        return run(own_core_settings);
    }
    if (*archive) {
        fulmar::perf::watch_signals();
        return fulmar::perf::run_archive(archive_options);
    }

    if (const std::string why = read_load(arguments); !why.empty()) {
        return usage(why);
    }
    // A refusal would break the scripts that pass this flag.
    if ((*cluster || *sequencer || *crowd) && options.messages > 0) {
        fmt::print(stderr, "fulmar-perf: --messages is ignored by this test; {} sets its length\n",
            cluster_options.replay > 0 ? "--replay" : "--duration");
    }
    if (*cluster || *sequencer) {
        if (cluster_options.members == 0 && cluster_options.ingress.empty() && !deployed.cluster) {
            return usage(std::string("a cluster needs ") + (*sequencer ? "--cluster, " : "") +
                         "--ingress, or --members 3 to run them in this process");
        }
        if (sequencer->count("--limit") > 0 &&
            !(cluster_options.limit_us > 0 && cluster_options.limit_us <= 5e6)) {
            return usage("--limit takes a time of up to 5s, such as 100us");
        }
        if (deployed.cluster && sequencer->count("--duration") > 0 && !(options.duration_s > 0)) {
            return usage("--duration must be more than 0");
        }
        if (cluster_options.has_trace && cluster_options.durability != "memory") {
            return usage("--trace sees only turns and no syncs, so it needs --durability memory");
        }
        for (const std::string& word : cluster_options.reads) {
            if (word != "feed" && word != "inbox") {
                return usage("--reads takes feed or inbox, and not '" + word + "'");
            }
        }
        if (cluster_options.reads.size() > 1 && (deployed.cluster || cluster_options.limit_us > 0)) {
            return usage("--cluster and --limit report one result, so give --reads one word");
        }
        cluster_options.is_beside = cluster_options.is_beside || cluster_options.is_eager;
        for (const std::string& rate : cluster_rates) {
            cluster_options.rates.push_back(rate_of(rate).value_or(-1));
            if (!(cluster_options.rates.back() >= 0)) {
                return usage("rate '" + rate + "' is neither a number nor max");
            }
        }
        if (cluster_options.rates.empty() && cluster_options.p99_max_us == 0 &&
            cluster_options.limit_us == 0) {
            const bool has_usual_rates = deployed.cluster && options.rate == 0;
            cluster_options.rates = has_usual_rates ? std::vector{1e3, 1e4, 1e5} : std::vector{options.rate};
        }
        if (deployed.cluster) {
            // The warm-up sends at most as many messages as one second of the first rate.
            if (const double first = cluster_options.rates.empty() ? 0 : cluster_options.rates.front();
                first > 0 && sequencer->count("--warmup") == 0) {
                options.warmup =
                    static_cast<std::int64_t>(std::min(first, static_cast<double>(options.warmup)));
            }
            fulmar::perf::watch_signals();
            return run_deployed(options, cluster_options, deployed);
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
    if (const std::string why = read_role(arguments); !why.empty()) {
        return usage(why);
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
    return run_link(options, *echo ? Test::kEcho : Test::kStream);
}
