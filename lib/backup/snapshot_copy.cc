#include "backup/snapshot_copy.h"

#include <algorithm>
#include <utility>

#include "backup/member_snapshot_scan.h"
#include "backup/new_file.h"
#include "base/assert.h"
#include "cluster_client/visit_download.h"
#include "sequencer/order/transfer_schema.h"

namespace fulmar::backup {

/// Takes one snapshot from a member to its manifest.
class SnapshotCopy::Transfer {
  public:
    enum class Outcome : std::uint8_t { kCopied, kGone, kDamaged, kFailed };

    Transfer(const RunParts& parts, Wanted wanted, cluster_client::VisitTarget target, bool is_sequencer)
        : parts_(parts),
          wanted_(std::move(wanted)),
          download_(parts.visitor, target,
              [this](std::int64_t offset, std::int32_t max) { return request(offset, max); }),
          scan_(is_sequencer) {}

    int poll(Instant now) {
        const int work = is_receiving_ ? receive(now) : 0;
        if (file_ == nullptr) {
            return work;
        }
        file_->poll();
        if (!file_->is_done()) {
            return work;
        }
        if (const auto& error = file_->error()) {
            give_up(Outcome::kFailed, *error);
        } else if (content_) {
            FULMAR_ASSERT(download_.is_done() && outcome_ == Outcome::kCopied, "only a whole copy is listed");
            ticket_ = parts_.chain.append(*std::move(content_), parts_.clock.epoch_ns());
        }
        file_.reset();
        return work + 1;
    }

    void abandon() {
        if (is_receiving_) {
            give_up(Outcome::kGone, {});
        }
    }
    [[nodiscard]] bool is_done() const {
        return !is_receiving_ && file_ == nullptr && parts_.chain.is_written(ticket_);
    }
    [[nodiscard]] const Wanted& wanted() const { return wanted_; }
    [[nodiscard]] std::uint64_t received() const { return static_cast<std::uint64_t>(download_.offset()); }
    [[nodiscard]] Outcome outcome() const { return outcome_; }
    [[nodiscard]] const Error& error() const { return error_; }

  private:
    [[nodiscard]] std::vector<std::byte> request(std::int64_t offset, std::int32_t max) const {
        using cluster::ReadSnapshot;
        if (const auto& application = wanted_.application) {
            return sequencer::snapshot_read_request(application->kept, offset, max);
        }
        const auto fill = [&](sbe::Encoder<ReadSnapshot>& read) {
            read.set<"position">(wanted_.position).set<"offset">(offset).set<"max">(max);
        };
        return cluster::encode_visit<ReadSnapshot>(fill, sbe::encoded_length<ReadSnapshot>);
    }

    int receive(Instant now) {
        const int work =
            download_.poll(now, [this](std::span<const std::byte> bytes) { return take(bytes); });
        if (const auto& failure = download_.failure()) {
            const Outcome outcome = failure->fault == cluster::VisitFault::kGone      ? Outcome::kGone
                                    : failure->fault == cluster::VisitFault::kRefused ? Outcome::kDamaged
                                                                                      : Outcome::kFailed;
            give_up(outcome, error_of(*failure));
        } else if (download_.is_done()) {
            complete();
        }
        return work;
    }

    bool take(std::span<const std::byte> bytes) {
        if (file_ == nullptr) {
            file_ = std::make_unique<NewFile>(parts_.hub, "snapshot.new",
                static_cast<std::uint64_t>(download_.length()), NewFile::IfExists::kReplace);
        }
        if (!file_->append(bytes)) {
            return false;
        }
        sum_.add(bytes);
        if (wanted_.application) {
            checksum_.add(bytes);
        } else {
            scan_.add(bytes);
        }
        return true;
    }

    void complete() {
        Result<Manifest::Content> content = checked();
        if (!content) {
            return give_up(Outcome::kDamaged,
                {ErrorCode::kGeneric, "the copy of member " + std::to_string(download_.member()) +
                                          " is damaged, since " + content.error().message});
        }
        Manifest manifest{.content = *std::move(content)};
        FileEntry& file = *manifest.file();
        file = {.length = received(), .hash = sum_.value()};
        file.name = file_name_for(manifest.content);
        file_->complete(file.name);
        content_ = std::move(manifest.content);
        is_receiving_ = false;
    }

    [[nodiscard]] Result<Manifest::Content> checked() const {
        if (const auto& application = wanted_.application) {
            if (received() == 0 || received() != application->kept.length ||
                checksum_.value() != application->kept.checksum) {
                return fail(ErrorCode::kGeneric, "it does not match the checksum in the log");
            }
            return Manifest::Content(*application);
        }
        FULMAR_TRY(snapshot, scan_.result());
        if (snapshot.place.position != wanted_.position) {
            return fail(ErrorCode::kGeneric, "it is of another position");
        }
        return Manifest::Content(std::move(snapshot));
    }

    void give_up(Outcome outcome, Error error) {
        outcome_ = outcome;
        error_ = std::move(error);
        is_receiving_ = false;
        if (file_ != nullptr) {
            file_->abandon();
        }
    }

