/// Receives one file at a time from another member's FileServer, and makes it durable under a temporary
/// name. The owner sends the request and checks the content.
/// threads: the member's.  errors: failure(), of one transfer; error() is one that stays.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "base/prng.h"
#include "cluster/snapshot_output.h"
#include "cluster_member/options.h"
#include "cluster_member/subscription_group.h"
#include "fulmar/client.h"

namespace fulmar::cluster {

class FileFetch {
  public:
    struct Subject {
        std::int32_t stream_id = 0;
        std::string file_name;  ///< the temporary one
        Duration timeout;       ///< A transfer that has begun is given up after so long without a byte.
        std::uint64_t seed = 0;
        std::function<void(std::span<const std::byte>)> on_bytes{};  ///< sees the file as it arrives
    };
    enum class State : std::uint8_t {
        kIdle,
        kReceiving,
        kWriting,   ///< the last bytes
        kDropping,  ///< what is given up
        kWhole,     ///< The file is durable.
        kFailed,    ///< The file is gone.
    };

    FileFetch(const MemberOptions& options, Client& client, archive::StorageHub& storage, Subject subject);

    [[nodiscard]] State state() const { return state_; }
    /// From kIdle on. Returns the session id that the request must name. With a `length`, a sender that
    /// announces another one is refused.
    [[nodiscard]] std::int32_t start(Instant now, std::optional<std::int64_t> length = {});
    int poll(Instant now);
    /// Gives up a transfer that is still receiving.
    void cancel();
    /// From kWhole or kFailed on: makes it idle. A whole file is the caller's.
    void reset();

    [[nodiscard]] std::int32_t session_id() const { return session_id_; }
    [[nodiscard]] const std::string& file_name() const { return subject_.file_name; }
    [[nodiscard]] std::int64_t received() const { return received_; }
    /// With kFailed: what this member's disk has said. It is empty if the sender has failed.
    [[nodiscard]] const std::optional<Error>& failure() const { return failure_; }
    [[nodiscard]] const std::optional<Error>& error() const { return subscriptions_.error(); }

  private:
    int receive(Instant now);
    void take_bytes(std::span<const std::byte> bytes);

    const MemberOptions& options_;
    archive::StorageHub& storage_;
    const Subject subject_;
    base::Prng draws_;
    SubscriptionGroup subscriptions_;

    State state_ = State::kIdle;
    std::int32_t session_id_ = 0;
    Instant moved_;
    std::optional<std::int64_t> expected_;
    std::int64_t length_ = -1;  // as the sender says; -1: it has not; 0: it is wrong
    std::int64_t received_ = 0;
    std::unique_ptr<SnapshotOutput> output_;  // from the first bytes on
    std::optional<Error> failure_;
};

}  // namespace fulmar::cluster
