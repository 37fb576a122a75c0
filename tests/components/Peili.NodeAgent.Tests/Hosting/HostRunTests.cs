using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Peili.Hosting;

namespace Peili.NodeAgent.Tests.Hosting;

public sealed class HostRunTests
{
    [Fact]
    public async Task A_stop_during_the_start_is_no_failure()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        await using var host = builder.Build();
        host.Lifetime.StopApplication();

        await host.RunUntilStoppedAsync(TestContext.Current.CancellationToken);

        host.Lifetime.ApplicationStarted.IsCancellationRequested.ShouldBeFalse();
        host.Lifetime.ApplicationStopped.IsCancellationRequested.ShouldBeTrue();
    }

    [Fact]
    public async Task Loops_have_ended_when_a_failed_start_throws()
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen((IPEndPoint)taken.LocalEndpoint));
        builder.Services.AddSingleton<object>();
        builder.Services.AddVitalJob<object>("endless", _ => token => Task.Delay(Timeout.Infinite, token));
        await using var host = builder.Build();

        await Should.ThrowAsync<IOException>(() => host.RunUntilStoppedAsync(TestContext.Current.CancellationToken));

        host.Services.GetServices<IHostedService>().OfType<BackgroundLoop>().Single().ExecuteTask!.IsCompleted.ShouldBeTrue();
    }
}
