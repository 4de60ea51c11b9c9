#include "cluster_member/log_publisher.h"

#include <algorithm>

#include "base/assert.h"
#include "base/plant.h"
#include "cluster_member/channels.h"

namespace fulmar::cluster {
namespace {

constexpr Duration kDestinationRetry = seconds(1);

}  // namespace

bool LogPublisher::prepare(raft::Term term, std::int64_t position, const raft::Membership& members) {
    const Beginning beginning{term, position, members.majority() - 1};
    if (is_started() || prepared_ == beginning) {
        return false;
    }
    drop_prepared();
    prepared_ = beginning;
    (void)ask(beginning);  // start() asks again, and reports an error that lasts.
    return true;
}

void LogPublisher::drop_prepared() {
    if (prepared_) {
        stop();
    }
}

Status LogPublisher::ask(const Beginning& beginning) {
    const auto [term, position, followers] = beginning;
    ++attempts_;
    FULMAR_TRY_VOID(publication_.ask(
        client_, log_channel(options_, term, position, followers, attempts_), options_.log_stream_id));
    return spy_.ask(client_, log_spy_channel(term, attempts_), options_.log_stream_id);
}

void LogPublisher::start(raft::Term term, std::int64_t position, const raft::Membership& members) {
    FULMAR_ASSERT(!is_started(), "one stream at a time");
    error_.reset();
    followers_needed_ = members.majority() - 1;
    const Beginning beginning{term, position, followers_needed_};
    if (prepared_ != beginning || !publication_.is_asked() || !spy_.is_asked()) {
        drop_prepared();
        check(ask(beginning));
    }
    prepared_.reset();
    term_ = term;
    set_members(members);
}

void LogPublisher::stop() {
    if (publication_ != nullptr) {
        publication_->revoke();
    }
    publication_ = {};
    spy_ = {};
    destinations_.clear();
    prepared_.reset();
    term_ = 0;
}

void LogPublisher::check(const Status& status) {
    if (!status && !error_) {
        error_ = status.error();
    }
}

void LogPublisher::set_members(const raft::Membership& members) {
    members_ = members;
    if (publication_ != nullptr) {
        choose_destinations();
    }
}

void LogPublisher::set_member_records(const MemberRecords& member_records) {
    if (member_records_ != member_records) {
        member_records_ = member_records;
    }
    if (is_started() && publication_ != nullptr) {
        choose_destinations();
    }
}

bool LogPublisher::sends_to(raft::MemberId member) const {
    const raft::Member* listed = members_.find(member);
    return listed != nullptr && member != options_.id && options_.find(member) != nullptr &&
           (listed->is_voter || role_in(member_records_, member) == MemberRole::kVoter);
}

void LogPublisher::choose_destinations() {
    FULMAR_SIM_ASSERT(is_started(), "a stream gets destinations only after the election");
    const auto is_gone = [this](const Destination& destination) { return !sends_to(destination.member); };
    for (const Destination& destination : destinations_) {
        if (is_gone(destination) && destination.request != -1) {
            (void)publication_->async_remove_destination(destination.request);
        }
    }
    std::erase_if(destinations_, is_gone);
    for (const raft::Member& member : members_.members) {
        const bool is_known = std::any_of(destinations_.begin(), destinations_.end(),
            [&member](const Destination& destination) { return destination.member == member.id; });
        if (sends_to(member.id) && !is_known) {
            destinations_.push_back({.member = member.id});
        }
    }
}

void LogPublisher::open_destination(Destination& destination, Instant now) {
    if (destination.is_there || now < destination.retry_at) {
        return;
    }
    Status status = Done{};
    if (destination.request == -1) {
        FULMAR_SIM_ASSERT(options_.find(destination.member) != nullptr, "each destination has an address");
        const std::string channel = listen_channel(options_.find(destination.member)->log);
        auto request = publication_->async_add_destination(channel);
        request ? void(destination.request = *request) : void(status = Unexpected{request.error()});
    } else if (auto done = client_.find_operation(destination.request)) {
        destination.is_there = *done;
    } else {
        status = Unexpected{done.error()};
    }
    if (!status) {
        destination.request = -1;
        destination.retry_at = now + kDestinationRetry;
        if (options_.on_error) {
            options_.on_error(status.error());
        }
    }
}

void LogPublisher::poll(Instant now) {
    if (prepared_) [[unlikely]] {
        FULMAR_SIM_ASSERT(!is_started() && destinations_.empty(), "a prepared stream sends nothing");
        (void)publication_.look();
        (void)spy_.look();
        return;
    }
    if (publication_ == nullptr) {
        check(publication_.look());
        if (publication_ != nullptr) {
            choose_destinations();
        }
    }
    if (spy_ == nullptr) {
        check(spy_.look());
    }
    for (Destination& destination : destinations_) {
        open_destination(destination, now);
    }
}

Image* LogPublisher::image() {
    return spy_ != nullptr ? spy_->image_by_session_id(log_session_id(term_)) : nullptr;
}

}  // namespace fulmar::cluster
