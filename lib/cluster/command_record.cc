#include "cluster/command_record.h"

#include <algorithm>

#include "cluster/history_schema.h"
#include "cluster/operator_schema.h"
#include "fulmar/sbe/decoder.h"
#include "fulmar/sbe/encoder.h"

namespace fulmar::cluster {
namespace {

/// Longer text is cut, so that a record fits into any log, and a claim into a relayed command.
constexpr std::size_t kRecordWordMax = 255;
constexpr std::size_t kClaimedNameMax = 128;

struct ClaimedAuthor : sbe::Message<OperatorSchema, "ClaimedAuthor", 40, sbe::Data<"user", 1, sbe::VarUtf8>,
                           sbe::Data<"host", 2, sbe::VarUtf8>> {};
struct LoginAuthor
    : sbe::Message<OperatorSchema, "LoginAuthor", 41, sbe::Data<"principal", 1, sbe::VarBytes>> {};

}  // namespace

std::string_view to_string(CommandStage stage) {
    switch (stage) {
        case CommandStage::kBegun: return "begun";
        case CommandStage::kDone: return "done";
        case CommandStage::kFailed: return "failed";
    }
    return "unknown";
}

std::vector<std::byte> encode_record(const CommandRecord& record) {
    std::vector<std::byte> bytes(sbe::encoded_length<CommandGiven> + record.author.size() +
                                 record.command.size() + record.subject.size());
    sbe::Encoder<CommandGiven> to(bytes);
    to.set<"leadershipTermId">(record.term)
        .set<"timestamp">(record.time_ns)
        .set<"stage">(static_cast<std::uint8_t>(record.stage));
    to.data<"author">(record.author).data<"command">(record.command).data<"subject">(record.subject);
    bytes.resize(to.finish()->size());
    return bytes;
}

std::optional<CommandRecord> record_in(std::span<const std::byte> entry) {
    if (const auto rise = sbe::Decoder<LevelRises>::decode(entry)) {
        entry = entry.subspan(rise->encoded_length());
    } else if (const auto begins = sbe::Decoder<HistoryBegins>::decode(entry)) {
        entry = entry.subspan(begins->encoded_length());
    }
    const auto from = sbe::Decoder<CommandGiven>::decode(entry);
    if (!from) {
        return std::nullopt;
    }
    return CommandRecord{std::string(from->data<"author">()), std::string(from->data<"command">()),
        std::string(from->data<"subject">()), static_cast<CommandStage>(from->get<"stage">()),
        from->get<"leadershipTermId">(), from->get<"timestamp">()};
}

std::string record_word(std::string_view text) {
    constexpr std::string_view kPlain = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz._-";
    constexpr std::size_t kBase = 16;
    std::string word;
    for (const char character : text.substr(0, kRecordWordMax)) {
        const std::size_t byte = static_cast<unsigned char>(character);
        word += kPlain.find(character) != std::string_view::npos
                    ? std::string{character}
                    : std::string{'%', kPlain[byte / kBase], kPlain[byte % kBase]};
    }
    return word;
}

std::vector<std::byte> encode_claimed_author(std::string_view user, std::string_view host) {
    std::vector<std::byte> bytes(sbe::encoded_length<ClaimedAuthor> + 2 * kClaimedNameMax);
    sbe::Encoder<ClaimedAuthor> to(bytes);
    to.data<"user">(user.substr(0, kClaimedNameMax)).data<"host">(host.substr(0, kClaimedNameMax));
    bytes.resize(to.finish()->size());
    return bytes;
}

std::vector<std::byte> encode_login_author(std::span<const std::byte> principal) {
    principal = principal.first(std::min(principal.size(), kRecordWordMax));
    std::vector<std::byte> bytes(sbe::encoded_length<LoginAuthor> + principal.size());
    sbe::Encoder<LoginAuthor> to(bytes);
    to.data<"principal">(principal);
    bytes.resize(to.finish()->size());
    return bytes;
}

std::string claimed_author(std::span<const std::byte> claim, std::int32_t member) {
    if (const auto login = sbe::Decoder<LoginAuthor>::decode(claim)) {
        return login_author(login->data<"principal">());
    }
    const auto from = sbe::Decoder<ClaimedAuthor>::decode(claim);
    return from ? "user:" + record_word(from->data<"user">()) + "@" + record_word(from->data<"host">())
                : "member:" + std::to_string(member);
}

std::string login_author(std::span<const std::byte> principal) {
    const std::string_view name(reinterpret_cast<const char*>(principal.data()), principal.size());
    return name.empty() ? "anonymous" : "login:" + record_word(name);
}

}  // namespace fulmar::cluster
