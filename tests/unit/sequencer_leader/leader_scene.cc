#include "tests/unit/sequencer_leader/leader_scene.h"

#include "cluster_member/tenants.h"
#include "fulmar/sbe/dispatch.h"
#include "sequencer/leader/control/control_requests.h"
#include "sequencer/order/refusal.h"

namespace fulmar::sequencer::test {

ControlledAction LeaderScene::say(std::span<const std::byte> message) {
    switch (sbe::read_header<SequencerSchema>(message)->template_id) {
        case ControlRequest::kId: return execute(message, {options, sessions(), leader, now()});
        case BatchRequest::kId: return leader.on_batch(message, is_suspended, now());
        default: return leader.on_message(message, now());
    }
}

void LeaderScene::on_logged(std::span<const std::byte> entry, std::int64_t position) {
    (void)sbe::dispatch<LogEvents>(entry, [&]<class M>(const sbe::Decoder<M>& event) {
        Status done = Done{};
        if constexpr (std::is_same_v<M, Opened>) {
            const SourceState* source = nullptr;
            const SessionId id = event.template get<"clusterSessionId">();
            const cluster::ClientSessions::Session* session = sessions().find(id);
            done = applied.apply(event, source,
                session == nullptr
                    ? std::vector<std::byte>()
                    : cluster::name_holder(session->is_tenant ? session->owner : "", session->principal));
            leader.on_opened(id, event.template get<"openId">(), source, position);
        } else {
            done = applied.apply(event);
        }
        CHECK_MESSAGE(done, (done ? "" : done.error().message));
    });
}

std::vector<std::string> LeaderScene::texts() const {
    std::vector<std::string> texts;
    for (const Bytes& event : log) {
        if (const auto refused = sbe::Decoder<Refused>::decode(event)) {
            texts.push_back(applied.find(refused->get<"source">())->name + " refused " +
                            std::to_string(refused->get<"count">()) + ": " +
                            explain(refused->get<"reason">(), refused->data<"awaited">()));
        } else if (const auto batch = sbe::Decoder<Batch>::decode(event)) {
            BatchReader reader{std::span(event).subspan(batch->encoded_length())};
            while (const auto message = reader.next()) {
                texts.push_back(
                    applied.find(batch->get<"source">())->name + ": " +
                    std::string(reinterpret_cast<const char*>(message->bytes.data()), message->bytes.size()));
            }
        }
    }
    return texts;
}

}  // namespace fulmar::sequencer::test
