namespace Peili.TestSupport.Tiers;

/// <summary><c>make test-all</c> repeats some tests on further versions, or with more nodes.</summary>
public static class TestScope
{
    /// <summary>True in <c>make test-all</c>.</summary>
    public static bool IsAll { get; } = Environment.GetEnvironmentVariable("PEILI_TEST_ALL") is { Length: > 0 };
}
