/// Receives one file at a time from another member's FileServer, and makes it durable under a temporary name.
/// The owner sends the request and checks the content.
/// threads: the member's thread.
/// errors: failure() ends only the present transfer, whereas error() is permanent.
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
        std::string file_name;  ///< the file's temporary name
        Duration timeout;       ///< A transfer that has begun is abandoned after this long without a byte.
        std::uint64_t seed = 0;
        /// called with the file's bytes as they arrive.
        std::function<void(std::span<const std::byte>)> on_bytes{};
    };
    enum class State : std::uint8_t {
        kIdle,
        kReceiving,
        kWriting,   ///< All bytes have arrived, and the last ones are being written.
        kDropping,  ///< The file of an abandoned transfer is being removed.
        kWhole,     ///< The file is durable.
        kFailed,    ///< The transfer has failed, and the file is removed.
    };

    FileFetch(const MemberOptions& options, Client& client, archive::StorageHub& storage, Subject subject);

    [[nodiscard]] State state() const { return state_; }
    /// Starts a transfer in the state kIdle. Returns the session id that the request must name. If `length`
    /// is given, a sender that announces a different length is refused. `patience` lengthens the timeouts.
    [[nodiscard]] std::int32_t start(Instant now, Duration patience, std::optional<std::int64_t> length = {});
    int poll(Instant now);
    /// Abandons a transfer that is still receiving.
    void cancel();
    /// Returns from kWhole or kFailed to kIdle. After kWhole, the caller owns the file.
    void reset();

    [[nodiscard]] std::int32_t session_id() const { return session_id_; }
    [[nodiscard]] const std::string& file_name() const { return subject_.file_name; }
    [[nodiscard]] std::int64_t received() const { return received_; }
    /// In the state kFailed: the error of this member's disk. It is empty if the sender has failed.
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
    Duration patience_;
    std::optional<std::int64_t> expected_;
    std::int64_t length_ = -1;  // as announced by the sender; -1: not yet; 0: invalid
    std::int64_t received_ = 0;
    std::unique_ptr<SnapshotOutput> output_;  // null until the first bytes arrive
    std::optional<Error> failure_;
};

}  // namespace fulmar::cluster
