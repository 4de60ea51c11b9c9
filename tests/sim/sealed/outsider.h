/// A host with sealed links and no driver, which tries to write into the images of others.
/// threads: one.
#pragma once

#include <memory>

#include "tests/sim/scheduler.h"
#include "tests/sim/sealed/sealed_process.h"
#include "wire/frame.h"

namespace fulmar::sim {

class Outsider final : public Actor {
  public:
    Outsider(Sealing& sealing, SimNet& net, int host, const WorldTime& time);
    ~Outsider() override;

    /// Sends the frame that follows what the receiver at that address has consumed.
    void intrude(const port::Endpoint& receiver, const wire::StatusMessage& status);
    int poll() override;

  private:
    const WorldTime& time_;
    SimPort wire_;
    SealedProcess process_;
    std::unique_ptr<port::Binding> binding_;
};

}  // namespace fulmar::sim
