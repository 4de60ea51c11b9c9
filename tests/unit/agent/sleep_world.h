/// Drivers and clients whose threads sleep in their waiters, in virtual time. A thread runs only when its
/// bell, its packets or its deadline would have woken it, so a missing ring shows as a delay.
#pragma once

#include <algorithm>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "agent/driver_watch.h"
#include "client/waiter_core.h"
#include "driver_harness.h"
#include "fulmar/client.h"
#include "port/wakeups.h"

namespace fulmar::agent {

/// The kernel's part: descriptors, pipes and blocked threads.
class VirtualWakeups final : public port::Wakeups {
  public:
    class Blocked final : public port::Blocker {
      public:
        explicit Blocked(VirtualWakeups& kernel) : kernel_(kernel) {}

        bool block(std::span<port::Readable> descriptors, Duration timeout) override {
            REQUIRE(timeout == Duration{});
            bool is_woken = std::exchange(is_interrupted_, false);
            for (port::Readable& each : descriptors) {
                each.is_ready = kernel_.is_readable(each.descriptor);
                is_woken = is_woken || each.is_ready;
            }
            return is_woken;
        }
        void interrupt() override { is_interrupted_ = true; }
        void yield() override { kernel_.on_yield(); }
        int descriptor() override { return 0; }
        bool delegate(std::span<const port::Readable> descriptors, Duration timeout) override {
            descriptors_.assign(descriptors.begin(), descriptors.end());
            until = kernel_.clock_.now() + timeout;
            return true;
        }
        void forget(int) override {}

        [[nodiscard]] bool is_over() const {
            return is_interrupted_ || kernel_.clock_.now() >= until ||
                   std::ranges::any_of(
                       descriptors_, [&](const auto& each) { return kernel_.is_readable(each.descriptor); });
        }
        Instant until;

      private:
        VirtualWakeups& kernel_;
        std::vector<port::Readable> descriptors_;
        bool is_interrupted_ = false;
    };

    explicit VirtualWakeups(port::Clock& clock) : clock_(clock) {}

    int add_descriptor(std::function<bool()> is_readable) {
        descriptors_.push_back(std::move(is_readable));
        return static_cast<int>(descriptors_.size()) - 1;
    }
    [[nodiscard]] bool is_readable(int descriptor) const {
        return descriptors_.at(static_cast<std::size_t>(descriptor))();
    }

    std::unique_ptr<port::Blocker> make_blocker() override {
        auto blocker = std::make_unique<Blocked>(*this);
        newest = blocker.get();
        return blocker;
    }
    Status create_pipes(const std::string& folder, std::size_t count) override {
        folders_[folder].resize(count);
        for (PipeState& pipe : folders_[folder]) {
            pipe.descriptor = add_descriptor([&pipe] { return pipe.has_bytes; });
        }
        return Done{};
    }
    Result<std::unique_ptr<port::Pipes>> open_pipes(const std::string& folder, std::size_t) override {
        return std::unique_ptr<port::Pipes>(std::make_unique<Folder>(folders_.at(folder), writes));
    }

    Blocked* newest = nullptr;
    std::function<void()> on_yield = [] {};
    int writes = 0;  ///< to pipes

  private:
    struct PipeState {
        int descriptor = -1;
        bool has_bytes = false;
        bool is_taken = false;
    };
    struct Taken final : port::Pipe {
        explicit Taken(PipeState& state) : pipe(state) { pipe.is_taken = true; }
        ~Taken() override { pipe.is_taken = false; }
        [[nodiscard]] int descriptor() const override { return pipe.descriptor; }
        void drain() override { pipe.has_bytes = false; }
        PipeState& pipe;
    };
    struct Folder final : port::Pipes {
        Folder(std::vector<PipeState>& all, int& count) : pipes(all), writes(count) {}
        void write(std::size_t seat) override {
            pipes.at(seat).has_bytes = true;
            ++writes;
        }
        std::unique_ptr<port::Pipe> take(std::size_t seat) override {
            return pipes.at(seat).is_taken ? nullptr : std::make_unique<Taken>(pipes.at(seat));
        }
        std::vector<PipeState>& pipes;
        int& writes;
    };

