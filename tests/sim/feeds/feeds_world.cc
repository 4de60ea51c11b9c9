#include "tests/sim/feeds/feeds_world.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/prng.h"
#include "tests/sim/feeds/feeds_oracle.h"
#include "tests/sim/feeds/requirements.h"
#include "transport/destination_tracker.h"

namespace fulmar::sim::feeds {
namespace {

constexpr int kOtherMachines = 2;
constexpr std::size_t kReadersMax = 4;
constexpr Duration kStep = milliseconds(1);
/// A log gets a message this often, as from a leader's ticks.
constexpr Duration kTick = milliseconds(50);
/// No client times out in a pause of this length.
constexpr Duration kPauseMax = milliseconds(80);
/// A driver has closed a dead client's subscriptions after this time, even if it was paused meanwhile.
constexpr Duration kDeathNoticed = milliseconds(500);
constexpr std::int64_t kMeanMessage = 580;  ///< units: bytes of the log

class FeedsWorld {
  public:
    FeedsWorld(std::uint64_t seed, bool verbose)
        : draws_(seed, 91),
          members_(draws_.chance(0.7) ? 3 : 2),
          term_length_(draws_.chance(0.7) ? 64 * 1024 : 128 * 1024),
          silence_(draws_.chance(0.6) ? seconds(10) : milliseconds(60)),
          stage_({.seed = seed,
                     .other_machines = kOtherMachines,
                     .threading = draws_.chance(0.7) ? Threading::kShared : Threading::kDedicated,
                     .pace = {microseconds(5), milliseconds(1)},
                     .verbose = verbose},
              static_cast<int>(members_.size()), term_length_, silence_),
          oracle_(stage_) {
        stage_.net().set_observer(&oracle_);
        for (std::size_t i = 0; i < members_.size(); ++i) {
            stage_.member(i).written_at_once = static_cast<int>(draws_.between(1, 8));
            stage_.member(i).on_turn = [this, i](Instant) {
                oracle_.on_turn(i);
                return stage_.member(i).log().storage->under_way() > 0 ? 1 : 0;
            };
        }
    }
    ~FeedsWorld() { stage_.net().set_observer(nullptr); }
    FeedsWorld(const FeedsWorld&) = delete;
    FeedsWorld& operator=(const FeedsWorld&) = delete;

    RunResult run() {
        try {
            play();
        } catch (const Unmet& unmet) {
            stage_.verdict().fail(unmet.what());
        }
        oracle_.count(Seen::lost, stage_.counts[Count::lost]);
        oracle_.count(Seen::reordered, stage_.counts[Count::reordered]);
        return {stage_.trace().hash(), stage_.steps(), oracle_.counts, stage_.verdict().what()};
    }

  private:
    struct Member {
        double haste = 1;        ///< the probability that its log grows in a step
        std::uint64_t gain = 8;  ///< by at most so many messages
        bool is_dead = false;
    };
    struct Reader {
        scenario::FeedAudience* audience = nullptr;
        std::size_t host = 0;
        Instant held_until{};
    };

    [[nodiscard]] Instant now() const { return stage_.now(); }
    [[nodiscard]] std::size_t hosts() const { return members_.size() + kOtherMachines; }
    [[nodiscard]] bool has_member(std::size_t host) const { return host < members_.size(); }
    void note(const std::string& what) { stage_.verdict().note(what); }

    void play() {
        run_for(milliseconds(20));
        change_leader();
        draw_paces();
        draw_link_faults();
        for (std::int64_t left = draws_.between(10, 30); left > 0; --left) {
            disturb();
            write_terms(draws_.chance(0.5) ? 2 * draws_.unit() : 0.3 * draws_.unit());
            run_for(milliseconds(draws_.between(0, draws_.chance(0.2) ? 300 : 40)));
        }
        if (silence_ > transport::DestinationTracker::kTimeout && draws_.chance(0.4)) {
            cut_requests();
        }
        settle();
        abandon();
    }

    void write_terms(double terms) {
        written_ += static_cast<std::uint64_t>(terms * term_length_ / kMeanMessage);
    }

    void draw_paces() {
        for (Member& member : members_) {
            member.haste = draws_.chance(0.5) ? 1 : 0.2 + 0.8 * draws_.unit();
            member.gain = 4 + draws_.below(draws_.chance(0.2) ? 80 : 12);
        }
    }

    void draw_link_faults() {
        const auto share = [this] { return draws_.chance(0.6) ? 0.08 * draws_.unit() : 0; };
        set_link_faults([&] { return LinkFaults{.loss = share(), .reorder = share()}; });
    }
    void set_link_faults(const std::function<LinkFaults()>& faults) {
        for (std::size_t from = 0; from < hosts(); ++from) {
            for (std::size_t to = 0; to < hosts(); ++to) {
                stage_.net().set_faults(static_cast<int>(from), static_cast<int>(to), faults());
            }
        }
    }

