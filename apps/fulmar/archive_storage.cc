#include "apps/fulmar/archive_storage.h"

#include <algorithm>
#include <utility>

namespace fulmar::cli {
namespace {

class CacheDrop final : public archive::StorageTask {
  public:
    CacheDrop(archive::StorageHub& hub, std::string name) : StorageTask(hub), name_(std::move(name)) {}

  private:
    void step() override { open_from_disk(name_); }
    void on_answer(port::StorageCompletion& completion) override {
        using enum port::StorageRequest::Op;
        completion.op == kOpen&& completion.ok() ? ask({.op = kClose, .file = completion.file}) : finish();
    }

    const std::string name_;
};

}  // namespace

void ArchiveStorage::drop_cached(const std::string& name) {
    CacheDrop drop(*hub_, name);
    run(drop);
}

Waiter& ArchiveStorage::waiter() {
    thread_local Waiter waiter;
    return waiter;
}

void ArchiveStorage::idle(int completions) {
    constexpr int kQuietRoundsMax = 256;
    quiet_rounds_ = completions > 0 ? 0 : std::min(quiet_rounds_ + 1, kQuietRoundsMax);
    const bool is_waiting = hub_->under_way() > 0 || quiet_rounds_ == kQuietRoundsMax;
    waiter().idle(is_waiting ? completions : 1, waiter().now() + microseconds(50));
}

Result<ArchiveStorage> ArchiveStorage::open(const std::string& dir, Use use) {
    FULMAR_TRY(
        storage, drivers::FileStorage::create({.directory = dir, .use = use, .owner = waiter().waker()}));
    return ArchiveStorage(std::move(storage));
}

}  // namespace fulmar::cli