    port::Clock& clock_;
    std::vector<std::function<bool()>> descriptors_;
    std::map<std::string, std::vector<PipeState>> folders_;
};

/// Gives the queues of a port descriptors, as sockets have.
class WakingPort final : public port::PacketPort {
  public:
    WakingPort(port::PacketPort& inner, VirtualWakeups& kernel)
        : inner_(inner),
          sends_(inner.queue(Role::kSender), kernel),
          receives_(inner.queue(Role::kReceiver), kernel) {}

    [[nodiscard]] std::string_view name() const override { return inner_.name(); }
    [[nodiscard]] std::int32_t payload_max() const override { return inner_.payload_max(); }
    [[nodiscard]] port::Endpoint address() const override { return inner_.address(); }
    [[nodiscard]] int prefix_length() const override { return inner_.prefix_length(); }
    [[nodiscard]] bool has_separate_queues() const override { return true; }
    port::PacketQueue& queue(Role role) override { return role == Role::kSender ? sends_ : receives_; }
    Result<std::unique_ptr<port::Binding>> open(const port::BindRequest& request) override {
        return inner_.open(request);
    }

  private:
    class Queue final : public port::PacketQueue {
      public:
        Queue(port::PacketQueue& inner, VirtualWakeups& kernel)
            : inner_(inner), descriptor_(kernel.add_descriptor([this] { return has_packet(); })) {}

        void add(port::Binding& binding) override { inner_.add(binding); }
        void remove(port::Binding& binding) override {
            if (has_packet() && next_.binding == &binding) {
                inner_.release({&next_, std::exchange(held_, 0)});
            }
            inner_.remove(binding);
        }
        std::size_t receive(Instant, std::span<port::RxPacket> out) override {
            out[0] = has_packet() ? next_ : port::RxPacket{};
            return std::exchange(held_, 0);
        }
        void release(std::span<const port::RxPacket> packets) override { inner_.release(packets); }
        std::size_t send(Instant now, std::span<const port::TxPacket> packets) override {
            return inner_.send(now, packets);
        }
        [[nodiscard]] bool is_costly_to_poll() const override { return true; }
        [[nodiscard]] int descriptor() const override { return descriptor_; }
        [[nodiscard]] const port::QueueStats& stats() const override { return inner_.stats(); }

      private:
        bool has_packet() {
            held_ = held_ > 0 ? held_ : inner_.receive({}, {&next_, 1});
            return held_ > 0;
        }

        port::PacketQueue& inner_;
        int descriptor_;
        port::RxPacket next_;
        std::size_t held_ = 0;
    };

    port::PacketPort& inner_;
    Queue sends_;
    Queue receives_;
};

class SleepWorld {
  public:
    enum class Threading : std::uint8_t { kInline, kShared, kDedicated };
    /// A round of a thread's loop takes this long.
    static constexpr Duration kRound = microseconds(1);

    struct Thread {
        Waiter waiter;
        VirtualWakeups::Blocked* blocked;
        std::function<int()> poll;
        bool spins = false;
        bool is_stopped = false;
        bool is_asleep = false;

        [[nodiscard]] std::uint64_t sleeps() const {
            return waiter.counts().woken + waiter.counts().timed_out + waiter.counts().looks;
        }
    };
    /// A client, and a thread that polls it and then calls `work`.
    struct Program {
        std::unique_ptr<Client> client;
        Thread* thread = nullptr;
        std::function<int()> work = [] { return 0; };
    };

    SleepWorld() : world({.separate_queues = true}), kernel(world.clock) {
        world.memory.set_wakeups(&kernel);
    }

