/// Answers a TopicRequest, at once or when its topic has changed.
/// threads: the conductor's.
#pragma once

#include <memory>

#include "archive_server/control_session.h"
#include "archive_server/topic.h"

namespace fulmar::archive {

/// `writer_id` is the asker's, if it writes.
[[nodiscard]] std::unique_ptr<Listing> answer_about_topic(const ServerContext& context, Topic& topic,
    TimeLookups& times, const sbe::Decoder<TopicRequest>& request, std::int32_t writer_id);

}  // namespace fulmar::archive
