#include "backup/prune.h"

#include <utility>

#include "archive/storage_task.h"

namespace fulmar::backup {

class Prune::Removal final : public archive::StorageTask {
  public:
    Removal(archive::StorageHub& hub, std::vector<std::string> names)
        : StorageTask(hub), names_(std::move(names)) {}

    [[nodiscard]] std::size_t removed() const { return removed_; }

  private:
    void step() override {
        using Op = port::StorageRequest::Op;
        return removed_ < names_.size() ? ask({.op = Op::kRemove, .name = names_[removed_]})
                                        : ask({.op = Op::kSyncDirectory});
    }
    void on_answer(port::StorageCompletion& completion) override {
        const bool is_last = removed_ == names_.size();
        if (!completion.ok() && completion.code != port::StorageCompletion::Code::kNotFound) {
            return fail(archive::storage_error(completion,
                is_last ? "cannot sync the backup's directory" : "cannot remove " + names_[removed_]));
        }
        if (is_last) {
            return finish();
        }
        ++removed_;
    }

    const std::vector<std::string> names_;
    std::size_t removed_ = 0;
};

Prune::Prune(archive::StorageHub& hub, Catalog& catalog, const PrunePlan& plan,
    std::vector<std::string> leftovers, std::int64_t now_ns)
    : hub_(hub), chain_(hub, catalog, ChainWriter::Role::kPrune), names_(std::move(leftovers)) {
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

void Prune::poll_chain() {
    chain_.poll(now_);
    const std::optional<Error> failure = chain_.is_pausing(now_) ? chain_.trouble() : chain_.error();
    if (chain_.is_idle()) {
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
