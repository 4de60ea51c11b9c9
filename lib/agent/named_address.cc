#include "agent/named_address.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

namespace fulmar::agent {

void NamedAddress::look_up(ConductorServices& services) {
    is_check_ = false;
    if (task_id_ != 0) {
        return;
    }
    auto task = std::make_unique<ResourceTask>();
    task->kind = ResourceTask::Kind::kResolve;
    task->host = name_.host;
    task_id_ = services.resources.submit(std::move(task));
}

void NamedAddress::look_up_if_silent(ConductorServices& services, Instant now, Instant heard) {
    if (silent_since_ == Instant{}) {
        silent_since_ = now;
    }
    silent_since_ = std::max(silent_since_, heard);
    if (now - silent_since_ >= kSilence) {
        silent_since_ = now;
        check_at_ = now + kCheckInterval;
        look_up(services);
    }
    check_if_due(services, now);
}

void NamedAddress::check(ConductorServices& services, Instant now) {
    if (std::exchange(check_at_, now + kCheckInterval) != Instant{} && task_id_ == 0) {
        look_up(services);
        is_check_ = true;
    }
}

bool NamedAddress::take_answer(ConductorServices& services, const ResourceTask& task, std::string_view key) {
    const std::string name = std::string(key) + "=" + name_.text();
    task_id_ = 0;
    if (is_check_ && (task.error || std::ranges::count(task.addresses, address_.ip) > 0)) {
        return false;
    }
    if (task.error) {
        // One that is asked for when the driver closes has done nothing wrong.
        if (task.error->code != ErrorCode::kResourceTemporarilyUnavailable) {
            services.log_error(task.error->code, task.error->message + ": " + name);
        }
        return false;
    }
    const port::Endpoint found{task.address, address_.port};
    if (found == address_) {
        return false;
    }
    const auto route = services.ports.route(found.ip);
    if (found.ip.is_any() || !route || *route != port_ || found.ip.family != address_.ip.family) {
        services.log_error(ErrorCode::kInvalidChannel,
            name + " is " + port::to_string(found) +
                " now, which the channel's port does not reach: remove it and add it again");
        return false;
    }
    address_ = found;
    services.system[layout::SystemCounter::kResolutionChanges].increment_relaxed();
    return true;
}

void move_endpoint(
    ChannelEndpoint& endpoint, port::Endpoint ChannelIdentity::*peer, const port::Endpoint& to) {
    const std::string before = port::to_string(endpoint.identity.*peer);
    const std::size_t at = endpoint.canonical.find("-" + before);
    if (at != std::string::npos) {
        endpoint.canonical.replace(at + 1, before.size(), port::to_string(to));
    }
    endpoint.identity.*peer = to;
}

}  // namespace fulmar::agent
