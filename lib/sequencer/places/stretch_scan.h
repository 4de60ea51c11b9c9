/// Reads a stretch of the log from its files, and adds the checkpoints, terms and ends of epochs in it to the
/// index. It starts at the stretch's last checkpoint, so a scan that was stopped can be continued by another.
/// threads: one owner, which polls the hub too.  errors: error() is permanent, and ends the scan.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "cluster_log/frame_reader.h"
#include "cluster_log/log_store.h"
#include "sequencer/places/place_index.h"
#include "wire/message_assembler.h"

namespace fulmar::sequencer {

class StretchScan {
  public:
    /// The stretch exists, and the files have the log up to the next one. `now` is the member's own order.
    StretchScan(archive::StorageHub& hub, const cluster::LogStore& log, PlaceIndex& index,
        std::int64_t stretch, const OrderState& now);

    /// Does a short part of the work, and returns how much of the log that was.  units: bytes
    std::int64_t poll(Instant now);
    void stop() { is_stopping_ = true; }
    /// No file is open any more, and it may be destroyed.
    [[nodiscard]] bool is_done() const { return is_closed_; }
    [[nodiscard]] std::int64_t stretch() const { return stretch_; }
    /// How far it has read.
    [[nodiscard]] std::int64_t position() const { return reader_.position(); }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }

  private:
    /// Returns false if no frame is there yet.
    [[nodiscard]] bool take_frame(CheckpointRun& run, std::int64_t until);
    [[nodiscard]] Status take_message(CheckpointRun& run, std::span<const std::byte> message);
    template <class M>
    [[nodiscard]] Status take_event(CheckpointRun& run, std::span<const std::byte> message);

    const cluster::LogStore& log_;
    PlaceIndex& index_;
    const std::int64_t stretch_;
    const std::uint64_t cuts_;
    std::int64_t message_at_;  ///< where the next message, or the padding before it, begins
    cluster::FrameReader reader_;
    OrderState order_;  ///< Without details it has only the index and the time.
    std::int64_t term_ = 0;
    wire::MessageAssembler assembler_;
    bool is_stopping_ = false;
    bool is_closed_ = false;
    std::optional<Error> error_;
};

}  // namespace fulmar::sequencer
