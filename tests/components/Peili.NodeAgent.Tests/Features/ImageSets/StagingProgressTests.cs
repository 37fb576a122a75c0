using Microsoft.Extensions.Time.Testing;
using Peili.NodeAgent.Features.ImageSets.Staging;

namespace Peili.NodeAgent.Tests.Features.ImageSets;

public sealed class StagingProgressTests
{
    [Fact]
    public void The_count_rises_every_five_minutes_of_work_and_never_without()
    {
        var time = new FakeTimeProvider();
        var progress = new StagingProgress(time);

        for (var minute = 0; minute < 12; minute++)
        {
            time.Advance(TimeSpan.FromMinutes(1));
            progress.Record();
        }

        time.Advance(TimeSpan.FromHours(1));
        progress.Count.ShouldBe(2u);
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(108_000_000_000, 31)]
    [InlineData(long.MaxValue, 169)]
    public void An_attempt_may_take_an_hour_and_a_second_for_each_megabyte(long size, int hours) =>
        StagingLeases.MaxAttemptOf(new ListedImage("model") { Size = size }).ShouldBe(TimeSpan.FromHours(hours));
}
