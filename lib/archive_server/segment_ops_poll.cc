// How operations on segments go on once they were begun.
#include <algorithm>
#include <utility>

#include "archive_server/segment_ops.h"

namespace fulmar::archive {

int SegmentOps::poll() {
    int work = 0;
    for (auto& job : jobs_) {
        if (job->is_stuck || !context_.catalog.is_persisted(job->ticket)) {
            continue;
        }
        if (job->other_id >= 0) {
            work += poll_migration(*job);
        } else if (job->search != nullptr) {
            work += poll_search(*job);
        } else if (job->cut) {
            work += poll_truncation(*job);
        } else if (job->removal != nullptr) {
            work += poll_removal(*job);
        } else if (job->attach != nullptr) {
            work += poll_attach(*job);
        } else {
            context_.sessions.ok(job->asker);  // a detach is in the catalog alone
            job->is_over = true;
        }
    }
    return work + static_cast<int>(std::erase_if(jobs_, [](const auto& job) { return job->is_over; }));
}

void SegmentOps::fail(Job& job, const Error& error) {
    context_.sessions.error(job.asker, ArchiveErrorCode::kGeneric, error.message);
    context_.report(error.code, error.message);
    if (job.is_answered) {
        end(job);  // The client waits for the signal.
    }
    job.is_over = !job.is_stuck;
}

void SegmentOps::end(Job& job) {
    context_.sessions.signal(
        job.asker, {.signal = RecordingSignal::kDelete, .recording_id = job.recording_id});
    job.is_over = true;
}

int SegmentOps::poll_removal(Job& job) {
    SegmentRemoval& removal = *job.removal;
    removal.poll();
    if (removal.error()) {
        fail(job, *removal.error());
        return 1;
    }
    if (removal.is_counted() && !job.is_answered) {
        context_.sessions.ok(job.asker, static_cast<std::int64_t>(removal.bases().size()));
        job.is_answered = true;
        removal.allow();
        return 1;
    }
    if (removal.is_done()) {
        end(job);
        return 1;
    }
    return 0;
}

int SegmentOps::poll_search(Job& job) {
    job.search->poll();
    if (!job.search->is_done()) {
        return 0;
    }
    const auto search = std::exchange(job.search, nullptr);
    if (search->error()) {
        fail(job, *search->error());
    } else if (!search->found()) {
        context_.sessions.error(job.asker, ArchiveErrorCode::kInvalidPosition,
            "invalid position " + std::to_string(job.cut->position) + " to cut recording " +
                std::to_string(job.recording_id) + ": " + search->why_not());
        job.is_over = true;
    } else {
        begin_cut(job);
    }
    return 1;
}

void SegmentOps::begin_cut(Job& job) {
    const Truncation::Cut& cut = *job.cut;
    Catalog& catalog = context_.catalog.catalog();
    const std::size_t index = catalog.find(job.recording_id);
    const Recording uncut = catalog.at(index);
    // The segment that the position lies in stays, unless nothing of it does.
    const std::int64_t base =
        segment_base(cut.start_position, cut.position, cut.shape.term_length, cut.shape.segment_length);
    const bool stays = cut.position != cut.start_position && cut.position != base;
    job.removal = make_removal(uncut, {.recording_id = job.recording_id,
                                          .from = stays ? base + cut.shape.segment_length
                                                        : (cut.position == cut.start_position ? 0 : base)});
    catalog.set_stop(index, cut.position, uncut.stop_timestamp);
    job.ticket = context_.catalog.commit();
    // Cut back to before its damage, a recording is sound again.
    if (const auto found = context_.damaged.find(job.recording_id);
        found != context_.damaged.end() && cut.position <= found->second.begin) {
        context_.damaged.erase(found);
    }
    replays_.stop_all_quietly(job.recording_id);
}

int SegmentOps::poll_truncation(Job& job) {
    if (job.truncation == nullptr) {
        SegmentRemoval& removal = *job.removal;  // only to know what there is
        removal.poll();
        if (removal.error()) {
            fail(job, *removal.error());
            return 1;
        }
        if (!removal.is_counted()) {
            return 0;
        }
        if (replays_.is_replaying(job.recording_id)) {
            return 0;  // they were told to stop
        }
        job.cut->bases = removal.bases();
        job.truncation = std::make_unique<Truncation>(context_.storage, *job.cut);
        return 1;
    }
    job.truncation->poll();
    if (job.truncation->is_cut() && !job.is_answered) {
        context_.sessions.ok(job.asker, static_cast<std::int64_t>(job.cut->bases.size()));
        job.is_answered = true;
    }
    if (!job.truncation->is_done()) {
        return 0;
    }
    if (job.marks == nullptr) {
        const Truncation::Cut& cut = *job.cut;
        job.marks = std::make_unique<MarkCut>(context_.storage,
            MarkSearch::Subject{cut.recording_id, cut.shape, cut.start_position, cut.position});
    }
    job.marks->poll();
    if (!job.marks->is_done()) {
        return 0;
    }
    if (job.truncation->error()) {
        fail(job, *job.truncation->error());
    } else {
        end(job);
    }
    return 1;
}

int SegmentOps::poll_attach(Job& job) {
    job.attach->poll();
    if (!job.attach->is_done()) {
        return 0;
    }
    if (job.is_answered) {
        job.is_over = true;  // the catalog has it: see below
        context_.sessions.ok(job.asker, job.attach->count());
        return 1;
    }
    if (job.attach->error()) {
        fail(job, *job.attach->error());
        return 1;
    }
    if (job.attach->count() > 0) {
        set_start(job.recording_id, job.attach->start_position());
    }
    job.ticket = context_.catalog.commit();
    job.is_answered = true;
    return 1;
}

bool SegmentOps::is_migrating() const {
    return std::any_of(jobs_.begin(), jobs_.end(),
        [](const auto& job) { return job->migration != nullptr && !job->is_answered; });
}

int SegmentOps::poll_migration(Job& job) {
    if (job.migration == nullptr) {
        if (is_migrating()) {
            return 0;  // there is one plan at a time
        }
        job.migration = std::make_unique<Migration>(context_.storage, context_.catalog, job.plan);
        return 1;
    }
    if (job.is_answered) {
        return poll_removal(job);
    }
    job.migration->poll();
    if (!job.migration->is_done()) {
        return 0;
    }
    if (job.migration->error()) {
        job.is_stuck = job.migration->is_half_done();
        Error error = *job.migration->error();
        if (job.is_stuck) {
            error.message += "; segments of recording " + std::to_string(job.recording_id) +
                             " are half moved to recording " + std::to_string(job.other_id) +
                             ": restart the archive to finish the move";
        }
        fail(job, error);
        return 1;
    }
    context_.sessions.ok(job.asker, job.migration->count());
    job.is_answered = true;
    // A segment that begins where the source ended is empty. Detached segments stay with the source.
    job.removal = std::make_unique<SegmentRemoval>(context_.storage,
        SegmentRemoval::Range{.recording_id = job.recording_id, .from = job.plan.source_stop});
    job.removal->allow();
    return 1;
}

}  // namespace fulmar::archive
