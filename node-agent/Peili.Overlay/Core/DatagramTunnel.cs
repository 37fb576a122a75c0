using Google.Protobuf;
using Peili.Overlay.Membership;
using Peili.Overlay.Wire;

namespace Peili.Overlay.Core;

/// <summary>
/// Carries sealed datagrams in bulk calls, for members that UDP does not reach. A member has one call at a time, and so one connection.
/// Datagrams wait for the next call meanwhile, and are lost as on UDP if too many wait or the call fails. A response returns the way that
/// its request came, so it arrives also before its sender has noticed the firewall.
/// </summary>
internal sealed class DatagramTunnel(Messenger messenger, MemberView view)
{
    /// <summary>The limit of one request or reply, and so of the datagrams that wait for one member.</summary>
    public const int MaxDatagrams = 128;

    /// <summary>The limit of the datagrams that wait for all members: 2.4 MB at most.</summary>
    private const int MaxWaiting = 2048;

    /// <summary>The datagrams that wait for each session with a call under way.</summary>
    private readonly Dictionary<ulong, TunneledDatagrams> waiting = [];
    private int waitingCount;

    /// <summary>The session that is being answered: all its datagrams take the tunnel. 0 for none.</summary>
    private ulong answered;

    /// <summary>Collects those datagrams while a request is served.</summary>
    private TunneledDatagrams? reply;

    /// <summary>True within <see cref="Force"/>.</summary>
    private bool isForced;

    /// <summary>Handles a datagram that came through the tunnel. Returns false if it was dropped.</summary>
    public delegate bool Receiver(ReadOnlySpan<byte> datagram, in PeerAddress from);

    public Receiver? Receive { get; set; }

    /// <summary>True while a datagram is handled that came through the tunnel.</summary>
    public bool IsDelivering => answered != 0;

    /// <summary>Called with a member that has sent an authentic datagram in a request.</summary>
    public Action<int>? RequestReceived { get; set; }

    /// <summary>Called with a member that has sent an authentic datagram in a reply.</summary>
    public Action<int>? ReplyReceived { get; set; }

    /// <summary>Called with a member that has taken a forced ping, and has replied with nothing authentic.</summary>
    public Action<int>? EmptyReplyReceived { get; set; }

    /// <summary>Takes a datagram if it belongs in the tunnel. Returns false if it goes over UDP.</summary>
    /// <param name="session">The receiver.</param>
    /// <param name="datagram">Valid during the call only.</param>
    /// <param name="isProbe">True for the failure detector's datagrams. They stay on UDP, so that it notices when UDP works again.</param>
    public bool TrySend(ulong session, ReadOnlySpan<byte> datagram, bool isProbe)
    {
        var isAnswer = session == answered && answered != 0;
        if (isAnswer && reply is { Datagram.Count: < MaxDatagrams })
        {
            reply.Datagram.Add(ByteString.CopyFrom(datagram));
            return true;
        }

        var member = view.FindSession(session);
        if (member < 0 || !(isAnswer || (!isProbe && view[member].Flags.HasFlag(MemberFlags.Tunneled))))
        {
            return false;
        }

        if (!waiting.TryGetValue(session, out var queue))
        {
            Call(member, new TunneledDatagrams { Datagram = { ByteString.CopyFrom(datagram) } }, isForced);
        }
        else if (queue.Datagram.Count < MaxDatagrams && waitingCount < MaxWaiting)
        {
            queue.Datagram.Add(ByteString.CopyFrom(datagram));
            waitingCount++;
        }

        return true;
    }

    /// <summary>Runs an action that pings a member, and sends its datagrams through the tunnel.</summary>
    public void Force(int member, Action ping)
    {
        isForced = true;
        try
        {
            Answer(view[member].Session, collected: null, ping);
        }
        finally
        {
            isForced = false;
        }
    }

    /// <summary>Handles the datagrams of a request, and returns the responses to them.</summary>
    public TunneledDatagrams Serve(TunneledDatagrams request)
    {
        var responses = new TunneledDatagrams();

        // The address only binds a stranger's cookie, which the connection's own handshake makes unnecessary.
        if (Deliver(request, request.Sender, from: default, responses) is >= 0 and var member)
        {
            RequestReceived?.Invoke(member);
        }

        return responses;
    }

    private void Call(int member, TunneledDatagrams request, bool needsReply)
    {
        var session = view[member].Session;
        var address = view[member].Record.Address;
        request.Sender = view.SelfRecord.Session;
        waiting[session] = new TunneledDatagrams();
        messenger.Call(address, new BulkRequest { Tunnel = request }, Timing.TcpCheck, response =>
        {
            SendWaiting(session);
            if (response?.Tunnel is not { Datagram.Count: <= MaxDatagrams } responses)
            {
                return;
            }

            if (Deliver(responses, session, address, collected: null) is >= 0 and var sender)
            {
                ReplyReceived?.Invoke(sender);
            }
            else if (needsReply && view.FindSession(session) is >= 0 and var silent)
            {
                EmptyReplyReceived?.Invoke(silent);
            }
        });
    }

    private void SendWaiting(ulong session)
    {
        waiting.Remove(session, out var queue);
        waitingCount -= queue!.Datagram.Count;
        if (queue.Datagram.Count > 0 && view.FindSession(session) is >= 0 and var member)
        {
            Call(member, queue, needsReply: false);
        }
    }

    /// <summary>Returns the member of the session if one of the datagrams was accepted; otherwise -1.</summary>
    private int Deliver(TunneledDatagrams datagrams, ulong session, PeerAddress from, TunneledDatagrams? collected)
    {
        var isAccepted = false;
        Answer(session, collected, () =>
        {
            foreach (var datagram in datagrams.Datagram)
            {
                isAccepted |= Receive!(datagram.Span, from);
            }
        });
        return isAccepted ? view.FindSession(session) : -1;
    }

    private void Answer(ulong session, TunneledDatagrams? collected, Action send)
    {
        answered = session;
        reply = collected;
        try
        {
            send();
        }
        finally
        {
            answered = 0;
            reply = null;
        }
    }
}
