#include "tests/sim/bugs_status.h"

#include <algorithm>

#include "apps/fulmar/sequencer/order_troubles.h"
#include "cluster_member/operators/operator_answers.h"
#include "health/trouble_list.h"

/// The tool waits only to measure a rate.
bool fulmar::cli::wait_seconds(double /*seconds*/) {
    return true;
}

namespace fulmar::sim {
namespace {

class DirectLine final : public cli::MemberLine {
  public:
    explicit DirectLine(ClusterHost& host) : host_(host), answers_(&layer_of(host)) {}

    Result<std::vector<std::byte>> ask(cluster::OperatorVerb verb, std::int32_t member) override {
        const auto bytes =
            answers_.status(host_.member()->operators(), {verb, 1, member}, host_.node().clock().now());
        return std::vector(bytes.begin(), bytes.end());
    }

  private:
    ClusterHost& host_;
    cluster::OperatorAnswers answers_;
};

}  // namespace

cluster::Layer& layer_of(ClusterHost& host) {
    return const_cast<cluster::Layer&>(*host.member()->layer());
}

Result<health::Troubles> read_troubles(ClusterHost& host) {
    DirectLine line(host);
    FULMAR_TRY(order, cli::view_order(line));
    FULMAR_TRY(member, line.status());
    order.retention.is_active = true;  // The member lists its alarms too.
    health::Troubles troubles =
        cli::order_troubles(order, health::decode_troubles(member->data<"troubles">()));
    std::ranges::stable_sort(troubles, std::greater(), &health::Trouble::severity);
    return troubles;
}

}  // namespace fulmar::sim
