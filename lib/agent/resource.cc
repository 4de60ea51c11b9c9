#include "agent/resource.h"

#include <utility>

#include "base/assert.h"
#include "base/plant.h"
#include "layout/shortage_counters.h"

namespace fulmar::agent {

namespace {

void take_answer(const Result<port::Addresses>& found, ResourceTask& task) {
    if (found) {
        task.address = found->front();
        task.addresses = *found;
    } else {
        task.error = found.error();
    }
}

bool take_first_pages(ResourceTask& task) {
    const FirstPages& first = *task.first_pages;
    port::Mapping* mapping = task.mapping.get();
    task.pages = layout::LogPages(mapping->bytes(), first.term_length, first.start,
        [mapping](std::span<std::byte> part) { return mapping->reserve(part).has_value(); });
    return task.pages.open(first.end);
}

void make_file(port::MemoryMap& memory, ResourceTask& task) {
    const std::int64_t usable = memory.usable_space(task.path);
    // A sparse log with very long terms may never be filled, and waits for its pages if it is.
    constexpr std::int64_t kSparseCheckedMax = std::int64_t{192} << 20;
    const std::int64_t needed = task.first_pages ? std::min(task.length, kSparseCheckedMax) : task.length;
    if (task.check_space && (task.first_pages ? memory.space_to_grow(task.path) : usable) < needed) {
        task.error = Error{ErrorCode::kStorageSpace, "insufficient space for " + task.path};
        return;
    }
    task.space_is_low = usable - task.length < task.low_space;
    auto created = task.first_pages ? memory.create_growing(task.path, task.length)
                                    : memory.create(task.path, task.length, true);
    if (!created) {
        task.error = std::move(created).error();
        return;
    }
    task.mapping = std::move(created).value();
    if (task.first_pages && !take_first_pages(task)) {
        task.error = Error{ErrorCode::kStorageSpace, "insufficient space for " + task.path};
        task.mapping.reset();
        (void)memory.remove(task.path);
    }
}

/// Each attempt has a new file name. Without it, one cause is one entry of the error log.
void drop_file_name(std::string& message, const std::string& path) {
    if (const std::size_t at = message.find(path); at != std::string::npos) {
        message.replace(at, path.size(), "a log in " + path.substr(0, path.rfind('/')));
    }
}

void delete_file(port::MemoryMap& memory, ResourceTask& task) {
    task.mapping.reset();
    auto removed = memory.remove(task.path);
    if (!removed && memory.exists(task.path)) {
        task.error = std::move(removed).error();
    }
}

/// A short log is made in less time than its way to a worker and back takes.
bool needs_worker(const ResourceTask& task) {
    constexpr std::int64_t kShortLogMax = std::int64_t{256} * 1024;
    return task.kind == ResourceTask::Kind::kDeleteLog ||
           (task.kind == ResourceTask::Kind::kCreateLog && task.length > kShortLogMax);
}

void execute_file(port::MemoryMap& memory, ResourceTask& task) {
    if (task.kind == ResourceTask::Kind::kCreateLog) {
        make_file(memory, task);
        if (task.error) {
            drop_file_name(task.error->message, task.path);
            if (task.error->code == ErrorCode::kStorageSpace) {
                task.error->message += ": " + std::to_string(task.length) +
                                       " bytes needed; lower the publication's term-length, " +
                                       std::string(layout::kSpaceRemedy);
            }
        }
    } else {
        delete_file(memory, task);
    }
}

}  // namespace

Resource::~Resource() {
    await_files();
}

int Resource::poll(Instant) {
    pages_.poll();  // It counts as no work, which would wake the conductor.
    int work = (look_ups_.empty() ? 0 : ask_again()) + (files_.empty() ? 0 : take_back_files());
    std::int32_t deleted = 0;
    for (ResourceTask* next = nullptr; context_.requests->try_pop(next);) {
        ++work;
        const bool goes_on = next->kind == ResourceTask::Kind::kDeleteLog && ++deleted < next->delete_max;
        take(std::unique_ptr<ResourceTask>(next));
        if (!goes_on) {
            break;
        }
    }
    return work;
}

void Resource::take(std::unique_ptr<ResourceTask> task) {
    if (task->kind == ResourceTask::Kind::kDeleteLog) {
        pages_.remove(task->mapping.get());
    }
    if (task->kind == ResourceTask::Kind::kResolve) {
        task->asked = context_.clock->now();
        const auto found = look_up(task->host, task->asked);
        if (!found) {
            look_ups_.push_back(std::move(task));
            return;
        }
        take_answer(*found, *task);
    } else if (needs_worker(*task) && context_.workers != nullptr && !is_closing_) {
        hand_over(std::move(task));
        return;
    } else {
        execute(*task);
    }
    answer(std::move(task));
}

void Resource::hand_over(std::unique_ptr<ResourceTask> task) {
    port::Job job(
        *context_.workers, [memory = context_.memory, file = task.get()] { execute_file(*memory, *file); });
    files_.push_back({std::move(task), std::move(job)});
}

int Resource::take_back_files() {
    for (FileJob& file : files_) {
        if (file.job.is_done()) {
            answer(std::move(file.task));
        }
    }
    return static_cast<int>(std::erase_if(files_, [](const FileJob& file) { return file.task == nullptr; }));
}

void Resource::await_files() {
    for (const FileJob& file : files_) {
        file.job.wait();
    }
}

void Resource::answer(std::unique_ptr<ResourceTask> task) {
    FULMAR_SIM_ASSERT(
        task->kind != ResourceTask::Kind::kCreateLog || task->error.has_value() == (task->mapping == nullptr),
        "a new log comes with either a mapping or an error");
    if (task->first_pages && task->mapping != nullptr && context_.workers != nullptr) {
        pages_.add(task->mapping.get(), task->pages);
    }
    const bool pushed = context_.results->try_push(task.get());
    FULMAR_ASSERT(pushed, "the conductor bounds outstanding tasks by the queue");
    (void)task.release();
}

void Resource::execute(ResourceTask& task) {
    switch (task.kind) {
        case ResourceTask::Kind::kResolve: break;  // see poll()
        case ResourceTask::Kind::kFindInterface: find_interface(task); break;
        case ResourceTask::Kind::kOpenBinding: open_binding(task); break;
        case ResourceTask::Kind::kCloseBinding: task.binding.reset(); break;
        case ResourceTask::Kind::kCreateLog:
        case ResourceTask::Kind::kDeleteLog: execute_file(*context_.memory, task); break;
        case ResourceTask::Kind::kClose: close(); break;
    }
}

std::optional<Result<port::Addresses>> Resource::look_up(const std::string& host, Instant asked) {
    if (const auto literal = port::parse_ip(host)) {
        return port::Addresses{*literal};
    }
    if (context_.resolver == nullptr) {
        return fail(ErrorCode::kUnknownHost, "cannot resolve '" + host + "': no resolver");
    }
    auto found = context_.resolver->ask(host);
    if (found) {
        context_.look_up_times.on_taken(context_.clock->now() - asked);
    }
    return found;
}

/// An answer is for all who asked for the host.
int Resource::ask_again() {
    int work = 0;
    for (std::size_t i = 0; i < look_ups_.size();) {
        const std::string host = look_ups_[i]->host;
        const auto found = look_up(host, look_ups_[i]->asked);
        if (!found) {
            ++i;
            continue;
        }
        for (auto& task : look_ups_) {
            if (task->host == host) {
                take_answer(*found, *task);
                answer(std::move(task));
                ++work;
            }
        }
        std::erase(look_ups_, nullptr);
    }
    return work;
}

/// From now on files are deleted before the driver polls on, and with it its directory.
void Resource::close() {
    is_closing_ = true;
    await_files();
    (void)take_back_files();
    for (auto& task : look_ups_) {
        task->error = Error{ErrorCode::kResourceTemporarilyUnavailable, "the driver closes"};
        answer(std::move(task));
    }
    look_ups_.clear();
}

void Resource::find_interface(ResourceTask& task) {
    if (context_.resolver == nullptr) {
        task.error = Error{ErrorCode::kInvalidChannel, "cannot look for an interface: no resolver"};
        return;
    }
    auto found = context_.resolver->find_interface(task.interface);
    if (found) {
        task.address = *found;
    } else {
        task.error = std::move(found).error();
    }
}

void Resource::open_binding(ResourceTask& task) {
    const bool has_range = task.bind.local.port == 0 && !task.ports.empty();
    const std::uint32_t tries = has_range ? task.ports.size() : 1;
    for (std::uint32_t i = 0; i < tries; ++i) {
        if (has_range) {
            task.bind.local.port = static_cast<std::uint16_t>(task.ports.low + ports_tried_++ % tries);
        }
        auto opened = task.port->open(task.bind);
        if (opened) {
            task.binding = std::move(opened).value();
            task.error.reset();
            return;
        }
        task.error = std::move(opened).error();
        if (task.error->code == ErrorCode::kInvalidChannel) {
            return;  // The address is wrong, whatever the port.
        }
    }
    if (has_range) {
        task.error->message = "no available ports in range " + std::to_string(task.ports.low) + " " +
                              std::to_string(task.ports.high) + ": " + task.error->message;
    }
}

ResourceClient::~ResourceClient() {
    // Both agents have stopped; what lies in the queues is ours.
    ResourceTask* task = nullptr;
    while (requests_->try_pop(task)) {
        delete task;
    }
    while (results_->try_pop(task)) {
        delete task;
    }
}

std::uint64_t ResourceClient::submit(std::unique_ptr<ResourceTask> task) {
    task->id = next_id_++;
    const std::uint64_t id = task->id;
    if (task->kind == ResourceTask::Kind::kCreateLog) {
        ClientLogs& logs = logs_[task->client_id];
        if (logs.on_the_way == kLogsPerClient) {
            logs.held.push_back(std::move(task));
            ++held_logs_;
            return id;
        }
        ++logs.on_the_way;
    }
    waiting_.push_back(std::move(task));
    push_waiting();
    return id;
}

void ResourceClient::on_log_created(std::int64_t client_id) {
    ClientLogs& logs = logs_.at(client_id);
    FULMAR_SIM_ASSERT(logs.on_the_way > 0 && logs.on_the_way <= kLogsPerClient,
        "each of a client's logs is counted until its result");
    FULMAR_SIM_ASSERT(logs.held.empty() || logs.on_the_way == kLogsPerClient,
        "a log is held back only while its client has its share");
    if (!logs.held.empty()) {
        waiting_.push_back(std::move(logs.held.front()));
        logs.held.pop_front();
        --held_logs_;
    } else if (--logs.on_the_way == 0) {
        logs_.erase(client_id);
    }
}

void ResourceClient::push_waiting() {
    while (!waiting_.empty() && outstanding_ < kResourceQueueCapacity) {
        if (!requests_->try_push(waiting_.front().get())) {
            return;
        }
        (void)waiting_.front().release();
        waiting_.pop_front();
        ++outstanding_;
        has_news_ = true;
    }
}

std::unique_ptr<ResourceTask> ResourceClient::next_result() {
    ResourceTask* task = nullptr;
    if (outstanding_ == 0 || !results_->try_pop(task)) {
        return nullptr;
    }
    --outstanding_;
    if (task->kind == ResourceTask::Kind::kCreateLog) {
        on_log_created(task->client_id);
    }
    push_waiting();
    return std::unique_ptr<ResourceTask>(task);
}

}  // namespace fulmar::agent
