/// A sequencer in its steady state: three members with live pages, two replicas and 32 gateways. Each party
/// has a driver of its own.
/// threads: one.  errors: exceptions that end the program.
#pragma once

#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <vector>

#include "perf/instructions/live_page.h"
#include "perf/instructions/sequencer_rig.h"
#include "sequencer/client/gateway/lasting_gateway.h"

namespace fulmar::instructions {

class SteadySite {
  public:
    static constexpr int kReplicas = 2;
    static constexpr int kGateways = 32;
    // The numbers of the parties and their drivers. The members come first.
    static constexpr int kFirstReplica = kMembers;
    static constexpr int kFirstGateway = kFirstReplica + kReplicas;
    static constexpr int kParties = kFirstGateway + kGateways;
    /// So many parties take a turn in every round. The other gateways share one turn.
    static constexpr int kEveryRound = kFirstGateway + 2;

    SteadySite() {
        for (int party = kFirstReplica; party < kFirstGateway; ++party) {
            Client& client = machine_.connect(party);
            replicas_.push_back(
                std::make_unique<Reader>(client, std::make_unique<Follower::Core>(client,
                                                     FollowerOptions{.sequencer = options_at(party),
                                                         .replica = "r" + std::to_string(party),
                                                         .snapshots = "",
                                                         .from_start = true},
                                                     nullptr)));
            replicas_.back()->follower.add("echo", 1, echo_);
        }
        for (int party = kFirstGateway; party < kParties; ++party) {
            gateways_.push_back(std::make_unique<Caller>(machine_.connect(party), party));
        }
        await([this] {
            return std::ranges::all_of(replicas_, [](const auto& each) { return each->follower.is_live(); });
        });
        for (const auto& each : gateways_) {
            each->requester.use(each->client, each->channel);
            await([&each] { return each->requester.has_opened(); });
        }
        for (int id = 0; id < kMembers; ++id) {
            pages_.push_back(std::make_unique<LivePage>(machine_.connect(id), !leads(id)));
        }
    }

    void advance(Duration by) { machine_.clock.advance(by); }
    [[nodiscard]] Instant now() { return machine_.clock.now(); }
    [[nodiscard]] bool leads(int id) { return members_.at(id).leads(); }
    /// Returns how often every page has been refreshed.
    [[nodiscard]] std::size_t views() const {
        return (*std::ranges::min_element(pages_, {}, [](const auto& each) {
            return each->views();
        }))->views();
    }

    /// One turn of a party's thread, with its driver inside.
    void take_turn(int party) {
        const int work = machine_.driver(party).poll_inline(now());
        if (party < kFirstReplica) {
            members_.at(party).poll(work > 0);
        } else if (party < kFirstGateway) {
            replicas_[static_cast<std::size_t>(party - kFirstReplica)]->poll(now());
        } else {
            Caller& caller = *gateways_[static_cast<std::size_t>(party - kFirstGateway)];
            caller.client.poll(now());
            if (caller.requester.has_client()) {
                caller.requester.poll(now());
            }
        }
    }
    /// Polls one of the gateways that share a turn, and one of the pages.
    void poll_others() {
        take_turn(kEveryRound + others_ % (kParties - kEveryRound));
        if (!pages_.empty()) {
            pages_[static_cast<std::size_t>(others_ % kMembers)]->poll(now());
        }
        ++others_;
    }
    void take_round(Duration step) {
        advance(step);
        for (int party = 0; party < kEveryRound; ++party) {
            take_turn(party);
        }
        poll_others();
    }

    /// Passes a request of the next gateway, and all that follows from it. That takes so little time that few
    /// timers end meanwhile.
    void pass_request() {
        static constexpr std::array<std::byte, 288> kMessage{};
        constexpr int kRoundsAfter = 16;
        const int gateway = requests_++ % kGateways;
        bool has_ended = false;
        value_of(gateways_[static_cast<std::size_t>(gateway)]->requester.request(
            kMessage, now() + seconds(1), [&has_ended](const Answer& answer) {
                if (!answer) {
                    throw std::runtime_error(std::string(answer.text()));
                }
                has_ended = true;
            }));
        for (int left = kRoundsAfter; left > 0; left -= has_ended ? 1 : 0) {
            advance(microseconds(2));
            take_turn(kFirstGateway + gateway);
            for (int party = 0; party < kEveryRound; ++party) {
                take_turn(party);
            }
        }
    }

  private:
    /// The first gateway reads the feed, and the others their inboxes.
    struct Caller {
        Caller(Client& own_client, int party)
            : client(own_client),
              channel(options_at(party).channel),
              requester({.sequencer = options_at(party),
                  .name = "gateway-" + std::to_string(party),
                  .application = "echo",
                  .reads = party == kFirstGateway ? Reads::kFeed : Reads::kInbox}) {}

        Client& client;
        std::string channel;
        sequencer::LastingGateway requester;
    };

    template <class Condition>
    void await(Condition&& condition) {
        for (const Instant end = now() + seconds(20); !condition(); take_round(microseconds(100))) {
            if (now() > end) {
                throw std::runtime_error("the sequencer does not start");
            }
        }
    }

    Machine machine_{kParties, 256 * 1024};
    Members members_{machine_, true};
    Echo echo_;
    std::vector<std::unique_ptr<Reader>> replicas_;
    std::vector<std::unique_ptr<Caller>> gateways_;
    std::vector<std::unique_ptr<LivePage>> pages_;
    int others_ = 0;
    int requests_ = 0;
};

}  // namespace fulmar::instructions
