/// The core of a TopicWriter. It publishes on the topic's channel, and follows the runs of its own stream. It
/// sends again what the archive has lost (archive_server/topic_resends.h).
/// threads: one.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "archive_client/topic_link.h"
#include "archive_client/topic_unconfirmed.h"
#include "client/requested.h"
#include "config/channel_uri.h"
#include "fulmar/topic.h"

namespace fulmar::archive_client {

class TopicWriting : private TopicLink::User {
  public:
    TopicWriting(Client& client, std::string name, const TopicOptions& options, TopicLink::Connect connect);
    virtual ~TopicWriting() = default;

    [[nodiscard]] Client& client() const { return link_.client(); }
    /// The writer's destructor calls close(), and tells on_error or else `on_left` of a failure. Without this
    /// it is as if its process had died.
    void close_at_end(ErrorHandler on_left) {
        must_close_ = true;
        on_error_ = on_error_ ? on_error_ : std::move(on_left);
    }

  private:
    friend class fulmar::TopicWriter;

    [[nodiscard]] TopicQuestion question() const override;
    void on_answer() override;
    void on_lost() override;

    void poll();
    [[nodiscard]] Status publish();
    void follow(const archive::RunFacts& run);
    /// Makes a publication on the channel continue this writer's stream at the position.
    void set_ids(config::ChannelUri& uri, std::int64_t position) const;
    [[nodiscard]] Status begin_resend(const archive::Resend& wanted);
    void resend();
    /// Returns whether the stream has moved on.
    [[nodiscard]] bool resend_next();
    /// Asks the archive to answer when all that was offered is durable, unless it has such a question.
    void await_durable();
    /// An old answer counts too, so that a seldom offer succeeds. A flush tells what that has lost.
    [[nodiscard]] bool is_recorded() const { return open_run_ && is_followed_; }

    ErrorHandler on_error_;
    TopicLink link_;
    client::Requested<ExclusivePublication> publication_;
    std::string channel_;
    std::int32_t stream_id_ = 0;
    std::int32_t id_ = 0;  // 0: The archive cannot take messages again, so none are kept.
    Unconfirmed unconfirmed_;
    archive::Resend resend_;
    client::Requested<ExclusivePublication> resending_;
    std::int64_t next_run_ = 0;
    std::uint32_t witness_ = 0;
    bool has_next_run_ = false;
    bool is_followed_ = false;  // This session has brought an answer.
    bool must_close_ = false;
    bool is_closed_ = false;
    std::optional<std::int64_t> open_run_;
    std::optional<std::int64_t> last_run_;
    std::int64_t lacked_from_ = -1;  // the last position from which durable messages were gone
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
