#include "tests/sim/sim_process.h"

#include <utility>

namespace fulmar::sim {
namespace {

constexpr Duration kConnectAgain = milliseconds(1);

}  // namespace

int SimProcess::poll() {
    int work = 0;
    for (std::size_t i = 0; i < old_.size();) {
        if (run(old_[i], work)) {
            ++i;
            continue;
        }
        dead_.push_back(std::move(old_[i]));
        old_.erase(old_.begin() + static_cast<std::ptrdiff_t>(i));
    }
    if (running_.client == nullptr) {
        connect();
    } else if (!run(running_, work)) {
        die(after_own_end_);
    }
    return work;
}

bool SimProcess::run(Running& running, int& work) {
    if (!node_->is_up() || node_->incarnation() != running.driver) {
        return false;  // its machine has died
    }
    const Instant now = node_->clock().now();
    work += running.client->poll(now) + running.life->poll(now);
    std::string end = running.client->is_closed() ? "its driver took it for dead" : running.life->end();
    if (end.empty()) {
        return true;
    }
    ended_ = std::move(end);
    return false;
}

void SimProcess::connect() {
    if (time_.now < back_at_ || !node_->is_up()) {
        return;
    }
    back_at_ = time_.now + kConnectAgain;
    ClientOptions options;
    options.dir = node_->dir();
    options.name = name_;
    options.driver_timeout = milliseconds(500);
    options.keepalive_interval = milliseconds(5);
    options.resource_linger = milliseconds(100);
    options.own_thread = false;
    options.lane = node_->lane();
    auto connected = Client::try_connect(options, {&node_->memory(), &node_->clock()});
    if (!connected) {
        return;
    }
    running_.driver = node_->incarnation();
    running_.client = *std::move(connected);
    running_.life = begin_(*running_.client);
}

void SimProcess::die(Duration absence) {
    back_at_ = time_.now + absence;
    if (running_.client != nullptr) {
        dead_.push_back(std::exchange(running_, {}));
    }
}

void SimProcess::double_up() {
    if (running_.client != nullptr) {
        old_.push_back(std::exchange(running_, {}));
        back_at_ = time_.now;
    }
}

}  // namespace fulmar::sim
