// One member of a stock Aeron cluster, with its driver in aeron.dir and its archive, whose service echoes each message.
// usage: ClusterEchoNode MEMBER ID=HOST:PORT,... DIR
// With only DIR it is the service's container alone, beside one of our members.
// Clients reach a member at its PORT, others at the four behind it. It prints `ready` and each change of its role, and
// runs until it is ended.

import io.aeron.ExclusivePublication;
import io.aeron.Image;
import io.aeron.Publication;
import io.aeron.archive.Archive;
import io.aeron.archive.client.AeronArchive;
import io.aeron.cluster.ClusteredMediaDriver;
import io.aeron.cluster.ConsensusModule;
import io.aeron.cluster.codecs.CloseReason;
import io.aeron.cluster.service.ClientSession;
import io.aeron.cluster.service.Cluster;
import io.aeron.cluster.service.ClusteredService;
import io.aeron.cluster.service.ClusteredServiceContainer;
import io.aeron.driver.MediaDriver;
import io.aeron.logbuffer.Header;
import java.io.File;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.ShutdownSignalBarrier;

public class ClusterEchoNode implements ClusteredService
{
    /** Clients, consensus, log, catch-up, archive: a port each. */
    private static final int PURPOSES = 5;
    private Cluster cluster;

    public void onStart(final Cluster cluster, final Image snapshotImage)
    {
        this.cluster = cluster;
    }

    public void onSessionMessage(
        final ClientSession session, final long timestamp, final DirectBuffer buffer, final int offset,
        final int length, final Header header)
    {
        long result = session.offer(buffer, offset, length);
        while (Publication.BACK_PRESSURED == result || Publication.ADMIN_ACTION == result)
        {
            cluster.idleStrategy().idle();
            result = session.offer(buffer, offset, length);
        }
    }

    public void onRoleChange(final Cluster.Role newRole)
    {
        System.out.println(newRole);
    }

    public void onSessionOpen(final ClientSession session, final long timestamp)
    {
    }

    public void onSessionClose(final ClientSession session, final long timestamp, final CloseReason closeReason)
    {
    }

    public void onTimerEvent(final long correlationId, final long timestamp)
    {
    }

    public void onTakeSnapshot(final ExclusivePublication snapshotPublication)
    {
    }

    public void onTerminate(final Cluster cluster)
    {
    }

    /** All members as stock Aeron wants to be told of them: number and endpoints of each. */
    private static String members(final String endpoints)
    {
        final StringBuilder text = new StringBuilder();
        for (final String member : endpoints.split(","))
        {
            text.append(member, 0, member.indexOf('='));
            for (int purpose = 0; purpose < PURPOSES; purpose++)
            {
                text.append(',').append(endpoint(member, purpose));
            }
            text.append('|');
        }
        return text.toString();
    }

    private static String endpoint(final String member, final int purpose)
    {
        final int colon = member.lastIndexOf(':');
        final int port = Integer.parseInt(member.substring(colon + 1));
        return member.substring(member.indexOf('=') + 1, colon + 1) + (port + purpose);
    }

    public static void main(final String[] args)
    {
        if (args.length == 1)
        {
            ClusteredServiceContainer.launch(new ClusteredServiceContainer.Context()
                .clusterDir(new File(args[0])).clusteredService(new ClusterEchoNode()));
            return;
        }
        runMember(new ClusterEchoNode(), args);
    }

    static void runMember(final ClusteredService clusteredService, final String... args)
    {
        final int member = Integer.parseInt(args[0]);
        final String own = args[1].split(",")[member];
        final File clusterDir = new File(args[2], "cluster-" + member);
        final String anyPort = "aeron:udp?endpoint=" + endpoint(own, 0).replaceAll(":.*", ":0");

        final Archive.Context archive = new Archive.Context()
            .archiveDir(new File(args[2], "archive-" + member))
            .controlChannel("aeron:udp?endpoint=" + endpoint(own, PURPOSES - 1))
            .replicationChannel(anyPort);
        final AeronArchive.Context archiveClient = new AeronArchive.Context()
            .controlRequestChannel(archive.localControlChannel())
            .controlResponseChannel(archive.localControlChannel());
        final ConsensusModule.Context consensus = new ConsensusModule.Context()
            .clusterDir(clusterDir)
            .clusterMemberId(member)
            .clusterMembers(members(args[1]))
            .ingressChannel("aeron:udp")
            .replicationChannel(anyPort)
            .archiveContext(archiveClient.clone());
        final ClusteredServiceContainer.Context service = new ClusteredServiceContainer.Context()
            .clusterDir(clusterDir)
            .clusteredService(clusteredService)
            .archiveContext(archiveClient.clone());

        try (ShutdownSignalBarrier ended = new ShutdownSignalBarrier();
            ClusteredMediaDriver cluster = ClusteredMediaDriver.launch(
                new MediaDriver.Context().dirDeleteOnStart(true), archive, consensus);
            ClusteredServiceContainer container = ClusteredServiceContainer.launch(service))
        {
            System.out.println("ready");
            ended.await();
        }
    }
}
