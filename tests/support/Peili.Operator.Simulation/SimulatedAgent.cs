using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using Google.Protobuf;
using Peili.AgentApi;
using Peili.Oci;
using Peili.Operator.Common;

namespace Peili.Operator.Simulation;

/// <summary>What the agent of one node would answer. Stands in for a real one where there is no containerd; it keeps the orders it gets.</summary>
internal sealed class SimulatedAgent(string node, IPAddress address)
{
    private const long ImageSize = 1_500_000;

    private int _version;
    private int _calls;
    private (DateTimeOffset At, uint Version) _lastQuery;

    public string Node => node;

    public IPAddress Address => address;

    /// <summary>Whether it answers at all.</summary>
    public bool IsUp { get; set; } = true;

    /// <summary>How long it takes to answer.</summary>
    public TimeSpan Hesitation { get; set; }

    public string NotReady { get; set; } = "";

    public string Flavor { get; set; } = "kubeadm";

    public string Verdict { get; set; } = "Compatible";

    public bool IsReleased { get; set; }

    public bool HandsOver { get; set; }

    public string Zone { get; set; } = "";

    /// <summary>The address that it was given or told; null until its overlay has started.</summary>
    public string? NodeAddress { get; set; } = $"{address}";

    public ConcurrentQueue<SetNodeRequest> Moves { get; } = [];

    /// <summary>Those of the last query.</summary>
    public IReadOnlyList<string> Seeds { get; private set; } = [];

    /// <summary>What it has got from peers since it started, in bytes.</summary>
    public long FromPeers { get; set; } = 1000;

    public DateTimeOffset StartedAt { get; set; } = DateTimeOffset.FromUnixTimeSeconds(1_700_000_000);

    /// <summary>What it answers differently from the agents of this version; null for nothing.</summary>
    public Action<StatusReply>? Differs { get; set; }

    /// <summary>True if its node has too many images for an inventory.</summary>
    public bool HasTooManyImages { get; set; }

    /// <summary>The state of the layers of every image that its node has.</summary>
    public LayerState Layers { get; set; }

    /// <summary>True if it answers a list of images to watch with an error.</summary>
    public bool RefusesLists { get; set; }

    /// <summary>True once a refused list had an image.</summary>
    public bool HasRefusedImages { get; set; }

    /// <summary>The images that it was told to watch.</summary>
    public WatchRequest Watched { get; set; } = new();

    /// <summary>The state of every image that it is asked to stage.</summary>
    public StagingState Staging { get; set; } = StagingState.Unsupported;

    /// <summary>The images that it was asked to stage.</summary>
    public StageRequest Staged { get; set; } = new();

    /// <summary>The copies that it was asked to pin.</summary>
    public PinRequest Pinned { get; set; } = new();

    /// <summary>The reason why it refuses every pin; null if it refuses none.</summary>
    public string? PinRefusal { get; set; }

    /// <summary>The images that its node has, and a digit that their digests consist of.</summary>
    public ConcurrentDictionary<string, char> Images { get; } = new();

    /// <summary>What it cannot put back when it is released, each with the reason.</summary>
    public List<string> Left { get; } = [];

    public List<string> Orders { get; } = [];

    /// <summary>Its loaded images; null as in an agent that only inspects.</summary>
    public LoadingStatus? Loading { get; set; }

    /// <summary>Its last list of loaded images. It holds each copy that it is to keep at once.</summary>
    public LoadRequest LoadList { get; private set; } = new();

    /// <summary>The repositories that need a provider check. The holders of a pool share one instance, as they share results.</summary>
    public ConcurrentDictionary<string, bool> DueChecks { get; set; } = new();

    public ConcurrentQueue<EndCheckRequest> EndedChecks { get; } = [];

    /// <summary>That of the last query.</summary>
    public bool NamesProvider { get; private set; }

    /// <summary>Goes up when the members would hear of a change.</summary>
    public uint StatusVersion => (uint)_version;

    /// <summary>How often it was asked for its status.</summary>
    public int Asked { get; set; }

    /// <summary>The number of calls that it has answered, without those that only time has made due.</summary>
    public int Calls => _calls;

    /// <summary>Counts a call. The operator reads the member table all the time, and every status after an interval.</summary>
    public void Count(string method, DateTimeOffset now, TimeSpan statusInterval)
    {
        var isPeriodic = method == AgentMethods.Members;
        if (method == AgentMethods.Status)
        {
            // The operator measures from before its last call, which may have taken seconds.
            isPeriodic = _lastQuery.Version == StatusVersion && now - _lastQuery.At >= statusInterval * 0.9;
            _lastQuery = (now, StatusVersion);
        }

        if (!isPeriodic)
        {
            Interlocked.Increment(ref _calls);
        }
    }

    /// <summary>Takes a list of images. Only a whole list changes what it announces.</summary>
    public void Watch(WatchRequest request)
    {
        Watched = request;
        if (!request.Partial)
        {
            Interlocked.Increment(ref _version);
        }
    }

    public void Change(Action<SimulatedAgent> change)
    {
        change(this);
        Interlocked.Increment(ref _version);
    }

