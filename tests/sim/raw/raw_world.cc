#include "tests/sim/raw/raw_world.h"

#include <algorithm>
#include <deque>

#include "tests/sim/raw/raw_lives.h"
#include "tests/sim/sim_port.h"
#include "tests/sim/world.h"

namespace fulmar::sim::raw {
namespace {

constexpr std::uint16_t kFeedPort = 7000;
/// The first is where host 1 answers. The groups share its port number.
constexpr std::array kAddresses{port::Endpoint{port::IpAddress::v4(10, 0, 0, 2), kFeedPort},
    port::Endpoint{port::IpAddress::v4(239, 1, 1, 2), kFeedPort},
    port::Endpoint{port::IpAddress::v4(239, 1, 1, 3), kFeedPort}};
/// The driver takes a client for dead within this time.
constexpr Duration kFatalPause = milliseconds(150);

/// A host without a driver, which sends datagrams to all addresses.
class Feed final : public Actor {
  public:
    Feed(Stage& stage, SimNet& net, int host, std::uint64_t seed)
        : stage_(stage), port_(net, host), binding_(port_.open({}).value()), draws_(seed) {}

    void flood() {
        flooded_ = kAddresses[draws_.below(kAddresses.size())];
        flood_left_ = draws_.between(100, 1'500);
    }

    int poll() override {
        if (stage_.is_quiet) {
            flood_left_ = 0;
            return 0;
        }
        send(kAddresses[draws_.below(kAddresses.size())]);
        for (std::int64_t burst = draws_.between(1, 100); burst > 0 && flood_left_ > 0;
             --burst, --flood_left_) {
            send(flooded_);
        }
        return flood_left_ > 0 ? 1 : 0;
    }

  private:
    void send(const port::Endpoint& to) {
        const Bytes bytes = draw_datagram(draws_, static_cast<std::size_t>(port_.payload_max()));
        const port::TxPacket packet{
            bytes.data(), static_cast<std::uint32_t>(bytes.size()), binding_.get(), to};
        (void)port_.queue(port::PacketPort::Role::kSender).send(stage_.time.now, std::span(&packet, 1));
    }

    Stage& stage_;
    SimPort port_;
    std::unique_ptr<port::Binding> binding_;
    base::Prng draws_;
    port::Endpoint flooded_;
    std::int64_t flood_left_ = 0;
};

class RawWorld {
  public:
    RawWorld(std::uint64_t seed, bool verbose)
        : draws_(seed, 90),
          stage_(verbose),
          wire_(stage_),
          net_(draw_net(), seed, stage_.time, stage_.trace, common_counts_),
          scheduler_(seed, stage_.time, net_) {
        wire_.wake = [this](int host, port::PacketQueue& queue) { node(host).wake(queue); };
        wire_.during_burst = [this](int host) { read_during_burst(host); };
        net_.set_observer(&wire_);
        for (int host = 0; host < kDrivers; ++host) {
            add_node(host, base_plan(seed).driver);
            add_process(aeron_, host, [this, host](Client& client) {
                return std::make_unique<AeronLife>(stage_, progress_, host, client);
            });
        }
        for (int host = kDrivers; host < kHosts; ++host) {
            scheduler_.add(feeds_.emplace_back(stage_, net_, host, draws_.next()),
                {microseconds(10), microseconds(draws_.between(40, 300))});
        }
        add_programs();
    }

    /// After a failure, the drivers take their last bursts when the programs are gone.
    ~RawWorld() {
        wire_.during_burst = [](int) {};
    }
    RawWorld(const RawWorld&) = delete;
    RawWorld& operator=(const RawWorld&) = delete;

