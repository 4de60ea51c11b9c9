#include "tests/unit/allocations.h"

#include <algorithm>
#include <cstdlib>
#include <new>

std::size_t fulmar::test::allocations = 0;

namespace {

void* allocate_counted(std::size_t size, std::align_val_t alignment = {}) {
    ++fulmar::test::allocations;
    void* memory = nullptr;
    if (::posix_memalign(
            &memory, std::max(static_cast<std::size_t>(alignment), alignof(std::max_align_t)), size) != 0) {
        std::abort();
    }
    return memory;
}

}  // namespace

// The standard library's other forms call the plain and the aligned one. A sanitizer's do not, so each form
// is replaced.
[[gnu::noinline]] void* operator new(std::size_t size) {
    return allocate_counted(size);
}
[[gnu::noinline]] void* operator new(std::size_t size, std::align_val_t alignment) {
    return allocate_counted(size, alignment);
}
[[gnu::noinline]] void* operator new(std::size_t size, const std::nothrow_t&) noexcept {
    return allocate_counted(size);
}
[[gnu::noinline]] void* operator new(
    std::size_t size, std::align_val_t alignment, const std::nothrow_t&) noexcept {
    return allocate_counted(size, alignment);
}
[[gnu::noinline]] void* operator new[](std::size_t size) {
    return allocate_counted(size);
}
[[gnu::noinline]] void* operator new[](std::size_t size, std::align_val_t alignment) {
    return allocate_counted(size, alignment);
}
[[gnu::noinline]] void* operator new[](std::size_t size, const std::nothrow_t&) noexcept {
    return allocate_counted(size);
}
[[gnu::noinline]] void* operator new[](
    std::size_t size, std::align_val_t alignment, const std::nothrow_t&) noexcept {
    return allocate_counted(size, alignment);
}

[[gnu::noinline]] void operator delete(void* memory) noexcept {
    std::free(memory);
}
[[gnu::noinline]] void operator delete(void* memory, std::size_t) noexcept {
    std::free(memory);
}
[[gnu::noinline]] void operator delete(void* memory, std::align_val_t) noexcept {
    std::free(memory);
}
[[gnu::noinline]] void operator delete(void* memory, std::size_t, std::align_val_t) noexcept {
    std::free(memory);
}
[[gnu::noinline]] void operator delete[](void* memory) noexcept {
    std::free(memory);
}
[[gnu::noinline]] void operator delete[](void* memory, std::size_t) noexcept {
    std::free(memory);
}
[[gnu::noinline]] void operator delete[](void* memory, std::align_val_t) noexcept {
    std::free(memory);
}
[[gnu::noinline]] void operator delete[](void* memory, std::size_t, std::align_val_t) noexcept {
    std::free(memory);
}
