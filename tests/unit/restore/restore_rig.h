/// A backup on a disk in memory that a test writes entry by entry, and restores from it. threads: one.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "backup/restore.h"
#include "backup/restore_survey.h"
#include "cluster/history_entries.h"
#include "cluster/snapshot_search.h"
#include "cluster_log/log_opening.h"
#include "drivers/storage_memory/memory_storage.h"
#include "order_writer.h"
#include "sequencer/order/keeping_entries.h"
#include "sequencer/order/sequenced.h"
#include "wire/frame.h"

namespace fulmar::restore_test {

using namespace backup;
using drivers::MemoryDisk;

inline constexpr archive::SegmentShape kShape{
    .term_length = 64 * 1024, .segment_length = 64 * 1024, .mtu = 1024, .stream_id = 100};
inline constexpr raft::DiskId kOldDisk{9, 9};
inline constexpr cluster::HistoryId kOldHistory{1, 2};
inline constexpr RestoreDraw kDraw{.term = 77, .history = {5, 6}, .time_ns = kFirstTime + 3'600'000'000'000};

inline Bytes read_file(MemoryDisk& disk, const std::string& name) {
    const MemoryDisk::Opened opened = disk.open(name);
    REQUIRE_MESSAGE(opened.code == MemoryDisk::Code::kOk, name);
    Bytes bytes(disk.length(opened.file));
    (void)disk.read(opened.file, 0, bytes);
    disk.close(opened.file);
    return bytes;
}

inline void write_file(MemoryDisk& disk, const std::string& name, const Bytes& bytes) {
    (void)disk.remove(name);
    const MemoryDisk::Opened made = disk.create(name, 0);
    REQUIRE(disk.write(made.file, 0, bytes) == MemoryDisk::Code::kOk);
    disk.close(made.file);
}

inline bool has_file(const MemoryDisk& disk, std::string_view name) {
    return std::ranges::count(disk.list(), name, &port::DirectoryEntry::name) > 0;
}

/// A process's way to one disk.
struct Opened {
    explicit Opened(MemoryDisk& disk, std::uint64_t seed = 1) : storage(disk, {.seed = seed}) {}

    template <class Job>
    void run(Job& job) {
        for (int turn = 0; !job.is_done(); ++turn) {
            REQUIRE(turn < 1'000'000);
            if constexpr (requires { job.poll(); }) {
                job.poll();
            } else {
                job.poll(Instant{turn});
            }
            (void)hub.poll(8);
        }
    }

    drivers::MemoryStorage storage;
    archive::StorageHub hub{storage};
};

class MadeBackup {
  public:
    /// The log begins with a term, a history and a membership.
    explicit MadeBackup(bool is_sequencer = true) {
        facts = {.stream_id = kShape.stream_id,
            .term_length = kShape.term_length,
            .mtu = kShape.mtu,
            .segment_length = kShape.segment_length,
            .is_sequencer = is_sequencer};
        cluster::BranchPlan first{.term = kFirstTerm, .membership = members_, .history = kOldHistory};
        first.cause = cluster::BranchCause::kCreated;
        const auto blocks = cluster::branch_frames(kShape, 0, first);
        frames_ = blocks->front();
    }

    [[nodiscard]] Place place() const {
        return {begin_.position + std::ssize(frames_), state_.order().index(), state_.order().time_ns()};
    }

    void append(const Bytes& message) {
        REQUIRE(state_.apply(message, place().position));
        constexpr std::size_t kPayloadMax = kShape.mtu - wire::kDataHeaderLength;
        const std::int64_t left = kShape.term_length - place().position % kShape.term_length;
        if (static_cast<std::int64_t>(message.size() / kPayloadMax + 1) * kShape.mtu > left) {
            add_frame(wire::FrameType::kPad, wire::flag::kUnfragmented,
                Bytes(static_cast<std::size_t>(left - wire::kDataHeaderLength)));
        }
        for (std::size_t at = 0; at < message.size(); at += kPayloadMax) {
            const std::size_t length = std::min(kPayloadMax, message.size() - at);
            add_frame(wire::FrameType::kData,
                (at == 0 ? wire::flag::kBegin : 0) | (at + length == message.size() ? wire::flag::kEnd : 0),
                std::span(message).subspan(at, length));
        }
    }
    /// Appends an entry without an index, and the tick that follows it.
    void append_entry(const Bytes& entry) {
        append(entry);
        append(order.tick());
    }
    [[nodiscard]] sequencer::EntryStamp stamp() const { return {kFirstTerm, order.time_ns() + 1}; }

