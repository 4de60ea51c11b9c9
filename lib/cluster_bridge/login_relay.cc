#include "cluster_bridge/login_relay.h"

#include <algorithm>
#include <array>

#include "client/offer_again.h"
#include "cluster_bridge/records.h"
#include "cluster_member/options.h"

namespace fulmar::bridge {
namespace {

using Decision = archive::Authenticator::Decision;

constexpr Duration kSilentAfter = seconds(3);
/// No client waits so long.
constexpr Duration kLoginForgottenAfter = seconds(10);
/// Aeron has this limit for a principal too.
constexpr std::size_t kLoginAnswerMax = 4096;

}  // namespace

Result<int> LoginRelay::poll(Instant now) {
    now_ = now;
    FULMAR_TRY(has_questions, questions_.await(client_, "aeron:ipc?term-length=1m", kLoginQuestionStream));
    FULMAR_TRY(has_answers, answers_.open(client_, kLoginAnswerStream));
    while (!open_.empty() && now - open_.begin()->second.asked_at > kLoginForgottenAfter) {
        open_.erase(open_.begin());
    }
    return has_questions && has_answers ? answers_.poll() : 0;
}

bool LoginRelay::ask(std::int64_t id, bool is_response, Bytes credentials) {
    if (questions_ == nullptr) {
        return false;
    }
    const auto head = encoded<LoginQuestion>(
        [&](sbe::Encoder<LoginQuestion>& to) { to.set<"id">(id).set<"isResponse">(is_response ? 1 : 0); });
    if (std::ssize(head) + std::ssize(credentials) > questions_->max_message_length()) {
        report("rejected a client whose credentials have 128 KiB or more: let it send less");
        open_[id] = {now_, Decision{}};
        return true;
    }
    const std::array<Bytes, 2> pieces{head, credentials};
    if (!client::offer_again([&] { return questions_->offer(pieces); }).is_ok()) {
        return false;
    }
    open_[id] = {now_};
    return true;
}

std::optional<Decision> LoginRelay::take(std::int64_t id) {
    const auto found = open_.find(id);
    if (found == open_.end() || !found->second.answer) {
        return std::nullopt;
    }
    return std::move(open_.extract(found).mapped().answer);
}

std::size_t LoginRelay::backlog() const {
    return static_cast<std::size_t>(
        std::ranges::count_if(open_, [](const auto& each) { return !each.second.answer; }));
}

/// An answer for a login that has ended is no error, since its client may have given up.
bool LoginRelay::on_answer(Bytes message) {
    const auto answer = sbe::Decoder<LoginAnswer>::decode(message);
    const auto verdict = static_cast<LoginVerdict>(answer ? answer->get<"verdict">() : -1);
    if (verdict < LoginVerdict::kAlive || verdict > LoginVerdict::kReject) {
        report(
            "ignored a malformed message on the IPC stream 7185: only the authenticator may publish there");
        return true;
    }
    alive_until_ = now_ + kSilentAfter;
    const auto found = open_.find(answer->get<"id">());
    if (verdict == LoginVerdict::kAlive || found == open_.end() || found->second.answer) {
        return true;
    }
    decided_at_ = now_;
    has_decided_ = true;
    Decision& decision = found->second.answer.emplace();
    if (const Bytes bytes = message.subspan(answer->encoded_length()); bytes.size() > kLoginAnswerMax) {
        report(
            "rejected a client, since its principal or challenge has more than 4096 bytes: let the authenticator send less");
    } else if (verdict != LoginVerdict::kReject) {
        decision = {verdict == LoginVerdict::kAccept ? Decision::Kind::kAccept : Decision::Kind::kChallenge,
            {bytes.begin(), bytes.end()}};
    }
    return true;
}

void LoginRelay::report(const char* line) const {
    if (options_.on_error) {
        options_.on_error({ErrorCode::kGeneric, line});
    }
}

}  // namespace fulmar::bridge
