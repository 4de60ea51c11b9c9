//! Finds Fulmar's C library with pkg-config, and links it.

use std::env;
use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::{self, Command};

const LIBRARY: &str = "libfulmar_c.so.1";
const MODULE: &str = "fulmar-c >= 0.6.0";

/// The folders of `PKG_CONFIG_PATH`, and then those of the installation that holds this crate, if one does.
fn search_path() -> Vec<PathBuf> {
    let mut folders: Vec<_> = env::var_os("PKG_CONFIG_PATH").iter().flat_map(env::split_paths).collect();
    let here = fs::canonicalize(".").unwrap_or_default();
    if let Some(prefix) = here.ancestors().nth(3).filter(|_| here.ends_with("share/fulmar/rust")) {
        let debian = format!("lib/{}-linux-gnu", env::consts::ARCH);
        folders.extend(["lib", "lib64", &debian].map(|libraries| prefix.join(libraries).join("pkgconfig")));
    }
    folders
}

fn library_folder() -> Result<String, String> {
    let program = env::var("PKG_CONFIG").unwrap_or_else(|_| "pkg-config".into());
    let answer = Command::new(&program)
        .args(["--variable=libdir", MODULE])
        .env("PKG_CONFIG_PATH", env::join_paths(search_path()).map_err(|why| why.to_string())?)
        .output()
        .map_err(|why| format!("{program} cannot be run ({why}): install the package pkg-config or pkgconf"))?;
    if !answer.status.success() {
        return Err(format!(
            "pkg-config does not find Fulmar's C library ({MODULE}): install the package libfulmar-dev, or add the \
             folder with fulmar-c.pc to PKG_CONFIG_PATH, such as /opt/fulmar/lib/pkgconfig"
        ));
    }
    Ok(String::from_utf8_lossy(&answer.stdout).trim_end().replace("\\ ", " "))
}

fn link() -> Result<(), String> {
    let folder = library_folder()?;
    let library = Path::new(&folder).join(LIBRARY);
    println!("cargo:rerun-if-changed={}", library.display());
    println!("cargo:rustc-link-search=native={folder}");
    println!("cargo:rustc-link-lib=dylib=fulmar_c");
    // A run path reaches only this package's own tests. A program's build script sets its own from DEP_FULMAR_C_LIBDIR.
    println!("cargo:libdir={folder}");
    println!("cargo:rustc-link-arg=-Wl,-rpath,{folder}");

    // `cargo run` and `cargo test` need no run path, because they let the loader search this folder.
    let out = env::var("OUT_DIR").map_err(|why| why.to_string())?;
    let alias = Path::new(&out).join(LIBRARY);
    let _ = fs::remove_file(&alias);
    if symlink(library, alias).is_ok() {
        println!("cargo:rustc-link-search=native={out}");
    }
    Ok(())
}

fn main() {
    for variable in ["PKG_CONFIG", "PKG_CONFIG_PATH", "PKG_CONFIG_LIBDIR"] {
        println!("cargo:rerun-if-env-changed={variable}");
    }
    if let Err(why) = link() {
        eprintln!("{why}");
        process::exit(1);
    }
}
