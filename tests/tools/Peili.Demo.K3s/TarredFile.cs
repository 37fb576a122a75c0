using System.Formats.Tar;
using System.Net;

namespace Peili.Demo.K3s;

/// <summary>A request body: a tar archive of one file, written while it is sent.</summary>
internal sealed class TarredFile(string path) : HttpContent
{
    protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
    {
        await using var archive = new TarWriter(stream, TarEntryFormat.Ustar, leaveOpen: true);
        await archive.WriteEntryAsync(path, Path.GetFileName(path));
    }

    protected override bool TryComputeLength(out long length)
    {
        length = 0;
        return false;
    }
}
