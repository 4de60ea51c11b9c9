/// Names by the system's resolver.
#pragma once

#include <memory>

#include "port/resolver.h"

namespace fulmar::drivers {

class SystemResolver final : public port::Resolver {
  public:
    SystemResolver();
    /// Does not wait for name servers.
    ~SystemResolver() override;

    /// The first IPv4 address, else the first IPv6 one. threads: any.
    [[nodiscard]] Result<port::IpAddress> resolve(const std::string& host) override;
    /// Looks on a thread that ends with the look-up. At most 64 run at a time; a further host waits its
    /// turn.
    [[nodiscard]] std::optional<Result<port::Addresses>> ask(const std::string& host) override;
    [[nodiscard]] Result<port::IpAddress> find_interface(const port::InterfaceQuery& query) override;

  private:
    struct LookUps;
    std::shared_ptr<LookUps> look_ups_;  ///< with the threads, which may end after us
};

}  // namespace fulmar::drivers
