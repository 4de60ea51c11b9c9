// The message, in Simple Binary Encoding. Its types are its schema, so no generator runs.
#pragma once

#include <array>
#include <cstdint>
#include <fulmar/sbe/decoder.h>
#include <fulmar/sbe/encoder.h>

namespace sbe = fulmar::sbe;

inline constexpr std::int32_t kQuoteStream = 1001;

struct QuoteSchema : sbe::Schema<"quotes", 1, 0> {};
struct Symbol : sbe::Type<"Symbol", char[8]> {};
struct Quote : sbe::Message<QuoteSchema, "Quote", 1, sbe::Field<"number", 1, std::int64_t>,
                   sbe::Field<"cents", 2, std::int64_t>, sbe::Field<"symbol", 3, Symbol>> {};

inline auto encode_quote(std::int64_t number, std::string_view symbol, std::int64_t cents) {
    std::array<std::byte, sbe::encoded_length<Quote>> bytes{};
    sbe::Encoder<Quote> quote(bytes);
    quote.set<"number">(number).set<"cents">(cents).set<"symbol">(symbol);
    return bytes;
}