    void add_application(sequencer::ApplicationId id, const std::string& name, bool is_required = true) {
        append_entry(sequencer::registered_entry(stamp(), {.application = id, .name = name, .version = 1}));
        facts.applications.push_back(
            {.id = id, .name = name, .is_required = is_required, .takes_snapshots = true});
    }

    /// Returns the name of the piece.
    std::string end_piece(std::vector<SnapshotKey> withdrawn = {}) {
        const Place end = place();
        const Piece piece{.begin = begin_, .end = end, .term = kFirstTerm, .withdrawn = std::move(withdrawn)};
        begin_ = end;
        return list(piece, std::exchange(frames_, {}));
    }
    /// The backup has missed the log since the last piece.
    void end_with_gap() {
        const backup::Gap gap{begin_, place()};
        begin_ = gap.end;
        frames_.clear();
        (void)list(gap, {});
    }

    std::string member_snapshot() {
        {
            Opened process(disk);
            cluster::SnapshotOutput output(process.hub, "taken");
            cluster::SnapshotEncoder encoder(output, {place().position, kFirstTerm, members_});
            for (std::size_t part = 0; state_.take_snapshot(part, encoder); ++part) {
            }
            encoder.end();
            process.run(output);
        }
        return list(MemberSnapshot{.place = place(), .term = kFirstTerm}, read_file(disk, "taken"));
    }

    /// The backup gets the file. The test logs it as kept when it likes.
    ApplicationSnapshot application_snapshot(sequencer::ApplicationId id, std::uint32_t version = 1) {
        ApplicationSnapshot snapshot{
            .name = "any", .kept = {.application = id, .version = version, .place = place()}};
        snapshot.file.name = list(snapshot, Bytes(3000, static_cast<std::byte>(place().index)));
        return snapshot;
    }

    /// Lists a piece whose bytes were made elsewhere, as the only one.
    void adopt(const Bytes& frames, const Place& end) { (void)list(Piece{.end = end}, frames); }

    MemoryDisk disk;
    Catalog catalog;
    ClusterFacts facts;
    OrderWriter order;

  private:
    void add_frame(wire::FrameType type, int flags, std::span<const std::byte> payload) {
        const std::int64_t position = place().position;
        const auto length = static_cast<std::int32_t>(wire::kDataHeaderLength + std::ssize(payload));
        const std::size_t at = frames_.size();
        frames_.resize(at + static_cast<std::size_t>(wire::align_frame(length)));
        wire::write_data_header(
            frames_.data() + at, {.frame_length = length,
                                     .flags = static_cast<std::uint8_t>(flags),
                                     .type = type,
                                     .term_offset = static_cast<std::int32_t>(position % kShape.term_length),
                                     .session_id = cluster::log_session_id(kFirstTerm),
                                     .stream_id = kShape.stream_id,
                                     .term_id = static_cast<std::int32_t>(position / kShape.term_length)});
        std::ranges::copy(payload, frames_.data() + at + wire::kDataHeaderLength);
    }

    std::string list(Manifest::Content content, const Bytes& bytes) {
        Manifest manifest{.number = catalog.head().number + 1,
            .history = kOldHistory,
            .content = std::move(content),
            .cluster = facts};
        FileEntry* file = manifest.file();
        if (file != nullptr) {
            *file = {.length = bytes.size(), .hash = sha256(bytes)};
            file->name = file_name_for(manifest.content);
            write_file(disk, file->name, bytes);
        }
        REQUIRE(catalog.add(manifest, {}, 0));
        return file == nullptr ? "" : file->name;
    }

