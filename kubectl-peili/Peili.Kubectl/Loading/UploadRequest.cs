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

namespace Peili.Kubectl.Loading;

/// <summary>The steps of one upload in its LoadedImage. The name changes in one write, after a node has pinned the whole image.</summary>
internal sealed class UploadRequest(ApiClient client, string name, LoadedContent content)
{
    private static readonly TimeSpan s_heartbeat = TimeSpan.FromSeconds(10);

    /// <summary>The operator withdraws no upload so soon after a heartbeat.</summary>
    private static readonly TimeSpan s_minLife = TimeSpan.FromSeconds(45);

    private readonly LoadedImage _blank = LoadedImage.Of(name);
    private bool _hasBegun;
    private long _confirmedAt;

    /// <summary>The secret that the agent wants with each request. Only its digest is in the cluster.</summary>
    public string Token { get; private set; } = RandomNumberGenerator.GetHexString(64);

    private string TokenDigest => Digest.Compute(Encoding.UTF8.GetBytes(Token)).ToString();

    /// <summary>
    /// Asks the operator for the upload. The first call replaces another upload of the name. A later call continues this one, or asks
    /// again if the operator has withdrawn it.
    /// </summary>
    /// <param name="wantsNewNode">Makes the operator choose the node again.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="LoadException">Somebody has unloaded the name, or replaced this upload.</exception>
    public async Task<LoadedImage> BeginAsync(bool wantsNewNode, CancellationToken cancellationToken)
    {
        var current = _hasBegun ? await client.GetAsync(CrdKinds.LoadedImage, _blank.Key, cancellationToken) : null;
        if (_hasBegun && current is null && Stopwatch.GetElapsedTime(_confirmedAt) < s_minLife)
        {
            throw new LoadException($"{name} was unloaded meanwhile");
        }

        if (current is { Spec.Upload: { } running })
        {
            if (running.TokenDigest != TokenDigest)
            {
                throw new LoadException($"{name} was loaded by somebody else meanwhile");
            }

            if (!wantsNewNode)
            {
                return current;
            }

            Token = RandomNumberGenerator.GetHexString(64);
            _hasBegun = false;
        }

        var upload = new LoadedUpload { Content = content, TokenDigest = TokenDigest };
        var spec = new JsonObject { ["upload"] = JsonSerializer.SerializeToNode(upload, CrdJson.Default.LoadedUpload) };
        var patch = Patch.Merge(new JsonObject { ["spec"] = spec });
        var begun = await client.PatchAsync(CrdKinds.LoadedImage, _blank.Key, patch, cancellationToken)
            ?? await client.CreateAsync(
                CrdKinds.LoadedImage, _blank with { Spec = _blank.Spec with { Upload = upload } }, cancellationToken);
        _hasBegun = true;
        _confirmedAt = Stopwatch.GetTimestamp();
        return begun;
    }

    /// <summary>Tells the operator that this process lives, until the token fires.</summary>
    public async Task KeepAliveAsync(CancellationToken cancellationToken)
    {
        for (var beat = 1; ; beat++)
        {
            await Task.Delay(s_heartbeat, cancellationToken);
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
