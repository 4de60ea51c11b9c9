//! The owner of a handle of the C library.

use crate::error::{check, Result};
use crate::ffi::{Handle, Status};

/// Closes its handle when it is dropped.
#[derive(Debug)]
pub struct Owned {
    pub raw: Handle,
    close: unsafe extern "C" fn(Handle),
}

impl Owned {
    pub fn open(open: impl FnOnce(&mut Handle) -> Status, close: unsafe extern "C" fn(Handle)) -> Result<Self> {
        let mut raw = Handle::default();
        check(open(&mut raw))?;
        Ok(Self { raw, close })
    }
}

impl Drop for Owned {
    fn drop(&mut self) {
        // SAFETY: handles may be closed in any order and on any thread. All messages borrow their handle's owner.
        unsafe { (self.close)(self.raw) }
    }
}
