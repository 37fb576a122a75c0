using System.Net;
using k8s.Models;
using Microsoft.Extensions.Time.Testing;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster;

namespace Peili.Operator.Tests.Rules;

/// <summary>The clock stands still, so no refusal expires.</summary>
public sealed class RefusalEndTests
{
    private readonly Refusals _refusals = new(new FakeTimeProvider());

    [Fact]
    public async Task A_refusal_ends_when_its_reconcile_succeeds_without_the_write()
    {
        await Should.ThrowAsync<ApiException>(() => _refusals.TrackAsync("RegistryMirror default", RefuseAsync));

        await _refusals.TrackAsync("Node a", () => Task.FromResult(true));
        _refusals.Of("default").ShouldHaveSingleItem();

        await _refusals.TrackAsync("RegistryMirror default", () => Task.FromResult(true));
        _refusals.Of("default").ShouldBeEmpty();
    }

    [Fact]
    public async Task A_refusal_stays_if_a_reconcile_meets_it_and_goes_on()
    {
        await Should.ThrowAsync<ApiException>(() => _refusals.TrackAsync("Node a", RefuseAsync));

        await _refusals.TrackAsync("Node a", () => Should.ThrowAsync<ApiException>(RefuseAsync));

        _refusals.Of("default").ShouldHaveSingleItem();
    }

    private Task<bool> RefuseAsync()
    {
        var write = Task.FromException<bool>(new ApiException(new V1Status(), HttpStatusCode.Forbidden));
        return _refusals.HeedAsync("DaemonSet agents", "default", isOfNodes: false, write);
    }
}
