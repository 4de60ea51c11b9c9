// A manifest as JSON. One description of the keys serves both directions: each describe() function is called
// with a KeyWriter to encode and with a KeyReader to decode.
#include <array>
#include <nlohmann/json.hpp>
#include <type_traits>
#include <utility>

#include "backup/manifest.h"
#include "base/hex.h"
#include "base/parse.h"
#include "base/utc_text.h"

namespace fulmar::backup {
namespace {

using Json = nlohmann::ordered_json;

/// In the order of Manifest::Content.
constexpr std::array<std::string_view, 5> kKindNames{
    "log", "member-snapshot", "application-snapshot", "gap", "prune"};
/// In the order of cluster::BranchCause.
constexpr std::array<std::string_view, 4> kCauseNames{"created", "upgraded", "recovered", "restored"};
/// A manifest is at most four levels deep. The limit keeps a hostile file from exhausting the stack.
constexpr int kDepthMax = 8;

class KeyWriter {
  public:
    explicit KeyWriter(Json& to) : to_(to) {}

    template <class T>
    void value(const char* key, const T& value) {
        to_[key] = value;
    }
    void time(const char* key, std::int64_t time_ns) { to_[key] = base::utc_text(time_ns); }
    void hash(const char* key, const Hash& hash) { to_[key] = base::to_hex(hash); }
    /// Many readers of JSON would round such a number.
    void bits(const char* key, std::uint64_t bits) { to_[key] = cluster::to_string({0, bits}).substr(16); }
    void history(const char* key, std::uint64_t high, std::uint64_t low) {
        to_[key] = cluster::to_string({high, low});
    }
    template <class T>
    void choice(const char* key, T choice, std::span<const std::string_view> names) {
        to_[key] = std::string(names[static_cast<std::size_t>(choice)]);
    }
    template <class T>
    void object(const char* key, T& value) {
        KeyWriter inner(to_[key]);
        describe(inner, value);
    }
    /// An empty list is left out.
    template <class T>
    void list(const char* key, std::vector<T>& values) {
        for (T& each : values) {
            KeyWriter inner(to_[key].emplace_back());
            describe(inner, each);
        }
    }

  private:
    Json& to_;
};

class KeyReader {
  public:
    /// `bad_key` gets the first key that is missing or invalid.
    KeyReader(const Json& from, std::string& bad_key) : from_(from), bad_key_(bad_key) {}

    template <class T>
    void value(const char* key, T& value) {
        const Json& found = at(key);
        bool fits = false;
        if constexpr (std::is_same_v<T, std::string>) {
            fits = found.is_string();
        } else if constexpr (std::is_same_v<T, bool>) {
            fits = found.is_boolean();
        } else if (found.is_number_unsigned()) {
            fits = std::in_range<T>(found.get<std::uint64_t>());
        } else {
            fits = found.is_number_integer() && std::in_range<T>(found.get<std::int64_t>());
        }
        if (require(fits, key)) {
            value = found.get<T>();
        }
    }
    void time(const char* key, std::int64_t& time_ns) { take(key, base::parse_utc(text(key)), time_ns); }
    void hash(const char* key, Hash& hash) { take(key, parse_hash(text(key)), hash); }
    void bits(const char* key, std::uint64_t& bits) { take(key, parse_bits(text(key)), bits); }
    void history(const char* key, std::uint64_t& high, std::uint64_t& low) {
        const std::string_view digits = text(key);
        if (require(digits.size() == 32, key)) {
            take(key, parse_bits(digits.substr(0, 16)), high);
            take(key, parse_bits(digits.substr(16)), low);
        }
    }
    template <class T>
    void choice(const char* key, T& choice, std::span<const std::string_view> names) {
        const auto found = std::ranges::find(names, text(key));
        if (require(found != names.end(), key)) {
            choice = static_cast<T>(found - names.begin());
        }
    }
    template <class T>
    void object(const char* key, T& value) {
        if (require(at(key).is_object(), key)) {
            KeyReader inner(at(key), bad_key_);
            describe(inner, value);
        }
    }
    template <class T>
    void list(const char* key, std::vector<T>& values) {
        if (!at(key).is_null() && require(at(key).is_array(), key)) {
            for (const Json& each : at(key)) {
                KeyReader inner(each, bad_key_);
                describe(inner, values.emplace_back());
            }
        }
    }

