/// Follows a RaftWorld with the model. For each input of a raft::Node it checks the guard of the model's
/// step, takes that step, and compares the member's state, its messages, its order and its answers.
///
/// The model has no clock, so the code says which timer has fired. The comparison reads Node's private
/// members, for which this is compiled with -fno-access-control.
/// threads: one.  errors: throws Objection.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <span>
#include <string>

#include "tests/proof/lockstep/dictionary.h"
#include "tests/sim/raft_watcher.h"

namespace fulmar::proof {

class Lockstep : public sim::RaftWatcher {
  public:
    using Host = sim::RaftHost;

    [[nodiscard]] std::uint64_t inputs() const { return inputs_; }
    [[nodiscard]] std::string place() const {
        return "input " + std::to_string(inputs_) + " (" + input_ + " of member " + std::to_string(member_) +
               ")";
    }
    void check_invariants() { model_.check_invariants(); }

    void on_cluster(
        const raft::Membership& first, raft::Durability durability, bool followers_commit) override {
        model_.durability = static_cast<Model::Durability>(durability);
        model_.followers_commit = followers_commit;
        model_.found_cluster(static_cast<int>(first.voters()), first.names_disks());
    }

    void on_start(const Host& host) override {
        Model::Node* n = &model_.node.data[host.id];
        count_input("start", host);
        const Model::State state = state_of(host.state);
        const auto length = static_cast<int>(host.log.size());
        if (words_.disk(host.id, host.disk) != n->disk) {
            require(n->disk < Model::DISKS, "a number for another disk");
            model_.lose_disk(n);
        } else if (std::exchange(seen_[host.id].has_started, true)) {
            require(model_.may_restart(n, state, length), "may_restart");
            model_.restart(n, state, length);
        }
        seen_[host.id] = {.has_started = true, .given = host.state};
        compare(host);
        check_invariants();
    }

    void on_tick(const Host& host) override {
        Model::Node* n = begin("tick", host);
        const raft::Node& real = *host.node;
        const bool has_sent = real.messages_.size() > seen_[host.id].messages;
        if (n->role == Model::IsLeader && real.role() != raft::Role::kLeader) {
            model_.step_down(n, has_sent ? real.messages_.back().to + 1 : Model::NOBODY);
        } else if (n->role == Model::IsLeader && has_sent) {
            model_.send_heartbeats(n);
        } else if (has_sent) {
            require(model_.may_time_out(n) && n->state.term < Model::TERMS, "may_time_out");
            model_.ask_for_pre_votes(n);
        }
        compare(host);
    }

    void on_step(const Host& host, const raft::Message& message) override {
        Model::Node* n = begin("step", host);
        const Model::Message m = words_.message(message);
        if (m.disk == model_.node.data[message.from].disk) {
            model_.check_leaving(m);
        }
        const bool is_recent = host.node->term() == n->state.term && host.node->hears_leader();
        model_.step(n, m, is_recent, message.from < host.id);
        compare(host);
    }

    void on_state_durable(const Host& host) override {
        Model::Node* n = begin("on_state_durable", host);
        require(model_.may_keep(n, state_of(host.state)), "may_keep");
        model_.on_state_durable(n, state_of(host.state));
        compare(host);
    }

    void on_log(const Host& host) override {
        Model::Node* n = begin("on_log", host);
        const auto length = static_cast<int>(host.log.size());
        const auto durable = static_cast<int>(host.log.durable());
        require(model_.may_record(n, length, durable), "may_record");
        model_.record_log(n, length, durable);
        compare(host);
    }

    void on_stopped(const Host& host) override {
        Model::Node* n = begin("on_stopped", host);
        require(model_.may_finish_stop(n), "may_finish_stop");
        model_.finish_stop(n);
        compare(host);
        check_invariants();
    }

    void on_truncated(const Host& host) override {
        Model::Node* n = begin("on_truncated", host);
        require(model_.may_finish_cut(n), "may_finish_cut");
        model_.on_truncated(n);
        compare(host);
        check_invariants();
    }

    /// It only moves timers, so the model takes no step.
    void on_leader_unreachable(const Host& host) override {
        (void)begin("on_leader_unreachable", host);
        compare(host);
    }

    void on_read(const Host& host) override {
        Model::Node* n = begin("read", host);
        require(n->role == Model::IsLeader && n->read_count < Model::READS, "room for a leader's read");
        model_.ask_read(n);
        compare(host);
    }

    void on_transfer(const Host& host, raft::MemberId to) override {
        Model::Node* n = begin("transfer", host);
        if (model_.may_transfer(n, to + 1)) {
            model_.transfer(n, to + 1);
        }
        compare(host);
    }

