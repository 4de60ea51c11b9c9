/// One replay: frames read from segments in large pieces and offered to a publication as they are, with its
/// session and stream id. ReplayReader says what of it is checked; at what is not as it was recorded, the
/// replay ends with an error.
///
/// It never passes the recording's recorded position, nor a counter where one bounds it; at the end of what a
/// live recording has, it waits for more. An end within a frame means the end of the frame before. Memory:
/// two pieces, whatever the recording's length.
/// threads: the replayer's, between being handed over and its end; the conductor's before and after.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "archive/frame_search.h"
#include "archive/replay_reader.h"
#include "archive/segment.h"
#include "archive/storage_hub.h"
#include "archive_streams/recording_session.h"
#include "fulmar/archive/codes.h"
#include "fulmar/counters_reader.h"
#include "fulmar/exclusive_publication.h"
#include "fulmar/time.h"
#include "wire/frame.h"

namespace fulmar::archive {

class ReplaySession {
  public:
    enum class State : std::uint8_t {
        kOpening,   ///< reading the first piece
        kRefusing,  ///< no frame begins at its position: looks where some do
        kAwaiting,  ///< ready; nobody subscribes yet
        kReplaying,
        kEnding,  ///< waits for reads under way
        kEnded,
    };
    enum class Outcome : std::uint8_t {
        kCompleted,  ///< all was offered: the publication closes in order
        kStopped,    ///< by request, or its subscriber left
        kFailed,     ///< error() says why
    };
    struct Init {
        std::int64_t recording_id = 0;
        SegmentShape shape;
        std::int32_t session_id = 0;      ///< of the recording
        std::int64_t start_position = 0;  ///< of the recording
        std::int64_t position = 0;        ///< where the replay begins
        std::int64_t end = 0;             ///< where it ends at the latest
        /// Of a recording that is stopped; ignored where `live` is there.
        std::int64_t stop_position = 0;
        std::shared_ptr<const LivePosition> live;
        std::shared_ptr<const TurnGate> gate;  ///< of a topic's reader, or null
        CountersReader counters;
        std::int32_t limit_counter_id = kNullCounterId;
        std::int64_t limit_registration_id = 0;
        std::int64_t limit = 0;                       ///< the counter's value when the replay was asked for
        ExclusivePublication* publication = nullptr;  ///< outlives the session
        std::int32_t read_length = 0;                 ///< of a piece
        bool checks_frames = false;                   ///< by Aeron's checksum, what no sidecar covers
        bool needs_checksums = false;                 ///< See ReplayReader::Subject.
        bool keeps_overruns =
            false;  ///< In any other recording than a raw one, a peer has written the padding.
        Duration connect_timeout;
        Instant now;
    };

    ReplaySession(Init init, StorageHub& storage);

    int poll(Instant now);
    [[nodiscard]] bool is_bound_by_counter() const { return init_.limit_counter_id != kNullCounterId; }
    void stop() { is_stopping_ = true; }

    [[nodiscard]] State state() const { return state_; }
    [[nodiscard]] std::int64_t recording_id() const { return init_.recording_id; }
    /// Lowest position that it still reads.
    [[nodiscard]] std::int64_t position() const { return position_told_.load(std::memory_order_relaxed); }
    [[nodiscard]] Outcome outcome() const { return outcome_; }
    [[nodiscard]] ArchiveErrorCode error_code() const { return error_code_; }
    [[nodiscard]] const std::string& error() const { return error_; }
    /// Whether it has failed because no subscriber joined in time.
    [[nodiscard]] bool lacks_subscriber() const { return lacks_subscriber_; }
    /// What was not as it was recorded, where it failed because of that.
    [[nodiscard]] const std::optional<Damage>& damage() const { return damage_; }
    [[nodiscard]] const IoTotals& reads() const { return reader_.reads(); }

  private:
    using Piece = ReplayReader::Piece;

    [[nodiscard]] std::int64_t limit();
    int read_ahead(Instant now);
    void look_at_first(Instant now);
    void refuse_position();
    void poll_refusal();
    int offer();
    bool complete();
    /// What a piece begins with.
    struct Run {
        std::size_t length = 0;    ///< whole data frames that fit the window, with the publication's ids now
        std::int64_t padding = 0;  ///< or one padding frame of this length
        bool is_cut = false;       ///< or a frame that goes on in the next piece
        bool is_damaged = false;   ///< or no frame at all
        bool is_spoilt = false;    ///< or one with a wrong checksum
        std::int64_t first = 0;    ///< length of the first frame, as far as it is known
    };
    [[nodiscard]] Run next_run(Piece& piece, std::int64_t window);
    // Each of these: whether there was progress.
    [[nodiscard]] bool offer_from(Piece& piece);
    [[nodiscard]] bool offer_padding();
    [[nodiscard]] bool carry_over();
    template <class Send>
    [[nodiscard]] bool has_gone(Send&& send);
    [[nodiscard]] bool is_frame(const wire::DataHeader& header, std::int64_t position) const;
    [[nodiscard]] std::int32_t term_id_at(std::int64_t position) const;
    [[nodiscard]] bool stamp(Piece& piece, std::size_t at, std::size_t length);
    void fail(ArchiveErrorCode code, const std::string& why);
    void fail_damaged(const std::string& why);
    void end(Outcome outcome);

    Init init_;
    StorageHub& storage_;
    ReplayReader reader_;
    std::unique_ptr<FrameSearch> search_;
    State state_ = State::kOpening;
    Outcome outcome_ = Outcome::kStopped;
    ArchiveErrorCode error_code_ = ArchiveErrorCode::kGeneric;
    std::string error_;
    std::optional<Damage> damage_;
    bool is_stopping_ = false;
    bool lacks_subscriber_ = false;
    Instant now_;          // of the round
    Instant shown_until_;  // at least
    Instant deadline_;

    std::int64_t position_;          // up to here it is offered
    std::int64_t padding_end_ = -1;  // beyond position_: padding to be offered up to there
    std::int64_t recorded_;          // as limit() saw it
    bool may_grow_ = false;
    std::atomic<std::int64_t> position_told_;
};

}  // namespace fulmar::archive