    const RunParts parts_;
    const Wanted wanted_;
    cluster_client::ChunkDownload download_;
    bool is_receiving_ = true;
    Sha256 sum_;
    sequencer::FileChecksum checksum_;
    MemberSnapshotScan scan_;
    std::unique_ptr<NewFile> file_;
    std::optional<Manifest::Content> content_;
    ChainWriter::Ticket ticket_ = 0;
    Outcome outcome_ = Outcome::kCopied;
    Error error_;
};

SnapshotCopy::SnapshotCopy(const RunParts& parts) : parts_(parts) {}

SnapshotCopy::~SnapshotCopy() = default;

void SnapshotCopy::want(const ClusterSurvey& survey, std::int64_t floor) {
    wanted_.clear();
    if (const cluster::ClusterDescription* description = survey.description()) {
        is_sequencer_ = description->is_sequencer;
        for (const auto& each : description->snapshots) {
            wanted_.push_back({"the members' snapshot at position " + std::to_string(each.position),
                each.position, static_cast<std::uint64_t>(each.length)});
        }
    }
    if (const ClusterSurvey::Applications* applications = survey.applications()) {
        for (const ApplicationSnapshot& each : applications->snapshots) {
            wanted_.push_back(
                {"the snapshot of " + each.name + " version " + std::to_string(each.kept.version) +
                        " at index " + std::to_string(each.kept.place.index),
                    each.kept.place.position, each.kept.length, each});
        }
    }
    std::erase_if(wanted_, [&](const Wanted& each) { return each.position < floor || is_in_catalog(each); });
    std::ranges::stable_sort(wanted_, {}, &Wanted::position);
    std::erase_if(failures_, [&](const auto& each) {
        return std::ranges::find(wanted_, each.first, &Wanted::label) == wanted_.end();
    });
}

int SnapshotCopy::poll(Instant now, std::int64_t until) {
    if (transfer_ == nullptr && !is_stopped_) {
        begin_next(now, until);
    }
    if (transfer_ == nullptr) {
        return 0;
    }
    if (is_stopped_) {
        transfer_->abandon();
    }
    const int work = transfer_->poll(now);
    if (!transfer_->is_done()) {
        return work;
    }
    end_transfer(now);
    return work + 1;
}

bool SnapshotCopy::lacks_any_until(std::int64_t position) const {
    return !wanted_.empty() && wanted_.front().position <= position;
}

std::uint64_t SnapshotCopy::length_wanted() const {
    std::uint64_t length = 0;
    for (const Wanted& each : wanted_) {
        length += each.length;
    }
    return length - std::min(length, transfer_ == nullptr ? 0 : transfer_->received());
}

std::optional<Error> SnapshotCopy::trouble() const {
    const auto found =
        std::ranges::find_if(failures_, [](const auto& each) { return each.second.trouble.has_value(); });
    return found == failures_.end() ? std::nullopt : found->second.trouble;
}

bool SnapshotCopy::is_in_catalog(const Wanted& wanted) const {
    const Catalog& catalog = parts_.chain.catalog();
    if (const auto& application = wanted.application) {
        return catalog.has(application->kept) || catalog.is_withdrawn(application->kept);
    }
    const MemberSnapshot* found = catalog.member_snapshot_from(wanted.position);
    return found != nullptr && found->place.position == wanted.position;
}

void SnapshotCopy::begin_next(Instant now, std::int64_t until) {
    // The oldest is removed soonest, so a slow backup that always chose it might never complete one.
    for (std::size_t at = 0; at < wanted_.size(); ++at) {
        const Wanted& each = wanted_[was_too_slow_ ? wanted_.size() - 1 - at : at];
        const auto failure = failures_.find(each.label);
        if (each.position <= until && (failure == failures_.end() || now >= failure->second.retry_at)) {
            const auto target =
                failure == failures_.end() ? cluster_client::VisitTarget::any() : failure->second.target;
            transfer_ = std::make_unique<Transfer>(parts_, each, target, is_sequencer_);
            return;
        }
    }
}

void SnapshotCopy::end_transfer(Instant now) {
    const std::unique_ptr<Transfer> transfer = std::move(transfer_);
    const std::string& label = transfer->wanted().label;
    was_too_slow_ = transfer->outcome() == Transfer::Outcome::kGone;
    if (transfer->outcome() == Transfer::Outcome::kCopied) {
        std::erase_if(wanted_, [&](const Wanted& each) { return each.label == label; });
        failures_.erase(label);
        if (parts_.options.on_notice) {
            parts_.options.on_notice("copied " + label);
        }
        return;
    }
    // A snapshot that is gone usually leaves the list a moment later, so it is trouble only if it stays.
    const bool is_trouble = transfer->outcome() != Transfer::Outcome::kGone || failures_.contains(label);
    Failure& failure = failures_[label];
    failure.retry_at = now + kRetryDelay;
    failure.target = transfer->outcome() == Transfer::Outcome::kDamaged ? turns_.next(parts_.visitor)
                                                                        : cluster_client::VisitTarget::any();
    if (is_trouble && !is_stopped_) {
        failure.trouble =
            Error{transfer->error().code, "cannot copy " + label + ": " + transfer->error().message};
    }
}

}  // namespace fulmar::backup
