/// A stand-in for IpcAuthenticator.java. The credentials say what it does:
///   `alice`    gets a challenge, then another for the response `more`, and is accepted for `proof`
///   `admin`    is accepted, after answers that are malformed or for nobody
///   `slow`     is like `alice`, but its challenge comes when the client has asked again
///   `long`     is accepted with too long a principal
///   `silent`   gets no answer, and all others are rejected
/// threads: its client's.
#pragma once

#include <string>

#include "client/requested.h"
#include "tests/container/packing.h"

namespace fulmar::container {

class Authenticator {
  public:
    explicit Authenticator(Client& client) : client_(client) {}

    int poll() {
        if (!questions_.await(client_, "aeron:ipc", 7184).value() ||
            !answers_.await(client_, "aeron:ipc?term-length=1m", 7185).value()) {
            return 0;
        }
        if (client_.now() >= alive_at_) {
            alive_at_ = client_.now() + milliseconds(250);
            answer(0, kAlive);
        }
        return questions_->poll([this](View question, const Header& /*header*/) { decide(question); }, 16);
    }

  private:
    enum Verdict : std::int32_t { kAlive, kAccept, kChallenge, kReject, kUnknown };

    void decide(View question) {
        const std::int64_t id = at(question, 8);
        const bool is_response = at<std::int32_t>(question, 16) == 1;
        const std::string shown(reinterpret_cast<const char*>(question.data()) + 20, question.size() - 20);
        if (shown == (is_response ? "more" : "alice")) {
            answer(id, kChallenge, is_response ? "second" : "first");
        } else if (shown == "slow") {
            answer(std::exchange(slow_, id), kChallenge, "late");
        } else if (is_response && shown == "proof") {
            answer(id, kAccept, "alice:trader");
        } else if (shown == "admin") {
            answer(id, kUnknown);
            answer(id + 1'000'000, kAccept, "nobody");
            answer(id, kAccept, "admin");
        } else if (shown == "long") {
            answer(id, kAccept, std::string(4097, 'x'));
        } else if (shown != "silent") {
            answer(id, kReject);
            answer(id, kAccept, "too late");
        }
    }

    void answer(std::int64_t id, std::int32_t verdict, std::string_view text = {}) {
        (void)answers_->offer(
            with_bytes(message_of<7183, 1>(10, id, verdict), std::as_bytes(std::span(text))));
    }

    Client& client_;
    client::Requested<Subscription> questions_;
    client::Requested<ExclusivePublication> answers_;
    Instant alive_at_;
    std::int64_t slow_ = 0;
};

}  // namespace fulmar::container
