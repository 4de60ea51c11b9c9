//! The reading end of a stream or a raw channel.

use crate::error::Result;
use crate::handle::Owned;
use crate::inbox::Inbox;
use crate::options::c_string;
use crate::{ffi, Client, Message};
use std::time::Duration;

/// Reads whole messages from a stream or a raw channel. [`Client::subscribe`] opens it.
#[derive(Debug)]
pub struct Subscription {
    pub(crate) inbox: Inbox,
}

/// What a stream or a topic delivers.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum Event<'a> {
    /// A message of a publisher.
    Message(Message<'a>),
    /// Messages are or may be missing.
    Gap(Gap<'a>),
    /// A publisher has come.
    PublisherCame {
        /// Its session id.
        session_id: i32,
        /// Where its stream begins for this reader.
        position: u64,
    },
    /// A publisher has gone.
    PublisherWent {
        /// Its session id.
        session_id: i32,
        /// Where its stream has ended for this reader.
        position: u64,
    },
    /// A line to log, about a trouble from which the reader tries to recover.
    Notice(&'a str),
}

/// A part of a publisher's stream that is or may be missing.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Gap<'a> {
    /// Why it is missing.
    pub cause: GapCause,
    /// The publisher's session id, or 0 if that is not known.
    pub session_id: i32,
    /// Where the gap begins in the publisher's stream.
    pub position: u64,
    /// Its length in bytes, or for a raw subscription in datagrams. It is 0 if that is not known.
    pub length: u64,
    /// A line to log.
    pub text: &'a str,
}

/// Why messages are missing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum GapCause {
    /// Retention has deleted them.
    Purged,
    /// The archive was away, or could not record.
    NotRecorded,
    /// The stream has stopped before its end.
    BrokenOff,
    /// The archive's disk no longer has what was recorded.
    Damaged,
    /// A raw subscription has dropped datagrams, and knows how many.
    Overrun,
    /// The archive was away, and cannot tell whether anybody has published.
    Outage,
    /// The port of a raw subscription may have lost datagrams about here. The length is an upper bound.
    Missed,
    /// The cause is newer than this crate.
    Other,
}

impl GapCause {
    fn of(number: u64) -> Self {
        match number {
            ffi::GAP_PURGED => Self::Purged,
            ffi::GAP_NOT_RECORDED => Self::NotRecorded,
            ffi::GAP_BROKEN_OFF => Self::BrokenOff,
            ffi::GAP_DAMAGED => Self::Damaged,
            ffi::GAP_OVERRUN => Self::Overrun,
            ffi::GAP_OUTAGE => Self::Outage,
            ffi::GAP_MISSED => Self::Missed,
            _ => Self::Other,
        }
    }
}

impl<'a> Event<'a> {
    #[inline]
    fn of(message: Message<'a>) -> Self {
        let (raw, session_id, position) = (message.0, message.0.source, message.0.index);
        match raw.kind {
            ffi::MESSAGE => Self::Message(message),
            ffi::GAP => {
                Self::Gap(Gap { cause: GapCause::of(raw.cause), session_id, position, length: raw.number, text: message.line() })
            }
            ffi::PUBLISHER_CAME => Self::PublisherCame { session_id, position },
            ffi::PUBLISHER_WENT => Self::PublisherWent { session_id, position },
            _ => Self::Notice(message.line()),
        }
    }
}

impl Client {
    /// Opens a stream for reading, such as `aeron:udp?endpoint=0.0.0.0:20121` with the stream id 1001.
    pub fn subscribe(&self, channel: &str, stream_id: i32) -> Result<Subscription> {
        let channel = c_string(channel)?;
        // SAFETY: the library copies the channel.
        Subscription::open(self, |opened| unsafe {
            ffi::fulmar_subscription_open(self.raw(), channel.as_ptr(), stream_id, opened)
        })
    }
}

impl Subscription {
    pub(crate) fn open(client: &Client, open: impl FnOnce(&mut ffi::Handle) -> ffi::Status) -> Result<Self> {
        let handle = Owned::open(open, ffi::fulmar_subscription_close)?;
        Ok(Self { inbox: Inbox::new(client, handle, ffi::fulmar_subscription_poll) })
    }

    /// Returns what has arrived, and waits for up to the timeout until there is something.
    ///
    /// Events that you do not take from the iterator stay for the next poll. To serve several objects, poll each with
    /// `Duration::ZERO`, and then call [`Client::wait`].
    #[inline]
    pub fn poll(&mut self, timeout: Duration) -> Result<impl ExactSizeIterator<Item = Event<'_>>> {
        Ok(self.inbox.poll(timeout)?.map(Event::of))
    }
}
