//! An application receives requests and answers them. It runs as several replicas, which must all
//! compute the same. So it reads no clock, no file and no random number.

use fulmar::{Application, Failure, Message, Progress, RunningHash, SnapshotWriter, Turn};
use std::collections::BTreeMap;
use std::process::ExitCode;

#[derive(Default)]
struct Bank {
    // The order of a HashMap differs between replicas.
    balances: BTreeMap<String, i64>,
}

impl Bank {
    /// A request is a text such as "alice 100" or "alice -30". Returns nothing for any other.
    fn book(&mut self, request: &str) -> Option<String> {
        let (account, amount) = request.trim().split_once(char::is_whitespace)?;
        let amount: i32 = amount.trim().parse().ok()?;
        if account.len() > 64 {
            return None;
        }
        let balance = self.balances.entry(account.to_owned()).or_default();
        match balance.checked_add(amount.into()) {
            Some(sum) if sum >= 0 => *balance = sum,
            _ => return Some(format!("declined: {account} has only {balance}")),
        }
        Some(format!("{account} has {balance}"))
    }
}

impl Application for Bank {
    /// A bad request gets an answer too. A panic would stop every replica at that request.
    fn on_message(&mut self, message: Message, turn: &mut Turn) {
        match self.book(&message.text()) {
            Some(answer) => turn.reply(answer),
            None => turn.reply("expected ACCOUNT AMOUNT"),
        }
    }

    /// A replica that starts again loads the newest snapshot. It has a record for each account.
    fn take_snapshot(&mut self, writer: &mut SnapshotWriter) -> Progress {
        for (account, balance) in &self.balances {
            writer.write(format!("{account} {balance}"));
        }
        Progress::Complete
    }

    fn load_snapshot(&mut self, record: &[u8], _version: u32) -> Result<(), Failure> {
        let record = std::str::from_utf8(record)?;
        let (account, balance) = record.split_once(' ').ok_or("a record has no balance")?;
        self.balances.insert(account.to_owned(), balance.parse()?);
        Ok(())
    }

    /// Replicas compare this number, and it checks each snapshot. It must cover the whole state.
    fn state_hash(&self) -> u64 {
        RunningHash::from_iter(&self.balances).value()
    }
}

/// One replica of the application. `--help` lists its options.
fn main() -> ExitCode {
    // Raise it before you deploy a build that answers differently than the one in production.
    let version = 1;
    fulmar::follow("bank", version, Bank::default)
}

/// Runs three replicas in memory. They lag, crash and restart from snapshots, differently with each
/// seed, and must all compute the same.
#[test]
fn all_replicas_compute_the_same() -> fulmar::Result<()> {
    let amount = |number| if number % 3 == 0 { -50 } else { 30 };
    let requests = (0..500).map(|number| format!("account{} {}", number % 7, amount(number)));
    fulmar::Bench::new(1, Bank::default).run(requests)?;
    Ok(())
}
