#include "cluster_member/requests/visit.h"

#include "base/bytes.h"
#include "cluster_member/requests/visit_client.h"

namespace fulmar::cluster {

VisitReply& VisitReply::operator=(VisitReply&& other) noexcept {
    if (this != &other) {
        const VisitReply former(std::move(*this));
        client_ = std::move(other.client_);
        request_id_ = other.request_id_;
    }
    return *this;
}

VisitReply::~VisitReply() {
    refuse(VisitFault::kAgain, "the member has given the request up");
}

void VisitReply::answer(std::span<const std::byte> bytes) {
    if (const auto client = std::exchange(client_, {}).lock()) {
        client->close(request_id_, VisitFault::kNone, bytes);
    }
}

void VisitReply::refuse(VisitFault fault, std::string_view text) {
    FULMAR_ASSERT(fault != VisitFault::kNone, "a refusal has a fault");
    if (const auto client = std::exchange(client_, {}).lock()) {
        client->close(request_id_, fault, std::as_bytes(std::span(text)));
    }
}

std::size_t VisitReply::answer_max() const {
    const auto client = client_.lock();
    return client ? client->answer_max() : 0;
}

std::uint16_t Visit::schema_id() const {
    constexpr std::size_t kSchemaAt = 4;
    constexpr std::size_t kHeaderBytes = 8;
    return request_.size() < kHeaderBytes ? 0 : base::load_le<std::uint16_t>(request_.data(), kSchemaAt);
}

bool Visit::require(Right right) {
    if (!has_right(caller_.peer, right)) {
        refuse(VisitFault::kRefused, explain_role(*caller_.peer, right));
        return false;
    }
    return true;
}

}  // namespace fulmar::cluster