  private:
    [[nodiscard]] const Json& at(const char* key) const {
        static const Json null;
        const auto found = from_.find(key);
        return found == from_.end() ? null : *found;
    }
    [[nodiscard]] std::string_view text(const char* key) const {
        const Json& found = at(key);
        return found.is_string() ? found.get_ref<const std::string&>() : std::string_view();
    }
    static std::optional<std::uint64_t> parse_bits(std::string_view digits) {
        return digits.size() == 16 ? base::parse<std::uint64_t>(digits, 16) : std::nullopt;
    }
    template <class T>
    void take(const char* key, const std::optional<T>& parsed, T& value) {
        require(parsed.has_value(), key);
        value = parsed.value_or(T{});
    }
    bool require(bool holds, const char* key) {
        if (!holds && bad_key_.empty()) {
            bad_key_ = key;
        }
        return holds;
    }

    const Json& from_;
    std::string& bad_key_;
};

void describe(auto& keys, Place& place) {
    keys.value("position", place.position);
    keys.value("index", place.index);
    keys.time("time", place.time_ns);
}

void describe(auto& keys, FileEntry& file) {
    keys.value("file", file.name);
    keys.hash("sha256", file.hash);
    keys.value("bytes", file.length);
}

void describe(auto& keys, SnapshotKey& key) {
    keys.value("application_id", key.application);
    keys.value("version", key.version);
    keys.value("index", key.index);
}

void describe(auto& keys, Piece& piece) {
    describe(keys, piece.file);
    keys.object("after", piece.begin);
    keys.object("until", piece.end);
    keys.value("term", piece.term);
    keys.list("withdrawn", piece.withdrawn);
}

void describe(auto& keys, MemberSnapshot& snapshot) {
    describe(keys, snapshot.file);
    keys.object("at", snapshot.place);
    keys.value("term", snapshot.term);
}

void describe(auto& keys, ApplicationSnapshot& snapshot) {
    sequencer::KeptSnapshot& kept = snapshot.kept;
    describe(keys, snapshot.file);
    kept.length = snapshot.file.length;
    keys.value("application", snapshot.name);
    keys.value("application_id", kept.application);
    keys.value("version", kept.version);
    keys.object("at", kept.place);
    keys.value("term", kept.term);
    keys.history("taken_in_history", kept.history_high, kept.history_low);
    keys.bits("state_hash", kept.state_hash);
    keys.bits("checksum", kept.checksum);
}

void describe(auto& keys, Gap& gap) {
    keys.object("after", gap.begin);
    keys.object("until", gap.end);
}

void describe(auto& keys, Pruning& pruning) {
    keys.value("first_removed", pruning.first_removed);
    keys.value("first_kept", pruning.first_kept);
    keys.hash("last_removed_hash", pruning.last_removed);
    keys.object("after", pruning.begin);
    keys.object("until", pruning.end);
    keys.value("removed_files", pruning.files);
    keys.value("removed_bytes", pruning.length);
}

void describe(auto& keys, cluster::Branch& branch) {
    keys.history("id", branch.id.high, branch.id.low);
    keys.choice("cause", branch.cause, kCauseNames);
    keys.value("position", branch.position);
    keys.time("time", branch.time_ns);
}

void describe(auto& keys, ApplicationFacts& application) {
    keys.value("id", application.id);
    keys.value("name", application.name);
    keys.object("first", application.first);
    keys.value("required", application.is_required);
    keys.value("takes_snapshots", application.takes_snapshots);
}

void describe(auto& keys, ClusterFacts& facts) {
    keys.value("id", facts.cluster_id);
    keys.value("stream_id", facts.stream_id);
    keys.value("term_length", facts.term_length);
    keys.value("mtu", facts.mtu);
    keys.value("segment_length", facts.segment_length);
    keys.value("sequencer", facts.is_sequencer);
    keys.value("services", facts.services);
    keys.list("branches", facts.branches);
    keys.list("applications", facts.applications);
    keys.value("listed_at", facts.listed_at);
}

Manifest::Content content_of_kind(std::size_t kind) {
    const std::array<Manifest::Content, kKindNames.size()> empty{
        Piece{}, MemberSnapshot{}, ApplicationSnapshot{}, Gap{}, Pruning{}};
    return empty[kind];
}

void describe(auto& keys, Manifest& manifest) {
    keys.value("number", manifest.number);
    keys.hash("previous", manifest.previous);
    keys.history("history", manifest.history.high, manifest.history.low);
    keys.time("written", manifest.written_ns);
    std::size_t kind = manifest.content.index();
    keys.choice("kind", kind, kKindNames);
    if (kind != manifest.content.index()) {
        manifest.content = content_of_kind(kind);
    }
    std::visit([&](auto& content) { describe(keys, content); }, manifest.content);
    if (manifest.cluster) {
        keys.object("cluster", *manifest.cluster);
    }
}

bool is_range(const Place& begin, const Place& end) {
    return begin.position >= 0 && end.position > begin.position && end.index >= begin.index;
}

/// Checks what the rest of the program relies on. A file's name must be the one that its manifest implies, so
/// that a manifest cannot make anybody read or remove another file.
bool is_consistent(const Manifest& manifest) {
    const FileEntry* file = manifest.file();
    if (manifest.number == 0 || (file != nullptr && file->name != file_name_for(manifest.content))) {
        return false;
    }
    if (const auto* piece = std::get_if<Piece>(&manifest.content)) {
        return is_range(piece->begin, piece->end) && piece->file.length <= kPieceLengthMax &&
               std::cmp_equal(piece->file.length, piece->end.position - piece->begin.position);
    }
    if (const auto* gap = std::get_if<Gap>(&manifest.content)) {
        return is_range(gap->begin, gap->end);
    }
    const auto* pruning = std::get_if<Pruning>(&manifest.content);
    return pruning == nullptr ||
           (pruning->first_removed < pruning->first_kept && pruning->first_kept < manifest.number);
}

}  // namespace

std::string encode_manifest(const Manifest& manifest) {
    Manifest copy = manifest;
    Json json{{"format", kFormatVersion}};
    KeyWriter keys(json);
    describe(keys, copy);
    return json.dump(1, ' ', true, Json::error_handler_t::replace) + "\n";
}

Result<Manifest> decode_manifest(std::string_view text) {
    const Json json = Json::parse(
        text, [](int depth, Json::parse_event_t, const Json&) { return depth <= kDepthMax; }, false);
    if (!json.is_object()) {
        return fail(ErrorCode::kGeneric, "it is not a JSON object");
    }
    std::string bad_key;
    KeyReader keys(json, bad_key);
    int format = kFormatVersion;
    keys.value("format", format);
    if (format != kFormatVersion) {
        return fail(ErrorCode::kNotSupported, "it has format " + std::to_string(format) +
                                                  ", and this program reads format " +
                                                  std::to_string(kFormatVersion));
    }
    Manifest manifest;
    if (json.contains("cluster")) {
        manifest.cluster = ClusterFacts{};
    }
    describe(keys, manifest);
    if (!bad_key.empty()) {
        return fail(ErrorCode::kGeneric, "its key \"" + bad_key + "\" is missing or invalid");
    }
    if (!is_consistent(manifest)) {
        return fail(ErrorCode::kGeneric, "its values contradict each other");
    }
    return manifest;
}

}  // namespace fulmar::backup
