/** Applications and gateways of Fulmar's sequencer. */
module fulmar {
    requires java.management; // The bench passes this JVM's options on to its children.
    requires jdk.unsupported; // Only sun.misc.Signal lets a program choose its exit status after SIGTERM.

    exports fulmar;
}