    void disturb() {
        const std::uint64_t kind = draws_.below(20);
        if (kind < 5) {
            add_reader(draws_.below(hosts()));
        } else if (kind < 10 && !readers_.empty()) {
            remove_reader(draws_.below(readers_.size()), draws_.chance(0.3));
        } else if (kind < 12 && !readers_.empty()) {
            oracle_.count(Seen::reader_stalled);
            Reader& reader = readers_[draws_.below(readers_.size())];
            note("a reader on host " + std::to_string(reader.host) + " stalls");
            reader.held_until = now() + milliseconds(draws_.between(1, 200));
        } else if (kind < 15) {
            change_leader();
        } else if (kind < 17) {
            pause_member(draws_.below(members_.size()));
        } else if (kind < 19) {
            draw_paces();
        } else if (draws_.chance(0.3) && std::ranges::none_of(members_, &Member::is_dead)) {
            kill_member(draws_.below(members_.size()));
        }
    }

    /// The reader begins at a recent message, or at the log's start.
    void add_reader(std::size_t host) {
        if (readers_.size() == kReadersMax || (has_member(host) && members_[host].is_dead)) {
            return;
        }
        oracle_.count(Seen::reader_came);
        const std::size_t known = longest_log().size();
        const std::size_t skipped =
            draws_.chance(0.1) ? 0 : known - std::min<std::size_t>(known, draws_.below(200));
        note("a reader comes to host " + std::to_string(host) + " for message " + std::to_string(skipped));
        stage_.reader_seed = draws_.below(1'000'000);
        stage_.prefers_leader = draws_.chance(0.5);
        scenario::FeedAudience& audience =
            stage_.listen_at(host, skipped == 0 ? 0 : longest_log()[skipped - 1], !stage_.prefers_leader);
        audience.read = skipped;
        audience.on_read = [this, &audience, host](std::int64_t end) { check_message(audience, host, end); };
        readers_.push_back({&audience, host});
        if (has_member(host)) {
            oracle_.expect_spy(host, Instant::never());
        }
    }

    void remove_reader(std::size_t index, bool is_killed) {
        const Reader reader = readers_[index];
        oracle_.count(is_killed ? Seen::reader_killed : Seen::reader_left);
        note("a reader on host " + std::to_string(reader.host) + (is_killed ? " is killed" : " leaves"));
        stage_.dismiss(*reader.audience, is_killed);
        readers_.erase(readers_.begin() + static_cast<std::ptrdiff_t>(index));
        if (has_member(reader.host) && readers_on(reader.host) == 0) {
            oracle_.expect_spy(reader.host, now() + kDeathNoticed);
        }
    }
    [[nodiscard]] std::size_t readers_on(std::size_t host) const {
        return static_cast<std::size_t>(std::ranges::count(readers_, host, &Reader::host));
    }

    /// Readers spare or prefer the leader, so they change one feed of their image.
    void change_leader() {
        oracle_.count(Seen::leader_changed);
        const auto leader = static_cast<raft::MemberId>(draws_.below(members_.size()));
        note("member " + std::to_string(leader) + " leads");
        for (const auto& member : stage_.member_list) {
            member->leader = leader;
        }
    }

