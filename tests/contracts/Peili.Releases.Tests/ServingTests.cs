using System.Text.Json;
using System.Text.RegularExpressions;
using Peili.LocalCluster;
using Peili.TestSupport;
using Peili.TestSupport.Containerd;

namespace Peili.Releases.Tests;

/// <summary>What the last release's agent served: paths, statuses, kinds of bodies, members of JSON, metrics.</summary>
[Tier(Tier.E2E)]
public sealed partial class ServingTests
{
    private const int MostMilliseconds = 60_000;

    // {manifest} and {layer} are digests that the node has, {none} is one that nobody has.
    private static readonly string[] s_requests =
    [
        "GET ops /", "GET ops /livez", "GET ops /readyz", "GET ops /status", "GET ops /metrics", "GET ops /locate?ref=registry.test/team/app:1", "GET ops /locate", "GET ops /images",
        "GET ops /images?filter=app&after=a", "GET ops /check", "GET ops /events", "GET ops /probe?id=1", "GET ops /none", "POST ops /livez",
        "GET registry /v2/", "HEAD registry /v2/team/app/manifests/1?ns=registry.test", "GET registry /v2/team/app/manifests/{manifest}?ns=registry.test",
        "GET registry /v2/team/app/blobs/{layer}?ns=registry.test", "GET registry /v2/team/app/blobs/{layer}?ns=registry.test bytes=1-9",
        "GET registry /v2/team/app/blobs/{none}?ns=registry.test", "GET registry /v2/nonsense", "POST registry /v2/team/app/blobs/uploads/",
        "GET peer /v2/", "GET peer /v2/team/app/manifests/{manifest}?ns=registry.test", "GET peer /v2/team/app/blobs/{layer}?ns=registry.test",
        "GET peer /peili/v1/Bulk", "POST peer /peili/v1/Status", "POST peer /peili/v1/Members", "POST peer /peili/v1/SetNode", "POST peer /peili/v1/Acquire", "POST peer /peili/v1/Release",
        "POST peer /peili/v1/Watch",
    ];

    [Fact]
    public async Task Every_path_answers_as_it_did_and_every_metric_is_still_there()
    {
        using var state = new HostFolder();
        await using var containerd = await ContainerdProcess.StartAsync();
        var image = TestImage.Create("registry.test/team/app:1", layers: 1);
        await containerd.ImportAsync(image);

        // No user can create a directory below a file, so the status has a problem on every machine.
        await File.WriteAllTextAsync(state.PathOf("file"), "", TestContext.Current.CancellationToken);
        await using var agent = await AgentRun.StartAsync(
            containerd,
            state.Path,
            ["--node-name", "node-1", "--zone", "rack-1", "--resolve-tags", "Always", "--hosts-dir", state.PathOf("file/certs.d")]);
        await Eventually.IsTrueAsync(() => HasProblemAsync(agent, "HostsFailed"), "the status reports the failed write");
        await Eventually.IsTrueAsync(async () => (await GetAsync(agent, "/check")).IsSuccessStatusCode, "the first check ends");

        var answers = new List<string>();
        foreach (var request in s_requests)
        {
            var parts = request.Replace("{manifest}", $"{image.Target}", StringComparison.Ordinal).Replace("{layer}", $"{image.Layers[0]}", StringComparison.Ordinal)
                .Replace("{none}", $"sha256:{new string('0', 64)}", StringComparison.Ordinal).Split(' ');
            var listener = parts[1] switch { "ops" => agent.Addresses.Operations, "registry" => agent.Addresses.Registry, _ => agent.Addresses.Peer };
            using var answer = await agent.SendAsync(parts[0], listener, parts[2], parts.ElementAtOrDefault(3));
            answers.Add($"{request} {(int)answer.StatusCode} {answer.Content.Headers.ContentType?.MediaType}".TrimEnd());
            answers.AddRange(answer.Headers.Concat(answer.Content.Headers).Select(header => header.Key)
                .Where(name => name.StartsWith("Docker-", StringComparison.Ordinal) || name is "Content-Range" or "Accept-Ranges" or "Allow").Select(name => $"{request} header {name}"));
            if (answer.Content.Headers.ContentType?.MediaType == "application/json")
            {
                using var body = JsonDocument.Parse(await answer.Content.ReadAsStreamAsync(TestContext.Current.CancellationToken));
                // What a check finds depends on the machine.
                answers.AddRange(MembersOf(body.RootElement, "")
                    .Where(member => !member.StartsWith("findings[]", StringComparison.Ordinal))
                    .Select(member => $"{request} {member}"));
            }
        }

        using var scraped = await GetAsync(agent, "/metrics");
        var text = await scraped.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        Recording.ShouldHaveAllOf("peili-agent.answers", answers);
        Recording.ShouldHaveAllOf("peili-agent.metrics", TypeLine().Matches(text).Select(match => $"{match.Groups["name"].Value} {match.Groups["type"].Value}"));
    }

    /// <summary>Tests of agent and operator hold the page against what they serve, so this covers what one agent alone does not show.</summary>
    [Fact]
    public void Every_metric_that_the_manual_had_is_there_with_its_type_and_labels() => Recording.ShouldHaveAllOf(
        "documented.metrics",
        Row().Matches(File.ReadAllText(Checkout.PathOf("docs", "reference", "metrics.md")))
            .Select(match => $"{match.Groups["name"].Value} {match.Groups["type"].Value} {match.Groups["labels"].Value.Replace("`", "", StringComparison.Ordinal)}".TrimEnd()));

    private static Task<HttpResponseMessage> GetAsync(AgentRun agent, string path) => agent.SendAsync("GET", agent.Addresses.Operations, path);

    private static async Task<bool> HasProblemAsync(AgentRun agent, string reason) =>
        (await agent.StatusAsync()).GetProperty("problems").EnumerateArray().Any(item => item.GetProperty("reason").ValueEquals(reason));

    private static IEnumerable<string> MembersOf(JsonElement element, string path) => element.ValueKind switch
    {
        JsonValueKind.Null => [],
        JsonValueKind.Object => element.EnumerateObject().SelectMany(member => MembersOf(member.Value, path.Length == 0 ? member.Name : $"{path}.{member.Name}")),
        JsonValueKind.Array => element.EnumerateArray().SelectMany(item => MembersOf(item, path + "[]")).Append($"{path} Array"),
        JsonValueKind.True or JsonValueKind.False => [$"{path} Boolean"],
        var kind => [$"{path} {kind}"],
    };

    [GeneratedRegex(@"^# TYPE (?<name>\S+) (?<type>\w+)$", RegexOptions.Multiline, MostMilliseconds)]
    private static partial Regex TypeLine();

    [GeneratedRegex(@"^\| `(?<name>peili_\w+)` \| (?<type>\w+) \| (?<labels>[^|]*?) \|", RegexOptions.Multiline, MostMilliseconds)]
    private static partial Regex Row();
}
