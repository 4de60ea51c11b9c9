/// The file `tenants` of a member's secure-dir, which says where each tenant may write (lib/decisions/0138).
/// A line has the first part of a tenant's name, and then its applications, or `*` for all. A tenant without
/// a line reaches none. Without the file, each reaches all.
/// threads: any. A thread reads the file again every second, so that a disk that hangs delays no request.
#pragma once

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
    /// If the file vanishes later, or cannot be read, the former one stays in force.
    /// errors: kGeneric, one line, if it is there and cannot be read, or if everybody can change it.
    [[nodiscard]] Status watch(const std::string& secure_dir);
    /// `tenant` is the whole name of its driver.
    [[nodiscard]] bool reaches(std::string_view tenant, std::string_view application) const;

  private:
    using Lines = std::map<std::string, std::set<std::string, std::less<>>, std::less<>>;

    [[nodiscard]] Status read(const std::string& secure_dir);

    mutable std::mutex mutex_;  // guards lines_
    std::optional<Lines> lines_;
    std::jthread thread_;
};

}  // namespace fulmar::drivers
