/// A client of a cluster, a driver, and a cluster of three members that does what a test tells it to: on heap
/// memory and a virtual clock, polled by whoever waits. Its members share one state, the real table of
/// sessions, so that whatever one has applied the next leader knows. threads: one.
#pragma once

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "cluster/client_messages.h"
#include "cluster/command_schema.h"
#include "cluster/session_table.h"
#include "cluster_client/connector.h"
#include "fulmar/cluster_client.h"
#include "fulmar/fragment_assembler.h"
#include "fulmar/sbe/decoder.h"
#include "fulmar/sbe/encoder.h"
#include "tests/unit/agent/driver_harness.h"

namespace fulmar::cluster_client::test {

inline constexpr std::size_t kMembers = 3;
inline constexpr const char* kEndpoints = "0=10.77.0.1:9000,1=10.77.0.1:9001,2=10.77.0.1:9002";
inline constexpr const char* kEgressChannel = "aeron:udp?endpoint=10.77.0.1:0";
inline constexpr std::int64_t kLeaderTimeoutMs = 1000;

inline std::vector<std::byte> bytes_of(std::string_view text) {
    const auto bytes = std::as_bytes(std::span(text));
    return {bytes.begin(), bytes.end()};
}
inline std::string text_of(std::span<const std::byte> bytes) {
    return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

/// A message as a member received it.
struct Heard {
    std::size_t member = 0;
    std::vector<std::byte> bytes;
    std::int32_t stream_session = 0;  ///< of the ingress stream

    template <class M>
    [[nodiscard]] bool is() const {
        const auto header = sbe::read_header<typename M::Schema>(bytes);
        return header && header->template_id == M::kId;
    }
    template <class M>
    [[nodiscard]] sbe::Decoder<M> as() const {
        const auto decoded = sbe::Decoder<M>::decode(bytes);
        REQUIRE_MESSAGE(decoded, "not a ", M::kName);
        return *decoded;
    }
    template <class M>
    [[nodiscard]] std::string rest() const {
        return text_of(std::span(bytes).subspan(as<M>().encoded_length()));
    }
};

class ScriptedCluster {
  public:
    explicit ScriptedCluster(Client& client) : client_(client) {
        for (std::size_t i = 0; i < kMembers; ++i) {
            open_ingress(i);
        }
    }

    std::size_t leader = 0;
    std::int64_t term = 5;
    /// What it does with a message; true: nothing more. Before what it does by itself.
    std::function<bool(const Heard&)> script;
    /// Neither hears nor speaks, though its streams are there: what a killed process looks like for a while.
    std::array<bool, kMembers> is_dead{};
    bool is_mute = false;        ///< nobody says anything, though all hear
    std::string opening_detail;  ///< of the event that opens a session
    std::vector<Heard> heard;
    std::vector<std::string> applied;  ///< commands and messages, in the order of the log
    cluster::SessionTable sessions{{}};

    [[nodiscard]] bool is_listening() const {
        return std::all_of(
            ingress_.begin(), ingress_.end(), [](const auto& in) { return in.stream != nullptr; });
    }
    void open_ingress(std::size_t member) {
        ingress_[member].request =
            client_
                .async_add_subscription("aeron:udp?endpoint=10.77.0.1:" + std::to_string(9000 + member), 101)
                .value();
    }
    void close_ingress(std::size_t member) { ingress_[member].stream.reset(); }

    void close_egress() {
        for (const auto& [key, out] : egress_) {
            if (out.stream == nullptr) {
                client_.cancel(out.request);
            }
        }
        egress_.clear();
    }

    void poll() {
        for (std::size_t i = 0; i < kMembers; ++i) {
            Ingress& in = ingress_[i];
            if (in.stream == nullptr && in.request != -1) {
                in.stream = client_.find_subscription(in.request).value();
                in.request = in.stream != nullptr ? -1 : in.request;
            }
            if (in.stream != nullptr && !is_dead[i]) {
                in.stream->poll(in.assembler, 5000);
            }
        }
        for (auto& [key, out] : egress_) {
            if (out.stream == nullptr && out.request != -1) {
                out.stream = client_.find_exclusive_publication(out.request).value();
            }
            const bool speaks =
                !is_mute && out.stream != nullptr && out.stream->is_connected() && !is_dead[key.first];
            while (speaks && !out.unsent.empty() && out.stream->offer(out.unsent.front()).is_ok()) {
                out.unsent.erase(out.unsent.begin());
            }
        }
    }

    /// Another member leads; all that the last one had not said is lost.
    void elect(std::size_t member, bool is_announced = true) {
        leader = member;
        ++term;
        for (auto& [key, out] : egress_) {
            out.unsent.clear();
        }
        if (is_announced) {
            const auto* session = sessions.find_from(0);
            while (session != nullptr) {
                announce(session->opening.id);
                session = sessions.find_from(session->opening.id + 1);
            }
        }
    }
    void announce(cluster::SessionId session) {
        send<cluster::NewLeaderEvent>(session, [&](auto& event) {
            event.template set<"leadershipTermId">(term);
            event.template set<"clusterSessionId">(session);
            event.template set<"leaderMemberId">(static_cast<std::int32_t>(leader));
            event.template data<"ingressEndpoints">(kEndpoints);
        });
    }

    /// From the leader to a session.
    template <class M, class Fill>
    void send(cluster::SessionId session, Fill&& fill, std::string_view rest = {}) {
        const auto* found = sessions.find(session);
        REQUIRE(found != nullptr);
        send_raw(leader, found->opening.response_channel, encode<M>(fill, rest));
    }
    void send_raw(std::size_t member, const std::string& channel, std::vector<std::byte> bytes) {
        egress(member, channel).unsent.push_back(std::move(bytes));
    }
    template <class M, class Fill>
    static std::vector<std::byte> encode(Fill&& fill, std::string_view rest = {}) {
        std::vector<std::byte> buffer(4096);
        sbe::Encoder<M> encoder(buffer);
        fill(encoder);
        const auto encoded = encoder.finish();
        REQUIRE(encoded);
        buffer.resize(encoded->size());
        const auto more = bytes_of(rest);
        buffer.insert(buffer.end(), more.begin(), more.end());
        return buffer;
    }
    void answer_connect(const Heard& request, cluster::EventCode code, const std::string& detail = "") {
        const auto connect = request.as<cluster::SessionConnectRequest>();
        send_raw(request.member, std::string(connect.data<"responseChannel">()),
            event(connect.get<"correlationId">(), code == cluster::EventCode::kOk ? next_session_ : -1, code,
                detail));
    }
    [[nodiscard]] std::vector<std::byte> event(std::int64_t correlation_id, cluster::SessionId session,
        cluster::EventCode code, const std::string& detail) const {
        return encode<cluster::SessionEvent>([&](auto& to) {
            to.template set<"clusterSessionId">(session);
            to.template set<"correlationId">(correlation_id);
            to.template set<"leadershipTermId">(term);
            to.template set<"leaderMemberId">(static_cast<std::int32_t>(leader));
            to.template set<"code">(code);
            to.template set<"version">(cluster::kClientProtocolVersion);
            to.template set<"leaderHeartbeatTimeoutNs">(kLeaderTimeoutMs * 1'000'000);
            to.template data<"detail">(detail);
        });
    }
    void open_session(std::int64_t correlation_id, const std::string& channel) {
        const cluster::SessionId id = next_session_++;
        REQUIRE(sessions.open({.id = id, .response_channel = channel}, 0));
        send_raw(leader, channel, event(correlation_id, id, cluster::EventCode::kOk, opening_detail));
        for (std::size_t i = 0; i < kMembers; ++i) {
            (void)egress(i, channel);  // so that whoever leads next can speak at once
        }
    }
    void reply(
        cluster::SessionId session, std::uint64_t sequence, cluster::ReplyCode code, std::string_view text) {
        send<cluster::Reply>(
            session,
            [&](auto& to) {
                to.template set<"leadershipTermId">(term);
                to.template set<"clusterSessionId">(session);
                to.template set<"sequence">(sequence);
                to.template set<"position">(static_cast<std::int64_t>(sequence * 64));
                to.template set<"code">(code);
            },
            text);
    }

    template <class M>
    [[nodiscard]] std::size_t count(std::size_t member) const {
        return static_cast<std::size_t>(std::count_if(heard.begin(), heard.end(),
            [&](const Heard& each) { return each.member == member && each.is<M>(); }));
    }

  private:
    struct Assembled {
        ScriptedCluster* cluster;
        std::size_t member;
        void operator()(std::span<const std::byte> message, const Header& header) const {
            cluster->on_ingress({member, {message.begin(), message.end()}, header.session_id()});
        }
    };
    struct Ingress {
        std::int64_t request = -1;
        std::unique_ptr<Subscription> stream;
        FragmentAssembler<Assembled> assembler;
    };
    struct Egress {
        std::int64_t request = -1;
        std::unique_ptr<ExclusivePublication> stream;
        std::vector<std::vector<std::byte>> unsent;
    };

    Egress& egress(std::size_t member, const std::string& channel) {
        Egress& out = egress_[{member, channel}];
        if (out.request == -1) {
            out.request = client_.async_add_exclusive_publication(channel, 102).value();
        }
        return out;
    }

    void on_ingress(Heard message) {
        heard.push_back(message);
        if (script && script(message)) {
            return;
        }
        const bool leads = message.member == leader;
        if (message.is<cluster::SessionConnectRequest>()) {
            const auto connect = message.as<cluster::SessionConnectRequest>();
            if (leads) {
                open_session(connect.get<"correlationId">(), std::string(connect.data<"responseChannel">()));
            } else {
                answer_connect(message, cluster::EventCode::kRedirect, kEndpoints);
            }
        } else if (leads && message.is<cluster::Command>()) {
            on_command(message);
        } else if (leads && message.is<cluster::Read>()) {
            const auto read = message.as<cluster::Read>();
            send<cluster::ReadReply>(
                read.get<"clusterSessionId">(),
                [&](auto& to) {
                    to.template set<"leadershipTermId">(term);
                    to.template set<"clusterSessionId">(read.get<"clusterSessionId">());
                    to.template set<"correlationId">(read.get<"correlationId">());
                    to.template set<"position">(static_cast<std::int64_t>(applied.size() * 64));
                },
                message.rest<cluster::Read>() + "!");
        } else if (leads && message.is<cluster::SessionMessageHeader>()) {
            on_plain(message);
        } else if (leads && message.is<cluster::SessionKeepAlive>()) {
            const auto alive = message.as<cluster::SessionKeepAlive>();
            if (alive.get<"leadershipTermId">() < term) {
                announce(alive.get<"clusterSessionId">());
            }
        } else if (leads && message.is<cluster::SessionCloseRequest>()) {
            (void)sessions.close(message.as<cluster::SessionCloseRequest>().get<"clusterSessionId">());
        }
    }
    void on_command(const Heard& message) {
        using Verdict = cluster::SessionTable::Verdict;
        const auto command = message.as<cluster::Command>();
        const auto session = command.get<"clusterSessionId">();
        const auto sequence = command.get<"sequence">();
        const auto judged = sessions.judge(session, sequence, command.get<"acknowledged">(), 0);
        switch (judged.verdict) {
            case Verdict::kApply: {
                const std::string text = message.rest<cluster::Command>();
                applied.push_back(text);
                sessions.reply(session, sequence, bytes_of("re " + text));
                return reply(session, sequence, cluster::ReplyCode::kOk, "re " + text);
            }
            case Verdict::kRepeated:
                return reply(session, sequence, cluster::ReplyCode::kOk, text_of(judged.reply));
            case Verdict::kForgotten: return reply(session, sequence, cluster::ReplyCode::kForgotten, "");
            case Verdict::kFull: return reply(session, sequence, cluster::ReplyCode::kFull, "");
            case Verdict::kAhead:
            case Verdict::kUnknown: return;
        }
    }
    void on_plain(const Heard& message) {
        const auto header = message.as<cluster::SessionMessageHeader>();
        if (header.get<"leadershipTermId">() != term) {
            return;
        }
        applied.push_back(message.rest<cluster::SessionMessageHeader>());
        send<cluster::SessionMessageHeader>(
            header.get<"clusterSessionId">(),
            [&](auto& to) {
                to.template set<"leadershipTermId">(term);
                to.template set<"clusterSessionId">(header.get<"clusterSessionId">());
                to.template set<"timestamp">(1234);
            },
            "re " + applied.back());
    }

    Client& client_;
    std::array<Ingress, kMembers> ingress_{Ingress{.assembler = FragmentAssembler(Assembled{this, 0})},
        Ingress{.assembler = FragmentAssembler(Assembled{this, 1})},
        Ingress{.assembler = FragmentAssembler(Assembled{this, 2})}};
    std::map<std::pair<std::size_t, std::string>, Egress> egress_;
    cluster::SessionId next_session_ = 1;
};

/// A reply that a handler got.
struct Got {
    std::uint64_t number = 0;
    ClusterOutcome outcome = ClusterOutcome::kOk;
    std::int64_t position = 0;
    std::string text;
};

/// Driver, cluster and client. Whoever waits makes a millisecond pass.
class Stage {
  public:
    Stage()
        : driver_(world_.make_driver(0)),
          members_client_(connect()),
          client(connect()),
          cluster(*members_client_) {
        REQUIRE(run_until([&] { return cluster.is_listening(); }));
        options.ingress_endpoints = kEndpoints;
        options.egress_channel = kEgressChannel;
        options.term_length = 64 * 1024;
        options.message_timeout = seconds(3);
        options.client_name = "tester";
        options.on_reply = [this](const ClusterReply& reply) { replies.push_back(got(reply)); };
        options.on_answer = [this](const ClusterReply& reply) { answers.push_back(got(reply)); };
        options.on_message = [this](const ClusterEgress& message) {
            messages.push_back(text_of(message.bytes));
        };
        options.on_new_leader = [this](const ClusterLeader& leader) { leaders.push_back(leader.member_id); };
        options.on_error = [this](const ClusterError& error) { errors.push_back(error); };
    }

    void step(Duration by = milliseconds(1)) {
        world_.clock.advance(by);
        driver_->poll_inline(world_.clock.now());
        members_client_->poll();
        cluster.poll();
    }
    /// Steps, and the client's own polling.
    void run(Duration duration) {
        for (const Instant end = now() + duration; now() < end;) {
            step();
            client->poll();
            if (session != nullptr) {
                session->poll();
            }
        }
    }
    template <class Condition>
    bool run_until(Condition&& condition, Duration limit = seconds(5)) {
        for (const Instant end = now() + limit; now() < end;) {
            if (condition()) {
                return true;
            }
            run(milliseconds(1));
        }
        return condition();
    }
    /// The session, or why there is none.
    ClusterResult<std::unique_ptr<ClusterClient>> try_connect() {
        return cluster_client::connect(*client, options);
    }
    /// A session, after the streams to all members are there.
    ClusterClient& connected() {
        auto made = try_connect();
        REQUIRE_MESSAGE(made, (made ? "" : made.error().message));
        session = std::move(*made);
        run(milliseconds(20));
        return *session;
    }
    void send(std::string_view text) { REQUIRE(session->send(bytes_of(text)).is_ok()); }
    /// Streams that the driver has for anybody.
    std::size_t stream_count() {
        std::size_t count = 0;
        client->counters().for_each([&](const observe::CounterView& counter) {
            count += counter.type_id == layout::counter_type::kPublisherLimit ||
                     counter.type_id == layout::counter_type::kReceiveChannelStatus ||
                     counter.type_id == layout::counter_type::kSubscriberPosition;
        });
        return count;
    }
    [[nodiscard]] Instant now() { return world_.clock.now(); }

  private:
    static Got got(const ClusterReply& reply) {
        return {reply.number, reply.outcome, reply.position, text_of(reply.bytes)};
    }
    std::unique_ptr<Client> connect() {
        ClientOptions made;
        made.dir = "/driver0";
        made.on_wait = [this] { step(); };
        driver_->poll_inline(world_.clock.now());
        auto result = Client::try_connect(std::move(made), {&world_.memory, &world_.clock});
        REQUIRE_MESSAGE(result, (result ? "" : result.error().message));
        return std::move(*result);
    }

    agent::World world_;
    std::unique_ptr<agent::DriverCore> driver_;
    std::unique_ptr<Client> members_client_;

  public:
    std::unique_ptr<Client> client;
    ScriptedCluster cluster;
    ClusterClientOptions options;
    std::vector<Got> replies;
    std::vector<Got> answers;
    std::vector<std::string> messages;
    std::vector<std::int32_t> leaders;
    std::vector<ClusterError> errors;
    std::unique_ptr<ClusterClient> session;
};

}  // namespace fulmar::cluster_client::test
