// Writes a rendering into the folder, and remembers it for the next verb.
#include <algorithm>
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "apps/fulmar/site/forms.h"
#include "apps/fulmar/site/hand_edits.h"
#include "config/text.h"

namespace fulmar::site {
namespace {

std::string text_of_record(const LastRendering& rendering) {
    nlohmann::json files = nlohmann::json::object();
    for (const auto& [path, hash] : rendering.hashes) {
        files[path] = hash;
    }
    for (const auto& [path, settings] : rendering.settings) {
        files[path] = nlohmann::json::object();
        for (const auto& [name, values] : settings) {
            files[path][name] = values;
        }
    }
    return files.dump(1, ' ', false, nlohmann::json::error_handler_t::replace) + "\n";
}

/// The two lines at the top of a released file give way to today's.
std::string with_head(const std::string& text, const std::string& head) {
    if (!text.starts_with(kReleasedHead) || head.empty()) {
        return text;
    }
    std::string rest = text.substr(std::min(text.find('\n'), text.size() - 1) + 1);
    if (rest.starts_with("# Change the copy") || rest.starts_with("# A change in")) {
        rest.erase(0, rest.find('\n') + 1);
    }
    return head + rest;
}

Status write_settings(const RenderedSettings& ours, const LastRendering& last, Folder& folder) {
    const std::string text = folder.has(ours.path) ? folder.text_of(ours.path) : ours.head + ours.form;
    FULMAR_TRY(theirs, read_settings(ours.format, text, folder.shown(ours.path)));
    Settings wanted = ours.settings;
    const auto found = last.settings.find(ours.path);
    const Settings& base = found != last.settings.end() ? found->second : ours.settings;
    for (const std::string& key :
        ours.table.empty() && folder.has(ours.path) ? theirs.differences(base) : Words()) {
        if (ours.settings.list(key) != base.list(key) && ours.settings.list(key) != theirs.list(key)) {
            return fail(ErrorCode::kGeneric,
                fmt::format(
                    "{} was edited in {}, and now has to change: remove that file, which is then written again",
                    config::quoted(key), folder.shown(ours.path)));
        }
        wanted.at(key) = theirs.list(key);
        if (!theirs.has(key)) {
            wanted.erase(key);
        }
    }
    folder.write(ours.path, with_settings(ours.format, with_head(text, ours.head), wanted));
    return Done{};
}

Status write_file(const RenderedFile& ours, const LastRendering& last, Folder& folder) {
    const auto theirs = folder.blob(ours.path);
    const auto found = last.hashes.find(ours.path);
    const std::string& base = found != last.hashes.end() ? found->second : ours.content.hash;
    if (!theirs || !ours.may_be_edited || theirs->hash == base || theirs->hash == ours.content.hash) {
        folder.write(ours.path, ours.content);
    } else if (ours.content.hash != base) {
        return fail(ErrorCode::kGeneric,
            fmt::format(
                "{} was edited, and now has to change: move it away, repeat the command, and edit the new one",
                folder.shown(ours.path)));
    }
    return Done{};
}

/// Returns the file, or the highest folder below `programs` or `units` in which nothing else stays.
std::string to_remove_for(std::string path, const LastRendering& next) {
    while (std::ranges::count(path, '/') > 2 && path.find("/etc/") != path.find('/')) {
        const std::string folder = path.substr(0, path.rfind('/') + 1);
        if (const auto below = next.hashes.lower_bound(folder);
            below != next.hashes.end() && below->first.starts_with(folder)) {
            break;
        }
        path.resize(folder.size() - 1);
    }
    return path;
}

}  // namespace

Result<LastRendering> LastRendering::read(const Folder& folder) {
    LastRendering last;
    if (!folder.has(kRenderedFile)) {
        return last;
    }
    const auto files = nlohmann::json::parse(folder.text_of(kRenderedFile), nullptr, false);
    bool is_sound = files.is_object();
    for (auto file = files.begin(); is_sound && file != files.end(); ++file) {
        // These paths are removed when they are no longer rendered.
        is_sound = !file.key().starts_with('/') &&
                   ("/" + file.key() + "/").find("/../") == std::string::npos &&
                   (file->is_string() || file->is_object());
        if (file->is_string()) {
            last.hashes[file.key()] = file->get<std::string>();
            continue;
        }
        Settings& settings = last.settings[file.key()];
        for (auto entry = file->begin(); is_sound && entry != file->end(); ++entry) {
            is_sound = entry->is_array() &&
                       std::ranges::all_of(*entry, [](const auto& each) { return each.is_string(); });
            settings.at(entry.key()) = is_sound ? entry->get<Words>() : Words();
        }
    }
    if (!is_sound) {
        return fail(ErrorCode::kGeneric,
            folder.shown(kRenderedFile) + " is damaged: remove it, and it is written again");
    }
    return last;
}

LastRendering LastRendering::of(const Rendering& rendering) {
    LastRendering record;
    for (const RenderedSettings& file : rendering.settings) {
        record.settings[file.path] = file.settings;
    }
    for (const RenderedFile& file : rendering.files) {
        record.hashes[file.path] = file.content.hash;
    }
    return record;
}

Status write_rendering(const Rendering& next, const LastRendering& last, Folder& folder) {
    const LastRendering record = LastRendering::of(next);
    for (const auto& [path, hash] : last.hashes) {
        if (!record.hashes.contains(path)) {
            folder.remove(to_remove_for(path, record));
        }
    }
    for (const auto& [path, settings] : last.settings) {
        if (!record.settings.contains(path)) {
            folder.remove(path);
        }
    }
    for (const RenderedSettings& file : next.settings) {
        FULMAR_TRY_VOID(write_settings(file, last, folder));
    }
    for (const RenderedFile& file : next.files) {
        FULMAR_TRY_VOID(write_file(file, last, folder));
    }
    folder.write(kRenderedFile, text_of_record(record));
    return Done{};
}

}  // namespace fulmar::site
