#include "tests/sim/site/desk.h"

#include <algorithm>
#include <fmt/format.h>

#include "apps/fulmar/site/forms.h"
#include "tests/sim/site/cluster.h"

namespace fulmar::site::model {
namespace {

Format format_of_edited(const std::string& file) {
    return file.ends_with("/machines") ? Format::kMachines : format_of(file);
}

Settings settings_in(const Folder& folder, const std::string& file) {
    return read_settings(format_of_edited(file), folder.text_of(file), file).value();
}

}  // namespace

std::string settings_file_of(const Member& member) {
    return fmt::format("{}/etc/fulmar-node-{}.toml", member.folder(), places().cluster);
}

std::string address_of_host(int number) {
    return kHostNetwork + std::to_string(10 + number);
}

Member member_at(const std::string& address, bool has_port) {
    return {.host = {address}, .ssh = has_port ? replaced(address, kHostNetwork, kSshNetwork) : ""};
}

/// One machine has two names, and one is also a member's host.
std::string draw_machine(Run& run) {
    return run.one_of(Words{"10.0.2.1", "10.0.2.1", "root@10.0.2.1", "10.0.2.2", address_of_host(0)});
}

Desk::Desk(Run& run, Description description) : run_(&run) {
    const std::vector<Build> builds = std::exchange(description.builds, {});
    Site site = Site::create(folder, std::move(description)).value();
    for (const Build& build : builds) {
        must(site.put_build(build, {{"", Blob::of("first", true)}}));
    }
    must(site.save(desk_author()));
    must(folder.commit());
    check_rendering(site.description());
}

Description Desk::described() const {
    return described_by(settings_in(folder, kDescriptionFile)).value();
}

bool Desk::has_restored_logs() const {
    return std::ranges::any_of(
        folder.names_in(""), [this](const std::string& part) { return folder.has(part + "/restored"); });
}

bool Desk::change(const std::string& what, const std::function<Status(Site&)>& verb) {
    auto site = Site::open(folder);
    if (!site) {
        run_->require(false, "the folder does not open: " + site.error().message);
        return false;
    }
    Status done = verb(*site);
    done = done ? site->save(desk_author()) : done;
    run_->note("> " + what, done ? "" : done.error().message);
    if (done) {
        run_->count("verb");
        must(folder.commit());
        check_rendering(site->description());
    }
    folder.discard();
    return done.has_value();
}

void Desk::put_build(std::uint32_t version, const std::string& code) {
    const Build build{kApplication, version};
    std::map<std::string, Blob> files{{"", Blob::of(fmt::format("{} {}", code, run_->serial()), true)}};
    if (run_->chance(0.3)) {
        files = {{build.name(), files.at("")}, {"data/rates", Blob::of(std::to_string(run_->serial()))}};
    }
    change(fmt::format("site application {} {}", build.name(), code),
        [&](Site& site) { return site.put_build(build, files); });
}

void Desk::mend(const std::string& active_build) {
    if (folder.text_of(kDescriptionFile).find(kBroken) != std::string::npos) {
        edit_all_hosts("heartbeat", "1ms");
    }
    for (const std::uint32_t version : {1U, 2U}) {
        const std::string name = Build{kApplication, version}.name();
        const std::string code =
            folder.text_of("builds/" + name) + folder.text_of(fmt::format("builds/{0}/{0}", name));
        if (code.starts_with(kBroken) || code.starts_with(kNeverLive) ||
            (code.empty() && name == active_build)) {
            put_build(version, "mended");
        }
    }
}

void Desk::check_rendering(const Description& site) {
    for (const Member* member : site.hosts()) {
        const std::string port = settings_in(folder, settings_file_of(*member)).text("port");
        run_->require(port.empty() || port.find(",ip=" + member->host.name + "/") != std::string::npos,
            fmt::format("{} has the port {}", member->host.name, port));
    }
    std::erase_if(edits_, [&](const auto& each) {
        return !contains(site.parts(), each.first.first.substr(0, each.first.first.find('/')));
    });
    for (const auto& [place, value] : edits_) {
        const auto& [file, key] = place;
        run_->require(key.empty() ? folder.text_of(file) == value
                                  : contains(settings_in(folder, file).list(key), value),
            fmt::format("the hand edit of {} in {} is lost", key, file));
    }
}

void Desk::set_key(const std::string& file, const std::string& key, const std::string& value) {
    run_->note(fmt::format("> edit {}: {} = {}", file, key, value));
    if (key.empty()) {
        folder.write(file, value);
    } else {
        Settings settings = settings_in(folder, file);
        settings.set(key, value);
        folder.write(file, with_settings(format_of_edited(file), folder.text_of(file), settings));
    }
    must(folder.commit());
}

/// Without a key, the value is the whole file.
void Desk::edit(const std::string& file, const std::string& key, const std::string& value) {
    set_key(file, key, value);
    edits_[{file, key}] = value;
}

void Desk::edit_all_hosts(const std::string& key, const std::string& value) {
    set_key(kDescriptionFile, "settings." + key, value);
    const Description site = described();
    for (const Member* member : site.hosts()) {
        edits_[{settings_file_of(*member), key}] = value;
    }
}

}  // namespace fulmar::site::model
