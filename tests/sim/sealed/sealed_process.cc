#include "tests/sim/sealed/sealed_process.h"

#include <algorithm>
#include <utility>

#include "tests/sim/sealed/sealing.h"

namespace fulmar::sim {

class SealedProcess::Queue final : public port::PacketQueue {
  public:
    Queue(SealedProcess& process, port::PacketQueue& sealed) : process_(process), sealed_(sealed) {}

    void add(port::Binding& binding) override { sealed_.add(binding); }
    void remove(port::Binding& binding) override { sealed_.remove(binding); }
    [[nodiscard]] std::size_t receive(Instant now, std::span<port::RxPacket> out) override {
        const std::size_t count = sealed_.receive(process_.hastened(now), out);
        denied = process_.denied_;
        for (const port::RxPacket& packet : out.first(is_alive() ? count : 0)) {
            process_.sealing_.on_opened(process_.wire_.host(), *this, packet);
        }
        return count;
    }
    void release(std::span<const port::RxPacket> packets) override { sealed_.release(packets); }
    std::size_t send(Instant now, std::span<const port::TxPacket> packets) override {
        const std::size_t count = sealed_.send(process_.hastened(now), packets);
        for (const port::TxPacket& packet : packets.first(is_alive() ? count : 0)) {
            process_.sealing_.on_offered(process_.wire_.host(), packet);
        }
        return count;
    }
    [[nodiscard]] bool lends_buffers() const override { return sealed_.lends_buffers(); }
    [[nodiscard]] const port::QueueStats& stats() const override { return sealed_.stats(); }

    int denied = Sealing::kNobody;  ///< as far as its agent knows

  private:
    /// A driver that has crashed polls once more when the world ends.
    [[nodiscard]] bool is_alive() const { return process_.wire_.is_connected(); }

    SealedProcess& process_;
    port::PacketQueue& sealed_;
};

SealedProcess::SealedProcess(Sealing& sealing, SimPort& wire)
    : sealing_(sealing),
      wire_(wire),
      links_(sealing.join(wire.host(), *this)),
      sealed_(links_->seal(wire)),
      denied_(sealing.denied_at(wire.host())) {
    queues_[0] = std::make_unique<Queue>(*this, sealed_->queue(Role::kSender));
    if (has_separate_queues()) {
        queues_[1] = std::make_unique<Queue>(*this, sealed_->queue(Role::kReceiver));
    }
    wake_by([] {}, [](const port::PacketQueue&) {});
}

SealedProcess::~SealedProcess() {
    sealing_.leave(wire_.host(), *this);
}

void SealedProcess::wake_by(
    std::function<void()> keeper, const std::function<void(const port::PacketQueue&)>& agent) {
    links_->wake_keeper_by([this, keeper = std::move(keeper)] {
        is_woken_ = true;
        keeper();
    });
    for (const secure::Side side : secure::kSides) {
        links_->wake_agent_by(side, [agent, &queue = wire_.queue(side)] { agent(queue); });
    }
}

int SealedProcess::poll_keeper(Instant now) {
    secure::Keeper& keeper = links_->keeper();
    if (sealing_.read_changed_files(wire_.host(), keeper, hastened(now))) {
        denied_ = sealing_.denied_at(wire_.host());
    }
    if (!is_woken_ && hastened(now) < keeper.due()) {
        return 0;
    }
    const int work = keeper.poll(hastened(now));
    is_woken_ = work > 0;
    return work;
}

bool SealedProcess::denies(int host) const {
    return denied_ == host &&
           std::ranges::all_of(queues_, [&](const auto& each) { return !each || each->denied == host; });
}

port::PacketQueue& SealedProcess::queue(Role role) {
    return *queues_[role == Role::kReceiver && has_separate_queues() ? 1 : 0];
}

Instant SealedProcess::hastened(Instant now) const {
    return Instant{now.ns * sealing_.haste()};
}

}  // namespace fulmar::sim
