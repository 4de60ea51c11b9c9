/// The option `--topic` of `pub`, `sub` and `archive replay`, and the topics in `archive list`.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "apps/fulmar/archive_session.h"
#include "fulmar/archive/topic_summary.h"

namespace fulmar::cli {

struct TopicReadOptions {
    std::string name;
    std::string from;  ///< as TopicStart::parse reads it
    std::int64_t count = 0;
    bool follows = true;  ///< Otherwise it ends when it has caught up.
    bool is_live = false;
};

/// Prints the messages, and each gap on stderr. With --json, each has its cursor. It reads on past a loss,
/// and fails at its end.
[[nodiscard]] Status print_topic(
    const ArchiveServer& server, const TopicReadOptions& options, std::string_view verb);

using NextMessage = std::function<Result<std::optional<std::string_view>>()>;

/// Sends messages until `next` has no more, and waits until they are durable. It prints the outcome.
[[nodiscard]] Status publish_topic(
    const ArchiveServer& server, const std::string& name, const NextMessage& next);

void print_topics(const std::vector<TopicSummary>& topics, bool json);

}  // namespace fulmar::cli
