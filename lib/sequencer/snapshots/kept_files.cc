#include "sequencer/snapshots/kept_files.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"

namespace fulmar::sequencer {
namespace {

using FileOp = port::StorageRequest::Op;

constexpr Duration kListAgain = seconds(1);
constexpr Duration kLookForChecks = milliseconds(100);
constexpr Duration kScrubInterval = seconds(3600);
/// A new file is read back after so long. A hand-over that waits for it is usually over by then.
constexpr Duration kReadBackAfter = seconds(10);
/// A file is in use for so long after a read. Then it is checked, since its reader may have met damage.
constexpr Duration kUseLasts = seconds(1);
/// Readers delay the removal of a file for at most so long.
constexpr Duration kSparedMax = seconds(60);

}  // namespace

KeptFiles::KeptFiles(archive::StorageHub& hub, Hooks hooks) : hub_(hub), hooks_(std::move(hooks)) {}

void KeptFiles::report(const Error& error) const {
    if (hooks_.on_error) {
        hooks_.on_error(error);
    }
}

void KeptFiles::poll(Instant now) {
    if (!is_listed_) {
        return list(now);
    }
    if (changes_ != nullptr) {
        poll_changes(now);
    }
    if (is_ready_) {
        name_next();
        poll_check(now);
    }
}

void KeptFiles::list(Instant now) {
    if (listing_ == nullptr) {
        if (now < list_at_) {
            return;
        }
        listing_ =
            std::make_unique<archive::DirectoryListing>(hub_, "cannot look for applications' snapshots");
    }
    listing_->poll();
    if (!listing_->is_done()) {
        return;
    }
    const auto listing = std::exchange(listing_, nullptr);
    list_at_ = now + kListAgain;
    if (listing->error()) {
        return report(*listing->error());
    }
    std::vector<port::StorageRequest> requests;
    for (const port::DirectoryEntry& entry : listing->entries()) {
        if (const auto key = SnapshotKey::parse(entry.name)) {
            files_[*key] = {.length = entry.length};
        } else if (is_unfinished_file(entry.name)) {
            requests.push_back({.op = FileOp::kRemove, .name = entry.name});
        }
    }
    // The last process may have ended between a rename and its sync.
    requests.push_back({.op = FileOp::kSyncDirectory});
    changes_ = std::make_unique<cluster::NameChanges>(hub_, std::move(requests));
    is_listed_ = true;
}

void KeptFiles::poll_changes(Instant now) {
    changes_->poll();
    if (!changes_->is_done()) {
        return;
    }
    const std::optional<Error> error = std::exchange(changes_, nullptr)->error();
    ++revision_;
    if (!naming_) {
        if (error) {
            report(*error);
        }
        is_ready_ = is_ready_ || !error;
        is_listed_ = is_ready_;
        return;
    }
    const Coming named = *std::exchange(naming_, std::nullopt);
    Arrival& arrival = *named.arrival;
    arrival.is_done = true;
    if (arrival.error) {
        return;
    }
    arrival.error = error;
    // After an error the name may stand for either file, and may not be durable.
    const FileContent content = FileContent::of(named.snapshot);
    File& file = files_[SnapshotKey::of(named.snapshot)];
    file = {.length = content.length,
        .content = error ? FileContent{} : content,
        .wanted = file.wanted,
        .check_at = now + kReadBackAfter};
    if (checked_ == SnapshotKey::of(named.snapshot)) {
        checked_.reset();
    }
    if (hooks_.on_changed) {
        hooks_.on_changed(named.snapshot.file_name());
    }
}

// ---- what arrives

std::shared_ptr<const KeptFiles::Arrival> KeptFiles::take_in(
    std::string unfinished_name, const KeptSnapshot& snapshot, FileContent arrived) {
    const auto arrival = std::make_shared<Arrival>();
    if (arrived != FileContent::of(snapshot)) {
        arrival->error = Error{ErrorCode::kGeneric, "its bytes do not match its length and its checksum"};
    }
    coming_.push_back({std::move(unfinished_name), snapshot, arrival});
    return arrival;
}

void KeptFiles::discard(std::string unfinished_name) {
    const Arrival unwanted{.error = Error{ErrorCode::kGeneric, "it was given up"}};
    coming_.push_back({std::move(unfinished_name), {}, std::make_shared<Arrival>(unwanted)});
}

void KeptFiles::name_next() {
    if (changes_ != nullptr || coming_.empty()) {
        return;
    }
    const auto next = coming_.begin();
    FULMAR_ASSERT(is_unfinished_file(next->name), "no kept snapshot loses its name");
    std::vector<port::StorageRequest> requests;
    if (next->arrival->error) {
        requests.push_back({.op = FileOp::kRemove, .name = next->name});
    } else {
        requests.push_back(
            {.op = FileOp::kReplace, .name = next->name, .new_name = next->snapshot.file_name()});
        requests.push_back({.op = FileOp::kSyncDirectory});
    }
    changes_ = std::make_unique<cluster::NameChanges>(hub_, std::move(requests));
    naming_ = std::move(*next);
    coming_.erase(next);
}

// ---- what is there

void KeptFiles::poll_check(Instant now) {
    if (check_ != nullptr) {
        check_->poll();
        if (check_->is_done()) {
            judge(*std::exchange(check_, nullptr), now);
        }
        return;
    }
    if (now < look_at_) {
        return;
    }
    look_at_ = now + kLookForChecks;
    // Files that were never checked come first, and of those the newest, which a replica wants.
    const auto urgency = [](const auto& each) { return std::pair(!each.second.content, each.first.index); };
    auto next = files_.end();
    for (auto each = files_.begin(); each != files_.end(); ++each) {
        const bool is_due = each->second.wanted && now >= each->second.check_at;
        if (is_due && (next == files_.end() || urgency(*each) > urgency(*next))) {
            next = each;
        }
    }
    if (next != files_.end()) {
        checked_ = next->first;
        check_attempts_ = 1;
        check_ = std::make_unique<FileCheck>(hub_, next->first.file_name());
    }
}

void KeptFiles::judge(const FileCheck& check, Instant now) {
    look_at_ = now;
    const auto found = checked_ ? files_.find(*checked_) : files_.end();
    if (found == files_.end()) {
        return;
    }
    File& file = found->second;
    const std::string name = found->first.file_name();
    const FileContent content = check.error() ? FileContent{} : check.content();
    const bool is_damaged = check.error() || content != file.wanted.value_or(content);
    if (is_damaged && check_attempts_++ < archive::kReadAttempts) {
        check_ = std::make_unique<FileCheck>(hub_, name);
        return;
    }
    file.content = content;
    file.check_at = now + kScrubInterval;
    ++revision_;
    if (is_damaged) {
        report({ErrorCode::kGeneric,
            (check.error() ? check.error()->message : name + " is damaged: its checksum does not match") +
                "; this member fetches it again from another one"});
    }
}

KeptFiles::Holding KeptFiles::holding(const KeptSnapshot& snapshot) const {
    if (!is_ready_) {
        return Holding::kUnknown;
    }
    const auto found = files_.find(SnapshotKey::of(snapshot));
    if (found == files_.end()) {
        return Holding::kMissing;
    }
    const std::optional<FileContent>& content = found->second.content;
    return !content                                ? Holding::kUnknown
           : *content == FileContent::of(snapshot) ? Holding::kHeld
                                                   : Holding::kMissing;
}

KeptFiles::Holding KeptFiles::use(const SnapshotKey& key, Instant now) {
    if (!is_ready_) {
        return Holding::kUnknown;
    }
    const auto found = files_.find(key);
    if (found == files_.end()) {
        return Holding::kMissing;
    }
    File& file = found->second;
    if (!file.content) {
        return Holding::kUnknown;
    }
    if (file.content->length == 0 || *file.content != file.wanted.value_or(*file.content)) {
        return Holding::kMissing;
    }
    file.used_until = now + kUseLasts;
    const bool is_new = file.check_at > file.used_until && file.check_at <= now + kReadBackAfter;
    file.check_at = is_new ? file.check_at : file.used_until;
    return Holding::kHeld;
}

std::int64_t KeptFiles::bytes() const {
    std::uint64_t sum = 0;
    for (const auto& [key, file] : files_) {
        sum += file.length;
    }
    return static_cast<std::int64_t>(sum);
}

// ---- what goes

void KeptFiles::want(std::span<const KeptSnapshot> snapshots) {
    for (auto& [key, file] : files_) {
        file.wanted.reset();
    }
    for (const KeptSnapshot& snapshot : snapshots) {
        if (const auto found = files_.find(SnapshotKey::of(snapshot)); found != files_.end()) {
            File& file = found->second;
            file.wanted = FileContent::of(snapshot);
            file.condemned_at.reset();
            file.spared_since.reset();
            look_at_ = file.content ? look_at_ : Instant{};
        }
    }
}

void KeptFiles::condemn_unwanted(std::int64_t position) {
    for (auto& [key, file] : files_) {
        if (!file.wanted && !file.condemned_at) {
            file.condemned_at = position;
        }
    }
}

void KeptFiles::remove_condemned(std::int64_t applied, Instant now) {
    if (!is_ready_ || changes_ != nullptr) {
        return;
    }
    for (auto& [key, file] : files_) {
        if (!file.condemned_at || applied < *file.condemned_at) {
            continue;
        }
        file.spared_since = file.spared_since.value_or(now);
        if (now < file.used_until && now - *file.spared_since < kSparedMax) {
            continue;
        }
        FULMAR_ASSERT(!file.wanted, "a listed or pending snapshot stays");
        const SnapshotKey gone = key;
        files_.erase(gone);
        ++revision_;
        changes_ = std::make_unique<cluster::NameChanges>(
            hub_, std::vector<port::StorageRequest>{{.op = FileOp::kRemove, .name = gone.file_name()}});
        if (hooks_.on_changed) {
            hooks_.on_changed(gone.file_name());
        }
        return;
    }
}

}  // namespace fulmar::sequencer
