/// Opens a session with an archive or a cluster, without blocking.
///
/// The connector checks the client's name, takes steps for as long as none has to wait, keeps the deadline,
/// and repeats the first error for ever. The protocol's own steps are in a `Handshake` class, which has:
///
/// - the types `Options`, `Opened` and `Failure`, and a function `create(client, options)`;
/// - `advance(now)`, which takes one step and returns false if that step has to wait;
/// - `is_done()`, and `finish()`, which then hands out the session;
/// - `receive_at(endpoint)`, which changes the endpoint for replies before the first step;
/// - `step()`, which names what it waits for, and `timeout_error(text)`, which adds advice to that text.
///
/// threads: the client's.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client/heartbeat.h"
#include "client/shortage_state.h"
#include "config/channel_uri.h"
#include "connecting/endpoint_search.h"
#include "connecting/links.h"
#include "fulmar/client.h"
#include "fulmar/credentials.h"

namespace fulmar::connecting {

/// What a connect request says about the client that sends it.
struct Introduction {
    Introduction(const std::string& client_name, const CredentialsSupplier& supplier)
        : info("name=" + client_name + " " + client::version_text()),
          credentials(supplier.initial ? supplier.initial() : std::vector<std::byte>()) {}

    std::string info;
    std::vector<std::byte> credentials;
};

/// Parses a channel of a session.
/// errors: kInvalidChannel; the message begins with the name of the option.
[[nodiscard]] inline Result<config::ChannelUri> session_channel(
    const std::string& option, const std::string& channel) {
    auto parsed = config::ChannelUri::parse(channel);
    if (!parsed || parsed->is_spy()) {
        return fail(ErrorCode::kInvalidChannel,
            option + ": " + (parsed ? "it cannot be a spy" : parsed.error().message));
    }
    return parsed;
}

template <class Handshake>
class Connector {
  public:
    using Failure = typename Handshake::Failure;
    using Opened = std::unique_ptr<typename Handshake::Opened>;

    /// search: chooses the endpoint for replies. The one in the options stays if there is no search, if it
    /// fails, or if it takes more than half of the timeout.
    /// errors: an option is invalid.
    static Result<std::unique_ptr<Connector>, Failure> create(Client& client,
        typename Handshake::Options options, std::unique_ptr<EndpointSearch> search = nullptr) {
        constexpr std::size_t kLongestName = 100;
        if (options.client_name.size() > kLongestName) {
            return Unexpected{Failure(Error{ErrorCode::kGeneric,
                "client_name has " + std::to_string(options.client_name.size()) + " characters, at most " +
                    std::to_string(kLongestName) + " are allowed"})};
        }
        const Duration timeout = options.message_timeout;
        FULMAR_TRY(handshake, Handshake::create(client, std::move(options)));
        return std::make_unique<Connector>(client, timeout, std::move(handshake), std::move(search));
    }
    Connector(Client& client, Duration timeout, std::unique_ptr<Handshake> handshake,
        std::unique_ptr<EndpointSearch> search)
        : client_(client),
          timeout_(timeout),
          deadline_(client.now() + timeout),
          handshake_(std::move(handshake)),
          search_(std::move(search)) {}

    /// Returns the session once the server has accepted it, and null until then. Every later call fails.
    Result<Opened, Failure> poll() {
        if (ended_) {
            return Unexpected{*ended_};
        }
        auto session = take_steps();
        if (!session) {
            ended_ = session.error();
        } else if (*session != nullptr) {
            ended_ = Failure(Error{ErrorCode::kGeneric, "connect: the session was handed out before"});
        }
        return session;
    }
    /// Names what the connector waits for.
    [[nodiscard]] std::string_view step() const { return handshake_->step(); }
    [[nodiscard]] Client& client() const { return client_; }

  private:
    /// Returns false while the search goes on. Its error is dropped, because the handshake then fails too,
    /// and says which server it could not reach.
    bool finish_search(Instant now) {
        const auto found = search_->poll();
        if (found && *found) {
            handshake_->receive_at(**found);
        } else if (found && now < deadline_ - timeout_ / 2) {
            return false;
        }
        search_.reset();
        return true;
    }

    Result<Opened, Failure> take_steps() {
        const Instant now = client_.now();
        if (search_ != nullptr && !finish_search(now)) {
            return Opened();
        }
        for (;;) {
            FULMAR_TRY(has_advanced, handshake_->advance(now));
            if (handshake_->is_done()) {
                return handshake_->finish();
            }
            if (!has_advanced) {
                break;
            }
        }
        if (now >= deadline_) {
            const std::string waited = "connect: waited " + std::to_string(timeout_.ns / 1'000'000) +
                                       " ms for " + std::string(step());
            Failure failure = handshake_->timeout_error(waited);
            // The handshake's advice is about the server, and would mislead.
            const std::string lack = client::own_lack_of_space(client_.counters());
            failure.message =
                lack.empty() ? failure.message + refusal_during(client_, timeout_) : waited + ", but " + lack;
            return Unexpected{std::move(failure)};
        }
        return Opened();
    }

    Client& client_;
    Duration timeout_;
    Instant deadline_;
    std::unique_ptr<Handshake> handshake_;
    std::unique_ptr<EndpointSearch> search_;
    std::optional<Failure> ended_;
};

}  // namespace fulmar::connecting
