#include "backup/catalog_load.h"

#include <algorithm>
#include <utility>

#include "backup/file_read.h"

namespace fulmar::backup {
namespace {

constexpr std::size_t kManifestReadsMax = 32;
constexpr const char* kFetchAdvice = ": fetch it from a copy of the backup";

std::string advice_to_begin_at(std::uint64_t manifest) {
    const std::string option = "--first-manifest " + std::to_string(manifest);
    return "; if the oldest files were deleted on purpose, record that with `fulmar backup prune DIR " +
           option + " --yes`, or list, verify, export or restore the rest with " + option;
}

}  // namespace

/// The listing syncs, since the last process may have ended before its manifest's name was durable.
CatalogLoad::CatalogLoad(archive::StorageHub& hub, const LoadOptions& options)
    : hub_(hub),
      options_(options),
      listing_(std::make_unique<archive::DirectoryListing>(hub, "cannot list the backup", /*syncs=*/true)) {}

CatalogLoad::~CatalogLoad() = default;

void CatalogLoad::poll() {
    if (rules_ != nullptr) {
        rules_->poll();
        is_done_ = rules_->is_done();
        return;
    }
    if (listing_ != nullptr) {
        listing_->poll();
        if (!listing_->is_done()) {
            return;
        }
        take_listing();
    }
    if (!is_done_) {
        read_manifests();
    }
    if (!is_done_ && found_.size() == numbers_.size()) {
        link_manifests();
        found_ = std::vector<Found>();
        rules_ = options_.reads_rules ? std::make_unique<RuleSearch>(hub_, catalog_) : nullptr;
        is_done_ = rules_ == nullptr || rules_->is_done();
    }
}

std::optional<Error> CatalogLoad::rules_error() const {
    if (rules_ == nullptr || rules_->unread_name().empty()) {
        return std::nullopt;
    }
    return Error{ErrorCode::kGeneric, rules_->unread_name() + " is missing or damaged"};
}

void CatalogLoad::take_listing() {
    error_ = listing_->error();
    is_done_ = error_.has_value();
    entries_ = std::move(std::exchange(listing_, nullptr)->entries());
    std::ranges::sort(entries_, {}, &port::DirectoryEntry::name);
    for (const port::DirectoryEntry& entry : entries_) {
        if (const auto number = manifest_number(entry.name)) {
            numbers_.push_back(*number);
            length_listed_ += entry.length;
        }
    }
    std::ranges::sort(numbers_);
    // A listing may skip a file that is created during it, and yet have a later one.
    if (const std::size_t count = numbers_.size();
        count >= 2 && numbers_[count - 1] - numbers_[count - 2] == 2) {
        numbers_.insert(numbers_.end() - 1, numbers_.back() - 1);
    }
}

void CatalogLoad::read_manifests() {
    while (!reads_.empty() && reads_.front()->is_done()) {
        FileRead& read = *reads_.front();
        const std::uint64_t number = numbers_[found_.size()];
        const std::string_view text(reinterpret_cast<const char*>(read.bytes().data()), read.bytes().size());
        const auto& error = read.error();
        Result<Manifest> manifest = error ? Result<Manifest>(Unexpected{*error}) : decode_manifest(text);
        if (!error && !manifest) {
            const bool is_newer = manifest.error().code == ErrorCode::kNotSupported;
            manifest = fail(manifest.error().code,
                manifest_name(number) + " cannot be read, since " + manifest.error().message +
                    (is_newer ? ": use the version of fulmar that wrote it" : kFetchAdvice));
        } else if (manifest && manifest->number != number) {
            manifest =
                fail(ErrorCode::kGeneric, manifest_name(number) + " is out of place, since it is number " +
                                              std::to_string(manifest->number) + kFetchAdvice);
        }
        found_.push_back({number, read.hash(), read.length_read(), std::move(manifest), read.is_missing()});
        length_read_ += read.length_read();
        reads_.pop_front();
    }
    while (reads_.size() < kManifestReadsMax && found_.size() + reads_.size() < numbers_.size()) {
        reads_.push_back(std::make_unique<FileRead>(
            hub_, manifest_name(numbers_[found_.size() + reads_.size()]), kManifestLengthMax));
    }
    for (const auto& read : reads_) {
        read->poll();
    }
}

Catalog::Link CatalogLoad::link_before_first() {
    Catalog::Link before;
    for (const Found& each : found_) {
        const auto* pruning = each.manifest ? std::get_if<Pruning>(&each.manifest->content) : nullptr;
        if (pruning != nullptr && pruning->first_kept - 1 > before.number) {
            before = {pruning->first_kept - 1, pruning->last_removed};
        }
    }
    if (options_.keeps_pruned) {
        catalog_.keep_pruned();
        before = extend_into_pruned(before);
    }
    if (options_.first_manifest > before.number + 1) {
        const auto first = std::ranges::find(found_, options_.first_manifest, &Found::number);
        before = {options_.first_manifest - 1,
            first != found_.end() && first->manifest ? first->manifest->previous : Hash{}};
    }
    return before;
}

Catalog::Link CatalogLoad::extend_into_pruned(Catalog::Link before) {
    const auto kept = std::ranges::upper_bound(found_, before.number, {}, &Found::number);
    Catalog::Link wanted = before;
    for (auto each = std::make_reverse_iterator(kept); each != found_.rend(); ++each) {
        if (each->number != wanted.number || each->is_missing) {
            break;
        }
        if (!each->manifest || each->hash != wanted.hash) {
            changed_pruned_ = each->number;
            break;
        }
        wanted = {each->number - 1, each->manifest->previous};
        // A pruning that is under way has removed the oldest files, and none of their manifests yet.
        const FileEntry* file = each->manifest->file();
        if (file != nullptr &&
            std::ranges::binary_search(entries_, file->name, {}, &port::DirectoryEntry::name)) {
            before = wanted;
        }
    }
    return before;
}

void CatalogLoad::link_manifests() {
    before_first_ = link_before_first();
    std::uint64_t next = before_first_.number + 1;
    Hash previous = before_first_.hash;
    for (std::size_t at = 0; at < found_.size(); ++at) {
        const Found& each = found_[at];
        if (catalog_.is_empty() && each.number < next) {
            if (const FileEntry* file = each.manifest ? each.manifest->file() : nullptr) {
                pruned_names_.push_back(file->name);
            }
            pruned_names_.push_back(manifest_name(each.number));
            continue;
        }
        if (each.number != next) {
            // One that cannot be read may be the pruning that accounts for the missing beginning.
            const auto unread = std::ranges::find_if(
                found_, [&](const Found& other) { return other.number > next && !other.manifest; });
            if (catalog_.is_empty() && unread != found_.end()) {
                return stop_at(unread->number, unread->manifest.error().message);
            }
            return stop_at(next, manifest_name(next) + " is missing" + kFetchAdvice +
                                     (at == 0 ? advice_to_begin_at(each.number) : ""));
        }
        if (!each.manifest) {
            return stop_at(next, each.manifest.error().message);
        }
        const bool is_of_backup = catalog_.is_empty() || each.manifest->history == catalog_.history();
        if (is_of_backup && each.manifest->previous != previous) {
            return stop_at(next,
                manifest_name(next) +
                    " has been changed or replaced, since it does not have the SHA-256 of the manifest before it" +
                    kFetchAdvice);
        }
        if (is_of_backup && !is_confirmed(at)) {
            return stop_at(next,
                manifest_name(next) +
                    " has been changed or replaced, or else the next one has, which does not have its SHA-256" +
                    kFetchAdvice);
        }
        if (const Status added = catalog_.add(*each.manifest, each.hash, each.length); !added) {
            return stop_at(next, manifest_name(next) + " does not belong to this backup, since " +
                                     added.error().message + kFetchAdvice);
        }
        // A snapshot that was copied again has its old name.
        if (const FileEntry* file = each.manifest->file();
            file != nullptr && !std::holds_alternative<Piece>(each.manifest->content)) {
            std::erase(pruned_names_, file->name);
        }
        previous = each.hash;
        ++next;
    }
}

/// Whether the next manifest has this one's hash, or is itself the one to blame. A changed manifest breaks
/// the link after it, and also the one before it if the change is in `previous`.
bool CatalogLoad::is_confirmed(std::size_t at) const {
    const auto breaks_after = [&](std::size_t before) {
        if (before + 1 >= found_.size()) {
            return false;
        }
        const Found& after = found_[before + 1];
        return after.number == found_[before].number + 1 && after.manifest &&
               after.manifest->history == found_[at].manifest->history &&
               after.manifest->previous != found_[before].hash;
    };
    return !breaks_after(at) || breaks_after(at + 1);
}

void CatalogLoad::stop_at(std::uint64_t number, std::string text) {
    faulty_name_ = manifest_name(number);
    error_ = Error{ErrorCode::kGeneric, std::move(text)};
}

}  // namespace fulmar::backup
