//! The declarations of `fulmar/c.h`, which describes them. A test compares the two files.
#![allow(non_camel_case_types)]

use std::ffi::{c_void, CStr};
use std::os::raw::{c_char, c_int};

/// It is no enum, because a later library may return other values.
pub type Status = c_int;
pub type Pointer = *mut c_void;
pub type Text = *const c_char;
/// An array that ends with null.
pub type Texts = *const Text;

/// The library checks each handle, and lets one call at a time use it. So any thread may hold a copy, also after a close.
#[derive(Clone, Copy, Debug, Default)]
#[repr(transparent)]
pub struct Handle(usize);

/// # Safety
/// The text ends with a null byte.
pub unsafe fn text_at(text: Text) -> String {
    unsafe { CStr::from_ptr(text) }.to_string_lossy().into_owned()
}

/// # Safety
/// The items stay unchanged for `'a`. The pointer may be null if there are none.
pub unsafe fn slice_at<'a, T>(items: *const T, count: usize) -> &'a [T] {
    match count {
        0 => &[],
        _ => unsafe { std::slice::from_raw_parts(items, count) },
    }
}

pub const OK: Status = 0;
pub const BACK_PRESSURED: Status = 2;
pub const NOT_CONNECTED: Status = 3;
pub const TOO_LONG: Status = 4;
pub const INVALID: Status = 5;
pub const CLOSED: Status = 6;
pub const BUSY: Status = 7;
pub const ENDED: Status = 8;
pub const INTERRUPTED: Status = 9;
pub const NO_MEMORY: Status = 10;

pub const MESSAGE: u8 = 0;
pub const ANSWERED: u8 = 1;
pub const SEQUENCED: u8 = 2;
pub const REFUSED: u8 = 3;
pub const TIMED_OUT: u8 = 4;
pub const OWN: u8 = 5;
pub const GAP: u8 = 7;
pub const PUBLISHER_CAME: u8 = 8;
pub const PUBLISHER_WENT: u8 = 9;

pub const GAP_PURGED: u64 = 1;
pub const GAP_NOT_RECORDED: u64 = 2;
pub const GAP_BROKEN_OFF: u64 = 3;
pub const GAP_DAMAGED: u64 = 4;
pub const GAP_OVERRUN: u64 = 5;
pub const GAP_OUTAGE: u64 = 6;
pub const GAP_MISSED: u64 = 7;

pub const SOURCE_OPENED: c_int = 0;
pub const SOURCE_AGAIN: c_int = 1;

pub const BOOKMARK_TEXT_SIZE: usize = 96;
pub const RECORD_MAX: usize = (1 << 20) - 64;
pub const HASH_SEED: u64 = 0x6a09e667f3bcc908;

#[repr(C)]
pub struct fulmar_error {
    pub size: usize,
    pub text: Text,
    pub reason_name: Text,
    pub reason: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(C)]
pub struct fulmar_bookmark {
    pub opaque: [u64; 5],
}

#[repr(C)]
pub struct fulmar_message {
    pub size: usize,
    pub data: *const u8,
    pub length: usize,
    pub index: u64,
    pub time_ns: i64,
    pub cause: u64,
    pub sequence: u64,
    pub number: u64,
    pub bookmark: *const fulmar_bookmark,
    pub source: i32,
    pub to: u16,
    pub kind: u8,
    pub reserved_value: i64,
}

// SAFETY: nothing changes a message or its data while it is lent.
unsafe impl Sync for fulmar_message {}

#[repr(C)]
pub struct fulmar_batch {
    pub size: usize,
    pub count: usize,
    pub messages: *const *const fulmar_message,
}

#[repr(C)]
pub struct fulmar_gateway_state {
    pub size: usize,
    pub max_length: usize,
    pub open_messages: u64,
    pub index: u64,
    pub previous: u64,
    pub survived: u64,
    pub bookmark: fulmar_bookmark,
    pub id: u16,
    pub is_history_changed: u8,
    pub name: Text,
}

#[repr(C)]
pub struct fulmar_application {
    pub size: usize,
    pub on_message: unsafe extern "C" fn(Pointer, &fulmar_message, Handle) -> Status,
    pub take_snapshot: unsafe extern "C" fn(Pointer, Handle, usize, &mut c_int) -> Status,
    pub load_snapshot: unsafe extern "C" fn(Pointer, *const u8, usize, u32) -> Status,
    pub state_hash: unsafe extern "C" fn(Pointer, &mut u64) -> Status,
    pub destroy: unsafe extern "C" fn(Pointer),
    pub on_timer: unsafe extern "C" fn(Pointer, u64, Handle) -> Status,
    pub on_source: unsafe extern "C" fn(Pointer, u16, *const u8, usize, c_int, Handle) -> Status,
    pub on_refused: unsafe extern "C" fn(Pointer, &fulmar_message, Handle) -> Status,
    pub on_skipped: unsafe extern "C" fn(Pointer, &fulmar_message, Handle) -> Status,
    pub on_live: unsafe extern "C" fn(Pointer, u64) -> Status,
    pub on_version: unsafe extern "C" fn(Pointer, u32) -> Status,
    pub take_older_snapshot: unsafe extern "C" fn(Pointer, u32, Handle, usize, &mut c_int) -> Status,
    pub running_hash: Option<unsafe extern "C" fn(Pointer, &mut u64) -> Status>,
    pub hash_interval: u64,
    pub oldest_version: u64,
}

#[repr(C)]
pub struct fulmar_factory {
    pub size: usize,
    pub name: Text,
    pub version: u32,
    pub create: unsafe extern "C" fn(Pointer, *mut Pointer, *mut *const fulmar_application) -> Status,
    pub context: Pointer,
    pub build: Text,
    pub check_command: Texts,
    pub check_environment: Texts,
}

