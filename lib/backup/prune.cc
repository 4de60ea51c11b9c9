#include "backup/prune.h"

#include <algorithm>
#include <utility>

#include "archive/storage_task.h"
#include "backup/file_read.h"
#include "base/assert.h"

namespace fulmar::backup {

/// The files are gone for good before their manifests go, so a crash leaves no file that nothing names.
class Prune::Removal final : public archive::StorageTask {
  public:
    Removal(archive::StorageHub& hub, std::vector<std::string> names)
        : StorageTask(hub), names_(std::move(names)) {
        const auto manifests = std::stable_partition(
            names_.begin(), names_.end(), [](const std::string& name) { return !manifest_number(name); });
        files_ = static_cast<std::size_t>(manifests - names_.begin());
    }

    [[nodiscard]] std::size_t removed() const { return removed_; }

  private:
    void step() override {
        using Op = port::StorageRequest::Op;
        const bool syncs = removed_ == names_.size() || (removed_ == files_ && !are_files_gone_);
        return syncs ? ask({.op = Op::kSyncDirectory}) : ask({.op = Op::kRemove, .name = names_[removed_]});
    }
    void on_answer(port::StorageCompletion& completion) override {
        const bool is_sync = completion.op == port::StorageRequest::Op::kSyncDirectory;
        if (!completion.ok() && completion.code != port::StorageCompletion::Code::kNotFound) {
            return fail(archive::storage_error(completion,
                is_sync ? "cannot sync the backup's directory" : "cannot remove " + names_[removed_]));
        }
        if (!is_sync) {
            ++removed_;
        } else if (removed_ == names_.size()) {
            finish();
        } else {
            are_files_gone_ = true;
        }
    }

    std::vector<std::string> names_;
    std::size_t files_ = 0;  // The manifests come after so many names.
    std::size_t removed_ = 0;
    bool are_files_gone_ = false;
};

Prune::Prune(archive::StorageHub& hub, Catalog& catalog, const PrunePlan& plan,
    std::vector<std::string> leftovers, std::int64_t now_ns)
    : hub_(hub),
      chain_(hub, catalog, ChainWriter::Role::kPrune),
      names_(std::move(leftovers)),
      unchecked_(plan.bases) {
    names_.insert(names_.end(), plan.names.begin(), plan.names.end());
    if (plan.pruning) {
        (void)chain_.append(*plan.pruning, now_ns);
    }
}

Prune::~Prune() = default;

void Prune::poll() {
    if (is_done_) {
        return;
    }
    if (!unchecked_.empty()) {
        return check_base();
    }
    if (removal_ == nullptr) {
        return poll_chain();
    }
    removal_->poll();
    if (removal_->is_done()) {
        error_ = removal_->error();
        is_done_ = error_ || chain_.is_idle();
        removal_.reset();
    }
}

std::size_t Prune::removed() const {
    return removal_ != nullptr && chain_.is_idle() ? removal_->removed() : 0;
}

void Prune::check_base() {
    if (check_ == nullptr) {
        check_ = std::make_unique<FileRead>(hub_, unchecked_.back(), FileRead::discard);
    }
    check_->poll();
    if (!check_->is_done()) {
        return;
    }
    if (const auto& error = check_->error()) {
        error_ = Error{error->code, "nothing was removed, because the rest would depend on a bad snapshot: " +
                                        error->message + ", or prune to another place"};
        is_done_ = true;
    }
    check_.reset();
    unchecked_.pop_back();
}

void Prune::poll_chain() {
    chain_.poll(now_);
    const std::optional<Error> failure = chain_.is_pausing(now_) ? chain_.trouble() : chain_.error();
    if (chain_.is_idle()) {
        FULMAR_ASSERT(unchecked_.empty() && !error_, "the snapshots that replace the log are sound");
        const std::vector<Catalog::Link>& kept = chain_.catalog().links();
        for (const std::string& name : names_) {
            FULMAR_ASSERT(kept.empty() || manifest_number(name).value_or(0) < kept.front().number,
                "the chain gives up a manifest before it is removed");
        }
        removal_ = std::make_unique<Removal>(hub_, names_);
    } else if (failure && failure->code == ErrorCode::kStorageSpace &&
               !std::exchange(has_spent_reserve_, true)) {
        removal_ = std::make_unique<Removal>(hub_, std::vector<std::string>{kReserveName});
        now_ = now_ + kRetryDelay;
    } else if (failure) {
        error_ = failure;
        is_done_ = true;
    }
}

}  // namespace fulmar::backup
