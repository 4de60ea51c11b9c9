/// The core of a TopicWriter. It publishes on the topic's channel, and follows the runs of its own stream.
/// threads: one.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "archive_client/topic_link.h"
#include "client/requested.h"
#include "fulmar/topic.h"

namespace fulmar::archive_client {

class TopicWriting : private TopicLink::User {
  public:
    TopicWriting(Client& client, std::string name, const TopicOptions& options, TopicLink::Connect connect);
    virtual ~TopicWriting() = default;

    [[nodiscard]] Client& client() const { return link_.client(); }

  private:
    friend class fulmar::TopicWriter;

    [[nodiscard]] TopicQuestion question() const override;
    void on_answer() override;
    void on_lost() override { is_followed_ = false; }

    void poll();
    [[nodiscard]] Status publish();
    void follow(const archive::RunFacts& run);
    /// An old answer counts too, so that a seldom offer succeeds. A flush tells what that has lost.
    [[nodiscard]] bool is_recorded() const { return open_run_ && is_followed_; }

    TopicLink link_;
    client::Requested<ExclusivePublication> publication_;
    std::string channel_;
    std::int32_t stream_id_ = 0;
    std::int64_t next_run_ = 0;
    bool has_next_run_ = false;
    bool is_followed_ = false;  // This session has brought an answer.
    std::optional<std::int64_t> open_run_;
    std::int64_t offered_ = 0;
    std::int64_t awaited_ = 0;
    std::int64_t durable_ = 0;
    std::optional<Error> loss_;  // that no flush has told yet
    std::int64_t lost_from_ = 0;
    Instant ready_at_ = Instant::never();
};

}  // namespace fulmar::archive_client

class fulmar::TopicWriter::Core final : public archive_client::TopicWriting {
  public:
    using TopicWriting::TopicWriting;
};
