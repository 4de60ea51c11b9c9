#include "cluster_bridge/answer_relay.h"

#include <algorithm>
#include <string>

#include "cluster_bridge/container_watch.h"
#include "cluster_member/client_sessions.h"
#include "config/protocol_limits.h"

namespace fulmar::bridge {
namespace {

constexpr Duration kLongHold = seconds(5);
constexpr std::int32_t kAnswerWindowMin = 256 * 1024;
constexpr std::int32_t kAnswersPerTerm = 8;
/// By default the service waits for a client that reads so many bytes a second.
constexpr std::int64_t kSlowestOfSeveral = 8 << 20;
constexpr std::int64_t kSlowestAlone = 1'000'000;

}  // namespace

/// The container shares this stream. Otherwise it would make a new one whenever it has had no session. Many
/// services give up at back pressure, which a sparse stream has early. A claim beyond the MTU, or an answer
/// beyond an eighth of the term, would throw on the leader alone.
Result<bool> AnswerRelay::open() {
    Client& client = member_.client;
    if (request_ < 0) {
        const std::int32_t term_length = options_.answer_max * kAnswersPerTerm;
        const std::int32_t window =
            std::clamp(member_.options.log_term_length / 2, kAnswerWindowMin, term_length / 2);
        const std::string channel = "aeron:ipc?sparse=false|mtu=" + std::to_string(config::kMtuMax) +
                                    "|term-length=" + std::to_string(term_length) +
                                    "|pub-wnd=" + std::to_string(window);
        FULMAR_TRY(id, client.async_add_publication(channel, kAnswerStream));
        request_ = id;
    } else if (stream_ == nullptr) {
        FULMAR_TRY(stream, client.find_publication(request_));
        stream_ = std::move(stream);
    }
    FULMAR_TRY(is_open, inlet_.open(client, kAnswerStream));
    return is_open && stream_ != nullptr;
}

int AnswerRelay::poll(Instant now, bool is_early) {
    is_early_ = is_early;
    now_ = now;
    holds_since_ = is_holding() ? holds_since_ : now;
    const int fragments = inlet_.poll();
    awaited_ = inlet_.is_read() ? 0 : awaited_;
    return fragments;
}

cluster::SessionId AnswerRelay::awaited_session(Instant now) const {
    return now - holds_since_ >= kLongHold ? awaited_ : 0;
}

bool AnswerRelay::take(Bytes answer) {
    using cluster::SessionMessageHeader;
    const auto header = sbe::Decoder<SessionMessageHeader>::decode(answer);
    if (!header) {
        report_malformed(member_, kAnswerStream);
        return true;
    }
    const auto fill = [&](sbe::Encoder<SessionMessageHeader>& to) {
        to.set<"leadershipTermId">(member_.leadership.term)
            .set<"clusterSessionId">(header->get<"clusterSessionId">())
            .set<"timestamp">(header->get<"timestamp">());
    };
    const auto* const session = member_.sessions.find(header->get<"clusterSessionId">());
    // A session that the service has closed has no detail, and still gets its last answers.
    if (!member_.leadership.is_ours || session == nullptr || !session->detail.empty()) {
        return true;
    }
    const std::int64_t rate =
        options_.slowest_client.value_or(member_.sessions.size() > 1 ? kSlowestOfSeveral : kSlowestAlone);
    if (session->egress->deserves_wait(answer.size(), rate, now_)) {
        awaited_ = session->id;
        return false;
    }
    member_.sessions.post<SessionMessageHeader>(session->id, fill, answer.subspan(header->encoded_length()));
    return true;
}

}  // namespace fulmar::bridge
