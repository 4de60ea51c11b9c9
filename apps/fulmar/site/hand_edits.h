/// Compares a site's subfolders with what the last verb has rendered, so that no edit of them is lost.
/// threads: one.  errors: kGeneric, one line. Nothing changes before Folder::commit.
#pragma once

#include <map>
#include <string>

#include "apps/fulmar/site/rendering.h"

namespace fulmar::site {

/// The content of kRenderedFile, by path.
struct LastRendering {
    std::map<std::string, Settings> settings;
    std::map<std::string, std::string> hashes;

    /// It is empty if the file is missing.
    [[nodiscard]] static Result<LastRendering> read(const Folder& folder);
    [[nodiscard]] static LastRendering of(const Rendering& rendering);
};

/// Returns the description with the settings and machines that were edited in the subfolders. A secret that
/// was edited alike in all its copies is changed itself, and `last` then has those copies.
/// errors: a key has changed in both places.
[[nodiscard]] Result<Description> with_hand_edits(
    const Description& site, LastRendering& last, Folder& folder);

/// Writes the files, removes those that are no longer rendered, and keeps the remaining edits.
/// errors: an edited file would have to change.
[[nodiscard]] Status write_rendering(const Rendering& next, const LastRendering& last, Folder& folder);

}  // namespace fulmar::site
