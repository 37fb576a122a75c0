using Peili.AgentApi.Reports.Coverage;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport;

namespace Peili.NodeAgent.Tests.Features.Coverage;

/// <summary>Requests to <c>/copies</c>.</summary>
internal static class CopiesRequests
{
    /// <summary>Waits until the result for one image reads like <c>None on a b</c>. Announcements take a moment.</summary>
    public static Task WaitForCopiesAsync(this TestAgent agent, string query, string expected)
    {
        var seen = "";
        return Eventually.IsTrueAsync(async () => (seen = await ReadAsync(agent, query)) == expected, $"{query}: {expected}", () => seen);
    }

    private static async Task<string> ReadAsync(TestAgent agent, string query)
    {
        var report = await agent.Client.GetFromJsonAsync(
            new Uri($"http://{agent.Operations}/copies?{query}"), CopiesJson.Default.CopiesReport, TestContext.Current.CancellationToken);
        var image = report.ShouldNotBeNull().Images.ShouldHaveSingleItem();
        return $"{image.Obstacle} on{string.Concat(image.Copies.Select(copy => $" {copy.Node}"))}{(image.IsSample ? " and more" : "")}"
            + (image.OnlyOn is null ? "" : $", only on {image.OnlyOn}");
    }
}
