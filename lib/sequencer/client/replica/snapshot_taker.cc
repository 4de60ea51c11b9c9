#include "sequencer/client/replica/snapshot_taker.h"

#include "base/plant.h"
#include "sequencer/application/comparison.h"
#include "sequencer/client/replica/snapshot_choice.h"

namespace fulmar::sequencer {

void SnapshotTaker::schedule(Instant now) {
    // The jitter keeps replicas that start together from pausing for their snapshots together.
    const Duration interval = shared_.options.snapshot_interval;
    const std::uint64_t jitter = shared_.seed % static_cast<std::uint64_t>(interval.ns);
    due_at_ = now + interval / 2 + nanoseconds(static_cast<std::int64_t>(jitter));
}

int SnapshotTaker::poll(Instant now, const Trace& trace) {
    poll_store();
    int work = 0;
    for (const Subject& subject : subjects_) {
        if (now >= due_at_) {
            subject.snapshots.request_for_folder();
        }
        work += poll_uploads(subject, now);
    }
    for (const Subject& subject : subjects_) {
        if (!taking_ && subject.switches.owes_snapshot()) {
            begin_hand_over(subject, trace);
        }
    }
    poll_checks();
    if (!taking_ && !storing_ && checking_.empty()) {
        begin_due(trace);
    }
    if (taking_ || now >= due_at_) {
        due_at_ = now + shared_.options.snapshot_interval;  // The interval counts from the end of the pause.
    }
    if (taking_) {
        step();
    }
    return work;
}

bool SnapshotTaker::owes_hand_over() const {
    return std::ranges::any_of(subjects_,
        [](const Subject& each) { return each.switches.owes_snapshot() || each.switches.awaits_leader(); });
}

bool SnapshotTaker::is_uploading() const {
    return std::ranges::any_of(
        subjects_, [this](const Subject& each) { return sends_asked(each) || each.switches.is_uploading(); });
}

int SnapshotTaker::poll_uploads(const Subject& subject, Instant now) {
    if (!sends_asked(subject)) {
        return subject.switches.poll_upload(now);
    }
    const auto [work, result] = subject.snapshots.poll_upload(now);
    if (result && *result) {
        counters_.set_failed_snapshots(failures_ = 0);
    } else if (result) {
        on_failed(subject, shared_.host.position(), result->error());
    }
    return work;
}

void SnapshotTaker::begin_hand_over(const Subject& subject, const Trace& trace) {
    subject.switches.on_begun();
    drop_checks();  // Two checks would need the state's memory twice.
    poll_checks();  // An earlier hand-over's check must not release this one's upload.
    if (const Status woken = shared_.host.wake(); !woken) {
        return shared_.end({EndReason::kOtherHistory, woken.error()});
    }
    begin({&subject, Purpose::kHandOver, snapshot_of(subject, trace)});
}

void SnapshotTaker::begin_due(const Trace& trace) {
    for (const Subject& subject : subjects_) {
        const ReplicaSnapshots::Due due = subject.snapshots.due();
        if (due == ReplicaSnapshots::Due::kNone) {
            continue;
        }
        if (due == ReplicaSnapshots::Due::kForRehearsal) {
            subject.snapshots.on_begun(false);
            return begin({&subject, Purpose::kRehearsal, snapshot_of(subject, trace)});
        }
        const bool is_asked = due == ReplicaSnapshots::Due::kAsked;
        subject.snapshots.on_begun(is_asked);
        const Purpose purpose = is_asked                                       ? Purpose::kAsk
                                : due == ReplicaSnapshots::Due::kForQuickStart ? Purpose::kQuickStart
                                                                               : Purpose::kFolder;
        return begin({&subject, purpose, snapshot_of(subject, trace)});
    }
}

HostSnapshot SnapshotTaker::snapshot_of(const Subject& subject, const Trace& trace) {
    const HostSnapshot::Origin origin{.application = subject.registration.application,
        .history_high = trace.history.high,
        .history_low = trace.history.low,
        .term = trace.term,
        .may_be_stub = !shared_.has_folder(),
        .is_checked = shared_.checker != nullptr};
    return {shared_.host, subject.replica, origin};
}

void SnapshotTaker::begin(Taking taking) {
    taking.begun_at = shared_.client.now();
    if (only_votes(taking)) {
        taking_.emplace(std::move(taking));
        return;
    }
    auto file = shared_.store->create();
    if (!file) {
        end_pause(taking);
        return abandon(taking, file.error());
    }
    taking_.emplace(std::move(taking)).file = *std::move(file);
}

bool SnapshotTaker::only_votes(const Taking& taking) const {
    const Subject& subject = *taking.of;
    return taking.purpose == Purpose::kHandOver &&
           (!shared_.uses_members(subject.registration) || subject.switches.is_late());
}

void SnapshotTaker::step() {
    Taking& taking = *taking_;
    const Result<bool> is_done =
        taking.snapshot.step([&](std::span<const std::byte> bytes) { return taking.file->append(bytes); });
    if (is_done && !*is_done) {
        const std::optional<std::uint64_t> state_hash = taking.snapshot.state_hash();
        if (taking.purpose == Purpose::kHandOver && state_hash && !std::exchange(taking.has_voted, true)) {
            taking.of->switches.vote(*state_hash);
        }
        if (taking.has_voted && only_votes(taking)) {
            taking_.reset();
        }
        return;
    }
    end_pause(taking);
    is_done ? on_taken(taking) : abandon(taking, is_done.error());
    taking_.reset();
}

void SnapshotTaker::end_pause(const Taking& taking) {
    taking.of->snapshots.on_paused(shared_.client.now() - taking.begun_at);
}

void SnapshotTaker::on_taken(const Taking& taken) {
    const KeptSnapshot& described = taken.snapshot.described();
    const Subject& subject = *taken.of;
    const bool is_hand_over = taken.purpose == Purpose::kHandOver;
    if (is_hand_over) {
        subject.switches.upload(taken.file, described, subject.snapshots.stands_by_writer());
        subject.switches.hold_upload(true);
    } else if (taken.purpose == Purpose::kAsk) {
        subject.replica.states().on_sending(described.place.index);
        subject.snapshots.upload(taken.file, described);
    }
    if (!is_hand_over && taken.purpose != Purpose::kRehearsal) {
        subject.snapshots.on_taken(described);
    }
    Checking checking{taken.of, taken.purpose, described.place, taken.file};
    // An older layout may have no place for all that the hash covers.
    if (!shared_.checker || taken.snapshot.older_reader() || FULMAR_PLANTED(kUncheckedOffered)) {
        return on_passed(checking);
    }
    checking.check = shared_.checker->begin(
        {taken.file, subject.replica.group(), subject.replica.version(), is_hand_over});
    checking_.push_back(std::move(checking));
}

void SnapshotTaker::poll_checks() {
    for (Checking& each : checking_) {
        const Subject& subject = *each.of;
        if (each.purpose == Purpose::kHandOver && !subject.switches.is_uploading()) {
            each.check.reset();  // The hand-over has ended, or has another replica's snapshot.
        } else if (const std::optional<Status> result = each.check->result()) {
            each.check.reset();
            *result
                ? on_passed(each)
                : on_rejected(each, failed_check(subject.replica.group(), each.place.index, result->error()));
        }
    }
    std::erase_if(checking_, [](const Checking& each) { return each.check == nullptr; });
}

void SnapshotTaker::on_passed(const Checking& checked) {
    const Subject& subject = *checked.of;
    if (checked.purpose == Purpose::kRehearsal) {
        subject.replica.agreement().comparison()->on_snapshot(checked.place.index, "");
    } else if (checked.purpose == Purpose::kHandOver) {
        subject.switches.hold_upload(false);
    } else if (shared_.has_folder() ||
               (checked.purpose == Purpose::kQuickStart && !subject.snapshots.is_suspect())) {
        store(subject, checked.file, checked.place);
    }
}

void SnapshotTaker::on_rejected(const Checking& checked, const Error& why) {
    const Subject& subject = *checked.of;
    switch (checked.purpose) {
        case Purpose::kRehearsal:
            return subject.replica.agreement().comparison()->on_snapshot(checked.place.index, why.message);
        case Purpose::kHandOver:
            subject.switches.drop_upload();
            if (subject.replica.rules().hand_over()) {
                subject.switches.on_failed(why);
            }
            subject.snapshots.suspect(why);
            return shared_.report(why);
        case Purpose::kAsk:
            subject.snapshots.drop_upload();
            subject.snapshots.finish_ask(why.message, false);
            break;
        case Purpose::kQuickStart:
        case Purpose::kFolder: subject.snapshots.suspect(why); break;
    }
    on_failed(subject, checked.place.position, why);
}

void SnapshotTaker::drop_checks() {
    for (const Checking& each : checking_) {
        if (each.purpose == Purpose::kAsk) {
            each.of->snapshots.drop_upload();
        }
    }
    std::erase_if(checking_, [](const Checking& each) { return each.purpose != Purpose::kHandOver; });
}

bool SnapshotTaker::sends_asked(const Subject& subject) const {
    return subject.snapshots.is_uploading() && std::ranges::none_of(checking_, [&](const Checking& each) {
        return each.purpose == Purpose::kAsk && each.of == &subject;
    });
}

void SnapshotTaker::abandon(const Taking& taking, const Error& why) {
    if (taking.purpose == Purpose::kRehearsal) {
        if (!taking.snapshot.seems_empty()) {
            taking.of->replica.agreement().comparison()->on_snapshot(shared_.host.index(), why.message);
        }
        return;
    }
    if (taking.purpose == Purpose::kHandOver) {
        shared_.report(why);
        return taking.of->switches.on_failed(why);
    }
    // The state may just be empty. If take_snapshot is a stub, the leader's own asks show that.
    if (taking.purpose == Purpose::kQuickStart && taking.snapshot.is_stub()) {
        return void(taking.of->snapshots.on_failed(shared_.host.position(), why));
    }
    on_failed(*taking.of, shared_.host.position(), why);
    if (taking.purpose == Purpose::kAsk) {
        taking.of->snapshots.finish_ask(why.message, taking.snapshot.is_stub());
    }
}

void SnapshotTaker::store_fetched(const Replica& of, std::shared_ptr<SnapshotFile> file, const Place& place) {
    const auto found = std::ranges::find(subjects_, &of, [](const Subject& each) { return &each.replica; });
    store(*found, std::move(file), place);
}

void SnapshotTaker::store(const Subject& subject, std::shared_ptr<SnapshotFile> file, const Place& place) {
    FULMAR_ASSERT(!storing_, "one snapshot is stored at a time");
    const std::string suffix = !shared_.has_folder()   ? suffix_for(shared_.options.build)
                               : subjects_.size() == 1 ? ""
                                                       : suffix_for(subject.replica.group());
    shared_.store->store(std::move(file), place.index, suffix);
    storing_ = Storing{&subject, place};
}

void SnapshotTaker::poll_store() {
    if (!storing_ || shared_.store->is_busy()) {
        return;
    }
    const Storing stored = *std::exchange(storing_, std::nullopt);
    if (const auto error = shared_.store->take_error()) {
        return on_failed(*stored.of, stored.place.position, *error);
    }
    counters_.set_failed_snapshots(failures_ = 0);
    stored.of->snapshots.on_stored(stored.place);
}

void SnapshotTaker::on_failed(const Subject& subject, std::int64_t position, const Error& why) {
    counters_.set_failed_snapshots(++failures_);
    const std::uint64_t restarts_from = subject.snapshots.on_failed(position, why);
    shared_.report({why.code, why.message + "; the replica continues, and would restart from index " +
                                  std::to_string(restarts_from)});
}

void SnapshotTaker::finish(const Trace& trace) {
    for (const Subject& subject : subjects_) {
        subject.snapshots.request_for_folder();
        subject.snapshots.forget_ask();  // Nobody would wait for the upload.
    }
    drop_checks();
    do {
        while (taking_) {
            step();
        }
        std::erase_if(checking_, [](const Checking& each) { return each.purpose == Purpose::kHandOver; });
        std::ranges::for_each(checking_, [](const Checking& each) { each.check->wait(); });
        poll_checks();
        if (storing_) {
            shared_.store->wait();
            poll_store();
        }
        begin_due(trace);
    } while (taking_);
}

}  // namespace fulmar::sequencer