    /// `is_poll_mode`: its port has no descriptors.
    DriverCore& add_driver(Threading threading, bool is_poll_mode = false) {
        const int index = static_cast<int>(drivers_.size());
        port::PacketPort& loop = world.network.port(index);
        port::PacketPort& port = is_poll_mode ? loop : ports_.emplace_back(loop, kernel);
        DriverOptions options = small_options("/driver" + std::to_string(index));
        options.allows_raw = allows_raw;
        DriverCore& core =
            *drivers_.emplace_back(world.make_driver(port, options, static_cast<std::uint64_t>(index) + 1));
        const auto run = [&](Agents agents, std::function<int(Instant)> poll) {
            add_thread([this, poll = std::move(poll)] { return poll(now()); })
                .waiter.core()
                .watch(std::make_unique<DriverWatch>(core, agents));
        };
        if (threading == Threading::kInline) {
            run({true, true, true, true}, [&core](Instant at) { return core.poll_inline(at); });
            return core;
        }
        if (threading == Threading::kShared) {
            run({true, true, true},
                [&core](Instant at) { return core.poll_network(at) + core.poll_conductor(at); });
        } else {
            run({.conductor = true}, [&core](Instant at) { return core.poll_conductor(at); });
            run({.sender = true}, [&core](Instant at) { return core.poll_sender(at); });
            run({.receiver = true}, [&core](Instant at) { return core.poll_receiver(at); });
        }
        run({.resource = true}, [&core](Instant at) { return core.poll_resource(at); });
        return core;
    }

    /// Without `rings` it knows nothing of bells, as a stock client.
    Program& add_program(const DriverCore& driver, bool rings = true) {
        ClientOptions options;
        options.dir = driver.options().dir;
        options.on_wait = [this] { step(); };
        Program& program = programs_.emplace_back();
        world.memory.set_wakeups(rings ? &kernel : nullptr);
        program.client = Client::connect(options, {&world.memory, &world.clock}).value();
        world.memory.set_wakeups(&kernel);
        program.thread = &add_thread([&program] { return program.client->poll() + program.work(); });
        program.thread->waiter.watch(*program.client);
        return program;
    }

    Thread& add_thread(std::function<int()> poll) {
        Waiter waiter(std::make_unique<Waiter::Core>(world.clock, &kernel));
        return threads.emplace_back(Thread{std::move(waiter), kernel.newest, std::move(poll)});
    }

    [[nodiscard]] Instant now() { return world.clock.now(); }
    void run_for(Duration length) {
        for (const Instant end = now() + length; now() < end;) {
            step(end);
        }
    }
    /// Returns how long it took. Fails after a second.
    Duration run_until(const std::function<bool()>& condition) {
        const Instant start = now();
        while (!condition()) {
            REQUIRE(now() - start < seconds(1));
            step();
        }
        return now() - start;
    }

    World world;
    VirtualWakeups kernel;
    bool allows_raw = false;  ///< of the drivers that are added from now on

  private:
    /// Gives each thread that is awake a round. If none is, time goes on to the next deadline.
    void step(Instant end = Instant::never()) {
        Instant next = end;
        for (Thread& thread : threads) {
            if (thread.is_stopped) {
                continue;
            }
            if (thread.is_asleep && !thread.blocked->is_over()) {
                next = earlier(next, thread.blocked->until);
                continue;
            }
            if (std::exchange(thread.is_asleep, false)) {
                thread.waiter.core().end_delegated_sleep();
            }
            const int work = thread.poll();
            thread.is_asleep = !thread.spins && thread.waiter.may_block(work);
            next = earlier(next, now() + kRound);
        }
        world.clock.advance(next - now());
    }

    std::list<WakingPort> ports_;
    std::vector<std::unique_ptr<DriverCore>> drivers_;
    std::list<Program> programs_;

  public:
    std::list<Thread> threads;
};

}  // namespace fulmar::agent
