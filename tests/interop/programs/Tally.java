// The service of tests/container/tally.h in Aeron's own container, or its caller. Both use the driver in aeron.dir, and print
// their state as a line of JSON whenever it has changed.
// usage: Tally container FOLDER BALLAST | Tally caller ID=HOST:PORT,... | Tally member ID ID=HOST:PORT,... DIR
// The last is a whole member of a stock cluster, as ClusterEchoNode is.

import io.aeron.Aeron;
import io.aeron.ExclusivePublication;
import io.aeron.FragmentAssembler;
import io.aeron.Image;
import io.aeron.cluster.client.AeronCluster;
import io.aeron.cluster.client.EgressListener;
import io.aeron.cluster.codecs.CloseReason;
import io.aeron.cluster.service.ClientSession;
import io.aeron.cluster.service.Cluster;
import io.aeron.cluster.service.ClusteredService;
import io.aeron.cluster.service.ClusteredServiceContainer;
import io.aeron.exceptions.AeronException;
import io.aeron.logbuffer.Header;
import java.io.File;
import java.nio.ByteBuffer;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

public class Tally implements ClusteredService
{
    private final UnsafeBuffer bytes = new UnsafeBuffer(new byte[1 << 20]);
    private final Set<Long> timers = new TreeSet<>();
    private final long ballast;
    /** A stock member takes no answer for a client that has left. */
    private static boolean isStock;
    private Cluster cluster;
    private long position, hash, requests, messages, loaded = -1, printAt;
    private String fault = "", printed = "";

    Tally(final long ballast)
    {
        this.ballast = ballast;
    }

    private void note(final long subject, final boolean isExpected, final String otherwise)
    {
        position = cluster.logPosition();
        hash = ((hash * 31 + position) * 31 + cluster.time()) * 31 + subject;
        fault = isExpected || !fault.isEmpty() ? fault : otherwise + " at position " + position;
    }

    private void insist(final BooleanSupplier step)
    {
        while (!step.getAsBoolean())
        {
            cluster.idleStrategy().idle();
        }
    }

    public void onSessionMessage(
        final ClientSession session, final long timestamp, final DirectBuffer buffer, final int offset,
        final int length, final Header header)
    {
        if (session == null)
        {
            note(header.position(), buffer.getLong(offset) == ++messages, "a service's message is out of order");
            return;
        }
        note(header.position(), cluster.timeUnit() == TimeUnit.MILLISECONDS, "the time has another unit");
        timers.add(++requests);
        insist(() -> requests % 3 != 0 || cluster.scheduleTimer(requests, timestamp + 3_600_000));
        insist(() -> requests % 6 != 0 || cluster.cancelTimer(requests));
        insist(() -> cluster.scheduleTimer(requests, timestamp + requests % 20));
        bytes.putLong(0, requests);
        insist(() -> cluster.offer(bytes, 0, Long.BYTES + length) > 0);
        insist(() -> session.offer(buffer, offset, length) > 0 || isStock);
        insist(() -> length > 0 || cluster.closeClientSession(session.id()));
    }

    public void onTimerEvent(final long correlationId, final long timestamp)
    {
        note(correlationId, timers.remove(correlationId), "a timer has fired twice");
    }

    public void onSessionOpen(final ClientSession session, final long timestamp)
    {
        note(session.id(), true, "");
    }

    public void onSessionClose(final ClientSession session, final long timestamp, final CloseReason closeReason)
    {
        note(session.id(), true, "");
    }

    public void onTakeSnapshot(final ExclusivePublication snapshot)
    {
        final ByteBuffer state = ByteBuffer.wrap(bytes.byteArray());
        state.putLong(position).putLong(hash).putLong(requests).putLong(messages);
        timers.forEach(state::putLong);
        insist(() -> snapshot.offer(bytes, 0, state.position()) > 0);
        for (long written = 0; written < ballast; written += bytes.capacity())
        {
            insist(() -> snapshot.offer(bytes) > 0);
        }
    }

