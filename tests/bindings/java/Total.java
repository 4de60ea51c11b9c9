// The shortest application. It relies on the byte order and the position of its buffer.
import fulmar.*;
import java.nio.ByteBuffer;

public class Total implements Application {
    long sum;
    final ByteBuffer out = ByteBuffer.allocateDirect(8);
    public void onMessage(Message m, Turn turn) { turn.reply(out.putLong(0, sum += m.data().getLong(0))); }
    public boolean save(SnapshotWriter writer, int bytesWanted) { writer.write(out.putLong(0, sum)); return true; }
    public void load(ByteBuffer record, int version) { sum = record.getLong(0); }
    public long stateHash() { return sum; }
    public static void main(String[] args) { System.exit(Fulmar.follow("total", 1, Total::new, args)); }
}
