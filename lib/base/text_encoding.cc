#include "base/text_encoding.h"

#include <bit>
#include <cstdint>
#include <iconv.h>

#include "base/printable.h"

namespace fulmar::base {
namespace {

constexpr std::size_t kEncodingNameMax = 40;
/// No byte of another encoding needs more bytes of UTF-8.
constexpr std::size_t kGrowthMax = 4;

}  // namespace

Result<std::string> convert_to_utf8(std::string_view bytes, std::string_view encoding) {
    const std::string from(encoding.substr(0, kEncodingNameMax));
    // A suffix after a slash would let the library drop or replace characters.
    iconv_t converter = ::iconv_open("UTF-8", from.contains('/') ? "none" : from.c_str());
    if (std::bit_cast<std::intptr_t>(converter) == -1) {
        return fail(
            ErrorCode::kGeneric, "is in an encoding that this system does not know: save it as UTF-8");
    }
    std::string text(bytes.size() * kGrowthMax, '\0');
    char* in = const_cast<char*>(bytes.data());  // The library does not write to it.
    char* out = text.data();
    std::size_t left = bytes.size();
    std::size_t room = text.size();
    (void)::iconv(converter, &in, &left, &out, &room);
    (void)::iconv_close(converter);
    if (left > 0) {
        return fail(ErrorCode::kGeneric, "is not valid " + base::printable(from) + " text at byte " +
                                             std::to_string(bytes.size() - left) + ": save it as UTF-8");
    }
    text.resize(text.size() - room);
    return text;
}

Result<std::string> marked_to_utf8(std::string_view bytes) {
    bytes.remove_prefix(bytes.starts_with(kUtf8Mark) ? kUtf8Mark.size() : 0);
    FULMAR_TRY(text,
        has_utf16_mark(bytes) ? convert_to_utf8(bytes, "UTF-16") : Result<std::string>(std::string(bytes)));
    if (text.contains('\0')) {
        return fail(ErrorCode::kGeneric,
            "has zero bytes, so it is neither UTF-8 nor UTF-16 with a byte-order mark: save it as UTF-8");
    }
    return text;
}

}  // namespace fulmar::base
