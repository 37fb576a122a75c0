using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Upstream;
using Peili.Operator.Tests.RealNodes;
using Peili.TestSupport.Files;

namespace Peili.Operator.Tests.Features.ProviderChecks.RealNodes;

/// <summary>Real kubelets with a credential provider, as on AKS, EKS and GKE.</summary>
public sealed class CredentialProviderTests
{
    private const string Team = $"{UpstreamRegistry.PrivateRepositories}team";
    private const string Tenant = $"{UpstreamRegistry.PrivateRepositories}tenant";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Outage_serves_pods_without_secrets_only_what_the_provider_can_pull()
    {
        using var provider = new TestDirectory();
        var node = new KubernetesNodeOptions { KubeletFlags = WriteProvider(provider) };
        await using var cluster = await RealCluster.StartAsync(node, nodes: 2);
        await cluster.InstallAsync();
        await cluster.ApplyMirrorAsync("default");
        var team = await PublishAsync(cluster, Team, seed: 1);
        var tenant = await PublishAsync(cluster, Tenant, seed: 2);
        await cluster.KubectlAsync(
            "create", "secret", "docker-registry", "login", $"--docker-server={UpstreamRegistry.Host}",
            "--docker-username=node", "--docker-password=secret");
        await cluster.WaitUntilReadyAsync();

        var firstPulls = await Task.WhenAll(StartsAsync(cluster, 0, team), StartsAsync(cluster, 0, tenant, "login"));
        firstPulls.ShouldBe([true, true]);
        await RealCluster.IsTrueAsync(async () => (await ReadChecksAsync(cluster)).Length >= 2, "both repositories are checked");
        await cluster.WaitAnnouncedAsync(1, team);
        await cluster.WaitAnnouncedAsync(1, tenant);
        await cluster.Machines.Upstream.StopAsync();
        provider.Write("no-tokens", "");

        var withoutSecret = await Task.WhenAll(StartsAsync(cluster, 1, team), StartsAsync(cluster, 1, tenant));
        withoutSecret.ShouldBe([true, false]);
        (await StartsAsync(cluster, 1, tenant, "login")).ShouldBeTrue();
        var holder = cluster.Nodes[0].Name;
        (await ReadChecksAsync(cluster)).ShouldBe([$"{Team} on {holder}: Pulled", $"{Tenant} on {holder}: Denied"], ignoreOrder: true);
        (await cluster.KubectlAsync("get", "pods", "-n", "peili-system", "-l", "peili.dev/provider-check", "-o", "name")).ShouldBeEmpty();
    }

    /// <summary>Writes a provider whose password the registry accepts for one repository. Returns kubelet's flags.</summary>
    private static string[] WriteProvider(TestDirectory folder)
    {
        const string version = "credentialprovider.kubelet.k8s.io/v1";
        folder.Write("cloud", $$"""
            #!/bin/sh
            [ ! -e '{{folder.PathOf("no-tokens")}}' ] || exit 1
            if grep -q '{{Team}}'; then password=secret; else password=token; fi
            echo '{"apiVersion": "{{version}}", "kind": "CredentialProviderResponse", "cacheKeyType": "Image",
              "auth": {"{{UpstreamRegistry.Host}}": {"username": "node", "password": "'$password'"} } }'
            """);
        File.SetUnixFileMode(folder.PathOf("cloud"), UnixFileMode.UserRead | UnixFileMode.UserExecute);
        folder.Write("config.yaml", $$"""
            apiVersion: kubelet.config.k8s.io/v1
            kind: CredentialProviderConfig
            providers: [{name: cloud, matchImages: ["{{UpstreamRegistry.Host}}"], defaultCacheDuration: 0s, apiVersion: {{version}}}]
            """);
        return [$"--image-credential-provider-bin-dir={folder.Path}", $"--image-credential-provider-config={folder.PathOf("config.yaml")}"];
    }

    private static Task<PushedImage> PublishAsync(RealCluster cluster, string repository, int seed)
    {
        var recipe = ImageRecipe.OneLayer(seed, 1000) with
        {
            Files = [new ImageFile("bin/busybox", KubernetesCluster.Busybox)],
            Command = ["/bin/busybox", "sleep", "infinity"],
        };
        return cluster.Machines.PublishAsync(recipe, repository, "1", Cancellation);
    }

    /// <summary>Returns true if kubelet's first attempt starts a pod.</summary>
    private static async Task<bool> StartsAsync(RealCluster cluster, int node, PushedImage image, string? secret = null)
    {
        var name = $"pod-{Guid.NewGuid():N}";
        var secrets = secret is null ? "" : $$"""{"name": "{{secret}}"}""";
        var overrides = $$"""{"spec": {"nodeName": "{{cluster.Nodes[node].Name}}", "imagePullSecrets": [{{secrets}}]} }""";
        await cluster.KubectlAsync("run", name, $"--image={image.ByTag}", "--image-pull-policy=Always", $"--overrides={overrides}");
        var state = "";
        await RealCluster.IsTrueAsync(
            async () =>
            {
                state = await cluster.KubectlAsync("get", "pod", name, "-o", "jsonpath={..state}");
                return state.Contains("\"running\"", StringComparison.Ordinal) || state.Contains("ImagePull", StringComparison.Ordinal);
            },
            $"{image.ByTag} runs or fails");
        return state.Contains("\"running\"", StringComparison.Ordinal);
    }

    /// <summary>Returns the results that the operator has logged.</summary>
    private static async Task<string[]> ReadChecksAsync(RealCluster cluster)
    {
        var log = await cluster.KubectlAsync("logs", "-n", "peili-system", "-l", "app.kubernetes.io/component=operator", "--tail=-1");
        var results = log.Split($"Provider check of {UpstreamRegistry.Host}/").Skip(1).Select(rest => rest.Split('"')[0]);
        return [.. results.Where(result => !result.Contains("is void", StringComparison.Ordinal))];
    }
}
