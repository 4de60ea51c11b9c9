// Opening a session, and every way in which a cluster may spoil it.
#include "scripted_cluster.h"

using namespace fulmar;
using namespace fulmar::cluster_client::test;
using cluster::EventCode;

namespace {

/// Why there is no session.
ClusterError refusal(Stage& at) {
    const auto session = at.try_connect();
    REQUIRE_FALSE(session);
    return session.error();
}

bool says(const ClusterError& error, const std::string& part) {
    return error.message.find(part) != std::string::npos;
}

}  // namespace

TEST_CASE("cluster client: connecting names the egress channel, the version and the client") {
    Stage at;
    ClusterClient& session = at.connected();
    CHECK(session.is_open());
    CHECK(session.cluster_session_id() == 1);
    CHECK(session.leader().member_id == 0);
    CHECK(session.leader().leadership_term_id == 5);
    REQUIRE(at.cluster.heard.size() == 1);
    const auto connect = at.cluster.heard[0].as<cluster::SessionConnectRequest>();
    CHECK(connect.get<"version">() == 0x300);
    CHECK(connect.get<"responseStreamId">() == 102);
    CHECK(connect.data<"encodedCredentials">().empty());
    CHECK(connect.data<"clientInfo">().starts_with("name=tester version="));
    // The port that the driver chose.
    const std::string channel(connect.data<"responseChannel">());
    CHECK(channel.starts_with("aeron:udp?endpoint=10.77.0.1:"));
    CHECK(channel.find("10.77.0.1:0") == std::string::npos);
    CHECK(channel.ends_with("|term-length=65536"));
}

TEST_CASE("cluster client: who does not lead says who does") {
    Stage at;
    at.cluster.leader = 2;
    CHECK(at.connected().leader().member_id == 2);
    CHECK(at.cluster.count<cluster::SessionConnectRequest>(2) == 1);
    at.send("one");
    CHECK(at.run_until([&] { return at.replies.size() == 1; }));
    CHECK(at.cluster.count<cluster::Command>(2) == 1);
}

TEST_CASE("cluster client: right addresses with wrong ids are named as the cause") {
    Stage at;
    at.options.ingress_endpoints = "1=10.77.0.1:9000,2=10.77.0.1:9001";
    at.cluster.leader = 2;
    const ClusterError refused = refusal(at);
    CHECK(says(refused, "the member ids are wrong: 10.77.0.1:9001 is member 1, not 2"));
    CHECK(says(refused, kEndpoints));
}

TEST_CASE("cluster client: one member that lives is enough to find the others") {
    Stage at;
    at.options.ingress_endpoints = "1=10.77.0.1:9001";
    at.connected();
    at.cluster.is_dead[0] = true;
    at.cluster.elect(2);
    at.send("one");
    CHECK(at.run_until([&] { return at.replies.size() == 1; }));
}

TEST_CASE("cluster client: a member that swallows the request is not waited for long") {
    Stage at;
    at.cluster.is_dead[0] = true;
    at.cluster.leader = 1;
    const Instant begun = at.now();
    CHECK(at.connected().leader().member_id == 1);
    CHECK((at.now() - begun).ns < milliseconds(1200).ns);
}

TEST_CASE("cluster client: a leader that died before it was asked is asked for again") {
    Stage at;
    at.cluster.close_ingress(1);
    at.run(seconds(8));  // until the driver forgot it
    at.cluster.leader = 1;
    int redirects = 0;
    at.cluster.script = [&](const Heard& message) {
        if (message.is<cluster::SessionConnectRequest>() && ++redirects == 2) {
            at.cluster.leader = 2;
        }
        return false;
    };
    CHECK(at.connected().leader().member_id == 2);
}

TEST_CASE("cluster client: a refusal has the cluster's words on one line") {
    Stage at;
    EventCode code = EventCode::kError;
    at.cluster.script = [&](const Heard& message) {
        at.cluster.answer_connect(message, code, "no\nroom");
        return true;
    };
    const ClusterError refused = refusal(at);
    CHECK(refused.cluster_code == ClusterErrorCode::kRefused);
    CHECK(refused.message == "connect: the cluster opens no session: no\\x0aroom");
    code = EventCode::kAuthenticationRejected;
    CHECK(refusal(at).cluster_code == ClusterErrorCode::kAuthenticationRejected);
    code = EventCode::kRedirect;
    CHECK(says(refusal(at), "redirected by a text that names no members"));
}

TEST_CASE("cluster client: a cluster of another major version is left") {
    Stage at;
    at.cluster.script = [&](const Heard& message) {
        const auto connect = message.as<cluster::SessionConnectRequest>();
        at.cluster.send_raw(0, std::string(connect.data<"responseChannel">()),
            ScriptedCluster::encode<cluster::SessionEvent>([&](auto& event) {
                event.template set<"correlationId">(connect.get<"correlationId">());
                event.template set<"code">(EventCode::kOk);
                event.template set<"version">(2 << 16);
            }));
        return true;
    };
    CHECK(refusal(at).message ==
          "connect: the cluster speaks version 2.0.0 of the client protocol, 0.3.0 is spoken here");
}

