//! What an application implements.

use crate::{Message, SnapshotWriter, Turn};

/// Why a snapshot cannot be loaded or written. Any error and any text convert to it.
pub type Failure = Box<dyn std::error::Error + Send + Sync>;

/// Whether a snapshot has more parts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Progress {
    /// The whole state is written.
    Complete,
    /// The method is called again, and no other one in between.
    More,
}

/// What has happened to a gateway or an application.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SourceEvent {
    /// It has opened for the first time.
    Opened,
    /// It has opened again. Its earlier messages that are not in the order yet are dropped.
    Again,
    /// Its connection has ended, or an operator has halted it.
    Gone,
}

/// A deterministic state machine on a sequencer's order.
///
/// Its replicas get the same messages, and must compute the same. So it may not depend on clocks, random numbers, threads,
/// statics or the order of a `HashMap`. [`Bench`](crate::Bench) finds such dependencies.
///
/// A panic counts as an exception does in C++: the replica ends, and an operator can skip the event. A panic in a snapshot
/// or a hash fails only that snapshot or comparison.
#[allow(unused_variables)]
pub trait Application {
    /// Handles a message to this application or to everybody. Answer a malformed one, and do not panic.
    fn on_message(&mut self, message: Message<'_>, turn: &mut Turn);

    /// Writes about [`SnapshotWriter::bytes_wanted`] of the state. Equal states must give equal records.
    fn take_snapshot(&mut self, writer: &mut SnapshotWriter) -> Progress;

    /// Reads one record of a snapshot, before any event. `version` is that of the application that wrote it.
    fn load_snapshot(&mut self, record: &[u8], version: u32) -> Result<(), Failure>;

    /// Computes a hash of the whole state, as with a new [`RunningHash`](crate::RunningHash). It checks each snapshot, and
    /// replicas compare it.
    fn state_hash(&self) -> u64;

    /// Handles a timer that [`Turn::schedule`] has set.
    fn on_timer(&mut self, timer: u64, turn: &mut Turn) {}

    /// Notices that a gateway or an application has come or gone.
    fn on_source(&mut self, source: u16, name: &str, event: SourceEvent, turn: &mut Turn) {}

    /// Notices that the log has refused a message of this application. The text says why. Without this method, a refusal
    /// is ignored by a replica, and fails a bench.
    fn on_refused(&mut self, message: Message<'_>, turn: &mut Turn) {
        turn.has_ignored_refusal = true;
    }

    /// Takes the place of [`on_message`](Self::on_message) for a message that an operator has skipped. It may answer.
    fn on_skipped(&mut self, message: Message<'_>, turn: &mut Turn) {}

    /// Says that the replica has caught up. The index differs between replicas, so the state must not depend on it.
    fn on_live(&mut self, index: u64) {}

    /// Returns a hash that is updated with each change and each load. Replicas then compare it without a pause. An
    /// application either always has one or never.
    fn running_hash(&self) -> Option<u64> {
        None
    }

    /// Returns after how many indexes replicas compare their states, if not by the default. It is asked once.
    fn hash_interval(&self) -> Option<u64> {
        None
    }

    /// Returns the oldest version as which this build can act. Such a build switches in place, and must answer, hash and
    /// write snapshots exactly as the active version does. It is asked once.
    fn oldest_version(&self) -> Option<u32> {
        None
    }

    /// Tells such a build which version to act as from now on. The first call precedes all loads and events.
    fn on_version(&mut self, version: u32) {}

    /// Takes a snapshot in the layout of the older version to which this one hands over. An error cancels the switch.
    fn take_older_snapshot(&mut self, version: u32, writer: &mut SnapshotWriter) -> Result<Progress, Failure> {
        Err("it cannot write an older layout without take_older_snapshot()".into())
    }
}
