#include "agent/pending_commands.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/assert.h"
#include "base/plant.h"
#include "layout/commands.h"

namespace fulmar::agent {
namespace {

bool is_add(std::int32_t type) {
    switch (static_cast<layout::CommandType>(type)) {
        case layout::CommandType::kAddPublication:
        case layout::CommandType::kAddExclusivePublication:
        case layout::CommandType::kAddSubscription:
        case layout::CommandType::kAddDestination:
        case layout::CommandType::kAddReceiveDestination:
        case layout::CommandType::kAddCounter:
        case layout::CommandType::kAddStaticCounter: return true;
        default: return false;
    }
}

/// No add can refer to it before it is there.
bool stands_alone(const PendingAdd& add) {
    return add.kind == PendingAdd::Kind::kSendDestination || (add.is_exclusive() && !add.params.tags);
}

/// Returns whether the command's effect depends on its order with the add.
bool refers_to(const PendingCommands::Command& command, const PendingAdd& add) {
    using enum layout::CommandType;
    switch (static_cast<layout::CommandType>(command.type)) {
        case kClientClose: return true;
        case kRemovePublication:
        case kRemoveSubscription: {
            const auto removal = layout::RemoveResource::decode(command.record);
            return removal && removal->registration_id == add.correlation_id;
        }
        case kRemoveDestinationById: {
            const auto removal = layout::RemoveDestinationById::decode(command.record);
            return removal && (removal->destination_registration_id == add.correlation_id ||
                                  removal->resource_registration_id == add.correlation_id);
        }
        case kAddDestination:
        case kRemoveDestination:
        case kAddReceiveDestination:
        case kRemoveReceiveDestination: {
            const auto change = layout::DestinationCommand::decode(command.record);
            return change &&
                   (change->registration_id == add.correlation_id ||
                       (change->registration_id == add.target_id && change->channel == add.channel));
        }
        default: return false;
    }
}

}  // namespace

bool PendingCommands::Client::lets_pass(std::int32_t type, Instant now) const {
    return (!is_add(type) || adds.size() < kAddsMax) && std::ranges::all_of(adds, [&](const auto& add) {
        return now >= add->slow_from || (is_add(type) && stands_alone(*add));
    });
}

PendingCommands::Client* PendingCommands::find(std::int64_t client_id) const {
    const auto known = std::find_if(
        clients_.begin(), clients_.end(), [&](const auto& client) { return client->id == client_id; });
    return known == clients_.end() ? nullptr : known->get();
}

bool PendingCommands::must_wait(std::int64_t client_id, std::int32_t type) const {
    const Client* client = find(client_id);
    return client != nullptr &&
           !(client->waiting.empty() && client->parked.empty() && client->lets_pass(type));
}

void PendingCommands::start(PendingAdd add) {
    Client* client = find(add.client_id);
    if (client == nullptr) {
        clients_.push_back(std::make_unique<Client>());
        client = clients_.back().get();
        client->id = add.client_id;
    }
    client->adds.push_back(std::make_unique<PendingAdd>(std::move(add)));
}

PendingAdd* PendingCommands::find_by_task(std::uint64_t task_id) {
    for (const auto& client : clients_) {
        for (const auto& add : client->adds) {
            if (add->task_id == task_id) {
                return add.get();
            }
        }
    }
    return nullptr;
}

PendingAdd PendingCommands::finish(const PendingAdd& add) {
    Client& client = *find(add.client_id);
    std::move(client.parked.rbegin(), client.parked.rend(), std::front_inserter(client.waiting));
    client.parked.clear();
    auto& adds = client.adds;
    const auto known =
        std::find_if(adds.begin(), adds.end(), [&add](const auto& each) { return each.get() == &add; });
    FULMAR_ASSERT(known != adds.end(), "an add is finished once");
    PendingAdd finished = std::move(**known);
    adds.erase(known);
    return finished;
}

Status PendingCommands::defer(std::int64_t client_id, std::int32_t type, std::span<const std::byte> record) {
    FULMAR_SIM_ASSERT(has(client_id), "a command waits only for its own client's earlier ones");
    Client& client = *find(client_id);
    if (client.waiting_bytes + record.size() > kWaitingMax) {
        return fail(ErrorCode::kResourceTemporarilyUnavailable,
            "this client has " + std::to_string(kWaitingMax / 1024 / 1024) +
                " MiB of commands waiting for an earlier one to finish: wait for its answer");
    }
    client.waiting_bytes += record.size();
    client.waiting.push_back({type, {record.begin(), record.end()}});
    return Done{};
}

std::optional<PendingCommands::Command> PendingCommands::next(Instant now) {
    for (const auto& client : clients_) {
        while (!client->waiting.empty() && client->lets_pass(client->waiting.front().type, now)) {
            Command command = std::move(client->waiting.front());
            client->waiting.pop_front();
            if (std::ranges::any_of(
                    client->adds, [&](const auto& add) { return refers_to(command, *add); })) {
                client->parked.push_back(std::move(command));
                continue;
            }
            FULMAR_SIM_ASSERT(
                client->waiting_bytes >= command.record.size(), "each waiting command is counted");
            client->waiting_bytes -= command.record.size();
            return command;
        }
    }
    forget_idle();
    return std::nullopt;
}

void PendingCommands::drop_waiting() {
    for (const auto& client : clients_) {
        client->waiting.clear();
        client->parked.clear();
    }
    forget_idle();
}

void PendingCommands::forget_idle() {
    std::erase_if(
        clients_, [](const auto& client) { return client->adds.empty() && client->waiting.empty(); });
}

}  // namespace fulmar::agent
