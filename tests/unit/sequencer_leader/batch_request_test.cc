// A BatchRequest has the bytes that the releases send, so that writers and members of any build work
// together.
#include <array>
#include <string>

#include <doctest/doctest.h>

#include "sequencer/order/batch.h"
#include "sequencer/order/group_copies.h"

namespace fulmar::sequencer {
namespace {

using RequestHeader = std::array<std::byte, kBatchHeader>;

constexpr std::int64_t kRequestSession = 0x2827'2625'2423'2221;
constexpr CopySums kRequestSums{true, 0x0807'0605'0403'0200, 0x1413'1211, 0x1817'1615};

template <class M>
void fill_shared_fields(sbe::Encoder<M>& header) {
    header.template set<"sequence">(0x3837'3635'3433'3231U)
        .template set<"cause">(0x4847'4645'4443'4241U)
        .template set<"source">(0x5251)
        .template set<"count">(0x6261)
        .template set<"epoch">(0x7473'7271U);
    REQUIRE(header.finish());
}

RequestHeader request_header(const CopySums& sums) {
    RequestHeader bytes{};
    sbe::Encoder<BatchRequest> request(bytes);
    sums.write(request);
    request.set<"clusterSessionId">(kRequestSession);
    fill_shared_fields(request);
    return bytes;
}

/// The releases send a Batch whose term, index and time carry other values.
RequestHeader released_header(std::int64_t term, std::uint64_t index) {
    RequestHeader bytes{};
    sbe::Encoder<Batch> batch(bytes);
    batch.set<"leadershipTerm">(term).set<"index">(index).set<"time">(kRequestSession);
    fill_shared_fields(batch);
    return bytes;
}

std::string header_in_hex(const RequestHeader& bytes) {
    constexpr std::string_view kDigits = "0123456789abcdef";
    std::string text;
    for (const std::byte each : bytes) {
        text += kDigits[std::to_integer<std::size_t>(each) / 16];
        text += kDigits[std::to_integer<std::size_t>(each) % 16];
    }
    return text;
}

}  // namespace

TEST_CASE("batch request: a replica's has the bytes that the releases send") {
    const RequestHeader released = released_header(0x0807'0605'0403'0201, 0x1817'1615'1413'1211);
    CHECK(header_in_hex(request_header(kRequestSums)) == header_in_hex(released));
    CHECK(header_in_hex(released) ==
          "30000100c31b0100"  // block length 48, template 1, schema 7107, version 1
          "0102030405060708"
          "1112131415161718"
          "2122232425262728"
          "3132333435363738"
          "4142434445464748"
          "5152616271727374");

    const auto request = sbe::Decoder<BatchRequest>::decode(released);
    REQUIRE(request);
    CHECK(request->get<"clusterSessionId">() == kRequestSession);
    const CopySums sums = CopySums::read(*request);
    CHECK(sums.is_present);
    CHECK(sums.compared == kRequestSums.compared);
    CHECK(sums.before == kRequestSums.before);
    CHECK(sums.after == kRequestSums.after);
}

TEST_CASE("batch request: a gateway's has no checksums") {
    const RequestHeader released = released_header(0, 0);
    CHECK(header_in_hex(request_header({})) == header_in_hex(released));
    const auto request = sbe::Decoder<BatchRequest>::decode(released);
    REQUIRE(request);
    CHECK_FALSE(CopySums::read(*request).is_present);
}

}  // namespace fulmar::sequencer
