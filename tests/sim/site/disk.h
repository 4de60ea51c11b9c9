/// A machine's files, which lose what is not synced at a power cut.
/// threads: values.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "apps/fulmar/site/deploy/survey.h"

namespace fulmar::site::model {

/// What a member has in its directory.
struct Log {
    /// The leader tells a member's directories apart by this.
    int disk = 0;
    /// The index of its Order. An empty member has none.
    std::optional<std::size_t> order{};
    LogFacts facts{.has_files = true};
};

struct Node {
    File file{};
    bool is_folder = false;
    std::string owner{};  ///< the only user who may enter a folder; empty: everybody
    bool is_synced = false;
    bool is_listed = false;  ///< Its name is synced.
    bool is_damaged = false;
    std::optional<Log> log{};
};

class Disk {
  public:
    using Nodes = std::map<std::string, Node>;
    struct Range {
        Nodes::iterator first;
        Nodes::iterator last;

        [[nodiscard]] auto begin() const { return first; }
        [[nodiscard]] auto end() const { return last; }
        [[nodiscard]] bool empty() const { return first == last; }
    };

    /// Returns null if there is none.
    [[nodiscard]] Node* find(const std::string& path);
    /// Returns an empty text for a missing file.
    [[nodiscard]] std::string text_of(const std::string& path);
    [[nodiscard]] std::optional<Words> names_in(const std::string& path);
    /// Returns all that lies in a folder, at any depth.
    [[nodiscard]] Range below(const std::string& path);

    /// Makes the folders above it too.
    Node& put(const std::string& path, Node node);
    /// Adds a file that a power cut does not touch.
    Node& put_synced(const std::string& path, std::string text);
    void sync(const std::string& path);
    void rename(const std::string& from, const std::string& to);
    void erase(const std::string& path);
    /// Files that are not synced become empty. Where their names are not synced either, they may go.
    void cut_power(bool loses_names);

  private:
    Nodes nodes_;
};

}  // namespace fulmar::site::model
