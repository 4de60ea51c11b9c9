//! A borrowed message, and a gateway's place in the order.

use crate::error::check;
use crate::{ffi, time};
use std::borrow::Cow;
use std::fmt;
use std::net::SocketAddrV4;
use std::str;
use std::time::SystemTime;

/// A message in the library's memory. It is borrowed for a callback, or until the next use of the object that has returned
/// it. Copy what you want to keep:
///
/// ```compile_fail,E0499
/// # let mut subscription = fulmar::Client::open().unwrap().subscribe("aeron:ipc", 1).unwrap();
/// # let timeout = std::time::Duration::ZERO;
/// let first = subscription.poll(timeout).unwrap().next();
/// let second = subscription.poll(timeout).unwrap().next();
/// println!("{first:?} {second:?}");
/// ```
#[derive(Clone, Copy)]
pub struct Message<'a>(pub(crate) &'a ffi::fulmar_message);

impl<'a> Message<'a> {
    /// Returns the bytes.
    #[inline]
    pub fn data(&self) -> &'a [u8] {
        // SAFETY: the data are never null, and live as long as the message.
        unsafe { std::slice::from_raw_parts(self.0.data, self.0.length) }
    }

    /// Returns the bytes as text. Those that are not UTF-8 become U+FFFD.
    pub fn text(&self) -> Cow<'a, str> {
        String::from_utf8_lossy(self.data())
    }

    /// Returns its place in a sequencer's order: 1, 2, 3 and so on. In a stream, this is the position after it.
    pub fn index(&self) -> u64 {
        self.0.index
    }

    /// Returns the order's time, or the start of 1970 if the message is not from a sequencer.
    pub fn time(&self) -> SystemTime {
        time::from_epoch(self.0.time_ns)
    }

    /// Returns the index of the message that this one answers.
    pub fn cause(&self) -> Option<u64> {
        Some(self.0.cause).filter(|&index| index != 0)
    }

    /// Returns the writer's own number for the message.
    pub fn sequence(&self) -> u64 {
        self.0.sequence
    }

    /// Returns the id of its writer in a sequencer's order, which [`Turn::send`](crate::Turn::send) takes.
    pub fn source(&self) -> u16 {
        self.0.source as u16
    }

    /// Returns the recipient's id, or `None` for everybody.
    pub fn to(&self) -> Option<u16> {
        Some(self.0.to).filter(|&id| id != 0)
    }

    /// Returns the session id of its publisher in a stream or a topic.
    pub fn session_id(&self) -> i32 {
        self.0.source
    }

    /// Returns what a stream's publisher has offered with the message.
    pub fn reserved_value(&self) -> i64 {
        self.0.reserved_value
    }

    /// Reads the reserved value as a raw channel sets it by default: as the address of the datagram's sender.
    pub fn sender(&self) -> SocketAddrV4 {
        let value = self.reserved_value();
        SocketAddrV4::new(((value >> 16) as u32).into(), value as u16)
    }

    /// Returns the place after this message, if it comes from a gateway. Store it with the message's effects.
    pub fn bookmark(&self) -> Option<Bookmark> {
        // SAFETY: the bookmark is null, or lives as long as the message.
        unsafe { self.0.bookmark.as_ref() }.copied().map(Bookmark)
    }

    /// Returns a line that the library has written, up to its first byte that is not UTF-8.
    pub(crate) fn line(&self) -> &'a str {
        let data = self.data();
        str::from_utf8(data).or_else(|error| str::from_utf8(&data[..error.valid_up_to()])).unwrap_or_default()
    }
}

impl fmt::Debug for Message<'_> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("Message").field("index", &self.index()).field("text", &self.text()).finish_non_exhaustive()
    }
}

/// A gateway's place in the order. [`GatewayBuilder::bookmark`](crate::GatewayBuilder::bookmark) takes its `to_string()`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Bookmark(pub(crate) ffi::fulmar_bookmark);

impl fmt::Display for Bookmark {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut text = [0; ffi::BOOKMARK_TEXT_SIZE];
        // SAFETY: the buffer has the size that the library asks for, and the text in it ends with a null byte.
        unsafe {
            check(ffi::fulmar_bookmark_text(&self.0, text.as_mut_ptr())).map_err(|_| fmt::Error)?;
            out.write_str(&ffi::text_at(text.as_ptr()))
        }
    }
}
