using System.Runtime.CompilerServices;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Peili.Containerd.Api;
using Peili.Containerd.Calls;
using Peili.Containerd.Unpacking;

namespace Peili.Containerd;

/// <summary>
/// Asks one containerd, in one of its namespaces. Every method throws <see cref="RpcException"/> when containerd cannot be reached or
/// refuses, and <see cref="OperationCanceledException"/> when its token fires. Safe for use by many threads.
/// </summary>
public sealed class ContainerdClient : IDisposable
{
    private const string ContentPlugin = "io.containerd.content.v1";

    private static readonly TimeSpan s_socketTimeout = TimeSpan.FromSeconds(5);

    // A pipe leads through the API server and kubelet, and the first call has to open it.
    private static readonly TimeSpan s_pipeTimeout = TimeSpan.FromMinutes(1);

    // A list of 100,000 blobs from a busy disk takes seconds; one that takes longer than this comes from a process that hangs.
    private static readonly TimeSpan s_listTimeout = TimeSpan.FromSeconds(30);

    // A commit measures every file of a layer, and a garbage collection deletes them.
    private static readonly TimeSpan s_diskTimeout = TimeSpan.FromMinutes(2);

    private readonly SocketChannel _channel;
    private readonly Api.Version.VersionClient _version;
    private readonly Introspection.IntrospectionClient _introspection;
    private readonly Images.ImagesClient _images;
    private readonly Content.ContentClient _content;
    private readonly Events.EventsClient _events;
    private readonly Leases.LeasesClient _leases;
    private readonly Metadata _headers = new();
    private readonly TimeSpan _callTimeout;
    private readonly TimeProvider _timeProvider;

    /// <summary>Makes a client of this machine's containerd. Nothing is connected yet.</summary>
    /// <param name="socketPath">The absolute path of containerd's socket.</param>
    /// <param name="containerdNamespace">The namespace of every call, such as <c>k8s.io</c>.</param>
    /// <param name="timeProvider">The clock of the timeouts; null for the system's.</param>
    /// <exception cref="ArgumentException">The path cannot be that of a socket, or the name not that of a namespace.</exception>
    public ContainerdClient(string socketPath, string containerdNamespace, TimeProvider? timeProvider = null)
        : this(new SocketChannel(socketPath), containerdNamespace, s_socketTimeout, timeProvider ?? TimeProvider.System)
    {
    }

    /// <summary>Makes a client of another machine's containerd. Nothing is connected yet.</summary>
    /// <param name="openPipe">Opens a stream that leads to containerd's socket.</param>
    /// <param name="containerdNamespace">The namespace of every call, such as <c>k8s.io</c>.</param>
    public ContainerdClient(Func<CancellationToken, Task<Stream>> openPipe, string containerdNamespace)
        : this(new SocketChannel(openPipe, s_pipeTimeout), containerdNamespace, s_pipeTimeout, TimeProvider.System)
    {
    }

    private ContainerdClient(SocketChannel channel, string containerdNamespace, TimeSpan callTimeout, TimeProvider timeProvider)
    {
        ArgumentException.ThrowIfNullOrEmpty(containerdNamespace);
        _channel = channel;
        _callTimeout = callTimeout;
        _timeProvider = timeProvider;
        _version = new Api.Version.VersionClient(_channel.Calls);
        _introspection = new Introspection.IntrospectionClient(_channel.Calls);
        _images = new Images.ImagesClient(_channel.Calls);
        _content = new Content.ContentClient(_channel.Calls);
        _events = new Events.EventsClient(_channel.Calls);
        _leases = new Leases.LeasesClient(_channel.Calls);
        _headers.Add("containerd-namespace", containerdNamespace);
        Namespace = containerdNamespace;
    }

    /// <summary>The namespace of every call.</summary>
    public string Namespace { get; }

    /// <summary>The connection, for the clients of further services.</summary>
    internal CallInvoker Calls => _channel.Calls;

    /// <summary>Asks for the version.</summary>
    public async Task<ContainerdVersion> GetVersionAsync(CancellationToken cancellationToken = default)
    {
        var response = await _version.VersionAsync(new Empty(), Options(_callTimeout, cancellationToken));
        return new ContainerdVersion(response.Version, response.Revision);
    }

    /// <summary>Lists the plugins, those that failed to start included.</summary>
    public async Task<IReadOnlyList<ContainerdPlugin>> ListPluginsAsync(CancellationToken cancellationToken = default)
    {
        var response = await _introspection.PluginsAsync(new PluginsRequest(), Options(_callTimeout, cancellationToken));
        return [.. response.Plugins.Select(plugin => new ContainerdPlugin(
            plugin.Type, plugin.Id, plugin.Exports, plugin.Capabilities, plugin.InitErr?.Message))];
    }

