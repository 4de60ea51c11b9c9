#include "perf/e2e/operator_tool.h"

#include <cstdlib>
#include <filesystem>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <iterator>
#include <memory>
#include <nlohmann/json.hpp>
#include <sstream>
#include <unistd.h>
#include <utility>

#include "config/advice.h"
#include "drivers/sequencer_runtime/tool_process.h"

namespace fulmar::perf {
namespace {

using Json = nlohmann::ordered_json;
using Child = Result<std::unique_ptr<drivers::ToolProcess>>;

/// Ctrl-C must not end the tool while it retires a name.
Child start_child(std::vector<std::string> words) {
    return drivers::ToolProcess::start(std::move(words), {}, true);
}

/// Waits for the child's end, and returns those of its lines that are JSON objects.
std::vector<Json> objects_of(const Child& child) {
    constexpr std::size_t kOutputMax = std::size_t{16} << 20;
    std::string text;
    for (std::span<const std::byte> bytes;
         child && text.size() < kOutputMax && !(bytes = (*child)->read()).empty();) {
        text.append(reinterpret_cast<const char*>(bytes.data()), bytes.size());
    }
    std::vector<Json> objects;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
        if (Json object = Json::parse(line, nullptr, false); object.is_object()) {
            objects.push_back(std::move(object));
        }
    }
    return objects;
}

/// Returns null for what is not there, since another release of the tool may print other keys.
Json field_at(const Json& object, const char* key) {
    return object.contains(key) ? object[key] : Json();
}

std::string text_at(const Json& object, const char* key) {
    const Json value = field_at(object, key);
    return value.is_string() ? value.get<std::string>() : "";
}

/// As for a site's `deploy`, SSH names another command.
std::vector<std::string> ssh_words() {
    const char* named = std::getenv("SSH");  // NOLINT(concurrency-mt-unsafe): nothing changes the environment
    std::istringstream words(
        named != nullptr && *named != 0 ? named : "ssh -q -o BatchMode=yes -o ConnectTimeout=3");
    return {std::istream_iterator<std::string>(words), {}};
}

}  // namespace

OperatorTool::OperatorTool(const std::string& program, std::string cluster_file)
    : tool_("fulmar"), cluster_file_(std::move(cluster_file)) {
    std::error_code unknown;
    for (const auto& own :
        {std::filesystem::read_symlink("/proc/self/exe", unknown), std::filesystem::path(program)}) {
        if (const auto beside = own.parent_path() / "fulmar";
            own.has_parent_path() && ::access(beside.c_str(), X_OK) == 0) {
            tool_ = beside;
        }
    }
}

Result<OperatorTool::Names> OperatorTool::names() const {
    const Child child = start_child({tool_, "sequencer", "status", "--json", "--cluster", cluster_file_});
    if (!child) {
        return fail(
            ErrorCode::kGeneric, "the `fulmar` tool cannot be run: put it beside this program, or into PATH");
    }
    const std::vector<Json> said = objects_of(child);
    if (said.empty() || !said.back().contains("sources")) {
        return fail(
            ErrorCode::kGeneric, "the cluster's status is needed first: correct what the line above says");
    }
    Names names;
    for (const Json& source : field_at(said.back(), "sources")) {
        const bool is_application = text_at(source, "role") == "application";
        (is_application ? names.applications : names.gateways).insert(text_at(source, "name"));
        if (is_application ? field_at(source, "live") > 0 : field_at(source, "gone") == false) {
            names.running.insert(text_at(source, "name"));
        }
    }
    for (const Json& registered : field_at(field_at(said.back(), "retention"), "applications")) {
        names.applications.insert(text_at(registered, "name"));
    }
    return names;
}

std::string OperatorTool::durability() const {
    const auto said =
        objects_of(start_child({tool_, "cluster", "status", "--json", "--cluster", cluster_file_}));
    const std::string word = said.empty() ? "" : text_at(said.back(), "durability");
    return word.empty() ? "unknown" : word;
}

Status OperatorTool::retire(const std::vector<std::string>& wanted) const {
    const Result<Names> known = names();
    std::vector<std::string> left;
    for (const std::string& name : wanted) {
        if (known && !known->applications.contains(name) && !known->gateways.contains(name)) {
            continue;
        }
        const Child child = known ? start_child({tool_, "sequencer", "retire", name, "--give-up", "--json",
                                        "--cluster", cluster_file_})
                                  : Unexpected{known.error()};
        (void)objects_of(child);
        if (!child || !(*child)->has_succeeded()) {
            left.push_back("fulmar sequencer retire " + name + " --give-up");
        }
    }
    if (!left.empty()) {
        return fail(ErrorCode::kGeneric,
            fmt::format(
                "the measurement's names are not retired, which needs a running cluster and an admin's login in "
                "--admin: have an operator run `{}`",
                fmt::join(left, "; ")));
    }
    return Done{};
}

Json OperatorTool::ask_doctors(const std::string& own_driver, const std::vector<std::string>& machines,
    const std::string& their_driver) const {
    std::vector<std::pair<std::string, Child>> asked;
    std::vector<std::string> own{tool_, "doctor", "--json"};
    if (!own_driver.empty()) {
        own.insert(own.end(), {"--dir", own_driver});
    }
    asked.emplace_back("this machine", start_child(own));
    for (const std::string& machine : machines) {
        std::vector<std::string> words = ssh_words();
        words.insert(words.begin(), {"timeout", "20"});
        // The member's driver is open only to its user and to root.
        const std::string doctor = "fulmar doctor --json --dir " + config::shell_word(their_driver);
        words.insert(words.end(),
            {machine, fmt::format("if sudo -n true 2>/dev/null; then sudo -n {0}; else {0}; fi", doctor)});
        asked.emplace_back(machine, start_child(words));
    }
    Json all = Json::array();
    for (const auto& [machine, child] : asked) {
        Json findings = Json::array();
        for (const Json& line : objects_of(child)) {
            if (line.contains("check")) {
                findings.push_back({{"verdict", text_at(line, "verdict")}, {"check", text_at(line, "check")},
                    {"text", text_at(line, "text")}});
            }
        }
        all.push_back({{"machine", machine}, {"has_answered", !findings.empty()}, {"findings", findings}});
    }
    return all;
}

}  // namespace fulmar::perf
