/// A C program's client: its driver, its cluster, and the waiting of the loop that polls its objects.
/// threads: one at a time, by its turnstile. Any thread may wake it.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "drivers/bindings/c/handles.h"
#include "drivers/bindings/c/own_driver.h"
#include "drivers/sequencer_runtime/lasting_client.h"

namespace fulmar::c {

class LoopObject;

/// The client's handle and each of its objects hold it, so they may be closed in any order.
class Loop {
  public:
    /// How often it looks for a driver that is missing.
    static constexpr Duration kDriverLook = milliseconds(50);

    explicit Loop(const char* const* options);

    [[nodiscard]] drivers::LastingClient& client() { return client_; }
    [[nodiscard]] Instant now() { return client_.waiter().now(); }
    [[nodiscard]] Duration connect_timeout() const { return sequencer_.connect_timeout; }
    [[nodiscard]] bool wants_events() const { return wants_events_; }
    /// It is null if the driver is another process.
    [[nodiscard]] OwnDriver* own_driver() const { return own_driver_.get(); }
    /// errors: it raises if nothing has named the members.
    [[nodiscard]] const SequencerOptions& sequencer() const;

    /// Counts work that keeps the next wait from sleeping.
    void add_work(int work) { has_work_ = has_work_ || work > 0; }
    /// Ends a round.  errors: it raises after wake(), or if the caller's handle is being closed.
    void wait(const Pin& caller, Instant deadline);
    /// The same inside an open or a call, which also gives way to a close of another object.
    void pause(const Pin& caller, Instant deadline);
    /// Idles inside a close, which nothing interrupts. The program's next wait does not sleep.
    void idle_in_close(int work, Instant due) {
        client_.waiter().idle(work, earlier(due, now() + kDriverLook));
        has_work_ = true;
    }
    [[nodiscard]] bool may_block();
    /// Waits for the driver, and with `for_members` also for a route to them. Returns the channel for those.
    /// errors: it raises as pause() does, and at the deadline.
    std::string await_driver(const Pin& caller, Instant deadline, bool for_members);

    void wake();
    void rouse() const { waker_.wake(); }
    [[nodiscard]] const std::shared_ptr<Turnstile>& turnstile() const { return turnstile_; }

  private:
    friend class LoopObject;

    [[nodiscard]] Instant next_due();

    std::shared_ptr<OwnDriver> own_driver_;  // It ends after its client.
    drivers::LastingClient client_;
    SequencerOptions sequencer_;
    const Waker waker_ = client_.waiter().waker();
    const std::shared_ptr<Turnstile> turnstile_ = std::make_shared<Turnstile>();
    std::vector<const LoopObject*> objects_;
    std::atomic<bool> is_woken_ = false;
    bool has_work_ = false;
    bool wants_events_ = false;
};

class LoopObject : public Object {
  public:
    LoopObject(Kind kind, std::shared_ptr<Loop> loop);
    ~LoopObject() override;
    LoopObject(const LoopObject&) = delete;
    LoopObject& operator=(const LoopObject&) = delete;

    void rouse() override { loop_->rouse(); }
    /// When it must be polled, even if nothing arrives.
    [[nodiscard]] virtual Instant next_due(Instant /*now*/) const { return Instant::never(); }
    [[nodiscard]] const std::shared_ptr<Loop>& loop() const { return loop_; }

  private:
    const std::shared_ptr<Loop> loop_;
};

class ClientObject final : public LoopObject {
  public:
    static constexpr Kind kKind = Kind::kClient;

    explicit ClientObject(const char* const* options) : LoopObject(kKind, std::make_shared<Loop>(options)) {}
};

}  // namespace fulmar::c