    /// <summary>The directory of the content store, with <c>blobs</c> and <c>ingest</c> in it; null when containerd does not tell.</summary>
    public async Task<string?> GetContentRootAsync(CancellationToken cancellationToken = default)
    {
        var request = new PluginsRequest { Filters = { $"type=={ContentPlugin}" } };
        var response = await _introspection.PluginsAsync(request, Options(_callTimeout, cancellationToken));
        return response.Plugins.Select(plugin => plugin.Exports.GetValueOrDefault("root")).FirstOrDefault(value => value is not null);
    }

    /// <summary>Lists the images. Those whose target is not named by SHA-256 are left out.</summary>
    public Task<IReadOnlyList<Image>> ListImagesAsync(CancellationToken cancellationToken = default) =>
        new ImageRecords(this).ListAsync(new ListImagesRequest(), Options(_callTimeout, cancellationToken));

    /// <summary>Returns an image's target; null if there is no such image, or if its target is not named by SHA-256.</summary>
    public async Task<Digest?> GetImageTargetAsync(string name, CancellationToken cancellationToken = default) =>
        (await GetImageAsync(name, _callTimeout, cancellationToken))?.Target;

    /// <summary>Lists the committed blobs. Those not named by SHA-256 are left out.</summary>
    public async IAsyncEnumerable<ContentInfo> ListContentAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await foreach (var bytes in ListRawContentAsync(cancellationToken))
        {
            var info = Info.Parser.ParseFrom(bytes);
            if (Digest.TryParse(info.Digest, out var digest))
            {
                yield return new ContentInfo(digest, info.Size, info.Labels);
            }
        }
    }

    /// <summary>Asks for one committed blob; null when this namespace does not have it.</summary>
    public Task<ContentInfo?> GetContentInfoAsync(Digest digest, CancellationToken cancellationToken = default) =>
        GetContentInfoAsync(digest, _callTimeout, cancellationToken);

    /// <summary>The same, with a bound of the caller's own on how long it may take.</summary>
    public async Task<ContentInfo?> GetContentInfoAsync(Digest digest, TimeSpan timeout, CancellationToken cancellationToken = default)
    {
        if (await GetRawContentInfoAsync(digest, timeout, cancellationToken) is not { } bytes)
        {
            return null;
        }

        var info = Info.Parser.ParseFrom(bytes);
        return new ContentInfo(digest, info.Size, info.Labels);
    }

    /// <summary>Fills a buffer with a part of a blob. On containerd's own machine, <see cref="ContentStore"/> is faster.</summary>
    /// <exception cref="InvalidDataException">The blob ends before the part does.</exception>
    public async Task ReadContentAsync(Digest digest, long offset, Memory<byte> buffer, CancellationToken cancellationToken)
    {
        // containerd takes a size of 0 for the whole blob.
        if (buffer.IsEmpty)
        {
            return;
        }

        var request = new ReadContentRequest { Digest = digest.ToString(), Offset = offset, Size = buffer.Length };
        using var call = _content.Read(request, Options(_callTimeout, cancellationToken));
        var rest = buffer;
        await foreach (var response in call.ResponseStream.ReadAllAsync(cancellationToken))
        {
            if (!response.Data.Memory.TryCopyTo(rest))
            {
                throw new InvalidDataException($"containerd sent more of {digest} than was requested");
            }

            rest = rest[response.Data.Length..];
        }

        if (!rest.IsEmpty)
        {
            throw new InvalidDataException($"{digest} has fewer than {offset + buffer.Length} bytes");
        }
    }

    /// <summary>Writes a blob. containerd verifies it, and deletes it at the next garbage collection unless something holds it.</summary>
    /// <param name="blob">The digest and size that the content must have.</param>
    /// <param name="content">The content, read to its end.</param>
    /// <param name="stallTimeout">The maximum time without progress.</param>
    /// <param name="cancellationToken">Cancels the write.</param>
    /// <param name="owner">The lease that holds the blob; null if a label of a manifest does.</param>
    /// <exception cref="IOException">The content cannot be read, or stalls.</exception>
    /// <exception cref="InvalidDataException">The content has another digest.</exception>
    public async Task WriteContentAsync(
        Descriptor blob, Stream content, TimeSpan stallTimeout, CancellationToken cancellationToken, LeasedWrite? owner = null)
    {
        ArgumentNullException.ThrowIfNull(content);

        await using var writer = new ContentWriter(this, blob, owner, stallTimeout, _timeProvider, cancellationToken);
        await writer.CopyFromAsync(content);
    }

    /// <summary>Writes the rest of a blob. If the write breaks off, the owner's lease keeps what has arrived.</summary>
    /// <param name="blob">The digest and size that the whole content must have.</param>
    /// <param name="offset">0, or what <see cref="ListResumableAsync"/> has returned for the blob.</param>
    /// <param name="rest">The content from that offset on.</param>
    /// <param name="stallTimeout">The maximum time without progress.</param>
    /// <param name="owner">The lease that holds the ingest, and then the blob.</param>
    /// <param name="cancellationToken">Cancels the write.</param>
    /// <exception cref="IOException">The content cannot be read, or stalls.</exception>
    /// <exception cref="InvalidDataException">The content has another digest. Nothing of it is kept.</exception>
    public async Task ResumeContentAsync(
        Descriptor blob, long offset, Stream rest, TimeSpan stallTimeout, LeasedWrite owner, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(owner);

        await using var writer = new ContentWriter(this, blob, owner, stallTimeout, _timeProvider, cancellationToken);
        writer.ResumeAt(owner.Lease, offset);
        await writer.CopyFromAsync(rest);
    }

    /// <summary>Returns the bytes that have arrived of each blob whose <see cref="ResumeContentAsync"/> has broken off.</summary>
    public async Task<IReadOnlyDictionary<Digest, long>> ListResumableAsync(string lease, CancellationToken cancellationToken)
    {
        var prefix = ContentWriter.ResumablePrefixOf(lease);
        var request = new ListStatusesRequest { Filters = { $"ref~=\"^{prefix}\"" } };
        var response = await _content.ListStatusesAsync(request, Options(_callTimeout, cancellationToken));
        return response.Statuses.ToDictionary(status => Digest.Parse($"sha256:{status.Ref[prefix.Length..]}"), status => status.Offset);
    }

    /// <summary>Begins a write before the content is at hand. Its bytes can be read from the store while they arrive.</summary>
    /// <exception cref="IOException">containerd does not create the ingest.</exception>
    public async Task<IContentWriter> OpenWriterAsync(
        Descriptor blob, ContentStore store, TimeSpan stallTimeout, LeasedWrite? owner, CancellationToken cancellationToken)
    {
        var writer = new ContentWriter(this, blob, owner, stallTimeout, _timeProvider, cancellationToken);
        try
        {
            await writer.OpenIngestAsync(store);
            return writer;
        }
        catch
        {
            await writer.DisposeAsync();
            throw;
        }
    }

    /// <summary>Runs a garbage collection. containerd starts none when a label is removed, but when a lease is.</summary>
    public async Task CollectGarbageAsync(CancellationToken cancellationToken)
    {
        const string Id = "peili-collect";
        try
        {
            await _leases.CreateAsync(new LeaseRequest { Id = Id }, Options(_callTimeout, cancellationToken));
        }
        catch (RpcException exists) when (exists.StatusCode == StatusCode.AlreadyExists)
        {
            // Left by a process that was killed between the two calls.
        }

        await _leases.DeleteAsync(new LeaseRequest { Id = Id, Sync = true }, Options(s_listTimeout, cancellationToken));
    }

    /// <summary>Throws away an unfinished write.</summary>
    /// <param name="reference">Its name within the namespace, as <see cref="Ingest.Reference"/> has it.</param>
    /// <param name="cancellationToken">Ends the call.</param>
    /// <returns>False when there is none of that name.</returns>
    public async Task<bool> AbortIngestAsync(string reference, CancellationToken cancellationToken = default)
    {
        try
        {
            await _content.AbortAsync(new AbortRequest { Ref = reference }, Options(_callTimeout, cancellationToken));
            return true;
        }
        catch (RpcException notFound) when (notFound.StatusCode == StatusCode.NotFound)
        {
            return false;
        }
    }

    /// <summary>Returns the name of the ingest of a digest; null if there is none. The name's prefix depends on the media type.</summary>
    public async Task<string?> FindIngestAsync(string digest, CancellationToken cancellationToken = default)
    {
        var request = new ListStatusesRequest { Filters = { $"ref~=\"{digest}$\"" } };
        return (await _content.ListStatusesAsync(request, Options(_callTimeout, cancellationToken))).Statuses.FirstOrDefault()?.Ref;
    }

    /// <summary>
    /// Subscribes to events. When the task completes the subscription stands: what happens from then on is in it. Events are never
    /// repeated, so whoever needs the whole state lists after this.
    /// </summary>
    /// <param name="filters">
    /// In containerd's filter syntax, such as <c>topic~="/images/"</c>; an event that any of them accepts is delivered. Filters see
    /// every namespace unless they name one.
    /// </param>
    /// <param name="cancellationToken">Ends the waiting, and the subscription as long as it lasts.</param>
    public Task<EventSubscription> SubscribeAsync(IEnumerable<string> filters, CancellationToken cancellationToken = default)
    {
        var request = new SubscribeRequest { Filters = { filters, EventSubscription.MarkerFilter } };
        var call = _events.Subscribe(request, new CallOptions(_headers, cancellationToken: cancellationToken));
        return EventSubscription.EstablishAsync(call, PublishMarkerAsync, _callTimeout, _timeProvider, cancellationToken);
    }

    /// <summary>Sets labels of a blob and leaves its other labels unchanged. An empty value removes a label.</summary>
    /// <returns>False if the namespace does not have the blob.</returns>
    /// <exception cref="ArgumentException">There are no labels.</exception>
    public async Task<bool> SetContentLabelsAsync(Digest digest, IDictionary<string, string> labels, CancellationToken cancellationToken)
    {
        // With an empty mask containerd replaces all labels. It then collects the image's config, and no container can be created.
        if (labels.Count == 0)
        {
            throw new ArgumentException("An update without labels would remove all labels of the blob.", nameof(labels));
        }

        var request = new UpdateRequest
        {
            Info = new Info { Digest = digest.ToString(), Labels = { labels } },
            UpdateMask = new FieldMask { Paths = { labels.Keys.Select(key => $"labels.{key}") } },
        };
        try
        {
            await _content.UpdateAsync(request, Options(_callTimeout, cancellationToken));
            return true;
        }
        catch (RpcException notFound) when (notFound.StatusCode == StatusCode.NotFound)
        {
            return false;
        }
    }

    /// <summary>Like <see cref="GetImageTargetAsync"/>, with the time of the image's last pull or import, and its labels.</summary>
    internal async Task<(Digest Target, DateTimeOffset? UpdatedAt, IDictionary<string, string> Labels)?> GetImageAsync(
        string name, TimeSpan timeout, CancellationToken cancellationToken)
    {
        try
        {
            var response = await _images.GetAsync(new GetImageRequest { Name = name }, Options(timeout, cancellationToken));
            DateTimeOffset? updatedAt = response.Image?.UpdatedAt is { } at
                ? DateTimeOffset.FromUnixTimeSeconds(at.Seconds).AddTicks(at.Nanos / TimeSpan.NanosecondsPerTick)
                : null;
            return Digest.TryParse(response.Image?.Target?.Digest, out var target) ? (target, updatedAt, response.Image!.Labels) : null;
        }
        catch (RpcException notFound) when (notFound.StatusCode == StatusCode.NotFound)
        {
            return null;
        }
    }

    /// <summary>Lists the committed blobs, each as the bytes of an <see cref="Info"/>.</summary>
    internal async IAsyncEnumerable<ByteString> ListRawContentAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var call = _content.List(new ListContentRequest(), Options(s_listTimeout, cancellationToken));
        await foreach (var response in call.ResponseStream.ReadAllAsync(cancellationToken))
        {
            foreach (var info in response.Info)
            {
                yield return info;
            }
        }
    }

    /// <summary>Asks for one committed blob, as the bytes of an <see cref="Info"/>; null when this namespace does not have it.</summary>
    internal Task<ByteString?> GetRawContentInfoAsync(Digest digest, CancellationToken cancellationToken) =>
        GetRawContentInfoAsync(digest, _callTimeout, cancellationToken);

    internal AsyncDuplexStreamingCall<WriteContentRequest, Empty> BeginWriteCall(string? lease, CancellationToken cancellationToken) =>
        _content.Write(new CallOptions(HeadersOf(lease), cancellationToken: cancellationToken));

    /// <summary>Returns the options of a call that may wait for the disk. A lease holds what the call creates.</summary>
    internal CallOptions SlowCall(string? lease, CancellationToken cancellationToken) =>
        SocketChannel.Within(s_diskTimeout, cancellationToken, HeadersOf(lease));

    /// <inheritdoc/>
    public void Dispose() => _channel.Dispose();

    internal async Task<ByteString?> GetRawContentInfoAsync(Digest digest, TimeSpan timeout, CancellationToken cancellationToken)
    {
        try
        {
            var request = new InfoRequest { Digest = digest.ToString() };
            var response = await _content.InfoAsync(request, Options(timeout, cancellationToken));
            return response.Info;
        }
        catch (RpcException notFound) when (notFound.StatusCode == StatusCode.NotFound)
        {
            return null;
        }
    }

    private async Task PublishMarkerAsync(CancellationToken cancellationToken) =>
        await _events.PublishAsync(EventSubscription.Marker, Options(_callTimeout, cancellationToken));

    private Metadata HeadersOf(string? lease) => lease is null ? _headers : [.. _headers, new("containerd-lease", lease)];

    private CallOptions Options(TimeSpan timeout, CancellationToken cancellationToken) => SocketChannel.Within(timeout, cancellationToken, _headers);
}
