#include "archive_server/topic_notes.h"

#include <algorithm>
#include <iomanip>
#include <sstream>

#include "archive/catalog_file.h"
#include "archive/checksum.h"
#include "archive/file_reader.h"

namespace fulmar::archive {
namespace {

constexpr std::string_view kNotesHead = "fulmar-topics 1\n";
constexpr std::string_view kNotesHead2 = "fulmar-topics 2\n";
constexpr std::string_view kNotesHead3 = "fulmar-topics 3\n";

std::string last_line_for(std::string_view lines) {
    return "crc32c " + std::to_string(crc32c(std::as_bytes(std::span(lines)))) + "\n";
}

bool read_run(std::istream& in, TopicNote& topic) {
    std::int64_t number = 0;
    TopicRun run;
    int state = 0;
    in >> number >> run.recording_id >> run.began_ms >> run.session_id >> run.initial_term_id >>
        run.image_id >> run.earlier >> run.entry >> run.join >> run.end >> run.latest_ms >> state;
    run.state = static_cast<RunState>(state);
    return number >= 0 && number < topic.run_count && run.join >= 0 && run.end >= run.join &&
           topic.runs.emplace(number, run).second;
}

}  // namespace

struct NoSum {
    void add(std::span<const std::byte> /*bytes*/) {}
    [[nodiscard]] int value() const { return 0; }
};

std::string Notes::text() const {
    std::ostringstream out;
    out.imbue(std::locale::classic());
    const auto has_had_plain = [](const auto& entry) { return entry.second.has_had_plain; };
    const auto has_gaps = [](const auto& entry) {
        return std::ranges::any_of(entry.second.runs, [](const auto& run) { return run.second.gaps > 0; });
    };
    out << (std::ranges::any_of(topics, has_gaps)        ? kNotesHead3
            : std::ranges::any_of(topics, has_had_plain) ? kNotesHead2
                                                         : kNotesHead);
    for (const StreamNote& stream : detached) {
        out << "detached " << std::quoted(stream.channel) << ' ' << stream.stream_id << ' '
            << static_cast<int>(stream.source) << ' ' << std::quoted(stream.sender) << '\n';
    }
    for (const auto& [name, topic] : topics) {
        out << "topic " << name << ' ' << topic.id << ' ' << topic.own_stream_id << ' ' << topic.run_count
            << (topic.has_had_plain ? "\nplain\n" : "\n");
        for (const auto& [number, run] : topic.runs) {
            out << "run " << number << ' ' << run.recording_id << ' ' << run.began_ms << ' ' << run.session_id
                << ' ' << run.initial_term_id << ' ' << run.image_id << ' ' << run.earlier << ' ' << run.entry
                << ' ' << run.join << ' ' << run.end << ' ' << run.latest_ms << ' '
                << static_cast<int>(run.state) << '\n';
            if (run.gaps > 0) {
                out << "gaps " << run.gaps << ' ' << run.last_gap << '\n';
            }
        }
    }
    return out.str() + last_line_for(out.view());
}

std::optional<Notes> Notes::parse(std::string_view text) {
    const std::string_view lines = text.substr(0, text.rfind("crc32c "));
    if (!(lines.starts_with(kNotesHead) || lines.starts_with(kNotesHead2) ||
            lines.starts_with(kNotesHead3)) ||
        text.substr(lines.size()) != last_line_for(lines)) {
        return std::nullopt;
    }
    std::istringstream in{std::string(lines.substr(kNotesHead.size()))};
    in.imbue(std::locale::classic());
    Notes notes;
    TopicNote* topic = nullptr;
    for (std::string word; in >> word;) {
        if (word == "detached") {
            StreamNote& stream = notes.detached.emplace_back();
            int source = 0;
            in >> std::quoted(stream.channel) >> stream.stream_id >> source >> std::quoted(stream.sender);
            stream.source = static_cast<SourceLocation>(source);
        } else if (word == "topic" && in >> word) {
            topic = &notes.topics[word];
            in >> topic->id >> topic->own_stream_id >> topic->run_count;
        } else if (word == "plain" && topic != nullptr) {
            topic->has_had_plain = true;
        } else if (word == "gaps" && topic != nullptr && !topic->runs.empty()) {
            TopicRun& run = topic->runs.rbegin()->second;
            in >> run.gaps >> run.last_gap;
            run.gaps = std::clamp<std::int64_t>(run.gaps, 0, INT32_MAX);
        } else if (word != "run" || topic == nullptr || !read_run(in, *topic)) {
            return std::nullopt;
        }
    }
    return in.eof() ? std::optional(std::move(notes)) : std::nullopt;
}

class NotesFile::Reading final : public FileReader<NoSum> {
  public:
    explicit Reading(StorageHub& hub) : FileReader(hub, kTopicsFileName, 1 << 20, nullptr) {}

    bool is_missing = false;

  private:
    void on_answer(port::StorageCompletion& completion) override {
        is_missing = completion.code == port::StorageCompletion::Code::kNotFound;
        FileReader::on_answer(completion);
    }
};

/// Replaces the file, and closes it.
class NotesFile::Writing final : public StorageTask {
  public:
    Writing(StorageHub& hub, std::string text)
        : StorageTask(hub),
          text_(std::move(text)),
          replacement_(hub, kTopicsFileName, std::as_bytes(std::span(text_))) {}

  private:
    void step() override {
        replacement_.poll();
        if (replacement_.is_done()) {
            replacement_.error() ? fail(*replacement_.error())
                                 : ask({.op = port::StorageRequest::Op::kClose, .file = replacement_.file()});
        }
    }
    void on_answer(port::StorageCompletion& /*completion*/) override { finish(); }

    const std::string text_;
    FileReplacement replacement_;
};

NotesFile::NotesFile(ServerContext& context)
    : context_(context), reading_(std::make_unique<Reading>(context.storage)) {}

NotesFile::~NotesFile() = default;

Result<int> NotesFile::poll_reading() {
    reading_->poll();
    if (!reading_->is_done()) {
        return 0;
    }
    if (!reading_->is_missing) {
        if (reading_->error()) {
            return Unexpected{*reading_->error()};
        }
        const std::vector<std::byte>& bytes = reading_->bytes();
        auto parsed = Notes::parse({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
        if (!parsed) {
            return fail(ErrorCode::kGeneric,
                std::string(kTopicsFileName) +
                    " in the archive's directory is damaged, or is of a later release: restore it from a backup, or "
                    "remove it to begin all topics again, which keeps their recordings");
        }
        notes_ = *std::move(parsed);
    }
    reading_.reset();
    return 1;
}

Result<int> NotesFile::poll() {
    constexpr Duration kRetry = milliseconds(250);
    if (reading_ != nullptr) {
        return poll_reading();
    }
    if (writing_ == nullptr) {
        if (saved_ == wanted_ || context_.now < next_try_) {
            return 0;
        }
        under_way_ = wanted_;
        writing_ = std::make_unique<Writing>(context_.storage, notes_.text());
    }
    writing_->poll();
    if (!writing_->is_done()) {
        return 0;
    }
    failure_ = std::exchange(writing_, nullptr)->error();
    if (failure_) {
        context_.report(failure_->code, failure_->message);
        next_try_ = context_.now + kRetry;
    } else {
        saved_ = under_way_;
    }
    return 1;
}

}  // namespace fulmar::archive
