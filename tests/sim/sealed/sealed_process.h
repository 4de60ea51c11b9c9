/// The sealed links of one process: a port above the seal, at which the world sees each frame in the clear,
/// and the keeper's thread.
///
/// A world's time-outs are shorter than real ones, so the links get a clock that runs as much faster.
/// threads: one.
#pragma once

#include <array>
#include <functional>
#include <memory>

#include "secure/links.h"
#include "tests/sim/sim_port.h"

namespace fulmar::sim {

class Sealing;

class SealedProcess final : public port::PacketPort {
  public:
    SealedProcess(Sealing& sealing, SimPort& wire);
    ~SealedProcess() override;

    [[nodiscard]] secure::Links& links() { return *links_; }
    /// They are called when the keeper has a letter, or the agent that polls that queue of the wire.
    void wake_by(std::function<void()> keeper, const std::function<void(const port::PacketQueue&)>& agent);
    /// Like the real thread, it runs only when it is woken or due, or when the files have changed.
    int poll_keeper(Instant now);
    /// Returns whether the keeper has read a denial of that host, and both agents have had a turn since.
    [[nodiscard]] bool denies(int host) const;

    [[nodiscard]] std::string_view name() const override { return sealed_->name(); }
    [[nodiscard]] std::int32_t payload_max() const override { return sealed_->payload_max(); }
    [[nodiscard]] port::Endpoint address() const override { return sealed_->address(); }
    [[nodiscard]] int prefix_length() const override { return sealed_->prefix_length(); }
    [[nodiscard]] bool has_separate_queues() const override { return sealed_->has_separate_queues(); }
    [[nodiscard]] port::PacketQueue& queue(Role role) override;
    [[nodiscard]] Result<std::unique_ptr<port::Binding>> open(const port::BindRequest& request) override {
        return sealed_->open(request);
    }

  private:
    class Queue;

    [[nodiscard]] Instant hastened(Instant now) const;

    Sealing& sealing_;
    SimPort& wire_;
    std::unique_ptr<secure::Links> links_;
    std::unique_ptr<port::PacketPort> sealed_;
    std::array<std::unique_ptr<Queue>, 2> queues_;  ///< The second is null if the wire has one queue.
    bool is_woken_ = true;
    int denied_;
};

}  // namespace fulmar::sim
