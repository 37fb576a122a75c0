using Microsoft.Extensions.Time.Testing;
using Peili.Kubectl.Common.Agents;
using Peili.Kubectl.Features.LoadedImages;

namespace Peili.Kubectl.Tests.Features.LoadedImages;

public sealed class LinkRetryTests
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(3);

    private readonly FakeTimeProvider _time = new();
    private int _attempts;

    [Fact]
    public async Task Step_that_makes_progress_is_repeated_beyond_the_timeout()
    {
        await RunAsync(progresses: true, isTransient: true);

        _attempts.ShouldBe(100);
    }

    [Fact]
    public async Task Step_without_progress_is_given_up() =>
        (await Should.ThrowAsync<LinkLostException>(() => RunAsync(progresses: false, isTransient: true)))
            .Message.ShouldBe("no progress for 180 s: broken. Run the command again to continue");

    [Fact]
    public async Task Refusal_is_not_repeated()
    {
        await Should.ThrowAsync<AgentException>(() => RunAsync(progresses: true, isTransient: false));

        _attempts.ShouldBe(1);
    }

    /// <summary>Runs a step that succeeds the hundredth time, with at least a minute between attempts.</summary>
    private async Task RunAsync(bool progresses, bool isTransient)
    {
        var retry = new LinkRetry(() => s_timeout, _ => { }, _time);
        var running = retry.RunAsync(StepAsync, TestContext.Current.CancellationToken);
        while (!running.IsCompleted)
        {
            _time.Advance(TimeSpan.FromMinutes(1));
            await Task.Yield();
        }

        await running;

        Task<bool> StepAsync()
        {
            if (progresses)
            {
                retry.RecordProgress();
            }

            _attempts++;
            return _attempts == 100 ? Task.FromResult(true) : throw new AgentException("broken") { IsTransient = isTransient };
        }
    }
}
