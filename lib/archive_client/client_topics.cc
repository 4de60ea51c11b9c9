// Requests that only Fulmar's archives know.
#include "archive_client/session.h"
#include "archive_client/topic_link.h"

namespace fulmar {

ArchiveResult<std::vector<TopicSummary>> ArchiveClient::list_topics() {
    FULMAR_TRY_VOID(session_->check_may_wait());
    std::vector<TopicSummary> topics;
    while (archive::knows_topics(protocol_version())) {
        const std::string last = topics.empty() ? "" : topics.back().name;
        std::optional<archive::TopicState> answer;
        const auto done = await(archive_client::ask_about_topic(*this, last, {}, answer));
        if (!done && done.error().archive_code != ArchiveErrorCode::kUnknownRecording) {
            return Unexpected{done.error()};
        }
        if (!answer || answer->summary.name <= last) {
            break;
        }
        topics.push_back(answer->summary);
    }
    return topics;
}

ArchiveResult<std::int64_t> ArchiveClient::async_position_at(
    std::int64_t recording_id, std::int64_t time_ns) {
    FULMAR_TRY_VOID(archive_client::check_knows_topics(*this));
    return session_->ask<archive::TimeRequest>(
        "find the time", [&](sbe::Encoder<archive::TimeRequest>& request) {
            request.set<"recordingId">(recording_id).set<"timeNs">(time_ns);
        });
}

ArchiveResult<std::int64_t> ArchiveClient::position_at(std::int64_t recording_id, std::int64_t time_ns) {
    return await(async_position_at(recording_id, time_ns));
}

ArchiveResult<bool> ArchiveClient::keep_recording(std::int64_t subscription_id) {
    if (!archive::knows_topics(protocol_version())) {
        return false;
    }
    FULMAR_TRY_VOID(await(session_->ask<archive::KeepRecordingRequest>(
        "keep recording", [&](sbe::Encoder<archive::KeepRecordingRequest>& request) {
            request.set<"subscriptionId">(subscription_id);
        })));
    return true;
}

}  // namespace fulmar
