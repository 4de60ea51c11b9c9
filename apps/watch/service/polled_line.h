/// A line to the member on a driver, for a thread of a daemon or a deploy. It prints nothing, takes no
/// signal, and sleeps while it waits.
/// threads: one owner. Another thread ends each wait within Waiter::kSleepMax by the stop token.
#pragma once

#include <memory>
#include <stop_token>
#include <string>
#include <utility>

#include "apps/watch/service/status_source.h"
#include "drivers/memory_map/file_memory_map.h"
#include "drivers/memory_map/system_clock.h"
#include "fulmar/client.h"
#include "fulmar/cluster/options.h"
#include "fulmar/waiter.h"
#include "operator_client/local_connection.h"

namespace fulmar::watch {

class PolledLine final : public StatusSource {
  public:
    /// errors: the driver does not answer, or the thread is to stop.
    [[nodiscard]] static CallResult<std::unique_ptr<PolledLine>> open(
        const std::string& dir, std::stop_token stop);
    explicit PolledLine(std::stop_token stop) : stop_(std::move(stop)) {}

    [[nodiscard]] CallResult<operator_client::AnswerBytes> ask(
        const sequencer::StatusQuestion& question) override;
    /// Sends later questions over the network, to the leader if that answers.
    /// errors: as RemoteConnection::connect(). The line then stays as it was.
    [[nodiscard]] CallResult<Done> turn_to_leader(ClusterClientOptions options);
    [[nodiscard]] Client& client() const { return *client_; }
    /// Waits, and meanwhile drops the answers to other tools, which would otherwise fill the member's stream.
    /// Returns false if the thread is to stop, or the driver has ended.
    [[nodiscard]] bool pause(Duration length);
    /// Returns the time that questions have taken since the last call, without the waits for a silent member.
    [[nodiscard]] Duration take_busy_time() { return std::exchange(busy_, {}); }

  private:
    [[nodiscard]] CallResult<Done> connect(const std::string& dir);
    /// Ends a round of a wait.  errors: the wait has to end.
    [[nodiscard]] CallResult<Done> idle(Instant deadline);

    const std::stop_token stop_;
    // In this order: each uses those before it.
    drivers::FileMemoryMap memory_map_;
    drivers::SystemClock clock_;
    std::unique_ptr<Client> client_;
    std::unique_ptr<operator_client::Connection> connection_;
    std::unique_ptr<Waiter> waiter_;
    Duration busy_;
};

}  // namespace fulmar::watch
