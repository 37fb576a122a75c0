using System.Text;
using Peili.Containerd.Hosts;

namespace Peili.Bench.Results;

/// <summary>Writes the files in which benchmarks publish their results.</summary>
internal static class ResultFile
{
    private const UnixFileMode Mode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    public static void Write(string path, string text) => AtomicFile.Write(path, Encoding.UTF8.GetBytes(text), Mode);
}
