#include "pmd_glue/card_defaults.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <rte_version.h>
#include <strings.h>

namespace fulmar::pmd_glue {
namespace {

struct CardDefault {
    std::string argument;  ///< empty: the card has none
    std::string key;       ///< a part of each of the user's arguments that overrides it
};

/// Intel's other drivers refuse ice's argument.  source: ice_devids.h in 26.03
constexpr std::array kIceDevices{0x0DBD, 0x0DCD, 0x1248, 0x1249, 0x124A, 0x124C, 0x124D, 0x124E, 0x124F,
    0x1261, 0x1262, 0x1263, 0x1265, 0x1266, 0x1267, 0x12D1, 0x12D2, 0x12D3, 0x12D5, 0x12D8, 0x12DA, 0x12DC,
    0x12DD, 0x12DE, 0x151D, 0x1591, 0x1592, 0x1593, 0x1599, 0x159A, 0x159B, 0x1888, 0x188A, 0x188B, 0x188C,
    0x188D, 0x188E, 0x1890, 0x1891, 0x1892, 0x1893, 0x1894, 0x1897, 0x1898, 0x1899, 0x189A, 0x579C, 0x579D,
    0x579E, 0x579F};

int read_id(const std::filesystem::path& path) {
    int id = 0;
    std::ifstream(path) >> std::hex >> id;
    return id;
}

CardDefault default_of(const std::filesystem::path& device) {
    std::error_code error;
    if (read_symlink(device / "driver", error).filename() == "mlx5_core") {
        return {"txqs_min_inline=0", "txqs_min_inline"};  // source: txq_set_params
    }
    const int vendor = read_id(device / "vendor");
    const int id = read_id(device / "device");
    if (vendor == 0x8086 && std::ranges::count(kIceDevices, id) > 0) {
        return {"rx_low_latency=1", "rx_low_latency"};
    }
    if (vendor == 0x1D0F && (id == 0xEC20 || id == 0xEC21)) {  // source: pci_id_ena_map, ena_parse_devargs
        return {RTE_VERSION >= RTE_VERSION_NUM(24, 11, 0, 0) ? "llq_policy=3" : "large_llq_hdr=1", "llq"};
    }
    return {};
}

/// The word that holds the first `-a` for the address, or null. DPDK takes an address without its domain too.
std::string* first_allowing(std::vector<std::string>& words, const std::string& address) {
    for (std::size_t i = 1; i < words.size(); ++i) {
        const std::string& word = words[i];
        const bool is_value = words[i - 1] == "-a" || words[i - 1] == "--allow";
        const std::size_t at = word.starts_with("--allow=") ? 8 : word.starts_with("-a") ? 2 : 0;
        const std::string name = word.substr(at, word.find(',') - at);
        if ((is_value || at != 0) && (::strcasecmp(name.c_str(), address.c_str()) == 0 ||
                                         ::strcasecmp(("0000:" + name).c_str(), address.c_str()) == 0)) {
            return &words[i];
        }
    }
    return nullptr;
}

}  // namespace

std::string add_card_defaults(
    std::vector<std::string>& eal_args, const std::vector<std::string>& cards, const std::string& root) {
    std::string added;
    for (const std::string& card : cards) {
        const std::string address = card.substr(0, card.find(','));
        const auto [argument, key] = default_of(root + "/sys/bus/pci/devices/" + address);
        std::string* const word = first_allowing(eal_args, address);
        if (!argument.empty() && word != nullptr && word->find(key) == std::string::npos) {
            *word += (word->ends_with(',') ? "" : ",") + argument;
            added += "; " + address + " gets " + argument;
        }
    }
    return added;
}

}  // namespace fulmar::pmd_glue
