/// Lets a program on the member's driver decide who gets a session (lib/decisions/0169). Both streams are on
/// `aeron:ipc`. apps/manual/IpcAuthenticator.java is that program.
/// threads: the member's.
#pragma once

#include <map>

#include "cluster_bridge/inlet.h"
#include "cluster_member/layer.h"
#include "cluster_member/outside_authenticator.h"

namespace fulmar::bridge {

inline constexpr std::int32_t kLoginQuestionStream = 7184;
inline constexpr std::int32_t kLoginAnswerStream = 7185;

/// The credentials follow.  isResponse: 1 if they answer a challenge.
struct LoginQuestion : sbe::Message<cluster::BridgeSchema, "LoginQuestion", 9,
                           sbe::Field<"id", 1, std::int64_t>, sbe::Field<"isResponse", 2, std::int32_t>> {};

/// The principal or the challenge follows.  verdict: a LoginVerdict.
struct LoginAnswer : sbe::Message<cluster::BridgeSchema, "LoginAnswer", 10, sbe::Field<"id", 1, std::int64_t>,
                         sbe::Field<"verdict", 2, std::int32_t>> {};
/// The program sends kAlive several times a second, with any id.
enum class LoginVerdict : std::int32_t { kAlive = 0, kAccept = 1, kChallenge = 2, kReject = 3 };

class LoginRelay final : public cluster::OutsideAuthenticator {
  public:
    LoginRelay(Client& client, const cluster::MemberOptions& options) : client_(client), options_(options) {}

    /// Returns the work done.  errors: the driver refuses a stream.
    [[nodiscard]] Result<int> poll(Instant now);
    [[nodiscard]] bool is_absent() const { return questions_ == nullptr || !questions_->is_connected(); }
    /// The program is absent or hangs, or it has lately left a login undecided and has decided none since.
    [[nodiscard]] bool is_silent() const {
        return now_ >= alive_until_ || (now_ < unanswered_until_ && !has_decided_);
    }
    [[nodiscard]] bool has_been_late() const { return now_ < unanswered_until_ || now_ < dropped_until_; }

    std::int64_t next_id() override { return client_.next_correlation_id(); }
    bool ask(std::int64_t id, bool is_response, Bytes credentials) override;
    std::optional<archive::Authenticator::Decision> take(std::int64_t id) override;
    [[nodiscard]] std::size_t backlog() const override;
    void on_unanswered() override {
        unanswered_until_ = now_ + kUnansweredShownFor;
        has_decided_ = now_ - decided_at_ < seconds(1);
    }
    void on_dropped() override { dropped_until_ = now_ + kUnansweredShownFor; }

  private:
    static constexpr Duration kUnansweredShownFor = seconds(30);

    struct Open {
        Instant asked_at;
        std::optional<archive::Authenticator::Decision> answer{};
    };

    bool on_answer(Bytes message);
    void report(const char* line) const;

    Client& client_;
    const cluster::MemberOptions& options_;
    client::Requested<ExclusivePublication> questions_;
    Inlet answers_{[this](Bytes message) { return on_answer(message); }};
    std::map<std::int64_t, Open> open_;  // by id, so the oldest login comes first
    Instant now_;
    Instant alive_until_;
    Instant unanswered_until_;
    Instant dropped_until_;
    Instant decided_at_;
    bool has_decided_ = false;  // since shortly before the last login that was left undecided
};

}  // namespace fulmar::bridge
