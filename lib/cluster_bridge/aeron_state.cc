// source: Aeron 1.53, schema 111, ConsensusModuleSnapshotTaker and ServiceSnapshotTaker.
#include "cluster_bridge/aeron_state.h"

#include <algorithm>
#include <string>

#include "wire/frame.h"

namespace fulmar::bridge {
namespace {

using cluster::ClusterSchema;

enum Mark : std::int32_t { kBeginMark = 0, kEndMark = 2 };
constexpr std::int64_t kModulesMarker = 1;

struct WholeMarker
    : sbe::Message<ClusterSchema, "SnapshotMarker", 100, sbe::Field<"typeId", 1, std::int64_t>,
          sbe::Field<"logPosition", 2, std::int64_t>, sbe::Field<"leadershipTermId", 3, std::int64_t>,
          sbe::Field<"index", 4, std::int32_t>, sbe::Field<"mark", 5, std::int32_t>,
          sbe::Field<"timeUnit", 6, std::int32_t>, sbe::Field<"appVersion", 7, std::int32_t>> {};
struct ContainersSession
    : sbe::Message<ClusterSchema, "ClientSession", 102, sbe::Field<"clusterSessionId", 1, std::int64_t>,
          sbe::Field<"responseStreamId", 2, std::int32_t>, sbe::Data<"responseChannel", 3, sbe::VarAscii>,
          sbe::Data<"encodedPrincipal", 4, sbe::VarBytes>> {};
struct ModulesTimer : sbe::Message<ClusterSchema, "Timer", 104, sbe::Field<"correlationId", 1, std::int64_t>,
                          sbe::Field<"deadline", 2, std::int64_t>> {};
struct ModulesNumbers
    : sbe::Message<ClusterSchema, "ConsensusModule", 105, sbe::Field<"nextSessionId", 1, std::int64_t>,
          sbe::Field<"nextServiceSessionId", 2, std::int64_t>,
          sbe::Field<"logServiceSessionId", 3, std::int64_t>> {};
/// Its sessions, its members, and a repetition of the numbers of the service's messages.
constexpr std::array<std::uint16_t, 3> kUnneededTemplates{103, 106, 107};

Unexpected<Error> damaged_part(const std::string& what) {
    return fail(ErrorCode::kGeneric, what + ", so it is damaged: " + kImportAnother);
}

Status check_later(Bytes entry) {
    if (sbe::Decoder<cluster::NewLeadershipTermEvent>::decode(entry) ||
        sbe::Decoder<cluster::ClusterActionRequest>::decode(entry) ||
        sbe::Decoder<cluster::SessionCloseEvent>::decode(entry)) {
        return Done{};
    }
    return fail(ErrorCode::kGeneric,
        std::string(
            "requests follow the last valid snapshot, and would be lost: start Aeron's members again, ") +
            kShutDownAgain +
            "; if you have just done so, that snapshot has failed, and the service's errors say why");
}

}  // namespace

Status AeronState::begin(Part part, std::int32_t mtu) {
    part_ = part;
    marked_ = Marked::kBefore;
    if (part == Part::kService && !frames_.begin(mtu)) {
        return damaged_part("it has the MTU " + std::to_string(mtu));
    }
    return Done{};
}

Status AeronState::end() const {
    if (begun_ || (part_ != Part::kLog && marked_ != Marked::kAfter) || facts_.next_session_id < 1) {
        return damaged_part("it ends early");
    }
    return Done{};
}

Status AeronState::take(Bytes frame) {
    const wire::DataHeader header = wire::read_data_header(frame.data());
    if (((header.flags & wire::flag::kBegin) != 0) == begun_.has_value()) {
        return damaged_part("a message lacks a fragment");
    }
    std::vector<std::byte> message = std::exchange(begun_, std::nullopt).value_or(std::vector<std::byte>{});
    const bool is_services = part_ == Part::kService && marked_ == Marked::kAfter;
    if (!is_services) {
        message.insert(
            message.end(), frame.begin() + wire::kDataHeaderLength, frame.begin() + header.frame_length);
    }
    if ((header.flags & wire::flag::kEnd) == 0) {
        begun_ = std::move(message);
    } else if (!is_services) {
        return part_ == Part::kLog ? check_later(message) : take_message(message);
    }
    return is_services ? keep_frame(frame) : Done{};
}

Status AeronState::take_message(Bytes message) {
    if (marked_ == Marked::kAfter) {
        return fail(ErrorCode::kGeneric,
            "it has the state of a ConsensusModuleExtension, which our members do not run: keep Aeron's consensus module on fulmar-archive");
    }
    const auto header = sbe::read_header<ClusterSchema>(message);
    if (!header) {
        return damaged_part("it has a message of an unknown schema");
    }
    if (header->version > ClusterSchema::kVersion) {
        return fail(ErrorCode::kGeneric,
            "it has version " + std::to_string(header->version) +
                " of the cluster's messages, which is newer than Aeron 1.53: use a newer Fulmar, or take the snapshot with Aeron 1.53");
    }
    if (header->template_id == WholeMarker::kId || marked_ == Marked::kBefore) {
        return take_marker(message);
    }
    if (part_ == Part::kService) {
        return take_session(message);
    }
    return std::ranges::count(kUnneededTemplates, header->template_id) > 0 ? Done{} : take_of_module(message);
}

Status AeronState::take_marker(Bytes message) {
    const auto marker = sbe::Decoder<WholeMarker>::decode(message);
    const auto* const unit = std::ranges::find(
        kAeronsUnits, static_cast<cluster::ClusterTimeUnit>(marker ? marker->get<"timeUnit">() : -1));
    if (unit == kAeronsUnits.end()) {
        return fail(ErrorCode::kGeneric,
            "its marker names no unit of time, so it is damaged or of a very old Aeron: take the snapshot with a newer one");
    }
    if (marker->get<"typeId">() != (part_ == Part::kModule ? kModulesMarker : kContainersMarker) ||
        marker->get<"logPosition">() != snapshot_.position ||
        marker->get<"mark">() != (marked_ == Marked::kBefore ? kBeginMark : kEndMark)) {
        return fail(ErrorCode::kGeneric,
            "it is not the snapshot that recording.log names: give both directories of one member");
    }
    marked_ = marked_ == Marked::kBefore ? Marked::kInside : Marked::kAfter;
    facts_.time_unit = static_cast<cluster::TimeUnit>(unit - kAeronsUnits.begin());
    facts_.app_version = marker->get<"appVersion">();
    facts_.time_ns = in_nanoseconds(facts_.time_unit, snapshot_.time);
    return part_ == Part::kService ? keep(message) : Done{};
}

Status AeronState::take_of_module(Bytes message) {
    if (const auto timer = sbe::Decoder<ModulesTimer>::decode(message)) {
        ++facts_.timers;
        return owed_.schedule(
            timer->get<"correlationId">(), in_nanoseconds(facts_.time_unit, timer->get<"deadline">()));
    }
    if (const auto numbers = sbe::Decoder<ModulesNumbers>::decode(message)) {
        facts_.next_session_id = numbers->get<"nextSessionId">();
        last_message_ = numbers->get<"logServiceSessionId">();
        const bool is_taken = owed_.load(encoded<NumbersRecord>([this](sbe::Encoder<NumbersRecord>& to) {
            to.set<"nextTimer">(1).set<"loggedMessage">(last_message_);
        }));
        return is_taken ? Status(Done{}) : damaged_part("its numbers are invalid");
    }
    const auto pending = sbe::Decoder<cluster::SessionMessageHeader>::decode(message);
    if (!pending || pending->get<"clusterSessionId">() != ++last_message_) {
        return damaged_part("it has a message that is unknown or out of order");
    }
    ++facts_.messages;
    return owed_.add_message(message.subspan(pending->encoded_length()));
}

/// The session ends, and until then the container must not send to its client's address.
Status AeronState::take_session(Bytes message) {
    const auto session = sbe::Decoder<ContainersSession>::decode(message);
    const cluster::SessionId id = session ? session->get<"clusterSessionId">() : 0;
    if (id <= 0 || id >= facts_.next_session_id) {
        return damaged_part("it has an invalid session");
    }
    ++facts_.sessions;
    owed_.add_ended(id);
    std::vector<std::byte> copy(message.size() + std::string_view(kIpc).size());
    sbe::Encoder<ContainersSession> to(copy);
    to.set<"clusterSessionId">(id)
        .set<"responseStreamId">(kAnswerStream)
        .data<"responseChannel">(std::string_view(kIpc))
        .data<"encodedPrincipal">(session->data<"encodedPrincipal">());
    return keep(*to.finish());
}

Status AeronState::keep(Bytes message) {
    const auto payload_max = static_cast<std::size_t>(frames_.mtu() - wire::kDataHeaderLength);
    for (std::size_t at = 0; at < message.size(); at += payload_max) {
        const Bytes part = message.subspan(at, std::min(payload_max, message.size() - at));
        const auto length = static_cast<std::int32_t>(wire::kDataHeaderLength + std::ssize(part));
        const int flags =
            (at == 0 ? wire::flag::kBegin : 0) | (at + part.size() == message.size() ? wire::flag::kEnd : 0);
        std::vector<std::byte> frame(static_cast<std::size_t>(wire::align_frame(length)));
        wire::write_data_header(frame.data(), {.frame_length = length,
                                                  .flags = static_cast<std::uint8_t>(flags),
                                                  .type = wire::FrameType::kData});
        std::ranges::copy(part, frame.begin() + wire::kDataHeaderLength);
        FULMAR_TRY_VOID(keep_frame(frame));
    }
    return Done{};
}

Status AeronState::keep_frame(Bytes frame) {
    if (!frames_.add(frame)) {
        return damaged_part("a frame is longer than its MTU");
    }
    if (frames_.length() > Options{}.snapshot_max) {
        return fail(ErrorCode::kGeneric,
            "it has more than 512 MiB, which a member cannot give its container: let onTakeSnapshot write less");
    }
    return Done{};
}

bool AeronState::take_snapshot(SnapshotWriter& writer, std::size_t /*bytes_wanted*/) {
    if (blocks_stored_ == frames_.blocks().size()) {
        return owed_.write_next(writer) == 0;
    }
    frames_.store(blocks_stored_++, facts_.time_unit, writer);
    return false;
}

}  // namespace fulmar::bridge
