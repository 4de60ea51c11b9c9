// Tests which member serves when security settings differ, and which passes a feed accepts.
#include "cluster_member/health/strictness.h"

#include <vector>

#include <doctest/doctest.h>

#include "cluster_member/requests/feed_passes.h"

using namespace fulmar;
using cluster::Strictness;

namespace {

constexpr int kUnheard = -1;

/// Returns the members that may serve. The fourth rank is a learner's.
std::vector<int> servers_among(const std::vector<int>& ranks) {
    raft::Membership members;
    Strictness strictness;
    for (int id = 0; id < std::ssize(ranks); ++id) {
        members.members.push_back({.id = id, .is_voter = id < 3});
        if (const int rank = ranks[static_cast<std::size_t>(id)]; rank != kUnheard) {
            strictness.note(id, Strictness::Setting::kDurability, rank);
        }
    }
    std::vector<int> servers;
    for (int id = 0; id < std::ssize(ranks); ++id) {
        if (ranks[static_cast<std::size_t>(id)] != kUnheard && !strictness.lack_of(id, members)) {
            servers.push_back(id);
        }
    }
    return servers;
}

std::vector<config::CredentialLine> lines_of(std::string_view text) {
    return config::parse_credential_lines(text).value();
}

}  // namespace

TEST_CASE("strictness: a lax member serves only with a quorum, or if it has heard of no stricter voter") {
    CHECK(servers_among({1, 0, 0}) == std::vector{0, 1, 2});
    CHECK(servers_among({1, 1, 0}) == std::vector{0, 1});
    CHECK(servers_among({kUnheard, 1, 0}) == std::vector{1});
    CHECK(servers_among({0, 2, 1}) == std::vector{1});
    CHECK(servers_among({0, kUnheard, kUnheard, 1}) == std::vector{0, 3});
    CHECK(servers_among({1, 1, 1, 0}) == std::vector{0, 1, 2});
}

TEST_CASE("feed passes: a changed secret keeps only its readers, and a removed login keeps none") {
    // printf 'feed ann:one' | sha256sum
    constexpr std::int64_t kOld = 0x44d9e9f34358c65;
    cluster::FeedPasses passes;
    passes.take(lines_of("ann one\nbob two three\n"));
    CHECK(passes.admits(kOld, false));
    CHECK(passes.admits(cluster::feed_pass("bob:two", "bob:three"), false));
    CHECK_FALSE(passes.admits(cluster::feed_pass("bob:two", ""), true));
    CHECK_FALSE(passes.admits(0, true));

    passes.take(lines_of("ann new\n"));
    CHECK(passes.admits(kOld, true));
    CHECK_FALSE(passes.admits(kOld, false));
    passes.take(lines_of("bob two\n"));
    CHECK_FALSE(passes.admits(kOld, true));
}
