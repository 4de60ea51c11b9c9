/// The handles of the C library. A handle is no address. It names a slot of a table that is never freed, and
/// one opening of that slot, so a closed handle is always recognised (lib/decisions/0114).
/// threads: any. Nothing here blocks but close_handle().
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "drivers/bindings/c/errors.h"
#include "drivers/bindings/c/slot.h"

namespace fulmar::c {

enum class Kind : std::uint8_t { kClient, kGateway, kCluster, kPublication, kSubscription, kReplica };

/// The base class of all objects that have a handle.
class Object {
  public:
    Object(Kind kind, std::shared_ptr<Turnstile> turnstile) : kind_(kind), turnstile_(std::move(turnstile)) {}
    virtual ~Object() = default;
    Object(const Object&) = delete;
    Object& operator=(const Object&) = delete;

    /// Ends a sleep that holds the turnstile.  threads: any.
    virtual void rouse() = 0;

    [[nodiscard]] Kind kind() const { return kind_; }
    [[nodiscard]] const std::shared_ptr<Turnstile>& turnstile() const { return turnstile_; }

  private:
    const Kind kind_;
    const std::shared_ptr<Turnstile> turnstile_;
};

/// Keeps a handle's object alive. A signal handler may use it.
class Pin {
  public:
    struct Slot;

    Pin(const void* handle, Kind kind) noexcept;
    ~Pin();
    Pin(const Pin&) = delete;
    Pin& operator=(const Pin&) = delete;

    /// It is null if the handle is not valid.
    [[nodiscard]] Object* object() const { return object_; }
    /// A close is waiting for this pin, so a wait must end.
    [[nodiscard]] bool is_closing() const;

  private:
    const std::uint64_t opening_;
    Slot& slot_;
    Object* object_ = nullptr;
};

[[noreturn, gnu::cold]] void raise_closed(const void* handle, Kind kind);
/// It waits only for a close, which no caller can foresee.  errors: it raises if another call is inside.
void enter(Turnstile& turnstile);

/// One call on an object of type T.  errors: it raises if the handle is not valid, or is in use.
template <class T>
class Use {
  public:
    explicit Use(const void* handle) : pin_(handle, T::kKind) {
        if (pin_.object() == nullptr) [[unlikely]] {
            raise_closed(handle, T::kKind);
        }
        enter(*pin_.object()->turnstile());
    }
    ~Use() { pin_.object()->turnstile()->leave(); }
    Use(const Use&) = delete;
    Use& operator=(const Use&) = delete;

    T* operator->() const { return static_cast<T*>(pin_.object()); }
    [[nodiscard]] const Pin& pin() const { return pin_; }

  private:
    const Pin pin_;
};

[[nodiscard]] void* add_object(std::unique_ptr<Object> object);
/// errors: it raises if the table is full.
template <class Handle>
void open_handle(std::unique_ptr<Object> object, Handle*& handle) {
    handle = static_cast<Handle*>(add_object(std::move(object)));
}
/// Waits for the calls that use the object, and destroys it. It does nothing if the handle is not valid.
void close_handle(const void* handle, Kind kind);
/// A destructor reports messages that may be lost. fulmar_close() fails with the line. Other closes print it.
void report_left(const std::string& line);

}  // namespace fulmar::c
