package fulmar;

/** Messages in a row, each as the Header of records.cc and its data. */
final class Records extends Memory {
    static final int INDEX = 0;
    static final int TIME = 8;
    static final int CAUSE = 16;
    static final int SEQUENCE = 24;
    static final int NUMBER = 32;
    static final int BOOKMARK = 40;
    static final int LENGTH = 80;
    static final int SOURCE = 84;
    static final int TO = 88;
    static final int KIND = 92;
    static final int HAS_BOOKMARK = 94;
    static final int RESERVED_VALUE = 96;
    static final int DATA = 104;

    /** The offset of the first unread record. */
    int begin;
    /** The offset after the last record. */
    int end;

    boolean isEmpty() {
        return begin == end;
    }

    int sizeAt(int at) {
        return DATA + (bytes.getInt(at + LENGTH) + 7 & ~7);
    }

    int kindAt(int at) {
        return bytes.getShort(at + KIND);
    }

    long numberAt(int at) {
        return bytes.getLong(at + NUMBER);
    }

    String textAt(int at) {
        byte[] text = new byte[bytes.getInt(at + LENGTH)];
        bytes.get(at + DATA, text);
        return Native.text(text);
    }

    /** Appends a record that lies at or after the end. */
    void keep(int at, int size) {
        if (at != end) {
            bytes.put(end, bytes, at, size);
        }
        end += size;
    }
}
