// A client that floods a leader with connects keeps no other one out.
#include <set>

#include "cluster_member/external_service.h"
#include "tests/unit/cluster_member/session_scene.h"

namespace fulmar::cluster::test {
namespace {

/// It answers nothing, or challenges everybody.
struct Gate final : OutsideAuthenticator {
    std::int64_t next_id() override { return ++ids; }
    bool ask(std::int64_t /*id*/, bool /*is_response*/, std::span<const std::byte> credentials) override {
        asked.emplace(reinterpret_cast<const char*>(credentials.data()), credentials.size());
        return true;
    }
    std::optional<archive::Authenticator::Decision> take(std::int64_t /*id*/) override {
        using Decision = archive::Authenticator::Decision;
        return challenges ? std::optional(Decision{Decision::Kind::kChallenge, {}}) : std::nullopt;
    }
    [[nodiscard]] std::size_t backlog() const override { return challenges ? 0 : asked.size(); }
    void on_unanswered() override {}
    void on_dropped() override { ++dropped; }

    bool challenges = false;
    std::int64_t ids = 0;
    int dropped = 0;
    std::multiset<std::string> asked;
};

MemberOptions with_container() {
    MemberOptions options;
    options.make_external = [](const LayerPorts& /*ports*/) { return nullptr; };
    return options;
}

class ConnectScene : public SessionScene {
  public:
    static constexpr std::int32_t kHeard = 1;
    static constexpr std::int32_t kUnheard = 2;

    ConnectScene() : SessionScene(with_container()) { connects_.set_authenticator(&gate); }

    void request(std::int64_t source, std::string_view name, std::int32_t stream = kHeard) {
        const Bytes message = encode<SessionConnectRequest>([&](sbe::Encoder<SessionConnectRequest>& to) {
            to.set<"responseStreamId">(stream).set<"version">(kClientProtocolVersion);
            to.data<"responseChannel">(std::string_view("aeron:ipc?term-length=1m"));
            to.data<"encodedCredentials">(std::as_bytes(std::span(name)));
            to.data<"clientInfo">(std::string_view());
        });
        connects_.on_request(*sbe::Decoder<SessionConnectRequest>::decode(message), source, nullptr, now());
    }
    void serve(Duration duration) {
        for (const Instant end = now() + duration; now() < end; run(milliseconds(5))) {
            connects_.poll(now(), leadership(), 0, 1);
        }
    }
    void respond(std::int64_t id, std::string_view proof) {
        const Bytes message = encode<ChallengeResponse>([&](sbe::Encoder<ChallengeResponse>& to) {
            to.set<"clusterSessionId">(id);
            to.data<"encodedCredentials">(std::as_bytes(std::span(proof)));
        });
        connects_.on_challenge_response(*sbe::Decoder<ChallengeResponse>::decode(message), nullptr, now());
    }

    Gate gate;

  private:
    std::unique_ptr<Subscription> answers_ = client().add_subscription("aeron:ipc", kHeard).value();
    EgressStreams streams_{options, client()};
    ClientConnects connects_{options, streams_, appender()};
};

}  // namespace

TEST_CASE("client connects: few of a flood's questions wait before another client's") {
    ConnectScene at;
    for (int i = 0; i < 1000; ++i) {
        at.request(1, "flood");
    }
    at.serve(milliseconds(100));
    at.request(2, "good");
    at.serve(milliseconds(50));
    CHECK(at.gate.asked.count("good") == 1);
    CHECK(at.gate.asked.count("flood") == 16);
    at.serve(seconds(3));  // The first questions have expired, and the authenticator still has them.
    for (int i = 0; i < 100; ++i) {
        at.request(1, "flood");
    }
    at.serve(milliseconds(100));
    CHECK(at.gate.asked.count("flood") <= 32);
}

TEST_CASE(
    "client connects: unreachable clients give their places up before a stock client's request is dropped") {
    ConnectScene at;
    for (int source = 1; source <= 330; ++source) {
        at.request(source, "gone", ConnectScene::kUnheard);
    }
    at.request(1000, "good");
    at.serve(milliseconds(400));
    CHECK(at.gate.dropped == 0);
    at.serve(milliseconds(300));
    CHECK(at.gate.asked.count("good") == 1);
    CHECK(at.gate.dropped == 11);
}

TEST_CASE("client connects: a flood takes no place from clients that share a quiet stream") {
    ConnectScene at;
    at.gate.challenges = true;
    for (int i = 0; i < 4; ++i) {
        at.request(2, "good");
    }
    for (int round = 0; round < 10; ++round) {
        for (int i = 0; i < 400; ++i) {
            at.request(1, "flood");
        }
        at.serve(milliseconds(300));
    }
    at.serve(milliseconds(1200));
    CHECK(at.gate.dropped > 1000);
    for (std::int64_t id = 1; id <= 4; ++id) {
        at.respond(id, "proof");
    }
    at.serve(milliseconds(20));
    CHECK(at.gate.asked.count("proof") == 4);
}

}  // namespace fulmar::cluster::test
