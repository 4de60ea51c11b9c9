// fulmar new: a folder with an application, a gateway, their test and a build file, with two ends of a
// stream, or with a feed handler.
#include <algorithm>
#include <array>
#include <cctype>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <memory>
#include <nlohmann/json.hpp>
#include <span>

#include "apps/fulmar/embedded.h"
#include "apps/fulmar/start/verbs.h"
#include "config/text.h"
#include "drivers/cluster_file/cluster_file.h"

namespace fulmar::cli {

namespace {

struct Language {
    std::string_view name;
    std::string_view example;  ///< its folder in apps/examples
    /// In both of these, the example's names are replaced as in its files.
    std::string_view contents;
    std::string_view next;
};

constexpr std::array kLanguages{
    Language{"cpp", "bank", "an application (bank.h), a gateway (teller.cc) and a test (make check)",
        "    make\n    fulmar dev -- ./bank\n"},
    Language{"python", "bank-python",
        "an application (bank.py), a gateway (teller.py) and a test (python3 -m unittest)",
        "    fulmar dev -- python3 bank.py\n"},
    Language{"java", "bank-java",
        "an application (Bank.java), a gateway (Teller.java) and a test (java -cp bank.jar BankTest)",
        "    sh build.sh\n    fulmar dev -- java -jar bank.jar\n"},
    Language{"rust", "bank-rust",
        "an application (src/main.rs), a gateway (src/bin/teller.rs) and a test (cargo test)",
        "    cargo build\n    fulmar dev -- target/debug/bank\n"},
};
constexpr std::array kStreamLanguages{
    Language{"cpp", "stream", "a publisher, a subscriber, their message (quote.h) and a test (make check)",
        "    make\n    ./subscriber &\n    ./publisher\n"},
    Language{"python", "stream-python",
        "a publisher, a subscriber, their message (quote.xml) and a test (make check)",
        "    python3 subscriber.py &\n    python3 publisher.py\n"},
    Language{"java", "stream-java",
        "a publisher, a subscriber, their message (Quote.java) and a test (java -cp quotes.jar StreamTest)",
        "    sh build.sh\n    java -cp quotes.jar Subscriber &\n    java -cp quotes.jar Publisher\n"},
    Language{"rust", "stream-rust",
        "a publisher, a subscriber, their message (src/lib.rs) and a test (cargo test)",
        "    cargo build\n    target/debug/subscriber &\n    target/debug/publisher\n"},
};
constexpr std::array kFeedLanguages{
    Language{"cpp", "feed", "a feed handler, an exchange, their protocol (mold.h) and a test (make check)",
        "    make\n    fulmard &\n    fulmar sub &\n    ./handler &\n    ./exchange\n"},
};
/// The Makefile uses these for something else.
constexpr std::array kMakeNames{"all", "check", "clean", "makefile", "gnumakefile"};
/// Cargo refuses a program with one of these names, or confuses it with the crate.
constexpr std::array kCargoNames{"build", "deps", "examples", "incremental", "fulmar"};
/// How the Rust examples name the crate.
constexpr std::string_view kCrateInExamples = R"("../../../drivers/bindings/rust")";

/// Returns the folder of the Rust crate as a TOML string. It is in this program's installation or checkout.
Result<std::string> find_crate() {
    std::error_code unknown;
    const std::filesystem::path program = std::filesystem::read_symlink("/proc/self/exe", unknown);
    for (std::filesystem::path above = program; above.has_relative_path();) {
        above = above.parent_path();
        for (const char* place : {"share/fulmar/rust", "drivers/bindings/rust"}) {
            if (std::filesystem::exists(above / place / "Cargo.toml", unknown)) {
                return nlohmann::json((above / place).string())
                    .dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
            }
        }
    }
    return fail(ErrorCode::kGeneric,
        fmt::format(
            "a Rust project needs Fulmar's crate, and the installation of {} has no share/fulmar/rust: "
            "install Fulmar's tarball, or run `meson install`",
            program.string()));
}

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

/// The names that replace the example's.
struct ProjectNames {
    std::string application;  ///< of "bank" with its quotes
    std::string file;         ///< of any other `bank`
    std::string type;         ///< of `Bank`
    std::string crate{kCrateInExamples};

