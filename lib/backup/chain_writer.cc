#include "backup/chain_writer.h"

#include <utility>

#include "backup/file_read.h"
#include "backup/new_file.h"

namespace fulmar::backup {

ChainWriter::ChainWriter(archive::StorageHub& hub, Catalog& catalog, Role role)
    : hub_(hub), catalog_(catalog), role_(role) {}

ChainWriter::~ChainWriter() = default;

bool ChainWriter::has_new_facts() const {
    const std::optional<ClusterFacts>& known = catalog_.cluster();
    if (!facts_ || !known) {
        return facts_.has_value();
    }
    ClusterFacts same_time = *facts_;
    same_time.listed_at = known->listed_at;
    return same_time != *known;
}

ChainWriter::Ticket ChainWriter::append(Manifest::Content content, std::int64_t now_ns) {
    waiting_.push_back({.written_ns = now_ns, .content = std::move(content)});
    return written_ + waiting_.size();
}

int ChainWriter::poll(Instant now) {
    if (look_ != nullptr) {
        look_->poll();
        if (!look_->is_done()) {
            return 0;
        }
        take_look(now);
    } else if (write_ != nullptr) {
        write_->poll();
        if (!write_->is_done()) {
            return 0;
        }
        take_write(now);
    } else if (waiting_.empty() || error_ || now < retry_at_) {
        return 0;
    } else {
        look_ =
            std::make_unique<FileRead>(hub_, manifest_name(catalog_.head().number + 1), kManifestLengthMax);
    }
    return 1;
}

void ChainWriter::take_look(Instant now) {
    const std::unique_ptr<FileRead> look = std::move(look_);
    if (look->is_missing()) {
        return begin_write();
    }
    if (look->error()) {
        trouble_ = look->error();
        retry_at_ = now + kRetryDelay;
        return;
    }
    const std::string_view text(reinterpret_cast<const char*>(look->bytes().data()), look->bytes().size());
    if (!text_.empty() && text == text_) {
        is_rewrite_ = true;  // The last attempt gave the file its name, but could not sync that.
        return write_text();
    }
    const std::string name = manifest_name(catalog_.head().number + 1);
    const Result<Manifest> other = decode_manifest(text);
    const bool is_expected = other && !catalog_.is_empty() &&
                             std::holds_alternative<Pruning>(other->content) == (role_ == Role::kRun);
    if (!is_expected || !catalog_.add(*other, look->hash(), text.size())) {
        error_ = Error{ErrorCode::kGeneric,
            "another process has written " + name + ": give each backup a directory of its own"};
    }
}

void ChainWriter::begin_write() {
    Manifest& manifest = waiting_.front();
    manifest.number = catalog_.head().number + 1;
    manifest.previous = catalog_.head().hash;
    manifest.history = facts_ && !facts_->branches.empty() ? facts_->branches.back().id : catalog_.history();
    // A pruning keeps a member's snapshot, so the facts outlive it.
    if (has_new_facts() || std::holds_alternative<MemberSnapshot>(manifest.content)) {
        manifest.cluster = facts_;
    }
    text_ = encode_manifest(manifest);
    is_rewrite_ = false;
    write_text();
}

void ChainWriter::write_text() {
    write_ = std::make_unique<NewFile>(hub_, role_ == Role::kRun ? "manifest.new" : "prune.new", text_.size(),
        is_rewrite_ ? NewFile::IfExists::kReplace : NewFile::IfExists::kKeep);
    write_->complete(manifest_name(waiting_.front().number), std::as_bytes(std::span(text_)));
}

void ChainWriter::take_write(Instant now) {
    const std::unique_ptr<NewFile> write = std::move(write_);
    if (write->error()) {
        trouble_ = write->error();
        retry_at_ = now + kRetryDelay;
    } else if (is_rewrite_ || !write->has_existed()) {
        add_own();
    }
}

void ChainWriter::add_own() {
    const Manifest& manifest = waiting_.front();
    if (const Status added = catalog_.add(manifest, sha256(std::as_bytes(std::span(text_))), text_.size());
        !added) {
        error_ = Error{ErrorCode::kGeneric, manifest_name(manifest.number) + " is invalid, since " +
                                                added.error().message + ": report this as a bug"};
        return;
    }
    waiting_.pop_front();
    text_.clear();
    trouble_.reset();
    ++written_;
}

}  // namespace fulmar::backup
