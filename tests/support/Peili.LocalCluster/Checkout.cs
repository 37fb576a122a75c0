namespace Peili.LocalCluster;

/// <summary>The source tree that this assembly was built in.</summary>
public static class Checkout
{
    /// <summary>The folder of the three programs: native after <c>make programs</c> and in <c>make test-e2e</c>.</summary>
    public static string Programs => PathOf("artifacts", "bin");

    /// <summary>The release that <c>make test-e2e</c> has packed for all suites, laid out as <c>dist</c>; null in other runs.</summary>
    public static string? Package => Environment.GetEnvironmentVariable("PEILI_PACKAGE") is { Length: > 0 } folder ? folder : null;

    /// <summary>Returns true if a program exists and needs no .NET. A managed program has its assembly beside it.</summary>
    /// <param name="program">A name in <see cref="Programs"/>, or an absolute path.</param>
    public static bool IsNative(string program)
    {
        var file = new FileInfo(Path.Combine(Programs, program));
        if (!file.Exists)
        {
            return false;
        }

        var target = file.ResolveLinkTarget(returnFinalTarget: true) ?? file;
        return target.Exists && !File.Exists($"{target.FullName}.dll");
    }

    /// <summary>A path below the directory of Operator.sln.</summary>
    /// <exception cref="DirectoryNotFoundException">The assembly does not run from within a checkout.</exception>
    public static string PathOf(params ReadOnlySpan<string> parts)
    {
        for (var directory = new DirectoryInfo(AppContext.BaseDirectory); directory is not null; directory = directory.Parent)
        {
            if (File.Exists(Path.Combine(directory.FullName, "Operator.sln")))
            {
                return Path.Combine([directory.FullName, .. parts]);
            }
        }

        throw new DirectoryNotFoundException($"no Operator.sln above {AppContext.BaseDirectory}");
    }
}
