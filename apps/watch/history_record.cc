#include "apps/watch/history_record.h"

#include <utility>

#include "layout/commands.h"
#include "layout/events.h"
#include "layout/fulmar_commands.h"

namespace fulmar::watch {
namespace {

using Json = nlohmann::ordered_json;

/// Its name, and its fields as JSON.
struct Told {
    const char* what = "";
    Json fields;
};

template <class Message, class Fields>
Told tell(const char* what, std::span<const std::byte> bytes, Fields&& fields) {
    const auto message = Message::decode(bytes);
    return {what, message ? fields(*message) : Json{{"bytes", bytes.size()}}};
}

Json of_add(const auto& command) {
    return {{"client_id", command.client_id}, {"id", command.correlation_id},
        {"stream_id", command.stream_id}, {"channel", command.channel}};
}
Json of_remove(const auto& command) {
    return {{"client_id", command.client_id}, {"id", command.registration_id}};
}
Json of_destination(const layout::DestinationCommand& command) {
    return {{"client_id", command.client_id}, {"id", command.registration_id}, {"channel", command.channel}};
}
Json of_counter(const auto& command) {
    return {{"client_id", command.client_id}, {"id", command.correlation_id}, {"type_id", command.type_id},
        {"label", command.label}};
}

Told tell_command(layout::CommandType type, std::span<const std::byte> bytes) {
    using namespace layout;
    const auto of_client = [](const auto& command) { return Json{{"client_id", command.client_id}}; };
    switch (type) {
        case CommandType::kAddPublication:
            return tell<AddPublication>("add publication", bytes, of_add<AddPublication>);
        case CommandType::kAddExclusivePublication:
            return tell<AddPublication>("add exclusive publication", bytes, of_add<AddPublication>);
        case CommandType::kAddSubscription:
            return tell<AddSubscription>("add subscription", bytes, of_add<AddSubscription>);
        case CommandType::kRemovePublication:
            return tell<RemovePublication>("remove publication", bytes, of_remove<RemovePublication>);
        case CommandType::kRemoveSubscription:
            return tell<RemoveResource>("remove subscription", bytes, of_remove<RemoveResource>);
        case CommandType::kRemoveCounter:
            return tell<RemoveResource>("remove counter", bytes, of_remove<RemoveResource>);
        case CommandType::kAddDestination:
            return tell<DestinationCommand>("add destination", bytes, of_destination);
        case CommandType::kRemoveDestination:
            return tell<DestinationCommand>("remove destination", bytes, of_destination);
        case CommandType::kAddReceiveDestination:
            return tell<DestinationCommand>("add receive destination", bytes, of_destination);
        case CommandType::kRemoveReceiveDestination:
            return tell<DestinationCommand>("remove receive destination", bytes, of_destination);
        case CommandType::kRemoveDestinationById:
            return tell<RemoveDestinationById>("remove destination", bytes, [](const auto& command) {
                return Json{{"client_id", command.client_id}, {"id", command.resource_registration_id},
                    {"destination_id", command.destination_registration_id}};
            });
        case CommandType::kAddCounter: return tell<AddCounter>("add counter", bytes, of_counter<AddCounter>);
        case CommandType::kAddStaticCounter:
            return tell<AddStaticCounter>("add static counter", bytes, of_counter<AddStaticCounter>);
        case CommandType::kRejectImage:
            return tell<RejectImage>("reject image", bytes, [](const auto& command) {
                return Json{{"client_id", command.client_id}, {"id", command.image_correlation_id},
                    {"reason", command.reason}};
            });
        case CommandType::kGetNextAvailableSessionId:
            return tell<GetNextAvailableSessionId>("get session id", bytes, [](const auto& command) {
                return Json{{"client_id", command.client_id}, {"id", command.correlation_id},
                    {"stream_id", command.stream_id}};
            });
        case CommandType::kClientKeepalive: return tell<ClientCommand>("keepalive", bytes, of_client);
        case CommandType::kClientClose: return tell<ClientCommand>("close client", bytes, of_client);
        case CommandType::kTerminateDriver: return tell<TerminateDriver>("end driver", bytes, of_client);
    }
    return {"unknown command", {{"type", static_cast<std::int32_t>(type)}, {"bytes", bytes.size()}}};
}

Told tell_event(layout::EventType type, std::span<const std::byte> bytes) {
    using namespace layout;
    const auto of_publication = [](const PublicationReady& event) {
        return Json{{"id", event.correlation_id}, {"registration_id", event.registration_id},
            {"session_id", event.session_id}, {"stream_id", event.stream_id}};
    };
    const auto of_counter_event = [](const CounterEvent& event) {
        return Json{{"id", event.correlation_id}, {"counter_id", event.counter_id}};
    };
    switch (type) {
        case EventType::kError:
            return tell<ErrorEvent>("refused", bytes, [](const auto& event) {
                return Json{{"id", event.offending_correlation_id}, {"code", event.error_code},
                    {"error", event.message}};
            });
        case EventType::kAvailableImage:
            return tell<AvailableImage>("image available", bytes, [](const auto& event) {
                return Json{{"id", event.image_correlation_id},
                    {"subscription_id", event.subscription_registration_id}, {"session_id", event.session_id},
                    {"stream_id", event.stream_id}, {"source", event.source_identity}};
            });
        case EventType::kUnavailableImage:
            return tell<UnavailableImage>("image gone", bytes, [](const auto& event) {
                return Json{{"id", event.image_correlation_id},
                    {"subscription_id", event.subscription_registration_id}, {"stream_id", event.stream_id},
                    {"channel", event.channel}};
            });
        case EventType::kPublicationReady:
            return tell<PublicationReady>("publication ready", bytes, of_publication);
        case EventType::kExclusivePublicationReady:
            return tell<PublicationReady>("exclusive publication ready", bytes, of_publication);
        case EventType::kSubscriptionReady:
            return tell<SubscriptionReady>("subscription ready", bytes, [](const auto& event) {
                return Json{{"id", event.correlation_id}};
            });
        case EventType::kOperationSuccess:
            return tell<OperationSuccess>("done", bytes, [](const auto& event) {
                return Json{{"id", event.correlation_id}};
            });
        case EventType::kCounterReady: return tell<CounterEvent>("counter ready", bytes, of_counter_event);
        case EventType::kStaticCounter:
            return tell<CounterEvent>("static counter ready", bytes, of_counter_event);
        case EventType::kUnavailableCounter:
            return tell<CounterEvent>("counter gone", bytes, of_counter_event);
        case EventType::kClientTimeout:
            return tell<ClientTimeout>("client timed out", bytes, [](const auto& event) {
                return Json{{"client_id", event.client_id}};
            });
        case EventType::kPublicationError:
            return tell<PublicationError>("publication rejected", bytes, [](const auto& event) {
                return Json{{"id", event.registration_id}, {"session_id", event.session_id},
                    {"stream_id", event.stream_id}, {"error", event.message}};
            });
        case EventType::kNextAvailableSessionId:
            return tell<NextAvailableSessionId>("session id", bytes, [](const auto& event) {
                return Json{{"id", event.correlation_id}, {"session_id", event.session_id}};
            });
    }
    return {"unknown event", {{"type", static_cast<std::int32_t>(type)}, {"bytes", bytes.size()}}};
}

}  // namespace

HistoryRecord decode_record(const layout::HistoryEntry& entry) {
    constexpr std::int32_t kFirstEvent = 0x0f01;
    const auto set_fault = static_cast<std::int32_t>(layout::FulmarCommandType::kSetFault);
    const bool is_event = entry.type >= kFirstEvent && entry.type != set_fault;
    Told told;
    if (entry.type == set_fault) {
        told = tell<layout::SetFault>("set fault", entry.message(), [](const auto& command) {
            return Json{{"client_id", command.client_id}, {"port", command.port}, {"spec", command.spec}};
        });
    } else if (is_event) {
        told = tell_event(static_cast<layout::EventType>(entry.type), entry.message());
    } else {
        told = tell_command(static_cast<layout::CommandType>(entry.type), entry.message());
    }
    return {entry.number, entry.epoch_ns, entry.type, is_event, told.what, std::move(told.fields)};
}

std::string fields_text(const HistoryRecord& record) {
    std::string text;
    for (const auto& [name, value] : record.fields.items()) {
        text += " " + name + "=" + value.dump(-1, ' ', false, Json::error_handler_t::replace);
    }
    return text;
}

}  // namespace fulmar::watch