    [[nodiscard]] std::string applied_to(std::string_view text) const {
        const std::array<std::pair<std::string_view, std::string>, 4> changes{{{kCrateInExamples, crate},
            {"\"bank\"", '"' + application + '"'}, {"bank", file}, {"Bank", type}}};
        std::string out;
        while (!text.empty()) {
            const auto* change =
                std::ranges::find_if(changes, [&](const auto& each) { return text.starts_with(each.first); });
            out += change == changes.end() ? text.substr(0, 1) : change->second;
            text.remove_prefix(change == changes.end() ? 1 : change->first.size());
        }
        return out;
    }
};

bool example_has_word(const Language& language, std::string_view word) {
    const auto is_letter = [](char each) {
        return std::isalnum(static_cast<unsigned char>(each)) != 0 || each == '_';
    };
    for (const EmbeddedFile& file : embedded_files()) {
        const std::string text = file.folder == language.example ? fmt::format(" {} ", file.text) : "";
        for (std::size_t at = text.find(word); at != std::string::npos; at = text.find(word, at + 1)) {
            if (!is_letter(text[at - 1]) && !is_letter(text[at + word.size()])) {
                return true;
            }
        }
    }
    return false;
}

/// A class or a module gets a suffix if it would hide another one.
ProjectNames names_for(const std::string& name, const Language& language) {
    ProjectNames names{name, name, class_name(name)};
    const bool is_python = language.name == "python";
    if (is_python) {
        names.file = config::to_lower(name);
        std::ranges::replace(names.file, '-', '_');
        names.file += names.file == "fulmar" || is_taken_in_python(names.file) ? "_app" : "";
    }
    if (language.name == "rust") {
        names.file = config::to_lower(name);
        names.file += std::ranges::count(kCargoNames, names.file) > 0 ? "-app" : "";
        names.type += names.type == "Self" ? "App" : "";
    }
    if (language.name != "cpp" && names.type != "Bank" &&
        (example_has_word(language, names.type) || (is_python && is_taken_in_python(names.type)))) {
        names.type += "App";
    }
    return names;
}

Result<std::vector<std::string>> write_project(const ProjectNames& names, const Language& language) {
    const std::string& name = names.application;
    std::error_code error;
    if (!std::filesystem::create_directory(name, error)) {
        const bool exists = !error || error == std::errc::file_exists;
        return fail(ErrorCode::kGeneric,
            exists ? fmt::format("{} exists already, and nothing is overwritten: choose another name", name)
                   : fmt::format("the folder {} cannot be made: {}", name, error.message()));
    }
    std::vector<std::string> written;
    for (const EmbeddedFile& file : embedded_files()) {
        if (file.folder != language.example) {
            continue;
        }
        const std::string path = name + "/" + names.applied_to(file.name);
        std::filesystem::create_directories(std::filesystem::path(path).parent_path(), error);
        if (!(std::ofstream(path) << names.applied_to(file.text) << std::flush)) {
            std::filesystem::remove_all(name, error);
            return fail(ErrorCode::kGeneric, path + " cannot be written: make room on the disk");
        }
        if (file.text.starts_with("#!")) {
            // The new folder has the bits that the user's umask allows.
            std::filesystem::permissions(path,
                std::filesystem::status(name, error).permissions() & std::filesystem::perms::all, error);
        }
        written.push_back(path);
    }
    return written;
}

Status check_project_name(const std::string& name, const Language& language) {
    FULMAR_TRY_VOID(drivers::check_name("an application's name", name));
    const std::string lower = config::to_lower(name);
    if (lower == "teller" || (language.name == "cpp" && std::ranges::count(kMakeNames, lower) > 0)) {
        return fail(
            ErrorCode::kGeneric, fmt::format("the new project's {} needs the name '{}': choose another one",
                                     lower == "teller" ? "gateway" : "build file", name));
    }
    return Done{};
}

int run_new(
    const std::string& name, std::string_view language_name, std::span<const Language> kinds, bool is_json) {
    const auto found = std::ranges::find(kinds, language_name, &Language::name);
    if (found == kinds.end()) {
        return report("new", {ErrorCode::kGeneric, "this example exists only in C++: leave --language out"},
            kExitUsage);
    }
    const Language& language = *found;
    const bool is_application = kinds.data() == kLanguages.data();
    if (const Status valid = is_application ? check_project_name(name, language)
                                            : drivers::check_name("a project's name", name);
        !valid) {
        return report("new", valid.error(), kExitUsage);
    }
    ProjectNames names = names_for(name, language);
    if (language.name == "rust") {
        const auto crate = find_crate();
        if (!crate) {
            return report("new", crate.error());
        }
        names.crate = *crate;
    }
    const auto files = write_project(names, language);
    if (!files) {
        return report("new", files.error());
    }
    if (is_json) {
        print_json({{"pass", true}, {"folder", name}, {"files", *files}});
    } else {
        fmt::print("{0}/ has {1}. Next:\n    cd {0}\n{2}", name, names.applied_to(language.contents),
            names.applied_to(language.next));
    }
    return kExitPass;
}

}  // namespace

Run add_new(CLI::App& app) {
    auto* verb = app.add_subcommand(
        "new", "make a folder with an application, a gateway, their test and a build file");
    auto name = std::make_shared<std::string>();
    verb->add_option("NAME", *name, "the name of the application and of its folder")->required();
    std::vector<std::string> languages;
    std::ranges::transform(kLanguages, std::back_inserter(languages),
        [](const Language& each) { return std::string(each.name); });
    auto language = std::make_shared<std::string>(languages.front());
    verb->add_option("--language", *language, "the language of its files")
        ->transform(CLI::IsMember(languages, CLI::ignore_case))
        ->capture_default_str();
    auto* stream = verb->add_flag("--stream")
                       ->description("a publisher and a subscriber instead, which need no sequencer");
    const auto* feed =
        verb->add_flag("--feed")
            ->description("a handler of a MoldUDP64 feed instead, and a program that plays its exchange")
            ->excludes(stream);
    const auto* json = verb->add_flag("--json")->description("one JSON object");
    verb->footer("The application keeps accounts, and is there to be changed. Nothing is overwritten.");
    return [name, language, stream, feed, json] {
        using Kinds = std::span<const Language>;
        const Kinds kinds = feed->count() > 0     ? Kinds(kFeedLanguages)
                            : stream->count() > 0 ? Kinds(kStreamLanguages)
                                                  : Kinds(kLanguages);
        return run_new(*name, *language, kinds, json->count() > 0);
    };
}

}  // namespace fulmar::cli
