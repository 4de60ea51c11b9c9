/// Offers numbered requests at a steady pace, as Aeron's clients do, and connects again when it must. Now and
/// then it sends an empty one, which the service answers by closing the session.
/// threads: its client's.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "fulmar/cluster_client.h"
#include "tests/container/packing.h"

namespace fulmar::container {

class Caller {
  public:
    Caller(Client& client, ClusterClientOptions options, Duration interval)
        : client_(client), options_(std::move(options)), interval_(interval) {
        options_.on_error = [this](const ClusterError& error) {
            long_end = error.message.contains("TOO_LONG") ? error.message : long_end;
            was_too_slow = was_too_slow || error.message.find("read faster") != std::string::npos;
        };
        options_.on_message = [this](const ClusterEgress& answer) {
            if (answer.bytes.empty()) {
                ++farewells;
                return;
            }
            const std::int64_t number = at(answer.bytes, 0);
            if (number == 0) {
                ++of_burst;
                return;
            }
            is_sound = is_sound && std::exchange(answered_last_, number) < number &&
                       answer.bytes.size() == length_of(number);
            ++answered;
        };
    }

    int poll(Instant now) {
        if (now < poll_at_) {
            return 0;
        }
        poll_at_ = now + pause;
        if (session_ == nullptr || !session_->is_open()) {
            connect();
            return 0;
        }
        if (now >= send_at_ && is_sending) {
            send_at_ = now + interval_;
            Message request;
            put(request, ++sent_);
            request.resize(length_of(sent_));
            (void)session_->offer(request);
        }
        return session_->poll(now);
    }

    /// Makes the next request an empty one. Returns the session that it will close.
    std::int64_t say_farewell() {
        sent_ += kFarewellEach - 1 - sent_ % kFarewellEach;
        return session_ != nullptr ? session_->cluster_session_id() : 0;
    }

    bool is_sending = true;
    bool is_sound = true;  ///< The answers were in order, and had their lengths.
    std::int64_t answered = 0;
    std::int64_t farewells = 0;
    int of_burst = 0;
    Duration pause;  ///< between two polls
    bool was_too_slow = false;
    std::string long_end;  ///< why a session has ended at an answer that was too long

  private:
    static constexpr std::int64_t kFarewellEach = 211;

    static std::size_t length_of(std::int64_t number) {
        return number % kFarewellEach == 0
                   ? 0
                   : 8 + static_cast<std::size_t>(number * 37 % (number % 7 == 0 ? 4000 : 100));
    }

    void connect() {
        session_.reset();
        if (connecting_ == nullptr) {
            connecting_ = ClusterClient::async_connect(client_, options_).value();
        }
        if (auto made = connecting_->poll(); !made || *made != nullptr) {
            session_ = made ? *std::move(made) : nullptr;
            connecting_.reset();
        }
    }

    Client& client_;
    ClusterClientOptions options_;
    const Duration interval_;
    std::unique_ptr<AsyncClusterConnect> connecting_;
    std::unique_ptr<ClusterClient> session_;
    Instant send_at_;
    Instant poll_at_;
    std::int64_t sent_ = 0;
    std::int64_t answered_last_ = 0;
};

}  // namespace fulmar::container
