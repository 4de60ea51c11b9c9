// The tests of hot paths expect no allocation, so they would also pass if none were counted.
#include "tests/unit/allocations.h"

#include <cstddef>
#include <cstdint>
#include <new>

#include <doctest/doctest.h>

namespace {

struct alignas(4096) OverAligned {
    char byte;
};

}  // namespace

TEST_CASE_TEMPLATE("allocations: each form of new counts once", Object, char, OverAligned) {
    const std::size_t before = fulmar::test::allocations;
    // They are volatile, because the compiler may leave out an allocation that nothing uses.
    Object* volatile const objects[] = {new Object, new (std::nothrow) Object};
    Object* volatile const arrays[] = {new Object[3], new (std::nothrow) Object[3]};
    const std::size_t counted = fulmar::test::allocations - before;
    CHECK(counted == 4);
    for (Object* object : objects) {
        CHECK(reinterpret_cast<std::uintptr_t>(object) % alignof(Object) == 0);
        delete object;
    }
    for (Object* array : arrays) {
        CHECK(reinterpret_cast<std::uintptr_t>(array) % alignof(Object) == 0);
        delete[] array;
    }
}
