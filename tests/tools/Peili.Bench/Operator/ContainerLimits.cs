using System.Globalization;
using System.Text.RegularExpressions;
using Peili.LocalCluster;

namespace Peili.Bench.Operator;

/// <summary>A cgroup with the limits of the operator's Deployment. Disposing removes it, after its process has ended.</summary>
internal sealed partial class ContainerLimits : IDisposable
{
    private const string Root = "/sys/fs/cgroup";

    /// <summary>kubelet's default period of the processor quota, in microseconds.</summary>
    private const long Period = 100_000;

    private readonly string _name = $"peili-bench-{Guid.NewGuid():N}";
    private readonly List<string> _groups = [];

    private ContainerLimits()
    {
    }

    /// <exception cref="InvalidOperationException">This user cannot create cgroups.</exception>
    public static ContainerLimits Create()
    {
        var deployment = Checkout.PathOf("config", "manager", "deployment.yaml");
        var match = Limits().Match(File.ReadAllText(deployment));
        if (!match.Success)
        {
            throw new InvalidOperationException($"{deployment} has no limits in m and Mi");
        }

        var quota = long.Parse(match.Groups["cpu"].Value, CultureInfo.InvariantCulture) * Period / 1000;
        var memory = long.Parse(match.Groups["memory"].Value, CultureInfo.InvariantCulture) * 1024 * 1024;
        var limits = new ContainerLimits();
        try
        {
            if (File.Exists($"{Root}/cgroup.controllers"))
            {
                limits.AddGroup(Root, ("cpu.max", $"{quota} {Period}"), ("memory.max", $"{memory}"));
            }
            else
            {
                limits.AddGroup($"{Root}/cpu", ("cpu.cfs_period_us", $"{Period}"), ("cpu.cfs_quota_us", $"{quota}"));
                limits.AddGroup($"{Root}/memory", ("memory.limit_in_bytes", $"{memory}"));
            }

            return limits;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            limits.Dispose();
            throw new InvalidOperationException($"the operator's limits need root and writable cgroups: {exception.Message}", exception);
        }
    }

    /// <summary>Returns the arguments for <c>sh</c> that run a command in the cgroup. .NET reads its limits once, at its start.</summary>
    public string[] Wrap(IEnumerable<string> command)
    {
        var enter = string.Concat(_groups.Select(group => $"echo $$ >{group}/cgroup.procs; "));
        return ["-ec", $"{enter}exec \"$@\"", "sh", .. command];
    }

    public void Dispose() => _groups.ForEach(Directory.Delete);

    private void AddGroup(string parent, params ReadOnlySpan<(string File, string Value)> settings)
    {
        var group = Path.Combine(parent, _name);
        Directory.CreateDirectory(group);
        _groups.Add(group);
        foreach (var (file, value) in settings)
        {
            File.WriteAllText(Path.Combine(group, file), value);
        }
    }

    [GeneratedRegex(@"limits:\s+cpu: (?<cpu>\d+)m\s+memory: (?<memory>\d+)Mi", RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture)]
    private static partial Regex Limits();
}
