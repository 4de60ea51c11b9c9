#include "apps/fulmar/start/program.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <unistd.h>

#include "apps/fulmar/start/child.h"
#include "config/text.h"

namespace fulmar::cli {

namespace {

/// Each file is looked at several times a second.
constexpr std::size_t kWatchedMax = 500;
constexpr std::array kPythonValueOptions{"-W", "-X", "--check-hash-based-pycs"};
constexpr std::array kJavaClassPathOptions{"-cp", "-classpath", "--class-path", "-p", "--module-path"};
constexpr std::array kJavaValueOptions{"--add-exports", "--add-modules", "--add-opens", "--add-reads",
    "--enable-native-access", "--limit-modules", "--patch-module", "--source", "--upgrade-module-path"};

bool is_among(const std::string& word, const auto& words) {
    return std::ranges::find(words, word) != words.end();
}

bool is_present(const std::string& path) {
    std::error_code unknown;
    return std::filesystem::exists(path, unknown);
}

/// Leaves out hidden folders.
void add_files_below(const std::filesystem::path& folder, std::string_view extension, bool goes_deeper,
    std::vector<std::string>& files) {
    std::error_code failed;
    std::filesystem::recursive_directory_iterator entry(
        folder, std::filesystem::directory_options::skip_permission_denied, failed);
    for (; !failed && entry != end(entry) && files.size() < kWatchedMax; entry.increment(failed)) {
        const std::filesystem::path& path = entry->path();
        if (!goes_deeper || path.filename().string().starts_with('.')) {
            entry.disable_recursion_pending();
        }
        if (path.extension() == extension) {
            files.push_back(path.lexically_normal());
        }
    }
}

Status name_file(const std::string& file, Program& program) {
    if (!is_present(file)) {
        return fail(ErrorCode::kGeneric,
            config::quoted(file) + " is not there: " +
                (file.ends_with(".jar") ? "build it first" : "go to its folder, or give its path"));
    }
    program.name = file;
    program.files.push_back(file);
    if (file.ends_with(".py")) {
        const std::filesystem::path script = std::filesystem::path(file).lexically_normal();
        add_files_below(
            script.has_parent_path() ? script.parent_path() : ".", ".py", false, program.neighbours);
        std::erase(program.neighbours, script.string());
    }
    return Done{};
}

Status describe_python(Program& program) {
    const std::vector<std::string>& words = program.words;
    for (std::size_t at = 1; at < words.size() && words[at] != "-c"; ++at) {
        if (words[at] == "-m" && at + 1 < words.size()) {
            program.name = words[at + 1];
            const std::string top = program.name.substr(0, program.name.find('.'));
            add_files_below(top, ".py", true, program.files);
            return is_present(top + ".py") ? name_file(top + ".py", program) : Done{};
        }
        if (!words[at].starts_with('-')) {
            return name_file(words[at], program);
        }
        at += is_among(words[at], kPythonValueOptions) ? 1U : 0U;
    }
    return Done{};
}

void add_class_path(const std::string& path, std::vector<std::string>& files) {
    std::istringstream entries(path);
    for (std::string entry; std::getline(entries, entry, ':');) {
        if (entry.ends_with(".jar")) {
            files.push_back(entry);
        } else if (entry.ends_with('*')) {
            add_files_below(entry.substr(0, entry.size() - 1) + ".", ".jar", false, files);
        } else {
            add_files_below(entry, ".class", true, files);
        }
    }
}

Status describe_java(Program& program) {
    const std::vector<std::string>& words = program.words;
    std::string class_path;
    for (std::size_t at = 1; at < words.size(); ++at) {
        const std::string& word = words[at];
        if (is_among(word, kJavaClassPathOptions) && at + 1 < words.size()) {
            class_path += words[++at] + ":";
        } else if (is_among(word, kJavaValueOptions)) {
            ++at;
        } else if (!word.starts_with('-') && (word.ends_with(".jar") || word.ends_with(".java"))) {
            return name_file(word, program);
        } else if (!word.starts_with('-') && !word.starts_with('@')) {
            program.name = word;
            add_class_path(class_path.empty() ? "." : class_path, program.files);
            break;
        }
    }
    return Done{};
}

bool names_its_interpreter(const std::string& file) {
    std::string line;
    return ::access(file.c_str(), X_OK) == 0 && std::getline(std::ifstream(file), line) &&
           line.starts_with("#!");
}

}  // namespace

Result<Program> program_of(std::vector<std::string> words) {
    const std::string first = words.front();
    const bool is_script = first.ends_with(".py") || first.ends_with(".pyz");
    const bool is_here = first.find('/') != std::string::npos || !find_program(first);
    if (is_here && (is_script || first.ends_with(".jar"))) {
        if (names_its_interpreter(first)) {
            Program program{.words = std::move(words), .name = first};
            program.words.front() = first.find('/') == std::string::npos ? "./" + first : first;
            FULMAR_TRY_VOID(name_file(first, program));
            return program;
        }
        const auto launcher =
            is_script ? std::vector<std::string>{"python3"} : std::vector<std::string>{"java", "-jar"};
        words.insert(words.begin(), launcher.begin(), launcher.end());
    }
    FULMAR_TRY(path, find_program(words.front()));
    words.front() = path;
    Program program{.words = std::move(words), .name = path};
    const std::string binary = std::filesystem::path(path).filename();
    if (binary == "java") {
        FULMAR_TRY_VOID(describe_java(program));
    } else if (binary.starts_with("python") &&
               binary.find_first_not_of("0123456789.", 6) == std::string::npos) {
        FULMAR_TRY_VOID(describe_python(program));
    } else {
        program.files.push_back(path);
    }
    return program;
}

}  // namespace fulmar::cli
