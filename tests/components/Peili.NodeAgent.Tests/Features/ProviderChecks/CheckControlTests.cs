using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Peili.AgentApi;
using Peili.Containerd.Cri;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Features.ProviderChecks;
using Peili.NodeAgent.Mirror.Names.Grants;
using Peili.NodeAgent.Mirror.Names.Resolving;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Status.Control;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Agent;
using Peili.TestSupport.Containerd;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Features.ProviderChecks;

/// <summary>The agent's part of provider checks, with a real containerd. The tests call it in place of the operator.</summary>
public sealed class CheckControlTests(Nodes nodes) : IDisposable
{
    private const string App = "registry.test/team/app";

    private readonly TestDirectory _processes = KubeletProcessTests.Imitate("kubelet", "--image-credential-provider-config=/etc/p.yaml");

    public void Dispose() => _processes.Dispose();

    [Theory]
    [InlineData(CheckResult.Pulled, true)]
    [InlineData(CheckResult.Denied, false)]
    [InlineData(CheckResult.NotFound, false)]
    public async Task Result_is_recorded_and_ends_the_checks_for_a_day(CheckResult result, bool isOpen)
    {
        await using var agent = await StartAsync();
        ListDue(agent).ShouldBe([App]);

        var image = await BeginAsync(agent);
        image.ShouldBe($"{App}@{nodes.Image.Target}");
        (await EndAsync(agent, image, result)).ShouldBeEmpty();

        IsOpen(agent).ShouldBe(isOpen);
        ListDue(agent).ShouldBeEmpty();
        (await BeginAsync(agent)).ShouldBeEmpty();
    }

    [Fact]
    public async Task Nodes_do_not_serve_the_pod_by_the_grant_that_it_is_to_renew()
    {
        await using var agent = await StartAsync(wasOpen: true);
        var admission = agent.Services.GetRequiredService<NodeAdmission>();
        var question = ContentRequest.Parse($"{App}@{nodes.Image.Target}")!;
        admission.IsPossible(question, RegistryVerdict.Outage).ShouldBeTrue();

        await BeginAsync(agent);

        admission.IsPossible(question, RegistryVerdict.Outage).ShouldBeFalse();
    }

    [Fact]
    public void Image_of_an_abandoned_check_is_released()
    {
        var time = new FakeTimeProvider();
        var images = new RegistryOnlyImages(TestOptions.Default, time);
        images.AddFor(App, TimeSpan.FromMinutes(5));

        time.Advance(TimeSpan.FromMinutes(5));

        images.ContainsTemporarily(App).ShouldBeFalse();
    }

    [Fact]
    public async Task Success_is_void_if_the_agent_has_not_begun_the_check()
    {
        await using var agent = await StartAsync();

        (await EndAsync(agent, $"{App}@{nodes.Image.Target}", CheckResult.Pulled)).ShouldContain("restarted");

        IsOpen(agent).ShouldBeFalse();
    }

    [Theory]
    [InlineData(CheckResult.Void, true, true)]
    [InlineData(CheckResult.Denied, false, true)]
    [InlineData(CheckResult.Denied, true, false)]
    public async Task Only_the_refusal_of_a_token_ends_a_grant(CheckResult result, bool hasToken, bool staysOpen)
    {
        await using var agent = await StartAsync(wasOpen: true);
        var image = await BeginAsync(agent);
        var credentials = hasToken ? PullCredentials.Of("node", "token") : PullCredentials.None;
        agent.Services.GetRequiredService<RecentResolutions>().Add(new Resolution(ContentRequest.Parse(image)!, credentials));

        await EndAsync(agent, image, result);

        IsOpen(agent).ShouldBe(staysOpen);
        ListDue(agent).ShouldBe(staysOpen ? [App] : []);
    }

    [Fact]
    public async Task Refusal_by_the_agent_in_an_outage_ends_no_grant()
    {
        await using var agent = await StartAsync(wasOpen: true);
        var image = await BeginAsync(agent);
        var resolution = new Resolution(ContentRequest.Parse(image)!, PullCredentials.Of("node", "token"))
        {
            Answer = new HostAnswer(HostOutcome.RateLimited, "too many requests"),
        };
        agent.Services.GetRequiredService<RecentResolutions>().Add(resolution);

        (await EndAsync(agent, image, CheckResult.Denied)).ShouldContain("down");

        IsOpen(agent).ShouldBeTrue();
    }

