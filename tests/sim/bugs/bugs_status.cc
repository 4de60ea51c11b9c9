#include "tests/sim/bugs/bugs_status.h"

#include <algorithm>

#include "apps/watch/service/order_troubles.h"
#include "cluster_member/operators/operator_answers.h"
#include "health/trouble_list.h"
#include "sequencer/leader/control/operator_wire.h"

namespace fulmar::sim {
namespace {

class DirectSource final : public watch::StatusSource {
  public:
    explicit DirectSource(ClusterHost& host) : host_(host), answers_(&layer_of(host)) {}

    watch::CallResult<std::vector<std::byte>> ask(const sequencer::StatusQuestion& question) override {
        const auto bytes = answers_.status(
            host_.member()->operators(), sequencer::encode_question(question), host_.node().clock().now());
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
    DirectSource line(host);
    FULMAR_TRY(order, watch::view_order(line));
    FULMAR_TRY(member, line.status());
    order.retention.is_active = true;  // The member lists its alarms too.
    health::Troubles troubles =
        watch::order_troubles(order, health::decode_troubles(member->data<"troubles">()));
    std::ranges::stable_sort(troubles, std::greater(), &health::Trouble::severity);
    return troubles;
}

}  // namespace fulmar::sim
