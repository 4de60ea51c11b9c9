//! `probe layout` prints C that compiles only if the structs of fulmar.rs match the header's.
//! Otherwise it is a replica that panics in the callback that PANIC names.
#[path = "../../../drivers/bindings/rust/fulmar.rs"]
mod fulmar;

use std::mem::{size_of, MaybeUninit};

fn size_at<T>(_: *const T) -> usize {
    size_of::<T>()
}

macro_rules! layout {
    ($rust:ident $relation:tt $c:ident: $($field:ident)*) => {
        // This pattern does not compile if the list lacks a field.
        let _ = |fulmar::$rust { $($field: _),* }| ();
        let (value, c) = (MaybeUninit::<fulmar::$rust>::uninit(), stringify!($c));
        println!("CHECK({} {} sizeof({c}));", size_of::<fulmar::$rust>(), stringify!($relation));
        $(
            // SAFETY: it only takes an address.
            let (place, name) = (unsafe { std::ptr::addr_of!((*value.as_ptr()).$field) }, stringify!($field));
            println!("CHECK({} == offsetof({c}, {name}));", place as usize - value.as_ptr() as usize);
            println!("CHECK({} == sizeof((({c}*)0)->{name}));", size_at(place));
        )*
    };
}

fn reach(callback: &str) {
    if std::env::var("PANIC").as_deref() == Ok(callback) {
        panic!("planted in {callback}");
    }
}

struct Panicky;

impl Default for Panicky {
    fn default() -> Self {
        reach("default");
        Panicky
    }
}

impl fulmar::Application for Panicky {
    fn answer(&mut self, _: &[u8]) -> Vec<u8> {
        reach("answer");
        b"fine".to_vec()
    }

    fn save(&self) -> Vec<u8> {
        reach("save");
        vec![0]
    }

    fn load(&mut self, _: &[u8]) -> Result<(), String> {
        reach("load");
        Ok(())
    }

    fn state_hash(&self) -> u64 {
        reach("state_hash");
        0
    }
}

impl Drop for Panicky {
    fn drop(&mut self) {
        reach("drop");
    }
}

fn main() {
    let args: Vec<String> = std::env::args().collect();
    if args[1] != "layout" {
        std::process::exit(fulmar::follow::<Panicky>("panicky", 1, &args));
    }
    println!("#include \"fulmar/c.h\"\n#define CHECK(claim) _Static_assert(claim, #claim)");
    layout!(Error == fulmar_error: size text reason_name reason);
    layout!(Message == fulmar_message: size data length index time_ns cause sequence number bookmark source to kind reserved_value);
    layout!(Table <= fulmar_application: size on_message take_snapshot load_snapshot state_hash destroy);
    layout!(Factory == fulmar_factory: size name version create context build check_command check_environment);
}
