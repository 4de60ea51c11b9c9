/// A media driver inside this process: with threads of its own, or polled by the application, so that a
/// message goes from device queue to handler on one core.
/// threads: polled, everything from the one thread that polls; with own threads, any.
/// Stock Aeron clients of this user can attach to its directory as to any driver's.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "fulmar/result.h"
#include "fulmar/time.h"

namespace fulmar {

class Waiter;

/// How MediaDriver::start() runs a driver.
struct MediaDriverOptions {
    /// Which threads run the driver's agents.
    enum class Threading : std::uint8_t {
        kInline,         ///< no thread: the program calls poll()
        kAuto,           ///< dedicated where there are cores to spare, else shared
        kDedicated,      ///< conductor, sender and receiver on a thread each
        kSharedNetwork,  ///< sender and receiver on one
        kShared,         ///< all on one
    };

    Threading threading = Threading::kInline;  ///< by default the program polls the driver
    /// Gives an inline driver a thread for blocking work, such as making a log's file. Set it if the polling
    /// thread has other work that must not wait for a client's large buffers.
    bool has_resource_thread = false;
    /// The driver's directory. For an inline driver the default is /dev/shm/fulmar-<pid>, which is deleted at
    /// the end. Otherwise it is FULMAR_DIR, AERON_DIR or /dev/shm/aeron-<user>.
    std::string dir;
    /// The ports, such as `udp`, `memif:client:/path` or `af_packet:veth0,ip=10.0.0.1/24`. The default is
    /// `udp`.
    std::vector<std::string> ports;
    /// Further settings as `name=value`, by our names (`mtu-length=8k`) or Aeron's (`aeron.mtu.length=8k`).
    std::vector<std::string> settings;
    /// If true, the variables `AERON_*` and `FULMAR_*` apply too. `settings` override them.
    bool use_environment = false;
    /// Receives each distinct error once, on any of the driver's threads. The error log has all errors.
    std::function<void(const Error&)> on_error;
    /// Called once, on the conductor's thread, if a client asks the driver to end and the settings allow it.
    std::function<void()> on_terminate;
    /// Receives lines for the user that are not errors, such as what a start waits for, or that the machine
    /// has paused. It is called on any of the driver's threads.
    std::function<void(const std::string& line)> on_notice;
};

/// A media driver inside the program.
class MediaDriver {
  public:
    /// Starts a driver.
    /// errors: kGeneric if a setting is wrong, a port does not open, or another driver is active in the
    /// directory.  (drivers/driver_runtime)
    static Result<std::unique_ptr<MediaDriver>> start(MediaDriverOptions options);
    virtual ~MediaDriver() = default;
    MediaDriver(const MediaDriver&) = delete;
    MediaDriver& operator=(const MediaDriver&) = delete;

    /// Runs one duty cycle of an inline driver, and returns the amount of work done. `now` is the monotonic
    /// clock's time.
    virtual int poll(Instant now) = 0;
    /// Like the overload above, and reads the clock itself.
    virtual int poll() = 0;
    /// Sends what was offered since the last poll, inline only. A message then leaves without waiting for the
    /// next poll. It reads no clock. Returns work done.
    virtual int flush() { return poll(); }

    /// The directory through which clients connect.
    [[nodiscard]] virtual const std::string& dir() const = 0;
    /// The lines of the start-up output, which describe the threads, ports and modes.
    [[nodiscard]] virtual const std::vector<std::string>& description() const = 0;
    /// Whether a client has asked the driver to end, and the settings allow it. The program decides when an
    /// inline driver ends.
    [[nodiscard]] virtual bool terminate_requested() const = 0;

    /// Calls drain(), and tells on_error or else stderr if anything is left. Then it tells its clients, and
    /// ends. Idempotent; the destructor does it too.
    virtual void close() = 0;

  protected:
    MediaDriver() = default;

  private:
    friend class Waiter;
    /// See Waiter::watch.
    virtual void join(Waiter& /*waiter*/) {}

  public:
    // It comes last, so that the functions of earlier releases keep their places in the virtual table.

    /// Stops the driver's threads, ends all streams, and delivers what they have taken. It waits for as long
    /// as receivers make progress, and gives up after 5 s without any. It does not wait for this process's
    /// own subscriptions, which end. Only close() may follow.
    /// Returns what no receiver has confirmed, or 0.  units: bytes, with frame headers
    [[nodiscard]] virtual std::int64_t drain() { return 0; }
};

}  // namespace fulmar
