/// TLS 1.3 for browsers, Prometheus and probes, which show no certificate. The caller carries the bytes.
/// threads: a server may be used from any; a stream has one.
/// source: OpenSSL's SSL_read_ex(3), SSL_get_error(3) and SSL_shutdown(3).
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "drivers/secure_dir/openssl.h"
#include "drivers/secure_dir/openssl_handles.h"
#include "fulmar/result.h"

namespace fulmar::drivers {

class TlsStream {
  public:
    /// The first byte of a handshake. No HTTP request begins with it.
    static constexpr char kFirstByte = 22;

    explicit TlsStream(openssl::Connection connection) : connection_(std::move(connection)) {}

    /// Appends what the client has written to `text`, and what is to be sent to `wire`. Returns false if the
    /// stream has failed or ended.
    [[nodiscard]] bool receive(std::string_view bytes, std::string& text, std::string& wire);
    /// Appends the text and the stream's end to `wire`.
    void finish(std::string_view text, std::string& wire);

  private:
    void take_output(std::string& wire);

    openssl::Connection connection_;
};

class TlsServer {
  public:
    /// It serves `page` if that is a sound certificate for servers, and otherwise `link`.
    /// errors: those of make_credentials(), so it takes the files that a driver takes.
    [[nodiscard]] static Result<std::shared_ptr<const TlsServer>> create(
        const PemFiles& link, const PemFiles& page);

    explicit TlsServer(openssl::Context context) : context_(std::move(context)) {}

    /// Returns null if OpenSSL has failed. The stream may outlive the server.
    [[nodiscard]] std::unique_ptr<TlsStream> accept() const;

  private:
    openssl::Context context_;
};

}  // namespace fulmar::drivers
