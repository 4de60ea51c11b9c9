#include "pmd_glue/packed_drivers.h"

#include <algorithm>
#include <cstdlib>
#include <dlfcn.h>
#include <filesystem>
#include <fstream>
#include <map>
#include <rte_version.h>
#include <sstream>

namespace fulmar::pmd_glue {
namespace {

std::filesystem::path eal_library() {
    Dl_info eal{};
    // This text lies in librte_eal, whereas a function's address may lie in the program.
    return ::dladdr(::rte_version(), &eal) != 0 && eal.dli_fname != nullptr ? eal.dli_fname : "/";
}

/// The loader's reason for each file, which is empty if the file is loaded.
const std::map<std::string, std::string>& packed_drivers() {
    static const auto outcomes = [] {
        std::map<std::string, std::string> loaded;
        std::ifstream list(eal_library() += ".drivers");
        const auto load = [](const std::string& name) {
            return ::dlopen(eal_library().replace_filename(name).c_str(), RTLD_NOW) != nullptr;
        };
        for (std::string line; std::getline(list, line);) {
            std::string name;
            std::string spare;  // a library of rdma-core, for a machine whose own is missing or too old
            std::istringstream(line) >> name >> spare;
            const bool is_loaded = load(name) || (!spare.empty() && load(spare) && load(name));
            // NOLINTNEXTLINE(concurrency-mt-unsafe): glibc has one text for each thread
            loaded[name] = is_loaded ? "" : ::dlerror();
        }
        return loaded;
    }();
    return outcomes;
}

bool is_file_of(std::string_view driver, const std::string& file) {
    return file.starts_with("librte_" + std::string(driver) + ".so");
}

}  // namespace

void load_packed_drivers() {
    (void)packed_drivers();
}

void use_packed_xdp_programs() {
    if (!packed_drivers().empty()) {
        // NOLINTNEXTLINE(concurrency-mt-unsafe): libxdp offers no other way
        (void)::setenv("LIBXDP_OBJECT_PATH", eal_library().replace_filename("bpf").c_str(), 0);
    }
}

bool has_driver_file(std::string_view driver) {
    if (!packed_drivers().empty()) {
        return std::ranges::any_of(packed_drivers(),
            [driver](const auto& each) { return is_file_of(driver, each.first) && each.second.empty(); });
    }
    std::error_code unknown;
    const std::filesystem::directory_iterator files(RTE_EAL_PMD_PATH, unknown);
    return std::any_of(begin(files), end(files),
        [driver](const auto& file) { return is_file_of(driver, file.path().filename()); });
}

std::string why_not_loaded(std::string_view driver) {
    const auto found = std::ranges::find_if(
        packed_drivers(), [driver](const auto& each) { return is_file_of(driver, each.first); });
    return found != packed_drivers().end() ? found->second : "";
}

}  // namespace fulmar::pmd_glue
