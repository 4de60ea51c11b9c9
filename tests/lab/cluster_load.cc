// Clients of a cluster's key-value service under load, for labs: they ask at random, through changes of
// leader, and leave a history that others can judge (tests/history).
#include <csignal>
#include <fmt/format.h>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "drivers/flags/flags.h"
#include "drivers/memory_map/file_memory_map.h"
#include "drivers/memory_map/system_clock.h"
#include "fulmar/driver.h"
#include "fulmar/idle.h"
#include "tests/history/history_file.h"
#include "tests/history/linearizability.h"
#include "tests/lab/kv_client.h"
#include "tests/lab/ledger.h"

namespace fulmar::lab {
namespace {

volatile std::sig_atomic_t is_ended = 0;

struct Options {
    std::string port = "udp";
    std::string ingress;
    std::string egress = "localhost";
    std::string history;
    int clients = 4;
    std::size_t in_flight = 8;
    int keys = 64;
    double seconds = 0;
    double rate = 0;
    double questions = 0.2;
    double every_s = 1;
    std::uint64_t seed = 1;
    bool json = false;
    bool judges = true;
};

class Load {
  public:
    explicit Load(Options options)
        : options_(std::move(options)),
          history_(options_.judges ? history::Recorder::Keep::kAll : history::Recorder::Keep::kOpen) {}
    int run();

  private:
    Status open();
    void poll();
    void tell(Instant now);
    void finish();
    [[nodiscard]] int report();
    [[nodiscard]] std::uint64_t sum(std::uint64_t (KvClient::*what)() const) const {
        std::uint64_t total = 0;
        for (const auto& client : clients_) {
            total += (client.get()->*what)();
        }
        return total;
    }

