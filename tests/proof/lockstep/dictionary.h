/// Translates the code's values into the model's: byte positions into counts of entries, and drawn disks and
/// questions into small numbers. The model numbers its members from 1.
/// threads: one.  errors: throws Objection.
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <map>
#include <string>
#include <variant>
#include <vector>

#include "raft/node.h"

namespace fulmar::proof {

/// The code and the model differ, or an invariant of the model is broken.
struct Objection {
    std::string what;
};

[[noreturn]] inline void failed_assertion(const char* what) {
    throw Objection{std::string("the model's invariant breaks: ") + what};
}
inline void cover(const char* /*what*/) {}

[[noreturn]] inline void differ(const char* field, std::int64_t real, std::int64_t modelled) {
    throw Objection{std::string(field) + " is " + std::to_string(real) + " in the code and " +
                    std::to_string(modelled) + " in the model"};
}
template <class Real, class Modelled>
void same(const char* field, Real real, Modelled modelled) {
    if (static_cast<std::int64_t>(real) != static_cast<std::int64_t>(modelled)) [[unlikely]] {
        differ(field, static_cast<std::int64_t>(real), static_cast<std::int64_t>(modelled));
    }
}

#include "model.h"

class Dictionary {
  public:
    explicit Dictionary(Model& model) : model_(model) {}

    /// The byte positions at which a term's own entries end.
    [[nodiscard]] std::vector<std::int64_t>& ends(int term) { return ends_[static_cast<std::size_t>(term)]; }

    /// Where the entry `count` ends, in a log whose last term is `term`.
    [[nodiscard]] std::int64_t bytes(int term, int count) {
        if (count <= 0) {
            return count;
        }
        const int writer = model_.term_at(term, count);
        return ends(writer).at(static_cast<std::size_t>(count - model_.stream.data[writer].base.length - 1));
    }

    [[nodiscard]] int count(raft::Term last_term, std::int64_t position) {
        if (position <= 0 || position == raft::kAllSent) {
            return position <= 0 ? static_cast<int>(position) : Model::ALL_SENT;
        }
        auto term = static_cast<int>(last_term);
        while (term > 0 && (ends(term).empty() || position < ends(term).front())) {
            term = model_.stream.data[term].base.term;
        }
        const auto found = std::ranges::lower_bound(ends(term), position);
        if (found == ends(term).end() || *found != position) {
            throw Objection{
                "no entry of term " + std::to_string(term) + " ends at " + std::to_string(position)};
        }
        return model_.stream.data[term].base.length + static_cast<int>(found - ends(term).begin()) + 1;
    }

    [[nodiscard]] int disk(raft::MemberId member, const raft::DiskId& disk) {
        if (!disk.is_set()) {
            return Model::UNNAMED;
        }
        std::vector<raft::DiskId>& known = disks_[member];
        const auto found = std::find(known.rbegin(), known.rend(), disk);
        if (found != known.rend()) {
            return static_cast<int>(known.rend() - found);
        }
        known.push_back(disk);
        return static_cast<int>(known.size());
    }

    [[nodiscard]] Model::Membership membership(const raft::Membership& real) {
        Model::Membership seats{};
        for (const raft::Member& member : real.members) {
            seats.data[member.id] = {
                member.is_voter ? Model::Voter : Model::Learner, disk(member.id, member.disk)};
        }
        return seats;
    }

    [[nodiscard]] Model::Message message(const raft::Message& real) {
        Model::Message m{};
        m.sender = real.from + 1;
        m.receiver = real.to + 1;
        m.disk = disk(real.from, real.disk);
        m.term = static_cast<int>(real.term);
        std::visit([&](const auto& body) { fill(m, body); }, real.body);
        return m;
    }

  private:
    [[nodiscard]] int question(std::uint64_t drawn) {
        return questions_.try_emplace(drawn, static_cast<int>(questions_.size()) + 1).first->second;
    }
    [[nodiscard]] Model::Log log(raft::Term term, std::int64_t end) {
        return {static_cast<int>(term), count(term, end)};
    }

    void fill(Model::Message& m, const raft::VoteRequest& request) {
        m.kind = Model::VoteRequest;
        m.is_pre = request.is_pre;
        m.is_transfer = request.is_transfer;
        m.log = log(request.log_term, request.log_end);
    }
    void fill(Model::Message& m, const raft::VoteReply& reply) {
        m.kind = Model::VoteReply;
        m.is_pre = reply.is_pre;
        m.is_granted = reply.is_granted;
    }
    /// No node reads its `log_end`.
    void fill(Model::Message& m, const raft::Heartbeat& heartbeat) {
        m.kind = Model::Heartbeat;
        m.position = count(model_.committed.term, heartbeat.commit);
        m.pledged = count(m.term, heartbeat.pledged);
        m.round = static_cast<int>(heartbeat.round);
    }
    void fill(Model::Message& m, const raft::Ack& ack) {
        m.kind = Model::Ack;
        m.position = count(m.term, ack.position);
        m.round = static_cast<int>(ack.round);
    }
    void fill(Model::Message& m, const raft::MatchRequest& request) {
        m.kind = Model::MatchRequest;
        m.question = question(request.question);
        m.log.term = static_cast<int>(request.log_term);
    }
    /// Its `begin` is 0, as no log is purged here.
    void fill(Model::Message& m, const raft::MatchReply& reply) {
        m.kind = Model::MatchReply;
        m.question = question(reply.question);
        m.log = log(reply.log_term, reply.end);
        m.position = count(model_.committed.term, reply.kept);
    }
    void fill(Model::Message& m, const raft::TimeoutNow& /*request*/) { m.kind = Model::TimeoutNow; }

    Model& model_;
    std::vector<std::vector<std::int64_t>> ends_{Model::TERMS + 1};
    std::vector<raft::DiskId> disks_[Model::MEMBERS];
    std::map<std::uint64_t, int> questions_;
};

}  // namespace fulmar::proof
