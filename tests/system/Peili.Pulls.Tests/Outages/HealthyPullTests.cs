using System.Net;
using Peili.LocalCluster;
using Peili.LocalCluster.Images;
using Peili.Pulls.Tests.Outages.Registries;

namespace Peili.Pulls.Tests.Outages;

/// <summary>What a pull costs while its registry is healthy, beside a node without an agent.</summary>
public sealed class HealthyPullTests(OutageCluster nodes) : OutageTest(nodes)
{
    /// <summary>A refused HEAD, a token, and the HEAD again.</summary>
    private const int AnonymousCheck = 3;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Pull_sends_no_more_requests_than_without_an_agent_and_containerd_logs_no_error(bool isPrivate) => OnEachReleaseAsync(
        async node =>
        {
            var control = Nodes.Control(node.Containerd.Release);
            var registry = Nodes.Internet.Add(Behavior.DockerHub);
            var repository = $"{(isPrivate ? FakeRegistry.PrivatePrefix : "team/")}{registry.Id}";
            var account = isPrivate ? FakeRegistry.Owner : null;
            var grant = isPrivate ? "Credentials" : "Everybody";
            var cold = registry.Push($"{repository}-cold", await Nodes.BuildAsync(withIndex: true));
            var held = registry.Push($"{repository}-held", await Nodes.BuildAsync(withIndex: true));
            await OutageCluster.HoldAsync(Nodes.Holders[0], held, node);
            await OutageCluster.WaitForGrantAsync(node, held, grant);

            var (with, without) = await PullOnBothAsync(cold);
            with.Count.ShouldBeLessThanOrEqualTo(without.Count + (isPrivate ? AnonymousCheck : 0), OutageCluster.Describe(node, registry));

            // The name, its token, the name again, and the platform's manifest.
            (with, _) = await PullOnBothAsync(held);
            with.Count.ShouldBe(4, OutageCluster.Describe(node, registry));

            // As with imagePullPolicy: Always.
            (with, without) = await PullOnBothAsync(held);
            with.Count.ShouldBeLessThanOrEqualTo(without.Count, OutageCluster.Describe(node, registry));
            with.ShouldAllBe(request => !request.IsFromContainerd);

            node.Containerd.Process.Error.Lines.ShouldNotContain(line =>
                line.Contains("level=error", StringComparison.Ordinal) && line.Contains(registry.Id, StringComparison.Ordinal));

            async Task<(List<SeenRequest> With, List<SeenRequest> Without)> PullOnBothAsync(PushedImage image)
            {
                var before = registry.Requests.Count;
                await ShouldPullAsync(node, registry, image, account);
                await ShouldPullAsync(control, registry, image, account);
                await OutageCluster.WaitForGrantAsync(node, image, grant);
                return (RequestsOf(node), RequestsOf(control));

                List<SeenRequest> RequestsOf(ClusterNode client) =>
                    [.. registry.Requests.Skip(before).Where(request => request.Client.Equals(client.Machine.Address))];
            }
        });

    [Fact]
    public Task Moved_tag_and_revoked_password_count_for_the_very_next_pull() => OnEachReleaseAsync(async node =>
    {
        var registry = Nodes.Internet.Add(Behavior.DockerHub);
        var old = await Nodes.PushHeldAsync(registry, $"{FakeRegistry.PrivatePrefix}app", node);
        var next = await Nodes.BuildAsync();
        await ShouldPullAsync(node, registry, old, FakeRegistry.Owner);

        await ShouldPullAsync(node, registry, registry.Push(old.Repository, next), FakeRegistry.Owner);
        registry.IsOwnerRevoked = true;

        (await PullAsync(node, old.ByTag, FakeRegistry.Owner)).Error.ShouldNotBeNull().ShouldContain("401 Unauthorized");
    });

    /// <summary>containerd 2 would report the agent's answer in place of these errors.</summary>
    [Fact]
    public Task Failed_pull_reports_the_registrys_reason() => OnEachReleaseAsync(async node =>
    {
        (Fault? Fault, string Repository, NetworkCredential? Account, string Reason)[] pulls =
        [
            (null, "private/app", null, "pull access denied"),
            (null, "private/missing", FakeRegistry.Owner, ": not found"),
            (new(Step.Manifest, Failure.Status429), "private/app", FakeRegistry.Owner, "429 Too Many Requests"),
            (new(Step.Token, Failure.Status503), "private/app", FakeRegistry.Owner, "503 Service Unavailable"),
            (new(Step.Registry, Failure.UnknownAuthority), "private/app", null, "certificate signed by unknown authority"),
            (new(Step.Registry, Failure.ConnectionRefused), "private/app", null, "connection refused"),
        ];
        var image = await Nodes.BuildAsync();
        foreach (var (fault, repository, account, reason) in pulls)
        {
            var registry = Nodes.Internet.Add(Behavior.DockerHub);
            registry.Push("private/app", image);
            registry.Fault = fault;

            var pull = await PullAsync(node, $"{registry.Name}/{repository}:{FakeRegistry.Tag}", account);

            registry.Fault = null;
            pull.Error.ShouldNotBeNull().ShouldContain(reason, customMessage: pull.Error);
        }
    });
}
