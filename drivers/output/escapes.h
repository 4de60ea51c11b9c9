/// Puts bytes that anybody may have written into text, JSON and CSV. Each function appends to `out`.
/// threads: pure functions.
#pragma once

#include <string>
#include <string_view>

namespace fulmar::drivers {

/// Keeps printable UTF-8. A backslash becomes `\\`, and every other byte becomes `\xNN`, so the result is one
/// line from which `printf %b` gives the bytes back.
void append_escaped(std::string_view bytes, std::string& out);

/// A JSON string in quotes. U+FFFD replaces bytes that are not UTF-8.
void append_json_string(std::string_view bytes, std::string& out);

/// A CSV field of escaped text, in quotes unless it is empty. Text that a spreadsheet would take for a
/// formula gets an apostrophe in front, and so does text that begins with one. A semicolon before a formula
/// is escaped.
void append_csv_text(std::string_view bytes, std::string& out);

}  // namespace fulmar::drivers
