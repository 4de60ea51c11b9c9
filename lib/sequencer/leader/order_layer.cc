#include "sequencer/leader/order_layer.h"

#include <memory>
#include <string>
#include <vector>

#include "cluster/state_machine.h"
#include "cluster_member/client_connects.h"
#include "cluster_member/member_counters.h"
#include "cluster_member/tenants.h"
#include "config/aliases.h"
#include "sequencer/leader/inbox_router.h"
#include "sequencer/leader/options.h"
#include "sequencer/leader/status/counters.h"

namespace fulmar::sequencer {
namespace {

std::string why_no_sequencer(const cluster::Layer& layer) {
    const health::Troubles troubles = layer.troubles();
    return troubles.empty()
               ? "this cluster is no sequencer: its members have no [sequencer] table with `enabled = true`"
               : words_for(troubles.front()).text;
}

/// Keeps the order of a member whose sequencer is not enabled, and says that nobody serves it.
class DisabledLayer final : public OrderLayer {
  public:
    explicit DisabledLayer(const cluster::LayerPorts& ports)
        : options_(ports.options),
          client_(ports.client),
          member_state_(ports.state),
          leads_(ports.leadership.is_ours) {}

    [[nodiscard]] std::int64_t log_needed_from() const override {
        return limits_own_log() ? claims().released().position : OrderLayer::log_needed_from();
    }
    /// A plain cluster has this layer too, with an empty order.
    [[nodiscard]] bool limits_own_log() const override {
        return applied().index() > 0 && member_state_.history().level >= cluster::Level::kHistory;
    }

    [[nodiscard]] health::Troubles troubles() const override {
        if (applied().index() == 0) {
            return {};
        }
        return {health::Trouble{health::Kind::kSequencerDisabled, std::to_string(options_.id)}.when(
            "follows", !leads_)};
    }
    void update_counters(Instant /*now*/) override {
        if (applied().index() == 0) {
            return;
        }
        if (!counter_.is_asked()) {
            counter_ = cluster::counter_about(
                options_.id, options_, client_, counter_type::kDisabled, "Sequencer disabled");
            if (options_.on_error) {
                options_.on_error({ErrorCode::kGeneric, why_no_sequencer(*this)});
            }
        }
        if (counter_.poll()) {
            counter_.set(1);
        }
    }

  private:
    const cluster::MemberOptions& options_;
    Client& client_;
    const cluster::StateMachine& member_state_;
    const bool& leads_;
    client::PendingCounter counter_;
};

}  // namespace

void install_disabled(cluster::MemberOptions& member, const LeaderOptions& options) {
    member.layer = {
        .make = [](const cluster::LayerPorts& ports) { return std::make_unique<DisabledLayer>(ports); },
        .log_max = options.log_max};
}

Result<std::int64_t> OrderLayer::apply(
    std::span<const std::byte> entry, std::int64_t position, const cluster::SessionTable& sessions) {
    const auto batch = sbe::Decoder<Batch>::decode(entry);
    if (position >= mark_at_ || !batch || batch->get<"leadershipTerm">() != batch_term_) [[unlikely]] {
        mark_at_ = on_mark(position);
        batch_term_ = batch ? batch->get<"leadershipTerm">() : batch_term_;
    }
    if (batch) [[likely]] {
        FULMAR_TRY_VOID(state_.apply(*batch, entry));
        if (router_ != nullptr) {
            router_->on_batch(*batch, entry);
        }
    } else {
        FULMAR_TRY_VOID(apply_rare(entry, position, sessions));
    }
    return applied().time_ns();
}

Status OrderLayer::apply_rare(
    std::span<const std::byte> entry, std::int64_t position, const cluster::SessionTable& sessions) {
    const auto opened = sbe::Decoder<Opened>::decode(entry);
    if (!opened) {
        FULMAR_TRY_VOID(state_.apply(entry, position));
        if (router_ != nullptr) {
            router_->on_entry(entry);
        }
        return Done{};
    }
    if (router_ != nullptr) {
        router_->before_opened(*opened, entry);
    }
    const cluster::SessionTable::Session* session = sessions.find(opened->get<"clusterSessionId">());
    const SourceState* source = nullptr;
    before_opened(*opened, position);
    const std::vector<std::byte> holder =
        session == nullptr ? std::vector<std::byte>()
                           : cluster::name_holder(cluster::logged_tenant(session->opening.response_channel),
                                 session->opening.principal);
    FULMAR_TRY_VOID(state_.apply(*opened, source, holder));
    if (router_ != nullptr && source != nullptr && session != nullptr) {
        router_->on_opened(*source, config::has_alias(session->opening.response_channel, config::kIdleAlias));
    }
    on_opened(*opened, source, position);
    return Done{};
}

void OrderLayer::on_history(const cluster::History& /*history*/, const cluster::Branch& branch) {
    state_.on_branch(branch);
    if (router_ != nullptr && branch.has_cut()) {
        router_->on_cut();
    }
}

Status OrderLayer::load_snapshot(std::uint16_t template_id, std::span<const std::byte> record) {
    FULMAR_TRY_VOID(state_.load_snapshot(template_id, record));
    if (router_ != nullptr) {
        router_->on_snapshot();
    }
    return Done{};
}

Result<std::span<const std::byte>> OrderLayer::answer(
    const cluster::OperatorQuestion& /*question*/, Instant /*now*/, std::span<std::byte> /*buffer*/) {
    return fail(ErrorCode::kNotSupported, why_no_sequencer(*this));
}

void OrderLayer::execute(
    std::span<const std::byte> /*command*/, raft::MemberId /*from*/, Instant /*now*/, CommandDone done) {
    done({why_no_sequencer(*this)});
}

}  // namespace fulmar::sequencer
