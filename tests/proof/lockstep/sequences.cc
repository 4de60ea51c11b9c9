// Plays the written sequences of raft/sequences.m against raft::Node. check.py builds and runs it.
//
// The model leads, and each of its inputs goes to a real node too. An entry has one byte. The sequences skip
// timers by calling what these would call, for which this is compiled with -fno-access-control.
#include <array>
#include <cstdio>
#include <memory>
#include <optional>
#include <set>
#include <tuple>

#include "tests/proof/lockstep/dictionary.h"
#include "tests/sim/plants.h"

namespace fulmar::proof {
namespace {

class SequencePlayer final : public Model {
  public:
    void mirror(Input input, Id i) override {
        Node& n = node.data[i - 1];
        learn_entries();
        if (input == Started) {
            start(n);
        }
        raft::Node& real = *nodes_[i - 1];
        raft::Ready ready;
        // No member has heard its leader recently.
        now_ = now_ + seconds(1);
        switch (input) {
            case Started: break;
            case Stored: real.on_state_durable(real.state_given_ = real.state_number_); break;
            case Collected: real.ready(ready); break;
            case Recorded: record(n, real); break;
            case Stopped: real.on_stopped(n.log.length); break;
            case Cut: real.on_truncated(); break;
            case Took: real.step(sent_as(taken, i), now_); break;
            case Resigned: real.step_down(); break;
            case Campaigned: real.ask_for_votes(false, true, now_); break;
            case Beat: real.send_heartbeats(); break;
            case WasAsked: real.read(0, stream.data[n.state.term].length); break;
        }
        real.has_news_ = true;
        post_all(input == Collected ? ready.messages : std::exchange(real.messages_, {}), real);
        compare(n, real, input == Collected ? ready.order : real.order_);
    }

  private:
    static raft::DiskId disk_of(int number) { return {static_cast<std::uint64_t>(number), 0}; }
    static auto content(const Message& m) {
        return std::tuple(m.kind, m.sender, m.disk, m.term, m.is_pre, m.is_transfer, m.is_granted, m.log.term,
            m.log.length, m.position, m.pledged, m.round);
    }

    void learn_entries() {
        for (int term = 1; term <= TERMS; ++term) {
            words_.ends(term).clear();
            for (int end = stream.data[term].base.length + 1; end <= stream.data[term].length; ++end) {
                words_.ends(term).push_back(end);
            }
        }
    }

    /// Returns the terms of the member's log that begin at `from` or later.
    std::vector<raft::TermEntry> terms_of(const Node& n, std::int64_t from) {
        std::vector<raft::TermEntry> terms;
        for (int t = n.log.term; t > 0 && stream.data[t].base.length >= from; t = stream.data[t].base.term) {
            terms.insert(terms.begin(), {t, stream.data[t].base.length});
        }
        return terms;
    }

    raft::MembershipEntry membership_of(const Node& n) {
        const Change& last = change.data[n.members];
        raft::MembershipEntry entry{last.entry.length, {}};
        for (int id = 0; id < MEMBERS; ++id) {
            if (const Seat seat = last.seat.data[id]; seat.kind != Absent) {
                entry.membership.members.push_back({id, disk_of(seat.disk), seat.kind == Voter});
            }
        }
        return entry;
    }

    void start(const Node& n) {
        raft::LogFacts log{
            .terms = raft::TermTable(), .memberships = {membership_of(n)}, .end = n.log.length};
        for (const raft::TermEntry& term : terms_of(n, 0)) {
            log.terms.add(term);
        }
        const raft::Options options{n.id - 1, disk_of(n.disk), static_cast<raft::Durability>(durability)};
        same("disk", words_.disk(options.id, options.disk), n.disk);
        nodes_[options.id].emplace(options, raft::State{n.kept.term, n.kept.vote - 1}, log, now_.ns, now_);
        if (followers_commit) {
            nodes_[options.id]->allow_follower_commit();
        }
    }

    void record(const Node& n, raft::Node& real) {
        const raft::MembershipEntry last = membership_of(n);
        real.on_log({n.log.length, n.durable, terms_of(n, real.log_end()),
            std::span(&last, last.position > real.log_end() ? 1 : 0)});
    }

    /// The model keeps only the last message of each kind, so only that one is compared here.
    void post_all(const std::vector<raft::Message>& messages, const raft::Node& real) {
        std::set<std::pair<int, Kind>> seen;
        for (auto message = messages.rbegin(); message != messages.rend(); ++message) {
            const Message m = words_.message(*message);
            const bool is_for_all = m.kind == VoteRequest || m.kind == Heartbeat;
            const Message& modelled =
                post.data[message->from].data[is_for_all ? EVERYBODY : m.receiver].data[m.kind];
            if (seen.emplace(m.receiver, m.kind).second) {
                same("the count of such messages", true, content(m) == content(modelled));
                same("message.waits", message->after.state > real.state_durable_, modelled.waits);
            }
        }
        for (const raft::Message& message : messages) {
            sent_.emplace_back(words_.message(message), message);
        }
    }

    const raft::Message& sent_as(const Message& m, Id receiver) {
        const auto found = std::find_if(sent_.rbegin(), sent_.rend(), [&](const auto& each) {
            return each.first.receiver == receiver && content(each.first) == content(m);
        });
        same("the count of such messages", found != sent_.rend(), true);
        return found->second;
    }

    static void compare(const Node& n, const raft::Node& real, const std::optional<raft::Order>& order) {
        same("term", real.term(), n.state.term);
        same("vote", real.state().voted_for + 1, n.state.vote);
        same("role", real.role(), n.role);
        same("leader", real.leader() + 1, n.leader);
        same("log_end", real.log_end(), n.log.length);
        same("commit", real.commit(), n.commit);
        same("log state", real.log_, n.log_state);
        same("order", order ? static_cast<int>(order->kind) + 1 : 0, n.order);
        same("owes_tail", real.owes_tail(), n.owes_tail);
        same("reads", real.reads_.size(), n.read_count);
        for (int read = 0; read < n.read_count; ++read) {
            same("a read's position", real.reads_[read].position, n.reads.data[read + 1].position);
        }
    }

    Dictionary words_{*this};
    std::array<std::optional<raft::Node>, MEMBERS> nodes_;
    std::vector<std::pair<Message, raft::Message>> sent_;
    Instant now_{};
};

/// Returns the first objection, or an empty string.
std::string play_all() {
    std::string first;
    using Parameters = std::initializer_list<std::pair<const char*, int>>;
    Model::for_each_rule([&](int, const char* name, Parameters, auto /*guard*/, auto play) {
        try {
            if (first.empty()) {
                const auto player = std::make_unique<SequencePlayer>();
                player->startstate_start();
                play(*player);
            }
        } catch (const Objection& objection) {
            first = '"' + std::string(name) + "\": " + objection.what;
        }
    });
    return first;
}

}  // namespace
}  // namespace fulmar::proof

int main() {
    const std::string difference = fulmar::proof::play_all();
    std::puts(difference.empty() ? "raft::Node takes the same steps" : difference.c_str());
    bool holds = difference.empty();
    for (const fulmar::sim::PlantRow& row : fulmar::sim::plants("raft")) {
        fulmar::base::planted_bug = row.plant;
        const std::string objection = fulmar::proof::play_all();
        std::printf(
            "%s: %s\n", std::string(row.name).c_str(), objection.empty() ? "NOT FOUND" : objection.c_str());
        holds = holds && !objection.empty();
    }
    return holds ? 0 : 1;
}
