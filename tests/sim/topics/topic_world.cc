#include "tests/sim/topics/topic_world.h"

#include <deque>
#include <ranges>

#include "tests/sim/archive_host.h"
#include "tests/sim/topics/topic_lives.h"
#include "tests/sim/world.h"

namespace fulmar::sim {
namespace {

constexpr Duration kTopicKeep = milliseconds(400);
constexpr std::int64_t kTopicKeepBytes = 1 << 20;
constexpr Duration kRecordingReturns = seconds(2);

class TopicWorld {
  public:
    TopicWorld(std::uint64_t seed, bool verbose)
        : draws_(seed, 74),
          verdict_(time_, verbose),
          plan_(plan_for(seed)),
          net_(plan_.net, seed, time_, trace_, counts_),
          scheduler_(seed, time_, net_) {
        for (int i = 0; i < 2; ++i) {
            NodeOptions node{.driver = plan_.driver,
                .threading = Threading::kShared,
                .clock_origin = seconds(1 + i),
                .pace = {},
                .seed = draws_.next()};
            nodes_.push_back(std::make_unique<Node>(i, node, time_, scheduler_, net_, verdict_, counts_));
            nodes_.back()->clock().keep_true();
            nodes_.back()->start();
        }
        start_archive();
        for (std::uint64_t i = 1 + draws_.below(3); i > 0; --i) {
            Node& node = *nodes_[topic_.is_remote ? 0 : 1];
            writers_.push_back(&add(node, "writer", [this, &node, process = writers_.size()](Client& client) {
                return std::make_unique<TopicWriterLife>(
                    client, ledger_, topic_options_on(node, verdict_, "writer"), process, draws_.next());
            }));
        }
        ledger_.processes = writers_.size();
        add_reader(TopicStart::beginning(), 0, false);
        add_reader(TopicStart::beginning(), 1, draws_.chance(0.5));
    }
    ~TopicWorld() {
        processes_.clear();
        host_.reset();
    }