    const Options options_;
    drivers::SystemClock clock_;
    drivers::FileMemoryMap memory_;
    std::unique_ptr<MediaDriver> driver_;
    std::unique_ptr<Client> client_;
    history::Recorder history_;
    std::vector<std::unique_ptr<KvClient>> clients_;
    std::string violation_;
    Instant next_line_;
    std::uint64_t told_ = 0;
    BackoffIdle idle_;
};

Status Load::open() {
    MediaDriverOptions driver;
    driver.ports = {options_.port};
    FULMAR_TRY(started, MediaDriver::start(std::move(driver)));
    driver_ = std::move(started);
    ClientOptions client;
    client.dir = driver_->dir();
    client.own_thread = false;
    client.on_wait = [this] { (void)driver_->poll(); };
    FULMAR_TRY(connected, Client::connect(std::move(client), {&memory_, &clock_}));
    client_ = std::move(connected);
    for (int i = 0; i < options_.clients; ++i) {
        KvClientOptions kv;
        kv.id = i + 1;
        kv.in_flight = options_.in_flight;
        kv.keys = options_.keys;
        kv.questions = options_.questions;
        kv.keeps_ledger = true;
        if (options_.rate > 0) {
            kv.pause = nanoseconds(static_cast<std::int64_t>(1e9 * options_.clients / options_.rate));
        }
        kv.connect = [this] {
            ClusterClientOptions cluster;
            cluster.ingress_endpoints = options_.ingress;
            cluster.egress_channel = "aeron:udp?endpoint=" + options_.egress + ":0";
            return cluster;
        };
        kv.on_error = [i](const ClusterError& error) {
            fmt::print(stderr, "client {}: {}\n", i + 1, error.message);
        };
        kv.on_violation = [this](const std::string& what) {
            violation_ = violation_.empty() ? what : violation_;
        };
        clients_.push_back(std::make_unique<KvClient>(
            std::move(kv), *client_, options_.seed * 1000 + static_cast<std::uint64_t>(i), history_));
    }
    return Done{};
}

void Load::poll() {
    const Instant now = clock_.now();
    int work = driver_->poll(now) + client_->poll(now);
    for (const auto& client : clients_) {
        work += client->poll(now, now);
    }
    tell(now);
    idle_.idle(work);
}

/// How many each client was answered, so that whoever starts it sees when all are under way.
void Load::tell(Instant now) {
    if (now < next_line_) {
        return;
    }
    next_line_ = now + nanoseconds(static_cast<std::int64_t>(options_.every_s * 1e9));
    const std::uint64_t answered = sum(&KvClient::answered);
    if (options_.json) {
        nlohmann::ordered_json line{{"t_ns", now.ns}, {"answered", nlohmann::ordered_json::array()}};
        for (const auto& client : clients_) {
            line["answered"].push_back(client->answered());
        }
        fmt::print("{}\n", line.dump());
    } else if (answered > 0) {
        fmt::print("answered {} (+{})\n", answered, answered - told_);
    }
    std::fflush(stdout);
    told_ = answered;
}

/// What is open may still be answered.
void Load::finish() {
    for (const auto& client : clients_) {
        client->stop();
    }
    const Instant patience = clock_.now() + seconds(5);
    while (clock_.now() < patience && !std::all_of(clients_.begin(), clients_.end(),
                                          [](const auto& client) { return client->is_idle(); })) {
        poll();
    }
}

int Load::report() {
    nlohmann::ordered_json result{{"answered", sum(&KvClient::answered)},
        {"unknown", sum(&KvClient::unknown)}, {"sessions", sum(&KvClient::sessions)}};
    if (options_.judges) {
        const history::Judgement judgement = history::judge(history_.operations());
        const LedgerTally tally = tally_ledgers(history_.operations());
        result["operations"] = judgement.operations;
        result["lost"] = tally.lost;
        result["repeated"] = tally.repeated;
        result["linearizable"] = judgement.pass();
        if (violation_.empty()) {
            violation_ = judgement.what();
        }
        if (violation_.empty() && tally.lost + tally.repeated > 0) {
            violation_ = "a client's own counter is not what it was told";
        }
    }
    if (!options_.history.empty()) {
        if (const Status written = history::write_history(options_.history, history_.operations());
            !written) {
            fmt::print(stderr, "cluster_load: {}\n", written.error().message);
            return 1;
        }
    }
    result["violation"] = violation_;
    result["pass"] = violation_.empty();
    fmt::print("{}\n", result.dump());
    return violation_.empty() ? 0 : 1;
}

int Load::run() {
    if (const Status opened = open(); !opened) {
        fmt::print(stderr, "cluster_load: {}\n", opened.error().message);
        return 1;
    }
    const Instant end = options_.seconds > 0
                            ? clock_.now() + nanoseconds(static_cast<std::int64_t>(options_.seconds * 1e9))
                            : Instant::never();
    while (is_ended == 0 && clock_.now() < end && violation_.empty()) {
        poll();
    }
    finish();
    return report();
}

int main_of(int argc, char** argv) {
    Options options;
    fulmar::drivers::Flags app{
        "Clients of a cluster's key-value service, and a history of what they were told.", "cluster_load"};
    app.add_option("--port", options.port, "port of the driver inside")->capture_default_str();
    app.add_option("--ingress", options.ingress, "0=host:port,1=host:port,...")->required();
    app.add_option("--egress", options.egress, "our address, as members see it")->capture_default_str();
    app.add_option("--history", options.history, "write a history.jsonl there");
    app.add_option("--clients", options.clients, "sessions")->capture_default_str();
    app.add_option("--in-flight", options.in_flight, "operations that each has open")->capture_default_str();
    app.add_option("--keys", options.keys, "keys that they share")->capture_default_str();
    app.add_option("--seconds", options.seconds, "how long [until a signal]");
    app.add_option("--rate", options.rate, "operations a second, all together [as fast as it goes]");
    app.add_option("--questions", options.questions, "share of reads that take no place in the log")
        ->capture_default_str();
    app.add_option("--every", options.every_s, "seconds between lines of progress")->capture_default_str();
    app.add_option("--seed", options.seed, "of what they ask")->capture_default_str();
    app.add_flag("--json", options.json, "progress as JSON, each client by itself");
    app.add_flag(
        "!--no-judge", options.judges, "keep no history, and judge none: for long runs at full rate");
    if (const auto status = app.parse(argc, argv)) {
        return *status;
    }
    std::signal(SIGTERM, [](int) { is_ended = 1; });
    std::signal(SIGINT, [](int) { is_ended = 1; });
    return Load(std::move(options)).run();
}

}  // namespace
}  // namespace fulmar::lab

int main(int argc, char** argv) {
    return fulmar::lab::main_of(argc, argv);
}
