/// A backup on a disk in memory, and a log to fill it with. threads: one.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "backup/catalog_load.h"
#include "backup/chain_writer.h"
#include "backup/new_file.h"
#include "backup/piece_scan.h"
#include "drivers/storage_memory/memory_storage.h"
#include "sequencer/order/encoded.h"
#include "sequencer/order/schema.h"
#include "wire/frame.h"

namespace fulmar::backup::test {

using Bytes = std::vector<std::byte>;

inline constexpr cluster::HistoryId kHistory{0x0123456789abcdef, 7};
inline constexpr std::int64_t kSecond = 1'000'000'000;

/// Index N has the time N seconds.
inline Bytes tick(std::uint64_t index, std::int64_t term = 1) {
    return sequencer::encoded<sequencer::Tick>(0, [&](auto& event) {
        event.template set<"leadershipTerm">(term).template set<"index">(index);
        event.template set<"time">(static_cast<std::int64_t>(index) * kSecond);
    });
}

inline void add_frame(Bytes& log, std::span<const std::byte> payload,
    std::uint8_t flags = wire::flag::kUnfragmented, wire::FrameType type = wire::FrameType::kData) {
    const auto length = static_cast<std::int32_t>(payload.size()) + wire::kDataHeaderLength;
    const std::size_t at = log.size();
    log.resize(at + static_cast<std::size_t>(wire::align_frame(length)));
    wire::write_data_header(log.data() + at, {.frame_length = length, .flags = flags, .type = type});
    std::ranges::copy(payload, log.data() + at + wire::kDataHeaderLength);
}

/// The log holds only ticks, so each index takes one frame of this length.
inline constexpr std::int64_t kTickLength = 64;
inline Place after_index(std::uint64_t index) {
    return {
        static_cast<std::int64_t>(index) * kTickLength, index, static_cast<std::int64_t>(index) * kSecond};
}

class BackupRig {
  public:
    explicit BackupRig(std::uint64_t space = UINT64_MAX, std::uint64_t seed = 1) : disk(space), seed_(seed) {
        restart();
    }

    template <class Job>
    void run(Job& job) {
        while (!job.is_done()) {
            job.poll();
            hub->poll(8);
        }
    }
    std::unique_ptr<CatalogLoad> load(const LoadOptions& options = {}) {
        auto loading = std::make_unique<CatalogLoad>(*hub, options);
        run(*loading);
        return loading;
    }
    /// Ends the process, and starts one that has read the manifests.
    void restart(bool is_power_cut = false) {
        storage_.reset();
        if (is_power_cut) {
            base::Prng draws(seed_);
            disk.power_cut({.torn = true}, draws);
        }
        storage_ = std::make_unique<drivers::MemoryStorage>(disk, drivers::MemoryStorage::Options{++seed_});
        hub = std::make_unique<archive::StorageHub>(*storage_);
        const auto loaded = load();
        REQUIRE_MESSAGE(!loaded->error(), loaded->error()->message);
        catalog = loaded->catalog();
        chain = std::make_unique<ChainWriter>(*hub, catalog, ChainWriter::Role::kRun);
        chain->set_facts(facts);
    }

    /// Writes the file, and returns what its manifest is to say.
    Manifest::Content store(Manifest::Content content, const Bytes& bytes) {
        Manifest manifest{.content = std::move(content)};
        FileEntry& entry = *manifest.file();
        entry = {.length = bytes.size(), .hash = sha256(bytes)};
        entry.name = file_name_for(manifest.content);
        NewFile file(*hub, "data.new", bytes.size(), NewFile::IfExists::kReplace);
        file.complete(entry.name, bytes);
        run(file);
        REQUIRE(!file.error());
        return manifest.content;
    }
    Manifest::Content store_piece(std::uint64_t last_index) {
        const Place begin = catalog.end().value_or(Place{});
        Bytes log;
        for (std::uint64_t index = begin.index + 1; index <= last_index; ++index) {
            add_frame(log, tick(index));
        }
        return store(Piece{.begin = begin, .end = after_index(last_index), .term = 1}, log);
    }
    void append(Manifest::Content content) {
        chain->set_facts(facts);
        for (const auto ticket = chain->append(std::move(content), 0); !chain->is_written(ticket);
             hub->poll(8)) {
            chain->poll({});
            REQUIRE(!chain->error());
            REQUIRE(!chain->trouble());
        }
    }
    void piece(std::uint64_t last_index) { append(store_piece(last_index)); }
    void member_snapshot(std::uint64_t index) {
        append(store(MemberSnapshot{.place = after_index(index), .term = 1}, tick(index)));
    }
    void application_snapshot(sequencer::ApplicationId id, std::uint64_t index) {
        append(store(
            ApplicationSnapshot{.name = "app", .kept = {.application = id, .place = after_index(index)}},
            tick(index)));
    }
    void add_application(sequencer::ApplicationId id, std::uint64_t first_index = 0) {
        facts.applications.push_back({id, "app" + std::to_string(id), after_index(first_index), true, true});
    }

    Bytes read(const std::string& name) {
        const auto opened = disk.open(name);
        REQUIRE(opened.code == port::StorageCompletion::Code::kOk);
        Bytes bytes(disk.length(opened.file));
        REQUIRE(disk.read(opened.file, 0, bytes) == bytes.size());
        disk.close(opened.file);
        return bytes;
    }
    void write(const std::string& name, const Bytes& bytes) {
        (void)disk.remove(name);
        const auto created = disk.create(name, bytes.size());
        REQUIRE(created.code == port::StorageCompletion::Code::kOk);
        REQUIRE(disk.write(created.file, 0, bytes) == port::StorageCompletion::Code::kOk);
        disk.close(created.file);
    }

    drivers::MemoryDisk disk;
    ClusterFacts facts{.is_sequencer = true, .branches = {{kHistory}}};
    std::unique_ptr<archive::StorageHub> hub;
    Catalog catalog;
    std::unique_ptr<ChainWriter> chain;

  private:
    std::uint64_t seed_;
    std::unique_ptr<drivers::MemoryStorage> storage_;
};

}  // namespace fulmar::backup::test