    void pause_member(std::size_t index) {
        if (members_[index].is_dead || now() < next_pause_) {
            return;
        }
        oracle_.count(Seen::member_paused);
        const Duration length{draws_.between(1, kPauseMax.ns)};
        next_pause_ = now() + length + milliseconds(20);
        note("member " + std::to_string(index) + " is paused for " + std::to_string(length.ns / 1'000) +
             " us");
        if (draws_.chance(0.5)) {
            stage_.pause_member(index, length);
        } else {
            stage_.pause(index, length);
            oracle_.excuse(index, now() + length);
        }
    }

    /// The readers on its machine die with it.
    void kill_member(std::size_t index) {
        oracle_.count(Seen::member_killed);
        note("member " + std::to_string(index) + " is killed");
        for (std::size_t i = readers_.size(); i-- > 0;) {
            if (readers_[i].host == index) {
                remove_reader(i, true);
            }
        }
        members_[index].is_dead = true;
        stage_.kill(index);
    }

    /// The members hear nothing of a machine until they forget it, and its reader's image outlasts that.
    void cut_requests() {
        const std::size_t host = hosts() - 1;
        while (!readers_.empty()) {
            remove_reader(0, false);
        }
        add_reader(host);
        run_for(milliseconds(300));
        oracle_.count(Seen::requests_cut);
        note("no feed hears host " + std::to_string(host));
        const Duration silence =
            transport::DestinationTracker::kTimeout + milliseconds(draws_.between(0, 300));
        const Duration rest = milliseconds(draws_.between(50, 300));
        for (std::size_t member = 0; member < members_.size(); ++member) {
            stage_.net().cut(
                static_cast<int>(host), static_cast<int>(member), now() + silence + rest, kFeedPort);
        }
        run_for(silence);
        write_terms(1 + draws_.unit());
        run_for(rest + milliseconds(300));
    }

    void settle() {
        note("the faults end");
        set_link_faults([] { return LinkFaults{}; });
        std::ranges::for_each(members_, [](Member& member) { member.haste = 1; });
        add_reader(draws_.below(hosts()));
        await("a reader is not live and complete", [this] {
            return std::ranges::all_of(readers_, [this](const Reader& each) { return is_complete(each); });
        });
        for (std::size_t host = 0; host < members_.size(); ++host) {
            if (readers_on(host) == 0) {
                continue;
            }
            const Instant since = now();
            await("a reader on host " + std::to_string(host) + " does not read its member's memory", [&] {
                return now() - std::max(since, oracle_.fed_at(host)) > kTick * 3 &&
                       oracle_.spies_at(host, longest_log().back()) == readers_on(host) &&
                       std::ranges::all_of(
                           readers_, [this](const Reader& each) { return is_complete(each); });
            });
            oracle_.count(Seen::ended_in_memory);
        }
    }

    [[nodiscard]] bool is_complete(const Reader& reader) const {
        const scenario::FeedAudience& audience = *reader.audience;
        return audience.read == written_ && audience.reader != nullptr && audience.reader->is_live();
    }

    /// All readers leave, and the log goes on.
    void abandon() {
        while (!readers_.empty()) {
            remove_reader(0, false);
        }
        Instant next_burst = now();
        await("a feed without readers does not end", [&] {
            if (now() >= next_burst) {
                next_burst = now() + milliseconds(700);
                write_terms(1.3);
            }
            for (std::size_t i = 0; i < members_.size(); ++i) {
                if (!members_[i].is_dead && !stage_.member(i).feed->is_dormant()) {
                    return false;
                }
            }
            return true;
        });
    }

    /// Returns the ends of the messages in the log that has most. All logs have the same positions.
    [[nodiscard]] const std::vector<std::int64_t>& longest_log() const {
        const auto length = [](const auto& member) { return member->ends.size(); };
        return (*std::ranges::max_element(stage_.member_list, {}, length))->ends;
    }

    void check_message(const scenario::FeedAudience& audience, std::size_t host, std::int64_t end) {
        oracle_.count(Seen::delivered);
        const std::vector<std::int64_t>& ends = longest_log();
        const std::int64_t expected = audience.read <= ends.size() ? ends[audience.read - 1] : -1;
        if (audience.wrong > 0 || end != expected) {
            stage_.verdict().fail("a reader on host " + std::to_string(host) + " has got " +
                                  (audience.wrong > 0 ? "wrong" : "the right") + " bytes that end at " +
                                  std::to_string(end) + " for the message that ends at " +
                                  std::to_string(expected));
        }
    }

    void step() {
        if (now() >= next_tick_) {
            next_tick_ = now() + kTick;
            ++written_;
        }
        for (std::size_t i = 0; i < members_.size(); ++i) {
            scenario::FeedMember& member = stage_.member(i);
            if (member.wanted < written_ && draws_.chance(members_[i].haste)) {
                member.wanted = std::min(written_, member.wanted + members_[i].gain);
            }
            // A member reports a replay whose reader has gone before it began.
            std::erase_if(member.errors, [](const std::string& error) {
                return error.find("no subscriber joined the replay") != std::string::npos;
            });
            if (!member.errors.empty()) {
                stage_.verdict().fail("member " + std::to_string(i) + ": " + member.errors.front());
            } else if (member.feed != nullptr && member.feed->error()) {
                stage_.verdict().fail("member " + std::to_string(i) + ": " + member.feed->error()->message);
            }
        }
        for (const Reader& reader : readers_) {
            reader.audience->is_held = now() < reader.held_until;
            if (const auto& running = reader.audience->reader; running != nullptr && running->error()) {
                stage_.verdict().fail("a reader has ended: " + running->error()->message);
            }
        }
        stage_.run_for(kStep);  // It throws if the verdict has failed.
    }

    void run_for(Duration length) {
        for (const Instant until = now() + length; now() < until;) {
            step();
        }
    }

    void await(const std::string& failure, const std::function<bool()>& is_done) {
        for (const Instant deadline = now() + seconds(10); !is_done(); step()) {
            if (now() > deadline) {
                stage_.verdict().fail(failure);
            }
        }
    }

    base::Prng draws_;
    std::vector<Member> members_;
    const std::int32_t term_length_;
    const Duration silence_;
    scenario::FeedStage stage_;
    FeedsOracle oracle_;
    std::vector<Reader> readers_;
    std::uint64_t written_ = 0;  ///< messages that each log is to get
    Instant next_tick_;
    Instant next_pause_;
};

}  // namespace

RunResult run_world(std::uint64_t seed, bool verbose) {
    throw_on_unmet_requirements();
    return std::make_unique<FeedsWorld>(seed, verbose)->run();
}

}  // namespace fulmar::sim::feeds
