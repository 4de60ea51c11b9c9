//! What a callback is lent: a turn for its outputs, or the writer of a snapshot.
//!
//! Their methods return no errors, since an application that went on after one would differ from the other replicas.
//! The first failure is kept instead, and becomes that of the callback.

use crate::{ffi, time};
use std::marker::PhantomData;
use std::time::SystemTime;

/// A handle that is valid only in its callback and on that thread.
#[derive(Debug)]
pub(crate) struct Loan {
    handle: ffi::Handle,
    pub status: ffi::Status,
    not_send: PhantomData<*const ()>,
}

impl Loan {
    pub fn new(handle: ffi::Handle) -> Self {
        Self { handle, status: ffi::OK, not_send: PhantomData }
    }

    #[inline]
    fn call(&mut self, function: impl FnOnce(ffi::Handle) -> ffi::Status) {
        if self.status == ffi::OK {
            self.status = function(self.handle);
        }
    }
}

/// What an application can do about an event. It must have no other outputs.
///
/// A message that is longer than [`max_length`](Self::max_length) comes back to
/// [`on_refused`](crate::Application::on_refused). A turn stays on the thread of its callback:
///
/// ```compile_fail,E0277
/// fn answer(turn: &mut fulmar::Turn) {
///     std::thread::scope(|scope| drop(scope.spawn(|| turn.reply("hello"))));
/// }
/// ```
#[derive(Debug)]
pub struct Turn {
    pub(crate) loan: Loan,
    pub(crate) has_ignored_refusal: bool,
}

// SAFETY: in each method, the library checks the handle and copies the data.
impl Turn {
    /// Sends to the writer of the event. It does nothing for a timer or a refusal.
    pub fn reply(&mut self, message: impl AsRef<[u8]>) {
        let data = message.as_ref();
        self.loan.call(|turn| unsafe { ffi::fulmar_turn_reply(turn, data.as_ptr(), data.len()) });
    }

    /// Sends to one gateway or application, whose id is a [`Message::source`](crate::Message::source).
    pub fn send(&mut self, to: u16, message: impl AsRef<[u8]>) {
        let data = message.as_ref();
        self.loan.call(|turn| unsafe { ffi::fulmar_turn_send(turn, to, data.as_ptr(), data.len()) });
    }

    /// Sends to everybody.
    pub fn publish(&mut self, message: impl AsRef<[u8]>) {
        let data = message.as_ref();
        self.loan.call(|turn| unsafe { ffi::fulmar_turn_publish(turn, data.as_ptr(), data.len()) });
    }

    /// Calls [`on_timer`](crate::Application::on_timer) when the order's time reaches `at`, which you compute from
    /// [`time`](Self::time). Scheduling a timer again moves it.
    pub fn schedule(&mut self, timer: u64, at: SystemTime) {
        self.loan.call(|turn| unsafe { ffi::fulmar_turn_schedule(turn, timer, time::since_epoch(at)) });
    }

    /// Cancels the timer if it is set.
    pub fn cancel(&mut self, timer: u64) {
        self.loan.call(|turn| unsafe { ffi::fulmar_turn_cancel(turn, timer) });
    }

    /// Returns the event's time, which is the same on all replicas.
    pub fn time(&self) -> SystemTime {
        time::from_epoch(self.facts().0)
    }

    /// Returns the length in bytes of the longest message that the log accepts.
    pub fn max_length(&self) -> usize {
        self.facts().1
    }

    /// Returns the version whose rules apply to this event. See [`oldest_version`](crate::Application::oldest_version).
    pub fn version(&self) -> u32 {
        self.facts().2
    }

    fn facts(&self) -> (i64, usize, u32) {
        let mut facts = (0, 0, 0);
        // It fails only outside the turn's callback.
        unsafe { ffi::fulmar_turn_get(self.loan.handle, &mut facts.0, &mut facts.1, &mut facts.2) };
        facts
    }
}

/// Takes a snapshot's records, in the order in which [`load_snapshot`](crate::Application::load_snapshot) gets them.
#[derive(Debug)]
pub struct SnapshotWriter {
    pub(crate) loan: Loan,
    pub(crate) bytes_wanted: usize,
}

impl SnapshotWriter {
    /// The length in bytes of the longest record.
    pub const RECORD_MAX: usize = ffi::RECORD_MAX;

    /// Writes one record. An empty one, or one longer than [`RECORD_MAX`](Self::RECORD_MAX), fails the snapshot.
    pub fn write(&mut self, record: impl AsRef<[u8]>) {
        let data = record.as_ref();
        // SAFETY: the library checks the handle and copies the data.
        self.loan.call(|writer| unsafe { ffi::fulmar_writer_write(writer, data.as_ptr(), data.len()) });
    }

    /// Returns about how much this call should write. A small state may ignore it.
    pub fn bytes_wanted(&self) -> usize {
        self.bytes_wanted
    }
}
