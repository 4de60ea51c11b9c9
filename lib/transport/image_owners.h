/// The peers that may write into an image. Each binding has one: the first that has used it for this stream.
/// threads: the receiver agent.  Bound: kOwnersMax, which is as many as a subscription has destinations.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>

#include "port/packet_port.h"
#include "transport/image_paths.h"

namespace fulmar::transport {

class ImageOwners {
  public:
    /// Returns false if the binding belongs to another peer.
    bool claim(const port::Binding* binding, const LinkPeer* peer) {
        if (const Owner* known = find(binding)) {
            return known->peer == peer;
        }
        Owner* free = find(nullptr);
        if (free != nullptr) {
            *free = {binding, peer};
        }
        return free != nullptr;
    }
    void remove(const port::Binding* binding) {
        if (Owner* known = find(binding)) {
            *known = {};
        }
    }

  private:
    static constexpr std::size_t kOwnersMax = ImagePaths::kPathsMax;

    struct Owner {
        const port::Binding* binding = nullptr;
        const LinkPeer* peer = nullptr;
    };

    [[nodiscard]] Owner* find(const port::Binding* binding) {
        const auto found = std::ranges::find(owners_, binding, &Owner::binding);
        return found == owners_.end() ? nullptr : &*found;
    }

    std::array<Owner, kOwnersMax> owners_{};
};

}  // namespace fulmar::transport
