/// Shows what each port counts in the driver's counters, where every tool looks, and says when one loses its
/// link and has it again, when its device is reset or in trouble, and when it does not steer.
/// threads: the conductor's; the ports' statistics may be read by any.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "fulmar/time.h"
#include "observe/counters.h"
#include "port/packet_port.h"

namespace fulmar::agent {

class PortCounters {
  public:
    PortCounters() = default;
    using Notice = std::function<void(const std::string& line)>;

    PortCounters(const std::vector<port::PacketPort*>& ports, observe::CountersManager& counters,
        std::int64_t now_ms, Duration interval, Notice on_notice = {});

    void poll(Instant now) {
        if (now >= next_update_) {
            update();
            next_update_ = now + interval_;
        }
    }
    void update();

  private:
    struct Port {
        port::PacketPort* port = nullptr;
        std::vector<observe::Counter> counters;  ///< in the order of its statistics
        std::vector<std::uint64_t> last;         ///< what the port said
        observe::Counter fault;                  ///< if it injects faults
        std::string fault_text;                  ///< as its label has it
        bool has_link = false;
        bool has_lost_link = false;  ///< now, or before
        std::string told_trouble;
        bool has_told_hand_over = false;
    };
    /// Packets of a port since the last update.
    struct Traffic {
        std::uint64_t received = 0;
        std::uint64_t sent = 0;
        std::uint64_t handed_over = 0;
    };
    void show_fault(Port& entry);
    void watch_link(Port& entry, bool has_link) const;
    void tell_reset(Port& entry) const;
    void tell_trouble(Port& entry) const;
    void watch_hand_over(Port& entry, const Traffic& traffic) const;

    std::vector<Port> ports_;
    observe::CountersManager* manager_ = nullptr;
    Duration interval_;
    Notice on_notice_;
    Instant next_update_;
};

}  // namespace fulmar::agent