#[repr(C)]
pub struct fulmar_bytes {
    pub data: *const u8,
    pub length: usize,
}

#[repr(C)]
pub struct fulmar_bench {
    pub size: usize,
    pub factory: *const fulmar_factory,
    pub inputs: *const fulmar_bytes,
    pub input_count: usize,
    pub seed: u64,
    pub upgrade: *const fulmar_factory,
    pub stays_upgraded: u32,
    pub replicas: u32,
    pub watch: unsafe extern "C" fn(Pointer, &fulmar_message) -> Status,
    pub context: Pointer,
}

#[repr(C)]
pub struct fulmar_bench_outcome {
    pub size: usize,
    pub difference: Text,
    pub order_digest: u64,
    pub state_digest: u64,
    pub outputs: u64,
    pub crashes: u64,
    pub snapshots: u64,
    pub switches: u64,
}

extern "C" {
    pub fn fulmar_last_error() -> *const fulmar_error;
    pub fn fulmar_version() -> Text;
    pub fn fulmar_fail(text: Text) -> Status;

    pub fn fulmar_client_open(options: Texts, client: &mut Handle) -> Status;
    pub fn fulmar_client_close(client: Handle);
    pub fn fulmar_client_wait(client: Handle, timeout_ns: i64) -> Status;
    pub fn fulmar_client_wake(client: Handle);
    pub fn fulmar_client_descriptor(client: Handle, descriptor: &mut c_int) -> Status;
    pub fn fulmar_client_may_block(client: Handle, may_block: &mut c_int) -> Status;

    pub fn fulmar_gateway_open(client: Handle, options: Texts, gateway: &mut Handle) -> Status;
    pub fn fulmar_gateway_close(gateway: Handle);
    pub fn fulmar_close(handle: Handle) -> Status;
    pub fn fulmar_gateway_request(gateway: Handle, data: *const u8, length: usize, ns: i64, number: &mut u64) -> Status;
    pub fn fulmar_gateway_send(gateway: Handle, data: *const u8, length: usize, ns: i64, number: &mut u64) -> Status;
    pub fn fulmar_gateway_call(
        gateway: Handle,
        data: *const u8,
        length: usize,
        ns: i64,
        end: &mut *const fulmar_message,
    ) -> Status;
    pub fn fulmar_gateway_poll(gateway: Handle, batch: &mut *const fulmar_batch) -> Status;
    pub fn fulmar_gateway_get_state(gateway: Handle, state: &mut *const fulmar_gateway_state) -> Status;
    pub fn fulmar_bookmark_text(bookmark: &fulmar_bookmark, text: *mut c_char) -> Status;

    pub fn fulmar_turn_reply(turn: Handle, data: *const u8, length: usize) -> Status;
    pub fn fulmar_turn_send(turn: Handle, to: u16, data: *const u8, length: usize) -> Status;
    pub fn fulmar_turn_publish(turn: Handle, data: *const u8, length: usize) -> Status;
    pub fn fulmar_turn_schedule(turn: Handle, timer: u64, at_ns: i64) -> Status;
    pub fn fulmar_turn_cancel(turn: Handle, timer: u64) -> Status;
    pub fn fulmar_turn_get(turn: Handle, time_ns: &mut i64, max_length: &mut usize, version: &mut u32) -> Status;
    pub fn fulmar_writer_write(writer: Handle, record: *const u8, length: usize) -> Status;
    pub fn fulmar_hash_number(hash: u64, number: u64) -> u64;
    pub fn fulmar_hash_bytes(hash: u64, data: *const u8, length: usize) -> u64;

    pub fn fulmar_follow(factory: &fulmar_factory, argc: c_int, argv: Texts) -> c_int;
    pub fn fulmar_replica_open(factory: &fulmar_factory, argc: c_int, argv: Texts, replica: &mut Handle) -> Status;
    pub fn fulmar_replica_poll(replica: Handle, exit_status: &mut c_int) -> Status;
    pub fn fulmar_replica_wait(replica: Handle, timeout_ns: i64) -> Status;
    pub fn fulmar_replica_stop(replica: Handle);
    pub fn fulmar_replica_close(replica: Handle);
    pub fn fulmar_is_snapshot_check() -> c_int;
    pub fn fulmar_bench_run(bench: &fulmar_bench, outcome: &mut *const fulmar_bench_outcome) -> Status;

    pub fn fulmar_publication_open(client: Handle, channel: Text, stream_id: i32, opened: &mut Handle) -> Status;
    pub fn fulmar_publication_close(publication: Handle);
    pub fn fulmar_publication_offer_reserved(
        publication: Handle,
        data: *const u8,
        length: usize,
        reserved_value: i64,
        position: &mut u64,
    ) -> Status;
    pub fn fulmar_publication_offer_many(
        publication: Handle,
        messages: *const fulmar_bytes,
        count: usize,
        taken: &mut usize,
    ) -> Status;
    pub fn fulmar_subscription_open(client: Handle, channel: Text, stream_id: i32, opened: &mut Handle) -> Status;
    pub fn fulmar_subscription_close(subscription: Handle);
    pub fn fulmar_subscription_poll(subscription: Handle, batch: &mut *const fulmar_batch) -> Status;

    pub fn fulmar_topic_writer_open(client: Handle, options: Texts, publication: &mut Handle) -> Status;
    pub fn fulmar_topic_writer_flush(publication: Handle, position: &mut u64) -> Status;
    pub fn fulmar_topic_reader_open(client: Handle, options: Texts, subscription: &mut Handle) -> Status;
    pub fn fulmar_topic_reader_cursor(subscription: Handle, count: usize, cursor: &mut Text) -> Status;
}
