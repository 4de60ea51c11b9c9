// Prints the messages of a recording: the newest of a stream, or one by its id. Record one with
// record_publisher.
#include <atomic>
#include <memory>

#include "example.h"
#include "fulmar/archive_client.h"
#include "fulmar/fragment_assembler.h"
#include "fulmar/waiter.h"

using namespace fulmar;
using namespace fulmar::examples;

namespace {

constexpr std::int32_t kReplayStream = 20'000;

/// The newest recording of the stream.
ArchiveResult<std::int64_t> find_newest(ArchiveClient& archive, const StreamFlags& flags) {
    std::int64_t newest = kNullRecordingId;
    const auto keep = [&newest](const RecordingDescriptor& each) { newest = each.recording_id; };
    const auto listed = archive.list_recordings_for_uri(0, INT32_MAX, flags.channel, flags.stream_id, keep);
    if (!listed) {
        return Unexpected{listed.error()};
    }
    if (newest == kNullRecordingId) {
        return fail(ArchiveErrorCode::kUnknownRecording,
            "there is no recording of " + flags.channel + " stream " + std::to_string(flags.stream_id));
    }
    return newest;
}

}  // namespace

int main(int argc, char** argv) {
    StreamFlags flags;
    flags.channel = "aeron:ipc";
    std::string control_channel = "aeron:ipc";
    std::string replay_channel = "aeron:ipc";
    std::int64_t recording_id = kNullRecordingId;
    ArchiveClientOptions options;
    CommandLine command("Prints the messages of a recording.");
    flags.add_to(command);
    command.add("--archive", control_channel, "Where the archive takes requests");
    command.add("--replay-channel", replay_channel, "Where to receive the replay");
    command.add("--recording", recording_id,
        "The recording's id; -1: the newest recording of the channel and stream");
    command.add_login(options.credentials);
    command.parse(argc, argv);
    stop_on_signal();

    auto client = connect(flags.dir, "replay_subscriber");
    if (!client) {
        return failed(client.error());
    }
    options.control_request_channel = control_channel;
    auto archive = ArchiveClient::connect(**client, std::move(options));
    if (!archive) {
        return failed(archive.error());
    }
    if (recording_id == kNullRecordingId) {
        const auto newest = find_newest(**archive, flags);
        if (!newest) {
            return failed(newest.error());
        }
        recording_id = *newest;
    }
    ReplayParams params;
    params.length = kReplayAllAndStop;
    // A short replay may come and go between two looks at the images, so a handler notes its end.
    const auto has_ended = std::make_shared<std::atomic<bool>>(false);
    SubscriptionHandlers handlers;
    handlers.on_unavailable_image = [has_ended](Image&) { *has_ended = true; };
    auto replay =
        (*archive)->replay(recording_id, replay_channel, kReplayStream, params, std::move(handlers));
    if (!replay) {
        return failed(replay.error());
    }
    FragmentAssembler print([](std::span<const std::byte> message, const Header& header) {
        std::printf("position %lld: %.*s\n", static_cast<long long>(header.position()),
            static_cast<int>(message.size()), reinterpret_cast<const char*>(message.data()));
    });
    Waiter waiter(**client);
    while (running && (*archive)->is_connected() && !*has_ended) {
        waiter.idle((*replay)->poll(print, 10) + (*archive)->poll(), (*archive)->next_due((*client)->now()));
    }
    return 0;
}
