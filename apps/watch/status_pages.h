/// Serves a page for people and counters for monitoring systems over HTTP, both about one driver.
/// threads: pages are made on the server's threads. They read the files that the driver shares with its
/// clients. Only what a program adds by MorePages may wait for an agent.
#pragma once

#include <functional>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <string>

#include "config/setting_table.h"
#include "drivers/status_server/status_server.h"
#include "fulmar/counters_reader.h"
#include "fulmar/result.h"

namespace fulmar::watch {

class Monitor;

struct HttpOptions {
    std::string address;       ///< host:port; empty: nobody listens
    std::string token_file;    ///< it has the word that readers must send; empty: they need none
    std::string token{};       ///< what is in there, after read_token
    bool is_announced = true;  ///< whether serve_pages() prints where the pages are
};

/// The settings of daemons that have such pages.
void add_settings(config::SettingTable& table, HttpOptions& options);

/// At start, while the process still has the rights that it was started with.
/// errors: kGeneric, one line: the file cannot be read, others can read it, or it has more than one word.
[[nodiscard]] Status read_token(HttpOptions& options);

/// Pages use their driver's secure-dir, in its round. FULMAR_SECURE_DIR stands in if there is no such driver,
/// or if this process cannot read its key.
[[nodiscard]] drivers::PageSecurity page_security(const CountersReader& counters);
/// dir: the driver's
[[nodiscard]] drivers::PageSecurity page_security(const std::string& dir);

/// Why a process cannot serve its clients although its driver lives; empty: it can. Any thread.
using WhyNotReady = std::function<std::string()>;

/// What a program adds to the pages of its driver.
struct MorePages {
    drivers::StatusServer::Pages pages{};
    /// Returns the overview's key `service`. Without this function the key is null.
    std::function<nlohmann::ordered_json()> service{};
};

/// Bytes that are no UTF-8 are replaced.
[[nodiscard]] drivers::StatusPage json_page(const nlohmann::ordered_json& json);

/// Returns without a server where nobody asked for one, and else prints where it is.
/// dir: the driver's
/// errors: kGeneric, one line: the address cannot be had, or the certificate cannot be used.
[[nodiscard]] Result<std::unique_ptr<drivers::StatusServer>> serve_pages(
    const HttpOptions& options, const std::string& dir, WhyNotReady why_not_ready = {}, MorePages more = {});

/// The answer to `/metrics`.
[[nodiscard]] std::string metrics_text(Monitor& monitor);

}  // namespace fulmar::watch
