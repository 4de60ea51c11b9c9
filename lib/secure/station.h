/// What a sealed port knows of one binding: who may be at its other ends, and who is there.
/// threads: the binding's agent.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>

#include "fulmar/time.h"
#include "port/packet_port.h"
#include "secure/keys.h"

namespace fulmar::secure {

class Sealer;

/// The way between a binding and one remote address.
struct Path {
    /// A run that has answered at the address.
    struct Answer {
        RunId run;
        Side side = Side::kSender;
        Cookie cookie{};
    };

    [[nodiscard]] Keys* keys() const { return link != nullptr ? link->sealing : nullptr; }

    std::shared_ptr<Link> link;  ///< It stays after its end, for its peer's name.
    Side far_side = Side::kSender;
    std::uint8_t idle_sweeps = 0;
    Instant heard;  ///< the last right tag

    std::uint64_t question = 0;  ///< 0: none is open
    Instant asked;               ///< when that question was first sent
    Instant next_question;
    std::uint32_t lost_key = 0;     ///< the number that the peer has called unknown
    std::optional<Answer> awaited;  ///< whose link is not up yet
};

struct Station final : port::Binding::Attachment {
    Station(Sealer& agent, port::Binding& opened, const port::BindRequest& asked)
        : sealer(agent),
          binding(opened),
          request(asked.link),
          port(opened.local().port),
          is_tentative(asked.is_tentative),
          is_timed(asked.is_timed) {}

    [[nodiscard]] static Station& of(const port::Binding& binding) {
        return static_cast<Station&>(*binding.attachment);
    }

    [[nodiscard]] Path* find(const port::Endpoint& address) {
        return recent != nullptr && recent->first == address ? &recent->second : find_another(address);
    }
    [[nodiscard, gnu::noinline]] Path* find_another(const port::Endpoint& address) {
        const auto found = paths.find(address);
        if (found == paths.end()) {
            return nullptr;
        }
        recent = &*found;
        return &recent->second;
    }

    /// Finds the path that a packet from `source` is about. A host with several addresses may answer from
    /// another one than was dialled. `is_answer`: the packet must at least come from the dialled port.
    template <class Predicate>
    [[nodiscard]] std::pair<const port::Endpoint, Path>* find_if(
        const port::Endpoint& source, Predicate is_meant, bool is_answer = true) {
        if (const Path* path = find(source); path != nullptr && is_meant(*path)) {
            return recent;
        }
        const auto found = !request.dials ? paths.end() : std::ranges::find_if(paths, [&](const auto& each) {
            return (!is_answer || each.first.port == source.port) && is_meant(each.second);
        });
        return found == paths.end() ? nullptr : &*found;
    }

    Sealer& sealer;
    port::Binding& binding;
    const port::LinkRequest request;
    const std::uint16_t port;
    const bool is_tentative;  ///< A stranger may have the address that it dials.
    const bool is_timed;

    std::uint64_t number = 0;
    port::PacketQueue* queue = nullptr;  ///< of the port below
    Instant is_client_until;             ///< of a handshake
    std::map<port::Endpoint, Path> paths;
    std::pair<const port::Endpoint, Path>* recent = nullptr;
};

}  // namespace fulmar::secure
