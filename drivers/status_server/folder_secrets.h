/// The certificate and the token of a `secure-dir`. A thread reads them again every second, so that a disk
/// that hangs delays no probe. A bad file leaves the former one in force. The page's own certificate
/// takes the place of the link's while it is sound.
/// threads: any.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "drivers/status_server/tls_server.h"
#include "fulmar/result.h"

namespace fulmar::drivers {

class FolderSecrets {
  public:
    struct Options {
        std::string dir;
        bool needs_token = false;
        /// Hears once of each fault of the token's file. The driver reports those of the certificates.
        std::function<void(const std::string&)> on_warning;
    };

    /// errors: kGeneric, one line, if the certificate cannot be used. A token may come later.
    [[nodiscard]] static Result<std::unique_ptr<FolderSecrets>> watch(Options options);

    [[nodiscard]] std::shared_ptr<const TlsServer> tls() const;
    /// Returns an empty text while there has been no token.
    [[nodiscard]] std::string token() const;

  private:
    explicit FolderSecrets(Options options) : options_(std::move(options)) {}

    [[nodiscard]] Status read_certificate();
    void read_token();

    const Options options_;
    PemFiles files_;
    PemFiles page_;
    std::string warning_;
    mutable std::mutex mutex_;  // guards the two below
    std::shared_ptr<const TlsServer> tls_;
    std::string token_;
    std::jthread thread_;
};

}  // namespace fulmar::drivers
