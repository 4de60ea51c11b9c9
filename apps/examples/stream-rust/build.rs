//! Lets the programs find Fulmar's C library where it was when they were built.
fn main() {
    let folder = std::env::var("DEP_FULMAR_C_LIBDIR").expect("the crate fulmar sets it");
    println!("cargo:rustc-link-arg=-Wl,-rpath,{folder}");
    println!("cargo:rerun-if-changed=build.rs");
}
