using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Kubernetes.Rest;
using Peili.Oci;

namespace Peili.Kubectl.Features.LoadedImages;

/// <summary>The steps of one upload in its LoadedImage. The name changes in one write, after a node has pinned the whole image.</summary>
/// <param name="client">The user's client.</param>
/// <param name="name">The name of the image.</param>
/// <param name="content">What is uploaded.</param>
/// <param name="listed">The object as it was before this upload; null if there was none.</param>
internal sealed class UploadRequest(ApiClient client, string name, LoadedContent content, LoadedImage? listed)
{
    private const int MaxConflicts = 10;

    private static readonly TimeSpan s_heartbeat = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_rivalPoll = TimeSpan.FromMilliseconds(250);

    /// <summary>The operator withdraws no upload so soon after a heartbeat.</summary>
    private static readonly TimeSpan s_minLife = TimeSpan.FromSeconds(45);

    private readonly LoadedImage _blank = LoadedImage.Of(name);

    /// <summary>The object after the last write of this upload that is known to have succeeded, or before the first.</summary>
    private LoadedImage? _known = listed;
    private bool _hasTried;
    private long? _confirmedAt;

    /// <summary>Pauses the heartbeat, which would keep the upload of a dead rival alive.</summary>
    private volatile bool _awaitsRival;

    /// <summary>The secret that the agent wants with each request. Only its digest is in the cluster.</summary>
    public string Token { get; private set; } = RandomNumberGenerator.GetHexString(64);

    /// <summary>Marks the name as a former digest of this tag. If null, the name stays until it is unloaded.</summary>
    public string? FormerTag { get; init; }

    private string TokenDigest => Digest.Compute(Encoding.UTF8.GetBytes(Token)).ToString();

    private LoadedUpload Upload => new() { Content = content, TokenDigest = TokenDigest };

