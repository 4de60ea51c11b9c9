/// Collects changes to a folder, so that a verb that fails has changed nothing.
/// threads: one; blocks on files.  errors: kGeneric, one line with the path.
#pragma once

#include <filesystem>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "fulmar/result.h"

namespace fulmar::site {

[[nodiscard]] Result<std::string> read_regular_file(const std::filesystem::path& path);

/// Paths begin at the folder. Reading sees the changes that are not committed yet.
class Folder {
  public:
    explicit Folder(std::filesystem::path root) : root_(std::move(root)) {}

    [[nodiscard]] bool exists() const;
    [[nodiscard]] bool has(const std::string& path) const;
    [[nodiscard]] Result<std::string> read(const std::string& path) const;
    /// Returns an empty text for a file that cannot be read.
    [[nodiscard]] std::string text_of(const std::string& path) const {
        auto text = read(path);
        return text ? *std::move(text) : "";
    }
    /// Returns whether `fulmar init` has written it.
    [[nodiscard]] bool is_site() const { return has("host0/install"); }
    /// Returns the sorted names in a subfolder, or in the folder itself if `path` is empty.
    [[nodiscard]] std::vector<std::string> names_in(const std::string& path) const;

    /// Only the owner may use what is written.
    void write(const std::string& path, std::string bytes, bool is_program = false);
    /// Replaces a file with what `edit` makes of it, unless that is the same.
    [[nodiscard]] Status change(
        const std::string& path, const std::function<Result<std::string>(const std::string&)>& edit);
    /// It may be a subfolder.
    void remove(const std::string& path) { removed_.push_back(path); }

    /// Writes all files under other names first, and then renames them.
    [[nodiscard]] Status commit() const;
    /// Makes the folder with all its files in one step.  errors: also if something has its name.
    [[nodiscard]] Status create() const;

    /// Gives `use` a program that is alone in a new folder, in or beside this one, and removes it again.
    [[nodiscard]] Status with_program(const std::string& name, std::string_view bytes,
        const std::function<Status(const std::filesystem::path&)>& use) const;

  private:
    struct File {
        std::string bytes;
        bool is_program = false;
    };

    [[nodiscard]] bool is_removed(const std::string& path) const;
    [[nodiscard]] Status write_below(const std::filesystem::path& top) const;

    std::filesystem::path root_;
    std::map<std::string, File> written_;
    std::vector<std::string> removed_;
};

}  // namespace fulmar::site
