namespace Peili.LocalCluster;

/// <summary>Finds the recordings of releases. tests/contracts/Peili.Releases.Tests/README.md describes them.</summary>
public static class RecordedRelease
{
    private static readonly string s_folder = Checkout.PathOf("tests", "contracts", "Peili.Releases.Tests", "Recorded");

    /// <summary>The versions of all recorded releases.</summary>
    public static IReadOnlyList<string> Versions { get; } =
        [.. Directory.GetDirectories(s_folder).Select(folder => Path.GetFileName(folder))];

    /// <summary>True if the tests record <see cref="PreviousRelease"/>, as <c>PEILI_RECORD=1</c> asks.</summary>
    public static bool IsRecording { get; } = Environment.GetEnvironmentVariable("PEILI_RECORD") == "1";

    /// <summary>Returns the path of a file or folder of a release.</summary>
    public static string PathOf(string version, params ReadOnlySpan<string> parts) => Path.Combine([s_folder, version, .. parts]);
}