TEST_CASE("cluster client: credentials go with the request, and a challenge is answered") {
    Stage at;
    at.options.credentials.initial = [] { return bytes_of("admin"); };
    std::string initial;
    std::string answered;
    at.cluster.script = [&](const Heard& message) {
        if (message.is<cluster::SessionConnectRequest>()) {
            const auto connect = message.as<cluster::SessionConnectRequest>();
            initial = text_of(connect.data<"encodedCredentials">());
            at.cluster.send_raw(0, std::string(connect.data<"responseChannel">()),
                ScriptedCluster::encode<cluster::Challenge>([&](auto& challenge) {
                    challenge.template set<"correlationId">(connect.get<"correlationId">());
                    challenge.template set<"clusterSessionId">(77);
                    challenge.template data<"encodedChallenge">(
                        std::span<const std::byte>(bytes_of("riddle")));
                }));
            return true;
        }
        if (message.is<cluster::ChallengeResponse>()) {
            const auto response = message.as<cluster::ChallengeResponse>();
            CHECK(response.get<"clusterSessionId">() == 77);
            answered = text_of(response.data<"encodedCredentials">());
            const auto connect = at.cluster.heard.front().as<cluster::SessionConnectRequest>();
            CHECK(response.get<"correlationId">() != connect.get<"correlationId">());
            at.cluster.open_session(
                response.get<"correlationId">(), std::string(connect.data<"responseChannel">()));
            return true;
        }
        return false;
    };
    const ClusterError mute = refusal(at);
    CHECK(mute.cluster_code == ClusterErrorCode::kAuthenticationRejected);
    CHECK(says(mute, "there is no credentials.on_challenge"));
    at.cluster.heard.clear();
    at.options.credentials.on_challenge = [](std::span<const std::byte> challenge) {
        return bytes_of("answer to " + text_of(challenge));
    };
    CHECK(at.connected().is_open());
    CHECK(initial == "admin");
    CHECK(answered == "answer to riddle");
}

TEST_CASE("cluster client: a time-out names the step that waited") {
    Stage at;
    SUBCASE("nobody listens") {
        for (std::size_t i = 0; i < kMembers; ++i) {
            at.cluster.close_ingress(i);
        }
        at.run(seconds(8));
        const ClusterError error = refusal(at);
        CHECK(error.cluster_code == ClusterErrorCode::kTimeout);
        CHECK(says(error, "waited 3000 ms for a member of the cluster: nobody takes requests on aeron:udp?"));
        CHECK(says(error, "endpoint=10.77.0.1:9002 stream 101; is the cluster running there?"));
    }
    SUBCASE("nobody answers") {
        at.cluster.is_dead = {true, true, true};
        CHECK(
            says(refusal(at), "for the answer to the connect request: nothing came to aeron:udp?endpoint="));
    }
    SUBCASE("the answer is somebody else's") {
        at.cluster.script = [&](const Heard& message) {
            const auto connect = message.as<cluster::SessionConnectRequest>();
            at.cluster.send_raw(message.member, std::string(connect.data<"responseChannel">()),
                at.cluster.event(connect.get<"correlationId">() + 1'000'000, 9, EventCode::kOk, ""));
            return true;
        };
        CHECK(says(refusal(at), "for the answer to the connect request"));
    }
}

TEST_CASE("cluster client: giving up at any step leaves nothing behind") {
    Stage at;
    at.run(milliseconds(10));
    const std::size_t before = at.stream_count();
    bool is_done = false;
    // A step more each time.
    for (int steps = 0; !is_done; ++steps) {
        auto connecting = cluster_client::async_connect(*at.client, at.options).value();
        for (int i = 0; i < steps && !is_done; ++i) {
            auto session = connecting->poll();
            REQUIRE_MESSAGE(session, (session ? "" : session.error().message));
            is_done = *session != nullptr;
            at.run(milliseconds(1));
        }
        CAPTURE(steps);
        const std::string step(connecting->step());
        CAPTURE(step);
        CHECK(static_cast<bool>(connecting->poll()) != is_done);
        connecting.reset();
        at.run(milliseconds(10));  // a request may be under way
        at.cluster.close_egress();
        at.run(seconds(8));  // lingering, and what arrives after it was given up
        CHECK(at.stream_count() == before);
        REQUIRE(steps < 100);
    }
}

TEST_CASE("cluster client: options that cannot be are refused at once") {
    Stage at;
    const auto refused = [&](auto&& spoil) {
        ClusterClientOptions options = at.options;
        spoil(options);
        const auto connecting = cluster_client::async_connect(*at.client, options);
        return connecting ? std::string() : connecting.error().message;
    };
    CHECK(refused([](auto&) {}).empty());
    CHECK(refused([](auto& options) { options.ingress_endpoints.clear(); }) ==
          "ingress_endpoints is empty: name the members, such as 0=host:port,1=host:port");
    for (const char* endpoints : {"10.77.0.1:9000", "0=", "0=host", "0=host:1,", "0=a:1,0=b:2", "-1=a:1",
             "x=a:1", "0=a:1|mtu=9", "0=a:", "0=:1"}) {
        CAPTURE(endpoints);
        CHECK(refused([&](auto& options) {
            options.ingress_endpoints = endpoints;
        }).find("ingress_endpoints: ") == 0);
    }
    CHECK(refused([](auto& options) { options.ingress_channel = "udp"; }).find("ingress_channel: ") == 0);
    CHECK(refused([](auto& options) { options.egress_channel = "aeron-spy:aeron:ipc"; }) ==
          "egress_channel: it cannot be a spy");
    CHECK(
        refused([](auto& options) { options.client_name = std::string(101, 'x'); }).find("client_name") == 0);
    // What the driver refuses comes from polling.
    at.options.ingress_channel = "aeron:udp?mtu=7";
    CHECK(says(refusal(at), "connect: no stream to any member: "));
}
