#include "drivers/bindings/c/handles.h"

#include <array>
#include <chrono>
#include <string>
#include <thread>

#include "base/owning_process.h"

namespace fulmar::c {

/// A pin counts itself and then reads the handle. A close changes the handle and then reads the count. All
/// four are seq_cst, so either the pin sees the close, or the close sees the pin. They also order the plain
/// fields, which are written only while no pin can see a valid handle.
struct alignas(64) Pin::Slot {
    std::atomic<std::uintptr_t> handle = 0;
    std::atomic<std::uint32_t> pins = 0;
    Object* object = nullptr;
    std::uintptr_t uses = 0;
    int fork_depth = 0;
};

namespace {

constexpr std::uintptr_t kSlots = 4096;
/// Values of Slot::handle. A valid one is `uses * kSlots + place`, and so is at least kSlots.
constexpr std::uintptr_t kUnused = 0;
constexpr std::uintptr_t kChanging = 1;
constexpr std::chrono::microseconds kClosePause(50);

std::array<Pin::Slot, kSlots> slots;

std::uintptr_t number_of(const void* handle) {
    return reinterpret_cast<std::uintptr_t>(handle);
}

std::string name_of(Kind kind) {
    constexpr std::array kNames{
        "client", "gateway", "cluster session", "publication", "subscription", "replica"};
    return kNames.at(static_cast<std::size_t>(kind));
}

}  // namespace

bool Turnstile::try_enter(State& seen, State wanted) {
    seen = State::kFree;
    // SYNC(c.turnstile): acquire; the objects are as the last call has left them.
    return state_.compare_exchange_strong(seen, wanted, std::memory_order_acquire, std::memory_order_relaxed);
}

void Turnstile::enter() {
    for (State seen{}; !try_enter(seen, State::kCalled);) {
        if (seen == State::kCalled) {
            raise(FULMAR_BUSY,
                "another call is using this replica, or this client or one of its objects: give each thread a client of its own");
        }
        std::this_thread::sleep_for(kClosePause);
    }
}

bool Turnstile::try_enter_to_close() {
    State seen{};
    return try_enter(seen, State::kClosing);
}

Pin::Pin(const void* handle, Kind kind) noexcept
    : handle_(number_of(handle)), slot_(slots[handle_ % kSlots]) {
    slot_.pins.fetch_add(1);
    if (handle_ >= kSlots && !is_closing() && slot_.fork_depth == base::fork_depth &&
        slot_.object->kind() == kind) {
        object_ = slot_.object;
    }
}

Pin::~Pin() {
    slot_.pins.fetch_sub(1);
}

bool Pin::is_closing() const {
    return slot_.handle.load() != handle_;
}

void raise_closed(const void* handle, Kind kind) {
    if (handle == nullptr) {
        raise_null(("the " + name_of(kind)).c_str());
    }
    raise(FULMAR_CLOSED,
        "the " + name_of(kind) +
            (base::fork_depth > 0 ? " is closed, or belongs to the process from which this one was forked"
                                  : " is closed") +
            ": open a new one");
}

void* add_object(std::unique_ptr<Object> object) {
    for (std::uintptr_t place = 0; place < kSlots; ++place) {
        Pin::Slot& slot = slots[place];
        if (std::uintptr_t seen = kUnused; slot.handle.compare_exchange_strong(seen, kChanging)) {
            slot.object = object.release();
            slot.fork_depth = base::fork_depth;
            const std::uintptr_t handle = ++slot.uses * kSlots + place;
            slot.handle.store(handle);
            return reinterpret_cast<void*>(handle);  // NOLINT(performance-no-int-to-ptr): it is never read
        }
    }
    raise(FULMAR_FAILED,
        "this process has 4,096 handles open, which is the limit: close those that it no longer uses");
}

void close_handle(const void* handle, Kind kind) {
    Pin::Slot& slot = slots[number_of(handle) % kSlots];
    std::unique_ptr<Object> object;
    {
        const Pin pin(handle, kind);
        std::uintptr_t seen = number_of(handle);
        if (pin.object() == nullptr || !slot.handle.compare_exchange_strong(seen, kChanging)) {
            return;
        }
        object.reset(pin.object());
    }
    const std::shared_ptr<Turnstile> turnstile = object->turnstile();
    while (slot.pins.load() != 0 || !turnstile->try_enter_to_close()) {
        object->rouse();
        std::this_thread::sleep_for(kClosePause);
    }
    slot.handle.store(kUnused);
    object.reset();
    turnstile->leave();
}

}  // namespace fulmar::c
