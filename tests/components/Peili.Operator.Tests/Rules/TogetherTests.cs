using Peili.Operator.Common;

namespace Peili.Operator.Tests.Rules;

/// <summary>The operator's parts end together.</summary>
public sealed class TogetherTests
{
    [Fact]
    public async Task When_one_part_fails_the_others_end_and_its_failure_is_the_wholes()
    {
        var ended = false;
        var running = Together.RunAsync(
            TestContext.Current.CancellationToken,
            async ending =>
            {
                await Task.Delay(Timeout.Infinite, ending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                ended = true;
            },
            async _ =>
            {
                await Task.Yield();
                throw new InvalidDataException("the poller is dead");
            },
            _ => Task.CompletedTask);

        (await Should.ThrowAsync<InvalidDataException>(() => running)).Message.ShouldBe("the poller is dead");
        ended.ShouldBeTrue();
    }
}
