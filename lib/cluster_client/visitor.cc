#include "cluster_client/visitor.h"

#include <utility>

#include "cluster_client/visitor_core.h"

namespace fulmar::cluster_client {

Visitor::Visitor(Client& client, Options options)
    : core_(std::make_unique<Core>(client, std::move(options))) {}

Visitor::~Visitor() = default;

VisitId Visitor::ask(VisitTarget target, std::span<const std::byte> request, Duration timeout) {
    due_at_ = {};
    return core_->ask(target, request, timeout);
}

std::optional<VisitResult> Visitor::take(VisitId id) {
    return core_->take(id);
}

void Visitor::cancel(VisitId id) {
    core_->cancel(id);
}

int Visitor::work(Instant now) {
    return core_->poll(now, due_at_);
}

const std::optional<Error>& Visitor::error() const {
    return core_->error();
}

const Visitor::Options& Visitor::options() const {
    return core_->options();
}

const std::shared_ptr<KnownMembers>& Visitor::known() const {
    return core_->known();
}

std::vector<std::int32_t> Visitor::member_ids() const {
    core_->follow_known();
    std::vector<std::int32_t> ids;
    for (const auto& link : core_->links()) {
        if (!core_->has_left(link->member_id())) {
            ids.push_back(link->member_id());
        }
    }
    if (ids.empty() && !core_->links().empty()) {
        ids.push_back(core_->links().front()->member_id());  // There was no room for more links.
    }
    return ids;
}

std::span<const std::byte> Visitor::ticket(std::int32_t member_id) const {
    const auto index = core_->index_of(member_id);
    return index ? core_->links()[*index]->ticket() : std::span<const std::byte>();
}

std::string Visitor::why_waiting(VisitId id) const {
    return core_->why_waiting(id);
}

std::vector<std::byte> hello_request() {
    return encode_visit<cluster::VisitHello>([](auto&) {}, sbe::header_length<cluster::VisitHello>);
}

}  // namespace fulmar::cluster_client