    RunResult run() {
        await("the Aeron stream does not begin", [this] { return progress_.delivered > 0; });
        draw_link_faults();
        for (int round = 0; round < 2; ++round) {
            stage_.is_quiet = false;
            for (std::int64_t left = draws_.between(4, 16); left > 0; --left) {
                disturb();
                run_for(microseconds(draws_.between(0, 5'000)));
            }
            settle();
        }
        close();
        stage_.count(Seen::lost, common_counts_[Count::lost]);
        stage_.count(Seen::duplicated, common_counts_[Count::duplicated]);
        stage_.count(Seen::reordered, common_counts_[Count::reordered]);
        stage_.count(Seen::queue_full, common_counts_[Count::queue_full]);
        stage_.count(Seen::short_send, common_counts_[Count::short_send]);
        return {stage_.trace.hash(), scheduler_.steps(), stage_.counts, stage_.verdict.what()};
    }

  private:
    struct Program {
        std::unique_ptr<SimProcess> process;
        Scheduler::Id id = 0;
        Instant paused_until{};
        bool must_time_out = false;
    };

    Node& node(int host) { return *nodes_[static_cast<std::size_t>(host)]; }
    [[nodiscard]] Instant now() const { return stage_.time.now; }
    /// Null while the program does not run.
    static Reader* reader_of(const Program& program) {
        auto* life = static_cast<RawLife*>(program.process->life());
        return life == nullptr ? nullptr : &life->reader();
    }

    SimNet::Options draw_net() {
        constexpr std::array kPayloads{1472, 8972, 12'000};
        return {.hosts = kHosts,
            .payload_max = kPayloads[draws_.below(kPayloads.size())],
            .queue_capacity = draws_.chance(0.3) ? 128U : 1024U,
            .separate_queues = draws_.chance(0.7),
            .short_send = draws_.chance(0.6) ? 0.4 * draws_.unit() : 0,
            .has_sockets = draws_.chance(0.5),
            .room = draws_.chance(0.3) ? 1 + draws_.below(8) : SIZE_MAX,
            .has_groups = true,
            .filters_sources = draws_.chance(0.5)};
    }

    void draw_link_faults() {
        const auto share = [this] { return draws_.chance(0.5) ? 0.1 * draws_.unit() : 0; };
        for (int from = 0; from < kHosts; ++from) {
            for (int to = 0; to < kDrivers; ++to) {
                net_.set_faults(from, to, {.loss = share(), .duplicate = share(), .reorder = share()});
            }
        }
    }

    void add_node(int host, const agent::DriverOptions& driver) {
        NodeOptions options{.driver = driver,
            .threading = static_cast<Threading>(draws_.below(3)),
            .clock_origin = seconds(1 + host),
            .pace = {microseconds(draws_.between(1, 20)), microseconds(draws_.between(100, 500))},
            .seed = draws_.next()};
        options.driver.allows_raw = true;
        options.has_fast_path = options.threading == Threading::kShared && draws_.chance(0.5);
        nodes_.push_back(std::make_unique<Node>(
            host, options, stage_.time, scheduler_, net_, stage_.verdict, common_counts_));
        nodes_.back()->clock().keep_true();
        nodes_.back()->start();
    }

    void add_process(std::vector<Program>& list, int host, SimProcess::Begin begin) {
        auto process = std::make_unique<SimProcess>(node(host), stage_.time, "program", std::move(begin));
        const Scheduler::Id id =
            scheduler_.add(*process, {microseconds(3), microseconds(draws_.between(50, 400))});
        node(host).add_program(id);
        list.push_back({std::move(process), id});
    }

    void add_program(Role role) {
        role.net = net_.options();
        add_process(programs_, role.host, [this, role](Client& client) {
            return std::make_unique<RawLife>(stage_, wire_, role, client, draws_.next());
        });
    }

    void add_programs() {
        const auto any_address = [this] { return kAddresses[draws_.below(kAddresses.size())]; };
        const port::Endpoint asker{SimNet::address_of(0), kFeedPort};
        add_program({.host = 1, .reads = kAddresses[0], .writes_from = kAddresses[0]});
        add_program({.host = 0, .reads = asker, .writes_from = asker, .writes_to = kAddresses[0]});
        const int host = static_cast<int>(draws_.below(kDrivers));
        add_program({.host = host,
            .reads = kAddresses[1],
            .writes_from = {SimNet::address_of(host), 0},
            .writes_to = any_address()});
        for (std::int64_t left = draws_.between(1, 5); left > 0; --left) {
            add_program({.host = 1, .reads = any_address()});
        }
    }

    /// A reader on another core makes room after the receiver has tried to write its marks.
    void read_during_burst(int host) {
        const Program& program = programs_[draws_.below(programs_.size())];
        Reader* reader = reader_of(program);
        if (reader != nullptr && program.process->node().index() == host &&
            !node(host).options().has_fast_path && now() >= program.paused_until && !program.must_time_out &&
            reader->read() > 0) {
            stage_.count(Seen::read_during_burst);
        }
    }

    void disturb() {
        const std::uint64_t kind = draws_.below(10);
        Program& program = programs_[draws_.below(programs_.size())];
        stage_.verdict.note("disturbance " + std::to_string(kind));
        if (kind < 4) {
            stage_.count(Seen::flood);
            feeds_[draws_.below(feeds_.size())].flood();
        } else if (kind < 7) {
            pause_driver();
        } else if (program.must_time_out || now() < program.paused_until + milliseconds(2)) {
            return;
        } else if (kind == 7) {
            stage_.count(Seen::killed);
            program.process->die(milliseconds(draws_.between(0, 10)));
        } else {
            // A driver knows a client only from its first request on.
            program.must_time_out =
                reader_of(program) != nullptr && draws_.chance(0.1) && reader_of(program)->is_open();
            program.paused_until =
                now() + (program.must_time_out ? kFatalPause : milliseconds(draws_.between(1, 30)));
            scheduler_.pause(program.id, program.paused_until);
        }
    }

    void pause_driver() {
        if (now() >= driver_paused_until_ + milliseconds(2)) {
            stage_.count(Seen::driver_paused);
            const std::vector<Scheduler::Id>& agents = node(draws_.chance(0.8) ? 1 : 0).agents();
            driver_paused_until_ = now() + microseconds(draws_.between(0, 4'000));
            scheduler_.pause(agents[draws_.below(agents.size())], driver_paused_until_);
        }
    }

    /// No datagram follows, and each reader must still learn of all that has come.
    void settle() {
        stage_.verdict.note("the feeds stop");
        stage_.is_quiet = true;
        await("an offered message is not sent", [this] { return wire_.has_sent_all(); });
        run_for(milliseconds(8));  // The network and the ports' queues become empty.
        await("a paused program is not timed out",
            [this] { return std::ranges::none_of(programs_, &Program::must_time_out); });
        await("a reader is not told of all datagrams", [this] {
            return std::ranges::all_of(programs_, [](const Program& program) {
                return !program.must_time_out &&
                       (reader_of(program) == nullptr || reader_of(program)->is_complete());
            });
        });
        for (const Program& program : programs_) {
            if (Reader* reader = reader_of(program); reader != nullptr && !stage_.verdict.failed()) {
                reader->check_counters(program.process->node().driver());
            }
        }
    }

    /// All programs die, and their drivers must keep nothing of them.
    void close() {
        await("the Aeron stream does not deliver all",
            [this, sent = progress_.sent] { return progress_.delivered >= sent; });
        progress_.due = Instant::never();
        for (const std::vector<Program>* list : {&aeron_, &programs_}) {
            for (const Program& program : *list) {
                scheduler_.pause(program.id, Instant::never());
            }
        }
        run_for(milliseconds(400));
        for (const auto& each : nodes_) {
            if (!stage_.verdict.failed()) {
                each->close();
            }
        }
    }

    void run_for(Duration length) {
        for (const Instant until = now() + length; now() < until && !stage_.verdict.failed(); check()) {
            const Instant stop = earlier(until, now() + milliseconds(2));
            while (!stage_.verdict.failed() && scheduler_.step(stop)) {
            }
        }
    }

    void await(const std::string& failure, const std::function<bool()>& is_done) {
        for (const Instant deadline = now() + kFatalPause * 2; !is_done() && !stage_.verdict.failed();
             run_for(milliseconds(1))) {
            if (now() > deadline) {
                stage_.verdict.fail(failure);
            }
        }
    }

    void check() {
        if (now() > progress_.due) {
            stage_.verdict.fail("the Aeron stream has stopped");
        }
        for (Program& program : programs_) {
            if (const std::string end = program.process->take_end(); !end.empty()) {
                stage_.count(Seen::timed_out);
                if (!std::exchange(program.must_time_out, false)) {
                    stage_.verdict.fail("a program has ended: " + end);
                }
            }
        }
        for (const auto& each : nodes_) {
            each->check_counters();
        }
    }

    base::Prng draws_;
    Stage stage_;
    Counts common_counts_;
    Wire wire_;
    SimNet net_;
    Scheduler scheduler_;
    std::vector<std::unique_ptr<Node>> nodes_;
    std::deque<Feed> feeds_;
    AeronProgress progress_;
    std::vector<Program> aeron_;
    std::vector<Program> programs_;
    Instant driver_paused_until_;
};

}  // namespace

RunResult run_world(std::uint64_t seed, bool verbose) {
    return std::make_unique<RawWorld>(seed, verbose)->run();
}

}  // namespace fulmar::sim::raw
