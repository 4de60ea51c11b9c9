package fulmar;

/** What has happened to a gateway or an application that writes into the order. */
public enum SourceEvent {
    /** It has opened for the first time. */
    OPENED,
    /** It has opened again. Its earlier messages that are not in the order yet are dropped. */
    AGAIN,
    /** Its connection has ended, or an operator has halted it. */
    GONE
}
