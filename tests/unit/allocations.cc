#include "tests/unit/allocations.h"

#include <cstdlib>
#include <new>

std::size_t fulmar::test::allocations = 0;

[[gnu::noinline]] void* operator new(std::size_t size) {
    ++fulmar::test::allocations;
    if (void* memory = std::malloc(size)) {
        return memory;
    }
    std::abort();
}
[[gnu::noinline]] void operator delete(void* memory) noexcept {
    std::free(memory);
}
[[gnu::noinline]] void operator delete(void* memory, std::size_t) noexcept {
    std::free(memory);
}
