using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Features.Coverage;

/// <summary><c>/copies</c> of agents on one overlay, with a real containerd.</summary>
public sealed class CopiesEndpointTests(Nodes nodes)
{
    [Fact]
    public async Task Copies_are_found_beyond_one_lookup_and_without_the_excluded()
    {
        var holding = await nodes.HoldingAsync();
        await using var asked = await TestAgent.StartInOverlayAsync(
            await nodes.EmptyAsync(), "asked", [], all => all with { Zone = "near" });
        await using var a = await StartAsync("a", "near");
        await using var b = await StartAsync("b", "near");
        await using var c = await StartAsync("c", "near");
        await using var d = await StartAsync("d", "far");
        var (image, byDigest) = ($"ref={nodes.Image.Name}&arch=amd64", $"ref=registry.test/team/app@{nodes.Image.Target}&arch=amd64");

        await asked.WaitForCopiesAsync(image, "None on a b c d");
        await a.WaitForCopiesAsync(byDigest, "None on a b c d");
        await asked.WaitForCopiesAsync($"{image}&without-zone=near", "None on d, only on d");
        await a.WaitForCopiesAsync($"{image}&without-node=a&without-node=d", "None on b c");
        await asked.WaitForCopiesAsync($"{image}&without-zone=near&without-node=d", "NoHolder on");
        await asked.WaitForCopiesAsync($"ref={nodes.Image.Name}&arch=arm64", "PlatformNotBuilt on");
        await asked.WaitForCopiesAsync($"ref={nodes.Index.Name}&arch=arm64", "None on a b c d");

        Task<TestAgent> StartAsync(string name, string zone) =>
            TestAgent.StartInOverlayAsync(holding, name, [asked.Peer], options => options with { Zone = zone });
    }

    [Theory]
    [InlineData("localhost:5001", false, "RegistryNotMirrored on")]
    [InlineData("localhost_5001_", false, "RegistryNotMirrored on")]
    [InlineData("localhost:5001", true, "NoHolder on")]
    [InlineData("localhost:5002", false, "NoHolder on")]
    public async Task A_registry_on_loopback_with_its_own_hosts_file_must_be_listed(string folder, bool isListed, string expected)
    {
        using var hosts = new TestDirectory();
        Directory.CreateDirectory(hosts.PathOf(folder));
        hosts.Write($"{folder}/hosts.toml", "[host.\"http://registry.test\"]\n");
        await using var agent = await TestAgent.StartInOverlayAsync(await nodes.EmptyAsync(), "a", [], options => options with
        {
            HostsDirectory = hosts.Path,
            Inspect = true,
            Registries = isListed ? ["localhost:5001"] : [],
        });

        await agent.WaitForCopiesAsync("ref=localhost:5001/team/app:1", expected);
    }

    [Fact]
    public async Task The_first_pull_of_an_ImageSet_on_the_asked_node_is_no_policy()
    {
        await using var agent = await TestAgent.StartInOverlayAsync(
            await nodes.HoldingAsync(), "a", [], options => options with { ResolveTags = TagResolution.WhenUpstreamDown });

        agent.Services.GetRequiredService<RegistryOnlyImages>().Set([nodes.Image.Name]);

        await agent.WaitForCopiesAsync($"ref={nodes.Image.Name}&arch=amd64", "None on a, only on a");
    }

    [Fact]
    public async Task The_policies_of_the_agent_apply()
    {
        await using var agent = await TestAgent.StartInOverlayAsync(await nodes.HoldingAsync(), "a", [], options => options with
        {
            Registries = ["registry.test"],
            Filters = [new Regex("/secret/", RegexOptions.NonBacktracking)],
            ResolveTags = TagResolution.Never,
            PrivateImages = PrivateImages.Refuse,
            PublicImages = ["registry.test/team/app"],
        });

        await agent.WaitForCopiesAsync($"ref={nodes.Refused.Name}", "RegistryNotMirrored on");
        await agent.WaitForCopiesAsync($"ref={nodes.Filtered.Name}", "Filtered on");
        await agent.WaitForCopiesAsync($"ref={nodes.Image.Name}&arch=amd64", "TagNotResolved on a, only on a");
        await agent.WaitForCopiesAsync($"ref={nodes.Index.Name}", "NotPublic on a, only on a");
        await agent.WaitForCopiesAsync($"ref=registry.test/team/app@{nodes.Image.Target}&arch=amd64", "None on a, only on a");
        await agent.WaitForCopiesAsync("ref=registry.test/Team/app", "InvalidName on");
    }
}