    public void SetNode(SetNodeRequest request)
    {
        Zone = request.Zone;
        if (NodeAddress is not null && request.Address.Length > 0)
        {
            NodeAddress = request.Address;
        }

        Moves.Enqueue(request);
    }

    public void Load(LoadRequest request)
    {
        var copies = request.Images.Where(image => image.Keep).Select(image => image.Digest).Distinct()
            .Select(digest => new LoadedCopy { Digest = digest, State = CopyState.Held });
        LoadList = request;
        Loading = new LoadingStatus { Version = request.Version, Copies = { copies } };
    }

    public BeginCheckReply BeginCheck(BeginCheckRequest request) =>
        new() { Image = DueChecks.ContainsKey(request.Repository) ? $"{request.Repository}@sha256:{new string('1', 64)}" : "" };

    public EndCheckReply EndCheck(EndCheckRequest request)
    {
        if (request.Result != CheckResult.Void)
        {
            DueChecks.TryRemove(request.Image.Split('@')[0], out _);
        }

        EndedChecks.Enqueue(request);
        return new EndCheckReply();
    }

    public StatusReply Answer(StatusRequest request, Loaded loaded, int alive)
    {
        Asked++;
        Seeds = request.Seeds;
        NamesProvider = request.NamesProvider;
        var reply = new StatusReply
        {
            Version = OperatorVersion.Current,
            NodeName = node,
            NotReady = NotReady,
            Since = 1_700_000_000_000,
            RegistryAuth = "header",
            Released = IsReleased,
            HandsOver = HandsOver,
            Loaded = loaded,
            Loading = Loading,
            ProviderChecks = { DueChecks.Keys },
            Zone = Zone,
            Address = $"{address}:29951",
            Check = new Check { Flavor = Flavor, Verdict = Verdict, ContainerdVersion = "1.7.24" },
            Overlay = new OverlayCounts { Members = (uint)alive, Alive = (uint)alive, Digests = 12, Images = 3 },
            Bytes = new Bytes { Start = 1, Since = StartedAt.ToUnixTimeMilliseconds(), FromPeers = FromPeers, FromUpstream = 7_654_321 },
        };
        reply.Bytes.Registries.Add(new RegistryBytes { Host = "docker.io", Peer = FromPeers, Upstream = reply.Bytes.FromUpstream });
        if (NodeAddress is { } nodeAddress)
        {
            reply.NodeAddress = nodeAddress;
        }

        ReportImages(reply);
        ReportPins(reply);
        if (request.WantsInventory)
        {
            reply.Inventory = HasTooManyImages ? new Inventory { TooLarge = true } : ReadInventory(request.KnownInventory);
        }

        reply.Registries.Add(new RegistryState { Host = "_default", State = IsReleased ? "Released" : "Mirrored" });
        if (Verdict == "NeedsConfiguration")
        {
            reply.Check.Findings.Add(new CheckFinding
            {
                Reason = "LayersDiscarded",
                Severity = "Error",
                Message = "discard_unpacked_layers is on",
                Evidence = "/etc/containerd/config.toml:3",
                Remedy = "Set it to false.",
            });
        }

        Differs?.Invoke(reply);
        return reply;
    }

    private Inventory ReadInventory(ulong known)
    {
        var inventory = new Inventory();
        inventory.Images.AddRange(Images.ToArray().OrderBy(image => image.Key, StringComparer.Ordinal).Select(image => new InventoryImage
        {
            Name = ImageReference.Normalize(image.Key),
            Digest = $"sha256:{new string(image.Value, 64)}",
            Size = ImageSize,
            Layers = Layers,
        }).DistinctBy(image => image.Name, StringComparer.Ordinal));
        inventory.Version = BitConverter.ToUInt64(SHA256.HashData(inventory.ToByteArray()));
        return inventory.Version == known ? new Inventory { Version = known } : inventory;
    }

    private void ReportPins(StatusReply reply)
    {
        var pinned = Pinned;
        reply.Pinning = new PinningStatus { Version = pinned.Version };
        if (PinRefusal is { } reason)
        {
            reply.Pinning.Refusals.AddRange(pinned.Digests.Select(digest => new PinRefusal { Digest = digest, Reason = reason }));
        }
    }

    private void ReportImages(StatusReply reply)
    {
        var (watched, staged) = (Watched, Staged);
        var listed = watched.Partial ? [] : watched.Images;
        var digests = new byte[listed.Count * 32];
        foreach (var (position, image) in listed.Index())
        {
            var isHere = Images.TryGetValue(image, out var digit);
            digests.AsSpan(position * 32, 32).Fill(isHere ? Convert.ToByte($"{digit}{digit}", 16) : default);
            reply.WatchedSizes.Add(isHere ? ImageSize : 0);
            reply.WatchedLayers.Add(isHere ? Layers : LayerState.Complete);
        }

        (reply.Watched, reply.WatchedDigests) = (watched.Version, UnsafeByteOperations.UnsafeWrap(digests));
        var states = ByteString.CopyFrom([.. staged.Images.Select(_ => (byte)Staging)]);
        reply.Staging = new StagingStatus { Version = staged.Version, States = states };
    }
}
