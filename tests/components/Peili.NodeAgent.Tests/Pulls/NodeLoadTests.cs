using Microsoft.Extensions.Time.Testing;
using Peili.NodeAgent.Mirror.Blobs.Pulls;

namespace Peili.NodeAgent.Tests.Pulls;

public sealed class NodeLoadTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("peili-load-").FullName;
    private readonly FakeTimeProvider _time = new();
    private readonly NodeLoad _load;

    public NodeLoadTests()
    {
        foreach (var entry in new[] { "cpu0", "cpu1", "cpufreq", "cpuidle" })
        {
            Directory.CreateDirectory($"{_root}/sys/devices/system/cpu/{entry}");
        }

        Directory.CreateDirectory($"{_root}/proc");
        _load = new NodeLoad(_time, _root);
    }

    [Theory]
    [InlineData("9.10 8.00 7.00 1/125 28519\n", 1)]
    [InlineData("0.10 0.20 0.30 8/125 28519\n", 1)]
    [InlineData("0.10 0.20 0.30 24/125 28519\n", 3)]
    [InlineData("0.10 0.20 0.30 900/1250 28519\n", 8)]
    [InlineData("", 1)]
    public void Slowdown_follows_the_threads_that_want_a_cpu_now(string loadavg, double expected)
    {
        File.WriteAllText($"{_root}/proc/loadavg", loadavg);

        _load.Slowdown.ShouldBe(expected);
    }

    [Fact]
    public void Node_that_hides_its_run_queue_counts_as_idle() => _load.Slowdown.ShouldBe(1);

    [Fact]
    public void Peak_fades_within_seconds()
    {
        File.WriteAllText($"{_root}/proc/loadavg", "0 0 0 32/125 1");
        _load.Slowdown.ShouldBe(4);
        File.WriteAllText($"{_root}/proc/loadavg", "0 0 0 1/125 1");

        _time.Advance(TimeSpan.FromSeconds(3));
        _load.Slowdown.ShouldBe(2, tolerance: 0.01);
        _time.Advance(TimeSpan.FromSeconds(4));
        _load.Slowdown.ShouldBe(1);
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);
}
