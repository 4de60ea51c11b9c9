#include "apps/fulmar/operator_line.h"

#include <array>
#include <fmt/core.h>
#include <optional>
#include <span>

#include "apps/fulmar/stream_options.h"
#include "base/bytes.h"
#include "fulmar/fragment_assembler.h"
#include "fulmar/sbe/decoder.h"
#include "fulmar/sbe/encoder.h"

namespace fulmar::cli {

Result<OperatorLine> OperatorLine::open(const Common& common, std::string_view verb, double timeout_s) {
    OperatorLine line;
    line.timeout_s_ = timeout_s;
    FULMAR_TRY(client, connect(common, verb));
    line.client_ = std::move(client);
    FULMAR_TRY(
        answers, line.client_->add_subscription(cluster::kOperatorChannel, cluster::kOperatorAnswerStream));
    line.answers_ = std::move(answers);
    FULMAR_TRY(requests,
        line.client_->add_exclusive_publication(cluster::kOperatorChannel, cluster::kOperatorRequestStream));
    line.requests_ = std::move(requests);
    return line;
}

Result<std::vector<std::byte>> OperatorLine::ask(cluster::OperatorVerb verb, std::int32_t member) {
    const std::int64_t correlation_id = client_->next_correlation_id();
    std::array<std::byte, sbe::encoded_length<cluster::OperatorRequest>> request;
    sbe::Encoder<cluster::OperatorRequest>(request)
        .set<"correlationId">(correlation_id)
        .set<"verb">(verb)
        .set<"memberId">(member);
    std::optional<std::vector<std::byte>> answer;
    FragmentAssembler take([&](std::span<const std::byte> message, const Header& /*header*/) {
        // Each answer begins with whose it is.
        constexpr std::size_t kAt = 8;
        if (message.size() >= kAt + 8 && base::load_le<std::int64_t>(message.data(), kAt) == correlation_id) {
            answer.emplace(message.begin(), message.end());
        }
    });
    bool is_asked = false;
    const Instant end = client_->now() + nanoseconds(static_cast<std::int64_t>(timeout_s_ * 1e9));
    while (!answer) {
        is_asked = is_asked || (answers_->is_connected() && requests_->offer(request).is_ok());
        (void)answers_->poll(take, kFragmentLimit);
        if (client_->now() > end || !wait_seconds(kPause_s)) {
            return fail(ErrorCode::kGeneric,
                fmt::format("no member answers in {}: is it the driver directory of a running fulmar-node?",
                    client_->dir()));
        }
    }
    return *std::move(answer);
}

Status OperatorLine::await_term_begun() {
    const Instant end = client_->now() + nanoseconds(static_cast<std::int64_t>(timeout_s_ * 1e9));
    while (client_->now() < end) {
        FULMAR_TRY(answer, ask(cluster::OperatorVerb::kStatus, -1));
        const auto status = sbe::Decoder<cluster::StatusAnswer>::decode(answer);
        if (!status || status->get<"leaderId">() != status->get<"memberId">() ||
            status->get<"isServing">() != 0) {
            break;
        }
    }
    return Done{};
}

}  // namespace fulmar::cli
