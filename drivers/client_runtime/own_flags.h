/// Takes a library's flags out of the command line of a program that parses the rest itself.
/// threads: one.
#pragma once

#include <algorithm>
#include <cstdio>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/printable.h"
#include "fulmar/result.h"

namespace fulmar::drivers {

struct OwnFlag {
    std::string_view name;
    std::optional<std::string>* value;
};

/// Returns the other words, which all those after `--` are. It warns of an unknown `--fulmar-` flag.
/// errors: a flag has no value, or `--help` is the only word. The error is `help` then.
[[nodiscard]] inline Result<std::vector<std::string>> take_own_flags(
    int argc, char** argv, std::span<const OwnFlag> flags, std::string_view help) {
    std::vector<std::string> others;
    for (int at = 1; at < argc; ++at) {
        const std::string_view word = argv[at];
        const std::string_view name = word.substr(0, word.find('='));
        const auto flag = std::ranges::find(flags, name, &OwnFlag::name);
        if (word == "--") {
            others.insert(others.end(), argv + at + 1, argv + argc);
            break;
        }
        if (word == "--help" && argc == 2) {
            return fail(ErrorCode::kGeneric, std::string(help));
        }
        if (flag == flags.end()) {
            if (name.starts_with("--fulmar-")) {
                (void)std::fprintf(stderr,
                    "fulmar: %s is ignored, since Fulmar has no such flag: try --fulmar-port, --fulmar-cpu or "
                    "--fulmar-idle\n",
                    base::printable(name).c_str());
            }
            others.emplace_back(word);
        } else if (name != word) {
            *flag->value = word.substr(name.size() + 1);
        } else if (++at < argc) {
            *flag->value = argv[at];
        } else {
            return fail(ErrorCode::kGeneric, std::string(name) + " has no value: give one after it");
        }
    }
    return others;
}

}  // namespace fulmar::drivers
