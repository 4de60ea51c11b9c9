/// Appends compact JSON to a text, without a tree in between. The caller opens and closes its brackets.
/// threads: one.
#pragma once

#include <array>
#include <charconv>
#include <concepts>
#include <string>
#include <string_view>

#include "base/hex.h"
#include "drivers/output/escapes.h"

namespace fulmar::drivers {

class JsonText {
  public:
    explicit JsonText(std::string& out) : out_(out) {}

    /// Begins a member of an object. The name must need no escape.
    JsonText& key(std::string_view name) {
        element();
        out_ += '"';
        out_.append(name).append("\":", 2);
        return *this;
    }
    /// Begins an element of an array.
    JsonText& element() {
        if (out_.back() != '{' && out_.back() != '[') {
            out_ += ',';
        }
        return *this;
    }

    void number(std::integral auto value) {
        std::array<char, 20> digits;
        const char* end = std::to_chars(digits.data(), digits.data() + digits.size(), value).ptr;
        out_.append(digits.data(), static_cast<std::size_t>(end - digits.data()));
    }
    void text(std::string_view bytes) { append_json_string(bytes, out_); }
    void hex(std::string_view bytes) {
        out_ += '"';
        base::append_hex(bytes, out_);
        out_ += '"';
    }
    /// Appends a bracket, or what is JSON already.
    void raw(char bracket) { out_ += bracket; }
    void raw(std::string_view json) { out_ += json; }

  private:
    std::string& out_;
};

}  // namespace fulmar::drivers
