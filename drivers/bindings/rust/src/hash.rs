//! A hash of an application's state that is the same in every build and every language.

use crate::ffi;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// A hash of entries that does not depend on their order. Each entry is a [`Field`], or a tuple of them.
///
/// Begin the entries of different tables with different numbers, and give an entry its rank if that counts.
///
/// ```
/// let mut hash = fulmar::RunningHash::default();
/// hash.add(("alice", 100));
/// hash.remove(("alice", 100));
/// assert_eq!(hash.value(), 0);
/// ```
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RunningHash(u64);

impl RunningHash {
    /// Adds an entry.
    pub fn add(&mut self, entry: impl Field) {
        self.0 = self.0.wrapping_add(entry.mix_into(ffi::HASH_SEED));
    }

    /// Removes an entry, whose fields must have the values with which it was added.
    pub fn remove(&mut self, entry: impl Field) {
        self.0 = self.0.wrapping_sub(entry.mix_into(ffi::HASH_SEED));
    }

    /// Returns the hash, which is 0 without entries.
    pub fn value(&self) -> u64 {
        self.0
    }
}

impl<F: Field> FromIterator<F> for RunningHash {
    fn from_iter<I: IntoIterator<Item = F>>(entries: I) -> Self {
        let mut hash = Self::default();
        entries.into_iter().for_each(|entry| hash.add(entry));
        hash
    }
}

/// A value that a [`RunningHash`] takes. `std::hash::Hash` cannot serve, since its bytes may change with the compiler.
pub trait Field {
    /// Returns the hash of an entry after this field. A struct passes the call on to a tuple of its fields.
    fn mix_into(&self, hash: u64) -> u64;
}

impl Field for u64 {
    fn mix_into(&self, hash: u64) -> u64 {
        // SAFETY: it has no preconditions.
        unsafe { ffi::fulmar_hash_number(hash, *self) }
    }
}

impl Field for [u8] {
    fn mix_into(&self, hash: u64) -> u64 {
        // SAFETY: it only reads the bytes.
        unsafe { ffi::fulmar_hash_bytes(hash, self.as_ptr(), self.len()) }
    }
}

impl<const N: usize> Field for [u8; N] {
    fn mix_into(&self, hash: u64) -> u64 {
        self[..].mix_into(hash)
    }
}

impl<F: Field + ?Sized> Field for &F {
    fn mix_into(&self, hash: u64) -> u64 {
        (**self).mix_into(hash)
    }
}

macro_rules! hashed_as {
    ($value:ident => $other:expr; $($kind:ty),*) => {$(
        impl Field for $kind {
            fn mix_into(&self, hash: u64) -> u64 {
                let $value = self;
                $other.mix_into(hash)
            }
        }
    )*};
}
hashed_as!(number => *number as u64; bool, char, i8, i16, i32, i64, isize, u8, u16, u32, usize);
hashed_as!(number => number.to_bits(); f32, f64);
hashed_as!(text => text.as_bytes(); str, String);
hashed_as!(bytes => bytes.as_slice(); Vec<u8>);
hashed_as!(duration => (duration.as_secs(), duration.subsec_nanos()); Duration);
hashed_as!(time => time.duration_since(UNIX_EPOCH).unwrap_or_default(); SystemTime);

macro_rules! tuples {
    ($(($($kind:ident $place:tt),*))*) => {$(
        impl<$($kind: Field),*> Field for ($($kind,)*) {
            fn mix_into(&self, mut hash: u64) -> u64 {
                $(hash = self.$place.mix_into(hash);)*
                hash
            }
        }
    )*};
}
tuples!((A 0, B 1) (A 0, B 1, C 2) (A 0, B 1, C 2, D 3) (A 0, B 1, C 2, D 3, E 4) (A 0, B 1, C 2, D 3, E 4, F 5));
