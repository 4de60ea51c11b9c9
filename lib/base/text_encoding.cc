#include "base/text_encoding.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <iconv.h>

namespace fulmar::base {
namespace {

constexpr std::size_t kEncodingNameMax = 40;

struct Converter {
    explicit Converter(const std::string& from) : handle(::iconv_open("UTF-8", from.c_str())) {}
    ~Converter() {
        if (is_open()) {
            ::iconv_close(handle);
        }
    }
    Converter(const Converter&) = delete;
    Converter& operator=(const Converter&) = delete;
    // The library's sign of failure is this value.
    // NOLINTNEXTLINE(performance-no-int-to-ptr): POSIX has it so
    [[nodiscard]] bool is_open() const { return handle != reinterpret_cast<iconv_t>(-1); }

    iconv_t handle;
};

/// Not the suffixes by which the library would drop or replace characters.
bool is_encoding_name(std::string_view name) {
    return !name.empty() && name.size() <= kEncodingNameMax &&
           std::all_of(name.begin(), name.end(), [](char c) {
               return (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') ||
                      c == '-' || c == '_' || c == '.' || c == ':';
           });
}

}  // namespace

TextMark find_text_mark(std::string_view bytes) {
    using std::string_view_literals::operator""sv;
    if (bytes.starts_with("\xEF\xBB\xBF"sv)) {
        return {"UTF-8", 3};
    }
    if (bytes.starts_with("\xFF\xFE\0\0"sv) || bytes.starts_with("\0\0\xFE\xFF"sv)) {
        return {bytes[0] == '\0' ? "UTF-32BE" : "UTF-32LE", 4};
    }
    if (bytes.starts_with("\xFF\xFE"sv) || bytes.starts_with("\xFE\xFF"sv)) {
        return {bytes[0] == '\xFE' ? "UTF-16BE" : "UTF-16LE", 2};
    }
    if (bytes.size() >= 2 && (bytes[0] == '\0') != (bytes[1] == '\0')) {
        return {bytes[0] == '\0' ? "UTF-16BE" : "UTF-16LE", 0};
    }
    return {};
}

Result<std::string> convert_to_utf8(std::string_view bytes, std::string_view encoding) {
    const std::string from(encoding.substr(0, kEncodingNameMax));
    const Converter converter(is_encoding_name(encoding) ? from : "none");
    if (!converter.is_open()) {
        return fail(
            ErrorCode::kGeneric, "is in an encoding that this system does not know: save it as UTF-8");
    }
    std::string text;
    std::array<char, 4096> chunk{};
    // The library takes the input as not const, and does not write to it.
    char* in = const_cast<char*>(bytes.data());
    std::size_t left = bytes.size();
    while (left > 0) {
        char* out = chunk.data();
        std::size_t room = chunk.size();
        const bool is_done =
            ::iconv(converter.handle, &in, &left, &out, &room) != static_cast<std::size_t>(-1);
        text.append(chunk.data(), chunk.size() - room);
        if (!is_done && errno != E2BIG) {
            return fail(ErrorCode::kGeneric, "is not valid " + from + " text at byte " +
                                                 std::to_string(bytes.size() - left) + ": save it as UTF-8");
        }
    }
    return text;
}

Result<std::string> marked_to_utf8(std::string_view bytes) {
    const TextMark mark = find_text_mark(bytes);
    const std::string_view text = bytes.substr(mark.length);
    return mark.encoding.empty() || mark.encoding == "UTF-8" ? Result<std::string>(std::string(text))
                                                             : convert_to_utf8(text, mark.encoding);
}

}  // namespace fulmar::base
