/// Watches the interfaces at which clients reach a member (lib/decisions/0085).
/// threads: the member's. A worker lists the kernel's interfaces, because that may wait for a lock.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "drivers/packet_udp/routing.h"
#include "drivers/workers/worker_threads.h"
#include "fulmar/counters_reader.h"
#include "fulmar/driver.h"
#include "port/endpoint.h"
#include "port/job.h"

namespace fulmar::drivers {

class IngressWatch {
  public:
    /// `bound` has the member's sockets for clients, as `address:port` each. The counters are the driver's.
    IngressWatch(const std::vector<std::string>& bound, MediaDriver& driver, CountersReader counters);
    IngressWatch(const IngressWatch&) = delete;
    IngressWatch& operator=(const IngressWatch&) = delete;

    /// Returns whether every address is gone or has no link. It never waits.
    [[nodiscard]] bool is_lost();

  private:
    struct KernelAddress {
        port::IpAddress ip;
        bool was_listed = false;
    };

    void follow_kernel();
    [[nodiscard]] std::optional<bool> ask_kernel();

    CountersReader counters_;
    std::vector<std::int32_t> links_;  // the counters of the ports that bypass the kernel
    bool can_be_lost_;
    std::optional<Routing> routing_;
    bool is_kernel_up_ = false;

    // These two are the worker's while there is a job.
    std::vector<KernelAddress> addresses_;
    std::optional<bool> answer_;
    std::optional<port::Job> job_;
    WorkerThreads workers_;  // It ends first.
};

}  // namespace fulmar::drivers
