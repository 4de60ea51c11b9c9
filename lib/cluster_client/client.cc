#include "base/looks.h"
#include "client/inherited.h"
#include "cluster_client/connector.h"
#include "fulmar/cluster_client.h"
#include "fulmar/waiter.h"

namespace fulmar {

using cluster_client::Connector;
using cluster_client::Session;

std::string_view to_string(ClusterErrorCode code) {
    switch (code) {
        case ClusterErrorCode::kClient: return "CLIENT";
        case ClusterErrorCode::kTimeout: return "TIMEOUT";
        case ClusterErrorCode::kNotConnected: return "NOT_CONNECTED";
        case ClusterErrorCode::kRefused: return "REFUSED";
        case ClusterErrorCode::kAuthenticationRejected: return "AUTHENTICATION_REJECTED";
        case ClusterErrorCode::kUnknownOutcome: return "UNKNOWN_OUTCOME";
    }
    return "UNKNOWN";
}

AsyncClusterConnect::AsyncClusterConnect(std::unique_ptr<Connector> connector)
    : connector_(std::move(connector)) {}
AsyncClusterConnect::~AsyncClusterConnect() {
    client::leave_if_inherited(connector_);
}

ClusterResult<std::unique_ptr<ClusterClient>> AsyncClusterConnect::poll() {
    FULMAR_TRY(session, connector_->poll());
    if (session == nullptr) {
        return std::unique_ptr<ClusterClient>();
    }
    session->linger(on_left_);
    return std::make_unique<ClusterClient>(std::move(session));
}

std::string_view AsyncClusterConnect::step() const {
    return connector_->step();
}

ClusterResult<std::unique_ptr<AsyncClusterConnect>> cluster_client::async_connect(
    Client& client, ClusterClientOptions options, std::unique_ptr<connecting::EndpointSearch> search) {
    FULMAR_TRY(connector, Connector::create(client, std::move(options), std::move(search)));
    return std::make_unique<AsyncClusterConnect>(std::move(connector));
}

ClusterResult<std::unique_ptr<ClusterClient>> cluster_client::connect(
    Client& client, ClusterClientOptions options) {
    FULMAR_TRY_VOID(client.check_may_wait());
    FULMAR_TRY(connecting, async_connect(client, std::move(options)));
    Waiter waiter(client);
    for (;;) {
        FULMAR_TRY(cluster, connecting->poll());
        if (cluster != nullptr) {
            return cluster;
        }
        if (!client.wait_step()) {
            waiter.idle(0, client.now() + base::kUnsteadyLook);
        }
    }
}

ClusterClient::ClusterClient(std::unique_ptr<Session> session) : session_(std::move(session)) {}
ClusterClient::~ClusterClient() {
    client::leave_if_inherited(session_);
    if (session_ != nullptr) {
        session_->deliver_at_end();
    }
}

int ClusterClient::poll(Instant now) {
    return session_->poll(now);
}

int ClusterClient::poll() {
    return session_->poll(client().now());
}

Instant ClusterClient::next_due(Instant now) const {
    return session_->next_due(now);
}

SendResult ClusterClient::send(std::span<const std::byte> command) {
    return session_->send(command);
}

ClusterResult<ClusterAnswer> ClusterClient::call(std::span<const std::byte> command) {
    return session_->call(command);
}

SendResult ClusterClient::read(std::span<const std::byte> question) {
    return session_->read(question);
}

ClusterResult<ClusterAnswer> ClusterClient::query(std::span<const std::byte> question) {
    return session_->query(question);
}

std::size_t ClusterClient::max_length() const {
    return session_->max_length();
}

std::size_t ClusterClient::max_reply_length() const {
    return session_->max_reply_length();
}

std::size_t ClusterClient::open_commands() const {
    return session_->open_commands();
}

OfferResult ClusterClient::offer(std::span<const std::byte> message) {
    return session_->offer(message);
}

bool ClusterClient::is_open() const {
    return session_->is_open();
}

EndReason ClusterClient::end_reason() const {
    return session_->end_reason();
}

std::int64_t ClusterClient::cluster_session_id() const {
    return session_->id();
}

ClusterLeader ClusterClient::leader() const {
    return session_->leader();
}

std::string ClusterClient::ingress_endpoints() const {
    return session_->ingress_endpoints();
}

Client& ClusterClient::client() const {
    return session_->client();
}

void ClusterClient::close() {
    if (!client().is_inherited()) {
        session_->close();
    }
}

}  // namespace fulmar
