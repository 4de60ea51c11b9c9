/// A Requester in a simulated world. Its timeouts are often shorter than a change of leader, and it pauses
/// until the cluster declares it gone.
/// threads: one.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "base/prng.h"
#include "sequencer/client/gateway/lasting_gateway.h"
#include "tests/sim/request_ledger.h"
#include "tests/sim/sim_process.h"

namespace fulmar::sim {

class RequesterLife final : public SimProcess::Life {
  public:
    struct Options {
        RequesterOptions requester;
        Duration interval{};  ///< between two bursts of requests
        std::function<bool()> is_paused;
    };

    RequesterLife(Client& client, Options options, std::uint64_t seed, RequestLedger& ledger)
        : options_(std::move(options)), ledger_(ledger), draws_(seed, 83), gateway_(options_.requester) {
        gateway_.use(client, options_.requester.sequencer.channel);
    }

    int poll(Instant now) override {
        if (gateway_.has_opened() && now >= next_ && !(is_stopping_ && (is_served_ || made_ > ended_))) {
            next_ = now + options_.interval;
            for (std::int64_t left = !is_stopping_ && draws_.chance(0.2) ? draws_.between(2, 8) : 1; left > 0;
                 --left) {
                ask(now +
                    options_.interval * (is_stopping_ || draws_.chance(0.7) ? 200 : draws_.between(0, 5)));
            }
        }
        // A pause thus begins with requests at every stage, and ends with some whose time is up.
        if (options_.is_paused()) {
            next_ = std::max(next_, now + options_.interval);
            return 0;
        }
        const int work = gateway_.poll(now);
        if (made_ - ended_ != gateway_.open_requests() || (gateway_.error() && made_ != ended_)) {
            ledger_.on_lost();
        }
        return work;
    }
    [[nodiscard]] std::string end() const override {
        return gateway_.error() ? gateway_.error()->message : "";
    }
    /// It goes on with one request at a time, until one is answered.
    void stop() override { is_stopping_ = true; }

    [[nodiscard]] bool has_opened() const { return gateway_.has_opened(); }
    /// Says what it still waits for, or is empty.
    [[nodiscard]] std::string missing() const {
        return !gateway_.has_opened() ? "it is not open: " + gateway_.why_closed()
               : made_ != ended_      ? std::to_string(made_ - ended_) + " of its requests have not ended"
               : !is_served_          ? "it gets no answer any more"
                                      : "";
    }

  private:
    void ask(Instant deadline) {
        const auto on_end = [this, id = ledger_.next(), is_last = is_stopping_](const Answer& answer) {
            ++ended_;
            is_served_ = is_served_ || (is_last && answer);
            ledger_.on_end(id, answer, cuts_);
        };
        made_ += gateway_.request(ledger_.add(draws_.below(100)), deadline, on_end) ? 1 : 0;
    }

    const Options options_;
    RequestLedger& ledger_;
    const int cuts_ = ledger_.cuts();
    base::Prng draws_;
    sequencer::LastingGateway gateway_;
    Instant next_;
    std::size_t made_ = 0;
    std::size_t ended_ = 0;
    bool is_stopping_ = false;
    bool is_served_ = false;  // since stop()
};

}  // namespace fulmar::sim
