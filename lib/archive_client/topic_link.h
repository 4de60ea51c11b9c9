/// A lasting session with an archive that keeps one question about a topic open. The archive answers when the
/// topic changes, and at least once a second, so silence means that it is gone.
/// threads: one.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "archive/topic_state.h"
#include "fulmar/archive_client.h"

namespace fulmar::archive_client {

/// The fields of a TopicRequest.
struct TopicQuestion {
    archive::TopicPurpose purpose = archive::TopicPurpose::kList;
    std::uint64_t topic_id = 0;
    std::int64_t time_ns = INT64_MAX;
    std::int64_t next_run = 0;
    std::vector<std::int64_t> runs{};
    std::int64_t seen_version = -1;
    std::int64_t awaited_run = -1;
    std::int64_t awaited_position = 0;
    std::uint32_t witness = 0;
    std::int64_t slices_run = -1;
    std::int64_t slices_from = 0;
    std::int32_t writer_id = 0;
    std::int64_t seen_turn = -1;
    std::int64_t seen_commits = 0;
    bool is_free = false;
};

/// errors: kClient if the archive is too old, or is Aeron's.
[[nodiscard]] ArchiveStatus check_knows_topics(const ArchiveClient& archive);
/// `answer` gets the answer, and lives as long as the request.
[[nodiscard]] ArchiveResult<std::int64_t> ask_about_topic(ArchiveClient& archive, const std::string& name,
    const TopicQuestion& question, std::optional<archive::TopicState>& answer);

class TopicLink {
  public:
    using Connect = std::function<ArchiveResult<std::unique_ptr<AsyncArchiveConnect>>(ArchiveClientOptions)>;

    /// The reader or writer that owns the link.
    class User {
      public:
        /// `seen_version` is filled in afterwards.
        [[nodiscard]] virtual TopicQuestion question() const = 0;
        /// topic() has the answer to the last question.
        virtual void on_answer() = 0;
        /// The session has ended, with all its requests.
        virtual void on_lost() = 0;

      protected:
        ~User() = default;
    };

    TopicLink(Client& client, std::string name, ArchiveClientOptions options, Connect connect,
        ErrorHandler on_error, User& user);
    TopicLink(const TopicLink&) = delete;
    TopicLink& operator=(const TopicLink&) = delete;

    /// Without `may_ask`, a question that is due waits for the next poll.
    void poll(Instant now, bool may_ask = true);
    /// Returns whether a poll has something to do. It reads no clock.
    [[nodiscard]] bool has_news() const;
    /// The next poll replaces the open question. `at_once`: the archive is not to hold its answer.
    void ask_again(bool at_once);

    /// Null unless it is connected and has an answer that is not out of date.
    [[nodiscard]] ArchiveClient* archive() const { return is_current_ ? archive_.get() : nullptr; }
    /// It is connected, and waits only for a change.
    [[nodiscard]] bool is_steady() const { return is_current_ && !must_ask_ && !wants_at_once_; }
    [[nodiscard]] bool is_connecting() const { return connecting_ != nullptr; }
    [[nodiscard]] bool has_session() const { return archive_ != nullptr; }
    [[nodiscard]] bool is_local() const { return options_.control_request_channel.starts_with("aeron:ipc"); }
    /// Its id is 0 before the first answer.
    [[nodiscard]] const archive::TopicState& topic() const { return topic_; }
    /// The archive has answered lately, so a restore cannot have come since.
    [[nodiscard]] bool is_fresh() const;
    [[nodiscard]] Client& client() const { return client_; }
    [[nodiscard]] std::string obstacle() const;
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }

    /// Each of these names the topic. The same trouble is told only once in a row.
    [[nodiscard]] std::string about(const std::string& text) const { return "topic " + name_ + ": " + text; }
    void tell(const std::string& text);
    void end(const Error& why);
    /// Ends it without a word to the error handler.
    void close();

  private:
    [[nodiscard]] ArchiveStatus step(Instant now, bool may_ask);
    [[nodiscard]] ArchiveStatus connect(Instant now);
    [[nodiscard]] bool is_final(const ArchiveError& error) const;
    void drop();

    Client& client_;
    const std::string name_;
    ArchiveClientOptions options_;
    const Connect connect_;
    const ErrorHandler on_error_;
    User& user_;
    std::optional<archive::TopicState> answer_;
    std::unique_ptr<AsyncArchiveConnect> connecting_;
    std::unique_ptr<ArchiveClient> archive_;
    archive::TopicState topic_;
    std::int64_t request_ = -1;
    Instant asked_at_;
    Instant polled_at_ = Instant::never();
    Instant next_attempt_;
    bool must_ask_ = true;
    bool wants_at_once_ = true;
    bool is_current_ = false;
    std::string last_told_;
    std::string last_failure_;
    std::optional<Error> error_;
};

}  // namespace fulmar::archive_client
