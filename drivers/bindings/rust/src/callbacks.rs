//! The functions by which the C library calls an application. No panic leaves them.

use crate::ffi::{self, fulmar_message, Handle, Pointer, Status};
use crate::turn::Loan;
use crate::{Application, Failure, Message, Progress, SnapshotWriter, SourceEvent, Turn};
use std::any::Any;
use std::ffi::CString;
use std::mem::{forget, size_of};
use std::os::raw::c_int;
use std::panic::{catch_unwind, AssertUnwindSafe};
use std::ptr::{addr_of, null};

/// Makes the instances of an application.
pub struct Factory<'a> {
    name: CString,
    version: u32,
    make: Box<dyn Fn() -> Box<dyn Application + 'a> + 'a>,
    /// Whether a refusal fails an application that has no `on_refused`.
    is_strict: bool,
}

impl<'a> Factory<'a> {
    pub fn new<A: Application + 'a>(name: CString, version: u32, make: impl Fn() -> A + 'a) -> Self {
        Self { name, version, make: Box::new(move || Box::new(make())), is_strict: false }
    }

    pub fn for_bench<A: Application + 'a>(version: u32, make: impl Fn() -> A + 'a) -> Self {
        Self { is_strict: true, ..Self::new(CString::new("application").unwrap_or_default(), version, make) }
    }

    /// The result points to this factory, which must stay in its place for as long as the library may call it.
    pub fn raw(&self) -> ffi::fulmar_factory {
        ffi::fulmar_factory {
            size: size_of::<ffi::fulmar_factory>(),
            name: self.name.as_ptr(),
            version: self.version,
            create,
            context: self as *const Self as Pointer,
            build: null(),
            check_command: null(),
            check_environment: null(),
        }
    }
}

/// Runs the program's code for the library. An error or a panic becomes a failure.
#[inline]
pub fn guard(callback: impl FnOnce() -> Result<Status, Failure>) -> Status {
    // The error's own code runs inside too. An application that has panicked in an event is not called again.
    catch_unwind(AssertUnwindSafe(|| callback().map_err(|failure| failure.to_string())))
        .unwrap_or_else(|panic| Err(text_of(panic)))
        .unwrap_or_else(fail)
}

#[cold]
fn text_of(panic: Box<dyn Any + Send>) -> String {
    let text = panic.downcast_ref::<String>().map(String::as_str).or_else(|| panic.downcast_ref::<&str>().copied());
    let text = text.unwrap_or("it has panicked").to_owned();
    // What was thrown may panic again when it is dropped.
    catch_unwind(AssertUnwindSafe(|| drop(panic))).unwrap_or_else(forget);
    text
}

#[cold]
fn fail(why: String) -> Status {
    let why = CString::new(why.replace('\0', "\\0")).unwrap_or_default();
    // SAFETY: the library copies the text.
    unsafe { ffi::fulmar_fail(why.as_ptr()) }
}

struct Instance<'a> {
    application: Box<dyn Application + 'a>,
    table: ffi::fulmar_application,
    is_strict: bool,
}

// SAFETY: in all functions below, `this` is the instance from create(), and no other call uses it meanwhile. The other
// pointers are valid until the function returns.

unsafe extern "C" fn create(factory: Pointer, this: *mut Pointer, table: *mut *const ffi::fulmar_application) -> Status {
    guard(|| {
        let factory = unsafe { &*factory.cast::<Factory>() };
        let application = (factory.make)();
        let instance = Instance { table: table_of(&*application), application, is_strict: factory.is_strict };
        let instance = Box::into_raw(Box::new(instance));
        unsafe { (*this, *table) = (instance.cast(), addr_of!((*instance).table)) };
        Ok(ffi::OK)
    })
}

fn table_of(application: &dyn Application) -> ffi::fulmar_application {
    ffi::fulmar_application {
        size: size_of::<ffi::fulmar_application>(),
        on_message,
        take_snapshot,
        load_snapshot,
        state_hash,
        destroy,
        on_timer,
        on_source,
        on_refused,
        on_skipped,
        on_live,
        on_version,
        take_older_snapshot,
        running_hash: application.running_hash().and(Some(running_hash)),
        hash_interval: application.hash_interval().unwrap_or(0),
        oldest_version: application.oldest_version().unwrap_or(0).into(),
    }
}

unsafe extern "C" fn destroy(this: Pointer) {
    // It cannot fail, and must not replace the text of a failure that is being reported. The panic's hook has printed it.
    let _ = catch_unwind(AssertUnwindSafe(|| drop(unsafe { Box::from_raw(this.cast::<Instance>()) }))).map_err(text_of);
}