    void on_ready(const Host& host, const raft::Ready& ready) override {
        Model::Node* n = begin("ready", host);
        const int committed = model_.committed.length;
        model_.collect(n, host.node->now_ >= host.node->transfer_until_);
        compare_messages(host, ready.messages);
        compare_order(n, ready.order);
        compare_answers(n, ready.reads);
        Seen& seen = seen_[host.id];
        seen.messages = 0;
        seen.given = ready.state ? ready.state->state : seen.given;
        same("the term to store", seen.given.term, n->state.term);
        same("the vote to store", seen.given.voted_for + 1, n->state.vote);
        model_.obey(n);
        compare_state(host);
        // The invariants of the whole state take longer, so they run only after steps that can break them.
        if (ready.order || (model_.committed.length > committed && !model_.commit_is_on_a_quorum())) {
            check_invariants();
        }
    }

  private:
    struct Seen {
        bool has_started = false;
        raft::State given;         // to the owner
        std::size_t messages = 0;  // of those that wait for ready()
        int membership = -1;       // whose seats were compared
    };

    static Model::State state_of(const raft::State& state) {
        return {static_cast<int>(state.term), state.voted_for + 1};
    }
    static void require(bool holds, const char* guard) {
        if (!holds) {
            throw Objection{std::string("the model does not allow this step: ") + guard};
        }
    }

    void count_input(const char* input, const Host& host) {
        ++inputs_;
        input_ = input;
        member_ = host.id;
    }

    /// Publishing is no input of the node, so the model catches up with that first.
    Model::Node* begin(const char* input, const Host& host) {
        count_input(input, host);
        Model::Node* n = &model_.node.data[host.id];
        if (host.leads == 0) {
            return n;
        }
        const Model::Stream& stream = model_.stream.data[host.leads];
        std::vector<std::int64_t>& ends = words_.ends(static_cast<int>(host.leads));
        for (auto at = static_cast<std::size_t>(stream.base.length) + ends.size(); at < host.log.size();
             ++at) {
            const sim::RaftEntry& entry = host.log.entries()[at];
            ends.push_back(entry.end);
            if (entry.membership) {
                const Model::Membership next = words_.membership(*entry.membership);
                require(model_.may_publish_membership(n, next) && model_.changes < Model::CHANGES,
                    "may_publish_membership");
                model_.publish_membership(n, next);
            } else if (entry.begins == 0) {
                require(model_.may_publish(n), "may_publish");
                model_.publish(n);
            }
        }
        return n;
    }

    std::int64_t pledged_bytes(const Model::Node* n, int count) {
        return count == Model::ALL_SENT ? raft::kAllSent : words_.bytes(n->state.term, count);
    }

    void compare(const Host& host) {
        compare_messages(host, host.node->messages_);
        compare_state(host);
    }

    void compare_state(const Host& host) {
        const raft::Node& real = *host.node;
        Model::Node* n = &model_.node.data[host.id];
        const auto bytes = [&](int count) { return words_.bytes(n->log.term, count); };
        same("term", real.term(), n->state.term);
        same("vote", real.state().voted_for + 1, n->state.vote);
        same("state is durable", real.state_durable_ >= real.state_number_,
            model_.is_at_most(n->state, n->kept));
        same("role", real.role(), n->role);
        same("leader", real.leader() + 1, n->leader);
        same("last term", real.terms().last_term(), n->log.term);
        same("last base", real.terms().last().base, bytes(model_.stream.data[n->log.term].base.length));
        same("log_end", real.log_end(), bytes(n->log.length));
        same("durable", real.durable(), bytes(n->durable));
        same("commit", real.commit(), bytes(n->commit));
        same("log state", real.log_, n->log_state);
        same("an order waits", real.order_.has_value(), n->order != Model::NoOrder);
        same("missing_until", real.missing_until(), 0);
        same("owes_tail", real.owes_tail(), n->owes_tail);
        same("leads", real.leads_, n->leads);
        same("round", real.round_, n->round);
        same("reads", real.reads_.size(), n->read_count);
        same("transfer_to", real.transfer_target() + 1, n->transfer_to);
        const Model::Change& change = model_.change.data[n->members];
        same("membership position", real.membership_position(), bytes(change.entry.length));
        if (std::exchange(seen_[host.id].membership, n->members) != n->members) {
            const Model::Membership seats = words_.membership(real.membership());
            same("membership", std::memcmp(&seats, &change.seat, sizeof seats), 0);
        }
        if (n->role == Model::IsLeader) {
            same("commit_told", real.commit_told_, bytes(n->commit_told));
            same("pledged", real.pledged_, pledged_bytes(n, n->pledged));
            for (const auto& [id, progress] : real.progress_) {
                same("progress.position", progress.position, bytes(n->progress.data[id].position));
                same("progress.kept", progress.kept, bytes(n->progress.data[id].kept));
                same("progress.round", progress.round, n->progress.data[id].round);
            }
        } else if (n->leader != Model::NOBODY) {
            same("is_matched", real.match_ == raft::Node::Match::kFound, n->is_matched);
            same("leader_pledged", real.leader_pledged_, pledged_bytes(n, n->leader_pledged));
            same("heartbeat_round", real.heartbeat_round_, n->heard_round);
            same("told_position", real.told_position_, bytes(n->told));
            same(
                "leader_commit", real.leader_commit(), words_.bytes(model_.committed.term, n->leader_commit));
        }
        if (n->role == Model::IsCandidate || n->role == Model::IsPreCandidate) {
            for (int id = 0; id < Model::MEMBERS; ++id) {
                same("votes", std::ranges::count(real.votes(), id), n->votes.data[id]);
            }
        }
    }

