/// A client of a media driver that may start later than the program, and may restart. One waiter serves all
/// its connections, so a Waker and a descriptor stay valid.
/// threads: one.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "drivers/client_runtime/linked_driver.h"
#include "drivers/client_runtime/polling_thread.h"
#include "drivers/client_runtime/sealing.h"
#include "fulmar/client.h"
#include "fulmar/result.h"
#include "fulmar/sequencer.h"
#include "fulmar/waiter.h"

namespace fulmar::drivers {

/// Whether the driver or the members' names may yet come, after this error.
[[nodiscard]] inline bool is_worth_waiting(const Error& error) {
    return error.code == ErrorCode::kResourceTemporarilyUnavailable || error.code == ErrorCode::kUnknownHost;
}

class LastingClient {
  public:
    /// The client gets a thread of its own, which keeps it alive while the program pauses. With an inline
    /// driver it needs none.
    explicit LastingClient(ClientOptions options = {}, Sealing sealing = Sealing::of());
    /// An inline driver sends the last words, such as a session's goodbye.
    ~LastingClient();
    LastingClient(const LastingClient&) = delete;
    LastingClient& operator=(const LastingClient&) = delete;

    /// They apply to the next connection.
    [[nodiscard]] ClientOptions& options() { return options_; }
    /// It refuses a driver that seals less.
    [[nodiscard]] Sealing& sealing() { return sealing_; }
    /// Sets the calling thread up as wished, before the first connection. Each connection then shows the
    /// placement of `party`.
    [[nodiscard]] Status place(PollingWishes wishes, std::string party, const ErrorHandler& tell);
    /// Makes one attempt, unless it is connected.  errors: is_worth_waiting() says whether to try again.
    [[nodiscard]] Status connect();
    /// The same, and returns the channel on which these members reach it.
    [[nodiscard]] Result<std::string> connect_for(const SequencerOptions& sequencer);
    void disconnect();

    /// The latest connection, which may have ended. It is null before the first.
    [[nodiscard]] const std::shared_ptr<Client>& get() const { return client_; }
    [[nodiscard]] Waiter& waiter() { return waiter_; }

    // These two do nothing without an inline driver.
    int poll(Instant now) {
        return thread_.polls_driver() && client_ ? thread_.poll(now) + client_->poll(now) : 0;
    }
    void flush(Instant now) { thread_.flush(now); }
    void idle(int work, Instant deadline = Instant::never()) {
        placement_.poll();
        thread_.idle(work, waiter_, deadline);
    }
    /// See PollingThread.
    void set_resting(bool rests) {
        if (std::exchange(rests_, rests) != rests) [[unlikely]] {
            thread_.set_resting(rests);
            placement_.renew();
        }
    }

  private:
    PollingThread thread_;
    bool rests_ = false;
    std::string party_;
    ClientOptions options_;
    Sealing sealing_;
    std::shared_ptr<Client> client_;
    ShownPlacement placement_;
    Waiter waiter_;
};

}  // namespace fulmar::drivers
