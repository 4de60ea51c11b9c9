#include "perf/e2e/own_core/own_core.h"

#include <cmath>
#include <filesystem>
#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <pthread.h>
#include <sched.h>
#include <thread>
#include <unistd.h>

#include "perf/e2e/own_core/played_clients.h"
#include "perf/e2e/own_core/real_clients.h"
#include "perf/e2e/report.h"
#include "pmd_glue/placement.h"

namespace fulmar::perf::own_core {
namespace {

Duration length_of(const Settings& settings) {
    return nanoseconds(std::llround(settings.duration_s * 1e9));
}

/// Starts and polls everybody except the subject.
Status play_others(Run& run) {
    const Settings& settings = run.settings;
    Core core(run, run.others);
    core.on_idle = [] { (void)::sched_yield(); };  // All storage threads share this core.
    std::vector<Member*> members;
    for (int id = settings.subject == "leader" ? 1 : 0; id < member_count(settings); ++id) {
        if (id != 1 || settings.subject != "follower") {
            FULMAR_TRY(member, Member::add(run, core, id, false));
            members.push_back(member);
        }
    }

    FULMAR_TRY_VOID(core.await("a leader was elected", Phase::kLed));
    FULMAR_TRY(opened, settings.subject == "leader" ? Link::to(run, 0) : Link::beside(*members.front()));
    Link& link = core.add(std::move(opened));
    if (settings.subject == "follower") {
        FULMAR_TRY(to_subject, Link::to(run, 1));
        FULMAR_TRY_VOID(add_played_reader(run, core, core.add(std::move(to_subject)), 1));
    }
    if (settings.subject == "replica") {
        FULMAR_TRY_VOID(core.await("the replica was live", Phase::kApplicationOpen));
    } else if (!settings.omits_answers) {
        // A real gateway can address only an application that has registered, as a real replica does.
        FULMAR_TRY_VOID(settings.subject == "gateway"
                            ? add_real_replica(run, core, link)
                            : add_played_application(run, core, link, members.back()->writes));
    }
    run.reach(Phase::kApplicationOpen);
    if (settings.subject != "gateway") {
        FULMAR_TRY_VOID(add_played_gateways(run, core, link));
        run.reach(Phase::kLoaded);
    }
    FULMAR_TRY_VOID(core.await("the load had ended", Phase::kDraining, length_of(settings) + seconds(120)));
    FULMAR_TRY_VOID(core.prove());
    run.reach(Phase::kOthersProved);
    while (run.phase != Phase::kEnded) {
        (void)core.turn();
    }
    return Done{};
}

Status start_subject(Run& run, Core& core) {
    const std::string& subject = run.settings.subject;
    if (run.settings.is_member()) {
        FULMAR_TRY_VOID(Member::add(run, core, subject == "leader" ? 0 : 1, true));
        return core.await("the gateways were open", Phase::kLoaded);
    }
    FULMAR_TRY_VOID(core.await("a leader was elected", Phase::kLed));
    FULMAR_TRY(opened, Link::to(run, 0));
    Link& link = core.add(std::move(opened));
    if (subject == "gateway") {
        FULMAR_TRY_VOID(core.await("the application was open", Phase::kApplicationOpen));
        FULMAR_TRY_VOID(add_real_gateway(run, core, link));
        run.reach(Phase::kLoaded);
        return Done{};
    }
    FULMAR_TRY_VOID(add_real_replica(run, core, link));
    run.reach(Phase::kApplicationOpen);
    return core.await("the gateways were open", Phase::kLoaded);
}

double ns_of(clockid_t clock) {
    timespec time{};
    (void)::clock_gettime(clock, &time);
    return static_cast<double>(time.tv_sec) * 1e9 + static_cast<double>(time.tv_nsec);
}

/// Measures the subject, which this thread polls on core `cpu`. The figures pass once the proof holds.
Status measure(Run& run, int cpu, clockid_t others_clock, nlohmann::ordered_json& figures) {
    const Settings& settings = run.settings;
    Core core(run, run.subject);
    core.on_idle = [] { (void)::sched_yield(); };
    FULMAR_TRY_VOID(start_subject(run, core));
    // The threads that the subject has started stay on the other core.
    FULMAR_TRY_VOID(pmd_glue::pin_this_thread(cpu));
    core.on_idle = {};
    if (!settings.is_member()) {
        // A client is faster than its load. After a pause, its turns are as full as at its own highest rate.
        core.on_idle = [] {
            for (const Instant end = Node::clock_now() + microseconds(200); Node::clock_now() < end;) {
            }
        };
    }
    // Memory is slow at its first use, so the load first fills each term of the log.
    const std::uint64_t filling = std::uint64_t{4} *
                                  static_cast<std::uint64_t>(cluster::MemberOptions().log_term_length) /
                                  message_length(settings);
    FULMAR_TRY_VOID(core.await(
        "the warm-up had ended", [&] { return run.subject.index >= filling; }, seconds(60)));

    const auto read_meters = [&] {
        return std::array{ns_of(CLOCK_MONOTONIC), static_cast<double>(run.subject.index),
            static_cast<double>(run.subject.busy_ns), static_cast<double>(run.others.busy_ns),
            ns_of(CLOCK_THREAD_CPUTIME_ID), ns_of(others_clock), ns_of(CLOCK_PROCESS_CPUTIME_ID)};
    };
    const auto before = read_meters();
    const Instant end = Node::clock_now() + length_of(settings);
    FULMAR_TRY_VOID(core.await(
        "the measurement had ended", [end] { return Node::clock_now() >= end; },
        length_of(settings) + seconds(30)));
    auto meters = read_meters();
    std::ranges::transform(meters, before, meters.begin(), std::minus());
    const auto [elapsed, messages, busy, others_busy, own_cpu, others_cpu, all_cpu] = meters;
    if (messages == 0) {
        return fail(ErrorCode::kGeneric, "no message was ordered; give it a longer --duration");
    }
    run.reach(Phase::kDraining);
    figures.update({{"pass", false}, {"messages", std::llround(messages)}, {"rate_target", "max"},
        {"rate_msgs_per_s", std::round(messages * 1e9 / elapsed)},
        // Time in which another process had the core does not count.
        {"subject_ns_per_message", std::round(busy * own_cpu / elapsed / messages)},
        {"storage_ns_per_message", std::round(std::max(0.0, all_cpu - own_cpu - others_cpu) / messages)},
        {"subject_busy_percent", std::round(100 * busy / elapsed)},
        {"others_busy_percent", std::round(100 * others_busy / elapsed)},
        {"subject_had_core_percent", std::round(100 * own_cpu / elapsed)}});
    FULMAR_TRY_VOID(core.prove());
    FULMAR_TRY_VOID(core.await("the other parties' proof", Phase::kOthersProved, seconds(60)));
    figures["log_mb_per_s"] = std::round(
        static_cast<double>(run.log_end) / static_cast<double>(run.subject.index) * messages * 1e3 / elapsed);
    figures["pass"] = true;
    return Done{};
}

/// Both threads begin on the second core.
Status run_both(Run& run, nlohmann::ordered_json& figures) {
    FULMAR_TRY(cpus, pmd_glue::usable_cpus());
    if (cpus.size() < 2) {
        return fail(ErrorCode::kGeneric, "own-core needs two cores, and this process may use only one");
    }
    FULMAR_TRY_VOID(pmd_glue::pin_this_thread(cpus.back().cpu));
    Status played = Done{};
    bool has_failed_first = false;
    std::thread others([&] {
        played = play_others(run);
        has_failed_first = run.phase.exchange(Phase::kEnded) != Phase::kEnded;
    });
    clockid_t others_clock{};
    (void)::pthread_getcpuclockid(others.native_handle(), &others_clock);
    Status measured = measure(run, cpus[cpus.size() - 2].cpu, others_clock, figures);
    run.reach(Phase::kEnded);
    others.join();
    return has_failed_first ? played : measured;
}

void print(const Settings& settings, const nlohmann::ordered_json& figures) {
    const auto of = [&figures](const char* key) { return figures.at(key).get<double>(); };
    fmt::print(
        "{:.2f} million ordered messages a second, which make {:.0f} MB/s of log\n"
        "the {} takes {:.0f} ns for a message, and is busy for {:.0f} % of the time\n"
        "the played parties are busy for {:.0f} %, and the storage's threads take {:.0f} ns a message\n"
        "every member has checksummed and committed every byte, and has handed it to its storage\n",
        of("rate_msgs_per_s") / 1e6, of("log_mb_per_s"), settings.subject, of("subject_ns_per_message"),
        of("subject_busy_percent"), of("others_busy_percent"), of("storage_ns_per_message"));
}

}  // namespace

drivers::Flags* add_verb(drivers::Flags& app, Settings& settings) {
    auto* verb = app.add_subcommand("own-core",
        "one real party of a sequencer with a core of its own; the others are played on a second core");
    verb->add_option("subject", settings.subject, "the real party")
        ->one_of({"leader", "follower", "gateway", "replica"})
        ->capture_default_str();
    verb->add_option("--gateways", settings.gateways,
            "this many gateways send one message in a packet; by default one sends full frames")
        ->in_range(1, 256);
    verb->add_flag(
        "--no-answers", settings.omits_answers, "the requests go to everybody, and no application answers");
    verb->add_option("--logs", settings.logs,
            "a member writes its log into this folder, and deletes it at the end; "
            "by default the writes are dropped")
        ->existing_directory();
    verb->add_option("--durability", settings.durability, "of the members")
        ->one_of({"quorum", "all", "memory"})
        ->capture_default_str();
    verb->add_size("--size", settings.size, "bytes of a request, and of its answer")
        ->in_range(32, 8192)
        ->capture_default_str();
    verb->add_size("--mtu", settings.mtu, "longest frame, a multiple of 32 bytes")
        ->in_range(1024, 8960)
        ->capture_default_str();
    verb->add_option("--hugepages", settings.hugepages, "as for fulmard")->capture_default_str();
    verb->add_time("--duration", settings.duration_s, "seconds of the measurement")
        ->in_range(0.01, 600.0)
        ->capture_default_str();
    verb->add_flag("--json", settings.json, "one JSON object on stdout");
    verb->footer(
        "Requests and answers both count as messages. Only a subject that is always busy bounds the rate.\n"
        "The run fails unless every member has checksummed, committed and passed to its storage every byte,\n"
        "and every answer has come.");
    return verb;
}

int run(const Settings& settings) {
    const auto refuse = [](const char* why) { return cannot_run({ErrorCode::kGeneric, why}); };
    if (kFrameOverhead + message_length(settings) > static_cast<std::size_t>(settings.mtu)) {
        return refuse("a message must fit into one frame: lower --size, or raise --mtu");
    }
    if (!settings.is_member() && !settings.logs.empty()) {
        return refuse("only a leader or a follower has a log: leave out --logs");
    }
    if (settings.subject == "replica" && settings.omits_answers) {
        return refuse("a replica always answers: leave out --no-answers");
    }
    const std::string folder = fmt::format("/fulmar-perf-{}", ::getpid());
    Run shared{.settings = settings, .dir = "/dev/shm" + folder};
    shared.settings.logs += settings.logs.empty() ? "" : folder;
    nlohmann::ordered_json figures{{"test", "own-core"}, {"subject", settings.subject},
        {"gateways", settings.gateways}, {"answers", !settings.omits_answers}, {"logs", settings.logs},
        {"durability", settings.durability}, {"size", settings.size}, {"mtu", settings.mtu},
        {"env", environment()}};
    std::error_code ignored;
    std::filesystem::create_directories(shared.dir, ignored);
    const Status outcome = run_both(shared, figures);
    std::filesystem::remove_all(shared.dir, ignored);
    std::filesystem::remove_all(shared.settings.logs, ignored);
    if (!outcome && (!figures.contains("pass") || stop_requested())) {
        return cannot_run(outcome.error());
    }
    if (!outcome) {
        figures["why"] = outcome.error().message;
        fmt::print(stderr, "fulmar-perf: {}\n", outcome.error().message);
    }
    if (settings.json) {
        fmt::print("{}\n", figures.dump());
    } else if (outcome) {
        print(settings, figures);
    }
    return outcome ? 0 : 1;
}

}  // namespace fulmar::perf::own_core
