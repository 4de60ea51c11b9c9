/// Reads the head of an HTTP/1 request, and writes an answer after which the connection closes.
/// threads: any.  source: RFC 9110 and 9112.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "fulmar/result.h"

namespace fulmar::drivers {

struct StatusPage {
    int status = 200;
    std::string type = "text/plain; charset=utf-8";
    std::string text;
};

/// The views point into the text that was parsed.
struct HttpRequest {
    std::string_view method;
    std::string_view path;   ///< without the query
    std::string_view token;  ///< from `Authorization: Bearer TOKEN`, or empty
    std::string_view query;  ///< without the question mark, and not decoded
    std::string_view host;   ///< the header `Host`, or empty
};

/// Returns whether the text contains the empty line that ends the head of a request.
[[nodiscard]] bool has_whole_head(std::string_view text);
/// errors: kGeneric, with a sentence for the client.
[[nodiscard]] Result<HttpRequest> parse_request(std::string_view text);
/// Decodes the `name=value` pairs of a query, as a browser's form writes them.
/// errors: kGeneric, with a sentence for the client.
[[nodiscard]] Result<std::map<std::string, std::string>> parse_query(std::string_view query);
/// Returns whether a `Host` header is `localhost`, `127.0.0.1` or `[::1]`, with any port. A foreign site can
/// point its own name to loopback, but the browser then sends that name.
[[nodiscard]] bool is_loopback_host(std::string_view host);
/// The answer to a HEAD request has no body.
[[nodiscard]] std::string http_answer(const StatusPage& page, bool has_body = true);

}  // namespace fulmar::drivers
