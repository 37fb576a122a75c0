using System.Security.Cryptography;
using DotNet.Testcontainers.Builders;
using DotNet.Testcontainers.Configurations;
using DotNet.Testcontainers.Containers;
using DotNet.Testcontainers.Networks;
using Microsoft.Extensions.Logging.Abstractions;
using Peili.Demo.K3s.StandIn;

namespace Peili.Demo.K3s;

/// <summary>The images of a cluster's containers: k3s and a registry if the engine has them, otherwise a stand-in for both.</summary>
internal sealed class K3sImages : IAsyncDisposable
{
    /// <summary>k3s' image.</summary>
    internal const string K3s = "docker.io/rancher/k3s:v1.34.3-k3s1";

    /// <summary>The registry's image.</summary>
    internal const string Registry = "docker.io/library/registry:2";

    /// <summary>The label of all containers, networks and volumes. Its value is <see cref="Run"/>.</summary>
    internal const string Label = "dev.peili.demo";

    private readonly DockerEngine _engine;
    private readonly string? _standIn;

    private K3sImages(DockerEngine engine, string? standIn) => (_engine, _standIn) = (engine, standIn);

    /// <summary>Identifies this run, so that the calling script or test can clean up after a crash.</summary>
    internal static string Run { get; } = Environment.GetEnvironmentVariable("PEILI_DEMO_RUN") ?? Guid.NewGuid().ToString("N");

    /// <summary>The images of agent and operator, as the manifests name them.</summary>
    internal static IReadOnlyList<string> Programs { get; } =
        [.. new[] { "agent", "operator" }.Select(program => $"placeholder.peili.invalid/peili-{program}:{Version}")];

    private static string Version => typeof(K3sImages).Assembly.GetName().Version!.ToString(3);

    /// <summary>True if the nodes run the stand-in.</summary>
    internal bool IsStandIn => _standIn is not null;

    /// <summary>The image of the nodes.</summary>
    internal string NodeImage => _standIn ?? K3s;

    /// <summary>The image of the registry.</summary>
    internal string RegistryImage => _standIn ?? Registry;

    /// <summary>The reason why no cluster can run on this engine, or null.</summary>
    internal static async Task<string?> WhyNotAsync(DockerEngine engine, CancellationToken cancellationToken) =>
        engine.WhyNot ?? (await HasRealAsync(engine, cancellationToken) || K3sStandIn.WhyNot is not { } reason ? null
            : $"the engine lacks {K3s} or {Registry} (docker pull), and nothing can stand in for them: {reason}");

    /// <summary>Pulls the images that the engine lacks. Returns the reason why real k3s cannot run, or null.</summary>
    /// <param name="engine">The engine.</param>
    /// <param name="images">The images of k3s and of the registry.</param>
    /// <param name="hasNetwork">False if containers have no route out. k3s pulls its sandbox image from inside its container.</param>
    /// <param name="cancellationToken">Ends the pulls.</param>
    internal static async Task<string?> PullMissingAsync(
        DockerEngine engine, IEnumerable<string> images, bool hasNetwork, CancellationToken cancellationToken)
    {
        foreach (var image in images)
        {
            if (await engine.HasAsync(image, cancellationToken))
            {
                continue;
            }

            if (!hasNetwork)
            {
                return "no Docker engine was running, and the one that the tests start gives its containers no network";
            }

            if (await engine.TryPullAsync(image, cancellationToken) is { } error)
            {
                return $"{image} could not be pulled: {error}";
            }
        }

        return null;
    }

    internal static async Task<K3sImages> LoadAsync(DockerEngine engine, CancellationToken cancellationToken)
    {
        var standIn = await HasRealAsync(engine, cancellationToken) ? null : await LoadStandInAsync(engine, cancellationToken);
        await engine.ProbePrivilegesAsync(standIn ?? K3s, cancellationToken);
        return new(engine, standIn);
    }

    /// <summary>Adds the settings that all containers of a cluster have.</summary>
    internal TBuilder Prepare<TBuilder, TContainer, TConfiguration>(
        ContainerBuilder<TBuilder, TContainer, TConfiguration> builder, INetwork network, string name)
        where TBuilder : ContainerBuilder<TBuilder, TContainer, TConfiguration>
        where TContainer : IContainer
        where TConfiguration : IContainerConfiguration =>
        (IsStandIn ? K3sStandIn.Mounts : []).Aggregate(
            builder.WithLogger(NullLogger.Instance).WithDockerEndpoint(_engine.Endpoint).WithLabel(Label, Run)
                .WithNetwork(network).WithHostname(name).WithNetworkAliases(name),
            (some, mount) => some.WithBindMount(mount.Source, mount.Target, AccessMode.ReadOnly));

    public async ValueTask DisposeAsync()
    {
        if (_standIn is not null)
        {
            using var answer = await _engine.Client.DeleteAsync(new Uri($"/images/{_standIn}?force=true", UriKind.Relative));
            answer.EnsureSuccessStatusCode();
        }
    }

    internal static async Task<bool> HasRealAsync(DockerEngine engine, CancellationToken cancellationToken) =>
        await engine.HasAsync(K3s, cancellationToken) && await engine.HasAsync(Registry, cancellationToken);

    private static async Task<string> LoadStandInAsync(DockerEngine engine, CancellationToken cancellationToken)
    {
        var (name, tag) = ("localhost/peili-stand-in", RandomNumberGenerator.GetHexString(8, lowercase: true));
        await using var content = new FileStream(Path.GetTempFileName(), FileMode.Open, FileAccess.ReadWrite, FileShare.None, 4096, FileOptions.DeleteOnClose);
        await K3sStandIn.WriteAsync(content, cancellationToken);
        content.Position = 0;
        var changes = string.Concat(K3sStandIn.Instructions.Select(instruction => $"&changes={Uri.EscapeDataString(instruction)}"));
        using var body = new StreamContent(content);
        using var answer = await engine.Client.PostAsync(new Uri($"/images/create?fromSrc=-&repo={name}&tag={tag}{changes}", UriKind.Relative), body, cancellationToken);
        return answer.IsSuccessStatusCode && await engine.HasAsync($"{name}:{tag}", cancellationToken)
            ? $"{name}:{tag}"
            : throw new InvalidOperationException($"the engine did not take the image: {await answer.Content.ReadAsStringAsync(cancellationToken)}");
    }
}
