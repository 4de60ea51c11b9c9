namespace fulmar::test {

const char* golden_directory() {
    return FULMAR_GOLDEN_DIR;
}

}  // namespace fulmar::test
