#include "request_line.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <string>

#include "fulmar/sbe/encoder.h"
#include "messages.h"

namespace exchange {
namespace {

using fulmar::ErrorCode;
using fulmar::fail;

std::vector<std::string_view> words_of(std::string_view line) {
    constexpr std::string_view blanks = " \t\r";
    std::vector<std::string_view> words;
    for (std::size_t begin = line.find_first_not_of(blanks); begin != line.npos;
         begin = line.find_first_not_of(blanks)) {
        line.remove_prefix(begin);
        words.push_back(line.substr(0, line.find_first_of(blanks)));
        line.remove_prefix(words.back().size());
    }
    return words;
}

/// All of the text, or nothing.
template <class T>
std::optional<T> number(std::string_view text) {
    T value{};
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
    return error == std::errc{} && end == text.data() + text.size() ? std::optional(value) : std::nullopt;
}

/// Hundredths, of `10`, `10.1` or `10.15`.
std::optional<std::int64_t> price(std::string_view text) {
    const std::size_t point = std::min(text.find('.'), text.size());
    std::string digits(text.substr(0, point));
    std::string_view decimals = text.substr(std::min(point + 1, text.size()));
    if (digits.empty() || decimals.size() > 2 || (point < text.size() && decimals.empty())) {
        return std::nullopt;
    }
    digits.append(decimals).append(2 - decimals.size(), '0');
    const auto hundredths = number<std::uint32_t>(digits);
    return hundredths ? std::optional<std::int64_t>(*hundredths) : std::nullopt;
}

/// Milliseconds, of `5s` or `250ms`.
std::optional<std::uint32_t> lifetime(std::string_view text) {
    if (text.ends_with("ms")) {
        return number<std::uint32_t>(text.substr(0, text.size() - 2));
    }
    const auto seconds = number<std::uint16_t>(text.substr(0, text.size() - text.ends_with('s')));
    return seconds && text.ends_with('s') ? std::optional(*seconds * 1000U) : std::nullopt;
}

template <class M, class Fill>
std::vector<std::byte> encoded(Fill&& fill) {
    std::vector<std::byte> bytes(sbe::encoded_length<M>);
    sbe::Encoder<M> message(bytes);
    fill(message);
    (void)message.finish().value();  // fixed in length, so that it fits
    return bytes;
}

fulmar::Result<std::vector<std::byte>> order_of(
    const std::vector<std::string_view>& words, std::uint32_t account) {
    const auto quantity = number<std::uint32_t>(words[1]);
    if (!quantity) {
        return fail(ErrorCode::kGeneric, "'" + std::string(words[1]) + "' is not a quantity, such as 100");
    }
    const auto instrument = std::find(kInstruments.begin(), kInstruments.end(), words[2]);
    if (instrument == kInstruments.end()) {
        std::string known;
        for (const std::string_view name : kInstruments) {
            known.append(" ").append(name);
        }
        return fail(
            ErrorCode::kGeneric, "'" + std::string(words[2]) + "' is not traded here; these are:" + known);
    }
    const auto limit = price(words[3]);
    if (!limit) {
        return fail(ErrorCode::kGeneric, "'" + std::string(words[3]) + "' is not a price, such as 10.15");
    }
    const auto time = words.size() == 6 ? lifetime(words[5]) : std::optional(0U);
    if (!time) {
        return fail(
            ErrorCode::kGeneric, "'" + std::string(words[5]) + "' is not a time, such as 5s or 250ms");
    }
    return encoded<NewOrder>([&](sbe::Encoder<NewOrder>& order) {
        order.set<"price">(*limit)
            .set<"quantity">(*quantity)
            .set<"account">(account)
            .set<"lifetimeMs">(*time)
            .set<"instrument">(static_cast<std::uint16_t>(instrument - kInstruments.begin()))
            .set<"side">(words[0] == "buy" ? Side::kBuy : Side::kSell);
    });
}

}  // namespace

fulmar::Result<std::vector<std::byte>> request_of(std::string_view line, std::uint32_t account) {
    const auto words = words_of(line);
    const bool has_lifetime = words.size() == 6 && words[4] == "for";
    if ((words.size() == 4 || has_lifetime) && (words[0] == "buy" || words[0] == "sell")) {
        return order_of(words, account);
    }
    if (words.size() == 2 && words[0] == "cancel") {
        if (const auto order = number<std::uint64_t>(words[1])) {
            return encoded<CancelOrder>(
                [&](sbe::Encoder<CancelOrder>& cancel) { cancel.set<"order">(*order); });
        }
        return fail(ErrorCode::kGeneric, "'" + std::string(words[1]) + "' is not the number of an order");
    }
    return fail(ErrorCode::kGeneric,
        "write `buy 100 FULM 10.15`, `sell 100 FULM 10.15 for 5s` or `cancel 17`, with the order's number");
}

}  // namespace exchange
