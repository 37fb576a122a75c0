namespace Peili.Kubectl.Common.Archives;

/// <summary>The compression of an archive or a layer.</summary>
internal enum Compression
{
    None,
    Gzip,
    Zstd,
}
