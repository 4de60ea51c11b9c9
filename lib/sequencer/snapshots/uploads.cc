#include "sequencer/snapshots/uploads.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "base/plant.h"
#include "sequencer/order/transfer_schema.h"
#include "sequencer/snapshots/copy_schema.h"

namespace fulmar::sequencer {
namespace {

using cluster::VisitFault;

/// A replica may ask for the result for so long.
constexpr Duration kResultKept = seconds(10);
/// Of uploads, those that have ended included.
constexpr std::size_t kRememberedMax = 256;
/// Of parts whose answers wait for the disk.
constexpr std::size_t kWaitingPartsMax = 256;
/// A quorum has this long to fetch a snapshot, and a second more for each kSpreadBytesPerSecond.
constexpr Duration kSpreadTimeout = seconds(60);
constexpr std::uint64_t kSpreadBytesPerSecond = 2 * 1024 * 1024;

Uploads::Answer not_kept(const std::string& why) {
    return {VisitFault::kRefused, "the members do not keep this snapshot: " + why};
}

Uploads::Answer answer_for(const Error& objection) {
    return {objection.code == ErrorCode::kResourceTemporarilyUnavailable ? VisitFault::kAgain
                                                                         : VisitFault::kRefused,
        objection.message};
}

Uploads::Answer unknown_upload() {
    return {VisitFault::kGone, "the leader knows nothing of this snapshot: offer it again"};
}

}  // namespace

// ---- requests

Uploads::Upload* Uploads::find(const SnapshotKey& key, const Sender& sender) {
    const auto found = std::ranges::find_if(uploads_, [&](const Upload& upload) {
        return SnapshotKey::of(upload.snapshot) == key && upload.visitor_id == sender.visitor_id &&
               std::ranges::equal(upload.principal, sender.principal) && upload.peer == sender.peer;
    });
    return found == uploads_.end() ? nullptr : &*found;
}

const Uploads::Upload* Uploads::find_active(const SnapshotKey& key) const {
    const auto found = std::ranges::find_if(uploads_, [&key](const Upload& upload) {
        return upload.is_active() && SnapshotKey::of(upload.snapshot) == key;
    });
    return found == uploads_.end() ? nullptr : &*found;
}

Uploads::Answer Uploads::without_upload(const SnapshotKey& key) const {
    return host_.is_listed(key) ? Answer{.is_kept = true} : unknown_upload();
}

Uploads::Answer Uploads::offer(const KeptSnapshot& snapshot, const Sender& sender, Instant now) {
    now_ = now;
    const SnapshotKey key = SnapshotKey::of(snapshot);
    if (Upload* same = find(key, sender);
        same != nullptr && same->is_active() && same->snapshot == snapshot) {
        same->since = same->stage == Stage::kReceiving ? now : same->since;
        return same->progress();
    }
    if (host_.is_listed(key)) {
        return {.is_kept = true};
    }
    if (snapshot.length == 0 || !port::is_file_range(0, snapshot.length)) {
        return not_kept("no file has a length of " + std::to_string(snapshot.length) + " bytes");
    }
    if (const Status allowed = ledger_.may_keep(snapshot, sender.replica, sender.principal); !allowed) {
        return answer_for(allowed.error());
    }
    if (Answer obstacle = make_way(snapshot, sender, now); obstacle.fault != VisitFault::kNone) {
        return obstacle;
    }
    const std::uint64_t number = ++last_number_;
    const std::string name = unfinished_file_name("sent-" + std::to_string(number));
    uploads_.push_front({.number = number,
        .snapshot = snapshot,
        .visitor_id = sender.visitor_id,
        .replica = std::string(sender.replica),
        .principal = {sender.principal.begin(), sender.principal.end()},
        .peer = std::string(sender.peer),
        .since = now,
        .file = std::make_shared<cluster::GrowingFile>(cluster::GrowingFile{name, snapshot.length}),
        .output = std::make_unique<cluster::SnapshotOutput>(hub_, name)});
    return {};
}

/// Returns why a new upload cannot begin, if there is a reason.
Uploads::Answer Uploads::make_way(const KeptSnapshot& snapshot, const Sender& sender, Instant now) {
    std::size_t active = 0;
    std::int64_t room = host_.room();
    for (Upload& other : uploads_) {
        const bool is_other_side =
            other.snapshot.place.index == snapshot.place.index && other.snapshot.version != snapshot.version;
        if (other.is_active() && other.snapshot.application == snapshot.application && !is_other_side) {
            // The heir of a cancelled hand-over ends in the middle of its upload, which is of no use then.
            const bool yields = other.visitor_id == sender.visitor_id ||
                                now - other.since > kSenderYieldsAfter ||
                                !ledger_.may_keep(other.snapshot, other.replica, other.principal);
            if (other.stage != Stage::kReceiving || !yields) {
                return {VisitFault::kAgain, "the members are taking another snapshot of this application"};
            }
            end(other, unknown_upload());
        } else if (other.is_active()) {
            ++active;
            room -= static_cast<std::int64_t>(other.snapshot.length - other.received);
        }
    }
    if (!files_.is_ready() || active >= kUploadsMax || uploads_.size() >= kRememberedMax) {
        return {VisitFault::kAgain, "the leader is busy with other snapshots"};
    }
    if (static_cast<std::int64_t>(snapshot.length) > room) {
        return not_kept(
            "it has " + std::to_string(snapshot.length) + " bytes, and the leader's disk has room for " +
            std::to_string(std::max<std::int64_t>(room, 0)) + ": make room on the members' disks");
    }
    return {};
}

void Uploads::part(const SnapshotKey& key, const Sender& sender, std::uint64_t offset,
    std::span<const std::byte> bytes, Instant now, Reply reply) {
    now_ = now;
    Upload* upload = find(key, sender);
    if (upload == nullptr) {
        return reply(without_upload(key));
    }
    if (upload->stage != Stage::kReceiving) {
        return reply(upload->progress());
    }
    upload->since = now;
    cluster::SnapshotOutput& output = *upload->output;
    if (offset != upload->received) {
        return reply(upload->progress());
    }
    if (bytes.size() > upload->snapshot.length - offset) {
        end(*upload, not_kept("it is longer than the replica has said"));
        return reply(upload->progress());
    }
    if (output.waiting() > 2 * kUploadWindow || upload->waiting.size() >= kWaitingPartsMax) {
        return reply({VisitFault::kAgain, "the leader's disk is behind"});
    }
    upload->checksum.add(bytes);
    // The last part of a damaged file is not written, so no reader gets a whole one.
    if (upload->checksum.length() == upload->snapshot.length &&
        upload->checksum.value() != upload->snapshot.checksum) {
        end(*upload, not_kept("its bytes do not match its checksum"));
        return reply(upload->progress());
    }
    output.write(bytes);
    upload->received += bytes.size();
    if (upload->received == upload->snapshot.length) {
        output.end();
        upload->stage = Stage::kSyncing;
    }
    output.poll();
    if (output.has_room() && upload->waiting.empty()) {
        return reply(upload->progress());
    }
    upload->waiting.push_back(std::move(reply));
}

Uploads::Answer Uploads::finish(const SnapshotKey& key, const Sender& sender, Instant now) {
    now_ = now;
    const Upload* upload = find(key, sender);
    if (upload == nullptr) {
        return without_upload(key);
    }
    if (upload->stage == Stage::kReceiving || upload->stage == Stage::kEnded) {
        return upload->progress();
    }
    return {VisitFault::kAgain, upload->stage < Stage::kSpreading
                                    ? "the leader is syncing the snapshot"
                                    : "the leader waits until a quorum of members holds the snapshot"};
}

// ---- stages

void Uploads::poll(Instant now) {
    now_ = now;
    for (Upload& upload : uploads_) {
        advance(upload, now);
    }
    uploads_.remove_if([now](const Upload& upload) {
        return !upload.is_active() && upload.output == nullptr && now - upload.since > kResultKept;
    });
}

void Uploads::advance(Upload& upload, Instant now) {
    if (upload.output != nullptr) {
        write(upload, now);
    }
    if (upload.stage == Stage::kReceiving && now - upload.since > kSenderSilenceMax) {
        end(upload, unknown_upload());
    } else if (upload.stage == Stage::kNaming && upload.arrival->is_done) {
        if (const std::optional<Error>& error = upload.arrival->error) {
            return end(upload, not_kept(error->message));
        }
        upload.file->name = upload.snapshot.file_name();
        upload.stage = Stage::kSpreading;
        upload.since = now;
    } else if (upload.stage == Stage::kSpreading) {
        log(upload, now);
    } else if (upload.stage == Stage::kLogged && host_.applied() >= upload.logged_until) {
        end(upload, {.received = upload.received, .is_kept = true});
    }
}

void Uploads::write(Upload& upload, Instant now) {
    upload.output->poll();
    upload.file->written = upload.output->written();
    if (upload.output->is_done()) {
        const auto output = std::exchange(upload.output, nullptr);
        if (!upload.is_active()) {
            if (!output->error()) {
                files_.discard(output->name());
            }
        } else if (output->error()) {
            end(upload, not_kept("the leader " + output->error()->message));
        } else {
            upload.arrival =
                files_.take_in(output->name(), upload.snapshot, FileContent::of(upload.checksum));
            upload.stage = Stage::kNaming;
        }
    }
    if (upload.output != nullptr && !upload.output->has_room()) {
        // The sender waits for this disk, so it is not silent.
        upload.since = upload.stage == Stage::kReceiving ? now : upload.since;
        return;
    }
    for (const Reply& reply : std::exchange(upload.waiting, {})) {
        reply(upload.progress());
    }
}

void Uploads::log(Upload& upload, Instant now) {
    FULMAR_ASSERT(
        upload.received == upload.snapshot.length && upload.arrival->is_done && !upload.arrival->error,
        "only a whole and checked upload is logged");
    const PeerHoldings::Spread spread =
        FULMAR_PLANTED(kKeptBeforeQuorum) ? PeerHoldings::Spread::kQuorum : host_.spread(upload.number);
    if (spread == PeerHoldings::Spread::kNoRoom) {
        return end(upload, not_kept("too many members have no room for it: make room on their disks"));
    }
    if (!files_.holds(upload.snapshot)) {
        return end(upload, not_kept("the leader's disk has damaged it"));
    }
    std::string obstacle = "a quorum of members has not fetched it in time: look at their output";
    // The ledger judges by the applied log, so it must have seen the application's previous entry.
    const bool is_next = std::ranges::none_of(uploads_, [&upload](const Upload& other) {
        return other.stage == Stage::kLogged && other.snapshot.application == upload.snapshot.application;
    });
    if (spread == PeerHoldings::Spread::kQuorum && is_next) {
        const Status allowed = ledger_.may_keep(upload.snapshot, upload.replica, upload.principal);
        if (!allowed && answer_for(allowed.error()).fault != VisitFault::kAgain) {
            return end(upload, answer_for(allowed.error()));
        }
        if (allowed && ledger_.log_kept(upload.snapshot)) {
            upload.stage = Stage::kLogged;
            upload.logged_until = host_.appended();
            return;
        }
        obstacle = allowed ? "the log has had no room for its entry" : allowed.error().message;
    }
    const auto more_seconds = static_cast<std::int64_t>(upload.snapshot.length / kSpreadBytesPerSecond);
    if (now - upload.since > kSpreadTimeout + seconds(more_seconds)) {
        end(upload, not_kept(obstacle));
    }
}

void Uploads::end(Upload& upload, Answer result) {
    upload.file->is_given_up = upload.stage < Stage::kSpreading;
    upload.stage = Stage::kEnded;
    upload.since = now_;
    upload.result = std::move(result);
    if (upload.output != nullptr && !upload.output->is_done()) {
        upload.output->abandon({ErrorCode::kGeneric, upload.result.text});
    }
    for (const Reply& reply : std::exchange(upload.waiting, {})) {
        reply(upload.result);
    }
}

void Uploads::abandon_all() {
    for (Upload& upload : uploads_) {
        if (upload.is_active()) {
            end(upload, unknown_upload());
        }
    }
}

// ---- what others want to know

const KeptSnapshot* Uploads::under_way(const SnapshotKey& key) const {
    const Upload* upload = find_active(key);
    return upload == nullptr ? nullptr : &upload->snapshot;
}

std::shared_ptr<const cluster::GrowingFile> Uploads::arriving(const SnapshotKey& key) const {
    const Upload* upload = find_active(key);
    return upload != nullptr && upload->stage < Stage::kSpreading ? upload->file : nullptr;
}

bool Uploads::may_relay(const cluster::GrowingFile& file) const {
    const auto is_overdue = [this](const Upload& upload) {
        return upload.stage == Stage::kSpreading && now_ - upload.since > kWholeWaitsMax;
    };
    return !file.is_given_up && (file.written == file.length || std::ranges::none_of(uploads_, is_overdue));
}

void Uploads::list_pending(std::vector<PendingSnapshot>& into) const {
    for (auto upload = uploads_.rbegin(); upload != uploads_.rend(); ++upload) {
        if (upload->stage == Stage::kSpreading || upload->stage == Stage::kLogged) {
            into.push_back({upload->number, upload->snapshot});
        }
    }
    for (auto upload = uploads_.rbegin(); upload != uploads_.rend(); ++upload) {
        if (upload->stage < Stage::kSpreading && upload->file->written > 0) {
            into.push_back({upload->number, upload->snapshot, true});
        }
    }
}

bool Uploads::is_logging() const {
    return std::ranges::find(uploads_, Stage::kLogged, &Upload::stage) != uploads_.end();
}

std::int64_t Uploads::unnamed_bytes() const {
    std::uint64_t sum = 0;
    for (const Upload& upload : uploads_) {
        sum += upload.stage < Stage::kSpreading ? upload.received : 0;
    }
    return static_cast<std::int64_t>(sum);
}

}  // namespace fulmar::sequencer
