// Fills a cluster of one member with client sessions, each with a stream to the member and one back. The idle
// sessions speak the protocol without a ClusterClient, whose buffers would count as the member's memory.
#include <array>
#include <fmt/format.h>

#include "cluster/client_messages.h"
#include "drivers/node_runtime/node.h"
#include "fulmar/cluster_client.h"
#include "fulmar/sbe/decoder.h"
#include "fulmar/sbe/encoder.h"
#include "perf/e2e/scale_subject.h"

namespace fulmar::perf {
namespace {

class ClusterSubject final : public ScaleSubject {
  public:
    using ScaleSubject::ScaleSubject;

    Status open() override {
        drivers::NodeOptions node;
        node.dir = folder_;
        node.services = {"echo"};
        node.driver = driver_options();
        node.member.may_found = true;
        node.member.members = {{.id = 0,
            .ingress = address(kIngressPort),
            .consensus = address(kIngressPort + 1),
            .log = address(kIngressPort + 2),
            .catchup = address(kIngressPort + 3),
            .feed = address(kIngressPort + 4)}};
        node.member.durability = raft::Durability::kMemory;
        node.member.sessions_max = static_cast<std::size_t>(options_.count) + 1;
        node.member.session_timeout = seconds(3600);  // The idle sessions send no keep-alives.
        node.member.on_error = [](const Error& error) {
            fmt::print(stderr, "fulmar-perf: member: {}\n", error.message);
        };
        ingress_stream_ = node.member.ingress_stream_id;
        FULMAR_TRY(started, drivers::Node::start(std::move(node)));
        node_ = std::move(started);
        FULMAR_TRY_VOID(await_asleep("the member to lead", [&] { return node_->member().is_serving(); }));
        FULMAR_TRY(client, connect(node_->driver_dir()));
        client_ = std::move(client);
        ClusterClientOptions busy;
        busy.ingress_channel = channel(kIngressPort);
        busy.egress_channel = channel(kEgressPort);
        FULMAR_TRY(session, ClusterClient::connect(*client_, std::move(busy)));
        busy_ = std::move(session);
        mapped_at_first_ = mapped_bytes(*client_);
        return Done{};
    }

    int poll() override {
        int work = node_->poll();
        work += client_ != nullptr ? client_->poll() : 0;
        return work + (busy_ != nullptr ? busy_->poll() : 0);
    }

    Status add(int piece) override {
        const std::int32_t stream_id = kFirstEgressStream + piece;
        FULMAR_TRY(egress, client_->add_subscription(channel(kEgressPort), stream_id));
        FULMAR_TRY(ingress, client_->add_exclusive_publication(channel(kIngressPort), ingress_stream_));
        sessions_.push_back({std::move(ingress), std::move(egress)});
        IdleSession& session = sessions_.back();
        sbe::Encoder<cluster::SessionConnectRequest> request(buffer_);
        request.set<"correlationId">(client_->next_correlation_id());
        request.set<"responseStreamId">(stream_id);
        request.set<"version">(cluster::kClientProtocolVersion);
        request.data<"responseChannel">(session.egress->channel());
        FULMAR_TRY_VOID(send(session, *request.finish()));
        std::string refusal;
        const auto on_answer = [&](std::span<const std::byte> message, const Header&) {
            if (const auto event = sbe::Decoder<cluster::SessionEvent>::decode(message)) {
                session.id = event->get<"clusterSessionId">();
                refusal = event->data<"detail">();
            }
        };
        FULMAR_TRY_VOID(await("a session to open", [&] { return session.egress->poll(on_answer, 1) > 0; }));
        if (session.id < 0) {
            return fail(ErrorCode::kGeneric, "the cluster opens no session: " + refusal);
        }
        return Done{};
    }

    Status exchange() override {
        const std::array<std::byte, 32> command{};
        FULMAR_TRY_VOID(await("room for a command", [&] { return busy_->send(command).is_ok(); }));
        return await("a reply", [&] { return busy_->open_commands() == 0; });
    }

    Status remove(int piece) override {
        IdleSession& session = sessions_[static_cast<std::size_t>(piece)];
        const std::size_t before = node_->member().sessions().size();
        sbe::Encoder<cluster::SessionCloseRequest> request(buffer_);
        request.set<"leadershipTermId">(busy_->leader().leadership_term_id);
        request.set<"clusterSessionId">(session.id);
        FULMAR_TRY_VOID(send(session, *request.finish()));
        FULMAR_TRY_VOID(
            await("a session to close", [&] { return node_->member().sessions().size() < before; }));
        session = {};
        return Done{};
    }

    Status drain() override {
        FULMAR_TRY_VOID(await_asleep(
            "the driver to delete the logs", [&] { return mapped_bytes(*client_) <= mapped_at_first_; }));
        // A log's memory is free when its last client has unmapped it.
        busy_.reset();
        client_.reset();
        node_.reset();
        return Done{};
    }

  private:
    static constexpr int kIngressPort = 21'000;
    static constexpr int kEgressPort = 21'010;
    static constexpr std::int32_t kFirstEgressStream = 1000;

    struct IdleSession {
        std::unique_ptr<ExclusivePublication> ingress;
        std::unique_ptr<Subscription> egress;
        std::int64_t id = -1;
    };

    Status send(IdleSession& session, std::span<const std::byte> request) {
        return await("room for a request", [&] { return session.ingress->offer(request).is_ok(); });
    }

    std::unique_ptr<drivers::Node> node_;
    std::unique_ptr<Client> client_;
    std::unique_ptr<ClusterClient> busy_;
    std::vector<IdleSession> sessions_;
    std::array<std::byte, 256> buffer_{};
    std::int32_t ingress_stream_ = 0;
    std::int64_t mapped_at_first_ = 0;
};

}  // namespace

std::unique_ptr<ScaleSubject> make_cluster_subject(const ScaleOptions& options) {
    return std::make_unique<ClusterSubject>(options);
}

}  // namespace fulmar::perf
