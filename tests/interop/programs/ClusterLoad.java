// Stock Aeron's cluster client with a stock driver inside, for scripts/bench. It times each echo from the moment at which
// its message was due, and prints a line of JSON for each rate, as fulmar-perf does.
// usage: ClusterLoad ID=HOST:PORT,... SIZE[-LONGEST] SECONDS IN_FLIGHT RATE...
// The rate 0 keeps IN_FLIGHT messages unanswered.

import io.aeron.Aeron;
import io.aeron.cluster.client.AeronCluster;
import io.aeron.cluster.client.EgressListener;
import io.aeron.driver.MediaDriver;
import io.aeron.exceptions.AeronException;
import io.aeron.logbuffer.Header;
import java.nio.ByteBuffer;
import java.util.Locale;
import java.util.SplittableRandom;
import org.HdrHistogram.Histogram;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.BackoffIdleStrategy;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.UnsafeBuffer;

public class ClusterLoad implements EgressListener
{
    private static final long SILENCE_MAX_NS = 20_000_000_000L;
    /** The virtual machines compile their code meanwhile. */
    private static final double WARM_UP_S = 10;

    private final Histogram roundTrips = new Histogram(3);
    private final IdleStrategy idle = new BackoffIdleStrategy(10, 10, 1_000, 20_000);
    private final UnsafeBuffer message;
    private final SplittableRandom lengths = new SplittableRandom(1);
    private final int shortest;
    private final int inFlight;
    private long lastEchoAt;

    ClusterLoad(final String[] sizes, final int inFlight)
    {
        shortest = Integer.parseInt(sizes[0]);
        message = new UnsafeBuffer(ByteBuffer.allocateDirect(Integer.parseInt(sizes[sizes.length - 1])));
        this.inFlight = inFlight;
    }

    public void onMessage(
        final long clusterSessionId, final long timestamp, final DirectBuffer buffer, final int offset,
        final int length, final Header header)
    {
        lastEchoAt = System.nanoTime();
        roundTrips.recordValue(lastEchoAt - buffer.getLong(offset));
    }

    private String measure(final AeronCluster cluster, final double rate, final double seconds)
    {
        roundTrips.reset();
        final long start = System.nanoTime();
        final long end = start + (long)(seconds * 1e9);
        long sent = 0;
        lastEchoAt = start;
        for (long now = start; (now < end || roundTrips.getTotalCount() < sent) && now - lastEchoAt < SILENCE_MAX_NS;
            now = System.nanoTime())
        {
            int work = cluster.pollEgress();
            while (now < end && (rate > 0 || sent - roundTrips.getTotalCount() < inFlight))
            {
                final long due = rate > 0 ? start + (long)(sent * 1e9 / rate) : now;
                message.putLong(0, due);
                if (due > now || cluster.offer(message, 0, lengths.nextInt(shortest, message.capacity() + 1)) < 0)
                {
                    break;
                }
                sent++;
                work++;
            }
            idle.idle(work);
        }
        return String.format(Locale.ROOT,
            "{\"pass\":%b,\"rate_target\":%s,\"rate_msgs_per_s\":%.0f," +
            "\"rtt_ns\":{\"p50\":%d,\"p90\":%d,\"p99\":%d,\"p999\":%d,\"p9999\":%d}}",
            sent > 0 && roundTrips.getTotalCount() == sent, rate > 0 ? String.valueOf(rate) : "\"max\"",
            roundTrips.getTotalCount() * 1e9 / Math.max(lastEchoAt - start, 1), roundTrips.getValueAtPercentile(50),
            roundTrips.getValueAtPercentile(90), roundTrips.getValueAtPercentile(99),
            roundTrips.getValueAtPercentile(99.9), roundTrips.getValueAtPercentile(99.99));
    }

    /** An attempt may fail while the members start and elect. */
    private AeronCluster connect(final Aeron aeron, final String endpoints)
    {
        for (int attemptsLeft = 12; ; attemptsLeft--)
        {
            try
            {
                return AeronCluster.connect(new AeronCluster.Context()
                    .aeron(aeron).egressListener(this)
                    .ingressChannel("aeron:udp").ingressEndpoints(endpoints).egressChannel("aeron:udp?endpoint=localhost:0"));
            }
            catch (final AeronException error)
            {
                if (attemptsLeft == 0)
                {
                    throw error;
                }
            }
        }
    }

    public static void main(final String[] args)
    {
        final ClusterLoad load = new ClusterLoad(args[1].split("-"), Integer.parseInt(args[3]));
        try (MediaDriver driver = MediaDriver.launch(new MediaDriver.Context().dirDeleteOnStart(true));
            Aeron aeron = Aeron.connect(new Aeron.Context().aeronDirectoryName(driver.aeronDirectoryName()));
            AeronCluster cluster = load.connect(aeron, args[0]))
        {
            load.measure(cluster, 0, WARM_UP_S);
            for (int at = 4; at < args.length; at++)
            {
                System.out.println(load.measure(cluster, Double.parseDouble(args[at]), Double.parseDouble(args[2])));
            }
        }
    }
}
