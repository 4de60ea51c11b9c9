//! The writing end of a stream or a raw channel.

use crate::error::{Error, ErrorKind, Result};
use crate::handle::Owned;
use crate::options::c_string;
use crate::{ffi, Client};
use std::net::SocketAddrV4;
use std::time::Duration;

/// Writes to a stream or a raw channel. [`Client::publish`] opens it.
#[derive(Debug)]
pub struct Publication {
    pub(crate) handle: Owned,
    client: Client,
}

/// What has become of an offered message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[must_use = "the message may not have been taken"]
pub enum Offer {
    /// It was taken. This is the stream's position after it.
    Taken(u64),
    /// The stream has no room. [`Client::wait`] returns when it has.
    BackPressured,
    /// The stream has no subscriber, or the topic is not being recorded.
    NotConnected,
}

impl Offer {
    #[inline]
    pub(crate) fn of(status: ffi::Status, position: u64) -> Result<Self> {
        match status {
            ffi::OK => Ok(Self::Taken(position)),
            ffi::BACK_PRESSURED => Ok(Self::BackPressured),
            ffi::NOT_CONNECTED => Ok(Self::NotConnected),
            _ => Err(Error::last(status)),
        }
    }

    /// Returns the stream's position after the message, if it was taken.
    #[inline]
    pub fn position(self) -> Option<u64> {
        match self {
            Self::Taken(position) => Some(position),
            _ => None,
        }
    }
}

impl Client {
    /// Opens a stream for writing, such as `aeron:udp?endpoint=localhost:20121` with the stream id 1001.
    pub fn publish(&self, channel: &str, stream_id: i32) -> Result<Publication> {
        let channel = c_string(channel)?;
        // SAFETY: the library copies the channel.
        Publication::open(self, |opened| unsafe { ffi::fulmar_publication_open(self.raw(), channel.as_ptr(), stream_id, opened) })
    }
}

impl Publication {
    pub(crate) fn open(client: &Client, open: impl FnOnce(&mut ffi::Handle) -> ffi::Status) -> Result<Self> {
        Ok(Self { handle: Owned::open(open, ffi::fulmar_publication_close)?, client: client.share() })
    }

    /// Writes a message if the stream can take it. It never waits.
    pub fn offer(&mut self, message: impl AsRef<[u8]>) -> Result<Offer> {
        self.offer_reserved(message, 0)
    }

    /// Offers a message with a value that subscribers get as its [`reserved_value`](crate::Message::reserved_value).
    pub fn offer_reserved(&mut self, message: impl AsRef<[u8]>, reserved_value: i64) -> Result<Offer> {
        offer(self.handle.raw, message.as_ref(), reserved_value)
    }

    /// Offers a datagram to an address. This is for a raw channel without an endpoint.
    pub fn offer_to(&mut self, message: impl AsRef<[u8]>, address: SocketAddrV4) -> Result<Offer> {
        self.offer_reserved(message, (i64::from(u32::from(*address.ip())) << 16) | i64::from(address.port()))
    }

    /// Writes a message, and waits while the stream has no subscriber or no room. Returns the position after the message.
    ///
    /// After [`ErrorKind::TimedOut`], the message was not written.
    pub fn send(&mut self, message: impl AsRef<[u8]>, timeout: Duration) -> Result<u64> {
        let message = message.as_ref();
        self.persist(timeout, "the message was not written", |handle| offer(handle, message, 0))
    }

    /// Writes each message as [`Publication::send`] does, but costs less. `timeout` bounds each pause.
    ///
    /// The slice advances past each message that was written, so after an error it holds the others.
    pub fn send_many<M: AsRef<[u8]>>(&mut self, messages: &mut &[M], timeout: Duration) -> Result<()> {
        const AT_ONCE: usize = 64;
        while !messages.is_empty() {
            let described: [_; AT_ONCE] = std::array::from_fn(|at| {
                let data = messages.get(at).map_or(&[][..], AsRef::as_ref);
                ffi::fulmar_bytes { data: data.as_ptr(), length: data.len() }
            });
            let count = messages.len().min(AT_ONCE);
            let taken = self.persist(timeout, "the next message was not written", |handle| {
                let mut taken = 0;
                // SAFETY: the library copies the data.
                let status = unsafe { ffi::fulmar_publication_offer_many(handle, described.as_ptr(), count, &mut taken) };
                Offer::of(if taken > 0 { ffi::OK } else { status }, taken as u64)
            })?;
            *messages = &messages[taken as usize..];
        }
        Ok(())
    }

    /// Repeats an attempt until it gives a position.
    pub(crate) fn persist(
        &self,
        timeout: Duration,
        failure: &str,
        attempt: impl Fn(ffi::Handle) -> Result<Offer>,
    ) -> Result<u64> {
        self.client.retry(timeout, || attempt(self.handle.raw).map(Offer::position))?.ok_or_else(|| {
            let obstacle = Error::last(ffi::BACK_PRESSURED);
            Error::new(ErrorKind::TimedOut, format!("{failure} within {} ms: {obstacle}", timeout.as_millis()))
        })
    }
}

#[inline]
fn offer(publication: ffi::Handle, data: &[u8], reserved_value: i64) -> Result<Offer> {
    let mut position = 0;
    // SAFETY: the library copies the data.
    let status =
        unsafe { ffi::fulmar_publication_offer_reserved(publication, data.as_ptr(), data.len(), reserved_value, &mut position) };
    Offer::of(status, position)
}
