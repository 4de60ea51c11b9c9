//! Topics: streams that an archive records under a name.

use crate::error::{check, Result};
use crate::options::{setters, Options};
use crate::{ffi, Client, Event, Offer, Publication, Subscription};
use std::path::Path;
use std::ptr::null;
use std::time::Duration;

/// The options of a topic's writer or reader. [`Client::topic`] begins them.
#[derive(Clone, Debug)]
#[must_use]
pub struct Topic<'a> {
    client: &'a Client,
    options: Options,
}

impl Client {
    /// Names a topic, as in `client.topic("quotes").reader("beginning")`.
    pub fn topic(&self, name: &str) -> Topic<'_> {
        let mut options = Options::default();
        options.set("topic", name);
        Topic { client: self, options }
    }
}

impl Topic<'_> {
    setters! {
        /// Names a remote archive's control channel. The default is the archive on the client's driver.
        fn archive(channel: &str) => "archive" = channel;
        /// Names the file with the login for the archive.
        fn credentials_file(file: impl AsRef<Path>) => "credentials-file" = file.as_ref();
        /// Has a reader join the publishers' own stream after it has caught up.
        fn live() => "live" = "true";
        /// Has a reader deliver a certain loss as an [`Event::Gap`], and go on. Without this, its poll fails there, and the
        /// error names the cursor from which to go on.
        fn handle_gaps() => "end-at-loss" = "false";
    }

    /// Opens the topic for writing, and waits for its archive.
    pub fn writer(self) -> Result<TopicWriter> {
        self.options.with_texts(|options| {
            // SAFETY: the library copies the options.
            let open = |opened: &mut _| unsafe { ffi::fulmar_topic_writer_open(self.client.raw(), options, opened) };
            Publication::open(self.client, open).map(TopicWriter)
        })
    }

    /// Opens the topic for reading, and waits for its archive.
    ///
    /// `start` is `beginning`, `now`, a time such as `2026-01-31T12:34:56Z`, or a [`TopicReader::cursor`].
    pub fn reader(mut self, start: &str) -> Result<TopicReader> {
        self.options.set("from", start);
        self.options.set_default("end-at-loss", "true");
        self.options.with_texts(|options| {
            // SAFETY: the library copies the options.
            let open = |opened: &mut _| unsafe { ffi::fulmar_topic_reader_open(self.client.raw(), options, opened) };
            Subscription::open(self.client, open).map(TopicReader)
        })
    }
}

/// Writes to a topic, and only while its archive records it.
///
/// Dropping it waits as [`TopicWriter::close`] does, and prints that call's error on standard error.
#[derive(Debug)]
pub struct TopicWriter(Publication);

impl TopicWriter {
    /// Writes a message if the topic can take it. It never waits.
    pub fn offer(&mut self, message: impl AsRef<[u8]>) -> Result<Offer> {
        self.0.offer(message)
    }

    /// Writes a message as [`Publication::send`] does.
    pub fn send(&mut self, message: impl AsRef<[u8]>, timeout: Duration) -> Result<u64> {
        self.0.send(message, timeout)
    }

    /// Writes messages as [`Publication::send_many`] does.
    pub fn send_many<M: AsRef<[u8]>>(&mut self, messages: &mut &[M], timeout: Duration) -> Result<()> {
        self.0.send_many(messages, timeout)
    }

    /// Waits until all that was written is durable, and returns that position.
    ///
    /// [`ErrorKind::Failed`](crate::ErrorKind::Failed) says once that some messages were not recorded.
    pub fn flush(&mut self, timeout: Duration) -> Result<u64> {
        self.0.persist(timeout, "not all was recorded", |handle| {
            let mut position = 0;
            // SAFETY: the library checks the handle.
            let status = unsafe { ffi::fulmar_topic_writer_flush(handle, &mut position) };
            Offer::of(status, position)
        })
    }

    /// Waits until all that was written is durable. After 5 s without progress it fails, and says what may be lost.
    pub fn close(self) -> Result<()> {
        // SAFETY: the library checks the handle, also when the drop closes it again.
        check(unsafe { ffi::fulmar_close(self.0.handle.raw) })
    }
}

/// Reads a topic. It connects again after its archive's restart.
#[derive(Debug)]
pub struct TopicReader(Subscription);

impl TopicReader {
    /// Returns what has arrived, as [`Subscription::poll`] does.
    #[inline]
    pub fn poll(&mut self, timeout: Duration) -> Result<impl ExactSizeIterator<Item = Event<'_>>> {
        self.0.poll(timeout)
    }

    /// Returns the place after the last event that you have taken. Store it with the events' effects, and give it to
    /// [`Topic::reader`] to go on from there.
    pub fn cursor(&self) -> Result<String> {
        let (inbox, mut cursor) = (&self.0.inbox, null());
        // SAFETY: the text is valid until the next call of this function, and the reader is not `Sync`.
        unsafe {
            check(ffi::fulmar_topic_reader_cursor(inbox.raw(), inbox.taken(), &mut cursor))?;
            Ok(ffi::text_at(cursor))
        }
    }
}
