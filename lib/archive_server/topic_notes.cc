#include "archive_server/topic_notes.h"

#include <algorithm>
#include <iomanip>
#include <ranges>
#include <spanstream>
#include <sstream>
#include <tuple>
#include <utility>

#include "archive/catalog_file.h"
#include "archive/checksum.h"
#include "archive/file_reader.h"

namespace fulmar::archive {
namespace {

constexpr std::string_view kNotesHead = "fulmar-topics 1\n";
constexpr std::string_view kNotesHead2 = "fulmar-topics 2\n";
constexpr std::string_view kNotesHead3 = "fulmar-topics 3\n";

constexpr std::string_view kSumWord = "crc32c";

std::string last_line_for(std::string_view lines) {
    return std::string(kSumWord) + ' ' + std::to_string(crc32c(std::as_bytes(std::span(lines)))) + "\n";
}

/// Returns the numbers of a run's line, without its own and its state.
auto numbers_of(auto& run) {
    return std::tie(run.recording_id, run.began_ms, run.session_id, run.initial_term_id, run.image_id,
        run.earlier, run.entry, run.join, run.end, run.latest_ms);
}

bool is_stored_alike(const TopicRun& a, const TopicRun& b) {
    return numbers_of(a) == numbers_of(b) && a.state == b.state && a.gaps == b.gaps &&
           a.last_gap == b.last_gap;
}

void write_topic(std::ostream& out, const std::string& name, const TopicNote& topic) {
    out << "topic " << name << ' ' << topic.id << ' ' << topic.own_stream_id << ' ' << topic.run_count
        << (topic.has_had_plain ? "\nplain\n" : "\n");
}

void write_run(std::ostream& out, std::int64_t number, const TopicRun& run) {
    out << "run " << number;
    std::apply([&out](auto... each) { ((out << ' ' << each), ...); }, numbers_of(run));
    out << ' ' << static_cast<int>(run.state) << '\n';
    if (run.gaps > 0) {
        out << "gaps " << run.gaps << ' ' << run.last_gap << '\n';
    }
}

/// Only a change may name a run that is known. Returns null for a wrong line.
TopicRun* read_run(std::istream& in, TopicNote& topic, bool is_change) {
    std::int64_t number = 0;
    TopicRun run;
    int state = 0;
    std::apply([&](auto&... each) { ((in >> number) >> ... >> each) >> state; }, numbers_of(run));
    run.state = static_cast<RunState>(state);
    const auto [entry, is_new] = topic.runs.insert_or_assign(number, run);
    const bool is_sound = number >= 0 && number < topic.run_count && run.join >= 0 && run.end >= run.join;
    return is_sound && (is_new || is_change) ? &entry->second : nullptr;
}

/// Reads the lines of `text` after `skipped` bytes, up to their sum. Returns the length with that sum, or 0.
std::size_t read_lines(std::string_view text, std::size_t skipped, Notes& notes) {
    std::ispanstream in(text.substr(skipped));
    in.imbue(std::locale::classic());
    TopicNote* topic = nullptr;
    TopicRun* run = nullptr;
    for (std::string word; in >> word && !in.eof();) {
        if (word == kSumWord) {
            const std::size_t length = skipped + static_cast<std::size_t>(in.tellg()) - word.size();
            const std::string sum = last_line_for(text.substr(0, length));
            return text.substr(length).starts_with(sum) ? length + sum.size() : 0;
        }
        if (word == "detached") {
            StreamNote& stream = notes.detached.emplace_back();
            int source = 0;
            in >> std::quoted(stream.channel) >> stream.stream_id >> source >> std::quoted(stream.sender);
            stream.source = static_cast<SourceLocation>(source);
        } else if (word == "topic" && in >> word) {
            topic = &notes.topics[word];
            run = nullptr;
            in >> topic->id >> topic->own_stream_id >> topic->run_count;
            if (!topic->runs.empty() && topic->runs.rbegin()->first >= topic->run_count) {
                return 0;
            }
        } else if (word == "plain" && topic != nullptr) {
            topic->has_had_plain = true;
        } else if (word == "gaps" && run != nullptr) {
            in >> run->gaps >> run->last_gap;
            run->gaps = std::clamp<std::int64_t>(run->gaps, 0, INT32_MAX);
        } else {
            run = word == "run" && topic != nullptr ? read_run(in, *topic, skipped == 0) : nullptr;
            if (run == nullptr) {
                return 0;
            }
        }
    }
    return 0;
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
        write_topic(out, name, topic);
        for (const auto& [number, run] : topic.runs) {
            write_run(out, number, run);
        }
    }
    return out.str() + last_line_for(out.view());
}

std::optional<std::string> Notes::change_from(Notes& stored) const {
    if (detached != stored.detached ||
        !std::ranges::equal(std::views::keys(topics), std::views::keys(stored.topics))) {
        return std::nullopt;
    }
    std::ostringstream out;
    out.imbue(std::locale::classic());
    for (auto&& [entry, old] : std::views::zip(topics, std::views::values(stored.topics))) {
        const auto& [name, topic] = entry;
        bool is_named = old.run_count != topic.run_count || old.has_had_plain != topic.has_had_plain;
        if (is_named) {
            write_topic(out, name, topic);
            old.run_count = topic.run_count;
            old.has_had_plain = topic.has_had_plain;
        }
        auto known = old.runs.begin();
        for (const auto& [number, run] : topic.runs) {
            known = std::ranges::find_if(
                known, old.runs.end(), [&](const auto& each) { return each.first >= number; });
            if (known != old.runs.end() && known->first == number && is_stored_alike(known->second, run)) {
                continue;
            }
            if (!std::exchange(is_named, true)) {
                write_topic(out, name, topic);
            }
            write_run(out, number, run);
            known = old.runs.insert_or_assign(known, number, run);
        }
    }
    return out.view().empty() ? "" : out.str() + last_line_for(out.view());
}

std::optional<Notes> Notes::parse(std::string_view text) {
    Notes notes;
    const bool has_head =
        text.starts_with(kNotesHead) || text.starts_with(kNotesHead2) || text.starts_with(kNotesHead3);
    for (std::size_t length = has_head ? read_lines(text, kNotesHead.size(), notes) : 0; length > 0;) {
        text.remove_prefix(length);
        // A change has no quoted text, so its end can be found before it is read.
        const std::string_view lines = text.substr(0, text.find("\n" + std::string(kSumWord) + ' ') + 1);
        if (lines.empty() || !text.substr(lines.size()).starts_with(last_line_for(lines))) {
            // Only the last change can be torn, since each is synced before the next is written.
            const std::size_t end = lines.empty() ? std::string_view::npos : text.find('\n', lines.size());
            return end == std::string_view::npos || end + 1 == text.size() ? std::optional(std::move(notes))
                                                                           : std::nullopt;
        }
        length = read_lines(text, 0, notes);
    }
    return std::nullopt;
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

/// Replaces the file if the offset is 0, and otherwise appends to it. It leaves the file closed.
class NotesFile::Writing final : public StorageTask {
  public:
    Writing(StorageHub& hub, std::string text, std::size_t offset)
        : StorageTask(hub),
          text_(std::move(text)),
          offset_(offset),
          replacement_(hub, kTopicsFileName, std::as_bytes(std::span(text_))) {}

  private:
    using Op = port::StorageRequest::Op;

    void step() override {
        if (offset_ > 0) {
            return text_.empty() ? finish() : ask({.op = Op::kOpen, .name = kTopicsFileName});
        }
        replacement_.poll();
        if (replacement_.is_done()) {
            replacement_.error() ? fail(*replacement_.error())
                                 : ask({.op = Op::kClose, .file = replacement_.file()});
        }
    }
    void on_answer(port::StorageCompletion& completion) override {
        if (completion.op == Op::kClose) {
            finish();
        } else if (!completion.ok()) {
            fail(storage_error(completion, std::string("cannot append to ") + kTopicsFileName));
        } else if (completion.op != Op::kOpen) {
            ask({.op = completion.op == Op::kWrite ? Op::kSync : Op::kClose, .file = completion.file});
        } else if (completion.value != offset_) {
            fail({ErrorCode::kGeneric,
                std::string(kTopicsFileName) +
                    " was changed by another program, and is written again: stop the archive before you replace it"});
        } else {
            ask({.op = Op::kWrite,
                .file = completion.file,
                .offset = offset_,
                .data = std::as_bytes(std::span(text_))});
        }
    }

    const std::string text_;
    const std::size_t offset_;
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
        // Changes that a crash has left go with the next write, or at close().
        length_ = notes_.text().size() == bytes.size() ? 0 : bytes.size();
    }
    reading_.reset();
    return 1;
}

void NotesFile::begin_writing() {
    constexpr std::size_t kAppendsFrom = 4096;
    const bool may_append =
        whole_length_ >= kAppendsFrom && length_ < 2 * whole_length_ && !failure_ && !is_closing_;
    std::optional<std::string> text = may_append ? notes_.change_from(stored_) : std::nullopt;
    if (!text) {
        text = notes_.text();
        stored_ = notes_;
        whole_length_ = text->size();
        length_ = 0;
    }
    const std::size_t offset = std::exchange(length_, length_ + text->size());
    under_way_ = wanted_;
    writing_ = std::make_unique<Writing>(context_.storage, *std::move(text), offset);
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
        begin_writing();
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
