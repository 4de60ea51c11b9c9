/// What `fulmar-perf scale` needs from a driver, an archive or a cluster that it fills with pieces.
/// threads: the measuring thread polls the subject and all its clients.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "fulmar/client.h"
#include "fulmar/driver.h"
#include "perf/e2e/scale.h"

namespace fulmar::perf {

class ScaleSubject {
  public:
    /// An operation that goes through all pieces once.
    struct Pass {
        std::string name;
        std::function<Status()> run;
    };

    explicit ScaleSubject(const ScaleOptions& options);
    virtual ~ScaleSubject();
    ScaleSubject(const ScaleSubject&) = delete;
    ScaleSubject& operator=(const ScaleSubject&) = delete;

    [[nodiscard]] virtual Status open() = 0;
    /// Runs one duty cycle and returns the work done.
    virtual int poll() = 0;
    /// Returns when the new piece can be used. Pieces are numbered from 0.
    [[nodiscard]] virtual Status add(int piece) = 0;
    /// Sends one message or request beside the idle pieces, and waits until it has arrived or is answered.
    [[nodiscard]] virtual Status exchange() = 0;
    [[nodiscard]] virtual std::vector<Pass> passes() { return {}; }
    [[nodiscard]] virtual Status remove(int piece) = 0;
    /// Waits until what the removed pieces held is free.
    [[nodiscard]] virtual Status drain() = 0;
    /// Does what the owners of idle pieces would do in their own processes. Its time is not counted.
    virtual void tend() {}

    /// Polls once, and sleeps for a millisecond if there was no work, as a driver's thread does.
    void poll_or_sleep();

  protected:
    /// errors: kGeneric that names `what`, after a minute or a signal.
    [[nodiscard]] Status await(const char* what, const std::function<bool()>& condition);
    /// The same for a wait that ends by a timer, and would only measure that timer if it were busy.
    [[nodiscard]] Status await_asleep(const char* what, const std::function<bool()>& condition);

    /// Has the settings that so many pieces need, and then those of the command line.
    [[nodiscard]] MediaDriverOptions driver_options() const;
    /// The client polls this subject while it waits.
    [[nodiscard]] Result<std::unique_ptr<Client>> connect(const std::string& dir);
    /// Returns `host:port` on a loopback address that belongs to this process.
    [[nodiscard]] static std::string address(int port);
    /// The port is used only with --udp.
    [[nodiscard]] std::string channel(int port) const;
    /// Returns the length of all logs that the client's driver holds.
    [[nodiscard]] static std::int64_t mapped_bytes(const Client& client);

    const ScaleOptions& options_;
    const std::string folder_;  ///< for the subject's files; it is deleted with the subject

  private:
    [[nodiscard]] Status wait(const char* what, const std::function<bool()>& condition, bool may_sleep);
};

/// Its pieces are streams, publications or clients, as the options say.
[[nodiscard]] std::unique_ptr<ScaleSubject> make_driver_subject(const ScaleOptions& options);
[[nodiscard]] std::unique_ptr<ScaleSubject> make_archive_subject(const ScaleOptions& options);
[[nodiscard]] std::unique_ptr<ScaleSubject> make_cluster_subject(const ScaleOptions& options);

}  // namespace fulmar::perf
