/// Drivers tell each other their names, so that a channel can name a machine without DNS. Each tells its own
/// to all that it knows, and less often passes on what it has heard (lib/decisions/0133).
/// threads: one owner.  bounds: kNamesMax.  source: Aeron's driver name resolution.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>

#include "fulmar/time.h"
#include "port/endpoint.h"

namespace fulmar::net {

class NameExchange {
  public:
    static constexpr std::size_t kNamesMax = 1024;

    struct Options {
        std::string name;
        port::Endpoint own;  ///< Its address may be a wildcard.
        Duration timeout = seconds(10);
        Duration own_interval = seconds(1);
        Duration others_interval = seconds(2);
    };
    using Send = std::function<void(std::span<const std::byte> packet, const port::Endpoint& to)>;

    explicit NameExchange(Options options) : options_(std::move(options)) {}

    /// Returns false if the packet is malformed, or has a name for which there is no room.
    [[nodiscard]] bool on_packet(
        Instant now, std::span<const std::byte> packet, const port::Endpoint& source);
    /// bootstrap: drivers that are told its name although they are silent.
    void poll(Instant now, const std::set<port::Endpoint>& bootstrap, const Send& send);
    [[nodiscard]] Instant next_due() const { return earlier(tell_own_at_, tell_others_at_); }

    /// It knows its own name too.
    [[nodiscard]] std::optional<port::IpAddress> find(const std::string& name) const;
    [[nodiscard]] std::size_t names() const { return heard_.size(); }
    [[nodiscard]] std::set<port::Endpoint> neighbours() const;

  private:
    struct Heard {
        port::Endpoint endpoint;
        Instant at;
    };

    void tell_others(Instant now, const Send& send);

    const Options options_;
    std::map<std::string, Heard> heard_;
    Instant tell_own_at_;
    Instant tell_others_at_;
    port::Endpoint told_last_;
};

}  // namespace fulmar::net
