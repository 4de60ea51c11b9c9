//! The part of `fulmar/c.h` that total.rs needs, and a safe layer on it. It is for editions up to 2021, and stays for
//! the programs that include it. The crate in this folder does not use it.
#![allow(dead_code)] // The structs have all the header's fields.

use std::ffi::{c_void, CStr, CString};
use std::mem::size_of;
use std::os::raw::{c_char, c_int};
use std::panic::{catch_unwind, AssertUnwindSafe};
use std::ptr::{null, null_mut};
use std::time::Duration;

// ---- the header

/// It is no enum, because a later library may return other values.
type Status = c_int;
type Handle = *mut c_void;
const OK: Status = 0;
const ANSWERED: u8 = 1;

#[repr(C)]
pub struct Error {
    pub size: usize,
    pub text: *const c_char,
    pub reason_name: *const c_char,
    pub reason: u32,
}

#[repr(C)]
pub struct Message {
    pub size: usize,
    pub data: *const u8,
    pub length: usize,
    pub index: u64,
    pub time_ns: i64,
    pub cause: u64,
    pub sequence: u64,
    pub number: u64,
    pub bookmark: *const c_void,
    pub source: i32,
    pub to: u16,
    pub kind: u8,
    pub reserved_value: i64,
}

/// The beginning of `fulmar_application`. Its size tells the library that the other callbacks are missing.
#[repr(C)]
pub struct Table {
    pub size: usize,
    pub on_message: unsafe extern "C" fn(Handle, *const Message, Handle) -> Status,
    pub take_snapshot: unsafe extern "C" fn(Handle, Handle, usize, *mut c_int) -> Status,
    pub load_snapshot: unsafe extern "C" fn(Handle, *const u8, usize, u32) -> Status,
    pub state_hash: unsafe extern "C" fn(Handle, *mut u64) -> Status,
    pub destroy: unsafe extern "C" fn(Handle),
}

#[repr(C)]
pub struct Factory {
    pub size: usize,
    pub name: *const c_char,
    pub version: u32,
    pub create: unsafe extern "C" fn(Handle, *mut Handle, *mut *const Table) -> Status,
    pub context: Handle,
    pub build: *const c_char,
    pub check_command: *const *const c_char,
    pub check_environment: *const *const c_char,
}

#[link(name = "fulmar_c")]
extern "C" {
    fn fulmar_last_error() -> *const Error;
    fn fulmar_fail(text: *const c_char) -> Status;
    fn fulmar_follow(factory: *const Factory, argc: c_int, argv: *const *const c_char) -> c_int;
    fn fulmar_turn_reply(turn: Handle, data: *const u8, length: usize) -> Status;
    fn fulmar_writer_write(writer: Handle, record: *const u8, length: usize) -> Status;
    fn fulmar_client_open(options: *const *const c_char, client: *mut Handle) -> Status;
    fn fulmar_client_close(client: Handle);
    fn fulmar_gateway_open(client: Handle, options: *const *const c_char, gateway: *mut Handle) -> Status;
    fn fulmar_gateway_close(gateway: Handle);
    fn fulmar_gateway_call(gateway: Handle, data: *const u8, length: usize, timeout_ns: i64, end: *mut *const Message) -> Status;
}

fn check(status: Status) -> Result<(), String> {
    match status {
        OK => Ok(()),
        // SAFETY: the error and its text are never null.
        _ => Err(unsafe { CStr::from_ptr((*fulmar_last_error()).text) }
            .to_string_lossy()
            .into_owned()),
    }
}

fn c_string(text: &str) -> CString {
    CString::new(text.replace('\0', "\\0")).unwrap_or_default()
}

/// Calls `call` with an array of C strings that ends with null.
fn with_strings<T>(texts: &[String], call: impl FnOnce(*const *const c_char) -> T) -> T {
    let strings: Vec<CString> = texts.iter().map(|text| c_string(text)).collect();
    let pointers: Vec<*const c_char> = strings.iter().map(|text| text.as_ptr()).chain([null()]).collect();
    call(pointers.as_ptr())
}

// ---- an application

/// A panic counts as an exception does in C++: the replica ends, and an operator can skip the request.
pub trait Application: Default {
    fn answer(&mut self, request: &[u8]) -> Vec<u8>;
    /// The whole state as one record, which must not be empty.
    fn save(&self) -> Vec<u8>;
    fn load(&mut self, record: &[u8]) -> Result<(), String>;
    fn state_hash(&self) -> u64;
}

