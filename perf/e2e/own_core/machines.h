/// The members and their clients' media driver. There is a memif between each two of them.
/// threads: each object belongs to the thread that has started it.
#pragma once

#include <memory>
#include <string>

#include "drivers/node_runtime/node.h"
#include "perf/e2e/own_core/core.h"
#include "perf/e2e/own_core/log_tap.h"
#include "sequencer/order/batch.h"
#include "wire/frame.h"

namespace fulmar::perf::own_core {

inline constexpr int kIngressPort = 20'000;
inline constexpr int kFeedPort = kIngressPort + 4;
inline constexpr std::size_t kFrameOverhead = wire::kDataHeaderLength + sequencer::kBatchHeader;

/// Returns the room that a request or an answer takes in its batch.
[[nodiscard]] inline std::size_t message_length(const Settings& settings) {
    return sequencer::length_in_batch(static_cast<std::size_t>(settings.size));
}
/// A cluster of one member leaves more of the second core to a gateway's or a replica's load.
[[nodiscard]] inline int member_count(const Settings& settings) {
    return settings.is_member() ? 3 : 1;
}
/// Returns how many requests may be on their way. No party then falls so far behind that it must read a file.
[[nodiscard]] std::uint64_t open_requests(const Settings& settings);
/// These return both addresses of the link between a member and its clients.
[[nodiscard]] std::string member_host(int member);
[[nodiscard]] std::string client_host(int member);

/// A real member. Member 0 leads, because the others pass the lead to it.
class Member final : public Party {
  public:
    /// Starts a member on this core. Only the subject may write its log.
    static Result<Member*> add(Run& run, Core& core, int id, bool is_subject);
    Member(Run& run, int id, bool drops) : run_(run), id_(id), drops_(drops) {}

    int poll(Instant now) override;
    [[nodiscard]] std::uint64_t index() const override;
    [[nodiscard]] std::string failure() const override;
    [[nodiscard]] std::string lack() const override;

    [[nodiscard]] drivers::Node& node() { return *node_; }
    LogWrites writes;

  private:
    void steer(Instant now);

    Run& run_;
    const int id_;
    const bool drops_;
    std::unique_ptr<drivers::Node> node_;
    Instant steer_at_;
    Instant transfer_at_;
    std::int64_t term_ = 0;  // in which the load began
};

/// A client of a media driver.
class Link final : public Party {
  public:
    /// The client gets a driver of its own, with a memif to this member.
    static Result<std::unique_ptr<Link>> to(const Run& run, int member);
    /// The client uses the member's driver.
    static Result<std::unique_ptr<Link>> beside(Member& member);

    int poll(Instant now) override;
    int flush() { return driver_ != nullptr ? driver_->flush() : 0; }
    [[nodiscard]] Client& client() { return *client_; }

  private:
    Status connect(const std::string& dir, std::function<void()> on_wait);

    std::unique_ptr<MediaDriver> driver_;
    std::unique_ptr<Client> client_;
    Instant client_at_;
};

}  // namespace fulmar::perf::own_core
