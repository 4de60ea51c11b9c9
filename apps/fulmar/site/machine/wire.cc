#include "apps/fulmar/site/machine/wire.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string_view>
#include <type_traits>
#include <utility>

#include "base/printable.h"

namespace fulmar::site {
namespace {

using WireJson = nlohmann::json;

/// The bytes of a file or a piece. The line has only their number.
struct WireBytes {
    std::string& bytes;
};

/// A list that lacks one of the struct's fields does not compile.
// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are a type and names
#define FULMAR_WIRE_FIELDS(Type, ...)                    \
    void wire_fields(Type& whole, const auto& visitor) { \
        auto& [__VA_ARGS__] = whole;                     \
        visitor(#__VA_ARGS__, __VA_ARGS__);              \
    }
// NOLINTEND(bugprone-macro-parentheses)

FULMAR_WIRE_FIELDS(MachineGreeting, site_protocol, version)
FULMAR_WIRE_FIELDS(MachineRequest, survey, step, takeover)
FULMAR_WIRE_FIELDS(MachineAnswer, error, survey, lacks_space, host)
FULMAR_WIRE_FIELDS(cluster::TakeoverMark, term, survivor)
FULMAR_WIRE_FIELDS(TakeoverStep, kind, cluster, mark, lost, kept)
FULMAR_WIRE_FIELDS(HostLog, term, end, index, time_ns, voters, learners, lost_applications, is_older,
    can_start, keepable, branch)
FULMAR_WIRE_FIELDS(ZoneHost, id, zone, address, runs, mark, far_members, log, why_no_log)
FULMAR_WIRE_FIELDS(Access, readers, name, is_executable)
FULMAR_WIRE_FIELDS(File, content, access, subject)
FULMAR_WIRE_FIELDS(Item, path, use, files)
FULMAR_WIRE_FIELDS(Fingerprint, start, links, reload)
FULMAR_WIRE_FIELDS(Service, kind, unit, user, items, driver_dir, data_dir, ports, cpus, application, replica)
FULMAR_WIRE_FIELDS(Pin, unit, process, fingerprint)
FULMAR_WIRE_FIELDS(
    Step, kind, cluster, generation, service, paths, pins, denials, generations, process, name, piece, member)
FULMAR_WIRE_FIELDS(SurveyRequest, cluster, services, names, asks_for_log, asks_for_cluster,
    asks_for_rejections, probed_hosts)
FULMAR_WIRE_FIELDS(ClusterView::Member, id, address, is_voter, presence)
FULMAR_WIRE_FIELDS(ClusterView::Application, name, active_build, is_halted, replicas)
FULMAR_WIRE_FIELDS(ClusterView, history, leader, members, applications, backups)
FULMAR_WIRE_FIELDS(LogFacts, has_files, histories, member, voters, term, active_builds, moved_to)
FULMAR_WIRE_FIELDS(UnitState, is_running, is_enabled, is_outdated, process, fingerprint)
FULMAR_WIRE_FIELDS(Readiness, obstacles, advice, needs_root)
FULMAR_WIRE_FIELDS(ServiceFacts, state, started, installed, digests, readiness, rejection)
FULMAR_WIRE_FIELDS(MemberFacts, is_ready, leads, knows_leader, is_empty)
FULMAR_WIRE_FIELDS(Survey, identity, programs_folder, package_units, generations, units, running, member_id,
    member_address, member, denied_anywhere, denied_everywhere, services, addresses, backup_history, log,
    cluster, passes_long_frames, loses_long_frames_to, has_selinux)
#undef FULMAR_WIRE_FIELDS

void wire_fields(Piece& whole, const auto& visitor) {
    auto& [file, length, offset, bytes] = whole;
    WireBytes raw{bytes};
    visitor("file, length, offset, bytes", file, length, offset, raw);
}

/// Takes the first of the names that commas separate.
std::string take_field_name(std::string_view& names) {
    const std::string_view name = names.substr(0, names.find(','));
    names.remove_prefix(std::min(names.size(), name.size() + std::string_view(", ").size()));
    return std::string(name);
}

/// A file's name need not be UTF-8, but JSON must be.
std::string bytes_as_characters(const std::string& bytes) {
    std::string characters;
    for (const char each : bytes) {
        if (const auto byte = static_cast<unsigned char>(each); byte < 0x80) {
            characters += each;
        } else {
            characters += static_cast<char>(0xC0 | byte >> 6);
            characters += static_cast<char>(byte & 0xBF);
        }
    }
    return characters;
}

std::string characters_as_bytes(const std::string& characters) {
    std::string bytes;
    for (std::size_t at = 0; at < characters.size(); ++at) {
        const auto lead = static_cast<unsigned char>(characters[at]);
        bytes += static_cast<char>(lead < 0x80 ? lead : lead << 6 | (characters[++at] & 0x3F));
    }
    return bytes;
}

class WireWriter {
  public:
    std::string message(auto& value) && {
        WireJson line;
        put(line, value);
        return std::move(raw_.insert(0, line.dump() + "\n"));
    }

  private:
    static void put(WireJson& to, std::string& text) { to = bytes_as_characters(text); }
    static void put(WireJson& to, Generations& list) { to = bytes_as_characters(list.text()); }
    void put(WireJson& to, WireBytes& content) { put_raw(to, content.bytes); }
    void put(WireJson& to, Blob& blob) {
        put(to["hash"], blob.hash);
        put(to["is_program"], blob.is_program);
        put_raw(to["bytes"], blob.bytes ? *blob.bytes : std::string_view());
    }
    void put(WireJson& to, Denials& denials) {
        Words words(denials.begin(), denials.end());
        put(to, words);
    }
    template <class T>
    void put(WireJson& to, std::optional<T>& value) {
        if (value) {
            put(to, *value);
        }
    }
    template <class T>
    void put(WireJson& to, std::vector<T>& values) {
        to = WireJson::array();
        for (T& value : values) {
            put(to.emplace_back(), value);
        }
    }
    /// The bytes follow in the order of the keys, which the other side keeps.
    template <class T>
    void put(WireJson& to, std::map<std::string, T>& values) {
        to = WireJson::object();
        for (auto& [key, value] : values) {
            put(to[bytes_as_characters(key)], value);
        }
    }
    template <class T>
    void put(WireJson& to, T& value) {
        if constexpr (std::is_enum_v<T>) {
            to = static_cast<int>(value);
        } else if constexpr (std::is_integral_v<T>) {
            to = value;
        } else {
            wire_fields(value, [this, &to](std::string_view names, auto&... fields) {
                (this->put(to[take_field_name(names)], fields), ...);
            });
        }
    }

    void put_raw(WireJson& to, std::string_view bytes) {
        to = bytes.size();
        raw_ += bytes;
    }

    std::string raw_;
};

class WireReader {
  public:
    /// Without `raw`, it reads what a machine says.
    explicit WireReader(std::FILE* raw = nullptr) : raw_(raw) {}

    template <class T>
    std::optional<T> message(const std::string& line) && {
        std::optional<T> value(std::in_place);
        try {
            get(WireJson::parse(line), *value);
        } catch (const WireJson::exception&) {
            is_sound_ = false;
        }
        return is_sound_ ? std::move(value) : std::nullopt;
    }

  private:
    static const WireJson& field_of(const WireJson& from, const std::string& name) {
        static const WireJson missing;
        return from.is_object() && !from.contains(name) ? missing : from.at(name);
    }
    static std::string bytes_of(const WireJson& from) {
        return characters_as_bytes(from.get_ref<const std::string&>());
    }

    void get(const WireJson& from, std::string& text) {
        text = raw_ != nullptr ? bytes_of(from) : base::printable(bytes_of(from));
    }
    static void get(const WireJson& from, Generations& list) { list = Generations::parse(bytes_of(from)); }
    /// It takes memory only for the bytes that arrive.
    void get(const WireJson& from, WireBytes& content) {
        constexpr std::size_t kChunk = std::size_t{1} << 20;
        std::size_t length = 0;
        get(from, length);
        while (is_sound_ && content.bytes.size() < length) {
            const std::size_t had = content.bytes.size();
            const std::size_t more = std::min(kChunk, length - had);
            content.bytes.resize(had + more);
            is_sound_ = raw_ != nullptr && std::fread(&content.bytes[had], 1, more, raw_) == more;
        }
    }
    void get(const WireJson& from, Blob& blob) {
        std::string bytes;
        WireBytes content{bytes};
        get(from.at("hash"), blob.hash);
        get(from.at("is_program"), blob.is_program);
        get(from.at("bytes"), content);
        blob.bytes = std::make_shared<const std::string>(std::move(bytes));
    }
    void get(const WireJson& from, Denials& denials) {
        Words words;
        get(from, words);
        denials.insert(words.begin(), words.end());
    }
    static void get(const WireJson& from, bool& value) { value = from.get<bool>(); }
    template <class T>
    void get(const WireJson& from, std::optional<T>& value) {
        if (!from.is_null()) {
            value = T{};
            get(from, *value);
        }
    }
    template <class T>
    void get(const WireJson& from, std::vector<T>& values) {
        for (const WireJson& each : from.get_ref<const WireJson::array_t&>()) {
            get(each, values.emplace_back());
        }
    }
    template <class T>
    void get(const WireJson& from, std::map<std::string, T>& values) {
        for (const auto& [key, each] : from.get_ref<const WireJson::object_t&>()) {
            get(each, values[characters_as_bytes(key)]);
        }
    }
    template <class T>
    void get(const WireJson& from, T& value) {
        if constexpr (std::is_enum_v<T>) {
            std::underlying_type_t<T> number = 0;
            get(from, number);
            value = static_cast<T>(number);
        } else if constexpr (std::is_integral_v<T>) {
            is_sound_ = is_sound_ && from.is_number_integer() && std::in_range<T>(from.get<std::int64_t>());
            value = is_sound_ ? static_cast<T>(from.get<std::int64_t>()) : T{};
        } else {
            wire_fields(value, [this, &from](std::string_view names, auto&... fields) {
                (this->get(field_of(from, take_field_name(names)), fields), ...);
            });
        }
    }

    std::FILE* raw_;
    bool is_sound_ = true;
};

}  // namespace

MachineGreeting own_greeting() {
    return {kMachineProtocol, FULMAR_VERSION};
}

/// A login script may have left its last line open.
std::string to_wire(MachineGreeting greeting) {
    return "\n" + WireWriter().message(greeting);
}

std::string to_wire(MachineRequest request) {
    return WireWriter().message(request);
}

std::string to_wire(MachineAnswer answer) {
    return WireWriter().message(answer);
}

std::optional<MachineGreeting> greeting_in(const std::string& line) {
    return WireReader().message<MachineGreeting>(line);
}

std::optional<MachineAnswer> answer_in(const std::string& line) {
    return WireReader().message<MachineAnswer>(line);
}

Result<std::optional<MachineRequest>> read_request(std::FILE* input) {
    std::string line;
    for (int next = 0; line.size() < kLongestWireLine && (next = std::getc(input)) != EOF && next != '\n';) {
        line += static_cast<char>(next);
    }
    if (line.empty() && std::feof(input) != 0) {
        return std::optional<MachineRequest>();
    }
    std::optional<MachineRequest> request = WireReader(input).message<MachineRequest>(line);
    if (!request || (request->survey ? 1 : 0) + (request->step ? 1 : 0) + (request->takeover ? 1 : 0) != 1) {
        return fail(ErrorCode::kGeneric,
            "the input is no whole request: let `fulmar site deploy` of the same release run this command");
    }
    return request;
}

}  // namespace fulmar::site