    TopicWorldResult run() {
        await("the readers do not start", seconds(5),
            [this] { return std::ranges::all_of(stores_, &ReaderStore::is_ready); });
        ledger_.may_write = true;
        for (std::uint64_t i = 3 + draws_.below(4); i > 0; --i) {
            await_recording();
            run_for(microseconds(draws_.between(0, 200'000)));
            draws_.chance(0.3) ? pass_turns() : void();
            disturb();
        }
        await_recording();
        if (!ledger_.has_retention) {
            add_reader(TopicStart::beginning(), draws_.below(2), false);
        }
        run_for(kTopicKeep + milliseconds(200));
        check_start_at_a_time();
        for (const ReaderStore& store : stores_) {
            check_delivery(store, &store == &stores_.back() ? start_ns_ : 0);
        }
        check_one_order();
        verdict_.failed() ? void() : check_bytes();
        verdict_.failed() ? void() : count_resends();
        trace_.add(TraceKind::kClient, static_cast<std::uint64_t>(time_.now.ns), scheduler_.steps());
        return {trace_.hash(), ledger_.counts, verdict_.what()};
    }

  private:
    static WorldPlan plan_for(std::uint64_t seed) {
        WorldPlan plan = base_plan(seed);
        plan.net.hosts = 2;
        plan.net.delay = microseconds(20);
        return plan;
    }

    void start_archive() {
        topic_.is_remote = draws_.chance(0.4);
        topic_.channel =
            topic_.is_remote
                ? "aeron:udp?term-length=64k|endpoint=" + port::to_string(SimNet::address_of(1)) + ":9000"
                : "aeron:ipc?term-length=64k";
        const std::uint64_t retention = draws_.below(4);
        topic_.keep = retention == 0 ? std::optional(kTopicKeep) : std::nullopt;
        topic_.keep_bytes = retention == 1 ? std::optional(kTopicKeepBytes) : std::nullopt;
        ledger_.has_retention = retention < 2;
        ArchiveHostOptions host;
        host.server.control_channel =
            "aeron:udp?endpoint=" + port::to_string(SimNet::address_of(1)) + ":8010";
        host.server.segment_file_length = 128 * 1024;
        host.server.low_storage_space_threshold = 0;
        host.server.control_mtu = 1408;
        host.server.topics = {topic_};
        host.faults.slow = draws_.chance(0.5) ? 0.05 : 0;
        host.faults.delay = milliseconds(draws_.between(1, 8));
        host.disk_space = 96 << 20;  // for three writers without retention
        host_ = std::make_unique<ArchiveHost>(*nodes_[1], std::move(host), draws_.next(), verdict_);
        scheduler_.add(*host_, {microseconds(5), microseconds(500)});
        host_->start();
    }

    SimProcess& add(Node& node, const std::string& name, SimProcess::Begin begin) {
        SimProcess& process = processes_.emplace_back(node, time_, name, std::move(begin));
        scheduler_.add(process, {microseconds(5), microseconds(500)});
        return process;
    }

    void add_reader(const TopicStart& start, std::size_t machine, bool is_live) {
        ReaderStore& store =
            stores_.emplace_back(ReaderStore{.name = "reader " + std::to_string(stores_.size()),
                .start = start,
                .restores = ledger_.restores});
        Node& node = *nodes_[machine];
        readers_.push_back(&add(node, store.name, [this, &node, &store, is_live](Client& client) {
            TopicOptions options = topic_options_on(node, verdict_, store.name);
            options.is_live = is_live;
            return std::make_unique<TopicReaderLife>(client, ledger_, store, std::move(options));
        }));
    }

    void run_for(Duration length) {
        const Instant until = time_.now + length;
        while (!verdict_.failed() && scheduler_.step(until)) {
        }
        time_.now = std::max(time_.now, until);
    }

    void await(const std::string& failure, Duration patience, const std::function<bool()>& is_done) {
        for (const Instant deadline = time_.now + patience; !is_done() && !verdict_.failed();
             run_for(milliseconds(1))) {
            if (time_.now > deadline) {
                verdict_.fail(failure);
            }
        }
    }

    void await_recording() {
        const Instant since = time_.now;
        await("recording does not return within 2 s", kRecordingReturns, [&] {
            return std::ranges::all_of(writers_, [&](const SimProcess* writer) {
                const auto* life = static_cast<const TopicWriterLife*>(writer->life());
                return life != nullptr && life->flushed_at() > since;
            });
        });
    }

    void restart_archive(bool cuts_power, bool with_driver) {
        // The power goes right after a flush has returned, if one does soon.
        const Instant until = time_.now + milliseconds(50);
        for (const int before = ledger_.flushes;
             cuts_power && ledger_.flushes == before && scheduler_.step(until);) {
        }
        host_->kill(cuts_power ? std::optional(drivers::MemoryDisk::PowerCut{.torn = draws_.chance(0.5)})
                               : std::nullopt);
        if (with_driver) {
            nodes_[1]->crash();
        }
        run_for(milliseconds(draws_.between(1, 300)));
        if (with_driver) {
            nodes_[1]->start();
        }
        host_->start();
    }

    void fill_disk() {
        ledger_.count(TopicCount::kFullDisk);
        drivers::MemoryDisk& disk = host_->disk();
        const auto filler = disk.create("filler", disk.free_space());
        run_for(milliseconds(draws_.between(200, 1'200)));
        (void)disk.remove("filler");
        disk.close(filler.file);
        disk.sync_directory();
    }

    /// One writer is silent while the other writes. A reader may be away meanwhile, or may follow.
    void take_turns() {
        ledger_.count(TopicCount::kTurns);
        readers_[draws_.below(readers_.size())]->die(milliseconds(draws_.between(0, 3'000)));
        for (std::size_t turn = draws_.below(2); turn < 3; ++turn) {
            ledger_.turn = turn % writers_.size();
            run_for(milliseconds(draws_.between(1, 60)));
            ledger_.turn = writers_.size();
            run_for(milliseconds(draws_.between(1'000, 1'200)));
        }
        ledger_.turn.reset();
    }

    /// Each writer flushes before the next one begins.
    void pass_turns() {
        ledger_.passes_turn = true;
        ledger_.turn = 0;
        run_for(milliseconds(draws_.between(10, 300)));
        ledger_.passes_turn = false;
        ledger_.turn.reset();
    }

    /// Each writer begins again, so that the topic has further runs.
    void add_runs() {
        await_recording();
        for (SimProcess* writer : writers_) {
            writer->die({});
        }
        await_recording();
    }

    /// A reader stays away until the restored topic has more runs than its cursor knows.
    void restore() {
        ledger_.count(TopicCount::kRestore);
        host_->kill(std::nullopt);
        const drivers::MemoryDisk copy = host_->disk();
        const std::int64_t copied_ns = SimClock::true_epoch_ns(time_);
        host_->start();
        run_for(seconds(3));  // A handshake with the archive that has died must time out.
        add_runs();
        run_for(milliseconds(100));
        readers_[draws_.below(readers_.size())]->die(seconds(5));
        host_->kill(std::nullopt);
        host_->disk() = copy;
        ++ledger_.restores;
        for (TopicLedger::Writer& writer : ledger_.writers) {
            for (TopicLedger::Sent& sent : writer.sent) {
                sent.is_durable = sent.flushed_ns <= copied_ns;
            }
        }
        for (SimProcess* writer : writers_) {
            writer->die({});
        }
        host_->start();
        run_for(seconds(1));
        add_runs();
        add_runs();
        run_for(seconds(4));
    }

    void disturb() {
        const std::uint64_t kind = draws_.below(9);
        const Duration absence = milliseconds(draws_.between(0, kind == 0 ? 200 : 900));
        verdict_.note("disturbance " + std::to_string(kind));
        if (kind == 0) {
            writers_[draws_.below(writers_.size())]->die(absence);
            run_for(absence);
        } else if (kind == 1) {
            readers_[draws_.below(readers_.size())]->die(absence);
        } else if (kind == 2) {
            fill_disk();
        } else if (kind == 3) {
            // The second end comes while the archive begins its new runs.
            restart_archive(false, false);
            await("the archive does not start", seconds(5), [this] { return host_->is_serving(); });
            run_for(microseconds(draws_.between(0, 150'000)));
            restart_archive(true, draws_.chance(0.5));
            run_for(seconds(3));  // A handshake with the archive that has died must time out.
        } else if (kind == 7) {
            take_turns();
        } else if (kind == 8) {
            ledger_.has_retention || ledger_.restores > 0 ? take_turns() : restore();
        } else {
            restart_archive(kind > 4, kind == 6);
        }
    }

    /// The time is so recent that `keep` protects all its messages.
    void check_start_at_a_time() {
        start_ns_ = SimClock::true_epoch_ns(time_) - microseconds(draws_.between(0, 150'000)).ns;
        add_reader(TopicStart::at(start_ns_), draws_.below(2), false);
        run_for(milliseconds(50));
        ledger_.may_write = false;
        run_for(milliseconds(100));
        await("a reader does not catch up", seconds(10), [this] {
            return std::ranges::all_of(stores_,
                [this](const ReaderStore& store) { return store.is_caught_up && !lacks_any(store); });
        });
        if (!topic_.keep_bytes &&
            std::ranges::count(stores_.back().gaps, GapCause::kPurged, &Gap::cause) > 0) {
            verdict_.fail("retention has deleted messages that are younger than `keep`");
        }
    }

    /// Returns whether the last message of a writer is still on its way.
    [[nodiscard]] bool lacks_any(const ReaderStore& store) const {
        for (std::size_t life = 0; life < ledger_.writers.size(); ++life) {
            const auto& sent = ledger_.writers[life].sent;
            if (!sent.empty() && sent.back().time_ns >= start_ns_ && !has(store, life, sent.size() - 1) &&
                !(ledger_.has_retention && store.covers(ledger_.writers[life], sent.back()))) {
                return true;
            }
        }
        return false;
    }

    [[nodiscard]] static bool has(const ReaderStore& store, std::size_t life, std::size_t number) {
        return store.got.contains(life) && store.got.at(life).contains(number);
    }

    void check_delivery(const ReaderStore& store, std::int64_t from_ns) {
        // A slow disk delays a message's arrival, from which the 10 ms count.
        constexpr Duration kEarlyMax = milliseconds(50);
        for (std::size_t life = 0; life < ledger_.writers.size(); ++life) {
            const TopicLedger::Writer& writer = ledger_.writers[life];
            for (std::size_t number = 0; number < writer.sent.size(); ++number) {
                const TopicLedger::Sent& sent = writer.sent[number];
                const std::string what = "message " + std::to_string(number) + " of writer " +
                                         std::to_string(life) + " at " + std::to_string(sent.end);
                if (has(store, life, number)) {
                    if (sent.time_ns < from_ns - kEarlyMax.ns) {
                        verdict_.fail(store.name + " got " + what + ", long before its start");
                    }
                } else if (sent.time_ns >= from_ns && sent.is_durable &&
                           (!ledger_.has_retention || !store.covers(writer, sent))) {
                    verdict_.fail(store.name + " lacks the durable " + what);
                }
            }
        }
    }

    /// Any two readers have got the messages that both have in the same order.
    void check_one_order() {
        const auto shared = [](const ReaderStore& own, const ReaderStore& other) {
            return own.order | std::views::filter([&other](const auto& message) {
                return has(other, message.first, message.second);
            });
        };
        for (const ReaderStore& one : stores_) {
            for (const ReaderStore& other : stores_) {
                if (&one != &other && !one.order.empty() && !other.order.empty() &&
                    !std::ranges::equal(shared(one, other), shared(other, one))) {
                    verdict_.fail(one.name + " and " + other.name + " got messages in different orders");
                }
            }
        }
    }

    void count_resends() {
        const archive::Catalog& catalog = host_->server().catalog();
        for (std::size_t index = 0; index < catalog.size(); ++index) {
            catalog.at(index).stream_id >= 0x3000'0000 ? ledger_.count(TopicCount::kResent) : void();
        }
    }

    void check_bytes() {
        std::int64_t bytes = 0;
        const archive::Catalog& catalog = host_->server().catalog();
        for (const port::DirectoryEntry& file : host_->disk().list()) {
            if (const auto segment = archive::parse_segment_name(file.name)) {
                const std::size_t index = catalog.find(segment->recording_id);
                const std::int64_t stop =
                    index != catalog.size() ? catalog.at(index).stop_position : archive::kNullValue;
                // This disk does not give a segment's unused end back.
                bytes += std::min(
                    static_cast<std::int64_t>(file.length), stop < 0 ? INT64_MAX : stop - segment->base);
            }
        }
        if (bytes > topic_.keep_bytes.value_or(INT64_MAX)) {
            verdict_.fail("the topic keeps " + std::to_string(bytes) + " bytes");
        }
    }

    base::Prng draws_;
    WorldTime time_;
    Trace trace_;
    Counts counts_;
    Verdict verdict_;
    WorldPlan plan_;
    SimNet net_;
    Scheduler scheduler_;
    std::vector<std::unique_ptr<Node>> nodes_;
    archive::TopicSettings topic_{.name = "t"};
    std::unique_ptr<ArchiveHost> host_;
    TopicLedger ledger_{time_, verdict_};
    std::deque<ReaderStore> stores_;
    std::deque<SimProcess> processes_;
    std::vector<SimProcess*> writers_;
    std::vector<SimProcess*> readers_;
    std::int64_t start_ns_ = 0;
};

}  // namespace

TopicWorldResult run_topic_world(std::uint64_t seed, bool verbose) {
    return std::make_unique<TopicWorld>(seed, verbose)->run();
}

}  // namespace fulmar::sim
