#include "drivers/sequencer_runtime/build_identity.h"

#include <array>
#include <cstring>
#include <link.h>
#include <span>
#include <sys/stat.h>

#include "base/digest.h"

namespace fulmar::drivers {
namespace {

std::span<const std::byte> build_id_among(std::span<const std::byte> notes) {
    const auto padded = [](std::size_t length) { return (length + 3) & ~std::size_t{3}; };
    for (Elf64_Nhdr note{}; notes.size() >= sizeof note;) {
        std::memcpy(&note, notes.data(), sizeof note);
        const std::size_t begin = sizeof note + padded(note.n_namesz);
        if (begin + padded(note.n_descsz) > notes.size()) {
            break;
        }
        if (note.n_type == NT_GNU_BUILD_ID) {
            return notes.subspan(begin, note.n_descsz);
        }
        notes = notes.subspan(begin + padded(note.n_descsz));
    }
    return {};
}

std::uint64_t identity_of(const dl_phdr_info& object) {
    for (const auto& segment : std::span(object.dlpi_phdr, object.dlpi_phnum)) {
        // NOLINTNEXTLINE(performance-no-int-to-ptr): the loader gives addresses as numbers
        const auto* bytes = reinterpret_cast<const std::byte*>(object.dlpi_addr + segment.p_vaddr);
        if (const auto id = build_id_among({bytes, segment.p_type == PT_NOTE ? segment.p_memsz : 0});
            !id.empty()) {
            return base::digest(id);
        }
    }
    struct stat file {};
    (void)::stat(*object.dlpi_name == '\0' ? "/proc/self/exe" : object.dlpi_name, &file);
    return base::digest(std::as_bytes(std::span(&file.st_mtim, 1)), static_cast<std::uint64_t>(file.st_size));
}

}  // namespace

std::string build_identity() {
    std::array<std::uint64_t, 2> sums{};  // The order in which libraries are loaded does not count.
    ::dl_iterate_phdr(
        [](dl_phdr_info* object, std::size_t, void* to) {
            static_cast<std::uint64_t*>(to)[*object->dlpi_name == '\0' ? 0 : 1] += identity_of(*object);
            return 0;
        },
        sums.data());
    return std::to_string(sums[0]) + " on " + std::to_string(sums[1]);
}

}  // namespace fulmar::drivers
