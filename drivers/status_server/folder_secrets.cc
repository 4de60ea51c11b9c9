#include "drivers/status_server/folder_secrets.h"

#include <condition_variable>
#include <filesystem>
#include <utility>

#include "drivers/secret_file/secret_file.h"
#include "drivers/secure_dir/secure_folder.h"
#include "drivers/status_server/status_server.h"
#include "drivers/workers/start_thread.h"

namespace fulmar::drivers {
namespace {

/// Returns an empty text for a file that is missing or unsafe. A pipe would block.
std::string optional_file(const std::string& path, Readers readers) {
    std::error_code ignored;
    if (!std::filesystem::is_regular_file(path, ignored)) {
        return "";
    }
    auto text = read_secret_file(path, readers);
    return text ? *std::move(text) : "";
}

}  // namespace

Result<std::unique_ptr<FolderSecrets>> FolderSecrets::watch(Options options) {
    std::unique_ptr<FolderSecrets> secrets(new FolderSecrets(std::move(options)));
    FULMAR_TRY_VOID(secrets->read_certificate());
    secrets->read_token();
    secrets->thread_ = start_thread<std::jthread>([self = secrets.get()](const std::stop_token& stop) {
        std::mutex mutex;
        std::unique_lock lock(mutex);
        std::condition_variable_any never;
        while (!never.wait_for(lock, stop, std::chrono::seconds(1), [&] { return stop.stop_requested(); })) {
            (void)self->read_certificate();
            self->read_token();
        }
    });
    return secrets;
}

std::shared_ptr<const TlsServer> FolderSecrets::tls() const {
    const std::lock_guard lock(mutex_);
    return tls_;
}

std::string FolderSecrets::token() const {
    const std::lock_guard lock(mutex_);
    return token_;
}

Status FolderSecrets::read_certificate() {
    FULMAR_TRY(files, read_pem_files(options_.dir));
    PemFiles page{optional_file(options_.dir + "/page-key.pem", Readers::kOwnerAndGroup),
        optional_file(options_.dir + "/page-certificate.pem", Readers::kEverybody), files.authority};
    if (files == files_ && page == page_ && tls() != nullptr) {
        return Done{};
    }
    auto server = TlsServer::create(files, page);
    if (!server) {
        return fail(ErrorCode::kGeneric, options_.dir + "/" + server.error().message);
    }
    files_ = std::move(files);
    page_ = std::move(page);
    const std::lock_guard lock(mutex_);
    tls_ = *std::move(server);
    return Done{};
}

void FolderSecrets::read_token() {
    if (!options_.needs_token) {
        return;
    }
    const std::string path = options_.dir + "/token";
    std::error_code ignored;
    // A pipe would block.
    const Result<std::string> word =
        std::filesystem::is_regular_file(path, ignored)
            ? read_token_file(path)
            : fail(ErrorCode::kGeneric, "there is no file " + path + "; write a token into it: one word");
    const std::string warning = word ? "" : word.error().message;
    if (word) {
        const std::lock_guard lock(mutex_);
        token_ = *word;
    }
    if (std::exchange(warning_, warning) != warning && !word && options_.on_warning) {
        options_.on_warning(
            (token().empty() ? "only the probes answer: " : "the former token stays in force: ") + warning);
    }
}

}  // namespace fulmar::drivers