#[inline]
unsafe fn enter(this: Pointer, callback: impl FnOnce(&mut dyn Application) -> Result<Status, Failure>) -> Status {
    guard(|| callback(unsafe { &mut *(*this.cast::<Instance>()).application }))
}

unsafe fn without_turn(this: Pointer, callback: impl FnOnce(&mut dyn Application)) -> Status {
    unsafe {
        enter(this, |application| {
            callback(application);
            Ok(ffi::OK)
        })
    }
}

#[inline]
unsafe fn in_turn(this: Pointer, turn: Handle, callback: impl FnOnce(&mut dyn Application, &mut Turn)) -> Status {
    let mut turn = Turn { loan: Loan::new(turn), has_ignored_refusal: false };
    unsafe {
        enter(this, |application| {
            callback(application, &mut turn);
            Ok(turn.loan.status)
        })
    }
}

unsafe extern "C" fn on_message(this: Pointer, message: &fulmar_message, turn: Handle) -> Status {
    unsafe { in_turn(this, turn, |application, turn| application.on_message(Message(message), turn)) }
}

unsafe extern "C" fn on_skipped(this: Pointer, message: &fulmar_message, turn: Handle) -> Status {
    unsafe { in_turn(this, turn, |application, turn| application.on_skipped(Message(message), turn)) }
}

unsafe extern "C" fn on_timer(this: Pointer, timer: u64, turn: Handle) -> Status {
    unsafe { in_turn(this, turn, |application, turn| application.on_timer(timer, turn)) }
}

unsafe extern "C" fn on_source(this: Pointer, id: u16, name: *const u8, length: usize, event: c_int, turn: Handle) -> Status {
    let name = String::from_utf8_lossy(unsafe { ffi::slice_at(name, length) });
    let event = match event {
        ffi::SOURCE_OPENED => SourceEvent::Opened,
        ffi::SOURCE_AGAIN => SourceEvent::Again,
        _ => SourceEvent::Gone,
    };
    unsafe { in_turn(this, turn, |application, turn| application.on_source(id, &name, event, turn)) }
}

unsafe extern "C" fn on_refused(this: Pointer, message: &fulmar_message, turn: Handle) -> Status {
    let (message, is_strict) = (Message(message), unsafe { (*this.cast::<Instance>()).is_strict });
    let callback = |application: &mut dyn Application, turn: &mut Turn| {
        application.on_refused(message, turn);
        if is_strict && turn.has_ignored_refusal {
            let why = message.text();
            turn.loan.status = fail(format!("the log has refused one of its messages, and it has no on_refused: {why}"));
        }
    };
    unsafe { in_turn(this, turn, callback) }
}

unsafe extern "C" fn on_live(this: Pointer, index: u64) -> Status {
    unsafe { without_turn(this, |application| application.on_live(index)) }
}

unsafe extern "C" fn on_version(this: Pointer, version: u32) -> Status {
    unsafe { without_turn(this, |application| application.on_version(version)) }
}

unsafe fn with_writer(
    this: Pointer,
    writer: Handle,
    bytes_wanted: usize,
    is_complete: &mut c_int,
    callback: impl FnOnce(&mut dyn Application, &mut SnapshotWriter) -> Result<Progress, Failure>,
) -> Status {
    let mut writer = SnapshotWriter { loan: Loan::new(writer), bytes_wanted };
    unsafe {
        enter(this, |application| {
            *is_complete = (callback(application, &mut writer)? == Progress::Complete).into();
            Ok(writer.loan.status)
        })
    }
}

unsafe extern "C" fn take_snapshot(this: Pointer, writer: Handle, wanted: usize, is_complete: &mut c_int) -> Status {
    unsafe { with_writer(this, writer, wanted, is_complete, |application, out| Ok(application.take_snapshot(out))) }
}

unsafe extern "C" fn take_older_snapshot(
    this: Pointer,
    version: u32,
    writer: Handle,
    wanted: usize,
    is_complete: &mut c_int,
) -> Status {
    unsafe { with_writer(this, writer, wanted, is_complete, |application, out| application.take_older_snapshot(version, out)) }
}

unsafe extern "C" fn load_snapshot(this: Pointer, record: *const u8, length: usize, version: u32) -> Status {
    let record = unsafe { ffi::slice_at(record, length) };
    unsafe { enter(this, |application| application.load_snapshot(record, version).map(|()| ffi::OK)) }
}

unsafe extern "C" fn state_hash(this: Pointer, hash: &mut u64) -> Status {
    unsafe { without_turn(this, |application| *hash = application.state_hash()) }
}

unsafe extern "C" fn running_hash(this: Pointer, hash: &mut u64) -> Status {
    unsafe {
        enter(this, |application| {
            *hash = application.running_hash().ok_or("it has had a running hash, and now has none: always return one")?;
            Ok(ffi::OK)
        })
    }
}
