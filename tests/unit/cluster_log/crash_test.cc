// A cluster's log whose process dies anywhere: while it opens, appends, ends, cuts, and closes.
#include <numeric>

#include "cluster_log/log_reader.h"
#include "log_rig.h"

namespace cluster_log_tests {

using namespace fulmar;
using namespace fulmar::cluster;
using namespace fulmar::cluster::test;

namespace {

struct Counts {
    int torn = 0;
    int cuts = 0;
    int partial = 0;
    int truncations = 0;
    int replays = 0;
};

/// What was published of a log, and what of it was told to be durable.
class Member {
  public:
    Member(std::uint64_t seed, raft::Durability durability, Counts& counts) : at_(seed), counts_(counts) {
        at_.options.durability = durability;
        at_.options.sync_interval = microseconds(100);
    }

    void live() {
        at_.turns_left = static_cast<int>(at_.draws.below(at_.draws.chance(0.2) ? 200 : 4'000));
        try {
            const bool is_open = at_.start();
            REQUIRE(is_open);
            check_found();
            if (at_.draws.chance(0.6)) {
                at_.store->use_ring();
            }
            while (true) {
                append();
                end();
                if (at_.draws.chance(0.5)) {
                    truncate();
                }
                if (at_.draws.chance(0.1)) {
                    at_.store->close();
                    at_.turn_until([&] { return at_.store->is_closed(); });
                    return at_.stop();
                }
            }
        } catch (const Died&) {
            note_durable();
            at_.turns_left = -1;
            counts_.torn += at_.disk.unsynced_bytes() > 0 ? 1 : 0;
            if (at_.draws.chance(0.7)) {
                at_.power_cut(true, at_.draws.chance(0.5) ? 512 : 4096);
            }
        }
    }

  private:
    struct Message {
        std::int64_t end = 0;
        raft::Term term = 0;           ///< that begins with it
        std::uint64_t generation = 0;  ///< of the members that it says
        std::size_t length = 0;
        std::int64_t base = 0;
    };

    void note_durable() {
        if (at_.store != nullptr) {
            REQUIRE_FALSE(at_.store->error());
            durable_ = std::max(durable_, at_.store->durable());
        }
    }
    void turn() {
        at_.turn();
        note_durable();
        tell();
    }
    /// What the consensus takes of a log, and when.
    void tell() {
        if (const auto update = at_.store->update()) {
            REQUIRE(is_appending_);
            REQUIRE(update->end >= told_.end);
            REQUIRE(update->durable >= told_.durable);
            REQUIRE(update->durable <= update->end);
            told_ = {.end = update->end, .durable = update->durable};
            for (const raft::TermEntry& entry : update->terms) {
                terms_.add(entry);
            }
        }
    }
    void stand_still() {
        is_appending_ = false;
        told_ = {.end = at_.store->end(), .durable = at_.store->end()};
        terms_.truncate(at_.store->end());
        REQUIRE(terms_.entries() == terms());
    }
    [[nodiscard]] std::vector<raft::TermEntry> terms() const {
        std::vector<raft::TermEntry> terms{{0, 0}};
        for (const Message& message : messages_) {
            if (message.term > 0) {
                terms.push_back({message.term, message.base});
            }
        }
        return terms;
    }
    void settle() {
        for (int i = 0; !at_.store->is_still(); ++i) {
            REQUIRE(i < 100'000);
            turn();
        }
    }
    void drop_behind(std::int64_t end) {
        while (!messages_.empty() && messages_.back().end > end) {
            messages_.pop_back();
        }
    }

    void check_found() {
        const raft::LogFacts& facts = at_.opening->facts();
        if (at_.options.durability != raft::Durability::kMemory) {
            REQUIRE(facts.end >= durable_);
        }
        const auto& notes = at_.opening->notes();
        counts_.replays += !notes.empty() && notes.back().starts_with(kRingFileName) ? 1 : 0;
        drop_behind(facts.end);
        REQUIRE(facts.end == (messages_.empty() ? 0 : messages_.back().end));
        std::vector<std::uint64_t> generations{0};
        for (const Message& message : messages_) {
            if (message.generation > 0) {
                generations.push_back(message.generation);
            }
        }
        REQUIRE(facts.terms.entries() == terms());
        REQUIRE(facts.memberships.size() == generations.size());
        for (std::size_t i = 0; i < generations.size(); ++i) {
            REQUIRE(facts.memberships[i].membership == members(generations[i]));
        }
        durable_ = facts.end;
        terms_ = facts.terms;
        stand_still();
        read_all();
    }
    void read_all() {
        LogReader reader(at_.hub(), *at_.store, 0);
        std::size_t read = 0;
        const auto on_message = [&](std::span<const std::byte> message, std::int64_t position) {
            const Message& expected = messages_.at(read++);
            REQUIRE(position == expected.end);
            if (expected.length > 0) {
                REQUIRE(message.size() == expected.length);
                const auto fill = static_cast<std::byte>(expected.length * 7);
                REQUIRE(std::all_of(
                    message.begin(), message.end(), [fill](std::byte byte) { return byte == fill; }));
            }
            return true;
        };
        while (read < messages_.size()) {
            turn();
            (void)reader.poll(at_.now, at_.store->end(), nullptr, 1'000, on_message);
            REQUIRE_FALSE(reader.error());
        }
        while (!reader.close()) {
            turn();
        }
    }

    void append() {
        const std::int64_t base = at_.store->end();
        at_.lead(++term_);
        is_appending_ = true;
        messages_.push_back({.end = at_.source->position(), .term = term_, .base = base});
        for (auto count = at_.draws.below(100); count > 0; --count) {
            const std::size_t length = 1 + at_.draws.below(at_.draws.chance(0.2) ? 8'000 : 400);
            const std::vector<std::byte> message(length, static_cast<std::byte>(length * 7));
            while (!at_.source->offer(message)) {
                turn();
            }
            messages_.push_back({.end = at_.source->position(), .length = length});
            if (at_.draws.chance(0.05) && at_.source->change(members(++generation_))) {
                messages_.push_back({.end = at_.source->position(), .generation = generation_});
            }
            for (auto turns = at_.draws.below(10); turns > 0; --turns) {
                turn();
            }
        }
    }
    /// The leader dies in the middle of a message.
    void append_part() {
        bool is_first = true;
        for (auto parts = at_.draws.below(6); parts > 0; --parts) {
            if (!at_.source->offer_part(1'000, is_first)) {
                return;
            }
            is_first = false;
            turn();
        }
    }
    void end() {
        append_part();
        const std::uint64_t cuts = at_.store->cuts();
        at_.store->stop();
        settle();
        counts_.partial += at_.store->cuts() > cuts ? 1 : 0;
        at_.source.reset();
        drop_behind(at_.store->end());
        REQUIRE(at_.store->end() == (messages_.empty() ? 0 : messages_.back().end));
        REQUIRE(at_.store->durable() == at_.store->end());
        stand_still();
        for (auto turns = at_.draws.below(30); turns > 0; --turns) {
            turn();
        }
    }
    void truncate() {
        std::size_t keep = at_.draws.below(messages_.size() + 1);
        if (at_.draws.chance(0.8)) {
            keep = std::max(keep, messages_.size() - std::min<std::size_t>(messages_.size(), 30));
        }
        const std::int64_t position = keep == 0 ? 0 : messages_[keep - 1].end;
        if (at_.draws.chance(0.2)) {
            at_.turns_left = static_cast<int>(at_.draws.below(100));  // in it, or right behind it
        }
        at_.store->truncate(position);
        durable_ = std::min(durable_, position);
        ++counts_.truncations;
        settle();
        REQUIRE(at_.store->end() == position);
        drop_behind(position);
        stand_still();
    }

    LogRig at_;
    Counts& counts_;
    std::vector<Message> messages_;
    std::int64_t durable_ = 0;
    bool is_appending_ = false;
    raft::LogUpdate told_;
    raft::TermTable terms_;  // as told
    raft::Term term_ = 0;
    std::uint64_t generation_ = 0;
};

}  // namespace

TEST_CASE("cluster log: nothing durable is lost, wherever its process dies") {
    Counts counts;
    for (std::uint64_t seed = 1; seed <= 200; ++seed) {
        CAPTURE(seed);
        Member member(seed, seed % 4 == 0 ? raft::Durability::kMemory : raft::Durability::kQuorum, counts);
        for (int life = 0; life < 6; ++life) {
            CAPTURE(life);
            member.live();
        }
    }
    MESSAGE(counts.torn << " torn, " << counts.truncations << " truncations, " << counts.partial
                        << " ended within a message");
    CHECK(counts.torn > 100);
    CHECK(counts.truncations > 100);
    CHECK(counts.partial > 10);
    CHECK(counts.replays > 10);
}

}  // namespace cluster_log_tests
