using System.Formats.Tar;
using Grpc.Core;
using Peili.Containerd.Api;

namespace Peili.Containerd.Files;

/// <summary>
/// Reads a small file of the host as containerd sees it now. containerd mounts it read-only and packs it as a layer, which stays in the
/// content store until the next garbage collection. So this is not for secrets. It needs containerd 1.7.
/// </summary>
/// <param name="client">The containerd.</param>
/// <param name="scratchDirectory">A writable directory that has the same path for containerd and this process.</param>
public sealed class HostFileReader(ContainerdClient client, string scratchDirectory)
{
    private const int MaxLength = 8 * 1024 * 1024;
    private const string TarMediaType = "application/vnd.oci.image.layer.v1.tar";

    private readonly Diff.DiffClient _diff = new(client.Calls);

    /// <summary>Returns the text; null if the file, or the target of its link, is missing.</summary>
    /// <exception cref="RpcException">containerd fails.</exception>
    /// <exception cref="IOException">The scratch directory cannot be written, or the file is too long.</exception>
    public async Task<string?> ReadTextAsync(string path, CancellationToken cancellationToken)
    {
        // A file can be mounted only on a file.
        var name = Path.GetFileName(path);
        var folder = Directory.CreateDirectory(Path.Combine(scratchDirectory, $"mount-{Guid.NewGuid():N}")).FullName;
        var mountPoint = Path.Combine(folder, name);
        try
        {
            File.OpenHandle(mountPoint, FileMode.CreateNew, FileAccess.Write).Dispose();
            return await PackAndReadAsync([Bind(folder, target: ""), Bind(path, name)], cancellationToken);
        }
        catch (RpcException missing) when (missing.Status.Detail.Contains("no such file or directory", StringComparison.Ordinal))
        {
            // Older releases do not say which mount has failed. If it was the folder's, this throws again.
            await PackAsync([Bind(folder, target: "")], cancellationToken);
            return null;
        }
        finally
        {
            File.Delete(mountPoint);
            Directory.Delete(folder);
        }
    }

    private static DiffMount Bind(string source, string target) =>
        new() { Type = "bind", Source = source, Target = target, Options = { "bind", "ro" } };

    private async Task<string> PackAndReadAsync(DiffMount[] mounts, CancellationToken cancellationToken)
    {
        try
        {
            return await ReadOnlyEntryAsync(await PackAsync(mounts, cancellationToken), cancellationToken);
        }
        catch (RpcException collected) when (collected.StatusCode == StatusCode.NotFound)
        {
            // A garbage collection came in between. A lease would cost each call one.
            return await ReadOnlyEntryAsync(await PackAsync(mounts, cancellationToken), cancellationToken);
        }
    }

    private async Task<DiffDescriptor> PackAsync(DiffMount[] mounts, CancellationToken cancellationToken)
    {
        var request = new DiffRequest { Right = { mounts }, MediaType = TarMediaType };
        return (await _diff.DiffAsync(request, client.SlowCall(lease: null, cancellationToken))).Diff;
    }

    private async Task<string> ReadOnlyEntryAsync(DiffDescriptor layer, CancellationToken cancellationToken)
    {
        if (layer.Size > MaxLength)
        {
            throw new IOException($"the file has more than {MaxLength} bytes");
        }

        var bytes = new byte[layer.Size];
        await client.ReadContentAsync(Digest.Parse(layer.Digest), offset: 0, bytes, cancellationToken);
        return Unpack(bytes);
    }

    private static string Unpack(byte[] layer)
    {
        using var archive = new TarReader(new MemoryStream(layer));
        using var text = new StreamReader(archive.GetNextEntry()?.DataStream ?? Stream.Null);
        return text.ReadToEnd();
    }
}
