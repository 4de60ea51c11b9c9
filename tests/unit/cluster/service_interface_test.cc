// The service interface as objects that were compiled earlier know it: by the places of its virtual
// functions.
#include <array>
#include <cstdint>
#include <cstring>

#include <doctest/doctest.h>

#include "fulmar/cluster_service.h"

namespace cluster_tests {

using namespace fulmar;

namespace {

/// Of a virtual function in its class's table, as the Itanium C++ ABI has it; the destructor takes two
/// places.
template <class Function>
std::size_t place_of(Function function) {
    std::array<std::uintptr_t, 2> words{};
    static_assert(sizeof words == sizeof function);
    std::memcpy(words.data(), &function, sizeof function);
    return words[0] / sizeof(void*);
}

// The first function of a class derived from each stands behind all that the class has.
struct NextService : ClusterService {
    virtual void next() = 0;
};
struct NextContext : ClusterServiceContext {
    virtual void next() = 0;
};
struct NextWriter : SnapshotWriter {
    virtual void next() = 0;
};
struct NextAnswer : QueryAnswer {
    virtual void next() = 0;
};

}  // namespace

TEST_CASE("service interface: version 1 has these functions in these places, and no others") {
    CHECK(place_of(&ClusterService::on_message) == 2);
    CHECK(place_of(&ClusterService::on_timer) == 3);
    CHECK(place_of(&ClusterService::on_session_open) == 4);
    CHECK(place_of(&ClusterService::on_session_close) == 5);
    CHECK(place_of(&ClusterService::on_role) == 6);
    CHECK(place_of(&ClusterService::query) == 7);
    CHECK(place_of(&ClusterService::take_snapshot) == 8);
    CHECK(place_of(&ClusterService::load_snapshot) == 9);
    CHECK(place_of(&NextService::next) == 10);

    CHECK(place_of(&ClusterServiceContext::time_ns) == 0);
    CHECK(place_of(&ClusterServiceContext::reply) == 1);
    CHECK(place_of(&ClusterServiceContext::send) == 2);
    CHECK(place_of(&ClusterServiceContext::close_session) == 3);
    CHECK(place_of(&ClusterServiceContext::schedule_timer) == 4);
    CHECK(place_of(&ClusterServiceContext::cancel_timer) == 5);
    CHECK(place_of(&NextContext::next) == 6);

    CHECK(place_of<void (SnapshotWriter::*)(std::span<const std::byte>)>(&SnapshotWriter::write) == 0);
    CHECK(place_of(&NextWriter::next) == 1);
    CHECK(place_of(&QueryAnswer::write) == 0);
    CHECK(place_of(&NextAnswer::next) == 1);
    CHECK(kClusterServiceVersion == 1);
}

}  // namespace cluster_tests
