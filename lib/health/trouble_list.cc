#include "health/trouble_list.h"

#include <algorithm>
#include <functional>
#include <iterator>

#include "fulmar/sbe/decoder.h"
#include "fulmar/sbe/description.h"
#include "fulmar/sbe/encoder.h"

namespace fulmar::health {

struct TroubleSchema : sbe::Schema<"fulmar.health", 7177, 1, sbe::Description<"A member's troubles.">> {};
struct TroubleList : sbe::Message<TroubleSchema, "TroubleList", 1,
                         sbe::Group<"troubles", 1,
                             sbe::Group<"figures", 2, sbe::Data<"name", 3, sbe::VarUtf8>,
                                 sbe::Data<"value", 4, sbe::VarUtf8>>,
                             sbe::Data<"kind", 5, sbe::VarUtf8>, sbe::Data<"subject", 6, sbe::VarUtf8>>> {};
/// A TroubleList with the cause follows it.  units: ns
struct CauseHead : sbe::Message<TroubleSchema, "CauseHead", 2, sbe::Field<"age", 1, std::int64_t>,
                       sbe::Field<"stops", 2, std::uint8_t>> {};

namespace {

/// It errs on the long side.
std::size_t length_of(const Trouble& trouble) {
    constexpr std::size_t kHeadersMax = 16;
    std::size_t length = kHeadersMax + row_of(trouble.kind).name.size() + trouble.subject.size();
    for (const auto& [name, value] : trouble.figures) {
        length += kHeadersMax + name.size() + value.size();
    }
    return length;
}

}  // namespace

std::vector<std::byte> encode_troubles(const Troubles& troubles, std::size_t room) {
    Troubles told = troubles;
    std::ranges::stable_sort(told, std::greater(), &Trouble::severity);
    std::size_t length = sbe::encoded_length<TroubleList>;
    bool are_notices = true;
    const auto left_out = std::erase_if(told, [&](const Trouble& each) {
        const bool fits = length + length_of(each) <= room;
        length += fits ? length_of(each) : 0;
        are_notices = are_notices && (fits || each.severity() < Severity::kWarning);
        return !fits;
    });
    if (left_out > 0) {
        length += length_of(told.emplace_back().with("count", left_out).when("mild", are_notices));
    }
    std::vector<std::byte> bytes(length);
    sbe::Encoder<TroubleList> list(bytes);
    auto entries = list.group<"troubles">();
    for (const Trouble& trouble : told) {
        auto entry = entries.add();
        auto figures = entry.group<"figures">();
        for (const auto& [name, value] : trouble.figures) {
            auto figure = figures.add();
            figure.data<"name">(name);
            figure.data<"value">(value);
        }
        entry.data<"kind">(row_of(trouble.kind).name);
        entry.data<"subject">(trouble.subject);
    }
    const auto encoded = list.finish();
    bytes.resize(encoded ? encoded->size() : 0);
    return bytes;
}

Troubles decode_troubles(std::span<const std::byte> bytes) {
    const auto list = sbe::Decoder<TroubleList>::decode(bytes);
    if (!list) {
        return {Trouble{}};
    }
    Troubles troubles;
    for (const auto entry : list->group<"troubles">()) {
        Trouble& trouble =
            troubles.emplace_back(trouble_named(entry.data<"kind">(), entry.data<"subject">()));
        for (const auto figure : entry.group<"figures">()) {
            trouble.with(figure.data<"name">(), figure.data<"value">());
        }
    }
    return troubles;
}

std::vector<std::byte> encode_cause(const Cause& cause) {
    std::vector<std::byte> bytes(sbe::encoded_length<CauseHead>);
    sbe::Encoder<CauseHead>(bytes)
        .set<"age">(cause.age.value_or(Duration{}).ns)
        .set<"stops">(cause.stops ? 1 : 0);
    std::ranges::copy(encode_troubles({cause.trouble}, SIZE_MAX), std::back_inserter(bytes));
    return bytes;
}

std::optional<Cause> decode_cause(std::span<const std::byte> bytes) {
    const auto list = sbe::Decoder<TroubleList>::decode(bytes);
    bytes = bytes.subspan(list ? list->encoded_length() : bytes.size());
    const auto head = sbe::Decoder<CauseHead>::decode(bytes);
    const Troubles told = head ? decode_troubles(bytes.subspan(head->encoded_length())) : Troubles();
    if (told.empty()) {
        return std::nullopt;
    }
    return Cause{told.front(), head->get<"stops">() != 0, nanoseconds(head->get<"age">())};
}

}  // namespace fulmar::health
