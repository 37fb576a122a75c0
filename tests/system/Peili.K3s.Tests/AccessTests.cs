using Docker.DotNet.Models;
using DotNet.Testcontainers.Configurations;
using DotNet.Testcontainers.Images;
using Microsoft.Extensions.Logging.Abstractions;
using Peili.Demo.K3s;
using Peili.LocalCluster.Processes;
using Peili.TestSupport.Files;
using Testcontainers.K3s;

namespace Peili.K3s.Tests;

/// <summary>The demo and the tests open nothing to the user's network.</summary>
/// <remarks>In one collection with the other tests, because each may start a dockerd.</remarks>
[Collection(nameof(K3sTests))]
public sealed class AccessTests : IAsyncLifetime
{
    private DockerEngine _engine = null!;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _engine = await DockerEngine.FindAsync();
        Assert.SkipWhen(_engine.WhyNot is not null, _engine.WhyNot ?? "");
        Assert.SkipWhen(Tools.TryFind("docker") is null, "docker is not installed");
    }

    public ValueTask DisposeAsync() => _engine.DisposeAsync();

    [Fact]
    public async Task Server_publishes_its_ports_only_on_loopback()
    {
        var host = (await DescribeServerAsync(new K3sAccess())).HostConfig!;

        host.PublishAllPorts.ShouldBeFalse();
        host.PortBindings!.Values.SelectMany(bindings => bindings).Select(binding => binding.HostIP).Distinct().ShouldBe(["127.0.0.1"]);
    }

    [Fact]
    public async Task Each_cluster_has_its_own_token()
    {
        var access = new K3sAccess();

        var token = await TokenOfAsync(access);

        (await TokenOfAsync(access)).ShouldBe(token);
        (await TokenOfAsync(new K3sAccess())).ShouldNotBe(token);
    }

    [Fact]
    public async Task Reaper_without_a_port_removes_only_what_its_run_has_left()
    {
        var ended = $"ended-{Guid.NewGuid():N}";
        var running = $"running-{Guid.NewGuid():N}";
        await using var ofRunning = new RunReaper(_engine, running);
        await using (new RunReaper(_engine, ended))
        {
            await DockerAsync("volume", "create", $"--label={K3sImages.Label}={ended}", ended);
            await DockerAsync("volume", "create", $"--label={K3sImages.Label}={running}", running);
        }

        var volumes = await DockerAsync("volume", "ls", "--quiet");
        volumes.ShouldNotContain(ended);
        volumes.ShouldContain(running);
        TestcontainersSettings.ResourceReaperEnabled.ShouldBeFalse();
    }

    private async Task<string> DockerAsync(params string[] arguments) =>
        (await Command.RunAsync("docker", [$"--host={_engine.Endpoint}", .. arguments], "", Cancellation)).OutputOrThrow("docker");

    private async Task<string> TokenOfAsync(K3sAccess access) =>
        (await DescribeServerAsync(access)).Env!.Single(variable => variable.StartsWith("K3S_TOKEN=", StringComparison.Ordinal));

    /// <summary>Returns what Testcontainers would ask of the engine. No container is created.</summary>
    private async Task<CreateContainerParameters> DescribeServerAsync(K3sAccess access)
    {
        using var folder = new TestDirectory();
        var image = $"empty.invalid/k3s:{Guid.NewGuid():N}";
        await DockerAsync("import", folder.Write("empty.tar", new string('\0', 1024)), image);
        try
        {
            CreateContainerParameters? request = null;
            await using var server = access.Restrict(new K3sBuilder(image))
                .WithLogger(NullLogger.Instance).WithDockerEndpoint(_engine.Endpoint).WithImagePullPolicy(PullPolicy.Never)
                .WithCreateParameterModifier(parameters => request = parameters)
                .WithCreateParameterModifier(_ => throw new NotSupportedException()).Build();
            await Should.ThrowAsync<NotSupportedException>(() => server.StartAsync(Cancellation));
            return request.ShouldNotBeNull();
        }
        finally
        {
            await DockerAsync("image", "rm", image);
        }
    }
}
