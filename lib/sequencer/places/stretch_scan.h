/// Reads one part of the log from its files, and adds it to the member's index (place_index.h). A scan starts
/// at the last checkpoint that this part has, so it can resume an earlier scan that was stopped.
/// threads: one thread, which also polls the StorageHub.
/// errors: error() is permanent, and ends the scan.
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
    /// The stretch must exist, and the files must hold the log up to the next stretch. `now` is the member's
    /// present state of the order.
    StretchScan(archive::StorageHub& hub, const cluster::LogStore& log, PlaceIndex& index,
        std::int64_t stretch, const OrderState& now);

    /// Does a bounded step of the scan, and returns the number of bytes of log that it has read.
    std::int64_t poll(Instant now);
    void stop() { is_stopping_ = true; }
    /// Whether the scan has ended and closed its files, so that it may be destroyed.
    [[nodiscard]] bool is_done() const { return is_closed_; }
    [[nodiscard]] std::int64_t stretch() const { return stretch_; }
    /// The log position that the scan has reached.
    [[nodiscard]] std::int64_t position() const { return reader_.position(); }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }

  private:
    /// Processes the next frame. Returns false if none is available yet, or after an error.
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
    OrderState order_;  ///< In a run without details, only the index and the time are set.
    std::int64_t term_ = 0;
    wire::MessageAssembler assembler_;
    bool is_stopping_ = false;
    bool is_closed_ = false;
    std::optional<Error> error_;
};

}  // namespace fulmar::sequencer
