// A container with an Authenticator, whose service answers with the session's principal, or a stock client that logs in there.
// usage: Logins container FOLDER BALLAST | Logins client ID=HOST:PORT,... STREAM NAME RESPONSE
// The Authenticator challenges with the name, and accepts the response NAME!. It throws after it has accepted `throw`.

import io.aeron.cluster.client.AeronCluster;
import io.aeron.cluster.client.EgressListener;
import io.aeron.cluster.codecs.AdminRequestType;
import io.aeron.cluster.codecs.AdminResponseCode;
import io.aeron.cluster.service.ClientSession;
import io.aeron.cluster.service.Cluster;
import io.aeron.cluster.service.ClusteredServiceContainer;
import io.aeron.logbuffer.Header;
import io.aeron.security.Authenticator;
import io.aeron.security.CredentialsSupplier;
import io.aeron.security.SessionProxy;
import java.io.File;
import java.util.HashMap;
import java.util.Map;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

public class Logins extends ClusterEchoNode implements Authenticator
{
    private final Map<Long, String> names = new HashMap<>(), responses = new HashMap<>();

    public void onSessionMessage(
        final ClientSession session, final long timestamp, final DirectBuffer buffer, final int offset,
        final int length, final Header header)
    {
        final byte[] principal = session.encodedPrincipal();
        super.onSessionMessage(session, timestamp, new UnsafeBuffer(principal), 0, principal.length, header);
    }

    public void onRoleChange(final Cluster.Role newRole)
    {
    }

    public void onConnectRequest(final long sessionId, final byte[] encodedCredentials, final long nowMs)
    {
        names.put(sessionId, new String(encodedCredentials));
    }

    public void onConnectedSession(final SessionProxy session, final long nowMs)
    {
        session.challenge(names.get(session.sessionId()).getBytes());
    }

    public void onChallengeResponse(final long sessionId, final byte[] encodedCredentials, final long nowMs)
    {
        responses.put(sessionId, new String(encodedCredentials));
    }

    public void onChallengedSession(final SessionProxy session, final long nowMs)
    {
        final String name = names.get(session.sessionId());
        if (!responses.get(session.sessionId()).equals(name + "!"))
        {
            session.reject();
        }
        else if (session.authenticate(name.getBytes()) && name.equals("throw"))
        {
            throw new IllegalStateException("the directory is away");
        }
    }

    static class Client implements CredentialsSupplier, EgressListener
    {
        private final String[] args;
        private int answers;

        Client(final String[] args)
        {
            this.args = args;
        }

        public byte[] encodedCredentials()
        {
            return args[3].getBytes();
        }

        public byte[] onChallenge(final byte[] encodedChallenge)
        {
            return (new String(encodedChallenge) + args[4]).getBytes();
        }

        public void onMessage(
            final long clusterSessionId, final long timestamp, final DirectBuffer buffer, final int offset,
            final int length, final Header header)
        {
            System.out.println("principal " + buffer.getStringWithoutLengthAscii(offset, length));
            answers++;
        }

        public void onAdminResponse(
            final long clusterSessionId, final long correlationId, final AdminRequestType requestType,
            final AdminResponseCode responseCode, final String message, final DirectBuffer payload, final int offset,
            final int length)
        {
            System.out.println("snapshot " + responseCode);
            answers++;
        }

        void run()
        {
            try (AeronCluster cluster = AeronCluster.connect(new AeronCluster.Context()
                .credentialsSupplier(this).egressListener(this).ingressChannel("aeron:udp").ingressEndpoints(args[1])
                .ingressStreamId(Integer.parseInt(args[2])).egressChannel("aeron:udp?endpoint=127.0.0.1:0|term-length=1m")))
            {
                while (cluster.offer(new UnsafeBuffer(new byte[1]), 0, 1) < 0 || !cluster.sendAdminRequestToTakeASnapshot(1))
                {
                    Thread.yield();
                }
                while (answers < 2)
                {
                    cluster.pollEgress();
                    Thread.yield();
                }
            }
        }
    }

    public static void main(final String[] args)
    {
        if (args[0].equals("client"))
        {
            new Client(args).run();
            return;
        }
        ClusteredServiceContainer.launch(new ClusteredServiceContainer.Context()
            .clusteredService(new Logins()).clusterDir(new File(args[1], "marks")));
        IpcAuthenticator.launch(System.getProperty("aeron.dir"), new Logins());
    }
}
