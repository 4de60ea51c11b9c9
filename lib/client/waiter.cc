#include "fulmar/waiter.h"

#include <utility>

#include "client/client_watch.h"
#include "client/conductor.h"
#include "client/inherited.h"
#include "client/waiter_core.h"
#include "fulmar/client.h"
#include "fulmar/driver.h"

namespace fulmar {

void Waker::wake() const {
    if (core_ != nullptr && core_->flag.raise()) {
        core_->blocker->interrupt();
    }
}

Waiter::Waiter(Client& client) : core_(client.conductor_->make_waiter()) {
    watch(client);
}

Waiter::Waiter(std::unique_ptr<Core> core) : core_(std::move(core)) {}
Waiter::Waiter(Waiter&& other) noexcept = default;

Waiter::~Waiter() {
    if (core_ != nullptr && core_->is_inherited()) {
        client::leave_to_parent(core_);
    }
}

Waiter& Waiter::operator=(Waiter&& other) noexcept {
    const Waiter former(std::exchange(core_, std::move(other.core_)));
    return *this;
}

void Waiter::watch(Client& client) {
    core_->watch(std::make_unique<client::StreamsWatch>(client.conductor_, waker()));
}

void Waiter::watch(MediaDriver& driver) {
    driver.join(*this);
}

void Waiter::watch(int descriptor) {
    core_->watch(descriptor);
}

void Waiter::forget(int descriptor) {
    core_->forget(descriptor);
}

void Waiter::idle(int work_count, Instant deadline) {
    core_->idle(work_count, deadline);
}

int Waiter::descriptor() {
    return core_->descriptor();
}

bool Waiter::may_block(int work_count, Instant deadline) {
    return core_->may_block(work_count, deadline);
}

Waker Waiter::waker() const {
    return core_->waker();
}

Instant Waiter::now() const {
    return core_->now();
}

Waiter::Counts Waiter::counts() const {
    return core_->counts();
}

}  // namespace fulmar
