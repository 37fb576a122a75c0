using System.Net;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster;
using Peili.Operator.Tests.Support;

namespace Peili.Operator.Tests.Rules;

public sealed class FailureLogTests
{
    [Theory]
    [InlineData(12, 0, 0)]
    [InlineData(1, 600, 0)]
    [InlineData(1, 30, 1)]
    public void The_role_is_blamed_only_if_one_watch_is_refused_repeatedly(int kinds, int secondsBetween, int reported)
    {
        var time = new LeapingTime();
        var failures = new ReconcileFailures(time);
        var log = new FailureLog(failures, NullLogger<FailureLog>.Instance);

        for (var attempt = 0; attempt < 12; attempt++)
        {
            time.Leap(TimeSpan.FromSeconds(secondsBetween));
            var status = new V1Status { Message = "forbidden", Details = new V1StatusDetails { Kind = $"kind{attempt % kinds}" } };
            log.OptionsFor(new ListOptions()).Failed!(new ApiException(status, HttpStatusCode.Forbidden), TimeSpan.Zero);
        }

        failures.Of("default").Count.ShouldBe(reported);
    }

    [Fact]
    public void A_refusal_ends_when_that_watch_is_accepted()
    {
        var failures = new ReconcileFailures(new LeapingTime());
        var log = new FailureLog(failures, NullLogger<FailureLog>.Instance);
        var refused = log.OptionsFor(new ListOptions());
        for (var attempt = 0; attempt < 12; attempt++)
        {
            refused.Failed!(new ApiException(new V1Status { Message = "forbidden" }, HttpStatusCode.Forbidden), TimeSpan.Zero);
        }

        log.OptionsFor(new ListOptions()).Watching!();
        failures.Of("default").ShouldHaveSingleItem();

        refused.Watching!();
        failures.Of("default").ShouldBeEmpty();
    }
}
