#include "drivers/status_server/http_text.h"

#include <algorithm>
#include <cctype>

namespace fulmar::drivers {
namespace {

/// Removes the text up to and including the separator from the front, and returns it without the separator.
std::string_view take_until(std::string_view& text, char separator) {
    const std::string_view front = text.substr(0, text.find(separator));
    text.remove_prefix(std::min(text.size(), front.size() + 1));
    return front;
}

std::string_view without_blanks(std::string_view text) {
    constexpr std::string_view kBlanks = " \t\r";
    text.remove_prefix(std::min(text.size(), text.find_first_not_of(kBlanks)));
    return text.substr(0, text.find_last_not_of(kBlanks) + 1);
}

bool is_keyword(std::string_view text, std::string_view lower_case) {
    return std::ranges::equal(text, lower_case,
        [](char one, char other) { return std::tolower(static_cast<unsigned char>(one)) == other; });
}

std::string_view reason_phrase(int status) {
    switch (status) {
        case 200: return "OK";
        case 400: return "Bad Request";
        case 401: return "Unauthorized";
        case 404: return "Not Found";
        case 405: return "Method Not Allowed";
        case 431: return "Request Header Fields Too Large";
        case 500: return "Internal Server Error";
        case 503: return "Service Unavailable";
        default: return "";
    }
}

}  // namespace

bool has_whole_head(std::string_view text) {
    return text.find("\n\r\n") != std::string_view::npos || text.find("\n\n") != std::string_view::npos;
}

std::optional<HttpRequest> parse_request(std::string_view text) {
    std::string_view line = take_until(text, '\n');
    HttpRequest request;
    request.method = take_until(line, ' ');
    std::string_view target = take_until(line, ' ');
    request.path = take_until(target, '?');
    if (request.path.empty() || !line.starts_with("HTTP/1.")) {
        return std::nullopt;
    }
    while (!(line = without_blanks(take_until(text, '\n'))).empty()) {
        if (is_keyword(take_until(line, ':'), "authorization")) {
            line = without_blanks(line);
            request.token = is_keyword(take_until(line, ' '), "bearer") ? without_blanks(line) : "";
        }
    }
    return request;
}

std::string http_answer(const StatusPage& page, bool has_body) {
    std::string text = "HTTP/1.1 " + std::to_string(page.status) + " " +
                       std::string(reason_phrase(page.status)) +
                       "\r\nConnection: close\r\nContent-Type: " + page.type +
                       "\r\nContent-Length: " + std::to_string(page.text.size()) + "\r\n";
    text += page.status == 401   ? "WWW-Authenticate: Bearer\r\n"
            : page.status == 405 ? "Allow: GET, HEAD\r\n"
                                 : "";
    text += "\r\n";
    text += has_body ? std::string_view(page.text) : "";
    return text;
}

}  // namespace fulmar::drivers
