/// Asks a member what the live page asks, as often as a page that is being read. The metrics come from the
/// counters, which another thread reads, so they cost the member nothing.
/// threads: one.  errors: exceptions that end the program.
#pragma once

#include <array>
#include <cstddef>

#include "operator_client/calls.h"
#include "operator_client/local_connection.h"
#include "perf/instructions/machine.h"

namespace fulmar::instructions {

class LivePage {
  public:
    /// `client` is on the member's driver. A follower's page asks for the leader's view.
    LivePage(Client& client, bool is_of_follower)
        : client_(client),
          connection_(client,
              {value_of(client.add_subscription(cluster::kOperatorChannel, cluster::kOperatorAnswerStream)),
                  value_of(client.add_exclusive_publication(
                      cluster::kOperatorChannel, cluster::kOperatorRequestStream))},
              {}, seconds(5)),
          is_of_follower_(is_of_follower) {}

    void poll(Instant now) {
        client_.poll(now);
        if (is_waiting_) {
            is_waiting_ = !value_of(connection_.poll(now));
            answers_ += is_waiting_ ? 0 : 1;
        } else if (now >= refresh_at_) {
            const std::size_t next = answers_ % kTopics.size();
            connection_.begin(operator_client::request_for(
                {.topic = kTopics[next], .is_for_leader = is_of_follower_ && next > 0}));
            is_waiting_ = true;
            refresh_at_ = next + 1 == kTopics.size() ? now + kRefreshPause : now;
        }
    }
    [[nodiscard]] std::size_t views() const { return answers_ / kTopics.size(); }

  private:
    using Topic = sequencer::StatusTopic;
    static constexpr std::array kTopics{Topic::kMember, Topic::kMember, Topic::kMembers, Topic::kZones,
        Topic::kSources, Topic::kRetention, Topic::kStandbys, Topic::kCanaries, Topic::kUnchecked,
        Topic::kVersions, Topic::kPlacements, Topic::kLatency};
    static constexpr Duration kRefreshPause = seconds(1);

    Client& client_;
    operator_client::LocalConnection connection_;
    const bool is_of_follower_;
    bool is_waiting_ = false;
    std::size_t answers_ = 0;
    Instant refresh_at_;
};

}  // namespace fulmar::instructions
