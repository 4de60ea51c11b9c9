# Cargo builds the crate for its users, so only its sources are installed. `fulmar new` and build.rs know this folder.
if not is_part
    rust_crate_dir = get_option('datadir') / 'fulmar/rust'
    install_data('Cargo.toml', 'build.rs', install_dir: rust_crate_dir, install_tag: 'devel')
    install_subdir('src', install_dir: rust_crate_dir, install_tag: 'devel')
endif
