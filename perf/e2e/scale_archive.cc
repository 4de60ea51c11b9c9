// Fills an archive with stopped recordings of one message each.
#include <array>
#include <fmt/format.h>

#include "drivers/archive_runtime/archive.h"
#include "fulmar/archive_client.h"
#include "perf/e2e/scale_subject.h"

namespace fulmar::perf {
namespace {

class ArchiveSubject final : public ScaleSubject {
  public:
    using ScaleSubject::ScaleSubject;

    Status open() override {
        drivers::ArchiveOptions archive;
        archive.archive_dir = folder_;
        archive.threading = drivers::ArchiveOptions::Threading::kInline;
        archive.driver = driver_options();
        archive.server.segment_file_length = 64 * 1024;
        archive.server.writer.sync = archive::SyncPolicy::kNone;
        archive.server.on_error = [](const Error& error) {
            fmt::print(stderr, "fulmar-perf: archive: {}\n", error.message);
        };
        FULMAR_TRY(started, drivers::Archive::start(std::move(archive)));
        archive_ = std::move(started);
        FULMAR_TRY(client, connect(archive_->driver_dir()));
        client_ = std::move(client);
        ArchiveClientOptions asking;
        asking.control_request_channel = "aeron:ipc?term-length=64k";
        asking.message_timeout = seconds(60);
        asking.on_signal = [this](const RecordingSignalEvent& event) {
            started_ += event.signal == RecordingSignal::kStart ? 1 : 0;
            stopped_ += event.signal == RecordingSignal::kStop ? 1 : 0;
            deleted_ += event.signal == RecordingSignal::kDelete ? 1 : 0;
        };
        FULMAR_TRY(session, ArchiveClient::connect(*client_, std::move(asking)));
        session_ = std::move(session);
        return Done{};
    }

    int poll() override {
        int work = archive_->poll();
        work += client_ != nullptr ? client_->poll() : 0;
        return work + (session_ != nullptr ? session_->poll() : 0);
    }

    Status add(int piece) override {
        if (piece % kRecordingsPerPublication == 0) {
            FULMAR_TRY(publication,
                client_->add_exclusive_publication("aeron:ipc?term-length=64k", kFirstStream + piece));
            publication_ = std::move(publication);
        }
        FULMAR_TRY(subscription_id,
            session_->start_recording("aeron:ipc", publication_->stream_id(), SourceLocation::kLocal));
        FULMAR_TRY_VOID(await("a recording to start", [&] { return started_ > piece; }));
        const std::array<std::byte, 32> message{};
        FULMAR_TRY_VOID(await("room for a message", [&] { return publication_->offer(message).is_ok(); }));
        FULMAR_TRY_VOID(await("a message to be recorded", [&] {
            const auto position = session_->recording_position(piece);
            return position && *position == publication_->position();
        }));
        FULMAR_TRY_VOID(session_->stop_recording(subscription_id));
        return await("a recording to stop", [&] { return stopped_ > piece; });
    }

    Status exchange() override {
        asked_ = (asked_ + 1) % stopped_;
        FULMAR_TRY_VOID(session_->list_recording(asked_));
        return Done{};
    }

    std::vector<Pass> passes() override {
        return {{"restart", [this] { return restart(); }}, {"list", [this] { return list(); }}};
    }

    Status remove(int piece) override {
        const int before = deleted_;
        FULMAR_TRY(segments, session_->purge_recording(piece));
        if (segments == 0) {
            return fail(
                ErrorCode::kGeneric, fmt::format("the archive found no segment of recording {}", piece));
        }
        return await("a recording to be deleted", [&] { return deleted_ > before; });
    }

    Status drain() override { return Done{}; }

  private:
    static constexpr std::int32_t kFirstStream = 1000;
    /// An archive keeps the log of an ended stream for half a minute, so a publication for each recording
    /// would fill the memory. With one for all, the larger run would have higher positions, which make a
    /// purge slower.
    static constexpr int kRecordingsPerPublication = 100;

    Status restart() {
        publication_.reset();
        session_.reset();
        client_.reset();
        archive_.reset();
        return open();
    }

    Status list() {
        int whole = 0;
        FULMAR_TRY_VOID(session_->list_recordings(0, stopped_, [&](const RecordingDescriptor& recording) {
            whole += recording.stop_position > recording.start_position && recording.damage.empty() ? 1 : 0;
        }));
        if (whole != stopped_) {
            return fail(ErrorCode::kGeneric,
                fmt::format("the archive lists {} of {} recordings as whole", whole, stopped_));
        }
        return Done{};
    }

    int started_ = 0;
    int stopped_ = 0;
    int deleted_ = 0;
    int asked_ = 0;
    std::unique_ptr<drivers::Archive> archive_;
    std::unique_ptr<Client> client_;
    std::unique_ptr<ArchiveClient> session_;
    std::unique_ptr<ExclusivePublication> publication_;
};

}  // namespace

std::unique_ptr<ScaleSubject> make_archive_subject(const ScaleOptions& options) {
    return std::make_unique<ArchiveSubject>(options);
}

}  // namespace fulmar::perf
