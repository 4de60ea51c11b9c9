//! A handle that is polled, with its last batch. What a program leaves of a batch stays for its next poll.

use crate::error::{check, Result};
use crate::handle::Owned;
use crate::{ffi, Client, Message};
use std::fmt;
use std::ptr::null;
use std::time::Duration;

type Poll = unsafe extern "C" fn(ffi::Handle, &mut *const ffi::fulmar_batch) -> ffi::Status;

pub struct Inbox {
    handle: Owned,
    client: Client,
    poll: Poll,
    messages: *const *const ffi::fulmar_message,
    count: usize,
    taken: usize,
}

// SAFETY: the batch belongs to the handle, and no thread or other object of the client touches it.
unsafe impl Send for Inbox {}

impl Inbox {
    pub fn new(client: &Client, handle: Owned, poll: Poll) -> Self {
        Self { handle, client: client.share(), poll, messages: null(), count: 0, taken: 0 }
    }

    pub fn raw(&self) -> ffi::Handle {
        self.handle.raw
    }

    pub fn client(&self) -> &Client {
        &self.client
    }

    /// Returns how many messages of the last batch the program has taken.
    pub fn taken(&self) -> usize {
        self.taken
    }

    pub fn is_empty(&self) -> bool {
        self.taken == self.count
    }

    /// Waits for up to the timeout until there is a message.
    #[inline]
    pub fn poll(&mut self, timeout: Duration) -> Result<impl ExactSizeIterator<Item = Message<'_>>> {
        if self.is_empty() {
            self.fetch(timeout)?;
        }
        // SAFETY: a batch stays valid until its handle's next poll, call or close, which the borrow of `self` rules out.
        // A gateway makes no call while messages are left.
        let left = unsafe { ffi::slice_at(self.messages.wrapping_add(self.taken), self.count - self.taken) };
        let taken = &mut self.taken;
        Ok(left.iter().map(move |&message| {
            *taken += 1;
            Message(unsafe { &*message })
        }))
    }

    fn fetch(&mut self, timeout: Duration) -> Result<()> {
        self.client.retry(timeout, || {
            let mut batch = null();
            // SAFETY: no message of the last batch is borrowed any more. A poll that fails gives an empty batch.
            let (status, batch) = unsafe { ((self.poll)(self.handle.raw, &mut batch), &*batch) };
            // Such a call has not reached the object, so a topic's cursor still counts in the last batch.
            if status != ffi::BUSY {
                (self.messages, self.count, self.taken) = (batch.messages, batch.count, 0);
            }
            check(status).map(|()| (batch.count > 0).then_some(()))
        })?;
        Ok(())
    }
}

impl fmt::Debug for Inbox {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("Inbox").field("left", &(self.count - self.taken)).finish_non_exhaustive()
    }
}
