//! What can go wrong.

use crate::ffi;
use std::fmt;

/// The result of this crate's functions.
pub type Result<T, E = Error> = std::result::Result<T, E>;

/// Its text says what has failed, why, and how to fix it. Programs decide by its [`kind`](Error::kind).
#[derive(Clone)]
pub struct Error {
    kind: ErrorKind,
    text: Box<str>,
}

/// The part of an error that programs decide by.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ErrorKind {
    /// No other kind fits.
    Failed,
    /// The message was not taken, because too many are in flight. Poll, and try again.
    BackPressured,
    /// The message was not taken, and never will be.
    TooLong,
    /// An argument or an option is wrong.
    Invalid,
    /// The object belongs to the process from which this one was forked.
    Closed,
    /// Another thread is using the same client, or one of its objects. The call has had no effect.
    Busy,
    /// The object has ended for good, or cannot open.
    Ended(EndReason),
    /// A [`Waker`](crate::Waker) has ended a wait, or another thread has dropped an object of the same client.
    Interrupted,
    /// The library has run out of memory.
    NoMemory,
    /// A publication's `send` has not written its message in time, or a `flush` is not complete.
    TimedOut,
    /// The request has no effect and never will, so it is safe to repeat.
    Refused,
    /// The request has no answer. Repeating it may apply it twice.
    NoAnswer {
        /// Its place in the order, if that is known. Otherwise it may still take effect.
        index: Option<u64>,
    },
    /// The replicas of a [`Bench`](crate::Bench) have differed, or a callback has failed.
    BenchFailed,
}

/// Why an object has ended, or did not open.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum EndReason {
    /// No other reason fits.
    Other,
    /// The program has closed it.
    Closed,
    /// A newer gateway has opened the same name.
    Fenced,
    /// An operator has halted it.
    Halted,
    /// The driver, the cluster or the archive did not answer in time. Another attempt may succeed.
    TimedOut,
    /// It was silent for too long.
    DeclaredGone,
    /// A message or a name exceeds its limit.
    TooLong,
    /// A writer of another kind has the same name.
    NameTaken,
    /// The media driver has ended, or has dropped this client.
    DriverGone,
    /// The members do not accept the credentials.
    AuthenticationRejected,
    /// The cluster or the archive refuses it for another reason.
    Refused,
    /// An option is missing or malformed.
    InvalidOptions,
    /// No member still has the part of the log that it needs.
    LogPurged,
    /// The log has an entry that this program cannot read.
    LogUnreadable,
    /// What it has read is not in the cluster's history.
    OtherHistory,
    /// An operator has retired its name.
    Retired,
}

impl EndReason {
    /// The numbers are those of `fulmar/end_reason.h`. The missing ones end only replicas, which print their reasons.
    fn of(number: u32) -> Self {
        match number {
            2 => Self::Closed,
            3 => Self::Fenced,
            4 => Self::Halted,
            5 => Self::TimedOut,
            6 => Self::DeclaredGone,
            7 => Self::TooLong,
            8 => Self::NameTaken,
            9 => Self::DriverGone,
            10 => Self::AuthenticationRejected,
            11 => Self::Refused,
            12 => Self::InvalidOptions,
            13 => Self::LogPurged,
            16 => Self::LogUnreadable,
            17 => Self::OtherHistory,
            19 => Self::Retired,
            _ => Self::Other,
        }
    }
}

impl Error {
    /// Returns what kind of error this is.
    pub fn kind(&self) -> ErrorKind {
        self.kind
    }

    pub(crate) fn new(kind: ErrorKind, text: impl Into<Box<str>>) -> Self {
        Self { kind, text: text.into() }
    }

    /// Copies the thread's last error, which has had this status.
    #[cold]
    pub(crate) fn last(status: ffi::Status) -> Self {
        // SAFETY: the error is never null, and stays valid until this thread's next one.
        let (text, reason) = unsafe {
            let last = &*ffi::fulmar_last_error();
            (ffi::text_at(last.text), last.reason)
        };
        let kind = match status {
            ffi::BACK_PRESSURED => ErrorKind::BackPressured,
            ffi::TOO_LONG => ErrorKind::TooLong,
            ffi::INVALID => ErrorKind::Invalid,
            ffi::CLOSED => ErrorKind::Closed,
            ffi::BUSY => ErrorKind::Busy,
            ffi::ENDED => ErrorKind::Ended(EndReason::of(reason)),
            ffi::INTERRUPTED => ErrorKind::Interrupted,
            ffi::NO_MEMORY => ErrorKind::NoMemory,
            _ => ErrorKind::Failed,
        };
        Self::new(kind, text)
    }
}

#[inline]
pub(crate) fn check(status: ffi::Status) -> Result<()> {
    match status {
        ffi::OK => Ok(()),
        _ => Err(Error::last(status)),
    }
}

impl fmt::Display for Error {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&self.text)
    }
}

/// `unwrap()` and a `main()` that fails print this form, so it does not escape the text.
impl fmt::Debug for Error {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{:?}: {}", self.kind, self.text)
    }
}

impl std::error::Error for Error {}