    /// The code spares a learner that lags most heartbeats. In the model the network may lose them.
    static bool is_spared(
        const Host& host, const Model::Message& m, unsigned left, std::span<const raft::Message> rest) {
        const auto is_left = [left](raft::MemberId id) { return (left >> (id + 1) & 1U) != 0; };
        const auto* heartbeat = rest.empty() ? nullptr : std::get_if<raft::Heartbeat>(&rest.front().body);
        return m.kind == Model::Heartbeat && (heartbeat == nullptr || !is_left(rest.front().to)) &&
               std::ranges::none_of(host.node->membership().members,
                   [&](const raft::Member& each) { return each.is_voter && is_left(each.id); });
    }

    /// `all` ends with the messages of this step.
    void compare_messages(const Host& host, std::span<const raft::Message> all) {
        std::size_t& next = seen_[host.id].messages;
        for (const Model::Message& m : std::span(model_.sent.data, std::exchange(model_.sent_count, 0))) {
            unsigned left = 0;  // a bit for each receiver
            for (int j = 1; j <= Model::MEMBERS; ++j) {
                left |= model_.is_sent_to(&model_.node.data[host.id], m, j) ? 1U << j : 0;
            }
            for (; left != 0 && !is_spared(host, m, left, all.subspan(next)); ++next) {
                same("a message is sent", next < all.size(), true);
                const Model::Message real = words_.message(all[next]);
                same("message.kind", real.kind, m.kind);
                same("a message goes to this receiver", true, left >> real.receiver & 1);
                left &= ~(1U << real.receiver);
                same("message.sender", real.sender, m.sender);
                same("message.disk", real.disk, m.disk);
                same("message.term", real.term, m.term);
                same("message.is_pre", real.is_pre, m.is_pre);
                same("message.is_transfer", real.is_transfer, m.is_transfer);
                same("message.is_granted", real.is_granted, m.is_granted);
                same("message.log.term", real.log.term, m.log.term);
                same("message.log.length", real.log.length, m.log.length);
                same("message.position", real.position, m.position);
                same("message.pledged", real.pledged, m.pledged);
                same("message.round", real.round, m.round);
                same("message.question", real.question, m.question);
                same("message.waits", all[next].after.state > host.node->state_durable_, m.waits);
                same("message.after", all[next].after.state,
                    m.waits ? host.node->state_number_ : all[next].after.state);
            }
        }
        same("the number of messages", all.size(), next);
    }

    void compare_order(Model::Node* n, const std::optional<raft::Order>& order) {
        same("order", order ? static_cast<int>(order->kind) + 1 : 0, n->order);
        if (n->order != Model::NoOrder && n->order != Model::Stop) {
            same("order.term", order->term, n->state.term);
            same("order.leader", order->leader + 1, n->leader);
            same("order.position", order->position,
                words_.bytes(n->log.term, n->order == Model::Truncate ? n->match_end : n->log.length));
        }
    }

    /// A refused read shows in the number of those that still wait.
    void compare_answers(Model::Node* n, std::span<const raft::ReadAnswer> answers) {
        int count = 0;
        for (const raft::ReadAnswer& answer : answers) {
            if (answer.position >= 0 && count++ < model_.answer_count) {
                same("a read's position", answer.position,
                    words_.bytes(n->log.term, model_.answers.data[count - 1]));
            }
        }
        same("the number of answered reads", count, std::exchange(model_.answer_count, 0));
    }

    std::unique_ptr<Model> storage_ = std::make_unique<Model>();
    Model& model_ = *storage_;
    Dictionary words_{model_};
    Seen seen_[Model::MEMBERS];
    std::uint64_t inputs_ = 0;
    const char* input_ = "";
    raft::MemberId member_ = 0;
};

}  // namespace fulmar::proof
