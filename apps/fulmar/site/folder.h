/// Collects changes to a folder, so that a verb that fails has changed nothing.
/// threads: one; blocks on files.  errors: kGeneric, one line with the path.
#pragma once

#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "fulmar/result.h"

namespace fulmar::site {

inline constexpr const char* kDescriptionFile = "site.toml";
/// What the last verb has rendered (hand_edits.h).
inline constexpr const char* kRenderedFile = "rendered.json";

/// Returns the SHA-256 as hexadecimal digits.
[[nodiscard]] std::string hash_of(std::string_view bytes);

/// A file's content. Copies share the bytes, since a program may be large.
struct Blob {
    std::shared_ptr<const std::string> bytes;
    std::string hash;
    bool is_program = false;

    [[nodiscard]] static Blob of(std::string content, bool is_executable = false);
};

[[nodiscard]] Result<std::string> read_regular_file(const std::filesystem::path& path);

/// Paths begin at the folder. Reading sees the changes that are not committed yet.
class Folder {
  public:
    explicit Folder(std::filesystem::path root) : root_(std::move(root)) {}
    /// This folder lies only in memory, and a copy of the object is a copy of the folder.
    Folder() : is_in_memory_(true) {}

    [[nodiscard]] const std::filesystem::path& root() const { return root_; }
    /// Returns the path as the user knows it.
    [[nodiscard]] std::string shown(const std::string& path) const { return root_ / path; }
    [[nodiscard]] bool exists() const;
    [[nodiscard]] bool has(const std::string& path) const;
    /// A file is read from the disk only once.
    [[nodiscard]] Result<Blob> blob(const std::string& path) const;
    [[nodiscard]] Result<std::string> read(const std::string& path) const;
    /// Returns an empty text for a file that cannot be read.
    [[nodiscard]] std::string text_of(const std::string& path) const {
        auto text = read(path);
        return text ? *std::move(text) : "";
    }
    /// Returns whether `fulmar init` has written it.
    [[nodiscard]] bool is_site() const { return has(kDescriptionFile) || has("host0/install"); }
    /// Returns the sorted names in a subfolder, or in the folder itself if `path` is empty.
    [[nodiscard]] std::vector<std::string> names_in(const std::string& path) const;
    /// Returns the files in a subfolder and below it, by their paths from there. A file is itself the entry
    /// with an empty path.
    [[nodiscard]] Result<std::map<std::string, Blob>> tree(const std::string& path) const;

    /// Only the owner may use what is written. The same content changes nothing.
    void write(const std::string& path, Blob content);
    void write(const std::string& path, std::string bytes, bool is_program = false) {
        write(path, Blob::of(std::move(bytes), is_program));
    }
    /// It may be a subfolder.
    void remove(const std::string& path);

    /// Writes all files under other names first, and then renames them. A new folder appears in one step.
    [[nodiscard]] Status commit();
    /// Forgets the changes that are not committed.
    void discard();

    /// Gives `use` a new folder with just these files, in or beside this one, and removes it again.
    [[nodiscard]] Status with_files(const std::map<std::string, Blob>& files,
        const std::function<Status(const std::filesystem::path&)>& use) const;

  private:
    [[nodiscard]] bool is_removed(const std::string& path) const;
    [[nodiscard]] Status move_in(const std::filesystem::path& scratch) const;

    std::filesystem::path root_;
    bool is_in_memory_ = false;
    /// The committed files that were read. In memory, these are all.
    mutable std::map<std::string, Blob> known_;
    std::map<std::string, Blob> written_;
    std::set<std::string> removed_;
};

}  // namespace fulmar::site
