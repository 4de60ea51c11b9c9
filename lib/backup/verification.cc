#include "backup/verification.h"

#include <algorithm>
#include <set>
#include <string_view>

#include "backup/file_read.h"
#include "backup/piece_scan.h"

namespace fulmar::backup {
namespace {

constexpr std::size_t kVerifyReadsMax = 3;

}  // namespace

Verification::Verification(archive::StorageHub& hub, const Catalog& catalog) : hub_(hub), catalog_(catalog) {
    for (const auto& each : catalog.pieces()) {
        files_.push_back({each.manifest, &each.file, &each});
    }
    for (const auto& each : catalog.member_snapshots()) {
        files_.push_back({each.manifest, &each.file});
    }
    for (const auto& each : catalog.application_snapshots()) {
        files_.push_back({each.manifest, &each.file});
    }
    std::ranges::sort(files_, {}, &Listed::manifest);
    for (const Listed& each : files_) {
        length_ += each.file->length;
    }
}

Verification::~Verification() = default;

void Verification::poll() {
    while (!reads_.empty() && reads_.front()->is_done()) {
        const Listed& listed = files_[checked_++];
        const auto& prunings = catalog_.prunings();
        const bool is_pruned =
            reads_.front()->is_missing() && !prunings.empty() && listed.manifest < prunings.back().first_kept;
        if (auto fault = is_pruned ? std::nullopt : find_fault(listed, *reads_.front())) {
            damage_.push_back({listed.file->name, *std::move(fault)});
        }
        length_checked_ += listed.file->length;
        reads_.pop_front();
    }
    while (reads_.size() < kVerifyReadsMax && checked_ + reads_.size() < files_.size()) {
        const Listed& next = files_[checked_ + reads_.size()];
        // A piece is read whatever its length, so that its hash can tell which one it is.
        reads_.push_back(next.piece != nullptr
                             ? std::make_unique<FileRead>(hub_, next.file->name, kPieceLengthMax)
                             : std::make_unique<FileRead>(hub_, *next.file, FileRead::discard));
    }
    for (const auto& read : reads_) {
        read->poll();
    }
}

std::uint64_t Verification::length_checked() const {
    return std::min(length_, length_checked_ + (reads_.empty() ? 0 : reads_.front()->length_read()));
}

std::vector<std::string> Verification::strays(std::span<const port::DirectoryEntry> entries) const {
    std::set<std::string_view> listed;
    for (const Listed& each : files_) {
        listed.insert(each.file->name);
    }
    std::vector<std::string> names;
    for (const port::DirectoryEntry& entry : entries) {
        if (is_data_name(entry.name) && !listed.contains(entry.name)) {
            names.push_back(entry.name);
        }
    }
    return names;
}

std::optional<std::string> Verification::find_fault(const Listed& listed, FileRead& read) const {
    if (const auto& error = read.error()) {
        return error->message;
    }
    if (listed.piece == nullptr) {
        return std::nullopt;
    }
    const std::string& name = listed.file->name;
    const Hash hash = read.hash();
    if (hash != listed.file->hash) {
        const auto other =
            std::ranges::find(files_, hash, [](const Listed& each) { return each.file->hash; });
        return other != files_.end()
                   ? name + " is out of order, since it has the content of " + other->file->name +
                         ": give each file its name back"
                   : name + " has been changed, since its SHA-256 is not the one in " +
                         manifest_name(listed.manifest) + ": fetch it from a copy of the backup";
    }
    if (!is_as_described(*listed.piece, read.bytes())) {
        return name + " does not hold the log that " + manifest_name(listed.manifest) +
               " describes: fetch both from a copy of the backup";
    }
    return std::nullopt;
}

bool Verification::is_as_described(const Piece& piece, std::span<const std::byte> bytes) const {
    const Piece* before = catalog_.piece_at(piece.begin.position - 1);
    const std::optional<ClusterFacts>& cluster = catalog_.cluster();
    PieceScan scan(piece.begin, before != nullptr ? before->term : PieceScan::kAnyTerm,
        cluster && cluster->is_sequencer);
    PieceMessages messages(piece.begin.position, bytes);
    for (auto message = messages.next(); message && scan.take(*message); message = messages.next()) {
    }
    const Piece& found = scan.piece();
    return found.end == piece.end && found.withdrawn == piece.withdrawn &&
           (found.term == piece.term || found.term == PieceScan::kAnyTerm);
}

}  // namespace fulmar::backup
