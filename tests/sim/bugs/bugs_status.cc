#include "tests/sim/bugs/bugs_status.h"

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
    explicit DirectLine(ClusterHost& host) : MemberLine({}), host_(host), answers_(&layer_of(host)) {}

    Status turn_to(std::int32_t /*member*/) override {
        return fail(ErrorCode::kNotSupported, "it has one member");
    }
    [[nodiscard]] std::string with_reach(std::string advice) const override { return advice; }
    [[nodiscard]] Instant now() const override { return host_.node().clock().now(); }

  private:
    Result<std::vector<std::byte>> ask_with(
        cluster::OperatorVerb verb, std::int32_t member, std::span<const std::byte> /*rest*/) override {
        const auto bytes = answers_.status(host_.member()->operators(), {verb, 1, member}, now());
        return std::vector(bytes.begin(), bytes.end());
    }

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
