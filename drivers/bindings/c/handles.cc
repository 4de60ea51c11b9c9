#include "drivers/bindings/c/handles.h"

#include <array>
#include <chrono>
#include <cstdio>
#include <string>
#include <thread>

#include "base/finally.h"
#include "base/owning_process.h"

namespace fulmar::c {

struct alignas(64) Pin::Slot {
    BasicSlot<std::atomic> state;
    Object* object = nullptr;
    int fork_depth = 0;
};

namespace {

/// A handle is `opening * kSlots + place`.
constexpr std::uintptr_t kSlots = 4096;
constexpr std::chrono::microseconds kClosePause(50);

constinit std::array<Pin::Slot, kSlots> slots;
constinit thread_local std::string* left_by_close = nullptr;

Pin::Slot& slot_of(const void* handle) {
    return slots[reinterpret_cast<std::uintptr_t>(handle) % kSlots];
}

std::uint64_t opening_of(const void* handle) {
    return reinterpret_cast<std::uintptr_t>(handle) / kSlots;
}

std::string name_of(Kind kind) {
    constexpr std::array kNames{
        "client", "gateway", "cluster session", "publication", "subscription", "replica"};
    return kNames.at(static_cast<std::size_t>(kind));
}

}  // namespace

Pin::Pin(const void* handle, Kind kind) noexcept : opening_(opening_of(handle)), slot_(slot_of(handle)) {
    if (slot_.state.pin(opening_) && slot_.fork_depth == base::fork_depth && slot_.object->kind() == kind) {
        object_ = slot_.object;
    }
}

Pin::~Pin() {
    slot_.state.unpin();
}

bool Pin::is_closing() const {
    return !slot_.state.is_open(opening_);
}

void raise_closed(const void* handle, Kind kind) {
    if (handle == nullptr) {
        raise_null(("the " + name_of(kind)).c_str());
    }
    const char* const or_inherited =
        base::fork_depth > 0 ? ", or belongs to the process from which this one was forked" : "";
    raise(FULMAR_CLOSED, "the " + name_of(kind) + " is closed" + or_inherited + ": open a new one");
}

void enter(Turnstile& turnstile) {
    using enum Turnstile::Holder;
    for (auto holder = turnstile.try_enter(kCall); holder != kNobody; holder = turnstile.try_enter(kCall)) {
        if (holder == kCall) {
            raise(FULMAR_BUSY,
                "another call is using this replica, or this client or one of its objects: give each thread a client of its own");
        }
        std::this_thread::sleep_for(kClosePause);
    }
}

void* add_object(std::unique_ptr<Object> object) {
    for (std::uintptr_t place = 0; place < kSlots; ++place) {
        Pin::Slot& slot = slots[place];
        if (const std::uint64_t opening = slot.state.try_take(); opening != 0) {
            slot.object = object.release();
            slot.fork_depth = base::fork_depth;
            slot.state.open();
            // NOLINTNEXTLINE(performance-no-int-to-ptr): nothing is read through it
            return reinterpret_cast<void*>(opening * kSlots + place);
        }
    }
    raise(FULMAR_FAILED,
        "this process has 4,096 handles open, which is the limit: close those that it no longer uses");
}

void close_handle(const void* handle, Kind kind) {
    using enum Turnstile::Holder;
    Pin::Slot& slot = slot_of(handle);
    std::unique_ptr<Object> object;
    if (const Pin pin(handle, kind); pin.object() != nullptr && slot.state.try_close(opening_of(handle))) {
        object.reset(pin.object());
    } else {
        return;
    }
    const std::shared_ptr<Turnstile> turnstile = object->turnstile();
    turnstile->queue(1);
    while (slot.state.is_pinned() || turnstile->try_enter(kClose) != kNobody) {
        object->rouse();
        std::this_thread::sleep_for(kClosePause);
    }
    turnstile->queue(-1);
    slot.state.free();
    object.reset();
    turnstile->leave();
}

void report_left(const std::string& line) {
    if (left_by_close != nullptr) {
        left_by_close->append(left_by_close->empty() ? "" : "; ").append(line);
    } else {
        (void)std::fputs(("fulmar: " + line + "\n").c_str(), stderr);
    }
}

}  // namespace fulmar::c

fulmar_status fulmar_close(void* handle) {
    using namespace fulmar::c;
    return guarded([&] {
        std::string left;
        left_by_close = &left;
        const fulmar::base::Finally leave([] { left_by_close = nullptr; });
        using enum Kind;
        for (const Kind kind : {kClient, kGateway, kCluster, kPublication, kSubscription}) {
            close_handle(handle, kind);
        }
        return left.empty()
                   ? FULMAR_OK
                   : refuse(FULMAR_FAILED, left + "; see \"A close reports what is left\" in CHANGELOG.md");
    });
}
