#include "apps/fulmar/site/executable.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <sstream>
#include <unistd.h>

#include "apps/fulmar/site/description.h"
#include "drivers/sequencer_runtime/tool_process.h"

namespace fulmar::site {
namespace {

/// A zip file is read from its end, so anything may precede it.
std::string_view launcher_of(const std::string& path) {
    if (path.ends_with(".jar")) {
        return "#!/usr/bin/env -S java -jar\n";
    }
    return path.ends_with(".pyz") ? "#!/usr/bin/env python3\n" : "";
}

std::string_view advice_for(const std::string& path) {
    if (path.ends_with(".jar")) {
        return "it must call Fulmar.follow() in its Main-Class, and contain all the classes that it needs";
    }
    if (path.ends_with(".py") || path.ends_with(".pyz")) {
        return "it must call fulmar.follow(), and if it reads or imports files beside it, add them by --with, or pack them with `python3 -m zipapp`";
    }
    return "give a program that runs on this machine, calls follow_checked(), and gets its data files by --with";
}

bool identify(std::vector<std::string> command, Executable& executable) {
    command.emplace_back("--identify");
    std::string printed;
    if (const auto process = drivers::ToolProcess::start(std::move(command))) {
        for (auto part = (*process)->read(); !part.empty(); part = (*process)->read()) {
            printed.append(reinterpret_cast<const char*>(part.data()), part.size());
        }
    }
    std::istringstream lines(printed);  // The application may print too.
    for (std::string line; std::getline(lines, line);) {
        auto said = nlohmann::json::parse(line, nullptr, false);
        if (said.is_object() && said["application"].is_string() && said["version"].is_number_unsigned()) {
            executable.application = said["application"].get<std::string>();
            executable.version = said["version"].get<std::uint32_t>();
            return true;
        }
    }
    return false;
}

}  // namespace

Result<Files> read_data_files(const std::vector<std::string>& paths, const Folder& site) {
    Files all;
    for (const std::string& given : paths) {
        std::error_code unknown;
        const auto whole = std::filesystem::absolute(given, unknown).lexically_normal();
        const auto path = whole.has_filename() ? whole : whole.parent_path();
        const std::string name = path.filename();
        const std::string real = std::filesystem::weakly_canonical(path, unknown) / "";
        const std::string root =
            std::filesystem::weakly_canonical(std::filesystem::absolute(site.root(), unknown), unknown) / "";
        FULMAR_TRY(files, Folder(path.parent_path()).tree(name));
        const auto is_of_a_site = [](const auto& file) {
            return ("/" + file.first).ends_with("/admin.login");
        };
        if ((real.starts_with(root) && !real.starts_with(root + "builds/")) ||
            std::ranges::any_of(files, is_of_a_site)) {
            return fail(ErrorCode::kGeneric,
                given +
                    " has or is a part of a site's folder, and every user of a host may read a build: give --with only the application's own files");
        }
        if (files.empty()) {
            return fail(ErrorCode::kGeneric,
                given + " is missing or empty: give --with a file, or a folder with files");
        }
        for (auto& [below, content] : files) {
            if (!all.emplace(below.empty() ? name : name + "/" + below, std::move(content)).second) {
                return fail(ErrorCode::kGeneric,
                    "two data files are called " + name + ": give their folders to --with instead");
            }
        }
    }
    return all;
}

Result<Executable> read_executable(
    const std::string& path, const Files& data, const Folder& site, bool is_quiet) {
    FULMAR_TRY(bytes, read_regular_file(path));
    if (bytes.starts_with("\xEF\xBB\xBF#!") ||
        (bytes.starts_with("#!") && bytes.substr(0, bytes.find('\n')).ends_with('\r'))) {
        return fail(ErrorCode::kGeneric,
            path + " has a byte-order mark or CRLF, so Linux cannot run it: save it as plain UTF-8 with LF");
    }
    const Blob program =
        Blob::of((bytes.starts_with("#!") ? "" : std::string(launcher_of(path))) + bytes, true);
    const bool is_binary = !program.bytes->starts_with("#!");
    if (is_binary && path.ends_with(".py")) {
        return fail(ErrorCode::kGeneric,
            path + " does not name its interpreter: make `#!/usr/bin/env python3` its first line");
    }
    if (is_binary && ::access(path.c_str(), X_OK) != 0) {
        return fail(
            ErrorCode::kGeneric, path + " is not executable: give the application's program, script or jar");
    }
    Executable executable{data};
    Files trial = data;
    trial[".build"] = program;
    std::error_code unknown;
    const std::string command = is_binary ? std::filesystem::absolute(path, unknown).string() : "./.build";
    FULMAR_TRY_VOID(site.with_files(trial, [&](const std::filesystem::path& folder) -> Status {
        if (identify({"sh", "-c", std::string(R"(cd "$0" && exec "$@")") + (is_quiet ? " 2>/dev/null" : ""),
                         folder, command},
                executable)) {
            return Done{};
        }
        return fail(
            ErrorCode::kGeneric, path + " does not answer --identify: " + std::string(advice_for(path)));
    }));
    executable.files[data.empty() ? "" : Build{executable.application, executable.version}.name()] = program;
    return executable;
}

}  // namespace fulmar::site