    [Fact]
    public async Task Repository_that_becomes_due_is_announced_once()
    {
        await using var agent = await StartAsync();
        var due = ActivatorUtilities.CreateInstance<DueChecks>(agent.Services);

        due.TryAnnounce().ShouldBeTrue();
        due.TryAnnounce().ShouldBeFalse();
    }

    [Fact]
    public async Task Deleted_image_is_followed_by_another()
    {
        await using var containerd = await ContainerdProcess.StartAsync();
        await containerd.ImportAsync(TestImage.Create($"{App}:1", layers: 1, layerSize: 100));
        await containerd.ImportAsync(TestImage.Create($"{App}:2", layers: 1, layerSize: 200));
        await using var agent = await StartAsync(containerd: containerd);
        var deleted = await BeginAsync(agent);

        (await EndAsync(agent, deleted, CheckResult.NotFound)).ShouldNotBeEmpty();

        (await BeginAsync(agent)).ShouldNotBeOneOf(deleted, "");
    }

    [Fact]
    public async Task Kubelet_without_a_provider_gets_no_check_unless_its_Node_names_one()
    {
        _processes.Write("2/cmdline", "kubelet\0");
        await using var agent = await StartAsync();

        ListDue(agent).ShouldBeEmpty();
        ListDue(agent, namesProvider: true).ShouldBe([App]);
    }

    [Theory]
    [InlineData(true, PrivateImages.Verified, TagResolution.WhenUpstreamDown)]
    [InlineData(false, PrivateImages.Refuse, TagResolution.WhenUpstreamDown)]
    [InlineData(false, PrivateImages.Serve, TagResolution.Always)]
    internal void Agent_without_use_for_grants_has_no_checks(bool inspects, PrivateImages privateImages, TagResolution resolveTags)
    {
        var services = new ServiceCollection();
        var options = TestOptions.Default with { Inspect = inspects, PrivateImages = privateImages, ResolveTags = resolveTags };

        services.AddProviderChecks(options);

        services.ShouldBeEmpty();
    }

    private static string[] ListDue(TestAgent agent, bool namesProvider = false) =>
        [.. agent.Services.GetRequiredService<NodeStatus>().Read(new StatusRequest { NamesProvider = namesProvider }).ProviderChecks];

    private static bool IsOpen(TestAgent agent) =>
        agent.Services.GetRequiredService<PoolGrants>().IsOpenToPods(agent.Services.GetRequiredService<GrantStore>().Get(App));

    private static async Task<string> BeginAsync(TestAgent agent) =>
        (await agent.Services.GetRequiredService<CheckControl>().BeginAsync(new() { Repository = App })).Image;

    private static async Task<string> EndAsync(TestAgent agent, string image, CheckResult result) =>
        (await agent.Services.GetRequiredService<CheckControl>().EndAsync(new() { Image = image, Result = result })).VoidReason;

    /// <summary>Starts an agent whose anonymous check of the repository has failed. An open one got its grant two days ago.</summary>
    private async Task<TestAgent> StartAsync(bool wasOpen = false, ContainerdProcess? containerd = null)
    {
        var agent = await TestAgent.StartInOverlayAsync(
            containerd ?? await nodes.HoldingAsync(),
            "a",
            [],
            options => options with { ResolveTags = TagResolution.WhenUpstreamDown, PrivateImages = PrivateImages.Verified },
            services => services.AddSingleton(new KubeletProcess(_processes.Path)));
        var store = agent.Services.GetRequiredService<GrantStore>();
        await Eventually.IsTrueAsync(() => store.Holds(App), "the repository is held");
        var now = DateTimeOffset.UtcNow;
        var list = store.Get(App);
        var key = agent.Services.GetRequiredService<PoolGrants>().Provider;
        var granted = wasOpen ? list.WithResult(key, isAccepted: true, now.AddDays(-2)) : list;
        store.Merge(granted.Checked(now));
        return agent;
    }
}
