#include "sequencer/leader/order_layer.h"

#include <memory>
#include <string>

#include "base/bytes.h"
#include "cluster/cluster_schema.h"
#include "cluster_member/member_counters.h"
#include "sequencer/leader/counters.h"
#include "sequencer/leader/options.h"

namespace fulmar::sequencer {
namespace {

constexpr std::string_view kNoSequencer =
    "this cluster is no sequencer: its members have no [sequencer] table with `enabled = true`";

template <class M>
[[gnu::cold]] Unexpected<Error> malformed_entry(std::span<const std::byte> entry) {
    const sbe::Fault fault = sbe::Decoder<M>::decode(entry).error().fault;
    return fail(ErrorCode::kGeneric, std::string(M::kName) + ": " + std::string(sbe::to_string(fault)));
}

/// Keeps the order of a member whose sequencer is not enabled, and says that nobody serves it.
class DisabledLayer final : public OrderLayer {
  public:
    explicit DisabledLayer(const cluster::LayerPorts& ports)
        : options_(ports.options), client_(ports.client) {}

    [[nodiscard]] std::string_view trouble() const override {
        return applied().index() == 0
                   ? ""
                   : "this member holds a sequencer's order, but its sequencer is not enabled, so it serves no "
                     "gateway and no application: restart it with `enabled = true` in its [sequencer] table";
    }
    void update_counters(Instant /*now*/) override {
        if (applied().index() == 0) {
            return;
        }
        if (!counter_.is_asked()) {
            counter_ = cluster::counter_about(
                options_.id, options_, client_, counter_type::kDisabled, "Sequencer disabled");
            if (options_.on_error) {
                options_.on_error({ErrorCode::kGeneric, std::string(trouble())});
            }
        }
        if (counter_.poll()) {
            counter_.set(1);
        }
    }

  private:
    const cluster::MemberOptions& options_;
    Client& client_;
    client::PendingCounter counter_;
};

}  // namespace

void install_disabled(cluster::MemberOptions& member, const LeaderOptions& options) {
    member.layer = {
        .make = [](const cluster::LayerPorts& ports) { return std::make_unique<DisabledLayer>(ports); },
        .log_max = options.log_max};
}

template <class M>
Result<std::int64_t> OrderLayer::apply_as(std::span<const std::byte> entry) {
    const auto event = sbe::Decoder<M>::decode(entry);
    if (!event) {
        return malformed_entry<M>(entry);
    }
    FULMAR_TRY_VOID(applied_.apply(*event));
    return applied_.time_ns();
}

Result<std::int64_t> OrderLayer::apply(
    std::span<const std::byte> entry, std::int64_t position, const cluster::SessionTable& sessions) {
    const auto template_id = base::load_le<std::uint16_t>(entry.data(), cluster::kTemplateIdAt);
    switch (template_id) {
        case Batch::kId: return apply_as<Batch>(entry);
        case Opened::kId: return apply_opened(entry, position, sessions);
        case Gone::kId: return apply_as<Gone>(entry);
        case Refused::kId: return apply_as<Refused>(entry);
        case Tick::kId: return apply_as<Tick>(entry);
        case StateHash::kId: return apply_as<StateHash>(entry);
        case Diverged::kId: return apply_as<Diverged>(entry);
        case Snapshot::kId: return apply_as<Snapshot>(entry);
        case Instruction::kId: return apply_as<Instruction>(entry);
        default: break;
    }
    return fail(ErrorCode::kGeneric, "event " + std::to_string(template_id) +
                                         " of a sequencer is unknown here: the log is of a newer version");
}

Result<std::int64_t> OrderLayer::apply_opened(
    std::span<const std::byte> entry, std::int64_t position, const cluster::SessionTable& sessions) {
    const auto opened = sbe::Decoder<Opened>::decode(entry);
    if (!opened) {
        return malformed_entry<Opened>(entry);
    }
    const cluster::SessionTable::Session* session = sessions.find(opened->get<"clusterSessionId">());
    const SourceState* source = nullptr;
    FULMAR_TRY_VOID(applied_.apply(*opened, source,
        session == nullptr ? std::span<const std::byte>() : std::span(session->opening.principal)));
    on_opened(*opened, source, position);
    return applied_.time_ns();
}

Result<std::span<const std::byte>> OrderLayer::answer(
    const cluster::OperatorQuestion& /*question*/, Instant /*now*/, std::span<std::byte> /*buffer*/) {
    return fail(ErrorCode::kNotSupported, std::string(trouble().empty() ? kNoSequencer : trouble()));
}

void OrderLayer::obey(std::span<const std::byte> /*command*/, Instant /*now*/, CommandDone done) {
    done({trouble().empty() ? kNoSequencer : trouble()});
}

}  // namespace fulmar::sequencer
