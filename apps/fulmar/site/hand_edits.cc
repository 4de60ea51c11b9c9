#include "apps/fulmar/site/hand_edits.h"

#include <algorithm>
#include <fmt/format.h>

#include "config/text.h"

namespace fulmar::site {
namespace {

struct Edit {
    std::string path;
    std::string table;
    std::string key;
    Words values;
    /// The table kApplicationLogins is gone as a whole.
    bool drops_table = false;
    bool is_on_all_hosts = false;
};

bool is_of_a_member(const Edit& edit) {
    return edit.table.starts_with("member.") && edit.table.ends_with(".settings");
}

bool differs_by_host(const std::string& key) {
    return contains({"id", "port", "http", "cpu", "listen", "secure-dir", "members", "zone"},
        key.substr(0, key.find('.')));
}

/// A list of members changes with the membership, so only another address is an edit of it.
bool is_membership(const Description& site, const std::string& key, const Words& values) {
    return is_within(key, "members") &&
           (values.empty() || std::ranges::any_of(site.members, [&](const Member& member) {
               return key == fmt::format("members.{}", member.id) && values.front() == member.host.address();
           }));
}

Words with_same_change(Words list, const Words& before, const Words& after) {
    std::erase_if(
        list, [&](const std::string& item) { return contains(before, item) && !contains(after, item); });
    for (const std::string& item : after) {
        list.insert(list.end(), contains(before, item) || contains(list, item) ? 0 : 1, item);
    }
    return list;
}

Result<std::vector<Edit>> find_edits(
    const Description& site, const Rendering& rendering, const LastRendering& last, const Folder& folder) {
    std::vector<Edit> edits;
    for (const RenderedSettings& ours : rendering.settings) {
        if (ours.table.empty() || !folder.has(ours.path)) {
            continue;
        }
        FULMAR_TRY(text, folder.read(ours.path));
        FULMAR_TRY(theirs, read_settings(ours.format, text, folder.shown(ours.path)));
        const auto base = last.settings.find(ours.path);
        const bool has_base = base != last.settings.end();
        for (const std::string& key : theirs.differences(has_base ? base->second : ours.settings)) {
            const Words& described = ours.settings.list(key);
            Words values = theirs.list(key);
            if (values == described || is_membership(site, key, values)) {
                continue;
            }
            if (has_base && is_derived_list(key)) {
                values = with_same_change(described, base->second.list(key), values);
            } else if (!has_base || described != base->second.list(key)) {
                return fail(ErrorCode::kGeneric,
                    fmt::format(
                        "{} has changed in both {} and {}: give it one value in both, or remove the second file",
                        config::quoted(key), folder.shown(kDescriptionFile), folder.shown(ours.path)));
            }
            edits.push_back({ours.path, ours.table, key, std::move(values),
                is_within(key, kApplicationLogins) && !theirs.has(kApplicationLogins)});
        }
    }
    for (Edit& edit : edits) {
        const auto is_alike = [&](const Edit& other) {
            return is_of_a_member(other) && other.key == edit.key && other.values == edit.values;
        };
        edit.is_on_all_hosts = is_of_a_member(edit) && !differs_by_host(edit.key) &&
                               std::ranges::count_if(edits, is_alike) == std::ssize(site.hosts());
    }
    return edits;
}

/// Changes one table of the description, so that its rendering comes a step nearer to the edit.
void take_step(Settings& keys, const std::string& table, const Edit& edit, const Words& rendered) {
    const std::string name = table + "." + edit.key;
    const std::string without = fmt::format("{}.{}", table, kWithout);
    if (is_derived_list(edit.key)) {
        for (const std::string& item : edit.values) {
            if (!contains(rendered, item) && std::erase(keys.at(without), edit.key + "=" + item) == 0) {
                keys.at(name).push_back(item);
            }
        }
        for (const std::string& item : rendered) {
            if (!contains(edit.values, item) && std::erase(keys.at(name), item) == 0) {
                keys.at(without).push_back(edit.key + "=" + item);
            }
        }
    } else if (edit.values.empty() && !keys.list(name).empty()) {
        keys.erase(name);
    } else if (const std::string entry = edit.drops_table ? kApplicationLogins : edit.key;
               edit.values.empty()) {
        keys.at(without).insert(keys.at(without).begin(), contains(keys.list(without), entry) ? 0 : 1, entry);
    } else if (std::erase_if(keys.at(without),
                   [&](const std::string& each) { return is_within(edit.key, each); }) == 0) {
        keys.at(name) = edit.values;
    }
}

/// The page stays where it is, although its default is the machine.
Status take_machine(Settings& keys, const Edit& edit, const Description& site, const Folder& folder) {
    if (!edit.table.starts_with("member.")) {
        keys.at(edit.table + ".machines") = edit.values;
        return Done{};
    }
    if (edit.values.size() != 1) {
        return fail(ErrorCode::kGeneric,
            fmt::format("{} {}: write the host's one address for ssh into it", folder.shown(edit.path),
                edit.values.empty() ? "is empty" : "has several machines"));
    }
    keys.set(edit.table + ".ssh", edit.values.front());
    const std::string file =
        fmt::format("{}/etc/fulmar-node-{}.toml", edit.path.substr(0, edit.path.find('/')), site.name);
    const auto member = read_settings(Format::kToml, folder.text_of(file), file);
    const std::string page = host_in(member ? member->text("http") : "");
    if (!keys.has(edit.table + ".page") && page != host_of_machine(edit.values.front()) && parse_host(page)) {
        keys.set(edit.table + ".page", page);
    }
    return Done{};
}

void take_edited_secrets(const Rendering& rendering, LastRendering& last, Folder& folder) {
    std::map<std::string, std::set<std::string>> copies;
    std::map<std::string, Blob> edited;
    for (const RenderedFile& ours : rendering.files) {
        const auto base = last.hashes.find(ours.path);
        if (ours.source.empty() || base == last.hashes.end()) {
            continue;
        }
        if (const auto theirs = folder.blob(ours.path)) {
            copies[ours.source].insert(theirs->hash);
            if (theirs->hash != base->second && ours.content.hash == base->second) {
                edited[ours.source] = *theirs;
            }
        }
    }
    for (const RenderedFile& ours : rendering.files) {
        if (edited.contains(ours.source) && copies[ours.source].size() == 1) {
            folder.write(ours.source, edited[ours.source]);
            last.hashes[ours.path] = edited[ours.source].hash;
        }
    }
}

}  // namespace

Result<Description> with_hand_edits(const Description& site, LastRendering& last, Folder& folder) {
    FULMAR_TRY(first, render(site, folder));
    take_edited_secrets(first, last, folder);
    FULMAR_TRY(edits, find_edits(site, first, last, folder));
    if (edits.empty()) {
        return site;
    }
    Settings keys = keys_of(site);
    for (const Edit& edit : edits) {
        FULMAR_TRY_VOID(edit.path.ends_with("/machines") ? take_machine(keys, edit, site, folder) : Done{});
        if (edit.is_on_all_hosts && !is_derived_list(edit.key)) {
            keys.erase(edit.table + "." + edit.key);
        }
    }
    // One setting may follow from another, so each step looks at a new rendering. The first two change
    // [settings].
    constexpr int kSteps = 5;
    for (int step = 0; step < kSteps; ++step) {
        FULMAR_TRY(so_far, described_by(keys));
        FULMAR_TRY(rendering, render(so_far, folder));
        Words done_for_all;
        for (const Edit& edit : edits) {
            const Words& rendered = std::ranges::find(rendering.settings, edit.path, &RenderedSettings::path)
                                        ->settings.list(edit.key);
            const bool is_common = edit.is_on_all_hosts && step < 2;
            if (!std::ranges::is_permutation(rendered, edit.values) ||
                (rendered != edit.values && !is_derived_list(edit.key))) {
                if (!is_common || !contains(done_for_all, edit.key)) {
                    take_step(keys, is_common ? "settings" : edit.table, edit, rendered);
                }
                done_for_all.insert(done_for_all.end(), is_common ? 1 : 0, edit.key);
            }
        }
    }
    FULMAR_TRY(edited, described_by(keys));
    for (Member& member : edited.members) {
        if (member.settings.list("port").size() == 1) {
            member.port = member.settings.text("port");
            member.settings.erase("port");
        }
    }
    return edited;
}

}  // namespace fulmar::site
