#include "sequencer/application/call_guard.h"

#include <algorithm>
#include <exception>
#include <new>

#include "sequencer/order/abandoned.h"

namespace fulmar::sequencer {
namespace {

/// Call it only in a catch block.
std::string describe_exception() {
    try {
        throw;
    } catch (const std::exception& thrown) {
        return std::string("threw: ") + thrown.what();
    } catch (...) {
        return "threw something that is not a std::exception";
    }
}

/// Call it only in a catch block.
bool is_lack_of_memory() {
    try {
        throw;
    } catch (const Abandoned& why) {
        return why.lacks_memory;
    } catch (const std::bad_array_new_length&) {
        return false;  // No memory would be enough.
    } catch (const std::bad_alloc&) {
        return true;
    } catch (...) {
        return false;
    }
}

}  // namespace

Status try_call(std::string_view name, const std::function<void()>& call) {
    try {
        call();
    } catch (...) {
        return fail(ErrorCode::kGeneric, std::string(name) + " " + describe_exception());
    }
    return Done{};
}

void CallGuard::end(EndReason reason, std::uint64_t index, const std::string& why) {
    if (!error_) {
        error_.emplace(
            reason, "the application '" + group_ + "' ended at index " + std::to_string(index) + ": " + why);
        checked_from_ = 0;
        agreement_.on_end();
    }
}

void CallGuard::report(const std::string& what) const {
    if (on_error_) {
        on_error_({ErrorCode::kGeneric, "the application '" + group_ + "' " + what});
    }
}

void CallGuard::mark_in(EventMark& mark, EventMark& exhausted, std::size_t number) {
    mark_ = &mark;
    exhausted_ = &exhausted;
    number_ = number;
    message_tag_ = EventMark::tag(number, Callback::kMessage);
}

bool CallGuard::note_exhaustion() {
    const bool lacks_memory = is_lack_of_memory();
    if (lacks_memory) {
        *exhausted_ = mark_->copy();
    }
    return lacks_memory;
}

void CallGuard::on_throw() {
    const bool lacks_memory = note_exhaustion();
    if (lacks_memory) {  // The status shows it, but only two such ends justify a skip.
        thrown_ = {.fault = mark_->call()};
        thrown_.fault.failure = Failure::kExhausts;
        thrown_.fault.text = kOutOfMemory;
    }
    try {
        throw;
    } catch (const Abandoned& why) {
        return end(EndReason::kOther, cause_, why.what());
    } catch (...) {  // NOLINT(bugprone-empty-catch): the rest handles it
    }
    const std::string what = describe_exception();
    if (!lacks_memory || agreement_.is_rehearsing()) {
        note_throw(what);
    }
    end(EndReason::kApplicationFailed, cause_, "it " + what);
}

void CallGuard::note_throw(const std::string& what) {
    Fault fault = mark_->call();
    std::uint64_t last = outbox_.next() - 1;
    while (last >= outbox_.first() && outbox_.at(last).cause >= fault.index) {
        --last;
    }
    last += agreement_.skew();
    fault.outputs_before = last;
    const std::size_t colon = what.find(": ");
    fault.text = colon == std::string::npos ? "no std::exception" : what.substr(colon + 2);
    // A diverged replica may throw because of its wrong state, so its exception justifies no skip.
    if (!agreement_.may_write() && !agreement_.is_rehearsing()) {
        thrown_ = {.fault = fault};
        return;
    }
    thrown_ = {fault.index, fault.callback == Callback::kMessage ? last : kUnskippable, fault};
}

void CallGuard::call_or_end(Callback callback, std::uint64_t index, const std::function<void()>& call) {
    if (error_) {
        return;
    }
    const EventMark::Scope scope = marked(callback, index);
    if (const Status called = try_call(name_of(callback), call); !called) {
        note_throw(called.error().message);
        end(EndReason::kApplicationFailed, index, called.error().message);
    }
}

void CallGuard::call_in_setup(std::string_view name, const std::function<void()>& call) {
    if (const Status called = try_call(name, call); !called && setup_failure_.empty()) {
        setup_failure_ = called.error().message;
    }
}

void CallGuard::finish_setup() {
    if (!setup_failure_.empty()) {
        const EventMark::Scope scope = marked(Callback::kConstruction, 0);
        note_throw(setup_failure_);
        end(EndReason::kApplicationFailed, 0, setup_failure_);
    }
}

Status CallGuard::try_marked(Callback callback, std::uint64_t index, const std::function<void()>& call) {
    StateCalls& calls = state_calls_[slot_of(callback)];
    if (calls.is_barred) {
        return fail(ErrorCode::kGeneric,
            std::string(name_of(callback)) + " is not called, because two processes have died in it");
    }
    const EventMark::Scope scope = marked(callback, index);
    calls.last_index = index;
    return try_call(name_of(callback), [&] {
        try {
            call();
        } catch (const Abandoned&) {  // The process outlives any other exception of these calls.
            note_exhaustion();
            throw;
        }
    });
}

Status CallGuard::try_load(const std::function<void()>& call) {
    return try_call(name_of(Callback::kLoadSnapshot), [&] {
        try {
            call();
        } catch (...) {
            note_exhaustion();
            throw;
        }
    });
}

bool CallGuard::bars_switch_after(std::uint64_t index) const {
    return std::ranges::any_of(
        barred_switches_, [index](const Fault& each) { return each.is_switch_after(index); });
}

bool CallGuard::has_completed(const Fault& call) const {
    if (call.callback == Callback::kStateHash || call.callback == Callback::kRunningHash) {
        return state_calls_[slot_of(call.callback)].last_index >= call.index;
    }
    return last_snapshot_index() >= call.index && !has_unfinished_snapshot_;
}

}  // namespace fulmar::sequencer
