// The jobs of the matrix in C++. jobs.h has the command line.
//   stream CHANNEL   writes messages and reads them
//   write TOPIC      flushes after each message, or in bulk at the end
//   runs TOPIC       has a new writer for each round
//   read TOPIC       opens a reader at the beginning
//   request MEMBERS  asks the application "echo"
#include "perf/wide/jobs.h"

#include <stdexcept>
#include <unistd.h>

#include "fulmar/requester.h"
#include "fulmar/transport.h"

namespace fulmar::perf::wide {
namespace {

constexpr Duration kPatience = seconds(60);

void require(bool is_so, std::string_view otherwise) {
    if (!is_so) {
        throw std::runtime_error(std::string(otherwise));
    }
}

struct Reading {
    auto handler() {
        return [this](Message message, const Header& /*header*/) {
            job.bytes += wanted > 0 ? message.size() : 0;
            wanted -= wanted > 0 ? 1U : 0U;
        };
    }
    void await(Transport& transport) {
        while (wanted > 0) {  // NOLINT(bugprone-infinite-loop): the handler counts
            require(transport.poll(kPatience) > 0, "a message has not come");
        }
    }

    Job& job;
    std::size_t wanted = 0;
};

void stream(Job& job) {
    auto transport = Transport::open().value();
    Reading reading{job};
    (void)transport.subscribe(job.target, getpid(), reading.handler()).value();
    ExclusivePublication& publication = *transport.publish(job.target, getpid()).value();
    job.serve([&](std::size_t rounds) {
        job.each_step(rounds, [&](Messages messages) {
            reading.wanted = messages.size();
            require(job.is_bulk ? transport.send_many(publication, messages).result.is_ok()
                                : transport.send(publication, messages[0]).is_ok(),
                "a message was not sent");
            reading.await(transport);
        });
    });
}

void write(Job& job, std::size_t rounds, Transport& transport, TopicWriter& writer) {
    job.each_step(rounds, [&](Messages messages) {
        for (const Message message : messages) {
            require(transport.send(writer, message).is_ok(), "a message was not written");
            job.bytes += message.size();
        }
        if (!job.is_bulk) {
            transport.flush(writer).value();
        }
    });
    transport.flush(writer).value();
}

void request(Job& job) {
    RequesterOptions options{.name = "jobs", .application = "echo", .shares_name = true};
    options.sequencer.members = job.target;
    auto requester = Requester::open(options).value();
    const auto count = [&](const Answer& answer) {
        require(static_cast<bool>(answer), answer.text());
        job.bytes += answer.bytes.size();
    };
    job.serve([&](std::size_t rounds) {
        job.each_step(rounds, [&](Messages messages) {
            for (const Message message : messages) {
                requester.request(message, kPatience, count).value();
            }
            while (requester.open_requests() > 0) {
                requester.poll(kPatience);
            }
        });
    });
}

void run(Job job) {
    if (job.name == "stream") {
        stream(job);
    } else if (job.name == "request") {
        request(job);
    } else if (job.name == "write") {
        auto transport = Transport::open().value();
        TopicWriter& writer = *transport.publish_topic(job.target).value();
        job.serve([&](std::size_t rounds) { write(job, rounds, transport, writer); });
    } else if (job.name == "runs") {
        job.serve([&](std::size_t rounds) {
            for (; rounds > 0; --rounds) {
                auto transport = Transport::open().value();
                write(job, 1, transport, *transport.publish_topic(job.target).value());
            }
        });
    } else {
        job.serve([&](std::size_t rounds) {
            auto transport = Transport::open().value();
            Reading reading{job, rounds * job.messages.size()};
            (void)transport.read_topic(job.target, TopicStart::beginning(), reading.handler()).value();
            reading.await(transport);
        });
    }
}

}  // namespace
}  // namespace fulmar::perf::wide

int main(int argc, char** argv) {
    fulmar::perf::wide::run(fulmar::perf::wide::Job({argv, static_cast<std::size_t>(argc)}));
}
