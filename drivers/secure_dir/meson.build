# Sealed links on this machine: OpenSSL, and a driver's folder of certificates.
secure_dir_deps = [secure_dep, secret_file_dep, openssl_dep]
secure_dir_lib = static_library('fulmar_secure_dir', 'secure_folder.cc',
    openssl_dep.found() ? ['certificates.cc', 'crypto_choice.cc', 'ipsec_mb.cc', 'openssl_credentials.cc', 'openssl_crypto.cc',
        'tls_session.cc'] : ['no_openssl.cc'],
    include_directories: [lib_inc, root_inc],
    dependencies: secure_dir_deps,
    build_by_default: not is_part)
secure_dir_dep = declare_dependency(link_with: secure_dir_lib, include_directories: [lib_inc, root_inc], dependencies: secure_dir_deps)
