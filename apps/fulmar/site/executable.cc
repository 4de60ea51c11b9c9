#include "apps/fulmar/site/executable.h"

#include <nlohmann/json.hpp>
#include <sstream>
#include <unistd.h>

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
        return "it must call fulmar.follow(), and if it imports files beside it, pack them with `python3 -m zipapp`";
    }
    return "give a program that runs on this machine, and calls follow_checked()";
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

Result<Executable> read_executable(const std::string& path, const Folder& site) {
    FULMAR_TRY(bytes, read_regular_file(path));
    Executable executable{(bytes.starts_with("#!") ? "" : std::string(launcher_of(path))) + bytes};
    const auto ask = [&](std::vector<std::string> command) -> Status {
        if (identify(std::move(command), executable)) {
            return Done{};
        }
        return fail(
            ErrorCode::kGeneric, path + " does not answer --identify: " + std::string(advice_for(path)));
    };
    if (executable.bytes.starts_with("#!")) {
        FULMAR_TRY_VOID(site.with_program("build", executable.bytes, [&](const std::filesystem::path& copy) {
            return ask({"env", "-C", copy.parent_path(), "./build"});
        }));
    } else if (path.ends_with(".py")) {
        return fail(ErrorCode::kGeneric,
            path + " does not name its interpreter: make `#!/usr/bin/env python3` its first line");
    } else if (::access(path.c_str(), X_OK) != 0) {
        return fail(
            ErrorCode::kGeneric, path + " is not executable: give the application's program, script or jar");
    } else {
        std::error_code unknown;
        FULMAR_TRY_VOID(ask({std::filesystem::absolute(path, unknown)}));
    }
    return executable;
}

}  // namespace fulmar::site