/// Each callback runs in this, because a panic must not unwind into C.
fn guard(callback: impl FnOnce() -> Result<(), String>) -> Status {
    let outcome = catch_unwind(AssertUnwindSafe(callback)).unwrap_or_else(|panic| {
        let text = panic.downcast_ref::<String>().map(String::as_str);
        Err(text
            .or_else(|| panic.downcast_ref::<&str>().copied())
            .unwrap_or("a panic")
            .to_owned())
    });
    // SAFETY: the library copies the text.
    outcome.map_or_else(|why| unsafe { fulmar_fail(c_string(&why).as_ptr()) }, |()| OK)
}

// SAFETY: in all callbacks, `this` is the box from create(), and no other call uses it meanwhile. The other
// pointers are valid until the callback returns.
unsafe extern "C" fn create<A: Application>(context: Handle, this: *mut Handle, table: *mut *const Table) -> Status {
    guard(|| {
        *this = Box::into_raw(Box::<A>::default()).cast();
        *table = context.cast();
        Ok(())
    })
}

unsafe extern "C" fn on_message<A: Application>(this: Handle, message: *const Message, turn: Handle) -> Status {
    guard(|| {
        let answer = (*this.cast::<A>()).answer(std::slice::from_raw_parts((*message).data, (*message).length));
        check(fulmar_turn_reply(turn, answer.as_ptr(), answer.len()))
    })
}

unsafe extern "C" fn take_snapshot<A: Application>(this: Handle, writer: Handle, _: usize, _: *mut c_int) -> Status {
    guard(|| {
        let record = (*this.cast::<A>()).save();
        check(fulmar_writer_write(writer, record.as_ptr(), record.len()))
    })
}

unsafe extern "C" fn load_snapshot<A: Application>(this: Handle, record: *const u8, length: usize, _: u32) -> Status {
    guard(|| (*this.cast::<A>()).load(std::slice::from_raw_parts(record, length)))
}

unsafe extern "C" fn state_hash<A: Application>(this: Handle, hash: *mut u64) -> Status {
    guard(|| {
        *hash = (*this.cast::<A>()).state_hash();
        Ok(())
    })
}

unsafe extern "C" fn destroy<A: Application>(this: Handle) {
    guard(|| {
        drop(Box::from_raw(this.cast::<A>()));
        Ok(())
    });
}

/// Runs a replica until SIGINT or SIGTERM, and returns the exit status. `--help` lists its flags.
pub fn follow<A: Application>(name: &str, version: u32, args: &[String]) -> i32 {
    let name = c_string(name);
    let mut table = Table {
        size: size_of::<Table>(),
        on_message: on_message::<A>,
        take_snapshot: take_snapshot::<A>,
        load_snapshot: load_snapshot::<A>,
        state_hash: state_hash::<A>,
        destroy: destroy::<A>,
    };
    let factory = Factory {
        size: size_of::<Factory>(),
        name: name.as_ptr(),
        version,
        create: create::<A>,
        context: std::ptr::addr_of_mut!(table).cast(),
        build: null(),
        check_command: null(),
        check_environment: null(),
    };
    // SAFETY: the factory, its name and its table outlive the call.
    with_strings(args, |argv| unsafe { fulmar_follow(&factory, args.len() as c_int, argv) })
}

// ---- a gateway

pub struct Gateway {
    client: Handle,
    gateway: Handle,
}

impl Gateway {
    /// The options are `name=value` strings, as the header lists them for a client and for a gateway.
    pub fn open(client_options: &[String], options: &[String]) -> Result<Self, String> {
        let mut this = Gateway {
            client: null_mut(),
            gateway: null_mut(),
        };
        // SAFETY: the library copies the options.
        check(with_strings(client_options, |texts| unsafe {
            fulmar_client_open(texts, &mut this.client)
        }))?;
        check(with_strings(options, |texts| unsafe {
            fulmar_gateway_open(this.client, texts, &mut this.gateway)
        }))?;
        Ok(this)
    }

    /// Returns the answer, or why there is none. After a timeout the request may still take effect.
    pub fn call(&mut self, request: &[u8], timeout: Duration) -> Result<&[u8], String> {
        let timeout_ns = timeout.as_nanos().try_into().unwrap_or(i64::MAX);
        let mut end = null();
        // SAFETY: the end is valid until the gateway's next call, which the borrow of `self` rules out.
        unsafe {
            check(fulmar_gateway_call(
                self.gateway,
                request.as_ptr(),
                request.len(),
                timeout_ns,
                &mut end,
            ))?;
            let data = std::slice::from_raw_parts((*end).data, (*end).length);
            match (*end).kind {
                ANSWERED => Ok(data),
                _ => Err(String::from_utf8_lossy(data).into_owned()),
            }
        }
    }
}

impl Drop for Gateway {
    fn drop(&mut self) {
        // SAFETY: closing a null handle does nothing.
        unsafe {
            fulmar_gateway_close(self.gateway);
            fulmar_client_close(self.client);
        }
    }
}
