// fulmar new: a folder with an application, a gateway, their test and a build file.
#include <algorithm>
#include <array>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <memory>
#include <nlohmann/json.hpp>

#include "apps/fulmar/embedded.h"
#include "apps/fulmar/start/verbs.h"
#include "config/text.h"
#include "drivers/cluster_file/cluster_file.h"

namespace fulmar::cli {

namespace {

/// They are in apps/examples/bank.
constexpr std::array kProjectFiles{
    "bank.h", "bank.cc", "teller.cc", "bank_test.cc", "Makefile", ".gitignore"};
/// The build file uses these for something else.
constexpr std::array kTakenNames{"all", "check", "clean", "teller", "makefile", "gnumakefile"};

/// Turns `order-book` into `OrderBook`.
std::string class_name(std::string_view name) {
    std::string out;
    bool begins_word = true;
    for (const char letter : config::to_lower(name)) {
        const bool is_gap = letter == '-' || letter == '_';
        out += is_gap ? "" : begins_word ? config::to_upper({&letter, 1}) : std::string(1, letter);
        begins_word = is_gap;
    }
    return out;
}

/// The example is called `bank`, and its class `Bank`.
std::string renamed(std::string_view text, const std::string& name) {
    constexpr std::size_t kLength = std::string_view("bank").size();
    std::string out;
    while (!text.empty()) {
        const bool is_name = text.starts_with("bank");
        const bool is_class = text.starts_with("Bank");
        out += is_name ? name : is_class ? class_name(name) : std::string(1, text.front());
        text.remove_prefix(is_name || is_class ? kLength : 1);
    }
    return out;
}

Result<std::vector<std::string>> write_project(const std::string& name) {
    std::error_code error;
    if (!std::filesystem::create_directory(name, error)) {
        const bool exists = !error || error == std::errc::file_exists;
        return fail(ErrorCode::kGeneric,
            exists ? fmt::format("{} exists already, and nothing is overwritten: choose another name", name)
                   : fmt::format("the folder {} cannot be made: {}", name, error.message()));
    }
    std::vector<std::string> written;
    for (const char* file : kProjectFiles) {
        const std::string path = name + "/" + renamed(file, name);
        if (!(std::ofstream(path) << renamed(embedded(file), name) << std::flush)) {
            std::filesystem::remove_all(name, error);
            return fail(ErrorCode::kGeneric, path + " cannot be written: make room on the disk");
        }
        written.push_back(path);
    }
    return written;
}

int run_new(const std::string& name, bool is_json) {
    if (const Status valid = drivers::check_name("an application's name", name); !valid) {
        return report("new", valid.error(), kExitUsage);
    }
    if (std::ranges::find(kTakenNames, config::to_lower(name)) != kTakenNames.end()) {
        return report("new",
            {ErrorCode::kGeneric,
                "the new project's build file needs the name '" + name + "': choose another one"},
            kExitUsage);
    }
    const auto files = write_project(name);
    if (!files) {
        return report("new", files.error());
    }
    if (is_json) {
        print_json({{"pass", true}, {"folder", name}, {"files", *files}});
    } else {
        fmt::print(
            "{0}/ has an application ({0}.h), a gateway (teller.cc) and a test (make check). Next:\n"
            "    cd {0}\n    make\n    fulmar dev -- ./{0}\n",
            name);
    }
    return kExitPass;
}

}  // namespace

Run add_new(CLI::App& app) {
    auto* verb = app.add_subcommand(
        "new", "make a folder with an application, a gateway, their test and a build file");
    auto name = std::make_shared<std::string>();
    verb->add_option("NAME", *name, "the name of the application and of its folder")->required();
    const auto* json = verb->add_flag("--json")->description("one JSON object");
    verb->footer("The application keeps accounts, and is there to be changed. Nothing is overwritten.");
    return [name, json] { return run_new(*name, json->count() > 0); };
}

}  // namespace fulmar::cli
