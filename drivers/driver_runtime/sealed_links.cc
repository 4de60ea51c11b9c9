#include "drivers/driver_runtime/sealed_links.h"

#include <utility>

namespace fulmar::drivers {

Result<std::unique_ptr<SealedLinks>> SealedLinks::create(
    const DriverSettings& settings, port::Clock& clock, OpenPorts& ports) {
    FULMAR_TRY(folder, read_secure_folder(settings.secure_dir));
    const layout::LinkMode mode = link_mode_of(settings);
    const CryptoChoice chosen = choose_crypto(settings.cipher);
    FULMAR_TRY(links, secure::Links::create({.mode = mode, .key_lifetime = settings.key_lifetime},
                          *chosen.crypto, folder.credentials, folder.roles));
    links->journal().change([&](secure::LinkReport& report) { report.folder = settings.secure_dir; });
    for (port::PacketPort*& port : ports.ports) {
        port = ports.owned.emplace_back(links->seal(*port)).get();
    }
    const secure::Certificate& own = folder.credentials->own();
    const std::string who = own.name + " (" + std::string(link_role_name(*folder.roles.judge(own))) + ")";
    ports.description.push_back(
        mode == layout::LinkMode::kRequire
            ? "links: sealed, as " + who
            : "links: not protected yet, since secure=" + std::string(link_mode_name(mode)) +
                  " also takes plain packets; as " + who);
    ports.description.push_back((chosen.has_failed_check ? "warning: cipher: " : "cipher: ") + chosen.text);
    return std::make_unique<SealedLinks>(std::move(links), std::move(folder), clock);
}

SealedLinks::SealedLinks(std::unique_ptr<secure::Links> links, SecureFolder folder, port::Clock& clock)
    : links_(std::move(links)),
      folder_(std::move(folder)),
      runner_({.name = "fulmar-links",
                  .idle = config::IdleStrategy::kWake,
                  .deadline = [this](Instant) { return earlier(links_->keeper().due(), folder_.due()); }},
          clock, [this](Instant now) {
              folder_.poll(now, links_->keeper(), links_->journal());
              return links_->keeper().poll(now);
          }) {
    links_->wake_keeper_by([waker = runner_.waker()] { waker.wake(); });
}

}  // namespace fulmar::drivers
