#include "tests/unit/sequencer_leader/leader_scene.h"

#include "fulmar/sbe/dispatch.h"
#include "sequencer/order/refusal.h"

namespace fulmar::cluster::test {

void DeskScene::apply(std::span<const std::byte> message, std::int64_t position) {
    using namespace sequencer;
    log.emplace_back(message.begin(), message.end());
    log_end = position;
    (void)sbe::dispatch<LogEvents>(message, [&]<class M>(const sbe::Decoder<M>& event) {
        Status done = Done{};
        if constexpr (std::is_same_v<M, sequencer::Opened>) {
            const SourceState* source = nullptr;
            const SessionId id = event.template get<"clusterSessionId">();
            const ClientSessions::Session* session = sessions_.find(id);
            done = applied.apply(event, source,
                session == nullptr ? std::span<const std::byte>() : std::span(session->principal));
            desk.on_source(id, event.template get<"openId">(), source, position);
        } else {
            done = applied.apply(event);
        }
        CHECK_MESSAGE(done, (done ? "" : done.error().message));
    });
}

std::vector<std::string> DeskScene::texts() const {
    using namespace sequencer;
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

}  // namespace fulmar::cluster::test
