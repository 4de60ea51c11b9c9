//! Texts, arguments and options in the forms that the C library takes.

use crate::error::{Error, ErrorKind, Result};
use crate::ffi::Texts;
use std::collections::BTreeMap;
use std::ffi::{CString, OsStr, OsString};
use std::os::unix::ffi::OsStrExt;
use std::ptr::null;

pub fn c_string(text: impl AsRef<OsStr>) -> Result<CString> {
    let text = text.as_ref();
    CString::new(text.as_bytes())
        .map_err(|_| Error::new(ErrorKind::Invalid, format!("{text:?} has a null byte, which C cannot take: remove it")))
}

/// Calls `call` with an array of the texts, and their number.
pub fn with_texts<T>(
    texts: impl IntoIterator<Item = impl AsRef<OsStr>>,
    call: impl FnOnce(Texts, usize) -> Result<T>,
) -> Result<T> {
    let texts = texts.into_iter().map(c_string).collect::<Result<Vec<_>>>()?;
    let pointers: Vec<_> = texts.iter().map(|text| text.as_ptr()).chain([null()]).collect();
    call(pointers.as_ptr(), texts.len())
}

#[derive(Clone, Debug, Default)]
pub struct Options(BTreeMap<&'static str, OsString>);

impl Options {
    pub fn set(&mut self, name: &'static str, value: impl AsRef<OsStr>) {
        let mut option = OsString::from(format!("{name}="));
        option.push(value);
        self.0.insert(name, option);
    }

    pub fn set_default(&mut self, name: &'static str, value: &str) {
        if !self.0.contains_key(name) {
            self.set(name, value);
        }
    }

    pub fn with_texts<T>(&self, call: impl FnOnce(Texts) -> Result<T>) -> Result<T> {
        with_texts(self.0.values(), |texts, _| call(texts))
    }
}

/// Defines a builder's methods, as `fn method(argument: Type) => "option" = value;`.
macro_rules! setters {
    ($($(#[$doc:meta])* fn $method:ident($($argument:ident: $kind:ty)?) => $name:literal = $value:expr;)*) => {$(
        $(#[$doc])*
        pub fn $method(mut self $(, $argument: $kind)?) -> Self {
            self.options.set($name, $value);
            self
        }
    )*};
}
pub(crate) use setters;
