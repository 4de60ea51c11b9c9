// An application is a class that receives requests and answers them. It runs as several replicas, which must
// all compute the same. So it reads no clock, no file and no random number.
#pragma once

#include <cstdint>
#include <fulmar/application.h>
#include <fulmar/running_hash.h>
#include <map>
#include <sstream>
#include <string>

class Bank final : public fulmar::Application {
  public:
    // A request is a text such as "alice 100" or "alice -30".
    void on_message(const fulmar::Sequenced& message, fulmar::Turn& turn) override {
        if (!message.is_refused) {  // That would be one of this application's own answers.
            turn.reply(book(std::string(message.text())));
        }
    }

    // A replica that starts again loads the newest snapshot. This one has a record for each account.
    bool take_snapshot(fulmar::SnapshotWriter& writer, std::size_t /*bytes_wanted*/) override {
        for (const auto& [account, balance] : balances_) {
            writer.write(account + " " + std::to_string(balance));
        }
        return true;  // It is complete. After false, this function is called again.
    }
    fulmar::Status load_snapshot(std::span<const std::byte> record, std::uint32_t /*version*/) override {
        std::istringstream words(std::string(reinterpret_cast<const char*>(record.data()), record.size()));
        std::string account;
        if (!(words >> account) || !(words >> balances_[account])) {
            return fulmar::fail(fulmar::ErrorCode::kGeneric, "a record is not ACCOUNT BALANCE");
        }
        return fulmar::Done{};
    }

    // Replicas compare this number, and it checks each snapshot. It must cover the whole state.
    [[nodiscard]] std::uint64_t state_hash() const override {
        fulmar::RunningHash hash;
        for (const auto& [account, balance] : balances_) {
            hash.add(account, balance);
        }
        return hash.value();
    }

  private:
    // A bad request gets an answer too. An exception would stop every replica at that request.
    std::string book(const std::string& request) {
        std::istringstream words(request);
        std::string account;
        std::string rest;
        std::int32_t amount = 0;
        if (!(words >> account >> amount) || words >> rest || account.size() > 64) {
            return "expected ACCOUNT AMOUNT";
        }
        std::int64_t& balance = balances_[account];
        if (balance + amount < 0) {
            return "declined: " + account + " has only " + std::to_string(balance);
        }
        balance += amount;
        return account + " has " + std::to_string(balance);
    }

    std::map<std::string, std::int64_t> balances_;
};
