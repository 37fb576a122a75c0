using Peili.LocalCluster.Network;
using Peili.LocalCluster.Processes;

namespace Peili.LocalCluster.Images;

/// <summary>
/// Peili's own images, as scripts/build/build-images packs them. After <c>make programs</c> and in <c>make test-e2e</c> they are those that users get.
/// After <c>make build</c> they carry this machine's .NET, which saves the minutes of the native compiler.
/// </summary>
/// <param name="WhyNot">Why they cannot be had here, in one line, or null.</param>
/// <param name="Archives">OCI archives, of the agent and of the operator.</param>
public sealed record PackedImages(string? WhyNot, IReadOnlyList<string> Archives)
{
    /// <summary>sysexits' EX_UNAVAILABLE: the script says so where Debian's packages cannot be had.</summary>
    private const int Unavailable = 69;

    private static readonly string[] s_programs = ["peili-agent", "peili-operator"];

    /// <summary>That takes 15 s of processor, and the programs stay the same while this process runs.</summary>
    private static readonly Lazy<Task<PackedImages>> s_packed = new(PackOnceAsync);

    /// <summary>Packs them, once a process: the same programs give the same bytes.</summary>
    /// <exception cref="InvalidOperationException">The script failed; the message has what it wrote.</exception>
    public static Task<PackedImages> PackAsync(CancellationToken cancellationToken = default) => s_packed.Value.WaitAsync(cancellationToken);

    /// <summary>Pushes them from a machine to a path in a registry, as the manual does.</summary>
    public async Task PushAsync(Machine machine, string registry, string tag, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(machine);
        foreach (var archive in Archives)
        {
            var image = $"docker://{registry}/{Path.GetFileNameWithoutExtension(archive)}:{tag}";
            string[] push = ["NO_PROXY=*", "no_proxy=*", "skopeo", "copy", "--dest-tls-verify=false", $"oci-archive:{archive}", image];
            (await machine.RunAsync("env", push, cancellationToken)).OutputOrThrow("skopeo");
        }
    }

    private static async Task<PackedImages> PackOnceAsync()
    {
        if (Checkout.Package is { } package)
        {
            return In(Path.Combine(package, "images"));
        }

        var areNative = s_programs.All(Checkout.IsNative);
        if (s_programs.FirstOrDefault(name => !File.Exists(Path.Combine(Checkout.Programs, name))) is { } missing)
        {
            return new PackedImages($"artifacts/bin has no {missing} (make build)", []);
        }

        var folder = Checkout.PathOf("artifacts", areNative ? "images" : "quick-images");
        string[] arguments = areNative ? [folder] : ["--quick", folder];
        var result = await Command.RunAsync(
            "env", ["REFRESH_BASE=no", Checkout.PathOf("scripts", "build", "build-images"), .. arguments], "", CancellationToken.None);
        if (result.ExitCode == Unavailable)
        {
            return new PackedImages(result.Error.Trim(), []);
        }

        result.OutputOrThrow("build-images");
        return In(folder);
    }

    private static PackedImages In(string folder) => new(null, [.. s_programs.Select(name => Path.Combine(folder, $"{name}.tar"))]);
}
