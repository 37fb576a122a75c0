using Microsoft.Extensions.DependencyInjection;
using Peili.Hosting;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Hosting;
using Peili.TestSupport;
using Peili.TestSupport.Agent;

namespace Peili.NodeAgent.Tests.Hosting;

public sealed class InProcessAgentTests
{
    [Fact]
    public async Task The_state_folder_is_deleted_after_the_last_job_has_saved()
    {
        SlowSaver saver;
        string statePath;
        await using (var agent = new InProcessAgent(path => AgentHost.Build(TestOptions.Default with { StatePath = path }, AddSaver)))
        {
            saver = agent.Services.GetRequiredService<SlowSaver>();
            statePath = agent.StatePath;
            await agent.StartAsync();
            await Eventually.IsTrueAsync(() => saver.HasStarted, "the job starts");
        }

        saver.HasSaved.ShouldBeTrue();
        Directory.Exists(statePath).ShouldBeFalse();
    }

    private static void AddSaver(IServiceCollection services)
    {
        services.AddSingleton(provider => new SlowSaver(provider.GetRequiredService<AgentOptions>().StatePath));
        services.AddJob<SlowSaver>("slow saver", saver => saver.RunAsync);
    }

    /// <summary>A job that writes a file a while after it was cancelled.</summary>
    private sealed class SlowSaver(string statePath)
    {
        public bool HasStarted { get; private set; }

        public bool HasSaved { get; private set; }

        public async Task RunAsync(CancellationToken cancellationToken)
        {
            HasStarted = true;
            await Task.Delay(Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.Delay(TimeSpan.FromMilliseconds(500), CancellationToken.None);
            await File.WriteAllTextAsync(Path.Combine(statePath, "saved"), "", CancellationToken.None);
            HasSaved = true;
        }
    }
}
