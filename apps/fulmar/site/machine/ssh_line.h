/// One lasting `ssh MACHINE COMMAND`, at whose other end `fulmar site machine` runs as root. The variable SSH
/// names another command than `ssh`. The process must outlast SIGPIPE.
/// threads: one; blocks only while ssh ends.
/// errors: one line; kNotSupported if the machine has no `fulmar` that speaks this protocol.
#pragma once

#include <optional>
#include <poll.h>
#include <string>
#include <sys/types.h>
#include <vector>

#include "apps/fulmar/site/machine/wire.h"
#include "drivers/files/descriptor.h"
#include "fulmar/time.h"

namespace fulmar::site {

class SshLine {
  public:
    explicit SshLine(std::string machine) : machine_(std::move(machine)) {}
    SshLine(const SshLine&) = delete;
    SshLine& operator=(const SshLine&) = delete;
    ~SshLine() { close(); }

    /// Starts ssh unless it runs. The former request must have its answer.
    void ask(MachineRequest request);
    /// Adds what advance() waits for. Call that several times a second anyway.
    void add_events(std::vector<pollfd>& events) const;
    /// Returns nothing until the answer is there. After an error, the line stays broken.
    [[nodiscard]] std::optional<Result<MachineAnswer>> advance();

    [[nodiscard]] bool is_idle() const { return process_ > 0 && !is_asking_; }
    [[nodiscard]] Instant asked_at() const { return asked_at_; }
    /// Lets ssh begin to end, so that many lines can close side by side.
    void hang_up();
    /// Ends ssh. The next request starts it again.
    void close();

  private:
    [[nodiscard]] Status open();
    void send();
    [[nodiscard]] Result<std::optional<MachineAnswer>> receive();
    [[nodiscard]] Result<std::optional<MachineAnswer>> take_lines();
    [[nodiscard]] Status check_time();
    /// Returns whether ssh has ended within that time.
    bool reap(Duration patience);
    void collect_errors();
    /// Returns the last line of ssh's errors, or `otherwise`.
    [[nodiscard]] std::string last_error(const std::string& otherwise) const;
    [[nodiscard]] Error why_ended();

    std::string machine_;
    std::optional<Error> broken_;

    pid_t process_ = 0;
    int status_ = -1;  // It is negative unless ssh has exited by itself.
    drivers::Descriptor input_;
    drivers::Descriptor output_;
    drivers::Descriptor errors_;
    bool is_greeted_ = false;

    bool is_asking_ = false;
    bool asks_for_survey_ = false;
    std::string request_;
    std::size_t sent_ = 0;
    std::string received_;
    std::string error_text_;
    Instant asked_at_{};
    Instant heard_at_{};
};

}  // namespace fulmar::site
