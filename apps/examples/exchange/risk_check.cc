#include "risk_check.h"

#include "fulmar/sbe/decoder.h"
#include "reports.h"

namespace exchange {

void RiskCheck::on_message(const fulmar::Sequenced& message, fulmar::Turn& turn) {
    if (const auto order = sbe::Decoder<NewOrder>::decode(message.bytes)) {
        const std::int64_t position =
            positions_.position(order->get<"account">(), order->get<"instrument">());
        if (publishes_ && position != 0) {
            publish_position(turn, order->get<"account">(), order->get<"instrument">(), position);
        }
        if ((order->get<"side">() == Side::kBuy ? position : -position) + order->get<"quantity">() > limit_) {
            return report_rejected(turn, RejectReason::kPositionLimit);
        }
    }
    pass(message);
}

}  // namespace exchange
