using Peili.Kubernetes.LeaderElection;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Tests.Support;
using Peili.TestSupport.Kubernetes;

namespace Peili.Kubernetes.Tests.LeaderElection;

/// <summary>Leader election on a real API server.</summary>
public sealed class ServerLeaseTests(SharedApiServer shared) : ServerTest(shared)
{
    [Fact]
    public async Task One_leads_at_a_time_and_gives_up_at_its_end()
    {
        var first = await LeadAsync("first");
        var lease = (await Client.GetAsync(Lease.ResourceKind, Key("leader"), Cancellation))!;
        lease.Spec.HolderIdentity.ShouldBe("first");
        lease.Spec.LeaseDurationSeconds.ShouldBe(15);
        lease.Spec.RenewTime.ShouldNotBeNull();
        first.End.SetResult();
        (await first.Run).ShouldBeTrue();
        (await Client.GetAsync(Lease.ResourceKind, Key("leader"), Cancellation))!.Spec.HolderIdentity.ShouldBeNullOrEmpty();

        var second = await LeadAsync("second");

        (await Client.GetAsync(Lease.ResourceKind, Key("leader"), Cancellation))!.Spec.LeaseTransitions.ShouldBe(1);
        second.End.SetResult();
        await second.Run;
    }

    [Theory]
    [InlineData("first", "")]
    [InlineData("another", "another")]
    public async Task A_Lease_that_changed_unseen_is_given_up_only_by_its_holder(string holder, string holderAfterwards)
    {
        var neverRenewing = new LeaderElectionOptions
        {
            Lease = Key("leader"),
            Identity = "first",
            LeaseDuration = TimeSpan.FromHours(3),
            RenewDeadline = TimeSpan.FromHours(2),
            RetryPeriod = TimeSpan.FromHours(1),
        };

        await new LeaderElector(Client, neverRenewing).RunAsync(
            async token =>
            {
                var lease = (await Client.GetAsync(Lease.ResourceKind, Key("leader"), token))!;
                var renewed = lease.Spec with { HolderIdentity = holder, RenewTime = lease.Spec.RenewTime + TimeSpan.FromSeconds(2) };
                await Client.ReplaceAsync(Lease.ResourceKind, lease with { Spec = renewed }, token);
            },
            Cancellation);

        var final = await Client.GetAsync(Lease.ResourceKind, Key("leader"), Cancellation);
        (final!.Spec.HolderIdentity ?? "").ShouldBe(holderAfterwards);
    }

    private async Task<(TaskCompletionSource End, Task<bool> Run)> LeadAsync(string name)
    {
        var (begin, end) = (new TaskCompletionSource(), new TaskCompletionSource());
        var elector = new LeaderElector(Client, new LeaderElectionOptions { Lease = Key("leader"), Identity = name });
        var run = elector.RunAsync(
            async token =>
            {
                begin.SetResult();
                await end.Task.WaitAsync(token);
            },
            Cancellation);
        await begin.Task.WaitAsync(TimeSpan.FromMinutes(1), Cancellation);
        return (end, run);
    }
}
