/// The file `tenants` of a member's secure-dir, which says where each tenant may write (lib/decisions/0138).
/// A line has the first part of a tenant's name, and then its applications, or `*` for all. A tenant without
/// a line reaches none. Without the file, each reaches all.
/// threads: the member's. Another one reads the file every second, so that a disk that hangs delays no request.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <thread>

#include "fulmar/result.h"

namespace fulmar::drivers {

class TenantsFile {
  public:
    /// If the file vanishes later, or cannot be read, the former one stays in force, and `warn` hears
    /// of an error once.
    /// errors: kGeneric, one line, if it is there and cannot be read, or if everybody can change it.
    [[nodiscard]] Status watch(const std::string& secure_dir, std::function<void(const std::string&)> warn);
    /// Takes a changed file.
    void poll() {
        if (has_fresh_.load(std::memory_order_relaxed)) [[unlikely]] {
            take_fresh();
        }
    }
    /// `tenant` is the whole name of its driver.
    [[nodiscard]] bool reaches(std::string_view tenant, std::string_view application) const;

  private:
    using Lines = std::map<std::string, std::set<std::string, std::less<>>, std::less<>>;

    void read(const std::string& secure_dir);
    void take_fresh();

    std::function<void(const std::string&)> warn_;
    std::optional<Lines> lines_;
    std::optional<std::string> seen_;  // the last text or error; only the reading thread uses it
    std::mutex mutex_;                 // guards fresh_
    std::optional<Result<std::string>> fresh_;
    std::atomic<bool> has_fresh_{false};  // relaxed: a hint, which saves the lock
    std::jthread thread_;
};

}  // namespace fulmar::drivers
