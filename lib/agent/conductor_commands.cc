// Decoding clients' commands and answering those that need no work by others.
#include <algorithm>
#include <cstdio>
#include <cstring>
#include <utility>

#include "agent/channel_links.h"
#include "agent/conductor.h"
#include "config/aliases.h"
#include "config/channel_uri.h"
#include "config/type_of_service.h"

namespace fulmar::agent {

using layout::CommandType;

namespace {

std::string hex(std::int32_t type) {
    char text[16];
    std::snprintf(text, sizeof text, "0x%x", static_cast<unsigned>(type));
    return text;
}

/// Its beginning is enough to tell which channel was meant.
Error too_long(std::string_view channel) {
    return {ErrorCode::kInvalidChannel,
        "a channel of " + std::to_string(channel.size()) + " characters is longer than the " +
            std::to_string(layout::kChannelMax) +
            " that are allowed: channel=" + std::string(channel.substr(0, layout::kChannelMax))};
}

}  // namespace

template <class Command, class Execute>
void Conductor::decode_and(std::span<const std::byte> record, CommandType type, Execute&& execute) {
    const auto decoded = Command::decode(record);
    if (decoded) {
        if constexpr (requires { decoded->channel; }) {
            if (decoded->channel.size() > layout::kChannelMax) {
                services_.refuse(decoded->correlation_id, too_long(decoded->channel));
                return;
            }
        }
        execute(*decoded);
        return;
    }
    const layout::DecodeFault fault = decoded.error();
    std::string message = "malformed command " + hex(static_cast<std::int32_t>(type)) + ": ";
    message += to_string(fault);
    const auto head = layout::ClientCommand::decode(record);
    if (fault == layout::DecodeFault::kTooShort || !head) {
        services_.log_refusal(ErrorCode::kMalformedCommand, message);  // nobody to answer
        return;
    }
    services_.refuse(head->correlation_id, ErrorCode::kMalformedCommand, std::move(message));
}

void Conductor::on_command(Instant now, std::int32_t type, std::span<const std::byte> record) {
    const auto command_type = static_cast<CommandType>(type);
    if (type == static_cast<std::int32_t>(layout::FulmarCommandType::kSetFault)) {
        decode_and<layout::SetFault>(
            record, command_type, [&](const auto& command) { on_set_fault(command); });
        return;
    }
    dispatch(now, command_type, record);
}

void Conductor::dispatch(Instant now, CommandType type, std::span<const std::byte> record) {
    const auto add = [this](PendingAdd::Kind kind) {
        return [this, kind](const auto& command) {
            PendingAdd pending;
            pending.kind = kind;
            pending.client_id = command.client_id;
            pending.correlation_id = command.correlation_id;
            pending.stream_id = command.stream_id;
            pending.channel = command.channel;
            on_add(std::move(pending));
        };
    };
    switch (type) {
        case CommandType::kAddPublication:
            decode_and<layout::AddPublication>(record, type, add(PendingAdd::Kind::kPublication));
            break;
        case CommandType::kAddExclusivePublication:
            decode_and<layout::AddPublication>(record, type, add(PendingAdd::Kind::kExclusivePublication));
            break;
        case CommandType::kAddSubscription:
            decode_and<layout::AddSubscription>(record, type, add(PendingAdd::Kind::kSubscription));
            break;
        case CommandType::kRemovePublication:
            decode_and<layout::RemovePublication>(
                record, type, [&](const auto& command) { publication_links_.on_remove(now, command); });
            break;
        case CommandType::kRemoveSubscription:
            decode_and<layout::RemoveResource>(
                record, type, [&](const auto& command) { subscriptions_.on_remove(command); });
            break;
        case CommandType::kClientKeepalive:
            decode_and<layout::ClientCommand>(
                record, type, [&](const auto& command) { clients_.on_keepalive(command.client_id); });
            break;
        case CommandType::kClientClose:
            decode_and<layout::ClientCommand>(
                record, type, [&](const auto& command) { clients_.on_close(command.client_id); });
            break;
        case CommandType::kAddCounter:
            decode_and<layout::AddCounter>(record, type, [&](const auto& command) {
                if (admit_client(command)) {
                    client_counters_.on_add(command);
                    if (command.type_id == layout::counter_type::kLinkOwnNotice) {
                        link_counters_.on_own_notice(command.label);
                    }
                }
            });
            break;
        case CommandType::kAddStaticCounter:
            decode_and<layout::AddStaticCounter>(record, type, [&](const auto& command) {
                if (admit_client(command)) {
                    client_counters_.on_add_static(command);
                }
            });
            break;
        case CommandType::kRemoveCounter:
            decode_and<layout::RemoveResource>(
                record, type, [&](const auto& command) { client_counters_.on_remove(command); });
            break;
        case CommandType::kTerminateDriver:
            decode_and<layout::TerminateDriver>(
                record, type, [&](const auto& command) { on_terminate(command); });
            break;
        case CommandType::kRejectImage:
            decode_and<layout::RejectImage>(
                record, type, [&](const auto& command) { on_reject_image(now, command); });
            break;
        case CommandType::kGetNextAvailableSessionId:
            decode_and<layout::GetNextAvailableSessionId>(
                record, type, [&](const auto& command) { on_next_session_id(command); });
            break;
        case CommandType::kAddDestination:
            decode_and<layout::DestinationCommand>(record, type, [&](const auto& command) {
                on_add_destination(PendingAdd::Kind::kSendDestination, command);
            });
            break;
        case CommandType::kRemoveDestination:
            decode_and<layout::DestinationCommand>(
                record, type, [&](const auto& command) { on_remove_send_destination(command); });
            break;
        case CommandType::kAddReceiveDestination:
            decode_and<layout::DestinationCommand>(record, type, [&](const auto& command) {
                on_add_destination(PendingAdd::Kind::kReceiveDestination, command);
            });
            break;
        case CommandType::kRemoveReceiveDestination:
            decode_and<layout::DestinationCommand>(
                record, type, [&](const auto& command) { on_remove_receive_destination(command); });
            break;
        case CommandType::kRemoveDestinationById:
            decode_and<layout::RemoveDestinationById>(
                record, type, [&](const auto& command) { on_remove_destination_by_id(command); });
            break;
        default:
            services_.log_refusal(ErrorCode::kUnknownCommand,
                "unknown command " + hex(static_cast<std::int32_t>(type)) + " in the command ring");
            break;
    }
}

/// The first command that adds something makes its client known.
template <class Command>
bool Conductor::admit_client(const Command& command) {
    const Status admitted = clients_.admit(command.client_id);
    if (!admitted) {
        services_.refuse(command.correlation_id, admitted.error());
    }
    return admitted.has_value();
}

void Conductor::on_add_destination(PendingAdd::Kind kind, const layout::DestinationCommand& command) {
    PendingAdd add;
    add.kind = kind;
    add.client_id = command.client_id;
    add.correlation_id = command.correlation_id;
    add.target_id = command.registration_id;
    add.channel = command.channel;
    on_add(std::move(add));
}

void Conductor::on_add(PendingAdd add) {
    if (!admit_client(add)) {
        return;
    }
    auto params = config::parse_channel(add.channel);
    Status usable = Done{};
    if (!params) {
        usable = Unexpected{params.error()};
    } else if (options_.strict_uri) {
        usable = config::check_strict(*params);
    }
    if (usable) {
        add.params = std::move(params).value();
        add.traits = config::traits_of(add.params, add.stream_id);
        // Counters and errors show the channel, and a feed's `gtag` is a secret.
        if (add.params.group_tag && add.stream_id == config::kFeedStreamId) {
            config::ChannelUri shown = config::ChannelUri::parse(add.channel).value();
            shown.erase("gtag");
            add.channel = shown.text();
        }
        usable = choose_link(services_, add);
    }
    if (!usable) {
        Error error = std::move(usable).error();
        error.message += ": channel=" + add.channel;
        services_.refuse(add.correlation_id, error);
        return;
    }
    if (!add.params.unknown.empty()) {
        unknown_keys_.increment_relaxed();  // A newer client's, or a slip that our own client names.
    }
    if (const std::string why = config::TypeOfService::doubt(add.params.socket_tos.value_or(0));
        !why.empty()) {
        services_.log_warning(
            "a channel's socket-tos is " + std::to_string(*add.params.socket_tos) + ": " + why);
    }
    pending_.start(std::move(add));
}

void Conductor::on_terminate(const layout::TerminateDriver&) {
    // No answer either way: the client sees the heartbeat stop, or it does not.
    if (options_.allow_terminate) {
        terminate_requested_ = true;
    } else {
        services_.log_refusal(ErrorCode::kNotSupported,
            "a client has asked the driver to terminate, which it does only with termination-validator=allow");
    }
}

void Conductor::on_reject_image(Instant now, const layout::RejectImage& command) {
    if (ImageState* image = images_.find(command.image_correlation_id)) {
        images_.reject(*image, command.reason);
    } else if (IpcPublicationState* publication = ipc_publications_.find(command.image_correlation_id);
               publication != nullptr && !publication->params.is_raw) {
        ipc_publications_.reject(now, *publication, command.reason);
    } else {
        services_.refuse(
            command.correlation_id, ErrorCode::kGeneric, "reject image: no image has that correlation id");
        return;
    }
    services_.system[layout::SystemCounter::kImagesRejected].increment_relaxed();
    services_.events.operation_success(command.correlation_id);
}

void Conductor::on_next_session_id(const layout::GetNextAvailableSessionId& command) {
    const std::int32_t session_id = session_ids_.take([&](std::int32_t candidate) {
        return network_publications_.uses_session(command.stream_id, candidate) ||
               ipc_publications_.uses_session(command.stream_id, candidate);
    });
    services_.events.send(layout::EventType::kNextAvailableSessionId,
        layout::NextAvailableSessionId{command.correlation_id, session_id});
}

void Conductor::on_set_fault(const layout::SetFault& command) {
    bool changed = false;
    std::optional<Error> why_not;
    std::string names;
    for (port::PacketPort* port : services_.ports.ports()) {
        names += names.empty() ? "" : ", ";
        names += port->name();
        if (!command.port.empty() && port->name() != command.port) {
            continue;
        }
        if (const Status done = port->set_fault(command.spec); done) {
            changed = true;
        } else if (!why_not || done.error().code != ErrorCode::kNotSupported) {
            why_not = done.error();  // a wrong spec says more than a port that takes none
        }
    }
    if (!changed) {
        services_.refuse(command.correlation_id,
            why_not.value_or(Error{ErrorCode::kGeneric,
                "no port is named '" + std::string(command.port) + "'; ports are: " + names}));
        return;
    }
    if (context_.port_counters != nullptr) {
        context_.port_counters->update();  // who asked may look at once
    }
    services_.events.operation_success(command.correlation_id);
}

}  // namespace fulmar::agent
