/// This machine's files. Machine has the same functions, and describes them.
/// threads: one; blocks.  errors: kGeneric, one line with the path.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <tuple>

#include "apps/fulmar/site/deploy/step.h"

namespace fulmar::site::local {

/// A deploy looks at each build after each step, so this remembers the hashes of unchanged files.
class FileReader {
  public:
    [[nodiscard]] std::optional<File> look_at(const std::string& path);

  private:
    /// The device, the inode, the size, and the times of the last changes of content and status.
    using Version = std::tuple<std::uint64_t, std::uint64_t, std::int64_t, std::int64_t, std::int64_t>;

    std::map<Version, std::string> hashes_;
};

[[nodiscard]] Status locked(const std::string& cluster, const std::function<Status()>& work);
[[nodiscard]] std::optional<Words> names_in(const std::string& path);
[[nodiscard]] std::string read(const std::string& path);
[[nodiscard]] Status write(const std::string& path, const std::string& bytes, const Access& access);
[[nodiscard]] Status write_like(const std::string& path, const std::string& bytes, const std::string& model);
[[nodiscard]] Status make_private_folder(const std::string& path);
[[nodiscard]] Status write_piece(const std::string& folder, const Piece& piece);
[[nodiscard]] Status give(const std::string& folder, const std::string& user);
[[nodiscard]] Status sync(const std::string& path);
[[nodiscard]] Status replace(const std::string& from, const std::string& to);
[[nodiscard]] Status remove(const std::string& path);

}  // namespace fulmar::site::local
