/// A process on a machine of the virtual world that uses the machine's media driver. It dies alone or with
/// its machine, stands still, and comes back.
/// threads: one.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "fulmar/client.h"
#include "tests/sim/node.h"
#include "tests/sim/scheduler.h"

namespace fulmar::sim {

class SimProcess final : public Actor {
  public:
    /// What it does from its start to its end.
    class Life {
      public:
        virtual ~Life() = default;
        /// One turn; returns work done.
        virtual int poll(Instant now) = 0;
        /// Why it ends by itself; empty: it does not.
        [[nodiscard]] virtual std::string end() const = 0;
        /// It begins nothing new.
        virtual void stop() {}
    };
    using Begin = std::function<std::unique_ptr<Life>(Client& client)>;

    SimProcess(Node& node, const WorldTime& time, std::string name, Begin begin)
        : node_(&node), time_(time), name_(std::move(name)), begin_(std::move(begin)) {}

    int poll() override;
    /// It is gone at once, and comes back after `absence`.
    void die(Duration absence);
    /// It is gone at once, and starts on this machine.
    void move_to(Node& node) {
        die({});
        node_ = &node;
    }
    /// Sets how soon it comes back when it has ended by itself.
    void restart_after(Duration pause) { after_own_end_ = pause; }
    /// Somebody starts it again while it still runs: it goes on beside the new one, until it ends by itself.
    void double_up();

    [[nodiscard]] const std::string& name() const { return name_; }
    [[nodiscard]] Node& node() { return *node_; }
    /// Null while it does not run.
    [[nodiscard]] Life* life() const { return running_.life.get(); }
    /// Calls each(life) for it and for what still runs beside it.
    template <class Each>
    void each_life(Each&& each) {
        if (running_.life != nullptr) {
            each(*running_.life);
        }
        for (const Running& old : old_) {
            each(*old.life);
        }
    }
    /// Why it ended by itself since this was asked last; empty: it did not.
    [[nodiscard]] std::string take_end() { return std::exchange(ended_, {}); }

  private:
    struct Running {
        std::unique_ptr<Client> client;
        std::unique_ptr<Life> life;
        int driver = 0;  // incarnation of the one that it is connected to
    };

    void connect();
    /// False: it has ended.
    [[nodiscard]] bool run(Running& running, int& work);

    Node* node_;
    const WorldTime& time_;
    const std::string name_;
    const Begin begin_;
    Running running_;
    Instant back_at_;
    Duration after_own_end_ = milliseconds(5);
    std::vector<Running> old_;
    std::vector<Running> dead_;  // their memory stays as it was until the world ends
    std::string ended_;
};

}  // namespace fulmar::sim
