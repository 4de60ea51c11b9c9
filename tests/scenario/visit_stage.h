/// Visitors on the stage of feeds, and members that answer a request with their id and the request's text.
/// threads: one.
#pragma once

#include <string>
#include <string_view>

#include "cluster_client/visitor.h"
#include "tests/scenario/feed_stage.h"

namespace fulmar::scenario {

inline std::vector<std::byte> as_vector(std::string_view text) {
    const auto bytes = std::as_bytes(std::span(text));
    return {bytes.begin(), bytes.end()};
}

inline std::string text_of(std::span<const std::byte> bytes) {
    return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

inline CredentialsSupplier showing(const std::string& initial, const std::string& response = "") {
    CredentialsSupplier credentials;
    credentials.initial = [initial] { return as_vector(initial); };
    if (!response.empty()) {
        credentials.on_challenge = [response](std::span<const std::byte>) { return as_vector(response); };
    }
    return credentials;
}

/// Accepts `ann`. Challenges `bob`, and accepts his answer `42`.
class Doorkeeper final : public archive::Authenticator {
  public:
    Decision on_connect(std::int64_t, std::span<const std::byte> credentials, Instant) override {
        ++begun;
        const std::string name = text_of(credentials);
        return name == "ann"   ? Decision{Decision::Kind::kAccept, as_vector("ann")}
               : name == "bob" ? Decision{Decision::Kind::kChallenge, as_vector("why")}
                               : Decision{};
    }
    Decision on_challenge_response(std::int64_t, std::span<const std::byte> credentials, Instant) override {
        return text_of(credentials) == "42" ? Decision{Decision::Kind::kAccept, as_vector("bob")}
                                            : Decision{};
    }
    void on_end(std::int64_t) override { ++ended; }

    int begun = 0;
    int ended = 0;
};

class VisitStage : public FeedStage {
  public:
    explicit VisitStage(int members, Doorkeeper* doorkeeper = nullptr, Duration silence = milliseconds(300))
        : FeedStage(members, 256 * 1024, silence) {
        for (const auto& each : member_list) {
            each->options().authenticator = doorkeeper;
            each->on_visit = [id = each->options().id](cluster::Visit& visit) {
                visit.answer(as_vector(std::to_string(id) + text_of(visit.request())));
            };
        }
    }

    [[nodiscard]] std::string channel() const {
        return "aeron:udp?endpoint=" + endpoint_of(static_cast<int>(member_list.size()), 0);
    }
    void set_leader(raft::MemberId leader) {
        for (const auto& each : member_list) {
            each->leader = leader;
        }
    }
};

/// A process with a visitor. The stage must not run after it has ended.
class VisitingProcess final : public sim::Actor {
  public:
    explicit VisitingProcess(VisitStage& stage, cluster_client::Visitor::Options options = {})
        : stage_(stage) {
        options.members = options.members.empty() ? stage.endpoints() : options.members;
        options.channel = stage.channel();
        stage.add(*this);
        REQUIRE(stage.run_until([this] { return client != nullptr; }, seconds(1)));
        visitor = std::make_unique<cluster_client::Visitor>(*client, std::move(options));
    }

    int poll() override {
        if (client == nullptr) {
            client = connect_to(stage_.last_node());
            return 1;
        }
        const Instant now = stage_.last_node().clock().now();
        const int work = client->poll(now) + (visitor != nullptr && !is_held ? visitor->poll(now) : 0);
        return work + (on_turn ? on_turn(now) : 0);
    }

    cluster_client::VisitResult await(cluster_client::VisitId id) {
        std::optional<cluster_client::VisitResult> result;
        const Instant began = stage_.now();
        REQUIRE(stage_.run_until([&] { return (result = visitor->take(id)).has_value(); }, seconds(10)));
        took = stage_.now() - began;
        return *result;
    }
    cluster_client::VisitResult call(cluster_client::VisitTarget target, std::string_view request = "?",
        Duration timeout = cluster_client::Visitor::kRequestTimeout) {
        return await(visitor->ask(target, as_vector(request), timeout));
    }

    std::unique_ptr<Client> client;
    std::unique_ptr<cluster_client::Visitor> visitor;
    std::function<int(Instant)> on_turn;
    bool is_held = false;  ///< Its client goes on, and its visitor is not polled.
    Duration took{};       ///< by the last await()

  private:
    VisitStage& stage_;
};

}  // namespace fulmar::scenario
