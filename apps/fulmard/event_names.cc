#include "apps/fulmard/event_names.h"

#include <algorithm>
#include <array>

#include "layout/commands.h"
#include "layout/events.h"
#include "layout/fulmar_commands.h"

namespace fulmar::fulmard {
namespace {

using layout::CommandType;
using layout::EventType;

constexpr EventNames::value_type named(auto type, std::string_view name) {
    return {static_cast<std::int32_t>(type), name};
}

constexpr std::array kEvents{
    named(CommandType::kAddPublication, "CMD_IN_ADD_PUBLICATION"),
    named(CommandType::kAddExclusivePublication, "CMD_IN_ADD_EXCLUSIVE_PUBLICATION"),
    named(CommandType::kRemovePublication, "CMD_IN_REMOVE_PUBLICATION"),
    named(CommandType::kAddSubscription, "CMD_IN_ADD_SUBSCRIPTION"),
    named(CommandType::kRemoveSubscription, "CMD_IN_REMOVE_SUBSCRIPTION"),
    named(CommandType::kAddDestination, "CMD_IN_ADD_DESTINATION"),
    named(CommandType::kRemoveDestination, "CMD_IN_REMOVE_DESTINATION"),
    named(CommandType::kRemoveDestinationById, "CMD_IN_REMOVE_DESTINATION_BY_ID"),
    named(CommandType::kAddReceiveDestination, "CMD_IN_ADD_RCV_DESTINATION"),
    named(CommandType::kRemoveReceiveDestination, "CMD_IN_REMOVE_RCV_DESTINATION"),
    named(CommandType::kAddCounter, "CMD_IN_ADD_COUNTER"),
    named(CommandType::kAddStaticCounter, "CMD_IN_ADD_STATIC_COUNTER"),
    named(CommandType::kRemoveCounter, "CMD_IN_REMOVE_COUNTER"),
    named(CommandType::kRejectImage, "CMD_IN_REJECT_IMAGE"),
    named(CommandType::kGetNextAvailableSessionId, "CMD_IN_GET_NEXT_AVAILABLE_SESSION_ID"),
    named(CommandType::kClientKeepalive, "CMD_IN_KEEPALIVE_CLIENT"),
    named(CommandType::kClientClose, "CMD_IN_CLIENT_CLOSE"),
    named(CommandType::kTerminateDriver, "CMD_IN_TERMINATE_DRIVER"),
    named(layout::FulmarCommandType::kSetFault, "CMD_IN_SET_FAULT"),
    named(EventType::kError, "CMD_OUT_ERROR"),
    named(EventType::kPublicationReady, "CMD_OUT_PUBLICATION_READY"),
    named(EventType::kExclusivePublicationReady, "CMD_OUT_EXCLUSIVE_PUBLICATION_READY"),
    named(EventType::kPublicationError, "CMD_OUT_PUBLICATION_ERROR"),
    named(EventType::kSubscriptionReady, "CMD_OUT_SUBSCRIPTION_READY"),
    named(EventType::kAvailableImage, "CMD_OUT_AVAILABLE_IMAGE"),
    named(EventType::kUnavailableImage, "CMD_OUT_ON_UNAVAILABLE_IMAGE"),
    named(EventType::kOperationSuccess, "CMD_OUT_ON_OPERATION_SUCCESS"),
    named(EventType::kCounterReady, "CMD_OUT_COUNTER_READY"),
    named(EventType::kStaticCounter, "CMD_OUT_STATIC_COUNTER"),
    named(EventType::kUnavailableCounter, "CMD_OUT_ON_UNAVAILABLE_COUNTER"),
    named(EventType::kClientTimeout, "CMD_OUT_ON_CLIENT_TIMEOUT"),
    named(EventType::kNextAvailableSessionId, "CMD_OUT_NEXT_AVAILABLE_SESSION_ID"),
};

}  // namespace

EventSelection select_events(std::string_view list) {
    EventSelection selection;
    while (!list.empty()) {
        const std::string_view name = list.substr(0, list.find_first_of(", "));
        list.remove_prefix(std::min(list.size(), name.size() + 1));
        const auto* const found = std::ranges::find(kEvents, name, &EventNames::value_type::second);
        if (name == "admin" || name == "all") {
            selection.known.insert(kEvents.begin(), kEvents.end());
        } else if (found != kEvents.end()) {
            selection.known.insert(*found);
        } else if (!name.empty()) {
            selection.unknown.emplace_back(name);
        }
    }
    return selection;
}

}  // namespace fulmar::fulmard