    const raft::Membership members_{{{4, kOldDisk, true}}};
    sequencer::MemberOrder state_;
    Place begin_;
    Bytes frames_;
};

inline Bound number(std::uint64_t value) {
    return {.kind = Bound::Kind::kNumber, .number = value};
}
inline Bound time_of(std::int64_t time_ns) {
    return {.kind = Bound::Kind::kTime, .time_ns = time_ns};
}
inline constexpr Bound kEnd{.kind = Bound::Kind::kEnd};

inline Result<RestorePlan> plan_of(MadeBackup& made, const RestoreRequest& request) {
    Opened process(made.disk);
    RestoreSurvey survey(process.hub, made.catalog, request);
    process.run(survey);
    return survey.error() ? Result<RestorePlan>(Unexpected{*survey.error()}) : survey.plan();
}

/// Restores member N onto disks[N]. The process dies after `turns_max` turns, which is an error.
inline Status restore_onto(MadeBackup& made, const RestoreRequest& request,
    const std::vector<MemoryDisk*>& disks, int turns_max = 1'000'000, const RestoreDraw& draw = kDraw,
    const std::function<void(int turn)>& each_turn = {}) {
    FULMAR_TRY(plan, plan_of(made, request));
    std::deque<Opened> opened;
    Restore::Options options{.draw = draw};
    for (MemoryDisk* disk : disks) {
        const auto id = static_cast<raft::MemberId>(opened.size());
        options.targets.push_back({id, {7, opened.size() + 1},
            &opened.emplace_back(*disk, static_cast<std::uint64_t>(turns_max + id)).hub,
            "dir" + std::to_string(id)});
    }
    Restore restore(opened.emplace_back(made.disk).hub, made.catalog, plan, options);
    for (int turn = 0; !restore.is_done(); ++turn) {
        if (turn == turns_max) {
            return fail(ErrorCode::kGeneric, "the process has died");
        }
        if (each_turn) {
            each_turn(turn);
        }
        restore.poll(Instant{turn});
        for (Opened& each : opened) {
            (void)each.hub.poll(8);
        }
    }
    if (restore.error()) {
        return Unexpected{*restore.error()};
    }
    CHECK(restore.length_copied() == plan.length());
    return Done{};
}

/// What a member finds in a directory when it starts.
struct Found {
    explicit Found(MemoryDisk& disk) {
        Opened process(disk);
        cluster::SnapshotSearch search(process.hub);
        process.run(search);
        if ((error = search.error())) {
            return;
        }
        cluster::LogOpening::Subject subject{.options = {.term_length = kShape.term_length,
                                                 .mtu = kShape.mtu,
                                                 .segment_length = kShape.segment_length}};
        subject.fresh_disk = {3, 3};  // The directory has its own, so this one must not be used.
        if (const auto& head = search.newest()) {
            subject.begin = {head->position, head->term, head->membership};
            cluster::SnapshotInput input(process.hub, cluster::snapshot_name(head->position),
                [this](std::span<const std::byte> record) { return load_order_record(state, record); });
            process.run(input);
            REQUIRE(!input.error());
        }
        cluster::LogOpening opening(process.hub, subject);
        process.run(opening);
        REQUIRE(!opening.error());
        facts = opening.facts();
        own_disk = opening.disk();
        log_begin = opening.take_store()->begin_position();
        read_log(disk, subject.begin.position);
    }

    struct Message {
        std::int64_t time_ns = 0;
        std::string bytes;
        bool operator==(const Message&) const = default;
    };

    std::optional<Error> error;
    std::optional<raft::LogFacts> facts;
    raft::DiskId own_disk;
    std::int64_t log_begin = 0;
    Bytes log;
    sequencer::MemberOrder state;
    std::map<std::uint64_t, Message> messages;
    std::vector<cluster::Branch> branches;
    std::vector<std::int64_t> terms_after_branch;  ///< of the events that follow the restore's position

  private:
    void read_log(MemoryDisk& disk, std::int64_t applied) {
        const std::int64_t first = log_begin - log_begin % kShape.segment_length;
        for (std::int64_t base = first; base < facts->end; base += kShape.segment_length) {
            const Bytes segment = read_file(disk, archive::segment_name(0, base));
            log.insert(log.end(), segment.begin(), segment.end());
        }
        log.resize(static_cast<std::size_t>(facts->end - first));
        log.erase(log.begin(), log.begin() + (log_begin - first));
        PieceMessages reader(log_begin, log);
        while (const auto message = reader.next()) {
            if (message->begin >= applied) {
                REQUIRE(state.apply(message->bytes, message->begin));
            }
            note(*message);
        }
        REQUIRE(!reader.error());
    }

    void note(const LogMessage& message) {
        if (cluster::is_history_entry(message.bytes)) {
            branches.push_back(cluster::decode_history_entry(message.bytes)->branch);
            state.on_branch(branches.back());
        }
        const auto batch = sbe::Decoder<sequencer::Batch>::decode(message.bytes);
        if (!batch) {
            return;
        }
        const auto rest = message.bytes.subspan(batch->encoded_length());
        REQUIRE(sequencer::is_sound(rest, batch->get<"count">()));
        sequencer::each_message(*batch, rest, [&](const Sequenced& each) {
            messages[each.index] = {
                each.time_ns, {reinterpret_cast<const char*>(each.bytes.data()), each.bytes.size()}};
        });
        if (message.begin >= facts->terms.last().base) {
            terms_after_branch.push_back(batch->get<"leadershipTerm">());
        }
    }
};

}  // namespace fulmar::restore_test
