/// Feeds each file of a corpus directory to the fuzz target of the same name; the regression test of inputs
/// that were once worth keeping. Exit: 0 all passed, 2 no corpus; a failing target aborts.
#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <vector>

#include "fuzz.h"

namespace {

/// In an allocation of exactly its size, so that the address sanitizer guards its end.
std::vector<std::uint8_t> read_file(const std::filesystem::path& path) {
    std::ifstream file(path, std::ios::binary);
    const std::vector<char> content{std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
    return {content.begin(), content.end()};
}

}  // namespace

int main(int argc, char** argv) {
    if (argc != 2 || !std::filesystem::is_directory(argv[1])) {
        std::fputs("fuzz replay: no corpus; give the directory that holds it\n", stderr);
        return 2;
    }
    const auto target = fulmar::fuzz::targets.find(std::filesystem::canonical(argv[1]).filename().string());
    if (target == fulmar::fuzz::targets.end()) {
        std::fprintf(stderr, "fuzz replay: %s has no target; name the directory after one\n", argv[1]);
        return 2;
    }
    std::vector<std::filesystem::path> paths;
    for (const auto& entry : std::filesystem::directory_iterator(argv[1])) {
        paths.push_back(entry.path());
    }
    if (paths.empty()) {
        std::fprintf(stderr, "fuzz replay: %s is empty; a corpus without inputs proves nothing\n", argv[1]);
        return 2;
    }
    std::sort(paths.begin(), paths.end());
    for (const auto& path : paths) {
        std::printf("%s\n", path.filename().c_str());
        std::fflush(stdout);  // the last line names the input that broke the target
        const auto input = read_file(path);
        target->second(input.data(), input.size());
    }
    target->second(nullptr, 0);
    std::printf("%zu inputs\n", paths.size() + 1);
    return 0;
}