    /// <summary>
    /// Asks the operator for the upload. The first call replaces another upload of the name. A later call continues this one, or asks
    /// again if the operator has withdrawn it. It never undoes a load that has begun since, so that the later load wins.
    /// </summary>
    /// <param name="wantsNewNode">Makes the operator choose the node again.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="LoadException">Somebody has unloaded or loaded the name.</exception>
    public async Task<LoadedImage> BeginAsync(bool wantsNewNode, CancellationToken cancellationToken)
    {
        var isFirst = !_hasTried;
        _hasTried = true;
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                _known = isFirst ? await ReplaceAsync(cancellationToken) : await ResumeAsync(wantsNewNode, cancellationToken);
                _confirmedAt = Stopwatch.GetTimestamp();
                _awaitsRival = false;
                return _known;
            }
            catch (ApiException changed) when (changed.StatusCode == HttpStatusCode.Conflict && attempt < MaxConflicts)
            {
                // Somebody has created or changed the object between two calls.
            }
        }
    }

    /// <summary>
    /// Waits for an upload of the same image that has replaced this one. Returns true if that has finished or given up, so that this one
    /// may begin again. Returns false if there is no such upload, or the time is up.
    /// </summary>
    public async Task<bool> WaitForEqualRivalAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        var start = Stopwatch.GetTimestamp();
        var current = await client.GetAsync(CrdKinds.LoadedImage, _blank.Key, cancellationToken);
        while (current?.Spec.Upload is { } upload)
        {
            if (upload.TokenDigest == TokenDigest || upload.Content.Digest != content.Digest || Stopwatch.GetElapsedTime(start) > timeout)
            {
                return false;
            }

            _awaitsRival = true;
            await Task.Delay(s_rivalPoll, cancellationToken);
            current = await client.GetAsync(CrdKinds.LoadedImage, _blank.Key, cancellationToken);
        }

        var digest = current?.Spec.Content?.Digest;
        var hasGivenUp = _awaitsRival && digest == _known?.Spec.Content?.Digest;
        if (digest != content.Digest && !hasGivenUp)
        {
            return false;
        }

        _known = current;
        _confirmedAt = null;
        return true;
    }

    /// <summary>Tells the operator that this process lives, until the token fires.</summary>
    public async Task KeepAliveAsync(CancellationToken cancellationToken)
    {
        for (var beat = 1; ; beat++)
        {
            await Task.Delay(s_heartbeat, cancellationToken);
            if (_awaitsRival)
            {
                continue;
            }

            var annotations = new JsonObject { [LoadedImage.HeartbeatAnnotation] = beat.ToString(CultureInfo.InvariantCulture) };
            var patch = Patch.Merge(new JsonObject { ["metadata"] = new JsonObject { ["annotations"] = annotations } });
            try
            {
                if (await client.PatchAsync(CrdKinds.LoadedImage, _blank.Key, patch, cancellationToken) is not null)
                {
                    _confirmedAt = Stopwatch.GetTimestamp();
                }
            }
            catch (ApiException failure) when (failure.IsTransient || failure.StatusCode is null)
            {
                // The operator waits for six heartbeats. After that the upload has to begin again.
            }
        }
    }

    /// <summary>Makes the upload the content of the name.</summary>
    /// <param name="copies">The number of copies; null to keep it.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="LoadException">The upload is not the current one any more.</exception>
    public async Task<LoadedImage> CommitAsync(int? copies, CancellationToken cancellationToken)
    {
        JsonNode[] changes = [Operation("add", "/spec/content", JsonSerializer.SerializeToNode(content, CrdJson.Default.LoadedContent))];
        return await EndAsync(copies is null ? changes : [.. changes, Operation("add", "/spec/copies", copies)], cancellationToken)
            ?? throw new LoadException($"{name} was unloaded or loaded by somebody else meanwhile");
    }

    /// <summary>Withdraws the upload, unless another one has replaced it. The name keeps its content, if it had one.</summary>
    public async Task WithdrawAsync(CancellationToken cancellationToken)
    {
        while (await client.GetAsync(CrdKinds.LoadedImage, _blank.Key, cancellationToken) is { } image
            && image.Spec.Upload?.TokenDigest == TokenDigest)
        {
            if (image.Spec.Content is not null)
            {
                await EndAsync([], cancellationToken);
                return;
            }

            if (await TryDeleteAsync(image, cancellationToken))
            {
                return;
            }
        }
    }

    private static JsonObject Operation(string op, string path, JsonNode? value) =>
        new() { ["op"] = op, ["path"] = path, ["value"] = value };

    private async Task<LoadedImage> ReplaceAsync(CancellationToken cancellationToken) =>
        await TryPatchUploadAsync(resourceVersion: null, cancellationToken) ?? await CreateAsync(cancellationToken);

    private async Task<LoadedImage> ResumeAsync(bool wantsNewNode, CancellationToken cancellationToken)
    {
        var current = await client.GetAsync(CrdKinds.LoadedImage, _blank.Key, cancellationToken);
        if (current is null)
        {
            var wasUnloaded = _confirmedAt is { } confirmedAt && Stopwatch.GetElapsedTime(confirmedAt) < s_minLife;
            return wasUnloaded ? throw Unloaded() : await CreateAsync(cancellationToken);
        }

        if (current.Spec.Upload?.TokenDigest == TokenDigest)
        {
            if (!wantsNewNode)
            {
                return current;
            }

            _known = current;
            Token = RandomNumberGenerator.GetHexString(64);
        }
        else if (HasRival(current))
        {
            throw new LoadException($"{name} was loaded by somebody else meanwhile");
        }

        return await TryPatchUploadAsync(current.Metadata.ResourceVersion, cancellationToken) ?? throw Unloaded();
    }

    /// <summary>Returns true if another load has begun since the known version. The end of the known upload is one generation.</summary>
    private bool HasRival(LoadedImage current)
    {
        if (_known is null || current.Metadata.Uid != _known.Metadata.Uid)
        {
            return true;
        }

        if (current.Spec.Upload is { } upload)
        {
            return upload.TokenDigest != _known.Spec.Upload?.TokenDigest;
        }

        return current.Metadata.Generation > _known.Metadata.Generation + 1 || LoadedAt(current) != LoadedAt(_known);

        static string? LoadedAt(LoadedImage image) => image.Metadata.Annotations?.GetValueOrDefault(LoadedImage.LoadedAtAnnotation);
    }

    private LoadException Unloaded() => new($"{name} was unloaded meanwhile");

    private Task<LoadedImage> CreateAsync(CancellationToken cancellationToken)
    {
        var annotations = FormerTag is null ? null : new Dictionary<string, string> { [LoadedImage.FormerTagAnnotation] = FormerTag };
        var metadata = _blank.Metadata with { Annotations = annotations };
        var image = _blank with { Metadata = metadata, Spec = _blank.Spec with { Upload = Upload } };
        return client.CreateAsync(CrdKinds.LoadedImage, image, cancellationToken);
    }

    /// <summary>Returns null if there is no object.</summary>
    private Task<LoadedImage?> TryPatchUploadAsync(string? resourceVersion, CancellationToken cancellationToken)
    {
        var metadata = new JsonObject { ["annotations"] = new JsonObject { [LoadedImage.FormerTagAnnotation] = FormerTag } };
        if (resourceVersion is not null)
        {
            metadata["resourceVersion"] = resourceVersion;
        }

        var spec = new JsonObject { ["upload"] = JsonSerializer.SerializeToNode(Upload, CrdJson.Default.LoadedUpload) };
        var patch = Patch.Merge(new JsonObject { ["metadata"] = metadata, ["spec"] = spec });
        return client.PatchAsync(CrdKinds.LoadedImage, _blank.Key, patch, cancellationToken);
    }

    /// <summary>Returns false if the object has changed since it was read.</summary>
    private async Task<bool> TryDeleteAsync(LoadedImage image, CancellationToken cancellationToken)
    {
        try
        {
            await client.DeleteAsync(CrdKinds.LoadedImage, image.Key, cancellationToken, image.Metadata.ResourceVersion);
            return true;
        }
        catch (ApiException changed) when (changed.IsConflict)
        {
            return false;
        }
    }

    /// <summary>Returns null if the object has another upload or none, or is gone.</summary>
    private async Task<LoadedImage?> EndAsync(JsonNode[] changes, CancellationToken cancellationToken)
    {
        var removal = new JsonObject { ["op"] = "remove", ["path"] = "/spec/upload" };
        var patch = Patch.Json(new JsonArray([Operation("test", "/spec/upload/tokenDigest", TokenDigest), .. changes, removal]));
        try
        {
            return await client.PatchAsync(CrdKinds.LoadedImage, _blank.Key, patch, cancellationToken);
        }
        catch (ApiException failedTest) when (failedTest.StatusCode == HttpStatusCode.UnprocessableEntity)
        {
            return null;
        }
    }
}
