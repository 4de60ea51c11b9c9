/// A started archive with a session, and short ways to record and replay numbered messages.
/// threads: one.
#pragma once

#include "server_rig.h"

namespace fulmar::archive_server::test {

class RecordedRig : public Rig {
  public:
    static constexpr std::int64_t kFrame = 1024;
    static constexpr std::int64_t kSegment = 64 * kFrame;  ///< and a term

    explicit RecordedRig(std::uint64_t seed = 1, SyncPolicy sync = SyncPolicy::kBatch) : Rig(seed) {
        options.writer.sync = sync;
        options.replication_channel = kResponseChannel;
        start();
        connected();
    }

    /// The channel of a stream that begins at `position`.
    static std::string channel_at(std::int64_t position) {
        return "aeron:ipc?term-length=64k|init-term-id=0|term-id=" + std::to_string(position / kSegment) +
               "|term-offset=" + std::to_string(position % kSegment);
    }
    static std::string channel_of(const ExclusivePublication& publication) {
        return "aeron:ipc?session-id=" + std::to_string(publication.session_id());
    }
    std::unique_ptr<ExclusivePublication> publish(std::int64_t position) {
        return client->add_exclusive_publication(channel_at(position), kStream).value();
    }
    /// Begins a recording, and returns its id.
    std::int64_t begin(const ExclusivePublication& publication) {
        REQUIRE(session->start_recording(channel_of(publication), kStream, SourceLocation::kLocal));
        return await(RecordingSignal::kStart).recording_id;
    }
    /// Sends messages, and waits until they are recorded.
    void send(ExclusivePublication& publication, std::int64_t recording_id, std::int64_t count) {
        const std::vector<std::byte> message(kFrame - 32);
        REQUIRE(run_until([&] {
            while (count > 0 && publication.offer(message).is_ok()) {
                --count;
            }
            return count == 0 && session->recording_position(recording_id).value() == publication.position();
        }));
    }
    /// Makes a stopped recording, and returns its id.
    std::int64_t record(std::int64_t from, std::int64_t to) {
        const auto publication = publish(from);
        const std::int64_t id = begin(*publication);
        send(*publication, id, (to - from) / kFrame);
        REQUIRE(session->stop_recording(*publication));
        (void)await(RecordingSignal::kStop);
        return id;
    }
    /// Replays a recording, and checks that so many bytes come.
    void check_replay(std::int64_t recording_id, std::int64_t bytes) {
        const auto replay = session->replay(recording_id, "aeron:ipc", kStream + 1, {});
        REQUIRE_MESSAGE(replay, (replay ? "" : replay.error().message));
        CHECK(run_until([&] {
            bytes -= kFrame * (*replay)->poll([](std::span<const std::byte>, const Header&) {}, 64);
            return bytes == 0;
        }));
    }
    /// Waits for a signal, and drops it with all before it, as Aeron's own tests do.
    RecordingSignalEvent await(RecordingSignal signal) {
        REQUIRE_MESSAGE(run_until([&] { return has_signal(signal); }), "no ", to_string(signal));
        const auto found = std::ranges::find(signals, signal, &RecordingSignalEvent::signal);
        const RecordingSignalEvent event = *found;
        signals.erase(signals.begin(), found + 1);
        return event;
    }
    [[nodiscard]] bool has_file(const std::string& name) const {
        return std::ranges::count(disk.list(), name, &port::DirectoryEntry::name) > 0;
    }
};

}  // namespace fulmar::archive_server::test
