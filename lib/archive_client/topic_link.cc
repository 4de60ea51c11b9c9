#include "archive_client/topic_link.h"

#include <algorithm>

#include "archive_client/session.h"
#include "config/aliases.h"
#include "config/input_limits.h"
#include "config/text.h"

namespace fulmar::archive_client {
namespace {

/// It is well above the time for which an archive holds an answer.
constexpr Duration kArchiveSilenceMax = seconds(3);
/// An answer that is taken later has waited for a program that did not poll.
constexpr Duration kAnswerAgeMax = milliseconds(1500);
constexpr int kHandshakePolls = 10;
constexpr Duration kReconnectPause = milliseconds(100);

}  // namespace

ArchiveStatus check_knows_topics(const ArchiveClient& archive) {
    if (!archive::knows_topics(archive.protocol_version())) {
        return Unexpected{ArchiveError({ErrorCode::kNotSupported,
            "this archive has no topics and no marks of time: use a fulmar-archive of this release or a later one"})};
    }
    return Done{};
}

ArchiveResult<std::int64_t> ask_about_topic(ArchiveClient& archive, const std::string& name,
    const TopicQuestion& question, std::optional<archive::TopicState>& answer) {
    FULMAR_TRY_VOID(check_knows_topics(archive));
    const TopicAnswerHandler keep = [&answer](const sbe::Decoder<archive::TopicAnswer>& told) {
        answer = archive::topic_of(told);
    };
    return archive.session().ask<archive::TopicRequest>(
        "ask for the topic",
        [&](sbe::Encoder<archive::TopicRequest>& request) {
            request.set<"purpose">(static_cast<std::uint8_t>(question.purpose));
            request.set<"topicId">(question.topic_id).set<"timeNs">(question.time_ns);
            request.set<"nextRun">(question.next_run).set<"seenVersion">(question.seen_version);
            request.set<"awaitedRun">(question.awaited_run).set<"awaitedPosition">(question.awaited_position);
            request.set<"witness">(question.witness).set<"writerId">(question.writer_id);
            request.set<"slicesRun">(question.slices_run).set<"slicesFrom">(question.slices_from);
            request.set<"seenTurn">(question.seen_turn).set<"seenCommits">(question.seen_commits);
            request.set<"isFree">(question.is_free ? 1 : 0);
            auto runs = request.group<"runs">();
            for (const std::int64_t number : question.runs) {
                runs.add().set<"number">(number);
            }
            request.data<"name">(name);
        },
        Listing{keep, 1});
}

TopicLink::TopicLink(Client& client, std::string name, ArchiveClientOptions options, Connect connect,
    ErrorHandler on_error, User& user)
    : client_(client),
      name_(std::move(name)),
      options_(std::move(options)),
      connect_(std::move(connect)),
      on_error_(std::move(on_error)),
      user_(user) {
    if (name_.size() > config::kTopicNameMax) {
        error_ = config::beyond_limit("the topic " + config::quoted(name_) +
                                      " cannot exist, since a name has at most " +
                                      std::to_string(config::kTopicNameMax) + " bytes: correct it")
                     .error;
    }
    if (options_.control_request_channel.empty()) {
        options_.control_request_channel = "aeron:ipc";
    }
    options_.control_response_stream_id = config::kTopicAnswersStream;
    options_.on_signal = nullptr;
    options_.on_error = [this](const ArchiveError& error) {
        if (error.archive_code != ArchiveErrorCode::kNotConnected) {
            tell(error.message);
        }
    };
}

ArchiveStatus TopicLink::connect(Instant now) {
    if (connecting_ == nullptr) {
        if (now < next_attempt_) {
            return Done{};
        }
        FULMAR_TRY(connecting, connect_(options_));
        connecting_ = std::move(connecting);
    }
    FULMAR_TRY(connected, connecting_->poll());
    archive_ = std::move(connected);
    if (archive_ != nullptr) {
        connecting_.reset();
    }
    return Done{};
}

ArchiveStatus TopicLink::step(Instant now, bool may_ask) {
    if (archive_ == nullptr) {
        return connect(now);
    }
    (void)archive_->poll();
    // An answer to a question that is out of date is dropped with it.
    if (!must_ask_) {
        FULMAR_TRY(outcome, archive_->find_response(request_));
        if (!outcome) {
            return Done{};
        }
        if (!answer_ || answer_->id == 0) {
            return fail(ArchiveErrorCode::kBadResponse, "the archive's answer has no topic");
        }
        must_ask_ = true;
        // A program that always polls so seldom gets no fresher answer than one that was not held.
        const bool is_late = now - asked_at_ > kAnswerAgeMax;
        is_current_ = std::exchange(wants_at_once_, is_late) || !is_late;
        topic_ = *std::exchange(answer_, std::nullopt);
        if (!std::exchange(last_failure_, {}).empty()) {
            last_told_.clear();
        }
        user_.on_answer();
    }
    if (error_ || !may_ask) {
        return Done{};
    }
    archive_->cancel(request_);
    TopicQuestion question = user_.question();
    question.seen_version = wants_at_once_ ? -1 : topic_.version;
    FULMAR_TRY(request, ask_about_topic(*archive_, name_, question, answer_));
    request_ = request;
    asked_at_ = now;
    must_ask_ = false;
    return Done{};
}

bool TopicLink::is_final(const ArchiveError& error) const {
    using enum ArchiveErrorCode;
    switch (error.archive_code) {
        case kUnknownRecording:
        case kInvalidPosition:
        case kAuthenticationRejected:
        case kUnauthorisedAction: return true;
        case kMaxRecordings:
        case kMaxReplays: return topic_.id == 0;
        default: return error.code == ErrorCode::kNotSupported || error.code == ErrorCode::kInvalidChannel;
    }
}

void TopicLink::poll(Instant now, bool may_ask) {
    if (error_) {
        return drop();
    }
    // A handshake takes several polls, however seldom they come.
    const Duration pause = now - std::min(std::exchange(polled_at_, now), now);
    options_.message_timeout = std::clamp(pause * kHandshakePolls, kArchiveSilenceMax, seconds(600));
    const ArchiveStatus done = step(now, may_ask);
    if (done) {
        return;
    }
    const bool was_connected = archive_ != nullptr;
    drop();
    next_attempt_ = now + kReconnectPause;
    last_failure_ = done.error().message;
    if (client_.is_closed()) {
        end(client_.terminal_error().value_or(Error{ErrorCode::kGeneric, "its client is closed"}));
    } else if (is_final(done.error())) {
        end(done.error());
    } else if (was_connected && topic_.id != 0) {
        tell("connecting to the archive again: " + last_failure_);
    }
}

void TopicLink::drop() {
    connecting_.reset();
    if (std::exchange(archive_, nullptr) != nullptr) {
        is_current_ = false;
        must_ask_ = wants_at_once_ = true;
        user_.on_lost();
    }
}

bool TopicLink::has_news() const {
    return !is_current_ || must_ask_ || archive_->session().has_news();
}

bool TopicLink::is_fresh() const {
    return is_current_ && polled_at_ - asked_at_ <= kAnswerAgeMax;
}

void TopicLink::ask_again(bool at_once) {
    must_ask_ = true;
    wants_at_once_ = wants_at_once_ || at_once;
}

std::string TopicLink::obstacle() const {
    if (error_) {
        return error_->message;
    }
    if (archive_ != nullptr) {
        return about("the archive has not answered yet");
    }
    return about("no archive answers on " + options_.control_request_channel +
                 (is_local() ? " of the driver in " + client_.dir() : "") +
                 ": start fulmar-archive there, or name another archive" +
                 (last_failure_.empty() ? "" : " (" + last_failure_ + ")"));
}

void TopicLink::tell(const std::string& text) {
    if (std::exchange(last_told_, text) != text && on_error_) {
        on_error_({ErrorCode::kGeneric, about(text)});
    }
}

void TopicLink::close() {
    error_ = error_.value_or(Error{ErrorCode::kGeneric, about("it is closed: open another one")});
    drop();
}

void TopicLink::end(const Error& why) {
    const bool was_ready = topic_.id != 0;
    error_ = {why.code, about(why.message)};
    is_current_ = false;
    // Whoever opens it looks at error() instead.
    if (was_ready && on_error_) {
        on_error_(*error_);
    }
}

}  // namespace fulmar::archive_client
