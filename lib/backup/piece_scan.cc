#include "backup/piece_scan.h"

#include <algorithm>
#include <string>
#include <type_traits>

#include "cluster/command_schema.h"
#include "cluster/history_schema.h"
#include "cluster/messages.h"
#include "fulmar/sbe/dispatch.h"
#include "sequencer/order/keeping_schema.h"

namespace fulmar::backup {

PieceScan::PieceScan(const Place& begin, std::int64_t term, bool is_sequencer)
    : piece_{.begin = begin, .end = begin, .term = term}, is_sequencer_(is_sequencer) {}

Status PieceScan::take(const LogMessage& message) {
    const Reading reading = read(message.bytes);
    const auto mismatch = [&](const std::string& what, auto found, auto last) {
        return fail(ErrorCode::kGeneric, "position " + std::to_string(message.begin) + " has " + what + " " +
                                             std::to_string(found) + " after " + what + " " +
                                             std::to_string(last));
    };
    const std::int64_t term = reading.term.value_or(piece_.term);
    if (piece_.term != kAnyTerm && (reading.begins_term ? term <= piece_.term : term != piece_.term)) {
        return mismatch("term", term, piece_.term);
    }
    Place& end = piece_.end;
    if (reading.indexes > 0) {
        if (reading.first_index != end.index + 1) {
            return mismatch("index", reading.first_index, end.index);
        }
        end.index += reading.indexes;
        // The messages of a batch are one nanosecond apart.
        end.time_ns =
            static_cast<std::int64_t>(static_cast<std::uint64_t>(reading.time_ns) + reading.indexes - 1);
    } else if (!is_sequencer_) {
        end.time_ns = std::max(end.time_ns, reading.time_ns);
    }
    end.position = message.end;
    piece_.term = term;
    if (reading.withdrawn) {
        piece_.withdrawn.push_back(*reading.withdrawn);
    }
    if (reading.is_news && !first_news_ns_) {
        first_news_ns_ = std::max(end.time_ns, reading.time_ns);
    }
    return Done{};
}

PieceScan::Reading PieceScan::read(std::span<const std::byte> message) {
    if (const auto batch = sbe::Decoder<sequencer::Batch>::decode(message)) {
        return {batch->get<"leadershipTerm">(), batch->get<"time">(), batch->get<"index">(),
            batch->get<"count">()};
    }
    if (const auto command = sbe::Decoder<cluster::Command>::decode(message)) {
        return {command->get<"leadershipTermId">(), command->get<"timestamp">()};
    }
    if (sbe::read_header<sequencer::SequencerSchema>(message) ||
        sbe::read_header<sequencer::KeepingSchema>(message)) {
        return read_order_event(message);
    }
    return read_cluster_event(message);
}

PieceScan::Reading PieceScan::read_order_event(std::span<const std::byte> message) {
    using namespace sequencer;
    Reading reading;
    (void)sbe::dispatch<LogEvents>(message, [&]<class M>(const sbe::Decoder<M>& event) {
        reading = {event.template get<"leadershipTerm">(), event.template get<"time">(),
            event.template get<"index">(), 1};
        reading.is_news = !std::is_same_v<M, Tick> && !std::is_same_v<M, StateHash>;
    });
    if (const auto dropped = sbe::Decoder<SnapshotDropped>::decode(message);
        dropped && dropped->get<"cause">() == DropCause::kWithdrawn) {
        reading.withdrawn = {
            dropped->get<"application">(), dropped->get<"version">(), dropped->get<"atIndex">()};
    }
    // A backup's own reports move the released place.
    if (sbe::Decoder<Registered>::decode(message) || sbe::Decoder<Released>::decode(message)) {
        reading.is_news = false;
    }
    return reading;
}

PieceScan::Reading PieceScan::read_cluster_event(std::span<const std::byte> message) {
    Reading reading;
    const auto take_event = [&]<class M>(const sbe::Decoder<M>& event) {
        reading = {event.template get<"leadershipTermId">(), event.template get<"timestamp">()};
        reading.begins_term = std::is_same_v<M, cluster::NewLeadershipTermEvent>;
        reading.is_news = !std::is_same_v<M, cluster::BackupReached>;
    };
    (void)sbe::dispatch<cluster::LogMessages>(message, take_event);
    (void)sbe::dispatch<cluster::HistoryMessages>(message, take_event);
    return reading;
}

}  // namespace fulmar::backup
