#include "drivers/status_server/http_text.h"

#include <algorithm>
#include <cctype>
#include <ctime>
#include <iomanip>
#include <optional>
#include <sstream>
#include <utility>

#include "base/hex.h"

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

/// Returns the path of a target such as `/metrics` or `http://host/metrics`.
std::string_view path_of(std::string_view target) {
    const std::size_t scheme = target.find("://");
    if (target.starts_with('/') || scheme == std::string_view::npos) {
        return target;
    }
    const std::size_t path = target.find('/', scheme + 3);
    return path == std::string_view::npos ? "/" : target.substr(path);
}

/// Returns nothing if a percent sign lacks its two digits.
std::optional<std::string> form_decoded(std::string_view text) {
    std::string out;
    for (std::size_t at = 0; at < text.size(); ++at) {
        if (text[at] != '%') {
            out += text[at] == '+' ? ' ' : text[at];
            continue;
        }
        at += 2;
        if (at >= text.size() || base::hex_value(text[at - 1]) < 0 || base::hex_value(text[at]) < 0) {
            return std::nullopt;
        }
        out += static_cast<char>(base::hex_value(text[at - 1]) * 16 + base::hex_value(text[at]));
    }
    return out;
}

/// A program's locale must not change the names of days and months.
std::string http_date() {
    const std::time_t now = std::time(nullptr);
    std::tm utc{};
    std::ostringstream text;
    text.imbue(std::locale::classic());
    text << std::put_time(::gmtime_r(&now, &utc), "%a, %d %b %Y %H:%M:%S GMT");
    return text.str();
}

std::string_view reason_phrase(int status) {
    switch (status) {
        case 200: return "OK";
        case 400: return "Bad Request";
        case 401: return "Unauthorized";
        case 403: return "Forbidden";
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

Result<HttpRequest> parse_request(std::string_view text) {
    std::string_view line = take_until(text, '\n');
    if (without_blanks(line).empty()) {
        line = take_until(text, '\n');
    }
    HttpRequest request;
    request.method = take_until(line, ' ');
    request.query = take_until(line, ' ');
    request.path = path_of(take_until(request.query, '?'));
    if (request.path.empty() || !line.starts_with("HTTP/1.")) {
        return fail(ErrorCode::kGeneric, "This is not an HTTP/1 request.");
    }
    const bool needs_host = !line.starts_with("HTTP/1.0");
    int hosts = 0;
    while (!without_blanks(line = take_until(text, '\n')).empty()) {
        const bool has_colon = line.find(':') != std::string_view::npos;
        const std::string_view name = take_until(line, ':');
        if (!has_colon || name.empty() || name.find_first_of(" \t\r") != std::string_view::npos) {
            return fail(ErrorCode::kGeneric, "A header is malformed: write `Name: value` on one line.");
        }
        if (is_keyword(name, "host")) {
            ++hosts;
            request.host = without_blanks(line);
        }
        if (is_keyword(name, "authorization")) {
            line = without_blanks(line);
            request.token = is_keyword(take_until(line, ' '), "bearer") ? without_blanks(line) : "";
        }
    }
    if (hosts > 1 || (hosts == 0 && needs_host)) {
        return fail(ErrorCode::kGeneric, "HTTP/1.1 needs exactly one Host header.");
    }
    return request;
}

Result<std::map<std::string, std::string>> parse_query(std::string_view query) {
    std::map<std::string, std::string> values;
    while (!query.empty()) {
        std::string_view pair = take_until(query, '&');
        auto name = form_decoded(take_until(pair, '='));
        auto value = form_decoded(pair);
        if (!name || !value) {
            return fail(
                ErrorCode::kGeneric, "A % in the query lacks its two digits: write %25 for the sign.");
        }
        if (!name->empty() && !values.emplace(*std::move(name), *std::move(value)).second) {
            return fail(ErrorCode::kGeneric, "The query has a parameter twice: give each one once.");
        }
    }
    return values;
}

bool is_loopback_host(std::string_view host) {
    const std::string_view name = host.substr(0, host.ends_with(']') ? host.size() : host.rfind(':'));
    return is_keyword(name, "localhost") || name == "127.0.0.1" || name == "[::1]";
}

std::string http_answer(const StatusPage& page, bool has_body) {
    std::string text = "HTTP/1.1 " + std::to_string(page.status) + " " +
                       std::string(reason_phrase(page.status)) + "\r\nDate: " + http_date() +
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
