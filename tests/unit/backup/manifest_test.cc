#include "backup/manifest.h"

#include <doctest/doctest.h>

#include "backup_rig.h"
#include "base/hex.h"
#include "base/prng.h"
#include "base/utc_text.h"

namespace fulmar::backup::test {
namespace {

Manifest manifest_of(Manifest::Content content) {
    Manifest manifest{9, sha256({}), kHistory, 1'800'000'000'000'000'001, std::move(content)};
    if (FileEntry* file = manifest.file()) {
        *file = {.length = 640, .hash = sha256(tick(1))};
        file->name = file_name_for(manifest.content);
    }
    return manifest;
}

std::string replaced(std::string text, std::string_view old_part, std::string_view new_part) {
    return text.replace(text.find(old_part), old_part.size(), new_part);
}

}  // namespace

TEST_CASE("SHA-256 is what sha256sum prints") {
    const std::string hex = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";
    CHECK(base::to_hex(sha256(std::as_bytes(std::span(std::string_view("abc"))))) == hex);
    CHECK(base::to_hex(parse_hash(hex).value()) == hex);
    CHECK(!parse_hash(hex.substr(1)));
    CHECK(!parse_hash("-" + hex.substr(1)));
}

TEST_CASE("times are read as they are written") {
    CHECK(base::utc_text(0) == "1970-01-01T00:00:00.000000000Z");
    CHECK(base::utc_text(1'709'251'199'000'000'001) == "2024-02-29T23:59:59.000000001Z");
    CHECK(base::utc_text(-1) == "1969-12-31T23:59:59.999999999Z");
    base::Prng draws(1);
    for (int round = 0; round < 2000; ++round) {
        const std::int64_t time_ns = draws.between(-kSecond * kSecond, 8 * kSecond * kSecond);
        REQUIRE(base::parse_utc(base::utc_text(time_ns)) == time_ns);
    }
    CHECK(base::parse_utc("1970-01-02") == 86'400 * kSecond);
    CHECK(base::parse_utc("1970-01-01 02:00:00.5+01:00") == 3600 * kSecond + kSecond / 2);
    for (const char* text : {"1970-01-01T03:00+0200", "1970-01-01 03:00:00 +0200", "1970-01-01T03:00+02",
             "1970-01-01T00:30:00,000-0030", "1970-01-01 01:00:00 UTC"}) {
        CHECK_MESSAGE(base::parse_utc(text) == 3600 * kSecond, text);
    }
    for (const char* text : {"", "2024-01-01T10:00+020", "2024-01-01T10:00+02:", "2024-01-01 10:00 CET",
             "2023-02-29", "2024-13-01", "2024-01-01T24:00", "2024-01-01T10:00:00.Z", "2300-01-01",
             "2024-01-01T10:00:00.0000000001Z", "2024-01-01x"}) {
        CHECK_MESSAGE(!base::parse_utc(text), text);
    }
}

TEST_CASE("each kind of manifest is read as it is written") {
    const sequencer::KeptSnapshot kept{
        3, 2, after_index(5), 4, UINT64_MAX, 1, UINT64_MAX - 1, 640, 1ULL << 63};
    for (const Manifest::Content& content :
        std::vector<Manifest::Content>{Piece{{}, after_index(10), after_index(20), 4, {{3, 2, 5}}},
            MemberSnapshot{{}, after_index(7), 4}, ApplicationSnapshot{{}, "a \"name\"\n", kept},
            Gap{after_index(1), after_index(2)},
            Pruning{1, 5, sha256({}), after_index(0), after_index(8), 4, 1000}}) {
        Manifest manifest = manifest_of(content);
        CHECK(decode_manifest(encode_manifest(manifest)).value() == manifest);
        manifest.cluster = ClusterFacts{-1, 100, 65536, 1408, 131072, true, "kv",
            {{kHistory, cluster::BranchCause::kRestored, 64, 5}},
            {{3, "engine", after_index(2), true, false}}, 99};
        CHECK(decode_manifest(encode_manifest(manifest)).value() == manifest);
    }
}

TEST_CASE("a manifest that is not sound is refused with the reason") {
    const std::string text = encode_manifest(manifest_of(Piece{{}, after_index(10), after_index(20), 4}));
    const auto reason = [](const std::string& wrong) { return decode_manifest(wrong).error().message; };
    CHECK(reason(text.substr(0, 100)) == "it is not a JSON object");
    CHECK(reason(std::string(100'000, '[')) == "it is not a JSON object");
    CHECK(reason(replaced(text, "\"format\": 1", "\"format\": 2")).starts_with("it has format 2"));
    CHECK(reason(replaced(text, "\"number\": 9", "\"number\": -9")) ==
          "its key \"number\" is missing or invalid");
    CHECK(reason(replaced(text, "\"log\"", "5")) == "its key \"kind\" is missing or invalid");
    CHECK(reason(replaced(text, "\"bytes\": 640", "\"bytes\": 64")) == "its values contradict each other");
    CHECK(reason(replaced(text, "\"log-", "\"../log-")) == "its values contradict each other");
}

TEST_CASE("only a manifest's exact name has a number") {
    CHECK(manifest_number("manifest-000000000012.json") == 12);
    for (const char* name :
        {"manifest-12.json", "manifest-000000000000.json", "manifest-000000000012.json.new", "manifest-"}) {
        CHECK(!manifest_number(name));
    }
}

}  // namespace fulmar::backup::test
