/// Builds the RetentionView that operators see, and raises the alarms about retention.
/// threads: the member's thread.
#pragma once

#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <tuple>

#include "sequencer/retention/release.h"
#include "sequencer/retention/snapshot_asks.h"

namespace fulmar::sequencer {

struct ViewFacts {
    std::span<const Claim> claims;
    const ReleasePlan& plan;
    const SnapshotAsks& asks;
    Place oldest;
    Place recent;  ///< `retention` asks for the log from here on, or for more if this is `oldest`.
    bool is_retention_set = false;
    std::string_view members{};  ///< the members' addresses, in the form that `--members` takes
    const health::Troubles& of_snapshots;
};
[[nodiscard]] RetentionView describe_retention(const RetentionInputs& inputs, const ViewFacts& facts);

/// Prints each alarm once. An alarm that ends and soon returns is not printed again.
class AlarmPrinter {
  public:
    void print_new(std::span<const RetentionAlarm> alarms, Instant now,
        const std::function<void(const std::string&)>& print);

  private:
    std::map<std::tuple<RetentionAlarmKind, std::string, bool>, Instant> raised_at_;
};

}  // namespace fulmar::sequencer