    private void load(final DirectBuffer buffer, final int offset, final int length, final Header header)
    {
        loaded += loaded < 0 ? 1 : length;
        if (loaded == 0)
        {
            bytes.putBytes(0, buffer, offset, length);
            final ByteBuffer state = ByteBuffer.wrap(bytes.byteArray(), 0, length);
            position = state.getLong();
            hash = state.getLong();
            requests = state.getLong();
            messages = state.getLong();
            while (state.hasRemaining())
            {
                timers.add(state.getLong());
            }
        }
    }

    /** Like many services, it stops at the first empty poll. */
    public void onStart(final Cluster cluster, final Image snapshot)
    {
        this.cluster = cluster;
        final FragmentAssembler assembler = new FragmentAssembler(this::load);
        insist(() -> snapshot == null || snapshot.poll(assembler, 1000) == 0);
        fault = snapshot != null && loaded < ballast ? "a snapshot is incomplete" : "";
    }

    public int doBackgroundWork(final long nowNs)
    {
        if (nowNs - printAt >= 0)
        {
            printAt = nowNs + 20_000_000;
            final String line = String.format(
                "{\"position\":%d,\"hash\":%d,\"requests\":%d,\"messages\":%d,\"timers\":%d,\"sessions\":%d,\"fault\":\"%s\"}%n",
                position, hash, requests, messages, timers.size(), cluster.clientSessions().size(), fault);
            System.out.print(line.equals(printed) ? "" : line);
            printed = line;
        }
        return 0;
    }

    public void onRoleChange(final Cluster.Role newRole)
    {
    }

    public void onTerminate(final Cluster cluster)
    {
        doBackgroundWork(printAt);
        System.err.println("terminated");
    }

    static class Caller implements EgressListener
    {
        private final UnsafeBuffer request = new UnsafeBuffer(new byte[4096]);
        private long sent, answered, answeredLast;
        private boolean isSound = true;

        private static int lengthOf(final long number)
        {
            return number % 211 == 0 ? 0 : 8 + (int)(number * 37 % (number % 7 == 0 ? 4000 : 100));
        }

        public void onMessage(
            final long clusterSessionId, final long timestamp, final DirectBuffer buffer, final int offset,
            final int length, final Header header)
        {
            if (length > 0)
            {
                isSound &= buffer.getLong(offset) > answeredLast && length == lengthOf(buffer.getLong(offset));
                answeredLast = buffer.getLong(offset);
                System.out.println("{\"answered\":" + ++answered + ",\"is_sound\":" + isSound + "}");
            }
        }

        void call(final Aeron aeron, final String members)
        {
            try (AeronCluster cluster = AeronCluster.connect(new AeronCluster.Context()
                .aeron(aeron).egressListener(this).ingressChannel("aeron:udp").ingressEndpoints(members)
                .egressChannel("aeron:udp?endpoint=127.0.0.1:0|term-length=1m")))
            {
                for (; !cluster.isClosed(); cluster.pollEgress())
                {
                    request.putLong(0, ++sent);
                    cluster.offer(request, 0, lengthOf(sent));
                    LockSupport.parkNanos(2_000_000);
                }
            }
            catch (final AeronException error)
            {
                System.err.println(error);
            }
        }
    }

    public static void main(final String[] args)
    {
        if (args[0].equals("member"))
        {
            isStock = true;
            ClusterEchoNode.runMember(new Tally(0), args[1], args[2], args[3]);
            return;
        }
        if (args[0].equals("container"))
        {
            ClusteredServiceContainer.launch(new ClusteredServiceContainer.Context()
                .clusteredService(new Tally(Long.parseLong(args[2]))).clusterDir(new File(args[1], "marks")));
            return;
        }
        final Caller caller = new Caller();
        for (final Aeron aeron = Aeron.connect(); !aeron.isClosed(); )
        {
            caller.call(aeron, args[1]);
        }
    }
}
