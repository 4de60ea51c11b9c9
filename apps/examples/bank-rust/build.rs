//! Lets the programs find Fulmar's C library where it was when they were built, and gives them a build id.
fn main() {
    let folder = std::env::var("DEP_FULMAR_C_LIBDIR").expect("the crate fulmar sets it");
    println!("cargo:rustc-link-arg=-Wl,-rpath,{folder}");
    // Replicas tell builds apart by it.
    println!("cargo:rustc-link-arg=-Wl,--build-id");
    println!("cargo:rerun-if-changed=build.rs");
}
